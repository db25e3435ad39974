//! A node in the model checker, with its own clock and disk.
//!
//! Its clock stands still unless it waits for a timer. After a step that has read it, it advances by a tick.

use std::{io, rc::Rc, sync::Arc, time::Duration};

use maelstrom::{driver_api::StateHash, engine::Output, storage::Snapshot};

use super::{
    Failure, Fingerprint, Fired, Firing, NodePlan, Participant, PendingTimer, Shown, StepInput, StepReport,
    unreadable::Unreadable, v1_seed,
};
use crate::{
    base::layout::NodeChange,
    harness::{
        detectors::{abandoned_data::DataOwners, unreadable::Finding},
        handshake::Stage,
        node::{NodeHashes, NodeInput, NodePast, NodeStart, SimulatedNode},
        properties::Condition,
        record::Severity,
    },
    model_check::{
        hashing::{Digest, PinnedHash},
        trace::Outcome,
    },
};

/// The maximum number of timers, or of tasks that continue at once, in one step.
const MAX_CONTINUATIONS: u8 = 100;
/// The time by which a node's clock advances after a step that reads it, so that no two steps read the same time.
const TICK: Duration = Duration::from_nanos(1);
/// The time from a kill to the restart.
const DOWNTIME: Duration = Duration::from_millis(1);

pub(crate) struct RunningNode {
    plan: Rc<NodePlan>,
    /// The parameters of the node's next start: what it has stored until now, and the epoch of its last
    /// start.
    next_start: NodeStart,
    /// The node's `init` request, or `None` if it is not a member.
    init: Option<Arc<str>>,
    /// The running node, or `None` before its start and while it is down.
    node: Option<Box<dyn SimulatedNode>>,
    /// The parts of the handshake that the node has yet to answer.
    unanswered: Vec<Stage>,
    /// The time since the node's last start.
    now: Duration,
    /// The random seed of the node's last step, if that step's use of the clock and of random numbers was not observed.
    seed: PinnedHash,
    report: StepReport,
    unreadable: Option<Unreadable>,
    /// The data that the node could not deserialize in its last step.
    findings: Vec<Finding>,
    fired: Fired,
    changed_timers: Option<Vec<PendingTimer>>,
    data_owners: DataOwners,
    /// The warnings from the node's last step.
    warnings: Vec<String>,
}

/// The identifying hash and the random outcome with which a step begins.
#[derive(Clone, Copy)]
struct Beginning {
    name: Digest,
    outcome: Outcome,
}

impl RunningNode {
    pub(crate) fn new(plan: Rc<NodePlan>) -> Self {
        let next_start = NodeStart::first(plan.index.index());

        Self {
            init: plan.init.clone(),
            unreadable: Unreadable::new(&plan),
            findings: Vec::new(),
            fired: Fired::default(),
            changed_timers: None,
            data_owners: DataOwners::default(),
            warnings: Vec::new(),
            plan,
            next_start,
            node: None,
            unanswered: Vec::new(),
            now: Duration::ZERO,
            seed: PinnedHash::default(),
            report: StepReport::default(),
        }
    }

    fn handle(&mut self, beginning: Beginning, event: StepInput<'_>, output: &mut Output) -> io::Result<()> {
        match event {
            StepInput::Start => self.start(beginning)?,
            StepInput::Join(init) => {
                self.init = Some(Arc::clone(init));
                self.start(beginning)?;
            }
            StepInput::Change(change) => self.change(beginning, change)?,
            // A spare node does not join with a clock that has stood still.
            StepInput::Wait(time) if self.init.is_none() => self.now += time,
            _ => self.begin_step(beginning, event)?,
        }
        self.finish_step(beginning, event)?;
        self.take_output(output);

        self.warnings = self.data_owners.check(self.next_start.version, output);
        Ok(())
    }

