//! The roles of a simulated cluster, and the types of their nodes.

use std::{
    any::{Any, TypeId, type_name},
    collections::BTreeSet,
    sync::Arc,
};

use maelstrom::{
    Node,
    driver_api::{AnyEngine, Embedded, Interception, Messages, TestOptions, UnrunHandlers, UnstartedNode},
    engine::EngineOptions,
};
use maelstrom_check::__private::CompactCollect;

use crate::{
    base::layout::{Layout, Reads, role_of},
    harness::node::{NodeStart, SimulatedNode},
};

/// Returns the node with this index within its role.
type Configure = Box<dyn Fn(usize) -> UnstartedNode + Send + Sync>;

/// All roles, and what their nodes have in common.
#[derive(Clone)]
pub(super) struct Roles {
    /// The roles, beginning with that of the test's own node type.
    all: Vec<Role>,
    pub(super) interception: Option<Interception>,
}

#[derive(Clone)]
pub(super) struct Role {
    pub(super) name: String,
    /// The number of nodes at the beginning, and that of spare ones.
    pub(super) founders: usize,
    pub(super) spares: usize,
    /// The versions of the role's node type, oldest first. There is at least one.
    pub(super) versions: Vec<NodeType>,
}

/// A type of nodes, with their configuration.
#[derive(Clone)]
pub(super) struct NodeType {
    pub(super) id: TypeId,
    /// The name of the type, without its module path.
    pub(super) name: &'static str,
    pub(super) path: &'static str,
    pub(super) handlers: fn() -> UnrunHandlers,
    pub(super) messages: &'static Messages,
    embedded: Option<&'static Embedded>,
    configure: Arc<Configure>,
}

impl Roles {
    pub(super) fn new(own: Role) -> Self {
        Self { all: vec![own], interception: None }
    }

    pub(super) fn own(&self) -> &Role {
        &self.all[0]
    }

    pub(super) fn own_mut(&mut self) -> &mut Role {
        &mut self.all[0]
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Role> {
        self.all.iter()
    }

    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = &mut Role> {
        self.all.iter_mut()
    }

    pub(super) fn add(&mut self, role: Role) {
        self.all.push(role);
    }

    /// Returns the names of all nodes, role by role.
    pub(super) fn node_names(&self) -> Vec<String> {
        self.iter().flat_map(Role::node_names).collect()
    }

    /// Returns `given` with the spare nodes and the versions of these roles.
    pub(super) fn layout(&self, given: &Layout) -> Layout {
        let spare_nodes = self.iter().flat_map(|role| role.node_names().skip(role.founders));
        let names = |role: &Role| role.versions.iter().map(|version| version.name.to_owned()).collect();

        let mut layout = Layout {
            spare_nodes: spare_nodes.collect(),
            versions: self.iter().map(|role| (role.name.clone(), names(role))).compact_collect(),
            reads: Reads(
                self.iter().filter_map(|role| Some((role.name.clone(), role.reads()?))).compact_collect(),
            ),
            ..given.clone()
        };
        if layout.client_roles.is_empty() && self.all.len() > 1 {
            layout.client_roles.insert(self.own().name.clone());
        }
        layout
    }

    pub(super) fn type_of(&self, node: &str, version: usize) -> &NodeType {
        let name = role_of(node);
        let role = self.iter().find(|role| role.name == name).expect("the names are those of these roles");
        &role.versions[version]
    }

    /// Creates a node of a cluster with these names, in the version that is to start.
    pub(super) fn create(
        &self,
        names: &[String],
        NodeStart { node, version, started_at, epoch, has_time_jumped, stored, .. }: NodeStart,
        options: EngineOptions,
    ) -> Box<dyn SimulatedNode> {
        let name = role_of(&names[node]);
        // Shrinking may have removed nodes, so this is not the number in its name.
        let index = names[..node].iter().filter(|other| role_of(other) == name).count();

        let options = options.notices();
        let options = options.interception(self.interception.as_ref(), started_at);
        let options = options.has_time_jumped(has_time_jumped);
        self.type_of(&names[node], version).create(index, options.unix_epoch(epoch).stored(stored))
    }

    /// Whether some type of node has an `#[invariant]`.
    pub(super) fn have_invariants(&self) -> bool {
        let mut versions = self.iter().flat_map(|role| &role.versions);
        versions.any(|version| version.messages.declared().has_invariant_anywhere())
    }

    /// Returns the async runtime that some type of node has in it.
    pub(super) fn embedded(&self) -> Option<&'static Embedded> {
        self.iter().flat_map(|role| &role.versions).find_map(|version| version.embedded)
    }

