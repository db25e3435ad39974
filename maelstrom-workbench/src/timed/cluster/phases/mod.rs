//! The phases of a run: handshakes, set-up, main phase, recovery, final operations. Final jumps of time come between two recoveries.
//!
//! `late_ends.rs` limits the faults that last while the last operations complete.

mod late_ends;

use std::time::Duration;

use self::late_ends::LateEnds;
use super::{
    main_phase::MainPhase,
    nodes::Nodes,
    recording::Recording,
    transport::{Outgoing, Transport},
};
use crate::{
    base::{history::Operation, layout::Roster, random::Streams},
    harness::{
        handshake::Stage,
        network::Network,
        properties::{SentMessage, TrafficWatch},
        record::{Diagnostic, Run},
        recovery::{FINAL_PHASE_LIMIT, FinalOperation, FinalOperations},
        workload::Workload,
    },
    timed::config::ClusterOptions,
};

/// How long a run without a recovery waits at most for the messages in flight: this time plus `SETTLING_HOPS`
/// mean latencies. Final jumps are equally far apart.
const SETTLING_TIME: Duration = Duration::from_millis(100);
const SETTLING_HOPS: u32 = 10;

pub(crate) enum Phase {
    /// Nodes are started, and answer their `init`.
    Handshake,
    /// Nodes answer the workload's set-up request.
    SetUp { missing: usize },
    /// The test's own setup runs, at most until this time.
    SetupScript { until: Duration },
    /// The main phase is about to begin.
    Ready,
    /// Clients perform operations, and the nemesis causes faults.
    Main,
    /// Outstanding operations are completed.
    Draining,
    /// In place of a recovery: the messages in flight arrive, and those that they cause.
    Settling { until: Duration },
    /// Faults have ended, and the cluster recovers.
    Recovering { since: Duration },
    /// The timers of a final jump run, until the next jump.
    Jumping { until: Duration },
    /// Clients perform final operations.
    Final(Box<FinalOperations>),
    /// The run is over, and the unserved requests are repeated. The next try begins at this time.
    Repeating { next: Duration },
    /// The run has ended normally, or at a limit.
    Done,
    /// The run has ended early.
    Aborted,
}

/// The current phase, and what decides when it ends.
pub(crate) struct Phases {
    pub(super) current: Phase,
    pub(super) late_ends: LateEnds,
    /// The monitor of the traffic during the recovery, which exists only if nodes have to fall silent.
    traffic_watch: Option<TrafficWatch>,
    pub(super) final_jumps_made: usize,
}

impl Phases {
    pub(crate) fn new() -> Self {
        Self {
            current: Phase::Handshake,
            late_ends: LateEnds::default(),
            traffic_watch: None,
            final_jumps_made: 0,
        }
    }

    #[inline]
    pub(crate) fn is_main(&self) -> bool {
        matches!(self.current, Phase::Main)
    }

    /// Whether the end of the recovery depends on the messages of nodes.
    pub(crate) fn watches_traffic(&self) -> bool {
        self.traffic_watch.is_some()
    }

    pub(crate) fn count_set_up_reply(&mut self) {
        if let Phase::SetUp { missing } = &mut self.current {
            *missing -= 1;
        }
    }

    /// Ends the main phase, and waits for the operations that have begun.
    pub(crate) fn begin_draining(
        &mut self,
        main_phase: &MainPhase,
        config: &ClusterOptions,
        recording: &mut Recording,
    ) {
        self.record_end(main_phase.elapsed(recording.now), main_phase, config, recording);
        self.late_ends =
            LateEnds::plan(&recording.run.schedule, main_phase, config, main_phase.elapsed(recording.now));
        self.current = Phase::Draining;
    }

    /// Lets the messages in flight arrive, in a run without a recovery. Maelstrom does not wait for them.
    pub(crate) fn begin_settling(&mut self, now: Duration, config: &ClusterOptions) {
        let until = now + settling_time(config);
        self.current = if config.compat { Phase::Done } else { Phase::Settling { until } };
    }

    pub(crate) fn begin_recovery(
        &mut self,
        now: Duration,
        config: &ClusterOptions,
        nodes: &Nodes,
        network: &Network,
    ) {
        self.current = Phase::Recovering { since: now };

        if let Some(quiet) = config.quiet_time() {
            // A fault lasts until the messages that it has delayed have arrived.
            let effects = nodes.last_startup_delay().into_iter().chain(network.last_arrival());
            let calm_since = effects.fold(now, Duration::max);
            self.traffic_watch = Some(TrafficWatch::new(quiet, calm_since));
        }
    }

    /// Removes the next final jump, if one is left, and begins the wait after it.
    pub(crate) fn take_final_jump(
        &mut self,
        now: Duration,
        config: &ClusterOptions,
        nodes: &Nodes,
        network: &Network,
    ) -> Option<Duration> {
        let (length, later) = config.final_jumps()[self.final_jumps_made..].split_first()?;
        self.final_jumps_made += 1;

        if later.is_empty() {
            // All leases and timeouts have just expired, so correct nodes may have to elect a leader again.
            self.begin_recovery(now, config, nodes, network);
        } else {
            self.current = Phase::Jumping { until: now + settling_time(config) };
        }
        Some(*length)
    }

    /// Returns the end of a recovery that began at the time `since`.
    #[inline]
    pub(crate) fn recovery_end(&self, since: Duration, config: &ClusterOptions) -> Duration {
        self.traffic_watch.as_ref().map_or(since + config.time_to_recover(), TrafficWatch::end)
    }

