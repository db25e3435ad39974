//! Timed simulations, of which only the part within the bounds of the search counts.
//!
//! A run leaves the bounds when too many timers have fired, or when a node notices time that the model checker does not
//! model. A message that a kill loses is within them: it could be in flight for ever. On ordered links that holds
//! only for those to the killed node, and not for those that it had kept back until its disk was synced.

use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
    time::Duration,
};

use maelstrom::Node;
use maelstrom_workbench::{ScenarioError, TestCluster, network::Distribution, random::Stream};

use crate::differential::{
    coverage::{Feature, Features},
    nodes,
    observation::Observation,
    protocol::{NODE_NAMES, Protocol},
    subject::Test,
    witness::{Findings, SharedFindings},
};

/// From far below all timers to longer than the time-out of calls.
const LATENCIES_MS: [u64; 5] = [0, 2, 10, 150, 700];

/// The default, and some that are shorter and longer than a call takes.
const CLIENT_TIMEOUTS_MS: [Option<u64>; 4] = [None, None, Some(300), Some(20_000)];

/// The least length of a run, so that timers fire after the clients have finished.
const MIN_RUN_TIME: Duration = Duration::from_secs(3);

#[derive(Clone, Copy, Debug)]
pub(crate) struct Timing {
    pub(crate) seed: u64,
    pub(crate) latency: Duration,
    pub(crate) distribution: Distribution,
    /// A client that gives up ends its script, so the run stays within the traces.
    pub(crate) client_timeout: Option<Duration>,
    kill: Option<Kill>,
}

#[derive(Clone, Copy, Debug)]
struct Kill {
    node: usize,
    at: Duration,
    is_upgrade: bool,
}

/// What a run has shown while it was within the bounds.
#[derive(Default)]
pub(crate) struct TimedRun {
    pub(crate) observations: BTreeSet<Observation>,
    pub(crate) features: Features,
}

impl Timing {
    pub(crate) fn draw(protocol: &Protocol, random: &mut Stream) -> Self {
        let latency = Duration::from_millis(LATENCIES_MS[random.index(LATENCIES_MS.len())]);
        let (_, distribution) = Distribution::NAMES[random.index(Distribution::NAMES.len())];

        let is_upgrade = protocol.budget.upgrades > 0;
        let has_kill = is_upgrade || protocol.budget.kills > 0 && random.coin();
        let busy_time = 3 * latency + Duration::from_millis(5);
        let kill = has_kill.then(|| Kill {
            node: random.index(protocol.nodes),
            at: random.uniform(busy_time),
            is_upgrade,
        });

        let seed = random.below(1 << 32);
        let client_timeout =
            CLIENT_TIMEOUTS_MS[random.index(CLIENT_TIMEOUTS_MS.len())].map(Duration::from_millis);

        Self { seed, latency, distribution, client_timeout, kill }
    }

    /// The scenario that causes the fault, and keeps the run going.
    pub(crate) async fn direct<N: Node>(self, cluster: TestCluster<N>) -> Result<(), ScenarioError> {
        if let Some(Kill { node, at, is_upgrade }) = self.kill {
            cluster.sleep(at).await;

            if is_upgrade {
                cluster.upgrade(NODE_NAMES[node]).await;
            } else {
                cluster.kill(NODE_NAMES[node]).await;
                cluster.restart().await;
            }
        }

        cluster.sleep(MIN_RUN_TIME).await;
        Ok(())
    }
}

impl TimedRun {
    pub(crate) fn simulate(protocol: &Arc<Protocol>, timing: Timing) -> Self {
        let findings = SharedFindings::default();
        let run = Arc::new(Mutex::new(Self::default()));

        let check = {
            let (protocol, findings, run) = (Arc::clone(protocol), findings.clone(), Arc::clone(&run));
            move |observation| {
                let mut run = run.lock().expect("recording does not panic");
                run.record(&protocol, findings.get(), observation)
            }
        };
        let test = Test { protocol: Arc::clone(protocol), check: Arc::new(check) };
        nodes::subject(protocol.node_type).simulate(&test, timing, &findings);

        std::mem::take(&mut run.lock().expect("recording does not panic"))
    }

    /// Returns whether the run is still within the bounds. It ends if not.
    fn record(&mut self, protocol: &Protocol, findings: Findings, observation: Observation) -> bool {
        if findings.has_unmodelled_time || findings.fired_timers > protocol.budget.timers.into() {
            return false;
        }

        let has_stored = findings.features.contains(Feature::Storage) || protocol.node_type.is_durable;
        let may_have_lost_unsent = findings.starts > protocol.nodes && has_stored;
        if protocol.has_ordered_links && may_have_lost_unsent {
            return false;
        }

        // In the model checker, a node restarts at once.
        if matches!(&observation, Observation::Nodes(nodes) if nodes.len() < protocol.nodes) {
            return true;
        }

        self.observations.insert(observation);
        self.features.insert(Feature::TimedRun);
        if findings.fired_timers > 0 {
            self.features.insert(Feature::TimedRunWithTimers);
        }
        if findings.features.contains(Feature::Conversion) {
            self.features.insert(Feature::TimedRunWithUpgrade);
        } else if findings.starts > protocol.nodes {
            self.features.insert(Feature::TimedRunWithKill);
        }
        true
    }
}