    /// Panics if a type needs interception, and has none.
    #[track_caller]
    pub(super) fn check_interception(&self) {
        if let (Some(embedded), None) = (self.embedded(), &self.interception) {
            let remedy = "add the dependency `maelstrom-deterministic`, and call \
                          `.intercept(maelstrom_deterministic::ClocksAndEntropy)` on the simulation";
            panic!("{}", embedded.without_interception(remedy));
        }
    }

    /// Panics if a type needs a configuration, and has none.
    pub(super) fn check_configurations(&self) {
        for version in self.iter().flat_map(|role| &role.versions) {
            drop(version.create(0, EngineOptions::new(0)));
        }
    }
}

impl Role {
    pub(super) fn new(name: &str, founders: usize, first_version: NodeType) -> Self {
        Self { name: name.to_owned(), founders, spares: 0, versions: vec![first_version] }
    }

    /// Returns the requests that all versions of the role declare as reads, if there are any.
    fn reads(&self) -> Option<BTreeSet<String>> {
        let of_versions = self.versions.iter().map(|version| version.messages.declared().reads());
        of_versions.reduce(|common, reads| &common & &reads).filter(|common| !common.is_empty())
    }

    fn node_names(&self) -> impl Iterator<Item = String> {
        (0..self.founders + self.spares).map(|number| format!("{}{number}", self.name))
    }
}

impl NodeType {
    /// Describes the node type `N`. `config` gets the index of a node within its role.
    pub(super) fn new<N: Node>(config: impl Fn(usize) -> N::Config + Send + Sync + 'static) -> Self {
        Self::with::<N>(Box::new(move |index| UnstartedNode::new::<N>(config(index))))
    }

    /// Describes a node type that takes no configuration. If it needs one after all, creating a node panics and names the method
    /// `setter`.
    pub(super) fn without_config<N: Node>(setter: &'static str) -> Self {
        Self::with::<N>(Box::new(move |_| {
            let none: Box<dyn Any> = Box::new(());
            let Ok(config) = none.downcast() else { missing_config(setter) };
            UnstartedNode::new::<N>(*config)
        }))
    }

    fn with<N: Node>(configure: Configure) -> Self {
        Self {
            id: TypeId::of::<N>(),
            name: short_type_name::<N>(),
            path: type_name::<N>(),
            handlers: UnrunHandlers::of::<N>,
            messages: N::MESSAGES,
            embedded: Embedded::of::<N>(),
            configure: Arc::new(configure),
        }
    }

    fn create(&self, index: usize, options: EngineOptions) -> Box<dyn SimulatedNode> {
        Box::new(AnyEngine::configured_by(&mut || (self.configure)(index), options))
    }
}

fn missing_config(setter: &str) -> ! {
    panic!("the node's `#[init]` takes a configuration: set it with `Simulation::{setter}`")
}

/// Returns `Node` for `path::Node<path::Parameter>`.
pub(super) fn short_type_name<N>() -> &'static str {
    without_paths(type_name::<N>())
}

fn without_paths(type_name: &'static str) -> &'static str {
    let path = type_name.split('<').next();
    path.and_then(|path| path.rsplit("::").next()).unwrap_or("node")
}
