//! The builder's methods for the properties of gossip: the replicas converge, and traffic stops.

use std::{fmt::Debug, sync::Arc, time::Duration};

use maelstrom::Node;

use super::{
    ClusterView, MAX_WAIT, NodeView, Simulation,
    node_states::{DeclaredProperty, DeclaredRule, Visibility},
};
use crate::harness::properties::{Replicas, When};

const CONVERGENCE: &str = "the replicas converge";

impl<N: Node> Simulation<N> {
    /// Adds the [liveness property](Self::eventually) that the replicas converge: once the cluster has recovered, `replica`
    /// returns equal values for all members of the test's own type. A failure names the nodes that differ, and the elements or
    /// entries that one has and the other lacks, which it reads from `Debug`.
    ///
    /// `replica` returns a copy, such as `node.seen.clone()` or `node.seen.borrow().clone()`, or anything computed from the node.
    /// The test calls `replica` during the run until the replicas differ for the first time, which shows that there was a
    /// change to spread. After that, it calls `replica` only at the end. If the replicas never differ, or fewer than two
    /// nodes are left at the end, the property has tested nothing, and the result has a warning. Each call of this method
    /// adds a property of its own.
    ///
    /// ```
    #[doc = include_str!("gossip.txt")]
    /// Simulation::<Replica>::new(Broadcast).converges(|node| node.seen.clone()).run().assert_valid();
    /// ```
    #[must_use]
    #[doc(alias("convergence", "eventual consistency"))]
    pub fn converges<T: Debug + PartialEq + 'static>(
        self,
        replica: impl Fn(&N) -> T + Send + Sync + 'static,
    ) -> Self {
        self.convergence(Visibility::OwnType, move |node| node.state().map(&replica))
    }

    /// Like [`converges`](Self::converges), over members of any role and version. Those for which `replica` returns `None`
    /// are left out.
    ///
    /// ```
    #[doc = include_str!("gossip.txt")]
    /// Simulation::<Replica>::new(Broadcast)
    ///     .role::<Replica>("mirror", 2)
    ///     .converges_across(|node| {
    ///         let mirror = node.state::<Replica>().filter(|_| node.role() == "mirror")?;
    ///         Some(mirror.seen.clone())
    ///     })
    ///     .run()
    ///     .assert_valid();
    /// ```
    #[must_use]
    pub fn converges_across<T: Debug + PartialEq + 'static>(
        self,
        replica: impl Fn(NodeView<'_>) -> Option<T> + Send + Sync + 'static,
    ) -> Self {
        self.convergence(Visibility::AllTypes, replica)
    }

    /// Adds the property that traffic stops: later than `within` after the last operation and fault, no node sends a message
    /// to a member or to a service. A failure names the types and the links of the messages that go on, and shows the first.
    ///
    /// The time counts from the beginning of the recovery: the main phase and its operations are over, all faults have ended,
    /// what was in flight then has arrived, and all nodes have started and can send. The test listens until the
    /// [recovery time](Self::recovery_time) is over, whose default becomes at least twice `within`. It does not see a timer that
    /// takes longer, or what final operations cause.
    ///
    /// Messages to clients do not count. Neither do those to a node that has left or has not joined, since a sender can't tell
    /// that from a partition. If no node ever sends a message, the result has a warning.
    ///
    /// ```
    #[doc = include_str!("gossip.txt")]
    /// // These nodes send all that they have twice a second, forever.
    /// let report = Simulation::<Replica>::new(Broadcast).falls_silent(Duration::from_secs(5)).run();
    /// assert!(report.first_failure().is_some());
    /// ```
    ///
    /// # Panics
    /// If `within` is longer than a week. Running the test panics if its recovery time is not longer than `within`.
    #[must_use]
    #[track_caller]
    #[doc(alias("quiescence", "traffic stops"))]
    pub fn falls_silent(mut self, within: Duration) -> Self {
        assert!(within <= MAX_WAIT, "`falls_silent` has {within:?}, more than the limit of a week");

        self.test.set("falls_silent").config.silent_within = Some(within);
        self
    }

    fn convergence<T: Debug + PartialEq + 'static>(
        mut self,
        visibility: Visibility,
        replica: impl Fn(NodeView<'_>) -> Option<T> + Send + Sync + 'static,
    ) -> Self {
        let replicas = move |cluster: ClusterView<'_>| {
            Replicas::of(cluster.nodes().filter_map(|node| Some((node.name(), replica(node)?))))
        };

        // Shrinking distinguishes failures by their names.
        let is_alike = |property: &&DeclaredProperty| matches!(property.rule, DeclaredRule::Converges(_));
        let name = match self.test.properties.iter().filter(is_alike).count() {
            0 => CONVERGENCE.into(),
            earlier => format!("{CONVERGENCE} ({})", earlier + 1).into(),
        };

        let rule = DeclaredRule::Converges(Arc::new(replicas));
        self.test.add_property(DeclaredProperty {
            when: When::Eventually,
            name,
            rule,
            visibility,
            remembers: Arc::default(),
        });
        self
    }
}
