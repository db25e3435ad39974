//! A search from its set-up to its result.

use std::{
    rc::Rc,
    sync::{
        atomic::{AtomicBool, Ordering},
        mpsc::{self, Receiver, Sender},
    },
    thread::{self, Scope},
    time::Instant,
};

use super::{
    Bounds,
    audit::audit,
    beginning::Beginning,
    client::{RunningClient, Script},
    clients::Clients,
    local_steps::{LocalSteps, MAX_RUNNING, Start},
    messages::Messages,
    node::{RunningNode, StartNode},
    properties::{Properties, Property},
    recording::{record, record_operations},
    result::{Exploration, FailingOrder},
    search::Search,
    services::Services,
    shorten::repeat,
    specification::Specification,
    state_space::{Checker, Failure, StateSpace},
    walks::{WalkCount, Walks},
};
use crate::{Run, cluster::ClusterOptions, panics, service, workload::RequestBody};

/// The number of states that are searched before the first walk.
const STATES_BEFORE_WALKS: usize = 50_000;

/// Checks a run. The first entries of its history, of this number, are from a timed run.
type Judge = Rc<dyn Fn(&mut Run, usize)>;

/// Creates what is searched, in each thread.
type Create<'s> = &'s (dyn Fn() -> Setup + Sync);

/// What is searched.
pub(crate) struct Setup {
    /// The name of the test.
    pub(crate) name: &'static str,
    /// The names of the nodes.
    pub(crate) nodes: Rc<[String]>,
    /// The node's type, as messages name it.
    pub(crate) node_type: String,
    pub(crate) create: StartNode,
    /// See [`LocalSteps::max_running`].
    pub(crate) max_running: usize,
    /// The request that each node gets after its first start. As in Maelstrom, it is not repeated after a kill.
    pub(crate) set_up: Option<RequestBody>,
    /// The request that each node gets at the end of an order, when the cluster has recovered.
    pub(crate) final_request: Option<RequestBody>,
    /// What happened before, if a person goes on after a timed run.
    pub(crate) beginning: Option<Rc<Beginning>>,
    /// What clients do. If there are several of these, each is searched.
    pub(crate) scripts: Vec<Scripts>,
    pub(crate) specification: Option<fn() -> Specification>,
    pub(crate) properties: Vec<Property>,
    pub(crate) bounds: Bounds,
    /// For random walks.
    pub(crate) seed: u64,
    pub(crate) judge: Judge,
    /// Whether `judge` checks each history of a search, in place of a model.
    pub(crate) judges_all: bool,
    /// Examples of what a person can request.
    pub(crate) requests: Vec<String>,
}

/// What the clients of one search do.
#[derive(Clone, Default)]
pub(crate) struct Scripts {
    /// For each client.
    pub(crate) clients: Vec<Script>,
    /// The first line of an order of events with these clients, if something about them was drawn.
    pub(crate) title: Option<String>,
}

impl Setup {
    /// Returns a cluster without clients and checks.
    pub(crate) fn new(
        name: &'static str,
        options: &ClusterOptions,
        create: StartNode,
        bounds: Bounds,
    ) -> Self {
        Self {
            name,
            nodes: options.nodes.clone().into(),
            node_type: "the node".to_owned(),
            create,
            max_running: MAX_RUNNING,
            set_up: None,
            final_request: None,
            beginning: None,
            scripts: vec![Scripts::default()],
            specification: None,
            properties: Vec::new(),
            bounds,
            seed: options.seed,
            judge: Rc::new(|_, _| {}),
            judges_all: false,
            requests: Vec::new(),
        }
    }

    /// Returns the state space, without clients.
    pub(super) fn space(&mut self) -> StateSpace {
        let clients = self.scripts.iter().map(|scripts| scripts.clients.len()).max().unwrap_or_default();
        let services =
            service::all(false).iter().map(|service| service.name().to_owned()).collect::<Vec<_>>();
        let (nodes, servers) = (self.nodes.len(), self.nodes.len() + 1);
        let names = self.nodes.iter().cloned().zip(0..).chain(services.into_iter().map(|name| (name, nodes)));
        let names = names.chain(self.names_of_clients(clients).into_iter().zip(servers..));
        let node = |index: usize| -> Start {
            let past = self.beginning.as_ref().map(|beginning| Rc::clone(&beginning.nodes[index]));
            let (names, set_up, create) =
                (Rc::clone(&self.nodes), self.set_up.clone(), Rc::clone(&self.create));
            let node = move || {
                RunningNode::new(index, Rc::clone(&names), set_up.clone(), Rc::clone(&create), past.clone())
            };
            Box::new(move || Box::new(node()))
        };
        let steps = (0..nodes).map(|index| LocalSteps::new(node(index)));
        let beginning = self.beginning.clone();
        let services = LocalSteps::new(Box::new(move || {
            Box::new(beginning.as_ref().map_or_else(Services::new, |beginning| Services::after(beginning)))
        }));
        let properties = Properties::new(std::mem::take(&mut self.properties));
        let messages = Messages::new(names.collect());
        let mut space = StateSpace::new(steps.chain([services]).collect(), messages, properties, self.bounds);
        space.servers.iter_mut().for_each(|server| server.max_running = self.max_running);
        space.checker = self.judges_all.then(|| self.checker());
        space.final_request = self.final_request.as_ref().map(RequestBody::to_map);
        space
    }

