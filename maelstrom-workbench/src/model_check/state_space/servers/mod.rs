//! The servers of a cluster, which are its nodes and the services: their local steps, and the [`rosters`].

mod rosters;

use std::{collections::BTreeMap, mem, rc::Rc, time::Duration};

use maelstrom_check::__private::CompactCollect;

use self::rosters::Rosters;
use super::State;
use crate::{
    base::layout::NodeChange,
    harness::{
        detectors::unseen_errors::UnseenErrors, handshake::Stage, properties::Member, record::Severity,
    },
    model_check::{
        hashing::Digest,
        ids::{Address, LocalStateId, MessageId, NodeIndex},
        local_steps::{Cause, Input, LocalState, LocalStep, LocalSteps, Merging, Noticed, Observed},
        messages::Messages,
        participant::{NodePlan, RunningNode, RunningServices, Shown, init_of},
        setup::{MAX_RUNNING, Setup},
        violation::Defect,
    },
};

/// The tables of nodes and services, which execute their code.
pub(in crate::model_check) struct Servers {
    setup: Rc<Setup>,
    pub(crate) merging: Merging,
    pub(crate) nodes: Vec<LocalSteps>,
    services: LocalSteps,
    pub(crate) rosters: Rosters,
}

impl Servers {
    pub(super) fn new(setup: Rc<Setup>, merging: Merging, is_time_frozen: bool) -> Self {
        let senders = Rc::default();
        let mut nodes = Vec::new();

        for node in (0..setup.nodes().len()).map(NodeIndex::new) {
            let plan = Rc::new(NodePlan::new(Rc::clone(&setup), node, Rc::clone(&senders), is_time_frozen));
            nodes.push(node_table(plan, merging, setup.max_running));
        }

        let services = services_table(Rc::clone(&setup));
        let rosters = Rosters::new(setup.roster(), setup.bounds, &setup.test.declared_faults);
        Self { setup, merging, nodes, services, rosters }
    }

    #[inline]
    pub(crate) fn node_indices(&self) -> impl Iterator<Item = NodeIndex> + use<> {
        (0..self.nodes.len()).map(NodeIndex::new)
    }

    /// Moves a server on by one step. Returns the step, and whether it has changed the server's state.
    #[inline]
    pub(super) fn step(
        &mut self,
        state: &mut State,
        server: Address,
        input: Input,
        messages: &mut Messages,
    ) -> (LocalStep, bool) {
        let (table, local) = match server {
            Address::Node(node) => (&mut self.nodes[node.index()], &mut state.nodes[node.index()]),
            Address::Services => (&mut self.services, &mut state.services),
            Address::Client(_) => unreachable!("the states of clients are part of the history"),
        };

        let step = table.step(*local, input, messages);
        let has_changed = step.to != *local;
        *local = step.to;
        (step, has_changed)
    }

    /// Returns the messages that a server sends in one of its steps.
    #[inline]
    pub(super) fn sent(&self, server: Address, step: LocalStep) -> &[MessageId] {
        match server {
            Address::Node(node) => self.nodes[node.index()].sent(step),
            Address::Services => self.services.sent(step),
            Address::Client(_) => unreachable!("the steps of clients are part of the history"),
        }
    }

    /// Returns the step that a node would make with the first outcome of a cause.
    #[inline]
    pub(super) fn peek_step(
        &mut self,
        state: &State,
        node: NodeIndex,
        cause: Cause,
        messages: &mut Messages,
    ) -> LocalStep {
        self.nodes[node.index()].step(state.nodes[node.index()], Input::of(cause), messages)
    }

    /// Returns the number of outcomes of each node's first start.
    pub(super) fn start_outcome_counts(&mut self, messages: &mut Messages) -> Vec<u16> {
        let start = Input::of(Cause::Start);
        let tables = self.nodes.iter_mut();
        tables.map(|table| table.step(LocalStateId::NOT_STARTED, start, messages).outcomes).collect()
    }

