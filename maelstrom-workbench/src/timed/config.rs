//! The configuration of a run.

use std::{
    borrow::Cow,
    collections::BTreeSet,
    ops::{RangeFrom, RangeInclusive},
    sync::Arc,
    time::Duration,
};

use super::strategy::{Branches, Steering};
use crate::{
    base::layout::Layout,
    harness::{
        nemesis::{FaultKind, Nemesis, Opening, TimeJump},
        network::{Latency, topology::Topology},
        observer::RunObserver,
        properties::QuietTime,
        recovery::{MAX_HOPS_OF_REPLY, RECOVERY_TIME},
        schedule::Schedule,
        tolerance::Tolerance,
        workload::Workload,
    },
};

/// The options of a run: all that decides it, besides the code of its nodes and its workload.
///
/// More fields may come, so take those that you don't set from [`new`](Self::new):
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
// With a private field, `..ClusterOptions::new(…)` would not compile. So those that only our own crates need are hidden.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option of its own")]
pub struct ClusterOptions {
    /// The nodes' names, in order.
    pub nodes: Vec<String>,
    /// The nodes' roles and versions, the spare ones, and the kind of their links.
    #[doc(hidden)]
    pub layout: Layout,
    /// The number of clients.
    pub concurrency: usize,
    /// Whether the test has left the number of clients open, so that a search may give each node a second client.
    #[doc(hidden)]
    pub may_add_clients: bool,
    /// The number of operations per second of all clients together. If it is zero, there are only final operations.
    pub rate: f64,
    /// The length of the main phase.
    pub time_limit: Duration,
    /// The latencies of messages.
    pub latency: Latency,
    /// How long a client waits for a reply, if that overrides the workload's timeout.
    #[doc(hidden)]
    pub client_timeout: Option<Duration>,
    /// The time from the end of all faults to the final operations and the check of liveness, if not the default.
    #[doc(hidden)]
    pub recovery_time: Option<Duration>,
    /// The time after the end of all operations and faults within which nodes have to stop sending messages, if the test requires
    /// that.
    #[doc(hidden)]
    pub silent_within: Option<Duration>,
    /// The types of the requests that need not be served again after the run.
    #[doc(hidden)]
    pub allowed_unanswered: BTreeSet<String>,
    /// The faults that recur at random times.
    pub nemeses: Vec<Nemesis>,
    /// The longest time by which a search may delay a message, if that is bounded.
    #[doc(hidden)]
    pub max_delay: Option<Duration>,
    /// The name of the strategy that makes all runs of a search. If it is `None`, the strategies take turns.
    #[doc(hidden)]
    pub only_strategy: Option<String>,
    /// The topology that workloads such as broadcast propose to the nodes.
    pub topology: Topology,
    /// The random seed. In simulations the same seed reproduces the run.
    pub seed: u64,
    /// The operations and faults of the main phase, if they are not to be drawn from the seed.
    pub schedule: Option<Arc<Schedule>>,
    /// Whether the backend runs a scenario, which has one client at each node. Then the main phase lasts until it ends.
    pub scenario: bool,
    /// The options of the setup, if the backend runs one before the main phase. A setup has clients like those of a scenario.
    #[doc(hidden)]
    pub setup: Option<SetupOptions>,
    /// Whether faults end, and the cluster has time to recover, even if the workload has no final operations.
    pub recovers: bool,
    /// The limits at which a run ends as invalid.
    pub limits: RunLimits,
    /// Whether to do exactly what Maelstrom does, including its quirks.
    pub compat: bool,

    /// Whether to record a journal of all messages.
    pub journal: bool,
    /// The period, by the journal's clock, in which simulated nodes record their [states](crate::Run::states). With `None` they
    /// record none.
    pub states: Option<RangeInclusive<Duration>>,
    /// An observer of operations and messages.
    pub observer: Option<Arc<dyn RunObserver>>,

    /// What a search has added.
    #[doc(hidden)]
    pub variation: Variation,
    /// What a control run or a diagnosis has changed.
    #[doc(hidden)]
    pub experiment: Experiment,
    /// The rules under which saved steps were made. Only `ClusterOptions::rules` reads them.
    #[doc(hidden)]
    pub saved_rules: SavedRules,
}

/// The options of a test's setup. No search or shrinking changes them.
#[derive(Clone, Copy, Debug)]
pub struct SetupOptions {
    /// The mean latency.
    pub(crate) latency: Duration,
    pub(crate) time_limit: Duration,
}

