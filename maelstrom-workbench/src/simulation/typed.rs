//! Tests in the node's own types: models, random loads, scenarios and properties.

use std::sync::Arc;

use maelstrom::{Node, NodeId};

use super::{
    NodeStates, Operations, Simulation, TestDefinition,
    load::{self, AnyCall, Draw},
    node_states::DeclaredProperty,
    roles::short_type_name,
    scenario::TestCluster,
};
use crate::{
    base::random::Stream,
    harness::{
        checker::{Model, check_model},
        properties::{Property, When},
        workload::{CheckModel, Typed},
    },
    model_check::Specification,
    timed::host::{Scenario, ScenarioError},
};

impl<N: Node> Simulation<N> {
    /// Creates a test of any protocol, in the types that its node declares. All operations together have to be
    /// linearizable to the [model](Model), a node that specifies the protocol for one request after the other.
    ///
    /// Operations come from a random [`load`](Self::load) and from [scenarios](Self::scenario). See the
    /// [guide](crate::guide::own_protocol).
    pub fn model<M: Model>() -> Self {
        let mut simulation = Self::typed(Some(check_model::<M>));
        simulation.test.specification = Some(Specification::new::<M>);
        simulation
    }

    /// Like [`model`](Self::model), for a protocol without a sequential specification. Scenarios and properties check it.
    pub fn without_model() -> Self {
        Self::typed(None)
    }

    fn typed(model: Option<CheckModel>) -> Self {
        let typed = Typed { name: short_type_name::<N>(), model, independent_by: None, load: None };
        Self::with_operations(Operations::Typed(typed))
    }

    /// Declares that operations with different values of this field do not affect each other, such as those on
    /// different keys. The model's checker then checks them separately, so that 100,000 operations take seconds.
    #[must_use]
    #[track_caller]
    pub fn independent_by(mut self, field: &str) -> Self {
        self.test.typed_mut().independent_by = Some(field.to_owned());
        self
    }