    /// Returns the cause of the step in which a node follows a change of the roster.
    pub(super) fn cause_after_change(
        &self,
        state: &State,
        change: NodeChange,
        node: NodeIndex,
        messages: &mut Messages,
    ) -> Cause {
        if change != NodeChange::Join {
            return Cause::Change(change);
        }

        let init = init_of(node, self.setup.nodes(), self.rosters.get(state.roster));
        Cause::Join(messages.intern_init(&init))
    }

    pub(super) fn begin_uncached_run(&mut self) {
        self.nodes.iter_mut().for_each(LocalSteps::begin_uncached_run);
        self.services.begin_uncached_run();
    }

    pub(super) fn end_uncached_run(&mut self) {
        self.nodes.iter_mut().for_each(LocalSteps::end_uncached_run);
        self.services.end_uncached_run();
    }

    #[inline]
    pub(super) fn is_uncached(&self) -> bool {
        self.services.is_uncached()
    }
}

/// The nodes in one state.
impl Servers {
    #[inline]
    pub(super) fn local(&self, state: &State, node: NodeIndex) -> &LocalState {
        self.nodes[node.index()].state(state.nodes[node.index()])
    }

    #[inline]
    pub(super) fn is_member(&self, state: &State, node: NodeIndex) -> bool {
        self.rosters.get(state.roster).is_member(node.index())
    }

    /// Whether clients talk to a node in this state.
    pub(super) fn has_clients(&self, state: &State, node: NodeIndex) -> bool {
        self.rosters.get(state.roster).has_clients(node.index())
    }

    /// Returns the time until a node's next timer fires, by its own clock.
    #[inline]
    pub(super) fn timer(&self, state: &State, node: NodeIndex) -> Option<Duration> {
        self.local(state, node).timer
    }

    /// Returns the times until the timers and the sleeps of a node are due.
    pub(super) fn pending_timers(
        &mut self,
        state: &State,
        node: NodeIndex,
        messages: &Messages,
    ) -> Vec<Duration> {
        self.nodes[node.index()].participant(state.nodes[node.index()], messages).pending_timers()
    }

    /// Returns a node that has yet to answer a part of its handshake.
    #[inline]
    pub(super) fn starting_node(&self, state: &State) -> Option<(NodeIndex, Stage)> {
        let mut nodes = self.node_indices().zip(self.nodes.iter().zip(&state.nodes));
        nodes.find_map(|(node, (table, local))| Some((node, table.state(*local).unanswered?)))
    }

    pub(super) fn check_nodes(&self, state: &State) -> Result<(), Defect> {
        for ((table, local), name) in self.nodes.iter().zip(&state.nodes).zip(self.setup.nodes()) {
            if let Some(failure) = &table.state(*local).failure {
                return Err(Defect::Participant(Rc::clone(failure), Some(name.clone())));
            }
        }
        Ok(())
    }

    /// Whether a message is known to leave a node as it is, and to cause no other.
    #[inline]
    pub(super) fn is_known_no_op(&self, state: &State, node: NodeIndex, message: MessageId) -> bool {
        self.nodes[node.index()].is_known_no_op(state.nodes[node.index()], Cause::Message(message))
    }

    /// Whether a message changes nothing at a node, and causes at most a reply.
    #[inline]
    pub(super) fn is_inert(
        &mut self,
        state: &State,
        node: NodeIndex,
        message: MessageId,
        messages: &mut Messages,
    ) -> bool {
        self.nodes[node.index()].is_inert(state.nodes[node.index()], message, messages)
    }

    pub(crate) fn show(&mut self, state: &State, node: NodeIndex, messages: &Messages) -> Shown {
        self.nodes[node.index()].participant(state.nodes[node.index()], messages).show()
    }

    /// Returns the members as properties see them.
    pub(super) fn members(
        &mut self,
        state: &State,
        messages: &Messages,
    ) -> impl Iterator<Item = (usize, Member<'_>)> {
        let roster = self.rosters.get(state.roster);
        let names = self.setup.nodes();
        let tables = self.nodes.iter_mut().enumerate().filter(|(node, _)| roster.is_member(*node));

        tables.map(move |(node, table)| {
            let participant = table.participant(state.nodes[node], messages);
            let (condition, storage) = participant.condition().expect("it is a node");
            (node, Member { name: &names[node], version: roster.version(node), condition, storage })
        })
    }

