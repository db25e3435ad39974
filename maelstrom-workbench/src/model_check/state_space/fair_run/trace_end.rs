//! The end of a trace: one fair schedule without faults, in which nodes finish their start and scenarios go on, then
//! liveness properties and final operations.
//!
//! A trace can end where no message is left to deliver, or where messages only circulate. Messages to a node that has stopped
//! may be lost, so the recovery is tried both with and without them. If the test has neither liveness properties nor final
//! operations, the cluster recovers only while a client waits for a reply.

use std::{rc::Rc, time::Duration};

use super::{FairRun, Stop, Wait};
use crate::{
    base::{history::Kind, random::Streams},
    harness::{
        checker::{Verdict, allows_silence},
        handshake::Stage,
        operation::Completion,
        properties::TrafficWatch,
        recovery::{FINAL_PHASE_LIMIT, FinalOperation, FinalOperations},
        workload::Op,
        workload::is_of_maelstrom,
    },
    model_check::{
        NodeIndex, TraceRecording, doubt::SearchLimit, ids::MessageId, participant::Failure,
        reductions::Refutation, state_space::recovery::FinalPhase, violation::Defect,
    },
    timed::backend::Prefix,
};

/// The maximum number of generated final operations at each node. They need not take any time here.
const MAX_FINAL_OPERATIONS: usize = 100;
/// The number of times in each final operation that a service gives its most stale answer. Nothing forces a service to catch up
/// by then. A node that keeps asking still gets the newest value.
const STALE_ANSWERS: usize = 8;

/// The interval between two checks of whether all nodes have started.
const START_POLL: Duration = Duration::from_millis(500);
/// The maximum number of timeouts of scenarios in a recovery, and the longest that is waited for.
const MAX_LATE_TIMEOUTS: usize = 20;
const MAX_AWAITED_TIMEOUT: Duration = Duration::from_secs(60);

/// Which trace reports a violation that the messages in flight cause, if nothing but a client needs a recovery.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReportedBy {
    /// A longer trace reports it. In a search, the deliveries are also the steps of such a trace, which shows the violation
    /// better.
    LongerTrace,
    /// This trace reports it, since a replay has no other trace.
    ThisTrace,
}

