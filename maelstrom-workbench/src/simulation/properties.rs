//! The builder's methods for invariants, liveness and reachability properties.

use std::sync::Arc;

use maelstrom::Node;

use super::{
    ClusterView, NodeStates, Simulation, TestDefinition,
    node_states::{DeclaredProperty, DeclaredRule, Visibility},
};
use crate::harness::properties::{Property, When};

impl<N: Node> Simulation<N> {
    /// Adds an invariant over the states of all nodes that are up, in their order. It has to hold when the nodes have started, and after
    /// each step and each fault. The run ends at the first one that violates it. [`with_values`](crate::with_values) adds values of your
    /// choice to the failure's message.
    ///
    /// It sees only the nodes of the test's own type. For other roles there is [`always_across`](Self::always_across),
    /// which a test also needs if its own nodes are upgraded to another type. To see more than the states, use
    /// [`always_in_cluster`](Self::always_in_cluster).
    ///
    /// ```
    #[doc = include_str!("gossip.txt")]
    /// Simulation::<Replica>::new(Broadcast)
    ///     .always("no value is invented", |nodes| nodes.iter().all(|node| node.seen.len() <= 300))
    ///     .eventually("all nodes agree", |nodes| nodes.iter().all(|node| node.seen == nodes[0].seen))
    ///     .sometimes("a node is ahead", |nodes| nodes.iter().any(|node| node.seen.len() > nodes[0].seen.len()))
    ///     .run()
    ///     .assert_valid();
    /// ```
    ///
    /// A node is missing from the slice from its kill until its `#[init]` has returned. A property may panic because of
    /// that, as `nodes[0]` does when no node is up. Such a panic fails the test only if it comes right after a step of
    /// a node.
    ///
    /// A property can see a change in a node's fields before that change is synced to disk. Other nodes can't, because messages wait for
    /// the sync. If a kill then loses such a write, the failure mentions it.
    #[must_use]
    #[doc(alias = "invariant")]
    pub fn always(self, name: &str, holds: impl Fn(&[&N]) -> bool + Send + Sync + 'static) -> Self {
        self.property(When::Always, Visibility::OwnType, name, move |cluster| {
            holds(&NodeStates(cluster).of())
        })
    }

    /// Adds a liveness property. It has to hold at the end of each run, when faults have ended and the cluster
    /// has had its [time to recover](Self::recovery_time).
    #[must_use]
    #[doc(alias = "liveness")]
    pub fn eventually(self, name: &str, holds: impl Fn(&[&N]) -> bool + Send + Sync + 'static) -> Self {
        self.property(When::Eventually, Visibility::OwnType, name, move |cluster| {
            holds(&NodeStates(cluster).of())
        })
    }

    /// Adds a reachability property. It has to hold after some step of at least one run, which shows that the
    /// test reaches a situation. A [search](Self::find) also branches from the moments at which the property becomes true.
    #[must_use]
    #[doc(alias = "reachability")]
    pub fn sometimes(self, name: &str, holds: impl Fn(&[&N]) -> bool + Send + Sync + 'static) -> Self {
        self.sometimes_across(name, move |nodes| holds(&nodes.of()))
    }

