//! The phases of a run: handshakes, set-up, main phase, recovery, final operations.

use std::time::Duration;

use super::{Cluster, HostAction, earlier};
use crate::{
    Difference, Quirk,
    base::random::Streams,
    harness::{
        nemesis::{FaultKind, FaultStep},
        network::{Distribution, Latency},
        properties::TrafficWatch,
        recovery::{FinalOperation, FinalOperations, has_final_operations},
        schedule::{Scheduled, Step},
        workload::{GeneratorContext, Op},
    },
    timed::strategy::Admission,
};

/// How long a run without a recovery waits at most for the messages in flight: this time, and so many mean latencies.
const SETTLING_TIME: Duration = Duration::from_millis(100);
const SETTLING_HOPS: u32 = 10;

pub(super) enum Phase {
    /// Nodes are started, and answer their `init`.
    Handshake,
    /// Nodes answer the workload's set-up request.
    SetUp { missing: usize },
    /// Clients perform operations, and the nemesis causes faults.
    Main,
    /// Outstanding operations are completed.
    Draining,
    /// In place of a recovery: the messages in flight arrive, and those that they cause.
    Settling { until: Duration },
    /// Faults have ended, and the cluster recovers.
    Recovering { since: Duration },
    /// Clients perform final operations.
    Final(Box<FinalOperations>),
    /// The run has ended normally, or at a limit.
    Done,
    /// The run has ended early.
    Aborted,
}

