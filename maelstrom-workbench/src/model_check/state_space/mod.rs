//! The state space of a cluster: its [states](state), their [transitions], the [checks] in each state and
//! after [recovery], and the [steps] and [requests] by which traces name transitions. The initial state may follow a
//! [warm-up](warm_up). [`links`] has the order of messages, and [`restarts`] and [`rosters`] what happens to nodes.
//! [`properties`] has what they see and remember.
//! What a node was sent before it stopped is [`stranded`], and a client that waits in vain has [`timeouts`].

mod checks;
mod enumeration;
mod fair_schedule;
mod ignored;
pub(super) mod inert;
mod links;
mod properties;
mod recovery;
mod requests;
mod restarts;
mod rosters;
mod state;
mod steps;
mod stranded;
mod timeouts;
mod transitions;
mod warm_up;

use std::{cell::OnceCell, rc::Rc, time::Duration};

pub(super) use self::state::Budget;
use self::{
    enumeration::Enumeration, fair_schedule::Checkpoint, properties::Pasts, recovery::FinalPhase,
    rosters::Rosters, stranded::StrandedSets,
};
pub(crate) use self::{
    requests::RequestError,
    state::{Action, Choice, State},
    steps::{ImpossibleStep, Transition},
};
use super::{
    doubt::SearchLimit,
    examples::Examples,
    hashing::{Digest, FastMap, FastSet},
    histories::{Evidence, Histories, Tracking},
    ids::{Address, ClientIndex, MessageId, NodeIndex},
    local_steps::{LocalSteps, Merging, Observed},
    messages::{Endpoint, Messages},
    participant::{NodePlan, RunningClient, RunningNode, RunningServices},
    prefix::Unfinished,
    reductions::{Reductions, Refutation},
    scripts::{Script, Scripts},
    sessions::Sessions,
    setup::{MAX_RUNNING, Oracle, Setup},
    violation::{Defect, Violation},
    watch::Watch,
};
use crate::{
    harness::{properties::Monitor, services::Services},
    model_check::trace::{Origin, Outcome, Trace, Version, WarmUp},
    timed::host::CALL_TIMEOUT,
};

/// The least number of clients for a person's requests, and so of those that can wait for a reply at the same
/// time.
const UNSCRIPTED_CLIENTS: usize = 20;

/// The tables to which the ids in a [`State`] refer. They grow as transitions are taken.
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct StateSpace {
    pub(crate) setup: Rc<Setup>,
    /// That of the current scripts.
    pub(crate) origin: Option<Origin>,
    /// Whether the operations of clients are [actions](enumeration).
    has_choosing_clients: bool,
    pub(crate) version: Version,
    /// The outcome of each node's first start, or fewer if the others have the first.
    pub(super) start_outcomes: Vec<Outcome>,
    pub(super) warm_up: Option<WarmUp>,
    /// What has ended the last warm-up early.
    defect_of_warm_up: Option<Defect>,
    pub(super) has_synchronized_clocks: bool,
    /// How much less time passes at the other nodes then. With any, their timers for the same time do not fire yet.
    pub(super) clock_lag: Duration,
    /// Whether clocks that are synchronized advance one after the other just now. No property may see them differ.
    are_clocks_advancing: bool,
    pub(super) has_ordered_links: bool,
    pub(super) merging: Merging,
    pub(super) reductions: Reductions,
    /// Why one of them does not apply. That ends the search.
    refutation: Option<Refutation>,
    /// The number of executed steps that only served to [verify](Self::verify_inert) them.
    verification_steps: usize,
    /// The least number of clients without a script.
    min_spare_clients: usize,

    pub(crate) messages: Messages,
    pub(super) nodes: Vec<LocalSteps>,
    services: LocalSteps,
    pub(crate) rosters: Rosters,
    stranded: StrandedSets,
    pub(super) histories: Histories,
    enumeration: Enumeration,
    pub(super) unfinished: Unfinished,
    /// The messages that were sent in the last transition, or at the start.
    pub(super) last_sent: Vec<MessageId>,
    /// The messages that were lost in the last transition because their receiver had stopped.
    last_dropped: Vec<MessageId>,

    pub(super) monitor: Monitor,
    pasts: Pasts,
    /// The result of the properties, by the states of all nodes.
    evaluated: FastMap<Digest, Result<(), Defect>>,
    pub(super) evidence: Evidence,
    /// Why the first trace that lacked evidence is not valid.
    pub(super) missing_evidence: Option<Rc<str>>,
    has_end_checks: bool,
    final_phase: Option<Rc<FinalPhase>>,
    /// The end of a recovery in which no client takes part, by places on its way.
    recovered: FastMap<Digest, Checkpoint>,
    /// The states after a recovery that have passed their checks.
    passed_ends: FastSet<Digest>,
    pub(super) limits: Limits,
    /// What has kept a trace from being checked. That ends the search.
    pub(super) reached_limit: Option<SearchLimit>,
    examples: OnceCell<Examples>,
}