    /// Returns a hash of what properties see of the nodes.
    pub(super) fn nodes_as_seen(&self, state: &State) -> Digest {
        let seen = self.nodes.iter().zip(&state.nodes).map(|(table, local)| table.as_seen(*local));
        Digest::of_each(seen)
    }

    /// Returns a hash of the fields and the storage of each node that has a fingerprint.
    pub(super) fn hash_fields(&mut self, state: &State, messages: &Messages) -> Vec<Option<Digest>> {
        let nodes = self.nodes.iter_mut().zip(&state.nodes);
        let fingerprints = nodes.map(|(table, local)| table.participant(*local, messages).fingerprint());
        fingerprints.map(|fingerprint| fingerprint.map(|it| it.readable)).collect()
    }
}

/// What all steps so far have shown, and the tests of the tables themselves.
impl Servers {
    /// Returns the number of steps that nodes and services have executed: the work so far, on any machine.
    pub(crate) fn executed_steps(&self) -> usize {
        self.nodes.iter().chain([&self.services]).map(|table| table.observed.steps).sum()
    }

    /// Whether the predicate `what` holds for the observations of any node.
    pub(crate) fn has_observed(&self, what: impl Fn(&Observed) -> bool) -> bool {
        self.nodes.iter().any(|table| what(&table.observed))
    }

    /// Whether states were merged regardless of their time, although a node reads its clock.
    pub(crate) fn needs_clocks(&self) -> bool {
        self.merging == Merging::IgnoringClocks && self.has_observed(|node| node.has_read_clock)
    }

    /// Whether a node has diverged although no states were merged.
    pub(super) fn is_nondeterministic(&self) -> bool {
        self.merging == Merging::Never && self.has_observed(|node| node.has_diverged)
    }

    /// Whether a node could restart in any state so far.
    pub(crate) fn has_restarts(&self) -> bool {
        let restarts = [NodeChange::Upgrade, NodeChange::Downgrade, NodeChange::DiskLoss];
        self.setup.bounds.kills > 0 || restarts.iter().any(|change| self.rosters.was_possible(*change))
    }

    /// Removes and returns the warnings about data that nodes could not deserialize, and about their other errors. Those that
    /// only explain a failure are returned only if `has_failed`.
    pub(crate) fn take_warnings(&mut self, has_failed: bool) -> Vec<String> {
        let findings: BTreeMap<_, _> =
            self.nodes.iter_mut().flat_map(|table| mem::take(&mut table.findings)).compact_collect();

        let shown =
            findings.into_values().filter(|finding| has_failed || finding.severity == Severity::Warning);
        let mut warnings: Vec<String> =
            shown.map(|finding| finding.to_string().replace('\n', "; ")).collect();

        let mut unseen = UnseenErrors::default();
        self.nodes.iter_mut().for_each(|table| unseen.merge(mem::take(&mut table.unseen)));
        if has_failed {
            warnings.extend(unseen.warnings().map(|warning| warning.text));
        }
        warnings
    }

    /// See [`Noticed::warnings`].
    pub(crate) fn noticed_warnings(&self, is_complete: bool) -> Vec<String> {
        Noticed::warnings(self.nodes.iter().map(|table| &table.noticed), is_complete)
    }

    /// Repeats the inputs of each node's newest state, to see whether it diverges.
    pub(crate) fn repeat_last_paths(&mut self, messages: &Messages) {
        self.nodes.iter_mut().for_each(|table| table.repeat_last_path(messages));
    }
}

fn node_table(plan: Rc<NodePlan>, merging: Merging, max_running: usize) -> LocalSteps {
    LocalSteps::new(Box::new(move || Box::new(RunningNode::new(Rc::clone(&plan)))), merging, max_running)
}

fn services_table(setup: Rc<Setup>) -> LocalSteps {
    LocalSteps::new(
        Box::new(move || Box::new(RunningServices::new(&setup))),
        Merging::IgnoringClocks,
        MAX_RUNNING,
    )
}
