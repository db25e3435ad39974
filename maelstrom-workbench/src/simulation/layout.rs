//! The builder's methods for clusters whose nodes are not all alike: roles, versions, spare nodes, and ordered links.

use std::any::TypeId;

use maelstrom::Node;

use super::{
    Operations, Simulation, TestDefinition,
    derived::reader_of,
    node_states::{DeclaredRule, Visibility},
    roles::{NodeType, Role, short_type_name},
};
use crate::{
    base::{
        input::listed,
        layout::{Layout, NodeChange},
    },
    harness::{
        nemesis::FaultKind,
        record::{Diagnostic, DiagnosticKind, Run},
    },
};

impl<N: Node> Simulation<N> {
    /// Names the role of the nodes of type `N`: after `named("proxy")` they are proxy0, proxy1, …, instead of n0, n1, ….
    ///
    /// # Panics
    /// Like [`role`](Self::role).
    #[must_use]
    #[track_caller]
    pub fn named(mut self, role: &str) -> Self {
        self.test.set("named").name_own_role(role);
        self
    }

    /// Adds `count` nodes of another type. They are named after their role: `store0`, `store1`, …. Nodes find them with
    /// [`Context::nodes_of`](maelstrom::Context::nodes_of).
    ///
    /// # Panics
    /// If there is such a role already, or if the name is empty, ends in a digit, or is `c`, which clients have.
    #[must_use]
    #[track_caller]
    pub fn role<M: Node>(mut self, role: &str, count: usize) -> Self {
        self.test.set("role").add_role(role, count, NodeType::without_config::<M>("role_with"));
        self
    }

    /// Like [`role`](Self::role), with the configuration of each node, given its index within the role.
    #[must_use]
    #[track_caller]
    pub fn role_with<M: Node>(
        mut self,
        role: &str,
        count: usize,
        config: impl Fn(usize) -> M::Config + Send + Sync + 'static,
    ) -> Self {
        self.test.set("role_with").add_role(role, count, NodeType::new::<M>(config));
        self
    }

    /// Sends the clients' requests to the nodes of this role. Call it again to add further roles. By default, clients talk to the nodes of
    /// type `N`.
    #[must_use]
    pub fn clients_at(mut self, role: &str) -> Self {
        self.test.set("clients_at").config.layout.client_roles.insert(role.to_owned());
        self
    }

    /// Declares that nodes of the type `Old` can be upgraded to `New`: they restart as that type, with their storage.
    /// [`Nemesis::upgrades`](crate::nemesis::Nemesis::upgrades) or a [scenario](crate::TestCluster::upgrade) decides
    /// when. A further call can upgrade `New` in turn.
    ///
    /// In a test with several versions or roles, the run is invalid if a node cannot read:
    ///
    /// - another node's one-way message, unless its type is unknown and it is marked `optional`;
    /// - the fields of a request, a reply or a typed error, even if the caller ignores the resulting error;
    /// - a request of an unknown type, if the caller passes the error on to a client that asked for something else;
    /// - a stored value or a value in a service, if `#[init]` or a handler fails with that error.
    ///
    /// There is a warning if a node ignores the error of a stored value, or if a handler without a caller, such as a timer, fails with a
    /// peer's `not-supported`. Other errors of reading are reported only if the run fails.
    ///
    /// In a model check, the verdict is unknown if a version answers a type of request only with silence or indefinite errors, although the
    /// previous version serves it. Definite errors, such as a follower's refusal, give only a warning, unless the version serves no request
    /// of the test's load. If both versions have sent an identical message that a node can't read, the model checker's report names the
    /// version that sent it last.
    ///
    /// An upgrade kills the node without a graceful shutdown. The test does not examine the calls of clients, or bytes that a node decodes
    /// itself. If the new version has no durable fields and is not atomic, data that it abandons gives a warning instead of a failure. A
    /// replicated service is checked for abandoned data once an upgraded member leads.
    ///
    /// # Panics
    /// If `Old` is not the latest version of any role so far.
    #[must_use]
    #[track_caller]
    pub fn upgrade<Old: Node, New: Node>(mut self) -> Self {
        let new = NodeType::without_config::<New>("upgrade_with");
        self.test.set("upgrade").add_version(TypeId::of::<Old>(), short_type_name::<Old>(), &new);
        self.test.add_reader(reader_of::<New>());
        self
    }

    /// Like [`upgrade`](Self::upgrade), with the configuration of each upgraded node, given its index within its role.
    /// `New` may be the same type as `Old`.
    #[must_use]
    #[track_caller]
    pub fn upgrade_with<Old: Node, New: Node>(
        mut self,
        config: impl Fn(usize) -> New::Config + Send + Sync + 'static,
    ) -> Self {
        self.test.set("upgrade_with").add_version(
            TypeId::of::<Old>(),
            short_type_name::<Old>(),
            &NodeType::new::<New>(config),
        );
        self.test.add_reader(reader_of::<New>());
        self
    }

