//! The state space of a cluster: its [states](state), their [transitions], the [checks] in each state and
//! after [recovery], and the [steps] and [requests] by which traces name transitions.

mod checks;
mod fair_schedule;
mod recovery;
mod requests;
mod state;
mod steps;
mod transitions;

use std::{cell::OnceCell, rc::Rc, time::Instant};

use self::recovery::{FinalPhase, RecoveryCount};
pub(crate) use self::{
    requests::RequestError,
    state::{Choice, State},
    steps::{ImpossibleStep, Transition},
};
pub(super) use self::{state::Budget, transitions::Effect};
use super::{
    examples::Examples,
    hashing::{Digest, FastMap},
    histories::{Histories, Tracking, Verdicts},
    ids::{Address, ClientIndex, MessageId, NodeIndex},
    local_steps::{LocalSteps, Merging},
    messages::{Endpoint, Messages},
    participant::{NodePlan, RunningClient, RunningNode, initial_services},
    prefix::Unfinished,
    scripts::{Script, Scripts},
    setup::{MAX_RUNNING, Oracle, Setup},
    violation::{Defect, Violation},
};
use crate::{
    harness::{properties::Monitor, services::Services},
    trace::Origin,
};

/// The number of clients for a person's requests, and so of those that can wait for a reply at the same time.
const UNSCRIPTED_CLIENTS: usize = 20;

/// The tables to which the ids in a [`State`] refer. They grow as transitions are taken.
pub(crate) struct StateSpace {
    pub(crate) setup: Rc<Setup>,
    /// That of the current scripts.
    pub(crate) origin: Option<Origin>,
    pub(crate) messages: Messages,
    pub(super) nodes: Vec<LocalSteps>,
    services: LocalSteps,
    pub(super) histories: Histories,
    pub(super) unfinished: Unfinished,
    /// The messages that were sent in the last transition, or at the start.
    pub(super) last_sent: Vec<MessageId>,

    pub(super) monitor: Monitor,
    /// The result of the properties, by the states of all nodes.
    evaluated: FastMap<Digest, Result<(), Defect>>,
    pub(super) verdicts: Verdicts,
    final_phase: Option<Rc<FinalPhase>>,
    /// The state after a recovery in which no client takes part, by the servers and messages before it.
    recovered: FastMap<Digest, State>,
    pub(super) recoveries: RecoveryCount,
    /// The time at which walks and recoveries are abandoned. Then they report no violation.
    pub(super) deadline: Option<Instant>,
    examples: OnceCell<Examples>,
}

/// A path from the initial state to a violation.
pub(super) struct Counterexample {
    pub(super) choices: Vec<Choice>,
    pub(super) violation: Violation,
}

impl StateSpace {
    /// Returns a space in which equal states are merged, and which has no [scripts](Self::load_scripts) yet.
    pub(super) fn for_search(setup: Rc<Setup>) -> Self {
        Self::new(setup, Merging::ByFingerprint)
    }

    /// Returns a space for a replay or the step debugger, with spare clients for requests. Nothing is merged,
    /// since states that look equal may differ.
    pub(crate) fn for_stepping(mut setup: Setup) -> Self {
        setup.scripts[0].clients.extend(vec![Script::idle(); UNSCRIPTED_CLIENTS]);

        let setup = Rc::new(setup);
        let mut space = Self::new(Rc::clone(&setup), Merging::Never);
        space.load_scripts(&setup.scripts[0]);
        space
    }

    fn new(setup: Rc<Setup>, merging: Merging) -> Self {
        let node = |index| {
            let plan = Rc::new(NodePlan::new(Rc::clone(&setup), NodeIndex::new(index)));
            let factory = move || Box::new(RunningNode::new(Rc::clone(&plan))) as _;
            LocalSteps::new(Box::new(factory), merging, setup.max_running)
        };
        let services = {
            let setup = Rc::clone(&setup);
            move || Box::new(initial_services(&setup)) as _
        };

        let mut messages = Messages::new(endpoints(&setup));
        let unfinished = setup.prefix.as_ref().map(|prefix| prefix.unfinished(&mut messages));

        Self {
            origin: None,
            messages,
            nodes: (0..setup.nodes().len()).map(node).collect(),
            services: LocalSteps::new(Box::new(services), merging, setup.max_running),
            histories: Histories::new(Vec::new(), Tracking::Nothing, setup.bounds.clients),
            unfinished: unfinished.unwrap_or_default(),
            last_sent: Vec::new(),
            monitor: Monitor::new(&setup.properties),
            evaluated: FastMap::default(),
            verdicts: Verdicts::default(),
            final_phase: FinalPhase::of(&setup).map(Rc::new),
            recovered: FastMap::default(),
            recoveries: RecoveryCount::default(),
            deadline: None,
            examples: OnceCell::new(),
            setup,
        }
    }

