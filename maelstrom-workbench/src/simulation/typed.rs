//! Tests in the node's own types: models, random loads and scenarios.

use std::sync::Arc;

use maelstrom::{Node, NodeId};

use super::{
    Operations, Simulation, TestDefinition,
    load::{self, AnyCall, Draw},
    roles::short_type_name,
    scenario::TestCluster,
};
use crate::{
    base::random::Stream,
    harness::{
        checker::{Model, check_model},
        workload::{CheckModel, Typed},
    },
    model_check::Specification,
    timed::backend::{Scenario, ScenarioError},
};

impl<N: Node> Simulation<N> {
    /// Creates a test of any protocol, in the types that its node declares. All operations together have to be
    /// linearizable to the [model](Model), a node that specifies the protocol for one request after the other.
    ///
    /// Operations come from a random [`load`](Self::load) and from [scenarios](Self::scenario). See the
    /// [guide](crate::guide::own_protocol).
    ///
    /// Only the fields of a reply are compared with the model's reply, not its `type`. The errors `key-does-not-exist (20)`,
    /// `key-already-exists (21)` and `precondition-failed (22)` describe the state, so the model has to give them too. Any
    /// other error is accepted if it has no *data*: no further fields, such as the `detail` of a typed error, and no code of
    /// the node's own. An error with data is refused only if the model gives a related but different error at every moment
    /// at which the operation could take effect. Two errors are related if they have the same code or the same data, or if
    /// both have codes of their own. `checker::check_model` has the exact rule. A model that reads a static or the system's
    /// clock is not detected.
    ///
    /// Calls with the same idempotency key are one operation, so only the first reply is checked. The exception is a handler that is a read
    /// of an `atomic` node in each version that the test runs. The node ignores the key of such a call, so every reply is checked.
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
        let name = N::MESSAGES.wrapped.map_or_else(short_type_name::<N>, |service| service.name);
        let typed = Typed { name, model, independent_by: None, load: None };

        Self::with_operations(Operations::Typed(typed))
    }

    /// Declares that operations with different values of this field do not affect each other, such as those on
    /// different keys. The model's checker then checks them separately, so that 100,000 operations take seconds.
    #[must_use]
    #[track_caller]
    pub fn independent_by(mut self, field: &str) -> Self {
        self.test.set("independent_by").typed_mut().independent_by = Some(field.to_owned());
        self
    }

    /// Adds a random load: clients perform the operations that `draw` returns, at the [`rate`](Self::rate) and for the
    /// [time](Self::time_limit) of any test. Several loads share the clients and the rate equally.
    ///
    /// A call keeps its options, such as its [`timeout`](maelstrom::Call::timeout). Each of its
    /// [retries](maelstrom::Call::retries) is an operation of the history, unless it has
    /// [`at_most_once`](maelstrom::Call::at_most_once), and none begins after the time limit. One-way messages
    /// that `draw` sends are operations before the call.
    ///
    /// ```
    #[doc = include_str!("register.txt")]
    /// Simulation::<Register>::model::<Model>()
    ///     .load(|register, random| match random.below(2) {
    ///         0 => register.write(random.below(100)).into(),
    ///         _ => register.read().into(),
    ///     })
    ///     .rate(50.0)
    ///     .seeds(0..5)
    ///     .run()
    ///     .assert_valid();
    /// ```
    ///
    /// A one-way message counts as an operation that may have happened at any time after it was sent. To send one,
    /// write `node.notify(); node.read().into()`. A client of a load keeps its address after a timeout.
    #[must_use]
    #[track_caller]
    pub fn load(
        mut self,
        draw: impl Fn(N::Client<'_, NodeId>, &mut Stream) -> AnyCall + Send + Sync + 'static,
    ) -> Self {
        self.test.add_load(Arc::new(move |ctx, node, random| draw(ctx.peer_as::<N>(node), random)));
        self
    }

    /// Adds a scenario: an async function over the cluster, in virtual time. It calls nodes with their typed clients, and
    /// causes faults by hand. All its requests and one-way messages are operations of the history. Each scenario is a client
    /// with its own address. The main phase ends with the last of them, unless there is a load, and the recovery follows.
    ///
    /// In a test with a [workload](Self::new), a scenario is for administrative requests, such as `add_node`, which are not part of the
    /// history.
    ///
    /// An error that `?` passes on, or a panic, makes the run invalid. The failure names the source line, and the time.
    ///
    /// ```
    #[doc = include_str!("register.txt")]
    /// use maelstrom::ErrorCode;
    ///
    /// Simulation::<Register>::model::<Model>()
    ///     .scenario(async |cluster| {
    ///         cluster.client("n0").write(7).await?;
    ///         cluster.partition([&["n0"]]).await;
    ///         // The others can't reach the node with the value.
    ///         let error = cluster.client("n1").read().await.unwrap_err();
    ///         assert_eq!(error.code(), ErrorCode::Timeout);
    ///         cluster.heal().await;
    ///         assert_eq!(cluster.client("n1").read().await?, 7);
    ///         Ok(())
    ///     })
    ///     .nodes(3)
    ///     .seeds(0..20)
    ///     .run()
    ///     .assert_valid();
    /// ```
    ///
    /// For concurrent calls of one client, `join` their futures. A call that times out, or that the scenario drops,
    /// ends with `net-timeout` in the history.
    ///
    /// Equal requests with the same [idempotency key](maelstrom::Call::idempotency_key) are one operation, whichever scenarios send them to
    /// whichever nodes. If that operation's outcome stays unknown, it may take effect at any time until the scenarios end. A read of an
    /// `atomic` node ignores its key, so each request for such a read is an operation of its own.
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
        self.test.set("scenario").scripts.push(script);
        self
    }
}

impl TestDefinition {
    #[track_caller]
    fn add_load(&mut self, draw: Draw) {
        self.loads.push(draw);
        self.derive_again();

        let draw = load::mixed(&self.loads).expect("one was just added");
        self.typed_mut().load = Some(Arc::new(move || load::generator(Arc::clone(&draw))));
    }

    #[track_caller]
    pub(super) fn typed_mut(&mut self) -> &mut Typed {
        match &mut self.operations {
            Operations::Typed(typed) => typed,
            Operations::Workload(workload) => panic!(
                "the {} workload has operations of its own: begin with `Simulation::model` or `Simulation::without_model`",
                workload.name()
            ),
        }
    }
}