    /// Sets the number of further nodes of a role, which are absent until [`Nemesis::joins`](crate::nemesis::Nemesis::joins) or a
    /// [scenario](crate::TestCluster::join) starts them. The nodes of type `N` have the role `n`, unless they are [`named`](Self::named).
    ///
    /// # Panics
    /// If there is no such role so far.
    #[must_use]
    #[track_caller]
    pub fn spare_nodes(mut self, role: &str, count: usize) -> Self {
        self.test.set("spare_nodes").set_spares(role, count);
        self
    }

    /// Lets the messages of each link arrive in the order in which they were sent, as over TCP, with any
    /// [`distribution`](Self::distribution) of latencies and in the model checker. Faults still lose messages, as
    /// broken connections do.
    ///
    /// In the model checker and the step debugger, only the first message of each link can be delivered, lost or duplicated. This includes
    /// the links of clients and services. In these two modes, a node that restarts loses all messages that nodes and services have in
    /// flight to it.
    #[must_use]
    #[doc(alias("fifo", "tcp"))]
    pub fn ordered_links(mut self) -> Self {
        self.test.set("ordered_links").config.layout.ordered_links = true;
        self
    }
}

impl TestDefinition {
    /// Returns what the cluster is made of.
    pub(super) fn layout(&self) -> Layout {
        let has_administration = self.has_administration();
        let has_calls = matches!(self.operations, Operations::Typed(_));
        Layout { has_administration, has_calls, ..self.roles.layout(&self.config.layout) }
    }

    /// Panics if a property would not see nodes after their upgrade, and so would hold vacuously.
    #[track_caller]
    pub(super) fn check_properties_see_all_versions(&self) {
        let versions = &self.roles.own().versions;
        let other = versions.iter().find(|version| version.id != versions[0].id);
        let blind = self.properties.iter().find(|property| property.visibility == Visibility::OwnType);

        if let (Some(other), Some(blind)) = (other, blind) {
            let methods = match blind.rule {
                DeclaredRule::Holds(_) => "`always_in_cluster` or `eventually_in_cluster`",
                DeclaredRule::Converges(_) => "`converges_across`",
            };
            panic!(
                "\"{}\" would not see nodes that are upgraded to `{}`: use {methods}",
                blind.name, other.name
            );
        }
    }

    /// Returns a warning if the test declares versions or spare nodes, and has nothing that uses them. A nemesis that
    /// has no effect warns by itself.
    pub(super) fn unused_declarations(&self, run: &Run) -> Vec<Diagnostic> {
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
            let mut nemeses = self.config.nemeses.iter().chain(&self.search.survives);
            let has_happened = run.faults.changes.iter().any(|event| event.change == change);
            // A problem may have ended a scenario before its change.
            let is_cut_short = !self.scripts.is_empty() && !run.problems.is_empty();

            has_happened
                || is_cut_short
                || self.config.schedule.is_some()
                || nemeses.any(|nemesis| nemesis.kind == FaultKind::Node(change))
        };
        let of_scenario = if self.scripts.is_empty() { "" } else { " in which that happens" };
        let unused = declarations
            .into_iter()
            .filter(move |(is_declared, change, _)| *is_declared && !can_happen(*change));
        unused
            .map(|(.., text)| Diagnostic::new(DiagnosticKind::UnusedChange, format!("{text}{of_scenario}")))
            .collect()
    }

    pub(super) fn set_nodes(&mut self, count: usize) {
        self.roles.own_mut().founders = count;
        self.rename_nodes();
    }

    #[track_caller]
    fn name_own_role(&mut self, role: &str) {
        if role != self.roles.own().name {
            self.check_new_role(role);
        }

        role.clone_into(&mut self.roles.own_mut().name);
        self.rename_nodes();
    }

    #[track_caller]
    fn add_role(&mut self, role: &str, count: usize, node_type: NodeType) {
        self.check_new_role(role);

        self.roles.add(Role::new(role, count, node_type));
        self.rename_nodes();
    }

    #[track_caller]
    fn set_spares(&mut self, role: &str, count: usize) {
        let known: Vec<&str> = self.roles.iter().map(|known| &*known.name).collect();
        assert!(known.contains(&role), "there is no role `{role}` so far; there are {}", listed(&known));

        for known in self.roles.iter_mut().filter(|known| known.name == role) {
            known.spares = count;
        }
        self.rename_nodes();
    }

    /// Recomputes the names of the nodes from their roles.
    fn rename_nodes(&mut self) {
        self.config.nodes = self.roles.node_names();
        self.derive_again();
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
    fn add_version(&mut self, old: TypeId, old_name: &str, new: &NodeType) {
        let ends_with_old = |role: &Role| role.versions.last().is_some_and(|last| last.id == old);
        assert!(
            self.roles.iter().any(ends_with_old),
            "`{old_name}` is not the latest version of any role: add its role first, and upgrades in their order"
        );

        for role in self.roles.iter_mut().filter(|role| ends_with_old(role)) {
            role.versions.push(new.clone());
        }
    }
}