    fn checker(&self) -> Checker {
        let (nodes, judge) = (Rc::clone(&self.nodes), Rc::clone(&self.judge));
        Box::new(move |space, operations| {
            let mut run = record_operations(space, &nodes, operations);
            judge(&mut run, 0);
            run
        })
    }

    /// Returns the names of clients. After a timed run, those that wait for a reply keep theirs, and others are new.
    fn names_of_clients(&self, count: usize) -> Vec<String> {
        let beginning = self.beginning.as_ref();
        let open = beginning.map(|beginning| beginning.open_requests()).unwrap_or_default();
        let next = beginning.map_or(0, |beginning| beginning.clients);
        let open = open.into_iter().map(|request| request.client);
        open.chain((next..).map(|client| format!("c{client}"))).take(count).collect()
    }

    /// Returns the state of each client.
    pub(super) fn clients(&self, scripts: &Scripts) -> Clients {
        let names = self.names_of_clients(scripts.clients.len());
        let start = |(name, script): (String, &Script)| {
            let (nodes, script) = (Rc::clone(&self.nodes), Rc::clone(script));
            LocalSteps::new(Box::new(move || Box::new(RunningClient::new(&name, &nodes, &script))))
        };
        let steps = names.into_iter().zip(&scripts.clients).map(start).collect();
        let mut clients =
            Clients::new(steps, self.specification.map(|create| create()), self.bounds.clients_are_remote);
        clients.keeps_events = self.judges_all;
        clients
    }

    /// Searches the orders of one of the scripts, up to this number of states. If there are many, another thread walks at random,
    /// in turns that follow from the numbers of states and steps only.
    fn find(
        &self,
        space: &mut StateSpace,
        scripts: usize,
        max_states: usize,
        deadline: Instant,
        create: Create<'_>,
    ) -> Found {
        let steps_before = space.steps();
        let mut search = Search::new(space.start());
        let has_failed = AtomicBool::new(false);
        let is_over = || has_failed.load(Ordering::Relaxed) || Instant::now() >= deadline;
        let mut result = Found::default();
        thread::scope(|scope| {
            let (mut states, mut walker) = (STATES_BEFORE_WALKS, None);
            loop {
                let found = search.run(space, states.min(max_states), &is_over);
                // Walks that began before this part of the search come before it, whichever ends first. If they fail, it does
                // not count.
                if let Some(Walker { results, .. }) = &walker {
                    let error;
                    (result.walked, result.failure, error) =
                        results.recv().expect("it walks when it is asked to");
                    result.error = result.error.take().or(error);
                }
                if result.failure.is_some() {
                    break;
                }
                (result.states, result.depth) = (search.states(), search.depth);
                result.is_complete = search.is_complete;
                result.error = result.error.take().or_else(|| space.clients.error().map(str::to_owned));
                if let Some((_, choices)) = found {
                    // A real run confirms it, unless states were merged that differ.
                    let confirmed = repeat(space, &choices);
                    result.is_refuted = confirmed.is_none();
                    result.failure =
                        confirmed.map(|failure| self.failing_order(space, scripts, &failure, true));
                    break;
                }
                let is_last = states >= max_states;
                let walks = if is_last { self.bounds.walks.div_ceil(self.scripts.len() as u64) } else { 0 };
                if search.is_complete || is_last && result.walked.walks >= walks || Instant::now() >= deadline
                {
                    break;
                }
                let walker =
                    walker.get_or_insert_with(|| Walker::new(scope, create, scripts, deadline, &has_failed));
                // Walks make as many steps as nodes have made in the search. That is little where few states of the nodes make up
                // all states of the cluster, so that the search can get to its end.
                walker
                    .goals
                    .send(WalkCount { walks, steps: space.steps() - steps_before })
                    .expect("it waits for the next turn");
                states *= 2;
            }
        });
        result
    }

