//! The state space of a cluster. A [`State`] is only a few ids, which refer to the tables of these parts:
//!
//! | part | owns |
//! | --- | --- |
//! | [`Rules`] | how the nodes start, and how their clocks relate |
//! | [`Messages`] | the table of all messages |
//! | [`Servers`] | the states and steps of nodes and services, and which nodes are members |
//! | [`Network`] | the order of messages in flight, the stranded ones, and the traffic of the last transition |
//! | [`Clients`] | scripts, histories, and the requests that clients can choose |
//! | [`Properties`] | the test's properties, what they remember, and their results |
//! | [`Delays`] | the messages that timers have to wait for, if delays are bounded |
//! | [`Verdicts`] | the verdicts on histories, and the evidence of the search |
//! | [`Recovery`] | what follows the last step of a trace, and the results of earlier recoveries |
//! | [`Pruning`] | the reductions and the limits, and whether one of them has ended the search |
//!
//! No part knows [`StateSpace`], so a method's parameters show which other parts it needs. Plain data is read and
//! written directly, and a field is private if its part keeps an invariant for it. The parts share only the [`Setup`],
//! which never changes.
//!
//! [`StateSpace`] coordinates them. This file has its initial state and its walks, [`actions`] what is possible in a
//! state, [`transitions`] the state after each action, and [`checks`] what has to hold there. [`steps`] turns choices
//! into the [`events`] of a trace, and back. Like a search, a [`fair_run`] drives the whole space: through a warm-up
//! or a recovery.

mod actions;
mod checks;
mod clients;
mod delays;
mod events;
mod fair_run;
mod jumps;
mod network;
mod properties;
pub(super) mod pruning;
mod recovery;
mod rules;
mod servers;
mod steps;
mod transitions;
mod unanswered;
mod verdicts;

use std::{rc::Rc, time::Duration};

use self::{
    clients::Clients,
    delays::Delays,
    fair_run::FairRun,
    network::{Network, remove_undeliverable},
    properties::Properties,
    pruning::Pruning,
    recovery::Recovery,
    rules::Rules,
    servers::Servers,
    verdicts::Verdicts,
};
pub(crate) use self::{clients::RequestError, steps::ImpossibleStep};
pub(super) use self::{fair_run::RecoveryLog, pruning::Limits};
use super::{
    ids::{
        Address, ClientIndex, DelaysId, HistoryId, LocalStateId, MessageId, NodeIndex, PastId, RosterId,
        StrandedId,
    },
    local_steps::{Cause, Input, Merging},
    messages::{Endpoint, Messages},
    reductions::{Reductions, Refutation},
    scripts::Scripts,
    setup::Setup,
    state::{Action, Choice, State},
    trace::WarmUp,
    violation::Violation,
};
use crate::harness::services::Services;

/// The minimum number of clients for a user's requests, and so the number of such requests that can be open at once.
const UNSCRIPTED_CLIENTS: usize = 20;

/// The tables to which the ids in a [`State`] refer. They grow as transitions are taken.
pub(crate) struct StateSpace {
    pub(super) setup: Rc<Setup>,
    pub(super) rules: Rules,
    pub(super) messages: Messages,
    pub(super) servers: Servers,
    pub(super) network: Network,
    pub(super) clients: Clients,
    pub(super) properties: Properties,
    pub(super) verdicts: Verdicts,
    pub(super) recovery: Recovery,
    pub(super) pruning: Pruning,
    /// The requests and replies of the test's setup, in the last warm-up.
    pub(super) setup_events: Vec<MessageId>,
    delays: Option<Delays>,
    /// Whether a transition is under way in which synchronized clocks advance one after the other.
    are_clocks_advancing: bool,
    /// Whether a transition with bounded delays is under way. That is never so in a fair run, which needs no bound.
    are_delays_followed: bool,
    /// Whether the current transition leaves a copy of its message in flight.
    is_duplicating: bool,
    /// The time that remains after the current step within a [jump](jumps) of the shared clock.
    rest_of_jump: Duration,
}

/// A path from the initial state to a violation.
pub(super) struct Counterexample {
    pub(super) choices: Vec<Choice>,
    pub(super) violation: Violation,
}

impl StateSpace {
    /// Returns a space that has no [scripts](Self::load_scripts) yet.
    pub(super) fn for_search(
        setup: Rc<Setup>,
        merging: Merging,
        reductions: Reductions,
        limits: Limits,
    ) -> Self {
        let delays = setup.max_transit().map(Delays::new);
        let reductions = if delays.is_some() { reductions.with_bounded_delays() } else { reductions };

        Self { delays, ..Self::new(setup, merging, reductions, limits, 0) }
    }