    fn finish_step(&mut self, beginning: Beginning, event: StepInput<'_>) -> io::Result<()> {
        let Some(node) = self.node.as_deref_mut() else { return Ok(()) };

        match event {
            StepInput::Start | StepInput::Join(_) | StepInput::Change(_) => {}
            StepInput::Message(line) => node.give(self.now, &NodeInput::Message(Arc::clone(line)))?,
            StepInput::Timeout(_) => unreachable!("the calls of a node time out by its timers"),
            StepInput::Timers(firing) => self.report.timers_fired = fire_timers(node, &mut self.now, firing)?,
            StepInput::Wait(time) => wait(node, &mut self.now, time)?,
        }

        // What is due at the end of a wait was set for that time.
        let is_due = node.deadline().is_some_and(|deadline| deadline <= self.now);
        self.report.has_continued = is_due && !matches!(event, StepInput::Wait(_));
        continue_tasks(node, self.now)?;

        if node.is_observable() && beginning.outcome != Outcome::V1 {
            self.report.uses = node.step_uses();
            self.report.may_have_jitter = node.may_have_jitter();
            self.report.is_self_contained = node.is_step_self_contained();
        }
        self.report.may_know_clients = node.may_know_clients();

        if self.report.uses.rng {
            self.report.outcomes = self.plan.setup.bounds.outcomes;
        }
        if self.report.uses.clock {
            self.now += TICK;
        }
        Ok(())
    }

    fn begin_step(&mut self, Beginning { name, outcome }: Beginning, event: StepInput<'_>) -> io::Result<()> {
        let Some(node) = &mut self.node else { return Ok(()) };
        if node.is_observable() && outcome != Outcome::V1 {
            return node.begin_observed_step(name.bits(), outcome.0);
        }

        // Nothing tells whether it reads the clock or draws, so each step gets another time and another seed.
        let state = if outcome == Outcome::V1 { node.v1_state_hash() } else { None };
        self.seed = v1_seed(state.map_or(self.seed, PinnedHash), event);

        if let StepInput::Start = event {
            return Ok(());
        }
        self.now += TICK;
        node.begin_step(self.seed.0)
    }

    fn change(&mut self, beginning: Beginning, change: NodeChange) -> io::Result<()> {
        match change {
            NodeChange::Upgrade => self.next_start.version += 1,
            NodeChange::Downgrade => self.next_start.version -= 1,
            NodeChange::DiskLoss => self.next_start.stored = Snapshot::default(),
            NodeChange::Join => unreachable!("a node joins with its `init`"),
            NodeChange::Leave => {
                // Nothing of its past matters any more.
                *self = Self { init: None, ..Self::new(Rc::clone(&self.plan)) };
                return Ok(());
            }
        }
        self.start(beginning)
    }

    /// Starts the node, if it is a member. If it is already running, it is killed first.
    fn start(&mut self, beginning: Beginning) -> io::Result<()> {
        let plan = Rc::clone(&self.plan);
        let is_first = self.next_start.restarts == 0;
        if is_first && let Some(prefix) = &plan.setup.prefix {
            return self.resume(&prefix.nodes[plan.index.index()]);
        }

        let Some(init) = self.init.clone() else { return Ok(()) };

        // The wall clock goes on across a restart. A trace of version 1 needs it to stand still, since its messages can contain the time.
        if beginning.outcome != Outcome::V1 {
            let passed = if is_first { self.now } else { self.now + DOWNTIME };
            self.next_start.epoch += passed;
            self.next_start.started_at += passed;
        }

        let plan = Rc::clone(&self.plan);
        self.now = Duration::ZERO;

        self.node = None;
        self.node = Some((plan.setup.start_node)(self.next_start.clone())?);
        self.next_start.restarts += 1;
        self.unanswered = plan.stages(is_first);
        self.begin_step(beginning, StepInput::Start)?;

        let node = self.node.as_mut().expect("it has just started");
        if plan.is_time_frozen {
            node.freeze_time();
        }

        node.give(Duration::ZERO, &NodeInput::Message(init))?;
        plan.set_up().filter(|_| is_first).map_or(Ok(()), |set_up| node.give(Duration::ZERO, set_up))
    }

    fn take_output(&mut self, output: &mut Output) {
        if let Some(node) = &mut self.node {
            node.take_output(output);
        }
    }