    /// Like [`always`](Self::always), over nodes of any type: `|nodes| nodes.of::<Store>().len() > 1`.
    #[must_use]
    pub fn always_across(
        self,
        name: &str,
        holds: impl Fn(NodeStates<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.property(When::Always, Visibility::AllTypes, name, move |cluster| holds(NodeStates(cluster)))
    }

    /// Like [`eventually`](Self::eventually), over nodes of any type.
    #[must_use]
    pub fn eventually_across(
        self,
        name: &str,
        holds: impl Fn(NodeStates<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.property(When::Eventually, Visibility::AllTypes, name, move |cluster| holds(NodeStates(cluster)))
    }

    /// Like [`sometimes`](Self::sometimes), over nodes of any type.
    #[must_use]
    pub fn sometimes_across(
        self,
        name: &str,
        holds: impl Fn(NodeStates<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.property(When::Sometimes, Visibility::AllTypes, name, move |cluster| holds(NodeStates(cluster)))
    }

    /// Like [`always`](Self::always), over the [whole cluster](ClusterView): also nodes that are down or starting, their
    /// storage, the time and the acknowledged operations. It can [remember](ClusterView::memory) what it has seen.
    ///
    /// ```
    #[doc = include_str!("gossip.txt")]
    /// Simulation::<Replica>::new(Broadcast)
    ///     .always_in_cluster("some node has each acknowledged value", |cluster| {
    ///         let mut values = cluster.acknowledged("broadcast").map(|broadcast| broadcast.request::<u64>());
    ///         values.all(|value| cluster.states::<Replica>().any(|(_, node)| node.seen.contains(&value)))
    ///     })
    ///     .time_limit(std::time::Duration::from_secs(5))
    ///     .run()
    ///     .assert_valid();
    /// ```
    #[must_use]
    pub fn always_in_cluster(
        self,
        name: &str,
        holds: impl Fn(ClusterView<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.property(When::Always, Visibility::Cluster, name, holds)
    }

    /// Like [`eventually`](Self::eventually), over the [whole cluster](ClusterView). It has to hold only at the end. If it uses its
    /// [memory](ClusterView::memory), it is evaluated throughout the run, so that it can record earlier states.
    #[must_use]
    pub fn eventually_in_cluster(
        self,
        name: &str,
        holds: impl Fn(ClusterView<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.property(When::Eventually, Visibility::Cluster, name, holds)
    }

    /// Like [`sometimes`](Self::sometimes), over the [whole cluster](ClusterView).
    #[must_use]
    pub fn sometimes_in_cluster(
        self,
        name: &str,
        holds: impl Fn(ClusterView<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.property(When::Sometimes, Visibility::Cluster, name, holds)
    }

    /// Declares what the design assumes, such as that at most one replica is recovering. A run or a trace ends at the first moment
    /// at which this is false, and nothing from that moment on is judged. What was wrong before it still counts.
    ///
    /// ```
    #[doc = include_str!("gossip.txt")]
    /// use maelstrom_workbench::nemesis::Nemesis;
    ///
    /// Simulation::<Replica>::new(Broadcast)
    ///     .assume("no node is down", |cluster| cluster.nodes().all(|node| node.is_up()))
    ///     .time_limit(Duration::from_secs(5))
    ///     .nemesis(Nemesis::partitions())
    ///     .survives([Nemesis::kills()])
    ///     .find(30)
    ///     .assert_valid();
    /// ```
    ///
    /// It is evaluated like [`always_in_cluster`](Self::always_in_cluster), before all properties. Seeds, searches, shrinking, replays,
    /// model checks and records all obey it, and it does nothing but end them. A bound on the delay of messages is declared with [`max_delay`](Self::max_delay) instead.
    ///
    /// A run that has ended so has an unknown verdict, but does not fail its test. The result says how many did. It is unknown if fewer
    /// than one run in ten kept to the assumptions, or if a model check had no trace left to judge.
    #[must_use]
    #[doc(alias("constraint", "precondition"))]
    pub fn assume(self, name: &str, holds: impl Fn(ClusterView<'_>) -> bool + Send + Sync + 'static) -> Self {
        self.property(When::Assumed, Visibility::Cluster, name, holds)
    }

    fn property(
        mut self,
        when: When,
        visibility: Visibility,
        name: &str,
        holds: impl Fn(ClusterView<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        let rule = DeclaredRule::Holds(Arc::new(holds));

        self.test.add_property(DeclaredProperty {
            when,
            name: name.into(),
            rule,
            visibility,
            remembers: Arc::default(),
        });
        self
    }
}

impl TestDefinition {
    pub(super) fn add_property(&mut self, property: DeclaredProperty) {
        self.config.recovers |= property.when == When::Eventually;
        self.properties.push(property);
    }

    /// Whether it has a property that can fail.
    pub(super) fn has_properties(&self) -> bool {
        self.properties.iter().any(|property| property.when != When::Assumed)
    }

    /// Returns the properties as schedulers check them.
    pub(super) fn checked_properties(&self) -> Vec<Property> {
        self.properties.iter().map(|property| property.for_roles(&self.roles, &self.lookups)).collect()
    }
}