/// What a search adds to a run, besides choosing its seed, load, latency and faults.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Variation {
    /// The strategy that causes further faults in reaction to the run.
    pub steering: Option<Steering>,
    /// The test's own faults, if they recur until its scenarios have ended. Only then do the run's faults and its strategy begin.
    pub during_scenarios: Option<Vec<Nemesis>>,
    /// Whether the search has chosen the mean latency, so that the run's schedule has to bring it along.
    pub has_varied_latency: bool,
    /// The test's own rate, if the search has chosen the rate of this run.
    pub own_rate: Option<f64>,
    /// The schedule from which shrinking starts: one that fails too, with a load and a length that the test could have had.
    /// Otherwise shrinking might end with a mere overload, or a mere lack of time.
    pub shrinks_from: Option<Arc<Schedule>>,
    /// Whether the run is a short run or a branch between the ordinary runs of a search, or a control run of such a run.
    pub is_extra: bool,
    /// The factor by which the strategy multiplies its durations, if that is more than 1.
    pub time_scale: Option<u32>,
    /// The branches that take over from the strategy, if the run is a continuation of an earlier one.
    pub branches: Option<Arc<Branches>>,
    /// Whether the run reports the lengths of the timers that its nodes set.
    pub samples_timers: bool,
    /// Whether the run reports the moments at which `sometimes` properties become true.
    pub samples_moments: bool,
    /// Whether the run ends with its main phase, so that only invariants and the history so far are checked.
    pub skips_recovery: bool,
}

/// The changes to the options of an auxiliary run, such as a control run or a rerun of a diagnosis.
#[derive(Clone, Debug, Default)]
pub struct Experiment {
    /// The faults of the run whose schedule this one replays. They do not recur, but their limits still hold.
    pub replayed_faults: Vec<Nemesis>,
    /// The time after which a simulation draws from another seed, and that seed. Messages in flight keep their latencies.
    pub redraw: Option<(Duration, u64)>,
    /// Whether the checkers run in their [quick](crate::checker::Options::quick) mode.
    pub quick_checks: bool,
    /// The names of the properties to check, or `None` for all. No other property may end a control run before its question is
    /// answered.
    pub only_properties: Option<Vec<String>>,
    /// The numbers of the steps that record a state within the period of `states`, or `None` for all. If it is set, the limit of
    /// the last five thousand states does not apply.
    pub steps_with_states: Option<RangeFrom<u64>>,
    /// Whether a liveness property that fails says when it stopped holding. That takes an evaluation after each step.
    pub lapses: bool,
    /// Whether the message of a failing property leaves out the states of the nodes. Formatting them can cost more than the run.
    pub is_unexplained: bool,
}

/// Compatibility switches that a steps file names, so that its steps still mean the same run although the defaults have changed.
///
/// New files contain the run's schedule, so a change to how faults or operations are drawn needs no further rule.
#[derive(Clone, Copy, Debug, Default)]
pub struct SavedRules {
    /// Tests of calls have Maelstrom's start-up and clients, all scenarios are one client, and a run can end without a recovery.
    #[doc(hidden)]
    pub clients: bool,
    /// Faults are not fitted to a low time limit. The strategies of a search have this rule too.
    pub faults: bool,
    /// Whether the earlier rules for kills apply: of kills that are due together, the first declared goes first, and messages can
    /// be delayed for longer than a kill waits for them.
    pub kills: bool,
}

/// The behaviours in which saved runs, and those like Maelstrom's, differ from others. [`ClusterOptions::rules`] decides them all.
#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "each is a behaviour of its own")]
pub(crate) struct RunRules {
    /// Whether nodes hold back their first messages until their peers have started.
    pub(crate) delays_first_messages: bool,
    /// Whether a client is replaced after an operation of unknown outcome.
    pub(crate) replaces_client_after_info: bool,
    pub(crate) scenarios_share_client: bool,
    /// Whether a test of calls, properties or scenarios ends with a recovery without asking for one.
    pub(crate) recovers_by_default: bool,
    /// Whether the first steps of faults are fitted to a low time limit.
    pub(crate) fits_faults: bool,
    /// Whether a kill or a change of a node waits for those that were due earlier, and for all late messages.
    pub(crate) kills_take_turns: bool,
}

/// The limits at which a run ends as invalid, since its nodes send messages without end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunLimits {
    /// The maximum number of delivered messages.
    pub messages: u64,
    /// The maximum size of the messages in flight and the journal together, in bytes.
    pub bytes: u64,
}

impl SetupOptions {
    /// The minimum time limit of a setup, since a short test does not make its cluster start any sooner.
    const MIN_TIME_LIMIT: Duration = Duration::from_secs(60);

    /// Derives the options of the setup from those that the test has given.
    pub(crate) fn of(given: &ClusterOptions) -> Self {
        Self { latency: given.latency.mean, time_limit: given.time_limit.max(Self::MIN_TIME_LIMIT) }
    }

    /// Returns the message for a setup that has reached its time limit.
    pub(crate) fn describe_timeout(self) -> String {
        format!("the setup did not end within {:?}", self.time_limit)
    }
}

