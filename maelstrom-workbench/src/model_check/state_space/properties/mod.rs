//! Properties in the state space, and the table of their [`pasts`].
//!
//! One that sees only the states of nodes is evaluated once for each combination of them, when a state is checked. One
//! that sees the whole cluster is evaluated within each transition, since what it remembers is part of the state after it.
//! Both see a node go down and start within the one transition of a kill.

mod pasts;

use std::{rc::Rc, sync::Arc};

use maelstrom::storage::Snapshot;

use self::pasts::{Past, Pasts};
use super::{Clients, Servers, State};
use crate::{
    base::layout::NodeChange,
    harness::{
        properties::{ClusterSnapshot, Condition, Memory, Moment, Monitor, NodeFault, PropertyViolation},
        record::Run,
    },
    model_check::{
        Setup, TraceRecording,
        hashing::{Digest, FastMap},
        ids::{MessageId, NodeIndex, PastId},
        messages::Messages,
        violation::Defect,
    },
};

/// The properties of a test, with what they remember and the results of their evaluations.
pub(in crate::model_check) struct Properties {
    setup: Rc<Setup>,
    pub(crate) monitor: Monitor,
    sees_cluster: bool,
    /// Whether liveness properties see only the ends of traces.
    defers_liveness: bool,
    pub(super) pasts: Pasts,
    /// A cache of the past after an evaluation, keyed by a hash of all that the properties saw in it.
    after_evaluation: FastMap<Digest, PastId>,
    /// A cache of the properties' result, keyed by a hash of the states of all nodes.
    evaluated: FastMap<Digest, Result<(), Defect>>,
}

/// The result of the liveness properties at the end of a trace, short of a violation.
pub(super) enum Liveness {
    Holds,
    /// The property with this name does not hold, but an error has cut a scenario short.
    Unjudged(Arc<str>),
    /// A liveness property has turned out to remember earlier states, so it was wrong to evaluate it only at the end.
    NeedsEveryState,
}

/// What has happened before an evaluation.
#[derive(Hash)]
enum Occasion {
    Start,
    Step,
    /// The shared clock has advanced by a part of a jump. Only assumptions see this state.
    WithinJump,
    /// A fault has hit a node, which is down or starting rather than in the state that the table has for it.
    Fault(NodeFault),
}

impl Properties {
    pub(super) fn new(setup: Rc<Setup>, defers_liveness: bool) -> Self {
        let monitor = Monitor::new(&setup.properties);
        let memories = match &setup.prefix {
            Some(prefix) => prefix.memories.clone(),
            None => monitor.empty_memories(),
        };

        Self {
            setup,
            sees_cluster: monitor.sees_cluster(),
            monitor,
            defers_liveness,
            pasts: Pasts::new(memories),
            after_evaluation: FastMap::default(),
            evaluated: FastMap::default(),
        }
    }

    pub(super) fn observe_start(&mut self, state: &mut State, servers: &mut Servers, messages: &Messages) {
        if self.sees_cluster || self.monitor.needs_every_state() {
            self.observe(state, &Occasion::Start, None, servers, messages);
        }
    }

    /// Evaluates the properties that see the whole cluster after a node's step: first without the step's replies to clients, and
    /// then with them.
    #[inline]
    pub(super) fn observe_step(
        &mut self,
        state: &mut State,
        servers: &mut Servers,
        clients: &Clients,
        messages: &Messages,
    ) {
        if self.sees_cluster {
            self.observe(state, &Occasion::Step, None, servers, messages);
            self.observe_replies(state, servers, clients, messages);
        }
    }

    /// Evaluates the assumptions in a state within a [jump](super::jumps) of the shared clock.
    pub(super) fn observe_assumptions(
        &mut self,
        state: &mut State,
        servers: &mut Servers,
        messages: &Messages,
    ) {
        self.observe(state, &Occasion::WithinJump, None, servers, messages);
    }

