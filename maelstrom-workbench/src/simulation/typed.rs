//! Tests in the node's own types: models, random loads and scenarios.

use std::{rc::Rc, sync::Arc};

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
        checker::{Model, StartModel, start_model},
        typed::Typed,
    },
    model_check::Specification,
    timed::backend::{Scenario, ScenarioControls, ScenarioError},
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
        let mut simulation = Self::typed(Some(start_model::<M>));
        simulation.test.specification = Some(Specification::new::<M>);
        simulation.test.messages_of_model = Some(M::MESSAGES);
        simulation
    }

    /// Like [`model`](Self::model), for a protocol without a sequential specification. Scenarios and properties check it.
    pub fn without_model() -> Self {
        Self::typed(None)
    }

    fn typed(model: Option<StartModel>) -> Self {
        let name = N::MESSAGES.wrapped.map_or_else(short_type_name::<N>, |service| service.name);
        Self::with_operations(Operations::Typed(Typed::new(name, model)))
    }

    /// Declares that operations with different values of this field do not affect each other, such as those on
    /// different keys. The model's checker then checks them separately, so that 100,000 operations take seconds.
    #[must_use]
    #[track_caller]
    pub fn independent_by(mut self, field: &str) -> Self {
        self.test.set("independent_by").typed_mut().independent_by = Some(field.to_owned());
        self
    }

    /// Declares that requests of these types, such as `join`, change nothing that the model specifies. They need no handler in the model
    /// and no [key](Self::independent_by), and their replies are not checked. Any other request that the model lacks makes the verdict unknown.
    ///
    /// # Panics
    /// The test panics when it runs, if no node handles one of these types, or if the model does.
    #[must_use]
    #[track_caller]
    pub fn outside_model<'t>(mut self, requests: impl IntoIterator<Item = &'t str>) -> Self {
        let typed = self.test.set("outside_model").typed_mut();

        typed.outside_model.extend(requests.into_iter().map(str::to_owned));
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
    /// A scenario runs at the same time as the load and the faults. For calls that have to come before those, use [`setup`](Self::setup).
    /// A [search](Self::find) adds its delays once all scenarios have ended.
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
        self.test.set("scenario").scripts.push(script_of(scenario));
        self
    }

    /// Adds a setup: an async function that prepares the cluster, such as by telling a controller of its groups. It runs before the load,
    /// the scenarios and the faults, with the test's own latency. The [time limit](Self::time_limit) and the times of a
    /// [schedule](Self::schedule) count from its end. Several setups run one after the other.
    ///
    /// ```
    #[doc = include_str!("register.txt")]
    /// Simulation::<Register>::model::<Model>()
    ///     .setup(async |cluster| Ok(cluster.client("n0").write(7).await?))
    ///     .load(|register, _| register.read().into())
    ///     .run()
    ///     .assert_valid();
    /// ```
    ///
    /// The setup calls nodes as a [scenario](Self::scenario) does. It may sleep, retry, and start spare nodes with [`join`](TestCluster::join).
    /// The model gets its operations, but their success is no evidence that the nodes serve the load. The run is invalid if the setup returns
    /// an error, panics, causes a fault, or takes longer than both a minute and the time limit.
    ///
    /// [`every_order`](Self::every_order) runs the setup in one order, with at most 1,000 calls, and tries all orders from there.
    ///
    /// In a test with a [workload](Self::new), the calls of a setup are not part of the history, and
    /// `every_order` panics. A [derived test](Self::derived) with a setup has no feedback-guided fuzzing
    /// phase.
    #[must_use]
    pub fn setup(
        mut self,
        setup: impl AsyncFn(TestCluster<N>) -> Result<(), ScenarioError> + Send + Sync + 'static,
    ) -> Self {
        let earlier = self.test.setup_script.take();
        let script = script_of(setup);

        self.test.set("setup").setup_script = Some(match earlier {
            Some(earlier) => in_turn(earlier, script),
            None => script,
        });
        self
    }
}

fn script_of<N: Node>(
    script: impl AsyncFn(TestCluster<N>) -> Result<(), ScenarioError> + Send + Sync + 'static,
) -> Scenario {
    let script = Arc::new(script);

    Arc::new(move |controls| {
        let script = Arc::clone(&script);
        Box::pin(async move { script(TestCluster::new(controls)).await })
    })
}

fn in_turn(first: Scenario, second: Scenario) -> Scenario {
    Arc::new(move |controls| {
        let first =
            first(ScenarioControls { ctx: controls.ctx.detached(), faults: Rc::clone(&controls.faults) });
        let second = second(controls);

        Box::pin(async move {
            first.await?;
            second.await
        })
    })
}

impl TestDefinition {
    /// Panics unless each name given to `outside_model` is handled by a node, and not by the model. A misspelt name would leave
    /// nothing out, and one that the model handles would hide wrong replies.
    #[track_caller]
    pub(super) fn check_outside_model(&self) {
        let Operations::Typed(typed) = &self.operations else { return };
        let of_nodes = self.with_new_lookups().lookups;

        for name in &typed.outside_model {
            assert!(
                of_nodes.may_be_operation(name),
                "`outside_model` names `{name}`, but no node handles that"
            );
            assert!(
                self.messages_of_model.is_none_or(|model| !model.handles(name)),
                "`outside_model` names `{name}`, but the model handles that: remove the name or the handler"
            );
        }
    }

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