    /// Returns a space for a replay or the step debugger, with spare clients for requests. No states of nodes
    /// are merged, since those that look equal may differ.
    pub(crate) fn for_stepping(setup: Setup) -> Self {
        let setup = Rc::new(setup);
        let mut space = Self::new(
            Rc::clone(&setup),
            Merging::Never,
            Reductions::default(),
            Limits::default(),
            UNSCRIPTED_CLIENTS,
        );

        space.load_scripts(&setup.scripts[0]);
        space
    }

    fn new(
        setup: Rc<Setup>,
        merging: Merging,
        mut reductions: Reductions,
        limits: Limits,
        min_spare_clients: usize,
    ) -> Self {
        let properties = Properties::new(Rc::clone(&setup), reductions.defers_liveness);
        let recovery = Recovery::new(&setup, properties.monitor.has_liveness());

        // Time passes in a recovery, so it can't be frozen if every trace ends with one. It also passes in a setup.
        reductions.freezes_time &= !recovery.has_end_checks && setup.warm_up_script.is_none();

        let clients = Clients::new(Rc::clone(&setup), min_spare_clients);
        let mut messages =
            Messages::new(endpoints(&setup, clients.max_count()), setup.test.config.layout.reads.clone());
        let network = Network::new(&setup, &mut messages);
        let servers = Servers::new(Rc::clone(&setup), merging, reductions.freezes_time);

        Self {
            rules: Rules::new(&setup),
            setup,
            messages,
            servers,
            network,
            clients,
            properties,
            verdicts: Verdicts::default(),
            recovery,
            pruning: Pruning::new(reductions, limits),
            setup_events: Vec::new(),
            delays: None,
            are_clocks_advancing: false,
            are_delays_followed: false,
            is_duplicating: false,
            rest_of_jump: Duration::ZERO,
        }
    }

    /// Replaces the clients, which invalidates all states. What is known about the nodes stays.
    pub(super) fn load_scripts(&mut self, scripts: &Scripts) {
        self.clients.load_scripts(scripts, self.recovery.final_phase.is_some());

        // The ends refer to the old histories. The shortcuts do not, so they stay.
        self.recovery.passed_ends.clear();

        // A summary forgets completed operations, which properties of the whole cluster can see.
        let reductions = &self.pruning.reductions;
        if reductions.summarises_histories && !self.properties.monitor.sees_cluster() {
            let may_be_anonymous =
                reductions.has_anonymous_clients && !self.servers.has_observed(|node| node.may_know_clients);
            self.clients.summarise_histories(may_be_anonymous);
        }
    }

    /// Returns the state in which all participants have started: the clients after the warm-up, if there is one.
    pub(crate) fn initial_state(&mut self) -> State {
        // Only a setup adds to the history in the warm-up, so without one the clients can be started first.
        let histories = &mut self.clients.histories;
        let first_step =
            self.setup.warm_up_script.is_none().then(|| histories.start(None, &mut self.messages));
        let history = first_step.as_ref().map_or_else(|| histories.empty(), |step| step.history);

        let mut started = self.start_servers(history);
        self.properties.observe_start(&mut started, &mut self.servers, &self.messages);

        let mut state = self.warm_up(started);
        let first_step = first_step
            .unwrap_or_else(|| self.clients.histories.start(Some(state.history), &mut self.messages));

        state.history = first_step.history;
        self.network.start(&mut state, &first_step.requests);
        remove_undeliverable(&mut state, self.servers.rosters.get(RosterId::INITIAL), &self.messages);

        self.clients.resume(&mut state, &self.network.unfinished.operations, &self.messages);
        self.begin_delays(&mut state);
        state
    }

    /// Returns the number of outcomes of each node's first start, unless the seed of a warm-up chooses them.
    pub(crate) fn start_outcome_counts(&mut self) -> Vec<u16> {
        if self.rules.warm_up.is_some() {
            return Vec::new();
        }
        self.servers.start_outcome_counts(&mut self.messages)
    }

    /// Makes a single run from the initial state, in which the nodes execute every step.
    pub(super) fn run_uncached<T>(&mut self, run: impl FnOnce(&mut Self, State) -> T) -> T {
        self.servers.begin_uncached_run();

        let pasts = self.properties.pasts.len();
        let waits = self.delays.as_ref().map(Delays::len);
        let initial = self.initial_state();
        let result = run(self, initial);

        self.properties.pasts.truncate(pasts);
        if let Some((delays, len)) = self.delays.as_mut().zip(waits) {
            delays.truncate(len);
        }
        self.servers.end_uncached_run();
        result
    }