    /// Returns the next timeout of an `init` that faults may have delayed. The last one counts from the end
    /// of all faults.
    pub(crate) fn extended_init_timeout(&self, now: Duration, config: &ClusterOptions) -> Option<Duration> {
        // A short time to recover does not shorten the time to start.
        let to_start = Stage::Init.timeout();
        let after_faults = config.time_to_recover().max(to_start);

        match self.current {
            Phase::Main | Phase::Draining => Some(now + to_start),
            Phase::Recovering { since } if now < since + after_faults => Some(since + after_faults),
            _ => None,
        }
    }

    /// Begins the final operations, or ends a run that has none.
    pub(crate) fn begin_final(
        &mut self,
        workload: &dyn Workload,
        config: &ClusterOptions,
        recording: &Recording,
    ) {
        let streams = Streams::new(config.seed);
        let history = &recording.run.history;

        // A log that may take that long for one poll may also take it for several final ones.
        let has_many = workload.has_many_final_operations() && !config.compat;
        let length = config.client_timeout.filter(|_| has_many).unwrap_or_default().max(FINAL_PHASE_LIMIT);
        let time = recording.now..recording.now.saturating_add(length);

        let operations = FinalOperations::begin(workload, history, config.concurrency, streams, time);
        self.current = operations.map(Box::new).map_or(Phase::Done, Phase::Final);
    }

    /// Removes the next final operation, if it is due.
    pub(crate) fn take_final_operation(&mut self, now: Duration) -> Option<FinalOperation> {
        let Phase::Final(operations) = &mut self.current else { return None };
        operations.take(now)
    }

    /// Notes the completion of an operation, which further final operations may depend on.
    pub(crate) fn completed(&mut self, worker: usize, completion: &Operation, now: Duration) {
        if let Phase::Final(operations) = &mut self.current {
            operations.completed(worker, completion, now);
        }
    }

    pub(crate) fn are_final_operations_over(&self) -> bool {
        matches!(&self.current, Phase::Final(operations) if operations.is_over())
    }

    /// Ends the run at once, as [`Phase::Done`] or [`Phase::Aborted`].
    pub(crate) fn stop(
        &mut self,
        end: Phase,
        main_phase: &MainPhase,
        config: &ClusterOptions,
        recording: &mut Recording,
    ) {
        // A replay has to get past this instant.
        let elapsed = main_phase.elapsed(recording.now) + Duration::from_nanos(1);

        if let Phase::SetupScript { .. } = self.current {
            recording.run.setup_end.entries = recording.run.history.len();
        }
        self.record_end(elapsed, main_phase, config, recording);
        self.current = end;
    }

    /// Notes that a fault has an effect up to this time, although the recovery has begun.
    pub(crate) fn disturb_until(&mut self, time: Duration) {
        if let (Phase::Recovering { .. }, Some(watch)) = (&self.current, &mut self.traffic_watch) {
            watch.disturb_until(time);
        }
    }

    /// Watches a message that is being sent, if nodes have to fall silent in the recovery.
    #[inline]
    pub(crate) fn watch_traffic(
        &mut self,
        now: Duration,
        message: &Outgoing,
        transport: &Transport,
        roster: &Roster,
    ) {
        let (Some(watch), Phase::Recovering { .. }) = (&mut self.traffic_watch, &self.current) else {
            return;
        };
        let network = &transport.network;
        let [src, dest] = message.link;

        if network.is_node(src) && !transport.has_client(message.link) {
            watch.observe(&SentMessage {
                time: now,
                src: network.name(src),
                dest: network.name(dest),
                is_for_outsider: network.is_node(dest) && !roster.is_member(dest.0),
                line: &message.line,
            });
        }
    }

    /// Returns the problem that traffic has not stopped. It has the time of the first message, which a report then shows.
    pub(crate) fn late_traffic(&self) -> Option<Diagnostic> {
        let (time, violation) = self.traffic_watch.as_ref()?.violation()?;
        Some(Diagnostic::new(violation.kind(), violation.to_string()).at(time))
    }

    pub(crate) fn traffic_warnings(&self, config: &ClusterOptions, run: &Run) -> Vec<Diagnostic> {
        let (Some(quiet), Some(watch)) = (config.quiet_time(), &self.traffic_watch) else {
            return Vec::new();
        };

        let hollow = quiet.warnings(run.servers.sent > 0).map(Diagnostic::of_hollow_property);
        hollow.chain(watch.warning().map(Diagnostic::remark)).collect()
    }

    /// Records the end of the main phase. Also extends the schedule to that time, if a replay would otherwise leave the phase
    /// earlier.
    fn record_end(
        &self,
        elapsed: Duration,
        main_phase: &MainPhase,
        config: &ClusterOptions,
        recording: &mut Recording,
    ) {
        if !self.is_main() {
            return;
        }
        recording.run.main_phase = elapsed;

        // Without a load, the scenario or the time limit ends the phase. While an operation is pending, nothing follows it.
        let ends_by_itself = config.rate <= 0.0 && (config.scenario || config.schedule.is_none());
        let is_waiting = !main_phase.workers.are_all_free();

        if !ends_by_itself && !is_waiting {
            recording.extend_schedule(elapsed.min(config.time_limit));
        }
    }
}

fn settling_time(config: &ClusterOptions) -> Duration {
    SETTLING_TIME + config.latency.mean * SETTLING_HOPS
}