impl RunLimits {
    /// No limits, for runs with processes, which end by the wall clock.
    pub const NONE: Self = Self { messages: u64::MAX, bytes: u64::MAX };
}

impl Default for RunLimits {
    /// Ten million messages, and 1 GiB.
    fn default() -> Self {
        Self { messages: 10_000_000, bytes: 1 << 30 }
    }
}

impl ClusterOptions {
    /// Maelstrom's defaults: one client per node, no latency, five operations per second for sixty seconds, no faults,
    /// and the grid topology; with seed 0.
    pub fn new<S: Into<String>>(nodes: impl IntoIterator<Item = S>) -> Self {
        let nodes: Vec<String> = nodes.into_iter().map(Into::into).collect();
        Self {
            concurrency: nodes.len(),
            may_add_clients: false,
            nodes,
            layout: Layout::default(),
            rate: 5.0,
            time_limit: Duration::from_secs(60),
            latency: Latency::default(),
            client_timeout: None,
            recovery_time: None,
            silent_within: None,
            allowed_unanswered: BTreeSet::new(),
            nemeses: Vec::new(),
            max_delay: None,
            only_strategy: None,
            topology: Topology::default(),
            seed: 0,
            schedule: None,
            scenario: false,
            setup: None,
            recovers: false,
            limits: RunLimits::default(),
            compat: false,
            journal: false,
            states: None,
            observer: None,
            variation: Variation::default(),
            experiment: Experiment::default(),
            saved_rules: SavedRules::default(),
        }
    }

    /// Returns the rules of the run. They are derived and not stored, since backends fill in the layout later.
    pub(crate) fn rules(&self) -> RunRules {
        // Maelstrom has no tests of calls, so these need not begin and replace clients as it does.
        let is_like_maelstrom = self.compat || !self.layout.has_calls || self.saved_rules.clients;

        RunRules {
            delays_first_messages: is_like_maelstrom,
            replaces_client_after_info: is_like_maelstrom,
            scenarios_share_client: self.saved_rules.clients && self.setup.is_none(),
            recovers_by_default: !self.compat && !self.saved_rules.clients,
            fits_faults: !self.compat && !self.saved_rules.faults,
            kills_take_turns: !self.saved_rules.kills,
        }
    }

    /// Whether a scenario or a setup calls nodes.
    pub(crate) fn has_scripts(&self) -> bool {
        self.scenario || self.setup.is_some()
    }

    /// Returns the same configuration, with or without a journal.
    pub(crate) fn with_journal(mut self, journal: bool) -> Self {
        self.journal = journal;
        self
    }

    /// Returns the recurring faults, and those that a strategy may cause.
    #[doc(hidden)]
    pub fn all_faults(&self) -> impl Iterator<Item = &Nemesis> {
        let steered = self.variation.steering.iter().flat_map(|steering| &steering.faults);
        let of_branches = self.variation.branches.iter().flat_map(|branches| &branches.faults);
        self.variation
            .during_scenarios
            .iter()
            .flatten()
            .chain(&self.nemeses)
            .chain(steered)
            .chain(of_branches)
    }

    /// Returns the options that hold until the first branch point.
    pub(crate) fn trunk(&self) -> Cow<'_, Self> {
        let Some(branches) = &self.variation.branches else { return Cow::Borrowed(self) };