impl Cluster<'_> {
    pub(super) fn phase_deadline(&self) -> Option<Duration> {
        match &self.phase {
            Phase::Handshake => self.nodes.next_start(),
            Phase::Main => {
                let elapsed = self.main_elapsed();
                let end = if self.is_scenario_running() {
                    Some(self.config.time_limit)
                } else {
                    // A scenario may have ended since the last step, with nothing else left to wait for.
                    self.main_phase.is_over(elapsed).then_some(elapsed)
                };
                earlier(self.main_phase.deadline(elapsed), end).map(|due| self.main_phase.start + due)
            }
            Phase::Draining => self.next_late_end(),
            Phase::Settling { until } => {
                Some(if self.network.deadline().is_some() { *until } else { self.now })
            }
            Phase::Recovering { since } => {
                Some(self.now.max(self.end_of_recovery(*since))).filter(|_| !self.requests.has_init())
            }
            Phase::Final(phase) => phase.deadline(),
            _ => None,
        }
    }

    /// Performs the next step of the phase, or begins the next phase. Returns whether there was anything to do.
    pub(super) fn step_phase(&mut self, actions: &mut Vec<HostAction>) -> bool {
        match &mut self.phase {
            Phase::Handshake if self.nodes.up.len() < self.roster.members().count() => {
                return self.start_due_nodes();
            }
            Phase::Handshake => {
                self.run.history_start = self.now;
                if let Some(observer) = &self.config.observer {
                    observer.history_begins(self.now);
                }
                self.set_up();
            }
            Phase::SetUp { missing: 0 } => {
                self.main_phase.start = self.now;
                self.phase = Phase::Main;
            }
            Phase::Main => return self.step_main(actions),
            Phase::Draining if self.main_phase.workers.are_all_free() => {
                // Only a recovery shows whether a restarted node ever starts.
                let is_starting = self.requests.has_init() && !self.config.compat;
                let recovers = self.config.recovers || self.config.silent_within.is_some() || is_starting;

                if !recovers && !has_final_operations(self.workload, &self.run.history) {
                    let until = self.now + SETTLING_TIME + self.config.latency.mean * SETTLING_HOPS;
                    self.phase = if self.config.compat { Phase::Done } else { Phase::Settling { until } };
                } else {
                    for kind in self.possible_faults() {
                        self.inject(&FaultStep::End(kind), actions);
                    }
                    self.phase = Phase::Recovering { since: self.now };
                    self.begin_to_watch_traffic();
                }
            }
            Phase::Draining => return self.end_late_fault(actions),
            &mut Phase::Settling { until } => {
                let is_busy = !actions.is_empty() || self.network.deadline().is_some();
                if is_busy && self.now < until {
                    return false;
                }
                self.phase = Phase::Done;
            }
            &mut Phase::Recovering { since } => {
                if self.now < self.end_of_recovery(since) || self.requests.has_init() {
                    return false;
                }

                let streams = Streams::new(self.config.seed);
                let workers = self.workers.len();
                let operations =
                    FinalOperations::begin(self.workload, &self.run.history, workers, streams, self.now);
                self.phase = operations.map(Box::new).map_or(Phase::Done, Phase::Final);
            }
            Phase::Final(phase) => {
                if let Some(FinalOperation { worker, op, .. }) = phase.take(self.now) {
                    // If no node is left, their time-outs show that nothing was read.
                    let workers = &self.main_phase.workers;
                    if !workers.is_idle(worker) || workers.are_all_idle() {
                        self.invoke(worker, op);
                    }
                } else if phase.is_over() && self.main_phase.workers.are_all_free() {
                    self.phase = Phase::Done;
                } else {
                    return false;
                }
            }
            _ => return false,
        }
        true
    }

    fn end_of_recovery(&self, since: Duration) -> Duration {
        self.traffic_watch.as_ref().map_or(since + self.config.time_to_recover(), TrafficWatch::end)
    }

    fn step_main(&mut self, actions: &mut Vec<HostAction>) -> bool {
        let time = self.main_elapsed();
        if let Some(fault) = self.main_phase.take_fault(time, &self.roster).or_else(|| self.take_reaction()) {
            self.inject(&fault, actions);
            self.run.schedule.steps.push(Step { time, action: Scheduled::Fault(fault) });
            return true;
        }
        // A generator knows only the nodes that are for clients, and their workers.
        let nodes = self.roster.len();
        let clients_before = |worker: usize| {
            let below = |end: usize| (0..end).filter(|node| self.roster.is_for_clients(*node)).count();
            if self.config.layout.client_roles.is_empty() {
                worker
            } else {
                worker / nodes * below(nodes) + below(worker % nodes)
            }
        };
        let context = |worker: usize| GeneratorContext {
            worker: clients_before(worker),
            process: self.workers[worker].process,
            nodes: clients_before(nodes),
            concurrency: clients_before(self.workers.len()),
            compat: self.config.compat,
        };
        if let Some((worker, op)) = self.main_phase.take_op(time, context) {
            match self.admission(worker, &op) {
                Admission::Now => self.begin_operation(time, worker, op),
                Admission::Later => self.main_phase.put_off(worker, op),
                Admission::Never => {}
            }
            return true;
        }
        if let Some((worker, op)) = self.main_phase.take_overdue_op() {
            self.begin_operation(time, worker, op);
            return true;
        }
        let is_over = self.main_phase.is_over(time) && !self.waits_for_scenario(time);
        if is_over {
            self.begin_draining();
        }
        is_over
    }

    fn begin_operation(&mut self, time: Duration, worker: usize, op: Op) {
        self.run.schedule.steps.push(Step { time, action: Scheduled::Op { worker, op: op.clone() } });
        self.invoke(worker, op);
    }

    /// Returns the kinds of faults that can be active, also by a schedule or a scenario.
    fn possible_faults(&self) -> Vec<FaultKind> {
        let mut kinds: Vec<FaultKind> = self.config.nemeses.iter().map(|nemesis| nemesis.kind).collect();
        let others = self.fault_kinds.iter().filter(|kind| !kinds.contains(kind));
        kinds.extend(others.copied().collect::<Vec<_>>());

        kinds.retain(|kind| !matches!(kind, FaultKind::Node(_)));
        kinds
    }

    /// Reports the differences between Maelstrom's network and this one.
    pub(super) fn compare_network(&mut self) {
        let Latency { mean, distribution, .. } = self.config.latency;
        if self.config.compat {
            return;
        }
        if !mean.is_zero() {
            let ms = mean.as_millis();
            let text = format!(
                "deliver the messages of each receiver one after the other, so that latencies may be up to {ms} ms \
                 shorter, and time-outs may come earlier"
            );
            self.maelstrom_would.insert(Difference { quirk: Quirk::OneMessageAtATime, text });
        } else if distribution != Distribution::Constant {
            let text = "stop at once: all latency distributions but the constant one need a mean above zero";
            self.maelstrom_would
                .insert(Difference { quirk: Quirk::WholeMilliseconds, text: text.to_owned() });
        }
    }
}
