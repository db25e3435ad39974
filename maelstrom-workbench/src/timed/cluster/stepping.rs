//! The steps of each phase, and the transitions from one phase to the next.

use std::time::Duration;

use super::{
    BackendAction, Cluster,
    clients::{RequestHeader, Requester},
    earlier,
    nodes::EarlyMessage,
    phases::Phase,
};
use crate::{
    base::envelope::TypedLine,
    harness::{
        derived::Caller,
        handshake::SetUp,
        nemesis::Fault,
        network::Address,
        node::SIMULATED_EPOCH,
        record::{DiagnosticKind, Limit, SetupEnd},
        recovery::{FinalOperation, has_final_operations},
        schedule::Scheduled,
        workload::Op,
    },
    timed::{
        config::SetupOptions,
        strategy::{Admission, Reactor, Surroundings},
    },
};

impl Cluster<'_> {
    /// Returns the time of the phase's next step, unless that waits for messages.
    pub(super) fn phase_deadline(&self) -> Option<Duration> {
        match &self.phases.current {
            Phase::Handshake => self.nodes.next_start(),
            Phase::SetupScript { until } | Phase::Jumping { until } => Some(*until),
            Phase::Ready => Some(self.now()),
            // A live cluster has no load, and no end.
            Phase::Main if self.clients.is_live() => None,
            Phase::Main => {
                let elapsed = self.main_elapsed();
                let end = if self.is_scenario_running() {
                    Some(self.config.time_limit)
                } else {
                    // A scenario may have ended since the last step, with nothing else left to wait for.
                    self.main_phase.is_over(elapsed).then_some(elapsed)
                };
                earlier(self.main_phase.deadline(elapsed), end).map(|due| self.main_phase.run_time(due))
            }
            Phase::Draining => self.phases.late_ends.deadline().map(|due| self.main_phase.run_time(due)),
            Phase::Settling { until } => {
                Some(if self.network().deadline().is_some() { *until } else { self.now() })
            }
            Phase::Recovering { since } => (!self.is_starting())
                .then_some(self.now().max(self.phases.recovery_end(*since, &self.config))),
            Phase::Final(phase) => phase.deadline(),
            Phase::Repeating { next } => Some(self.next_repetition(*next)),
            _ => None,
        }
    }

    /// Returns the time before which [`step_phase`](Self::step_phase) changes nothing, unless a client gets a reply or times out.
    ///
    /// Returns `None` if messages between nodes can change that time, as they do for a strategy or for the watch of traffic,
    /// and in the phases that are short.
    pub(super) fn phase_unchanged_until(&self) -> Option<Duration> {
        match self.phases.current {
            Phase::Main if !self.main_phase.has_strategy() => {
                let late = self.main_phase.op_becomes_late(self.main_elapsed());
                earlier(self.phase_deadline(), late.map(|due| self.main_phase.run_time(due)))
            }
            Phase::Recovering { .. } if !self.phases.watches_traffic() => self.phase_deadline(),
            _ => None,
        }
    }

    /// Performs the next step of the phase, or begins the next phase. Returns whether there was anything to do.
    pub(super) fn step_phase(&mut self, actions: &mut Vec<BackendAction>) -> bool {
        let now = self.now();

        match self.phases.current {
            Phase::Handshake if self.nodes.are_all_up() => self.begin_set_up(),
            Phase::Handshake => return self.start_due_nodes(),
            Phase::SetUp { missing: 0 } => {
                let script = |setup: SetupOptions| Phase::SetupScript { until: now + setup.time_limit };
                self.phases.current = self.config.setup.map_or(Phase::Ready, script);
            }
            Phase::SetupScript { until } if now >= until => {
                let setup = self.config.setup.expect("the phase has begun with it");
                self.give_up(DiagnosticKind::Limit(Limit::ScenarioTime), setup.describe_timeout());
            }
            Phase::Ready => {
                self.transport.network.latency = self.config.latency;
                self.main_phase.begin(now);
                self.phases.current = Phase::Main;
            }
            Phase::Main if self.clients.is_live() => return false,
            Phase::Main => return self.step_main(actions),
            Phase::Draining if self.main_phase.workers.are_all_free() => self.end_draining(actions),
            Phase::Draining => {
                let Some(kind) = self.phases.late_ends.take_due(self.main_elapsed()) else { return false };
                self.inject_and_schedule(Fault::End(kind), actions);
            }
            Phase::Settling { until } => {
                let is_busy = !actions.is_empty() || self.network().deadline().is_some();
                if is_busy && now < until {
                    return false;
                }
                self.phases.current = Phase::Done;
            }
            Phase::Recovering { since } => {
                if now < self.phases.recovery_end(since, &self.config) || self.is_starting() {
                    return false;
                }
                self.jump_or_begin_final(actions);
            }
            Phase::Jumping { until } if now >= until => self.jump_or_begin_final(actions),
            Phase::Final(_) => return self.step_final(),
            Phase::Repeating { next } => return self.step_repetitions(next, actions),
            Phase::SetUp { .. }
            | Phase::SetupScript { .. }
            | Phase::Jumping { .. }
            | Phase::Done
            | Phase::Aborted => return false,
        }
        true
    }

    /// Sends an `init` to the nodes that are to be started by now. Returns whether there were any.
    #[inline]
    pub(super) fn start_due_nodes(&mut self) -> bool {
        let mut any = false;
        while let Some(node) = self.nodes.take_due_start(self.now()) {
            self.start_first_time(node);
            any = true;
        }
        any
    }

    /// Sends a node its first `init`, and the messages that have waited for its start.
    #[cold]
    fn start_first_time(&mut self, node: usize) {
        self.send_init(node);
        for EarlyMessage { src, dest, line, trigger } in self.nodes.take_early_messages(node) {
            self.send_line([Address(src), Address(dest)], TypedLine::new(&line), trigger);
        }
    }

    /// Begins the phase in which the nodes that have clients get the workload's set-up request. Without one it is over at once.
    fn begin_set_up(&mut self) {
        self.recording.begin_history();

        let nodes: Vec<usize> =
            self.roster().members().filter(|node| self.roster().has_clients(*node)).collect();
        let names: Vec<String> = nodes.iter().map(|node| self.config.nodes[*node].clone()).collect();
        let set_up = SetUp::of(self.workload, &names, self.config.topology);
        let missing = if set_up.is_some() { nodes.len() } else { 0 };
        self.phases.current = Phase::SetUp { missing };

        for node in nodes {
            let client = self.transport.network.open_client();
            if let Some(SetUp { request, stage }) = &set_up {
                let header = RequestHeader { client, node, msg_id: 1 };
                self.send_request(Requester::Handshake(node, *stage), header, request);
            }
        }
    }

    fn step_main(&mut self, actions: &mut Vec<BackendAction>) -> bool {
        let time = self.main_elapsed();
        if let Some(fault) =
            self.main_phase.take_fault(time, &self.nodes.roster).or_else(|| self.take_reaction())
        {
            self.inject_and_schedule(fault, actions);
            return true;
        }

        if self.main_phase.next_branch().is_some_and(|due| due <= time) {
            self.begin_branch();
            return true;
        }

        let roster = &self.nodes.roster;
        let (now, jumped) = (self.now(), self.jumped());
        let context = |worker| self.clients.generator_context(worker, &self.config, roster);
        let caller = |worker| Caller {
            worker,
            version: roster.version(worker % roster.len()),
            unix_time: SIMULATED_EPOCH + now + jumped,
        };

        if let Some((worker, op)) = self.main_phase.take_op_of_burst(time, context, caller) {
            self.schedule_and_invoke(worker, op);
            return true;
        }
        if let Some((worker, op)) = self.main_phase.take_op(time, context, caller) {
            match self.admission(worker, &op) {
                Admission::Now => self.schedule_and_invoke(worker, op),
                Admission::Later => self.main_phase.put_off(worker, op),
                Admission::Never => {}
            }
            return true;
        }
        if let Some((worker, op)) = self.main_phase.take_overdue_op() {
            self.schedule_and_invoke(worker, op);
            return true;
        }

        let is_over = self.main_phase.is_over(time) && !self.waits_for_scenario(time);
        if is_over && self.config.variation.skips_recovery {
            self.end_early();
        } else if is_over {
            self.phases.begin_draining(&self.main_phase, &self.config, &mut self.recording);
        }
        is_over
    }

    fn inject_and_schedule(&mut self, fault: Fault, actions: &mut Vec<BackendAction>) {
        self.inject(&fault, actions);
        self.recording.record_step(self.main_elapsed(), Scheduled::Fault(fault));
    }

    fn schedule_and_invoke(&mut self, worker: usize, op: Op) {
        self.recording.record_step(self.main_elapsed(), Scheduled::Op { worker, op: op.clone() });
        self.invoke(worker, op);
    }

    /// Returns the strategy of a search, which acts only in the main phase.
    pub(super) fn strategy(&mut self) -> Option<(&mut Reactor, Surroundings<'_>)> {
        if !self.phases.is_main() {
            return None;
        }
        let inboxes = self.transport.inboxes.as_ref();
        self.main_phase.strategy(self.now(), &self.config, &self.nodes.roster, inboxes)
    }

    /// Removes the strategy's next fault, if it is due.
    fn take_reaction(&mut self) -> Option<Fault> {
        let (reactor, run) = self.strategy()?;
        reactor.take_fault(run)
    }

    /// Draws when the strategy lets a worker make an operation.
    fn admission(&mut self, worker: usize, op: &Op) -> Admission {
        if !self.main_phase.has_strategy() {
            return Admission::Now;
        }

        let node = worker % self.roster().len();
        let is_write = !self.workload.is_idempotent(&op.f);
        let is_optional = self.workload.has_optional_operations();
        self.strategy()
            .map_or(Admission::Now, |(reactor, run)| reactor.admission(node, is_write, is_optional, run))
    }

    /// Whether the setup or a scenario has to be started or continued.
    pub(crate) fn is_script_running(&self) -> bool {
        matches!(self.phases.current, Phase::SetupScript { .. }) || self.is_scenario_running()
    }

    pub(super) fn is_scenario_running(&self) -> bool {
        let is_scenario_left = || self.clients.scenario.as_ref().is_some_and(|scenario| !scenario.has_ended);
        self.config.scenario && self.phases.is_main() && is_scenario_left()
    }

    /// Ends the setup, or else the scenarios.
    pub(crate) fn end_script(&mut self) {
        if let Phase::SetupScript { .. } = self.phases.current {
            self.end_setup();
        } else {
            self.end_scenario();
        }
    }

    fn end_setup(&mut self) {
        self.time_out_calls(|_, _| false);

        // A scenario may repeat a key of the setup.
        if !self.config.scenario {
            self.clients.close_keyed_operations(&mut self.recording);
        }
        self.recording.run.setup_end = SetupEnd { time: self.now(), entries: self.run().history.len() };
        self.phases.current = Phase::Ready;
    }

    /// Ends the scenario, and with it the main phase if there are no other operations.
    fn end_scenario(&mut self) {
        self.clients.close_keyed_operations(&mut self.recording);
        if let Some(scenario) = &mut self.clients.scenario {
            scenario.end();
        }

        self.main_phase.follow_scenarios(&self.config, self.main_elapsed());
        if self.config.rate <= 0.0 {
            self.main_phase.end(self.main_elapsed());
        }
    }

    /// Whether the main phase has to go on for the scenario. At the time limit that is a problem.
    fn waits_for_scenario(&mut self, elapsed: Duration) -> bool {
        let is_running = self.is_scenario_running();
        if is_running && elapsed >= self.config.time_limit {
            let limit = self.config.time_limit;
            self.recording.problem(
                DiagnosticKind::Limit(Limit::ScenarioTime),
                format!("the scenario did not end within the time limit of {limit:?}"),
            );
            self.end_scenario();
            return false;
        }
        is_running
    }

    /// Ends all faults and begins the recovery, if the run needs one.
    fn end_draining(&mut self, actions: &mut Vec<BackendAction>) {
        // Only a recovery shows whether a restarted node ever starts.
        let is_starting = self.is_starting() && !self.config.compat;
        let recovers = self.config.recovers
            || self.config.silent_within.is_some()
            || is_starting
            || !self.config.final_jumps().is_empty();

        if !recovers && !has_final_operations(self.workload, &self.run().history) {
            return self.phases.begin_settling(self.now(), &self.config);
        }

        for kind in self.faults.possibly_active(&self.config) {
            self.inject(&Fault::End(kind), actions);
        }
        self.phases.begin_recovery(self.now(), &self.config, &self.nodes, &self.transport.network);
    }

    fn jump_or_begin_final(&mut self, actions: &mut Vec<BackendAction>) {
        match self.phases.take_final_jump(self.now(), &self.config, &self.nodes, &self.transport.network) {
            Some(length) => self.inject(&Fault::TimeJump(length), actions),
            None => self.phases.begin_final(self.workload, &self.config, &self.recording),
        }
    }

    fn step_final(&mut self) -> bool {
        let workers = &self.main_phase.workers;

        if let Some(FinalOperation { worker, op, .. }) = self.phases.take_final_operation(self.now()) {
            // If no node is left, their timeouts show that nothing was read.
            if !workers.is_idle(worker) || workers.are_all_idle() {
                self.invoke(worker, op);
            }
            return true;
        }

        let is_over = self.phases.are_final_operations_over() && workers.are_all_free();
        if is_over {
            self.phases.current = Phase::Done;
        }
        is_over
    }
}