    /// Describes a failure, and records it as a run.
    fn failing_order(
        &self,
        space: &mut StateSpace,
        scripts: usize,
        (violation, choices): &Failure,
        is_shortest: bool,
    ) -> FailingOrder {
        let (steps, mut run) = record(space, &self.nodes, choices, violation);
        (self.judge)(&mut run, 0);
        FailingOrder::new(self.scripts[scripts].title.clone(), steps, is_shortest, run)
    }
}

/// Searches. What is searched is created once in each thread.
pub(crate) fn explore(create: Create<'_>) -> Exploration {
    let mut setup = create();
    let start = Instant::now();
    let deadline = start + setup.bounds.time;
    let mut space = setup.space();
    let mut result = Exploration::new(setup.name);
    (result.is_complete, result.bounds) = (true, setup.bounds);
    result.draws = setup.scripts[0].title.is_some().then_some([0, setup.scripts.len()]);
    let states = setup.bounds.states / setup.scripts.len();
    for scripts in 0..setup.scripts.len() {
        if scripts > 0 && Instant::now() >= deadline {
            result.is_complete = false;
            break;
        }
        space.clients = setup.clients(&setup.scripts[scripts]);
        let found = panics::without_messages(|| setup.find(&mut space, scripts, states, deadline, create));
        result.states += found.states;
        result.depth = result.depth.max(found.depth);
        result.walks += found.walked.walks;
        result.steps_of_walks += found.walked.steps;
        result.is_complete &= found.is_complete;
        if let Some([complete, _]) = &mut result.draws {
            *complete += usize::from(found.is_complete);
        }
        result.warning = result.warning.or(found.error);
        if found.is_refuted {
            let text = "an order failed only because states were taken for equal: does `Debug` show all of";
            result.warning = Some(format!("{text} {}?", setup.node_type));
        }
        result.failure = found.failure;
        if result.failure.is_some() {
            break;
        }
    }
    result.lacks_debug = (!space.servers[0].has_debug && result.states > 1).then(|| setup.node_type.clone());
    // Walks merge no states.
    if result.failure.as_ref().is_none_or(|failure| failure.is_shortest) {
        let (audited, warning) = panics::without_messages(|| audit(&mut space, &setup.node_type));
        result.audited = Some(audited);
        result.warning = result.warning.or(warning);
    }
    if result.failure.is_none() && result.is_complete {
        result.unreached = space.properties.unreached().map(str::to_owned);
        result.warning = result.warning.or_else(|| space.verdicts.warning());
    }
    result.time = start.elapsed();
    result
}

/// What was found.
#[derive(Default)]
struct Found {
    states: usize,
    /// The number of choices on the shortest path to the last state.
    depth: usize,
    walked: WalkCount,
    /// Whether these are all states within the bounds.
    is_complete: bool,
    failure: Option<FailingOrder>,
    /// Why the model can't judge what clients did, if it can't.
    error: Option<String>,
    /// Whether a run did not confirm what the search had found.
    is_refuted: bool,
}

/// A thread that walks at random.
struct Walker {
    /// To let it walk, up to a number of steps and of walks in all turns together.
    goals: Sender<WalkCount>,
    /// The number of walks up to the end of a turn, what is wrong, and why the model can't judge, if it can't.
    results: Receiver<(WalkCount, Option<FailingOrder>, Option<String>)>,
}

impl Walker {
    fn new<'s>(
        scope: &'s Scope<'s, '_>,
        create: Create<'s>,
        scripts: usize,
        deadline: Instant,
        has_failed: &'s AtomicBool,
    ) -> Self {
        let (goals, turns) = mpsc::channel();
        let (sender, results) = mpsc::channel();
        scope.spawn(move || {
            panics::without_messages(|| {
                let mut setup = create();
                let mut space = setup.space();
                space.clients = setup.clients(&setup.scripts[scripts]);
                let mut walks = Walks::new(setup.seed);
                for goal in turns {
                    let failure = walks.run(&mut space, goal, deadline);
                    has_failed.store(failure.is_some(), Ordering::Relaxed);
                    let failure =
                        failure.map(|failure| setup.failing_order(&mut space, scripts, &failure, false));
                    let error = space.clients.error().map(str::to_owned);
                    sender.send((walks.made, failure, error)).expect("the search waits for it");
                }
            });
        });
        Self { goals, results }
    }
}