    /// Replaces the clients, which invalidates all states. What is known about the nodes stays.
    pub(super) fn load_scripts(&mut self, scripts: &Scripts) {
        let client = |(name, script): (String, Script)| {
            let setup = Rc::clone(&self.setup);
            let factory = move || Box::new(RunningClient::new(&name, setup.nodes(), script.clone())) as _;
            LocalSteps::new(Box::new(factory), Merging::ByFingerprint, MAX_RUNNING)
        };
        let clients =
            self.setup.client_names().into_iter().zip(scripts.clients.clone()).map(client).collect();

        let tracking = match self.setup.oracle {
            // After a prefix the model's state is unknown, so only the whole history can be checked.
            Oracle::Calls { model: Some(create), .. } if self.setup.prefix.is_none() => {
                Tracking::Linearizations(Box::new(create().independent_by(self.setup.independent_by.clone())))
            }
            Oracle::EveryHistory => Tracking::Events,
            Oracle::WholeRun if self.final_phase.is_some() => Tracking::Events,
            Oracle::Calls { .. } | Oracle::WholeRun => Tracking::Nothing,
        };

        self.histories = Histories::new(clients, tracking, self.setup.bounds.clients);
        self.origin = scripts.origin;
    }

    /// Makes a single run from the initial state, in which the nodes execute every step.
    pub(super) fn live<T>(&mut self, run: impl FnOnce(&mut Self, State) -> T) -> T {
        self.nodes.iter_mut().for_each(LocalSteps::begin_live_run);
        self.services.begin_live_run();

        let initial = self.initial_state();
        let result = run(self, initial);

        self.nodes.iter_mut().for_each(LocalSteps::end_live_run);
        self.services.end_live_run();
        result
    }

    /// Makes a [live](Self::live) run until a check fails, nothing is possible, or `choose` returns `None`.
    pub(super) fn walk(
        &mut self,
        mut choose: impl FnMut(&Self, &[Choice]) -> Option<Choice>,
    ) -> Option<Counterexample> {
        let mut choices = Vec::new();
        let mut possible = Vec::new();

        let result = self.live(|space, mut state| {
            loop {
                space.check(&state)?;
                if space.is_out_of_time() {
                    return Ok(());
                }

                space.list_choices(&state, &mut possible);
                let choice = if possible.is_empty() { None } else { choose(space, &possible) };
                let Some(choice) = choice else { return space.check_end(&state) };

                space.apply(&mut state, choice);
                choices.push(choice);
            }
        });
        result.err().map(|violation| Counterexample { choices, violation })
    }

    /// Returns the number of steps that nodes and services have executed: the work so far, on any machine.
    pub(super) fn executed_steps(&self) -> usize {
        self.nodes.iter().chain([&self.services]).map(|table| table.observed.steps).sum()
    }

    pub(super) fn is_out_of_time(&self) -> bool {
        self.deadline.is_some_and(|deadline| Instant::now() >= deadline)
    }

    pub(crate) fn node_indices(&self) -> impl Iterator<Item = NodeIndex> + use<> {
        (0..self.nodes.len()).map(NodeIndex::new)
    }
}

fn endpoints(setup: &Setup) -> Vec<Endpoint> {
    let mut endpoints = Vec::new();

    for (index, name) in setup.nodes().iter().enumerate() {
        endpoints.push(Endpoint { name: name.clone(), address: Address::Node(NodeIndex::new(index)) });
    }
    for name in Services::new(setup.test.options.compat).names() {
        endpoints.push(Endpoint { name: name.to_owned(), address: Address::Services });
    }
    for (index, name) in setup.client_names().into_iter().enumerate() {
        endpoints.push(Endpoint { name, address: Address::Client(ClientIndex::new(index)) });
    }
    endpoints
}