        let mut trunk =
            Self { rate: branches.trunk_rate, time_limit: branches.trunk_time_limit, ..self.clone() };
        trunk.variation.branches = None;
        Cow::Owned(trunk)
    }

    /// Whether a strategy or a branch chooses faults while the run goes on.
    pub(crate) fn is_steered(&self) -> bool {
        self.variation.steering.is_some() || self.variation.branches.is_some()
    }

    /// Whether the run's nemeses or its schedule include jumps of time.
    pub(crate) fn has_time_jumps(&self) -> bool {
        match &self.schedule {
            Some(schedule) => schedule.jumps().next().is_some(),
            None => self.nemeses.iter().any(|nemesis| nemesis.kind == FaultKind::TimeJump),
        }
    }

    /// Returns the jumps of time that follow the recovery.
    pub(crate) fn final_jumps(&self) -> &[Duration] {
        match &self.schedule {
            Some(schedule) => &schedule.final_jumps,
            None if self.has_time_jumps() => &TimeJump::FINAL_YEAR,
            None => &[],
        }
    }

    /// Returns the ranges from which the delays before the first steps of a recurring fault are drawn, so that a short run meets
    /// the fault. The result is empty if the delays are not constrained.
    pub(crate) fn opening(&self, nemesis: &Nemesis) -> Opening {
        // After a kill at the very beginning, most of a short run would be a recovery without late messages.
        let is_short = self.variation.steering.as_ref().is_some_and(|it| it.strategy.makes_messages_late());
        if is_short && nemesis.kind == FaultKind::Kill && self.tolerance().calm_recovery().is_some() {
            return Opening::from([Duration::ZERO..self.time_limit / 2]);
        }

        // Without a load, a scenario ends the run at a time that is not known.
        let has_length = !self.scenario || self.rate > 0.0;

        if has_length && self.rules().fits_faults { nemesis.opening(self.time_limit) } else { Opening::new() }
    }

    /// Whether the first steps of any recurring fault are constrained to fit into the run's length.
    fn has_opening(&self) -> bool {
        self.nemeses.iter().any(|nemesis| !self.opening(nemesis).is_empty())
    }

    /// Returns the faults and the load that the test allows.
    pub(crate) fn tolerance(&self) -> Tolerance {
        let faults = self.all_faults().chain(&self.experiment.replayed_faults);
        let mut tolerance = Tolerance::new(faults.copied().collect(), self.rate, self.time_limit);

        tolerance.adds_overtaking = self.variation.steering.as_ref().is_some_and(|it| it.adds_overtaking);
        tolerance
    }

    /// Whether the run has faults that only a search can configure, so that ordinary options can't reproduce it.
    #[doc(hidden)]
    pub fn needs_search(&self) -> bool {
        let lacks_opening = !self.rules().fits_faults
            && Self { saved_rules: SavedRules::default(), ..self.clone() }.has_opening();
        lacks_opening || self.is_steered() || self.tolerance().calm_recovery().is_some()
    }

    /// Returns the configuration that replays a schedule, with the schedule's nodes and clients.
    pub(crate) fn replaying(&self, schedule: Schedule) -> Self {
        let replayed_faults = self.tolerance().faults().to_vec();

        Self {
            nodes: schedule.nodes.clone(),
            concurrency: schedule.concurrency,
            nemeses: Vec::new(),
            variation: Variation {
                steering: None,
                during_scenarios: None,
                branches: None,
                ..self.variation.clone()
            },
            experiment: Experiment { replayed_faults, ..self.experiment.clone() },
            schedule: Some(Arc::new(schedule)),
            ..self.clone()
        }
    }

    /// How long a client of a workload waits for a reply.
    pub(crate) fn timeout_of(&self, workload: &dyn Workload) -> Duration {
        self.client_timeout.unwrap_or_else(|| workload.timeout(&self.latency))
    }

    /// The time that the cluster has to recover.
    pub(crate) fn time_to_recover(&self) -> Duration {
        let to_hear_silence = self.silent_within.unwrap_or_default().saturating_mul(2);
        self.recovery_time.unwrap_or(RECOVERY_TIME.max(to_hear_silence))
    }

    /// Returns how long a request may stay without a reply in a run without faults. A run with a low time limit can end during the first
    /// election, or while replies are in flight.
    pub(crate) fn time_for_silence(&self) -> Duration {
        let hops = self.latency.mean.saturating_mul(MAX_HOPS_OF_REPLY);
        self.time_to_recover().max(RECOVERY_TIME).saturating_add(hops)
    }

    /// Returns the part of the recovery in which nodes have to be silent, if the test requires silence.
    pub(crate) fn quiet_time(&self) -> Option<QuietTime> {
        Some(QuietTime { from: self.silent_within?, until: self.time_to_recover() })
    }

    /// Whether nodes have to fall silent, but the recovery ends before the time from which they have to be silent.
    #[doc(hidden)]
    pub fn has_no_time_for_silence(&self) -> bool {
        self.quiet_time().is_some_and(|quiet| quiet.until <= quiet.from)
    }

    /// Whether the run records what only a report shows.
    pub(crate) fn is_for_report(&self) -> bool {
        self.journal || self.states.is_some() || self.observer.as_ref().is_some_and(|it| it.makes_report())
    }

    /// Whether the step with this number, at this time, records its node's state.
    #[inline]
    pub(crate) fn has_state(&self, time: Duration, step: u64) -> bool {
        self.states.as_ref().is_some_and(|times| times.contains(&time))
            && self.experiment.steps_with_states.as_ref().is_none_or(|steps| steps.contains(&step))
    }

    /// Returns the number of clients for a workload, which may need more than [`concurrency`](Self::concurrency).
    #[doc(hidden)]
    pub fn clients(&self, workload: &dyn Workload) -> usize {
        let scheduled = self.schedule.as_ref().map(|schedule| schedule.concurrency);
        scheduled.unwrap_or_else(|| clients(workload, self.nodes.len(), self.concurrency, self.compat))
    }
}

/// Returns the number of clients to use when `requested` are asked for. With `compat` these are the same, as in
/// Maelstrom; otherwise some workloads need more.
pub fn clients(workload: &dyn Workload, nodes: usize, requested: usize, compat: bool) -> usize {
    if compat { requested } else { workload.clients(nodes, requested) }
}