    /// Adds a random load: clients perform the operations that `draw` returns, at the [`rate`](Self::rate) and for the
    /// [time](Self::time_limit) of any test.
    ///
    #[doc = concat!("```\n", include_str!("register.txt"), "
Simulation::<Register>::model::<Model>()
    .load(|register, random| match random.below(2) {
        0 => register.write(random.below(100)).into(),
        _ => register.read().into(),
    })
    .rate(50.0)
    .seeds(0..5)
    .run()
    .assert_valid();
```")]
    #[must_use]
    #[track_caller]
    pub fn load(
        mut self,
        draw: impl Fn(N::Client<'_, NodeId>, &mut Stream) -> AnyCall + Send + Sync + 'static,
    ) -> Self {
        self.test.set_load(Arc::new(move |ctx, node, random| draw(ctx.peer_as::<N>(node), random)));
        self
    }

    /// Adds a scenario: an async function over the cluster, in virtual time. It calls nodes with their typed clients, and
    /// causes faults by hand. All its requests are operations of the history. The run ends with the scenario, unless there
    /// is a load.
    ///
    /// Beside a [workload](Self::new), its requests are administration, such as `add_node`, and not in the history.
    ///
    /// An error that `?` passes on, or a panic, makes the run invalid. The failure names the source line, and the time.
    ///
    #[doc = concat!("```\n", include_str!("register.txt"), "
use maelstrom::ErrorCode;

Simulation::<Register>::model::<Model>()
    .scenario(async |cluster| {
        cluster.client(\"n0\").write(7).await?;
        cluster.partition([&[\"n0\"]]).await;
        // The others can't reach the node with the value.
        let error = cluster.client(\"n1\").read().await.unwrap_err();
        assert_eq!(error.code(), ErrorCode::Timeout);
        cluster.heal().await;
        assert_eq!(cluster.client(\"n1\").read().await?, 7);
        Ok(())
    })
    .nodes(3)
    .seeds(0..20)
    .run()
    .assert_valid();
```")]
    #[must_use]
    pub fn scenario(
        mut self,
        scenario: impl AsyncFn(TestCluster<N>) -> Result<(), ScenarioError> + Send + Sync + 'static,
    ) -> Self {
        let scenario = Arc::new(scenario);
        let script: Scenario = Arc::new(move |controls| {
            let scenario = Arc::clone(&scenario);
            Box::pin(async move { scenario(TestCluster::new(controls)).await })
        });
        self.test.scripts.push(script);
        self
    }

    /// Adds an invariant over the states of all nodes that are up, in their order. It has to hold after each
    /// step of a node, from the first operation on. The run ends at the first step that violates it.
    ///
    /// It sees only the nodes of the test's own type. For other roles there is [`always_across`](Self::always_across),
    /// which a test also needs if its own nodes are upgraded to another type.
    ///
    #[doc = concat!("```\n", include_str!("gossip.txt"), "
Simulation::<Gossip>::new(Broadcast)
    .always(\"no value is invented\", |nodes| nodes.iter().all(|node| node.seen.len() <= 300))
    .eventually(\"all nodes agree\", |nodes| nodes.iter().all(|node| node.seen == nodes[0].seen))
    .sometimes(\"a node is ahead\", |nodes| nodes.iter().any(|node| node.seen.len() > nodes[0].seen.len()))
    .run()
    .assert_valid();
```")]
    #[must_use]
    #[doc(alias = "invariant")]
    pub fn always(self, name: &str, holds: impl Fn(&[&N]) -> bool + Send + Sync + 'static) -> Self {
        self.always_across(name, move |nodes| holds(&nodes.of())).of_own_type()
    }

    /// Adds a liveness property. It has to hold at the end of each run, when faults have ended and the cluster
    /// has had its [time to recover](Self::recovery_time).
    #[must_use]
    #[doc(alias = "liveness")]
    pub fn eventually(self, name: &str, holds: impl Fn(&[&N]) -> bool + Send + Sync + 'static) -> Self {
        self.eventually_across(name, move |nodes| holds(&nodes.of())).of_own_type()
    }

    /// Adds a reachability property. It has to hold after some step of at least one run, which shows that the
    /// test reaches a situation.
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
        self.property(When::Always, name, holds)
    }

    /// Like [`eventually`](Self::eventually), over nodes of any type.
    #[must_use]
    pub fn eventually_across(
        mut self,
        name: &str,
        holds: impl Fn(NodeStates<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.test.config.recovers = true;
        self.property(When::Eventually, name, holds)
    }

    /// Like [`sometimes`](Self::sometimes), over nodes of any type.
    #[must_use]
    pub fn sometimes_across(
        self,
        name: &str,
        holds: impl Fn(NodeStates<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.property(When::Sometimes, name, holds)
    }

    fn property(
        mut self,
        when: When,
        name: &str,
        holds: impl Fn(NodeStates<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        let holds = Arc::new(holds);
        self.test.properties.push(DeclaredProperty { when, name: name.into(), holds, is_of_own_type: false });
        self
    }

    /// Marks the last property.
    fn of_own_type(mut self) -> Self {
        self.test.properties.last_mut().expect("one was just added").is_of_own_type = true;
        self
    }
}

impl TestDefinition {
    #[track_caller]
    fn set_load(&mut self, draw: Draw) {
        self.draw = Some(Arc::clone(&draw));
        self.typed_mut().load = Some(Arc::new(move || load::generator(Arc::clone(&draw))));
    }

    /// Returns the properties as schedulers check them.
    pub(super) fn checked_properties(&self) -> Vec<Property> {
        self.properties.iter().map(|property| property.for_roles(&self.roles)).collect()
    }

    #[track_caller]
    fn typed_mut(&mut self) -> &mut Typed {
        match &mut self.operations {
            Operations::Typed(typed) => typed,
            Operations::Workload(workload) => panic!(
                "the {} workload has operations of its own: begin with `Simulation::model` or `Simulation::without_model`",
                workload.name()
            ),
        }
    }
}
