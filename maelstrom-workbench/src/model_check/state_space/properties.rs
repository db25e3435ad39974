//! Properties in the state space, and the table of their pasts.
//!
//! One that sees only the states of nodes is evaluated once for each combination of them, when a state is checked. One
//! that sees the whole cluster is evaluated within each transition, since what it remembers is part of the state after it.
//! Both see a node go down and start within the one transition of a kill.

use std::rc::Rc;

use maelstrom::storage::Snapshot;

use super::{Action, State, StateSpace};
use crate::{
    base::layout::NodeChange,
    harness::{
        properties::{Condition, Member, Memory, Moment, Monitor, NodeFault, PropertyViolation, Scene},
        record::RunRecord,
    },
    model_check::{
        Recording, Setup,
        hashing::{Digest, FastMap},
        ids::{Address, MessageId, NodeIndex, PastId},
        messages::Message,
        reductions::Refutation,
        violation::Defect,
    },
};

/// The table of what properties know besides the nodes. Without one that sees the whole cluster, only violations add to it.
pub(super) struct Pasts {
    pub(super) sees_cluster: bool,
    /// The first is that of the initial state.
    all: Vec<Past>,
    ids: FastMap<Digest, PastId>,
    /// The past after an evaluation, by all that the properties saw in it.
    after_evaluation: FastMap<Digest, PastId>,
}

#[derive(Clone, Default)]
struct Past {
    memories: Vec<Memory>,
    /// Requests and replies, in the order in which clients got the latter, which a history need not keep.
    events: Rc<[MessageId]>,
    /// The same as operations.
    run: Rc<RunRecord>,
    violation: Option<Defect>,
}

/// What has happened before an evaluation.
#[derive(Hash)]
enum Occasion {
    Start,
    Step,
    /// The node does not run the state that it has in the table.
    Fault(NodeFault),
}

impl Pasts {
    pub(super) fn new(setup: &Setup, monitor: &Monitor) -> Self {
        let memories = setup.prefix.as_ref().map(|prefix| prefix.memories.clone());
        let first =
            Past { memories: memories.unwrap_or_else(|| monitor.empty_memories()), ..Past::default() };

        Self {
            sees_cluster: monitor.sees_cluster(),
            ids: FastMap::from_iter([(first.digest(), PastId::default())]),
            all: vec![first],
            after_evaluation: FastMap::default(),
        }
    }

    #[inline]
    pub(super) fn violation(&self, id: PastId) -> Option<&Defect> {
        self.all[id.index()].violation.as_ref()
    }

    pub(super) fn len(&self) -> usize {
        self.all.len()
    }

    /// Forgets the pasts that a live run has added.
    pub(super) fn truncate(&mut self, len: usize) {
        for past in self.all.drain(len..) {
            self.ids.remove(&past.digest());
        }
    }

    fn intern(&mut self, past: Past) -> PastId {
        *self.ids.entry(past.digest()).or_insert_with(|| {
            self.all.push(past);
            PastId::new(self.all.len() - 1)
        })
    }
}

impl Past {
    fn digest(&self) -> Digest {
        Digest::of((&self.memories, &self.events, self.violation.as_ref().map(ToString::to_string)))
    }
}

impl StateSpace {
    pub(super) fn observe_start(&mut self, state: &mut State) {
        if self.pasts.sees_cluster || self.monitor.needs_every_state() {
            self.observe(state, &Occasion::Start, None);
        }
    }

    /// Shows a step of a node to the properties that see the whole cluster: without its replies to clients, and with them.
    #[inline]
    pub(super) fn observe_step(&mut self, state: &mut State) {
        if self.pasts.sees_cluster {
            self.observe(state, &Occasion::Step, None);
            self.observe_replies(state);
        }
    }