impl FairRun<'_> {
    /// Lets the cluster recover, and performs the final operations, without the checks at the end.
    pub(crate) fn finish_operations(&mut self) -> Result<(), Stop> {
        self.log_states();
        self.recover()?;
        self.perform_final_phase()
    }

    pub(crate) fn check_end(&mut self, in_flight: ReportedBy) -> Result<(), Stop> {
        self.log_states();
        self.await_starts()?;
        if !self.space.recovery.has_end_checks {
            return self.recover_for_clients(in_flight);
        }
        self.recover()?;
        self.space.verdicts.has_judged_end = true;

        // The rest of that scenario may be what the checks wait for. The result says that it could not run.
        if self.space.clients.histories.is_blocked(self.state.history) {
            return Ok(());
        }

        if let Some((_, violation)) = self.traffic_watch.as_ref().and_then(TrafficWatch::violation) {
            return Err(self.fail(Defect::from(violation).into()));
        }

        // Many ends differ only in their budgets, or in what the recovery has made up for.
        let end = self.digest();
        if !self.space.servers.is_uncached() && self.space.recovery.passed_ends.contains(&end) {
            return Ok(());
        }

        self.space.check_liveness(&self.state).map_err(|defect| self.fail(defect.into()))?;
        if self.space.recovery.checks_final_operations {
            self.perform_final_phase()?;

            if self.space.history_verdict(self.state.history) == Verdict::Invalid {
                return Err(self.fail(self.invalid_history()));
            }
        }

        if !self.space.servers.is_uncached() {
            self.space.recovery.passed_ends.insert(end);
        }
        Ok(())
    }

    /// Gives the nodes that are starting as much time for their handshake as a timed run does.
    fn await_starts(&mut self) -> Result<(), Stop> {
        if self.space.servers.starting_node(&self.state).is_some() {
            self.run_for(Duration::ZERO)?;
        }

        // The request that follows `init` has a time of its own.
        let mut since = (self.space.servers.starting_node(&self.state).map(|(_, stage)| stage), self.now());
        while let Some((node, stage)) = self.space.servers.starting_node(&self.state) {
            if since.0 == Some(Stage::Init) && stage != Stage::Init {
                since = (Some(stage), self.now());
            }

            let name = &self.space.setup.nodes()[node.index()];
            if self.now() >= since.1 + stage.timeout()
                && let Err(error) = stage.check(name, None)
            {
                let defect = Defect::Participant(Rc::new(Failure::Handshake(error)), Some(name.clone()));
                return Err(self.fail(Defect::DuringRecovery(defect.into()).into()));
            }
            self.run_for(START_POLL)?;
        }
        Ok(())
    }

    /// Lets the cluster recover for as long as a client waits. Otherwise a deadlock would pass as a trace that ends early.
    fn recover_for_clients(&mut self, in_flight: ReportedBy) -> Result<(), Stop> {
        self.ends_when_served = true;

        if let Err(stop) = self.deliver_round() {
            return if in_flight == ReportedBy::ThisTrace { Err(stop) } else { Ok(()) };
        }
        if self.is_served() {
            return Ok(());
        }

        // Only a timer can serve the client now, and with frozen time the merged states may differ in their timers.
        let Self { space, state, .. } = self;
        let has_timer = space.servers.node_indices().any(|node| space.servers.timer(state, node).is_some());
        if has_timer && space.pruning.reductions.freezes_time && !space.servers.is_uncached() {
            space.pruning.refute(Refutation::TimeMatters);
            return Err(Stop::Interrupted);
        }

        space.recovery.has_run_for_client = true;
        self.recover()
    }

    fn recover(&mut self) -> Result<(), Stop> {
        // A call may well time out while a node starts.
        self.waits.clear();

        // What was in flight arrives before any time passes.
        self.run_for(Duration::ZERO)?;
        self.let_clients_finish()?;

        self.note_unanswered();
        Ok(())
    }

    /// Notes the calls that are still open, and those that have waited until a node gave up on them.
    fn note_unanswered(&mut self) {
        let Self { space, state, events, waits, .. } = self;

        for call in space.waiting_calls(state) {
            space.verdicts.unanswered.add(space.messages.get(call.request), None);
        }

        // After a fault, a node may well time out.
        if state.budget.is_disturbed || space.setup.prefix.as_ref().is_some_and(Prefix::has_faults) {
            return;
        }

        // A node with a timer may drop a request because it is not ready yet, as before an election.
        let has_timer = space.next_timers(state).next().is_some();
        if !has_timer && !allows_silence(&space.setup.test.checks) {
            for call in space.waiting_calls(state) {
                if space.clients.histories.is_scenario(call.client) {
                    continue;
                }
                let request = space.messages.get(call.request);

                let (workload, kind) = (space.setup.workload(), &request.label().kind);

                space.verdicts.unanswered.add_endless(request, || {
                    let is_specified = is_of_maelstrom(workload) || workload.has_model_of(kind);
                    if !is_specified || space.setup.test.config.allowed_unanswered.contains(kind) {
                        return true;
                    }

                    let events = space.clients.histories.all_events(state.history);
                    let recording = TraceRecording::from_events(&space.setup, &space.messages, &events);
                    workload.model_refuses(recording.history(), &[], kind, &|_| true)
                });
            }
        }

        let histories = &space.clients.histories;
        let has_handled_errors = !histories.is_scenario_cut_short(state.history, false);

        for &Wait { call, earlier_events } in &*waits {
            if has_handled_errors && histories.is_scenario(call.client) {
                continue;
            }

            let request = space.messages.get(call.request);
            let mut later = events[earlier_events..].iter().map(|event| space.messages.get(*event));

            if let Some(reply) = later.find(|event| event.is_reply_to(request))
                && Completion::of_call(reply.body()).kind() == Kind::Info
            {
                space.verdicts.unanswered.add(request, Some(reply));
            }
        }
    }

    /// Lets the recovery time pass repeatedly, until the clients' history no longer changes.
    fn let_clients_finish(&mut self) -> Result<(), Stop> {
        let mut timeouts = 0;

        while !self.is_served() {
            let before = self.state.history;
            let since = self.now();
            self.run_for_time_to_recover()?;

            // An operation that ended meanwhile needs the time to spread, too.
            if self.state.history != before {
                continue;
            }

            // In a timed run the scenarios end before the recovery begins.
            let Some((call_timeout, request)) = self.next_timeout() else { return Ok(()) };
            if timeouts == MAX_LATE_TIMEOUTS || call_timeout > MAX_AWAITED_TIMEOUT {
                return Err(self.reach(SearchLimit::WaitingScenario));
            }

            self.run_for((since + call_timeout).saturating_sub(self.now()))?;
            if self.state.history == before {
                timeouts += 1;
                self.time_out(request)?;
            }
        }
        Ok(())
    }

    /// Returns the first call of a scenario that would go on after a timeout, with how long it waits.
    fn next_timeout(&mut self) -> Option<(Duration, MessageId)> {
        let Self { space, state, .. } = self;
        let calls = space.clients.persistent_calls(state, &mut space.messages);

        let waits = calls.iter().map(|call| {
            (
                space.clients.call_timeout(state, *call, &space.messages).unwrap_or(MAX_AWAITED_TIMEOUT),
                call.request,
            )
        });
        waits.min_by_key(|(call_timeout, _)| *call_timeout)
    }

    fn perform_final_phase(&mut self) -> Result<(), Stop> {
        self.log_final_phase();

        match self.space.recovery.final_phase.clone().as_deref() {
            Some(FinalPhase::Fixed(op)) => {
                self.space.servers.node_indices().try_for_each(|node| self.perform_final(node, op.clone()))
            }
            Some(FinalPhase::Generated) => self.perform_generated(),
            None => Ok(()),
        }
    }

    /// Performs the operations of the workload's final generator, with one worker at each node.
    fn perform_generated(&mut self) -> Result<(), Stop> {
        let events = self.space.clients.histories.events(self.state.history);
        let mut recording = TraceRecording::from_events(&self.space.setup, &self.space.messages, events);
        let workers = self.space.servers.nodes.len();

        // Not the test's seed, which a trace does not record.
        let streams = Streams::new(0);
        let operations = FinalOperations::begin(
            self.space.setup.workload(),
            recording.history(),
            workers,
            streams,
            self.now()..self.now() + FINAL_PHASE_LIMIT,
        );
        let Some(mut operations) = operations else { return Ok(()) };

        for count in 0.. {
            // Workers take turns, so the time that one waits for a reply does not count for the others.
            let Some(due) = operations.deadline() else { break };
            let Some(FinalOperation { worker, op, .. }) = operations.take(due) else { break };
            if count == MAX_FINAL_OPERATIONS * workers {
                return self.skip_final_operations();
            }
            if !self.space.servers.has_clients(&self.state, NodeIndex::new(worker)) {
                continue;
            }
            if due > self.now() {
                self.run_for(due.saturating_sub(self.now()))?;
            }

            let known = self.space.clients.histories.events(self.state.history).len();
            self.perform_final(NodeIndex::new(worker), op)?;

            let events = self.space.clients.histories.events(self.state.history);
            recording.add_events(&self.space.setup, &self.space.messages, &events[known..]);

            let last = recording.history().operations().iter().rfind(|entry| entry.is_final);
            if let Some(completion) = last.filter(|entry| entry.kind != Kind::Invoke) {
                operations.completed(worker, completion, due);
            }
        }
        Ok(())
    }

    /// Ends the final phase early. An invalid history is then reported as a reached limit, since the skipped operations might
    /// have read what the checker misses.
    fn skip_final_operations(&mut self) -> Result<(), Stop> {
        if self.space.history_verdict(self.state.history) == Verdict::Invalid {
            return Err(self.reach(SearchLimit::FinalOperations(MAX_FINAL_OPERATIONS)));
        }
        Ok(())
    }

    fn perform_final(&mut self, node: NodeIndex, op: Op) -> Result<(), Stop> {
        let history = self.state.history;
        let space = &mut *self.space;
        if !space.servers.has_clients(&self.state, node) {
            return Ok(());
        }

        // If a person has kept all clients of the node waiting, the missing operation fails the check.
        let request =
            space.clients.request_from_idle_client(history, node, &op.as_final(), &mut space.messages);
        let Some(request) = request else { return Ok(()) };

        self.stale_answers = STALE_ANSWERS;
        let result = self.perform(request, FINAL_PHASE_LIMIT);
        self.stale_answers = 0;
        result
    }
}