    /// Evaluates the properties that see the whole cluster, if further operations have ended.
    #[inline]
    pub(super) fn observe_replies(
        &mut self,
        state: &mut State,
        servers: &mut Servers,
        clients: &Clients,
        messages: &Messages,
    ) {
        if !self.sees_cluster {
            return;
        }

        let known = &self.pasts.get(state.past).events;
        if let Some(events) = clients.histories.events_after(state.history, known) {
            self.observe(state, &Occasion::Step, Some(events), servers, messages);
        }
    }

    /// Evaluates the properties between a node's stop and its restart, after `change`, or after a kill if that is `None`. The
    /// state already has the new roster.
    pub(super) fn observe_restart(
        &mut self,
        state: &mut State,
        node: NodeIndex,
        change: Option<NodeChange>,
        servers: &mut Servers,
        messages: &Messages,
    ) {
        if !servers.is_member(state, node) || !self.sees_cluster && !self.monitor.needs_every_state() {
            return;
        }

        let faults = match change {
            Some(change) => vec![NodeFault::Change(change, node.index())],
            None => vec![NodeFault::Kill(vec![node.index()]), NodeFault::Restart(vec![node.index()])],
        };
        for fault in faults {
            self.observe(state, &Occasion::Fault(fault), None, servers, messages);
        }
    }

    /// Returns the assumption that has ended the trace to this state, if one has.
    #[inline]
    pub(crate) fn broken_assumption(&self, state: &State) -> Option<&Arc<str>> {
        self.pasts.get(state.past).broken_assumption.as_ref()
    }

    /// Checks the properties that have to hold in every state.
    #[inline]
    pub(super) fn check_safety(
        &mut self,
        state: &State,
        servers: &mut Servers,
        messages: &Messages,
    ) -> Result<(), Defect> {
        if let Some(defect) = &self.pasts.get(state.past).violation {
            return Err(defect.clone());
        }
        if !self.sees_cluster && self.monitor.needs_every_state() {
            self.check_invariants(state, servers, messages)?;
        }
        Ok(())
    }

    pub(super) fn check_liveness(
        &mut self,
        state: &State,
        servers: &mut Servers,
        clients: &Clients,
        messages: &Messages,
    ) -> Result<Liveness, Defect> {
        if !self.monitor.has_liveness() {
            return Ok(Liveness::Holds);
        }

        let is_cut_short = clients.histories.is_scenario_cut_short(state.history, state.budget.is_disturbed);
        let mut past = self.pasts.get(state.past).clone();
        let unjudged =
            self.evaluate(state, &mut past, None, servers, messages, |monitor, snapshot, memories| {
                monitor.check_liveness(snapshot, memories, is_cut_short)
            });

        if self.defers_liveness && !servers.is_uncached() && self.monitor.has_liveness_with_memory() {
            return Ok(Liveness::NeedsEveryState);
        }
        Ok(unjudged?.map_or(Liveness::Holds, Liveness::Unjudged))
    }

    /// Returns the warnings about properties that had nothing to check in any state so far.
    pub(crate) fn hollow_warnings(&self, messages: &Messages) -> Vec<String> {
        let mut warnings: Vec<String> = self.monitor.hollow_warnings().collect();

        if let Some(quiet) = self.setup.test.config.quiet_time() {
            let has_traffic =
                messages.iter().any(|message| !message.src.is_client() && !message.dest.is_client());
            warnings.extend(quiet.warnings(has_traffic));
        }
        warnings
    }

    /// Checks the properties that see only the states of nodes, if there are no others.
    fn check_invariants(
        &mut self,
        state: &State,
        servers: &mut Servers,
        messages: &Messages,
    ) -> Result<(), Defect> {
        let key = servers.nodes_as_seen(state);
        // The ids of an uncached run are used again by the next one.
        let is_kept = !servers.is_uncached();
        if is_kept && let Some(known) = self.evaluated.get(&key) {
            return known.clone();
        }

        let mut past = self.pasts.get(state.past).clone();
        let result =
            self.evaluate(state, &mut past, None, servers, messages, |monitor, snapshot, memories| {
                monitor.observe(snapshot, memories, Moment::EndOfTrace)
            });
        if is_kept {
            self.evaluated.insert(key, result.clone());
        }
        result
    }