    /// Starts the node, and replays the inputs that it had in a timed run. Its messages are discarded, since they are already
    /// known from that run.
    fn resume(&mut self, past: &NodePast) -> io::Result<()> {
        // The node may have been upgraded while it was down.
        let version = self.plan.version;
        self.next_start = NodeStart { version, restarts: past.start.restarts + 1, ..past.start.clone() };

        let mut node = (self.plan.setup.start_node)(past.start.clone())?;
        let mut output = Output::default();
        let mut jumped = past.jumped_while_down;
        for (now, input) in &past.inputs {
            node.give(*now, input)?;
            node.take_output(&mut output);
            self.data_owners.check(past.start.version, &mut output);
            self.next_start.stored.apply(&output.writes);

            match input {
                NodeInput::Epoch(epoch) => self.next_start.epoch = *epoch,
                NodeInput::Jump(length) => jumped += *length,
                _ => {}
            }
        }

        self.next_start.epoch += jumped;
        self.next_start.has_time_jumped |= !jumped.is_zero();
        self.now = past.now;
        self.node = (!past.is_down).then_some(node);
        Ok(())
    }

    /// Collects the data that the node could not deserialize in a step. Fails if that is a bug.
    fn watch(&mut self, event: StepInput<'_>, output: &Output) -> Result<(), Failure> {
        let Some(unreadable) = &mut self.unreadable else { return Ok(()) };

        match event {
            StepInput::Message(line) => unreadable.received(&self.plan, line),
            _ if self.node.is_some() => unreadable.started(&self.plan, self.next_start.version),
            _ => {}
        }
        unreadable.sent(&self.plan, output);
        self.findings = unreadable.findings(output);

        match self.findings.iter().position(|finding| finding.severity == Severity::Invalid) {
            Some(position) => Err(Failure::Unreadable(Box::new(self.findings.remove(position)))),
            None => Ok(()),
        }
    }

    /// Returns each pending timer's due time, its id, and the node's number of starts. Ids are unique only between two starts.
    fn timers_of_life(&self) -> Vec<(Duration, u64, u64)> {
        let timers = self.node.iter().flat_map(|node| node.pending_timers());
        timers.map(|(due, id)| (due, id, self.next_start.restarts.into())).collect()
    }

    /// Returns the node's pending timers, or `None` if they equal the `earlier` ones and no time has passed.
    fn timers_since(&self, earlier: &[(Duration, u64, u64)]) -> Option<Vec<PendingTimer>> {
        let timers = self.timers_of_life();
        let pending = |timer @ (due, ..): &(Duration, u64, u64)| PendingTimer {
            remaining: due.saturating_sub(self.now),
            earlier_position: earlier.iter().position(|other| other == timer),
        };

        (timers != earlier || !self.report.elapsed.is_zero()).then(|| timers.iter().map(pending).collect())
    }

    /// Whether a timer or a task is already due, so that any step would run it.
    fn is_busy(&self) -> bool {
        self.timer().is_some_and(|timer| timer.is_zero())
    }

    fn unix_time(&self) -> Duration {
        self.next_start.epoch + self.now
    }
}

impl Participant for RunningNode {
    fn step(
        &mut self,
        name: Digest,
        event: StepInput<'_>,
        outcome: Outcome,
        output: &mut Output,
    ) -> Result<(), Failure> {
        self.report = StepReport::default();
        output.clear();

        let before = self.unix_time();
        let timers_before = self.plan.setup.max_transit().map(|_| self.timers_of_life());
        self.plan.setup.handlers.reset(matches!(event, StepInput::Timers(_) | StepInput::Wait(_)));
        let handled = self.handle(Beginning { name, outcome }, event, output);
        self.fired = Fired::new(&self.plan.setup.handlers.take(), output);

        if let Err(error) = handled {
            self.node = None;
            return Err(Failure::Process(error));
        }
        self.report.elapsed = self.unix_time().saturating_sub(before);
        self.changed_timers = timers_before.and_then(|earlier| self.timers_since(&earlier));
        self.next_start.stored.apply(&output.writes);

        // Unreadable data is reported instead of the failure of `init` that it may have caused, since it says
        // more.
        self.watch(event, output).inspect_err(|_| output.failures.clear())?;

        for (dest, line) in output.messages() {
            if let Some(answered) = self.plan.check_message(dest, line)? {
                self.unanswered.retain(|stage| *stage != answered);
            }
        }
        Ok(())
    }

    fn report(&self) -> StepReport {
        self.report
    }

    fn findings(&self) -> &[Finding] {
        &self.findings
    }

    fn warnings(&self) -> &[String] {
        &self.warnings
    }

