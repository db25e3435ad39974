//! Simulates the steps of a case, and collects what is wrong.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};

use maelstrom::Node;
use maelstrom_workbench::{
    ScenarioError, Simulation, TestCluster,
    checker::Verdict,
    nemesis::{Fault, FaultKind},
};
use test_support::time::secs;

use super::{
    case::{Addition, Case, SPARE_NODES, Tuning},
    nodes::{New, OneField, TwoFields},
    script::{CALM, Step},
    specification::Specification,
    types::OldState,
};

/// The first failure of each kind.
pub(super) type Failures = BTreeMap<Failure, String>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Failure {
    WrongState,
    Stale,
    NotSilent,
    /// Anything else, such as a node that does not start.
    InvalidRun,
}

struct Runner<N: Node> {
    cluster: TestCluster<N>,
    specification: Specification,
    failures: Arc<Mutex<Failures>>,
}

pub(super) fn run(case: &Case, steps: Vec<Step>) -> Failures {
    if case.additions.is_empty() {
        run_from::<New>(case, steps)
    } else if case.additions.contains(&Addition::GossipedField) {
        run_from::<OneField>(case, steps)
    } else {
        run_from::<TwoFields<OldState>>(case, steps)
    }
}

fn run_from<N: Node<Config = Tuning>>(case: &Case, steps: Vec<Step>) -> Failures {
    let failures = Arc::<Mutex<Failures>>::default();
    let shared = Arc::clone(&failures);

    let simulation = simulation::<N>(case).scenario(async move |cluster| {
        let mut runner =
            Runner { cluster, specification: Specification::default(), failures: Arc::clone(&shared) };

        for step in &steps {
            runner.perform(step.clone()).await?;
        }
        Ok(())
    });

    let report = simulation.run();
    let mut failures = failures.lock().expect("nothing panics with the lock").clone();

    if report.verdict() != Verdict::Valid {
        // Silence is the only property.
        let kind =
            if report.violated_property().is_some() { Failure::NotSilent } else { Failure::InvalidRun };
        failures.insert(kind, report.runs()[0].explanations().into_iter().next().unwrap_or_default());
    }
    failures
}

fn simulation<N: Node<Config = Tuning>>(case: &Case) -> Simulation<N> {
    let tuning = case.tuning;
    let simulation = Simulation::<N>::without_model()
        .nodes(case.founders)
        .config(move |_| tuning)
        .spare_nodes("n", SPARE_NODES)
        .latency(case.latency)
        .time_limit(secs(3_600))
        .falls_silent(CALM)
        .diagnosis_time(Duration::ZERO)
        .seeds(case.seed..case.seed + 1);

    if case.additions.is_empty() { simulation } else { simulation.upgrade_with::<N, New>(move |_| tuning) }
}

impl<N: Node> Runner<N> {
    async fn perform(&mut self, step: Step) -> Result<(), ScenarioError> {
        let cluster = &self.cluster;
        let name = |node: usize| &cluster.nodes()[node];
        let client = |node: usize| cluster.client_as::<New>(name(node));

        match step {
            Step::Change(node, change) => {
                if client(node).change(change.clone()).await? {
                    self.specification.note(change);
                }
            }
            Step::Sleep(time) => cluster.sleep(time).await,
            Step::Kill(nodes) => cluster.inject(Fault::Kill { nodes }).await,
            Step::Restart => cluster.restart().await,
            Step::Upgrade(node) => cluster.upgrade(name(node)).await,
            Step::RollBack(node) => cluster.downgrade(name(node)).await,
            Step::Join(node) => cluster.join(name(node)).await,
            Step::Leave(node) => cluster.leave(name(node)).await,
            Step::Ring(mut nodes) => {
                for _ in 0..nodes.len() {
                    client(nodes[1]).link(vec![name(nodes[0]).clone(), name(nodes[2]).clone()]).await?;
                    nodes.rotate_left(1);
                }
            }
            Step::Cut { from, to, is_mutual } => {
                let mut blocked = vec![(to, vec![from])];
                blocked.extend(is_mutual.then(|| (from, vec![to])));
                cluster.inject(Fault::StartOneWay { blocked }).await;
            }
            Step::Heal => cluster.inject(Fault::End(FaultKind::OneWay)).await,
            Step::ExpectValue(nodes, place, value) => {
                for node in nodes {
                    if !client(node).read().await?.contains(&(place.clone(), value.clone())) {
                        self.fail(Failure::Stale, format!("n{node} lacks {value:?} at {:?}", cluster.now()));
                    }
                }
            }
            Step::ExpectAll(nodes) => {
                let expected = self.specification.facts();

                for node in nodes {
                    let found = client(node).read().await?;
                    if found != expected {
                        let text = format!(
                            "n{node} lacks {:?}, and has {:?}",
                            &expected - &found,
                            &found - &expected
                        );
                        self.fail(Failure::WrongState, text);
                    }
                }
            }
        }
        Ok(())
    }

    fn fail(&self, kind: Failure, text: String) {
        self.failures.lock().expect("nothing panics with the lock").entry(kind).or_insert(text);
    }
}