    /// Makes an [uncached](Self::run_uncached) run until a check fails, nothing is possible, or `choose` returns `None`.
    pub(super) fn walk(
        &mut self,
        choose: impl FnMut(&Self, &[Action]) -> Option<Choice>,
    ) -> Option<Counterexample> {
        let mut choices = Vec::new();

        let result = self.run_uncached(|space, initial| {
            space.walk_from(initial, None, choose, |space, state, choice| {
                space.apply(state, choice);
                choices.push(choice);
            })
        });
        result.err().map(|violation| Counterexample { choices, violation })
    }

    /// Continues an uncached run like [`walk`](Self::walk), and leaves each step to `apply`.
    pub(super) fn walk_from(
        &mut self,
        mut state: State,
        log: Option<&mut RecoveryLog>,
        mut choose: impl FnMut(&Self, &[Action]) -> Option<Choice>,
        mut apply: impl FnMut(&mut Self, &mut State, Choice),
    ) -> Result<(), Violation> {
        let mut possible = Vec::new();

        loop {
            self.check(&state)?;
            if self.must_stop() {
                return Ok(());
            }

            self.list_actions(&state, &mut possible);
            let choice = if possible.is_empty() { None } else { choose(self, &possible) };
            let Some(choice) = choice else { return self.check_end(&state, log) };
            apply(self, &mut state, choice);
        }
    }

    /// Verifies that messages have stayed [inert](pruning::inert), with an effort that suits this many states.
    pub(super) fn verify_inert(&mut self, states: usize) {
        self.pruning.verify_inert(states, &mut self.servers, &self.clients, &mut self.messages);
    }

    /// Returns why a reduction that is in use is unsound for this test, if that has been detected.
    pub(super) fn refutation(&self) -> Option<Refutation> {
        self.pruning.refutation(&self.servers, &self.clients)
    }

    /// Whether the search must stop: a limit is reached, a signal has arrived, or its cached steps or reductions have turned out
    /// to be unsound.
    pub(super) fn must_stop(&self) -> bool {
        self.pruning.must_stop(&self.servers, &self.clients)
    }

    /// Returns the state in which the nodes and the services have made their first steps.
    fn start_servers(&mut self, history: HistoryId) -> State {
        let mut state = State {
            history,
            budget: self.setup.bounds.into(),
            roster: RosterId::INITIAL,
            stranded: StrandedId::NONE,
            services: LocalStateId::NOT_STARTED,
            past: PastId::default(),
            delays: DelaysId::NONE,
            nodes: vec![LocalStateId::NOT_STARTED; self.servers.nodes.len()],
            in_flight: Vec::new(),
        };

        for node in self.servers.node_indices() {
            let start = Input { cause: Cause::Start, outcome: self.rules.start_outcome(node) };
            let (step, _) = self.servers.step(&mut state, Address::Node(node), start, &mut self.messages);
            state.in_flight.extend(self.servers.sent(Address::Node(node), step));
        }
        self.servers.step(&mut state, Address::Services, Input::of(Cause::Start), &mut self.messages);

        remove_undeliverable(&mut state, self.servers.rosters.get(RosterId::INITIAL), &self.messages);
        state
    }

    /// Runs the warm-up, if there is one, and returns the state after it. If the warm-up has a defect, all later checks report
    /// that.
    fn warm_up(&mut self, state: State) -> State {
        self.verdicts.warm_up_defect = None;

        // A scenario that fails at its start has nothing to do with the nodes.
        let has_failed_script = self.clients.histories.failure(state.history).is_some();

        // A trace that a person has written needs no line for the setup.
        let of_setup = self.setup.warm_up_script.as_ref().map(|_| WarmUp { time: Duration::ZERO, seed: 0 });
        let Some(warm_up) = self.rules.warm_up.or(of_setup).filter(|_| !has_failed_script) else {
            return state;
        };

        let (state, defect) = FairRun::new(self, state).warm_up(warm_up);
        self.verdicts.warm_up_defect = defect;
        state
    }
}

fn endpoints(setup: &Setup, clients: usize) -> Vec<Endpoint> {
    let mut endpoints = Vec::new();

    for (index, name) in setup.nodes().iter().enumerate() {
        endpoints.push(Endpoint { name: name.clone(), address: Address::Node(NodeIndex::new(index)) });
    }
    for name in Services::new(setup.test.config.compat).names() {
        endpoints.push(Endpoint { name: name.to_owned(), address: Address::Services });
    }
    for (index, name) in setup.client_names(clients).into_iter().enumerate() {
        endpoints.push(Endpoint { name, address: Address::Client(ClientIndex::new(index)) });
    }
    endpoints
}
