//! The view that a property has of the nodes that are up.

use std::{
    any::TypeId,
    fmt,
    sync::{Arc, atomic::AtomicBool},
};

use maelstrom::Node;

use super::{ClusterView, names::Lookups, roles::Roles};
use crate::harness::properties::{ClusterSnapshot, Memory, Property, Replicas, Rule, When};

/// The states of all nodes that are up, of whatever type: see [`always_across`](crate::Simulation::always_across).
#[derive(Clone, Copy)]
pub struct NodeStates<'s>(pub(super) ClusterView<'s>);

/// A property as the builder gets it, which may be before it knows all types of nodes.
#[derive(Clone)]
pub(super) struct DeclaredProperty {
    pub(super) when: When,
    pub(super) name: Arc<str>,
    pub(super) rule: DeclaredRule,
    pub(super) visibility: Visibility,
    pub(super) remembers: Arc<AtomicBool>,
}

type OfCluster<T> = Arc<dyn Fn(ClusterView<'_>) -> T + Send + Sync>;

/// A [`Rule`] over the view that tests have of a cluster.
#[derive(Clone)]
pub(super) enum DeclaredRule {
    Holds(OfCluster<bool>),
    Converges(OfCluster<Replicas>),
}

/// How much a property sees.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Visibility {
    /// The states of the nodes of the test's own type.
    OwnType,
    AllTypes,
    Cluster,
}

impl<'s> NodeStates<'s> {
    /// Returns the nodes of this type that are up, in their order.
    ///
    /// # Panics
    /// If no role or version has this type, since a property of no nodes would check nothing.
    #[track_caller]
    pub fn of<N: Node>(self) -> Vec<&'s N> {
        self.0.states().map(|(_, state)| state).collect()
    }
}

impl DeclaredProperty {
    /// Converts the declared property to one that a scheduler can check, for a cluster with these roles.
    pub(super) fn for_roles(&self, roles: &Roles, lookups: &Arc<Lookups>) -> Property {
        let types: Vec<TypeId> =
            roles.iter().flat_map(|role| &role.versions).map(|version| version.id).collect();
        let lookups = Arc::clone(lookups);
        let rule = match self.rule.clone() {
            DeclaredRule::Holds(holds) => Rule::Holds(Arc::new(of_snapshot(holds, types, lookups))),
            DeclaredRule::Converges(replicas) => {
                Rule::Converges(Arc::new(of_snapshot(replicas, types, lookups)))
            }
        };

        Property {
            when: self.when,
            name: Arc::clone(&self.name),
            rule,
            sees_cluster: self.visibility == Visibility::Cluster,
            remembers: Arc::clone(&self.remembers),
        }
    }
}

impl fmt::Debug for NodeStates<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let up = self.0.nodes().filter(|node| node.is_up()).count();
        f.debug_struct("NodeStates").field("nodes", &up).finish_non_exhaustive()
    }
}

fn of_snapshot<T>(
    of_cluster: OfCluster<T>,
    types: Vec<TypeId>,
    lookups: Arc<Lookups>,
) -> impl Fn(&ClusterSnapshot<'_>, &Memory) -> T {
    move |snapshot, memory| of_cluster(ClusterView { snapshot, memory, types: &types, lookups: &lookups })
}