    /// Whether evaluating the properties can be deferred to the end of the trace. It can't while a property's memory is in use: a
    /// `sometimes` property that has held still has to clear it.
    fn waits_for_end(&self, past: PastId, servers: &Servers) -> bool {
        self.defers_liveness
            && !servers.is_uncached()
            && !self.monitor.needs_every_state()
            && !self.pasts.get(past).memories.iter().any(Memory::is_used)
    }

    /// Evaluates all properties, with the client `events` if there are new ones, and stores their resulting memory in
    /// `state.past`.
    fn observe(
        &mut self,
        state: &mut State,
        occasion: &Occasion,
        events: Option<Vec<MessageId>>,
        servers: &mut Servers,
        messages: &Messages,
    ) {
        let waits_for_end = self.waits_for_end(state.past, servers);
        let has_ended =
            self.pasts.get(state.past).violation.is_some() || self.broken_assumption(state).is_some();
        if waits_for_end && events.is_none() || has_ended {
            return;
        }

        let nodes = (!waits_for_end).then(|| servers.nodes_as_seen(state));
        let key = Digest::of((state.past, nodes, state.roster, occasion, &events));
        let is_kept = !servers.is_uncached();
        if is_kept && let Some(known) = self.after_evaluation.get(&key) {
            state.past = *known;
            return;
        }

        let mut past = self.pasts.get(state.past).clone();
        if let Some(events) = events {
            let run = TraceRecording::from_events(&self.setup, messages, &events).into_run();
            past.run = Rc::new(Run { journal: Vec::new(), ..run });
            past.events = events.into();
        }

        let setup = Rc::clone(&self.setup);
        let (moment, fault) = match occasion {
            Occasion::Start => (Moment::Start, None),
            Occasion::Step | Occasion::WithinJump => (Moment::EndOfTrace, None),
            Occasion::Fault(fault) => (Moment::Fault(fault, setup.nodes()), Some(fault)),
        };
        if !waits_for_end {
            let result =
                self.evaluate(state, &mut past, fault, servers, messages, |monitor, snapshot, memories| {
                    match occasion {
                        Occasion::WithinJump => monitor.observe_assumptions(snapshot, memories),
                        _ => monitor.observe(snapshot, memories, moment),
                    }
                });
            match result {
                Err(Defect::Property(violation)) if violation.assumption().is_some() => {
                    past.broken_assumption = violation.assumption().cloned();
                }
                result => past.violation = result.err(),
            }
        }

        state.past = self.pasts.intern(past);
        if is_kept {
            self.after_evaluation.insert(key, state.past);
        }
    }

    /// Calls `check` with the snapshot of a state, in which a fault may have just hit a node.
    fn evaluate<T>(
        &mut self,
        state: &State,
        past: &mut Past,
        fault: Option<&NodeFault>,
        servers: &mut Servers,
        messages: &Messages,
        check: impl FnOnce(&mut Monitor, &ClusterSnapshot<'_>, &mut [Memory]) -> Result<T, PropertyViolation>,
    ) -> Result<T, Defect> {
        let empty = Snapshot::default();
        let mut members = Vec::new();

        for (node, mut member) in servers.members(state, messages) {
            match fault {
                Some(NodeFault::Kill(hit)) if hit.contains(&node) => member.condition = Condition::Down,
                Some(NodeFault::Restart(hit)) if hit.contains(&node) => {
                    member.condition = Condition::Starting;
                }
                Some(NodeFault::Change(change, hit)) if *hit == node => {
                    member.condition = Condition::Starting;
                    if *change == NodeChange::DiskLoss {
                        member.storage = &empty;
                    }
                }
                _ => {}
            }
            members.push(member);
        }

        let prefix = self.setup.prefix.iter().map(|prefix| &prefix.run);
        let runs: Vec<&Run> = prefix.chain([&*past.run]).collect();
        let snapshot = ClusterSnapshot { members: &members, time: None, runs: &runs };
        Ok(check(&mut self.monitor, &snapshot, &mut past.memories)?)
    }
}
