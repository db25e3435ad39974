//! Runs a protocol in the workbench. Only this file is compiled for each node type, besides the interpreter.

use std::{io, marker::PhantomData, sync::Arc, time::Duration};

use maelstrom::{
    ErrorCode,
    engine::{Engine, EngineOptions},
};
use maelstrom_workbench::{
    __private::with_only_free_clocks, Bounds, ClusterView, Exploration, ScenarioError, Simulation,
    TestCluster,
};

use crate::differential::{
    atomic::new::Generated as Upgraded,
    interpreter::{Config, Interpreter},
    nodes::{AnyNode, Misspelling},
    observation::{NodeView, Observation},
    protocol::{NODE_NAMES, NodeType, Protocol, REFUSED, Request, duration},
    replica::AnyEngine,
    timed::Timing,
    witness::SharedFindings,
};

/// Returns whether an observation is allowed.
pub(crate) type Check = Arc<dyn Fn(Observation) -> bool + Send + Sync>;

/// A protocol whose properties and scenarios pass all that they see to one check.
#[derive(Clone)]
pub(crate) struct Test {
    pub(crate) protocol: Arc<Protocol>,
    pub(crate) check: Check,
}

/// A node type.
pub(crate) trait Subject {
    fn node_type(&self) -> NodeType;
    fn engine(&self, config: Config, options: EngineOptions) -> Box<dyn AnyEngine>;
    fn search(&self, test: &Test) -> Exploration;
    fn search_without_reductions(&self, test: &Test) -> Exploration;
    fn replay(&self, test: &Test, trace: &str) -> Exploration;
    fn simulate(&self, test: &Test, timing: Timing, findings: &SharedFindings);
}

pub(crate) struct SubjectOf<N> {
    pub(crate) node_type: NodeType,
    pub(crate) node: PhantomData<fn() -> N>,
}

/// The enumeration has only free clocks. The second search, with one clock, is compared in `cascades`.
fn bounds(test: &Test) -> Bounds {
    with_only_free_clocks(test.protocol.budget.bounds())
}

impl<N: Interpreter> Subject for SubjectOf<N> {
    fn node_type(&self) -> NodeType {
        self.node_type
    }

    fn engine(&self, config: Config, options: EngineOptions) -> Box<dyn AnyEngine> {
        Box::new(Engine::<N>::new(config, options))
    }

    fn search(&self, test: &Test) -> Exploration {
        model_check::<N>(test).every_order(bounds(test))
    }

    fn search_without_reductions(&self, test: &Test) -> Exploration {
        model_check::<N>(test).every_order(bounds(test).without_reductions())
    }

    fn replay(&self, test: &Test, trace: &str) -> Exploration {
        model_check::<N>(test).in_order(trace)
    }

    fn simulate(&self, test: &Test, timing: Timing, findings: &SharedFindings) {
        let mut simulation = simulation::<N>(test, Some(findings.clone()));
        if let Some(timeout) = timing.client_timeout {
            simulation = simulation.client_timeout(timeout);
        }

        simulation
            .scenario(async move |cluster| timing.direct(cluster).await)
            .latency(timing.latency)
            .distribution(timing.distribution)
            .run_seed(timing.seed);
    }
}

fn model_check<N: Interpreter>(test: &Test) -> Simulation<N> {
    let simulation = simulation::<N>(test, None);
    if !test.protocol.recovers {
        return simulation;
    }

    let check = Arc::clone(&test.check);
    if test.protocol.budget.upgrades > 0 {
        return simulation.eventually_in_cluster("the end is allowed", move |cluster| {
            check(Observation::Recovered(views_of_versions::<N>(cluster)))
        });
    }
    simulation.eventually("the end is allowed", move |nodes| check(Observation::Recovered(views(nodes))))
}

fn simulation<N: Interpreter>(test: &Test, findings: Option<SharedFindings>) -> Simulation<N> {
    let Test { protocol, check } = test.clone();

    let config = move |node| Config { protocol: Arc::clone(&protocol), node, findings: findings.clone() };
    let mut simulation = Simulation::<N>::without_model().nodes(test.protocol.nodes).config(config.clone());

    simulation = if test.protocol.budget.upgrades > 0 {
        simulation
            .upgrade_with::<N, Upgraded>(config)
            .always_in_cluster("the state is allowed", move |cluster| {
                check(Observation::Nodes(views_of_versions::<N>(cluster)))
            })
    } else {
        simulation.always("the state is allowed", move |nodes| check(Observation::Nodes(views(nodes))))
    };

    if let Some(grains) = test.protocol.own_recovery_time {
        simulation = simulation.recovery_time(duration(grains));
    }
    if test.protocol.has_ordered_links {
        simulation = simulation.ordered_links();
    }
    for client in 0..test.protocol.clients.len() {
        let test = test.clone();
        simulation = simulation.scenario(async move |cluster| run_client(&test, client, cluster).await);
    }
    simulation
}

async fn run_client<N: Interpreter>(
    test: &Test,
    client: usize,
    cluster: TestCluster<N>,
) -> Result<(), ScenarioError> {
    let mut values = Vec::new();

    for call in &test.protocol.clients[client] {
        let node = cluster.client_as::<AnyNode>(NODE_NAMES[call.node]);
        let value = call.value_after(&values);

        let mut request = match call.request {
            Request::Run(handler) => node.run(handler, value, Duration::ZERO),
            Request::Misspelt(handler) => cluster.client_as::<Misspelling>(NODE_NAMES[call.node]).run(
                handler,
                value,
                Duration::ZERO,
                true,
            ),
            Request::Defer => node.defer(value, Duration::ZERO),
            Request::Confide(handler) => node.confide(handler, value, Duration::ZERO),
        };
        let has_key = test.protocol.keys.is_some();
        if has_key {
            request = request.idempotency_key(call.request.key(value));
        }

        let is_for_peers = matches!(call.request, Request::Confide(_));
        let is_denied =
            matches!(call.request, Request::Misspelt(_)) && test.protocol.node_type.denies_unknown_fields();
        let may_fail = test.protocol.node_type.is_atomic;
        let reply = match request.await {
            Ok(_) if is_for_peers => panic!("a client's request for peers was served"),
            Err(error) if is_for_peers && error.code() == ErrorCode::NotSupported => REFUSED,
            Ok(_) if is_denied => panic!("a request with an unknown field was served"),
            Err(error) if is_denied && error.code() == ErrorCode::MalformedRequest => REFUSED,
            Err(error) if has_key && error.code() == ErrorCode::Crash => REFUSED,
            Err(error)
                if may_fail && matches!(error.code(), ErrorCode::PreconditionFailed | ErrorCode::Crash) =>
            {
                REFUSED
            }
            reply => reply?,
        };
        values.push(reply);

        if !(test.check)(Observation::Replies { client, values: values.clone() }) {
            // A scenario can fail in both ways.
            assert!((client + values.len()).is_multiple_of(2), "the replies {values:?} are not allowed");
            return Err(io::Error::other(format!("the replies {values:?} are not allowed")).into());
        }
    }
    Ok(())
}

fn views<N: Interpreter>(nodes: &[&N]) -> Vec<NodeView> {
    nodes.iter().map(|node| node.state().view()).collect()
}

fn views_of_versions<N: Interpreter>(cluster: ClusterView<'_>) -> Vec<NodeView> {
    let views = cluster.nodes().filter_map(|node| match node.version() {
        0 => Some(node.state::<N>()?.state().view()),
        _ => Some(node.state::<Upgraded>()?.state().view()),
    });
    views.collect()
}
