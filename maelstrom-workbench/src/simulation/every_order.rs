//! Tests in every order of events, in place of random ones.

use std::{any::type_name, rc::Rc, sync::Arc, time::Duration};

use maelstrom::{
    Node,
    engine::{Engine, EngineOptions, Stopwatch},
};

use super::{
    Operations, Simulation,
    load::AnyCall,
    properties::PropertyChecks,
    runner::engine,
    scenario::TestCluster,
    workload_orders::{Orders, requests},
};
use crate::{
    Run,
    format_version::Format,
    model_check::{
        Bounds, ByHand, Draw, Exploration, Script, Scripts, Setup, StartNode, explore, is_by_hand, lines_of,
    },
    panics,
    run::judge,
    turning_point::TurningPoint,
    workload::Workload,
};

impl<N: Node> Simulation<N> {
    /// Tries *every* order in which messages can be delivered, and in which timers fire, messages are lost or duplicated, and
    /// nodes are killed, as far as `bounds` allow. It finds errors that no number of seeds is likely to find, and returns the
    /// shortest order that fails. If there are too many orders, random walks go deeper, which the first [seed](Self::seeds)
    /// determines.
    ///
    /// Each scenario is a client, which only calls nodes: time and faults are up to the search. It ends without a failure if `?`
    /// passes on that a node did not serve a request. From a [`load`](Self::load) or a workload, two
    /// clients perform one operation, then two, and so on. The cluster and the scripts have to be small, since the number of orders
    /// grows quickly with both. Properties that [always](Self::always) have to hold are checked in each state, and those that
    /// [eventually](Self::eventually) have to hold at the end of each order, when the cluster has had time to recover. A
    /// workload's checker judges each history, and its final reads come after that recovery.
    ///
    #[doc = concat!("```\n", include_str!("register.txt"), "
use maelstrom_workbench::Bounds;

Simulation::<Register>::model::<Model>()
    .nodes(2)
    .scenario(async |cluster| Ok(cluster.client(\"n0\").write(1).await?))
    .scenario(async |cluster| {
        cluster.client(\"n1\").read().await?;
        cluster.client(\"n0\").read().await?;
        Ok(())
    })
    .every_order(Bounds::default())
    .assert_valid();
```")]
    ///
    /// # Panics
    /// If there is neither a scenario nor a load with operations, or if the workload [can't be searched](crate::guide::every_order), such
    /// as `kafka`.
    #[track_caller]
    pub fn every_order(&self, bounds: Bounds) -> Exploration {
        let draws: Vec<Draw> = Draw::all(if self.has_no_load() { 0 } else { bounds.operations }).collect();
        assert!(
            !draws.is_empty() || !self.scripts.is_empty(),
            "a search of every order needs scenarios, or a load with operations"
        );
        if let Operations::Workload(workload) = &self.operations
            && let Err(error) = self.orders(workload).check(bounds)
        {
            panic!("{error}");
        }
        self.check_setup();
        let result = maelstrom::logging::silenced(|| explore(&|| self.setup(&draws, bounds)));
        if let Some(failure) = result.failure.as_ref().filter(|_| is_by_hand()) {
            let order: Vec<&str> = failure.steps.iter().map(String::as_str).collect();
            replay_or_open(&|bounds| self.cluster_by_hand(&order, bounds), bounds, &order);
        }
        result
    }

    /// Repeats an order of events that [`every_order`](Self::every_order) has printed, with or without the numbers of its lines, or
    /// that a person has made [by hand](crate::guide::by_hand). The scenarios have to be the same. Nodes may have changed: if a
    /// step is no longer possible, the result says which. Lines that begin with `#` are comments.
    ///
    #[doc = concat!("```\n", include_str!("register.txt"), "
Simulation::<Register>::model::<Model>()
    .in_order(r#\"
        1. c0 → n0: write {\"value\":1}
        2. c0 → n0: read
    \"#)
    .assert_valid();
```")]
    #[track_caller]
    pub fn in_order(&self, order: &str) -> Exploration {
        if let Err(error) = Format::Steps.check_text(order) {
            return Exploration::unsupported(self.workload().name(), &error);
        }

        let lines: Vec<&str> = lines_of(order).collect();
        replay_or_open(&|bounds| self.cluster_by_hand(&lines, bounds), Bounds::default(), &lines)
    }

    /// Opens a failing run at its last good step, for a person to go on: right before the event at which it was lost, if that is
    /// known.
    pub(super) fn open_by_hand(&self, run: &Run, turning_point: Option<&TurningPoint>) {
        let title = title_of_run(self.is_varied, run.seed, last_good_time(run, turning_point));
        self.cluster_by_hand(&[&title], Bounds::default().without_limits()).open(&[], None);
    }

    /// Returns a cluster for an order of events, whose first line can say what happened before it.
    #[track_caller]
    fn cluster_by_hand(&self, order: &[&str], bounds: Bounds) -> ByHand {
        let title = order.iter().find(|line| !line.starts_with('#'));
        let mut setup = self.setup(Draw::of_order(order).as_slice(), bounds);
        if let Some((is_varied, seed, time)) = title.and_then(|title| time_of_run(title)) {
            setup.scripts =
                vec![Scripts { clients: Vec::new(), title: title.map(|title| (*title).to_owned()) }];
            let mut properties = PropertyChecks::new(&[]);
            let options = Self { is_varied, ..self.clone() }.options_of(seed, true);
            let host = self.host(options, &Stopwatch::new(), &mut properties);
            let (config, names) = (Arc::clone(&self.config), Rc::clone(&setup.nodes));
            setup.beginning = Some(Rc::new(host.run_until(time)));
            setup.create =
                Rc::new(move |start| Ok(engine::<N>(config(start.node), start, &names, seed, |it| it)));
        }
        ByHand::new(setup)
    }

    fn orders(&self, workload: &Arc<dyn Workload + Send + Sync>) -> Orders {
        Orders { workload: Arc::clone(workload), options: self.options.clone(), checks: self.checks() }
    }

    fn setup(&self, draws: &[Draw], bounds: Bounds) -> Setup {
        let config = Arc::clone(&self.config);
        let create: StartNode = Rc::new(move |start| {
            let options = EngineOptions::new(start.untimed_seed()).stored(start.stored);
            Ok(Box::new(Engine::<N>::new(config(start.node), options.fingerprints(bounds.duplicates > 0))))
        });
        let setup = match self.operations.clone() {
            Operations::Workload(workload) => self.orders(&workload).setup(create, bounds, draws),
            Operations::Typed(typed) => {
                let checks = self.checks();
                let mut setup = Setup::new(typed.name, &self.options, create, bounds);
                setup.scripts[0].clients = self.scripts_of_scenarios();
                if !draws.is_empty() {
                    setup.scripts = draws.iter().map(|draw| self.scripts_of_load(*draw)).collect();
                }
                if is_by_hand() && !self.has_no_load() {
                    setup.requests = requests(&typed);
                }
                setup.judge = Rc::new(move |run, _| run.check_results = judge(&typed, &run.history, &checks));
                setup
            }
        };
        Setup {
            node_type: format!("`{}`", type_name::<N>()),
            specification: self.specification,
            properties: self.properties.clone(),
            seed: self.seeds.start,
            ..setup
        }
    }

    fn scripts_of_scenarios(&self) -> Vec<Script> {
        let script = |scenario: &super::scenario::Script<N>| -> Script {
            let scenario = Arc::clone(scenario);
            Rc::new(move |ctx| {
                let work = scenario(TestCluster::new(ctx, Rc::default()));
                Box::pin(async move {
                    let failure = work.await.err().filter(|error| !error.is_expected());
                    failure.map_or(Ok(()), |error| Err(format!("the scenario failed {error}")))
                })
            })
        };
        self.scripts.iter().map(script).collect()
    }

    /// Returns clients that perform operations of the load, besides the scenarios.
    fn scripts_of_load(&self, draw: Draw) -> Scripts {
        let client = |(client, nodes): (usize, Vec<usize>)| -> Option<Script> {
            let draw_call = Arc::clone(self.draw.as_ref()?);
            Some(Rc::new(move |ctx| {
                let (draw_call, nodes) = (Arc::clone(&draw_call), nodes.clone());
                Box::pin(async move {
                    let mut random = draw.stream(client);
                    for node in nodes {
                        let peer = ctx.peer_as::<N>(ctx.node_ids()[node].clone());
                        let AnyCall(call) = draw_call(peer, &mut random);
                        call.await;
                    }
                    Ok(())
                })
            }))
        };
        let clients =
            draw.nodes_of_clients(self.options.nodes.len()).into_iter().enumerate().filter_map(client);
        let clients = clients.chain(self.scripts_of_scenarios()).collect();
        Scripts { clients, title: Some(draw.title()) }
    }
}

/// Repeats an order of events, or opens its page if the environment asks for that.
pub(super) fn replay_or_open(
    cluster: &dyn Fn(Bounds) -> ByHand,
    bounds: Bounds,
    lines: &[&str],
) -> Exploration {
    let replay = |bounds| (bounds, panics::without_messages(|| cluster(bounds).replay(lines)));
    let (mut bounds, mut result) = replay(bounds.without_limits());
    // Without duplicates, ids of requests are used again, and they decide what receivers draw. An order does not say which it was.
    if result.failure.is_none() {
        let other = replay(bounds.duplicates(0));
        if other.1.failure.is_some() || other.1.depth > result.depth {
            (bounds, result) = other;
        }
    }
    if is_by_hand() {
        cluster(bounds).open(lines, None);
    }
    result
}

/// Returns the time right before the event at which a run was lost, or else before it failed.
pub(super) fn last_good_time(run: &Run, turning_point: Option<&TurningPoint>) -> Duration {
    let lost = turning_point.and_then(|turning_point| Some(turning_point.event.as_ref()?.time));
    let lost = lost.map(|lost| run.history_start + Duration::from_nanos(lost));
    lost.unwrap_or_else(|| run.failure_time()).saturating_sub(Duration::from_nanos(1))
}

/// Returns the first line of an order of events after a timed run, which [`Simulation::find`] may have varied.
fn title_of_run(is_varied: bool, seed: u64, time: Duration) -> String {
    let run = if is_varied { "the varied run" } else { "the run" };
    format!("{run} of seed {seed} is left after {} ns", time.as_nanos())
}

fn time_of_run(line: &str) -> Option<(bool, u64, Duration)> {
    let (run, rest) = line.strip_prefix("the ")?.split_once(" of seed ")?;
    let (seed, time) = rest.strip_suffix(" ns")?.split_once(" is left after ")?;
    Some((run == "varied run", seed.parse().ok()?, Duration::from_nanos(time.parse().ok()?)))
}
