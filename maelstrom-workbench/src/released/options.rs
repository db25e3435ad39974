//! The options of a run, as programs write them.

use std::{ops::RangeInclusive, sync::Arc, time::Duration};

use super::schedule::Schedule;
use crate::{
    harness::{
        nemesis::Nemesis,
        network::{Latency, topology::Topology},
        observer::RunObserver,
        workload::Workload,
    },
    timed::{
        config::{self, Experiment, FormerRules, Recorded, RunConfig, RunLimits, Variation},
        strategy::{self, Steering},
    },
};

/// The options of a run.
///
/// ```
/// use std::time::Duration;
/// use maelstrom_workbench::{cluster::ClusterOptions, nemesis::Nemesis};
///
/// let options = ClusterOptions {
///     rate: 100.0,
///     time_limit: Duration::from_secs(20),
///     nemeses: vec![Nemesis::partitions()],
///     ..ClusterOptions::new(["n0", "n1", "n2"])
/// };
/// assert_eq!(options.concurrency, 3);
/// ```
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option of its own")]
pub struct ClusterOptions {
    /// The nodes' names, in order.
    pub nodes: Vec<String>,
    /// The number of clients.
    pub concurrency: usize,
    /// The number of operations per second of all clients together. If it is zero, there are only final operations.
    pub rate: f64,
    /// The length of the main phase.
    pub time_limit: Duration,
    /// The latencies of messages.
    pub latency: Latency,
    /// The faults.
    pub nemeses: Vec<Nemesis>,
    /// The topology that workloads such as broadcast propose to the nodes.
    pub topology: Topology,
    /// The random seed. In simulations the same seed reproduces the run.
    pub seed: u64,
    /// The operations and faults of the main phase, if they are not to be drawn from the seed.
    pub schedule: Option<Arc<Schedule>>,
    /// The time after which a simulation draws from another seed, and that seed. Messages in flight keep their latencies.
    #[doc(hidden)]
    pub redraw: Option<(Duration, u64)>,
    /// Whether to record a journal of all messages.
    pub journal: bool,
    /// When simulated nodes record their [states](crate::Run::states), if they do, by the journal's clock.
    pub states: Option<RangeInclusive<Duration>>,
    /// Whether the backend runs a scenario, which has one client at each node. Then the main phase lasts until it ends.
    pub scenario: bool,
    /// Whether faults end, and the cluster has time to recover, even if the workload has no final operations.
    pub recovers: bool,
    /// Whether checks are [quick](crate::checker::Options::quick).
    #[doc(hidden)]
    pub quick_checks: bool,
    /// The limits at which a run ends as invalid.
    pub limits: RunLimits,
    /// Whether to do exactly what Maelstrom does, including its quirks.
    pub compat: bool,
    /// An observer of operations and messages.
    pub observer: Option<Arc<dyn RunObserver>>,
}

impl ClusterOptions {
    /// Maelstrom's defaults: one client per node, no latency, five operations per second for sixty seconds, no faults,
    /// and the grid topology; with seed 0.
    pub fn new<S: Into<String>>(nodes: impl IntoIterator<Item = S>) -> Self {
        RunConfig::new(nodes).into()
    }

    /// Returns the number of clients for a workload, which may need more than [`concurrency`](Self::concurrency).
    #[doc(hidden)]
    pub fn clients(&self, workload: &dyn Workload) -> usize {
        let scheduled = self.schedule.as_ref().map(|schedule| schedule.concurrency);
        scheduled
            .unwrap_or_else(|| config::clients(workload, self.nodes.len(), self.concurrency, self.compat))
    }
}

impl Nemesis {
    /// The strategy of a search that steers it, if it does not recur by itself.
    #[doc(hidden)]
    pub fn strategy(&self) -> Option<&'static str> {
        self.steered_by
    }
}

impl From<ClusterOptions> for RunConfig {
    fn from(options: ClusterOptions) -> Self {
        let (mut steered, nemeses): (Vec<Nemesis>, _) =
            options.nemeses.iter().partition(|fault| fault.steered_by.is_some());

        let strategy = steered.first().and_then(|fault| strategy::named(fault.steered_by?));
        for fault in &mut steered {
            fault.steered_by = None;
        }

        let steering = strategy.map(|strategy| Steering { strategy, faults: steered });
        let ClusterOptions { redraw, quick_checks, journal, states, observer, .. } = options;

        Self {
            nodes: options.nodes,
            concurrency: options.concurrency,
            rate: options.rate,
            time_limit: options.time_limit,
            latency: options.latency,
            topology: options.topology,
            seed: options.seed,
            scenario: options.scenario,
            recovers: options.recovers,
            limits: options.limits,
            compat: options.compat,
            nemeses,
            schedule: options.schedule.map(|schedule| Arc::new(Arc::unwrap_or_clone(schedule).into())),
            former: FormerRules { faults: steering.is_some(), ..FormerRules::default() },
            variation: Variation { steering, ..Variation::default() },
            experiment: Experiment { redraw, quick_checks, ..Experiment::default() },
            recorded: Recorded { journal, states, observer, ..Recorded::default() },
            ..Self::new([""; 0])
        }
    }
}

impl From<RunConfig> for ClusterOptions {
    fn from(config: RunConfig) -> Self {
        let mut nemeses = config.nemeses;

        if let Some(Steering { strategy, faults }) = config.variation.steering {
            for mut fault in faults {
                fault.steered_by = Some(strategy.name);
                nemeses.push(fault);
            }
        }

        Self {
            nodes: config.nodes,
            concurrency: config.concurrency,
            rate: config.rate,
            time_limit: config.time_limit,
            latency: config.latency,
            topology: config.topology,
            seed: config.seed,
            redraw: config.experiment.redraw,
            journal: config.recorded.journal,
            states: config.recorded.states,
            scenario: config.scenario,
            recovers: config.recovers,
            quick_checks: config.experiment.quick_checks,
            limits: config.limits,
            compat: config.compat,
            observer: config.recorded.observer,
            nemeses,
            schedule: config.schedule.map(|schedule| Arc::new(Arc::unwrap_or_clone(schedule).into())),
        }
    }
}