    fn fingerprint(&mut self) -> Option<Fingerprint> {
        let NodeStart { version, restarts, epoch, .. } = self.next_start;
        let clock = Digest::of((epoch, self.now));
        if self.init.is_none() {
            let identity = Digest::of((version, restarts));
            return Some(Fingerprint { identity, clock, is_exact: true, ..Fingerprint::default() });
        }

        let node = self.node.as_mut()?;
        let NodeHashes { state, runtime } = node.hashes(self.now)?;

        let own = self.plan.setup.fingerprint.as_ref().zip(node.state());
        let own = own.and_then(|(hash, state)| hash(state));
        let (state, is_exact) = match own.map_or(state, StateHash::Exact) {
            StateHash::Exact(hash) => (hash, true),
            StateHash::Shown(hash) => (hash, false),
            StateHash::Hidden => {
                self.report.hidden_version = Some(version);
                return None;
            }
        };

        let readable = Digest::of((state, runtime.storage));
        let view = Digest::of((readable, restarts, version, &self.init, self.unanswered.len()));
        let identity = Digest::of((view, runtime.pending));

        // A fingerprint or a `Hash` may leave out what follows from the waiting tasks, such as a lock.
        let view = (own.is_none() && node.is_state_shown() && !self.is_busy()).then_some(view);
        Some(Fingerprint { identity, clock, readable, view, is_exact })
    }

    fn awaited_replies(&self) -> Option<Vec<u64>> {
        self.node.as_ref().filter(|_| !self.is_busy())?.awaited_replies()
    }

    fn timer(&self) -> Option<Duration> {
        self.node.as_ref()?.deadline().map(|deadline| deadline.saturating_sub(self.now))
    }

    fn pending_timers(&self) -> Vec<Duration> {
        self.timers_of_life().iter().map(|(due, ..)| due.saturating_sub(self.now)).collect()
    }

    fn changed_timers(&self) -> Option<&[PendingTimer]> {
        self.changed_timers.as_deref()
    }

    fn unanswered(&self) -> Option<Stage> {
        self.unanswered.first().copied()
    }

    fn version(&self) -> Option<usize> {
        self.init.is_some().then_some(self.next_start.version)
    }

    fn condition(&self) -> Option<(Condition<'_>, &Snapshot)> {
        Some((Condition::of(self.node.as_deref()), &self.next_start.stored))
    }

    fn is_short_of_threads(&self) -> bool {
        self.node.as_ref().is_some_and(|node| node.is_short_of_threads())
    }

    fn show(&mut self) -> Shown {
        let Some(node) = &mut self.node else { return Shown::default() };

        // A program tells its status with its state.
        let state = node.debug_state().ok().flatten();
        Shown { state, status: node.status(), fired: self.fired.clone() }
    }
}

/// Advances a node's clock from timer to timer. Returns how many fired.
fn fire_timers(node: &mut dyn SimulatedNode, now: &mut Duration, firing: Firing) -> io::Result<u8> {
    let before = match firing {
        Firing::UntilEffect => node.debug_state()?,
        Firing::Exactly(0) => return Ok(0),
        Firing::Exactly(_) => None,
    };

    let mut fired = 0;
    while let Some(deadline) = node.deadline() {
        *now = deadline.max(*now);
        node.give(*now, &NodeInput::Time)?;
        continue_tasks(node, *now)?;
        fired += 1;

        let is_done = match firing {
            Firing::Exactly(count) => fired == count,
            // Without `Debug`, any timer may have had an effect.
            Firing::UntilEffect => node.output_len() > 0 || before.is_none() || node.debug_state()? != before,
        };
        if is_done || fired == MAX_CONTINUATIONS {
            break;
        }
    }
    Ok(fired)
}

/// Advances a node's clock by some time, and fires each timer on the way when it is due.
fn wait(node: &mut dyn SimulatedNode, now: &mut Duration, time: Duration) -> io::Result<()> {
    let end = now.saturating_add(time);

    // A node that is always busy has its deadline now. It goes on at the end.
    while let Some(deadline) = node.deadline().filter(|deadline| *now < *deadline && *deadline < end) {
        *now = deadline;
        continue_tasks(node, *now)?;
    }

    *now = end;
    Ok(())
}

/// Runs what is due without any time passing.
fn continue_tasks(node: &mut dyn SimulatedNode, now: Duration) -> io::Result<()> {
    for _ in 0..MAX_CONTINUATIONS {
        if node.deadline().is_none_or(|deadline| deadline > now) {
            break;
        }
        node.give(now, &NodeInput::Time)?;
    }
    Ok(())
}