/// When walks and recoveries are abandoned. Then they report no violation.
#[derive(Clone, Default)]
pub(super) struct Limits {
    /// Only a search has one.
    pub(super) watch: Option<Watch>,
    /// The maximum of the [executed steps](StateSpace::executed_steps).
    pub(super) steps: Option<usize>,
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
        Self { limits, ..Self::new(setup, merging, reductions, 0) }
    }

    /// Returns a space for a replay or the step debugger, with spare clients for requests. No states of nodes
    /// are merged, since those that look equal may differ.
    pub(crate) fn for_stepping(setup: Setup) -> Self {
        let setup = Rc::new(setup);
        let mut space =
            Self::new(Rc::clone(&setup), Merging::Never, Reductions::default(), UNSCRIPTED_CLIENTS);

        space.load_scripts(&setup.scripts[0]);
        space
    }

    fn new(setup: Rc<Setup>, merging: Merging, mut reductions: Reductions, min_spare_clients: usize) -> Self {
        let monitor = Monitor::new(&setup.properties);
        let final_phase = FinalPhase::of(&setup).map(Rc::new);
        let has_end_checks = recovery::has_end_checks(&setup, &monitor, final_phase.is_some());
        reductions.freezes_time &= !has_end_checks;

        let senders = Rc::default();
        let node = |index| {
            let plan = Rc::new(NodePlan::new(
                Rc::clone(&setup),
                NodeIndex::new(index),
                Rc::clone(&senders),
                reductions.freezes_time,
            ));
            let factory = move || Box::new(RunningNode::new(Rc::clone(&plan))) as _;
            LocalSteps::new(Box::new(factory), merging, setup.max_running)
        };
        let services = {
            let setup = Rc::clone(&setup);
            move || Box::new(RunningServices::new(&setup)) as _
        };

        let clients = setup.scripts.iter().map(|scripts| count_clients(&setup, scripts, min_spare_clients));
        let mut messages = Messages::new(endpoints(&setup, clients.max().unwrap_or_default()));
        let has_ordered_links = setup.test.config.layout.ordered_links;
        let unfinished =
            setup.prefix.as_ref().map(|prefix| prefix.unfinished(&mut messages, has_ordered_links));

        Self {
            origin: None,
            has_choosing_clients: false,
            version: Version::Current,
            start_outcomes: Vec::new(),
            warm_up: setup.warm_up(),
            defect_of_warm_up: None,
            has_synchronized_clocks: setup.bounds.has_synchronized_clocks,
            clock_lag: Duration::ZERO,
            are_clocks_advancing: false,
            has_ordered_links,
            merging,
            refutation: None,
            verification_steps: 0,
            min_spare_clients,
            messages,
            nodes: (0..setup.nodes().len()).map(node).collect(),
            reductions,
            services: LocalSteps::new(Box::new(services), Merging::IgnoringClocks, MAX_RUNNING),
            rosters: Rosters::new(setup.roster(), setup.bounds),
            stranded: StrandedSets::new(),
            histories: Histories::new(Vec::new(), 0, 0, Tracking::Nothing, setup.bounds.clients),
            enumeration: Enumeration::default(),
            unfinished: unfinished.unwrap_or_default(),
            last_sent: Vec::new(),
            last_dropped: Vec::new(),
            pasts: Pasts::new(&setup, &monitor),
            monitor,
            evaluated: FastMap::default(),
            evidence: Evidence::default(),
            missing_evidence: None,
            final_phase,
            has_end_checks,
            recovered: FastMap::default(),
            passed_ends: FastSet::default(),
            limits: Limits::default(),
            reached_limit: None,
            examples: OnceCell::new(),
            setup,
        }
    }

    /// Replaces the clients, which invalidates all states. What is known about the nodes stays.
    pub(super) fn load_scripts(&mut self, scripts: &Scripts) {
        let client = |(name, script): (String, Script)| {
            let setup = Rc::clone(&self.setup);
            let timeout = setup.test.config.client_timeout.unwrap_or(CALL_TIMEOUT);
            let factory =
                move || Box::new(RunningClient::new(&name, setup.nodes(), script.clone(), timeout)) as _;
            LocalSteps::new(Box::new(factory), Merging::Never, MAX_RUNNING)
        };
        let names = self.setup.client_names(scripts.clients.len());
        let scripted = names.into_iter().zip(scripts.clients.clone()).map(client).collect();

        let sessions = self.setup.has_sessions().then(|| Sessions::new(Rc::clone(&self.setup)));
        let tracking = match self.setup.oracle {
            // After a prefix the model's state is unknown, so only the whole history can be checked.
            Oracle::Calls { model: Some(create), .. } if self.setup.prefix.is_none() => {
                Tracking::Linearizations(Box::new(create().independent_by(self.setup.independent_by.clone())))
            }
            Oracle::EveryHistory => Tracking::Events(sessions),
            Oracle::WholeRun if self.final_phase.is_some() => Tracking::Events(sessions),
            Oracle::Calls { .. } | Oracle::WholeRun => Tracking::Nothing,
        };

        let clients = count_clients(&self.setup, scripts, self.min_spare_clients);
        let scenarios = scripts.clients.iter().filter(|script| script.is_scenario()).count();
        self.histories = Histories::new(scripted, scenarios, clients, tracking, self.setup.bounds.clients);

        // Properties of the whole cluster can see each operation, and so can a workload's checker.
        let has_calls = matches!(self.setup.oracle, Oracle::Calls { .. });
        if self.reductions.summarises_histories && has_calls && !self.pasts.sees_cluster {
            let is_anonymous = self.reductions.has_anonymous_clients
                && scripts.origin == Some(Origin::Enumerated)
                && !self.has_observed(|node| node.may_know_clients);
            self.histories.summarise(self.setup.bounds.operations, is_anonymous);
        }

        self.origin = scripts.origin;
        self.has_choosing_clients = scripts.origin == Some(Origin::Enumerated) || self.setup.has_sessions();
        self.enumeration = Enumeration::default();
        self.passed_ends.clear();
    }

    /// Makes the initial state that of a trace, which is taken to have this version.
    pub(crate) fn start_as(&mut self, trace: &Trace, version: Version) {
        self.version = version;
        self.start_outcomes.clone_from(&trace.settings.start_outcomes);
        self.warm_up = trace.settings.warm_up;
    }

    /// Makes a single run from the initial state, in which the nodes execute every step.
    pub(super) fn live<T>(&mut self, run: impl FnOnce(&mut Self, State) -> T) -> T {
        self.nodes.iter_mut().for_each(LocalSteps::begin_live_run);
        self.services.begin_live_run();

        let pasts = self.pasts.len();
        let initial = self.initial_state();
        let result = run(self, initial);

        self.pasts.truncate(pasts);
        self.nodes.iter_mut().for_each(LocalSteps::end_live_run);
        self.services.end_live_run();
        result
    }

    /// Makes a [live](Self::live) run until a check fails, nothing is possible, or `choose` returns `None`.
    pub(super) fn walk(
        &mut self,
        choose: impl FnMut(&Self, &[Action]) -> Option<Choice>,
    ) -> Option<Counterexample> {
        let mut choices = Vec::new();
        let apply = |space: &mut Self, state: &mut State, choice| {
            space.apply(state, choice);
            choices.push(choice);
        };

        let result = self.live(|space, initial| space.walk_from(initial, choose, apply));
        result.err().map(|violation| Counterexample { choices, violation })
    }

    /// Continues a live run like [`walk`](Self::walk), and leaves each step to `apply`.
    pub(super) fn walk_from(
        &mut self,
        mut state: State,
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
            let Some(choice) = choice else { return self.check_end(&state) };
            apply(self, &mut state, choice);
        }
    }

    pub(super) fn is_live(&self) -> bool {
        self.services.is_live()
    }

    /// Returns the number of steps that nodes and services have executed: the work so far, on any machine.
    pub(super) fn executed_steps(&self) -> usize {
        self.nodes.iter().chain([&self.services]).map(|table| table.observed.steps).sum()
    }

    /// Whether any node has shown this.
    pub(super) fn has_observed(&self, what: impl Fn(&Observed) -> bool) -> bool {
        self.nodes.iter().any(|table| what(&table.observed))
    }

    /// Whether states were merged whatever their time, although a node reads its clock.
    pub(super) fn needs_clocks(&self) -> bool {
        self.merging == Merging::IgnoringClocks && self.has_observed(|node| node.has_read_clock)
    }

    /// Returns why a reduction that is in use does not apply, if that has shown.
    pub(super) fn refutation(&self) -> Option<Refutation> {
        let are_clients_known =
            || self.has_observed(|node| node.may_know_clients) || self.histories.may_model_know_clients();

        if self.histories.has_anonymous_clients() && are_clients_known() {
            Some(Refutation::ClientsAreKnown)
        } else if self.reductions.freezes_time && self.has_recoveries() {
            Some(Refutation::TimeMatters)
        } else {
            self.refutation.clone()
        }
    }

    /// Whether the limits are reached, a signal has come, or the tables have turned out to be of no use.
    pub(super) fn must_stop(&self) -> bool {
        let is_nondeterministic =
            self.merging == Merging::Never && self.has_observed(|node| node.has_diverged);
        let is_search = self.limits.watch.is_some() && !self.is_live();

        is_search && (self.needs_clocks() || is_nondeterministic || self.refutation().is_some())
            || self.limits.steps.is_some_and(|steps| self.executed_steps() >= steps)
            || self
                .limits
                .watch
                .as_ref()
                .is_some_and(|watch| self.reached_limit.is_some() || watch.is_time_up())
    }

    /// Whether clients talk to a node in this state.
    fn has_clients(&self, state: &State, node: NodeIndex) -> bool {
        self.rosters.get(state.roster).has_clients(node.index())
    }

    pub(crate) fn node_indices(&self) -> impl Iterator<Item = NodeIndex> + use<> {
        (0..self.nodes.len()).map(NodeIndex::new)
    }
}

fn count_clients(setup: &Setup, scripts: &Scripts, min_spare: usize) -> usize {
    scripts.clients.len() + setup.spare_clients(scripts).max(min_spare)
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