    /// Whether no property has to see the states before the end of a trace. One that has held sometimes still has to clear
    /// its memory.
    fn waits_for_end(&self, past: PastId) -> bool {
        self.reductions.defers_liveness
            && !self.is_live()
            && !self.monitor.needs_every_state()
            && !self.pasts.all[past.index()].memories.iter().any(Memory::is_used)
    }

    /// Returns a hash of what properties see of the nodes.
    fn nodes_as_seen(&self, state: &State) -> Digest {
        let seen = self.nodes.iter().zip(&state.nodes).map(|(table, local)| table.as_seen(*local));
        Digest::of_each(seen)
    }

    /// Shows them the operations that have ended.
    #[inline]
    pub(super) fn observe_replies(&mut self, state: &mut State) {
        if !self.pasts.sees_cluster {
            return;
        }

        let known = &self.pasts.all[state.past.index()].events;
        if let Some(events) = self.histories.events_after(state.history, known) {
            self.observe(state, &Occasion::Step, Some(events));
        }
    }

    /// Shows a node between its end and the step that starts it: after a change, or else after a kill. The state has the
    /// roster after that already.
    pub(super) fn observe_restart(&mut self, state: &mut State, node: NodeIndex, change: Option<NodeChange>) {
        let is_member = self.rosters.get(state.roster).is_member(node.index());
        if !is_member || !self.pasts.sees_cluster && !self.monitor.needs_every_state() {
            return;
        }

        let faults = match change {
            Some(change) => vec![NodeFault::Change(change, node.index())],
            None => vec![NodeFault::Kill(vec![node.index()]), NodeFault::Restart(vec![node.index()])],
        };
        for fault in faults {
            self.observe(state, &Occasion::Fault(fault), None);
        }
    }

    /// Checks the properties that see only the states of nodes, if there are no others.
    pub(super) fn check_invariants(&mut self, state: &State) -> Result<(), Defect> {
        let key = self.nodes_as_seen(state);
        // The ids of a live run are used again by the next one.
        let is_kept = !self.is_live();
        if is_kept && let Some(known) = self.evaluated.get(&key) {
            return known.clone();
        }

        let mut past = self.pasts.all[state.past.index()].clone();
        let result = self.evaluate(state, &mut past, None, |monitor, scene, memories| {
            monitor.observe(scene, memories, Moment::EndOfTrace)
        });
        if is_kept {
            self.evaluated.insert(key, result.clone());
        }
        result
    }

    pub(super) fn check_liveness(&mut self, state: &State) -> Result<(), Defect> {
        if !self.monitor.has_liveness() {
            return Ok(());
        }

        let is_cut_short = self.histories.is_scenario_cut_short(state.history, state.budget.is_disturbed);
        let mut past = self.pasts.all[state.past.index()].clone();
        let unjudged = self.evaluate(state, &mut past, None, |monitor, scene, memories| {
            monitor.check_liveness(scene, memories, is_cut_short)
        });

        if self.reductions.defers_liveness && !self.is_live() && self.monitor.has_liveness_with_memory() {
            self.refutation = Some(Refutation::LivenessRemembers);
            return Ok(());
        }

        if let Some(name) = unjudged?.filter(|_| self.missing_evidence.is_none()) {
            let reason = format!(
                "\"{name}\" was not judged where an error cuts a scenario short: let the scenario retry or ignore the error. \
                 The property does not hold"
            );
            self.missing_evidence = Some(reason.into());
        }
        Ok(())
    }

    /// Returns the warnings about properties that had nothing to check in any state so far.
    pub(crate) fn hollow_warnings(&self) -> Vec<String> {
        let is_traffic = |message: &Message| !message.src.is_client() && !message.dest.is_client();
        let quiet = self.setup.test.config.quiet_time();
        let of_traffic =
            quiet.into_iter().flat_map(|quiet| quiet.warnings(self.messages.iter().any(is_traffic)));

        self.monitor.hollow_warnings().chain(of_traffic).collect()
    }

