//! The builder's methods for clusters whose nodes are not all alike: roles, versions, spare nodes, and ordered links.

use std::any::TypeId;

use maelstrom::Node;

use super::{
    Operations, Simulation,
    roles::{NodeType, Role, Roles, short_type_name},
};
use crate::{
    base::{
        input::listed,
        layout::{Layout, NodeChange},
    },
    harness::nemesis::FaultKind,
};

impl<N: Node> Simulation<N> {
    /// Gives the test's own nodes a role: after `named("proxy")` they are proxy0, proxy1, …, instead of n0, n1, ….
    ///
    /// # Panics
    /// Like [`role`](Self::role).
    #[must_use]
    #[track_caller]
    pub fn named(self, role: &str) -> Self {
        if role != self.roles.own().name {
            self.check_new_role(role);
        }
        self.with_roles(|roles| role.clone_into(&mut roles.own_mut().name))
    }

    /// Adds `count` nodes of another type. They are named after their role: `store0`, `store1`, …. Nodes find them with
    /// [`Context::nodes_of`](maelstrom::Context::nodes_of). See the manual's chapter `docs/guide/clusters.md`.
    ///
    /// # Panics
    /// If there is such a role already, or if the name is empty, ends in a digit, or is `c`, which clients have.
    #[must_use]
    #[track_caller]
    pub fn role<M: Node>(self, role: &str, count: usize) -> Self {
        self.add_role(role, count, NodeType::without_config::<M>("role_with"))
    }

    /// Like [`role`](Self::role), with the configuration of each node, given its index within the role.
    #[must_use]
    #[track_caller]
    pub fn role_with<M: Node>(
        self,
        role: &str,
        count: usize,
        config: impl Fn(usize) -> M::Config + Send + Sync + 'static,
    ) -> Self {
        self.add_role(role, count, NodeType::new::<M>(config))
    }

    /// Lets clients talk to the nodes of this role, and of those in further calls. By default they talk to the test's
    /// own nodes.
    #[must_use]
    pub fn clients_at(mut self, role: &str) -> Self {
        self.layout.client_roles.insert(role.to_owned());
        self
    }

    /// Declares that nodes of the type `Old` can be upgraded to `New`: they restart as that type, with their storage.
    /// [`Nemesis::upgrades`](crate::nemesis::Nemesis::upgrades) or a [scenario](crate::TestCluster::upgrade) decides
    /// when. A further call can upgrade `New` in turn.
    ///
    /// # Panics
    /// If `Old` is not the latest version of any role so far.
    #[must_use]
    #[track_caller]
    pub fn upgrade<Old: Node, New: Node>(self) -> Self {
        self.add_version::<Old>(&NodeType::without_config::<New>("upgrade_with"))
    }

    /// Like [`upgrade`](Self::upgrade), with the configuration of each upgraded node, given its index within its role.
    /// `New` may be the same type as `Old`.
    #[must_use]
    #[track_caller]
    pub fn upgrade_with<Old: Node, New: Node>(
        self,
        config: impl Fn(usize) -> New::Config + Send + Sync + 'static,
    ) -> Self {
        self.add_version::<Old>(&NodeType::new::<New>(config))
    }

    /// Gives a role further nodes, which are absent until [`Nemesis::joins`](crate::nemesis::Nemesis::joins) or a
    /// [scenario](crate::TestCluster::join) starts them. The test's own nodes have the role `n`, unless they are
    /// [`named`](Self::named).
    ///
    /// # Panics
    /// If there is no such role so far.
    #[must_use]
    #[track_caller]
    pub fn spare_nodes(self, role: &str, count: usize) -> Self {
        let known: Vec<&str> = self.roles.iter().map(|known| &*known.name).collect();
        assert!(known.contains(&role), "there is no role `{role}` so far; there are {}", listed(&known));

        self.with_roles(|roles| {
            for known in roles.iter_mut().filter(|known| known.name == role) {
                known.spares = count;
            }
        })
    }

    /// Lets the messages of each link arrive in the order in which they were sent, as over TCP, with any
    /// [`distribution`](Self::distribution) of latencies and in the model checker. Faults still lose messages, as
    /// broken connections do.
    #[must_use]
    #[doc(alias("fifo", "tcp"))]
    pub fn ordered_links(mut self) -> Self {
        self.layout.ordered_links = true;
        self
    }

    /// Returns what the cluster is made of.
    pub(super) fn layout(&self) -> Layout {
        let has_administration = self.has_administration();
        Layout { has_administration, ..self.roles.layout(&self.layout) }
    }

    /// Whether there are scenarios beside a workload, whose checker would not know their calls.
    pub(super) fn has_administration(&self) -> bool {
        !self.scripts.is_empty() && matches!(self.operations, Operations::Workload(_))
    }

    /// Panics if a property would stop seeing nodes when they are upgraded, and then hold of none.
    #[track_caller]
    pub(super) fn check_properties_see_all_versions(&self) {
        let other = self.roles.own().versions.iter().find(|version| version.id != TypeId::of::<N>());
        let blind = self.properties.iter().find(|property| property.is_of_own_type);

        if let (Some(other), Some(blind)) = (other, blind) {
            panic!(
                "\"{}\" would not see nodes that are upgraded to `{}`: use `always_across` or `eventually_across`",
                blind.name, other.name
            );
        }
    }

    /// Returns a warning if the test declares versions or spare nodes, and has nothing that could use them.
    pub(super) fn unused_declarations(&self) -> impl Iterator<Item = String> {
        let has_versions = self.roles.iter().any(|role| role.versions.len() > 1);
        let has_spares = self.roles.iter().any(|role| role.spares > 0);
        let declarations = [
            (
                has_versions,
                NodeChange::Upgrade,
                "no node is upgraded: add `Nemesis::upgrades()`, or a scenario",
            ),
            (has_spares, NodeChange::Join, "no spare node joins: add `Nemesis::joins()`, or a scenario"),
        ];

        let can_happen = |change| {
            let mut nemeses = self.options.nemeses.iter().chain(&self.search.survives);
            let is_scripted = !self.scripts.is_empty() || self.options.schedule.is_some();
            is_scripted || nemeses.any(|nemesis| nemesis.kind() == FaultKind::Node(change))
        };
        let unused = declarations
            .into_iter()
            .filter(move |(is_declared, change, _)| *is_declared && !can_happen(*change));
        unused.map(|(.., warning)| warning.to_owned())
    }

    /// Changes the roles, and with them the names of the nodes.
    pub(super) fn with_roles(mut self, change: impl FnOnce(&mut Roles)) -> Self {
        change(&mut self.roles);
        self.options.nodes = self.roles.node_names();
        self
    }

    #[track_caller]
    fn add_role(self, role: &str, count: usize, node_type: NodeType) -> Self {
        self.check_new_role(role);
        self.with_roles(|roles| roles.add(Role::new(role, count, node_type)))
    }

    #[track_caller]
    fn check_new_role(&self, role: &str) {
        let is_word = role.chars().all(|letter| letter.is_alphanumeric() || "-_".contains(letter));
        let is_numbered = role.ends_with(|letter: char| letter.is_ascii_digit());

        assert!(
            is_word && !is_numbered && !role.is_empty(),
            "{role:?} can't be a role: use letters, digits, `-` and `_`, and no digit at the end"
        );
        assert!(role != "c", "`c` can't be a role: c0, c1, … are clients");
        assert!(self.roles.iter().all(|known| known.name != role), "there is a role `{role}` already");
    }

    #[track_caller]
    fn add_version<Old: Node>(self, new: &NodeType) -> Self {
        let ends_with_old =
            |role: &Role| role.versions.last().is_some_and(|last| last.id == TypeId::of::<Old>());
        assert!(
            self.roles.iter().any(ends_with_old),
            "`{}` is not the latest version of any role: add its role first, and upgrades in their order",
            short_type_name::<Old>()
        );

        self.with_roles(|roles| {
            for role in roles.iter_mut().filter(|role| ends_with_old(role)) {
                role.versions.push(new.clone());
            }
        })
    }
}