    /// Names the step of a violation that is in no trace, as those of a recovery are: a delivery, or a timer.
    pub(super) fn with_step(&self, defect: Defect, step: Action) -> Defect {
        let Defect::Property(violation) = &defect else { return defect };

        let step = match (self.label_of(step), step) {
            (Some(label), Action::TimeOut(_)) => format!("`{}` to {} timed out", label.kind, label.dest),
            (Some(label), _) => format!("{} handled `{}` from {}", label.dest, label.kind, label.src),
            (None, Action::Timer(node)) => format!("a timer of {}", self.messages.name(Address::Node(node))),
            (None, _) => return defect,
        };
        violation.in_step(step).into()
    }

    /// Evaluates all properties, with these `events` if there are new ones, and gives the state its past after that.
    fn observe(&mut self, state: &mut State, occasion: &Occasion, events: Option<Vec<MessageId>>) {
        let waits_for_end = self.waits_for_end(state.past);
        if waits_for_end && events.is_none() || self.pasts.violation(state.past).is_some() {
            return;
        }

        let nodes = (!waits_for_end).then(|| self.nodes_as_seen(state));
        let key = Digest::of((state.past, nodes, state.roster, occasion, &events));
        let is_kept = !self.is_live();
        if is_kept && let Some(known) = self.pasts.after_evaluation.get(&key) {
            state.past = *known;
            return;
        }

        let mut past = self.pasts.all[state.past.index()].clone();
        if let Some(events) = events {
            let run = Recording::of_events(self, &events).into_run();
            past.run = Rc::new(RunRecord { journal: Vec::new(), ..run });
            past.events = events.into();
        }

        let setup = Rc::clone(&self.setup);
        let (moment, fault) = match occasion {
            Occasion::Start => (Moment::Start, None),
            Occasion::Step => (Moment::EndOfTrace, None),
            Occasion::Fault(fault) => (Moment::Fault(fault, setup.nodes()), Some(fault)),
        };
        if !waits_for_end {
            let result = self.evaluate(state, &mut past, fault, |monitor, scene, memories| {
                monitor.observe(scene, memories, moment)
            });
            past.violation = result.err();
        }

        state.past = self.pasts.intern(past);
        if is_kept {
            self.pasts.after_evaluation.insert(key, state.past);
        }
    }

    /// Calls `check` with the scene of a state, in which a fault may have just hit a node.
    fn evaluate<T>(
        &mut self,
        state: &State,
        past: &mut Past,
        fault: Option<&NodeFault>,
        check: impl FnOnce(&mut Monitor, &Scene<'_>, &mut [Memory]) -> Result<T, PropertyViolation>,
    ) -> Result<T, Defect> {
        let roster = self.rosters.get(state.roster);
        let empty = Snapshot::default();
        let mut members = Vec::new();

        for (node, table) in self.nodes.iter_mut().enumerate().filter(|(node, _)| roster.is_member(*node)) {
            let participant = table.participant(state.nodes[node], &self.messages);
            let (condition, storage) = participant.condition().expect("it is a node");

            let (condition, storage) = match fault {
                Some(NodeFault::Kill(hit)) if hit.contains(&node) => (Condition::Down, storage),
                Some(NodeFault::Restart(hit)) if hit.contains(&node) => (Condition::Starting, storage),
                Some(NodeFault::Change(change, hit)) if *hit == node => {
                    (Condition::Starting, if *change == NodeChange::DiskLoss { &empty } else { storage })
                }
                _ => (condition, storage),
            };
            let name = &self.setup.nodes()[node];
            members.push(Member { name, version: roster.version(node), condition, storage });
        }

        let prefix = self.setup.prefix.iter().map(|prefix| &prefix.run);
        let runs: Vec<&RunRecord> = prefix.chain([&*past.run]).collect();
        let scene = Scene { members: &members, time: None, runs: &runs };
        Ok(check(&mut self.monitor, &scene, &mut past.memories)?)
    }
}
