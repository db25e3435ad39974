//! Tests in every order of events, in place of random ones.

use std::{any::type_name, rc::Rc, sync::Arc, time::Duration};

use maelstrom::{
    Node,
    engine::{Engine, EngineOptions, Stopwatch},
};

use super::{
    Operations, Simulation,
    by_hand::{judge_order, last_good_time, requests},
    load::AnyCall,
    properties::PropertyChecks,
    runner::engine,
    scenario::TestCluster,
};
use crate::{
    Run,
    exploration::{
        Bounds, ByHand, DRAWS, Exploration, Script, Scripts, Setup, StartNode, explore, idle_clients,
        is_by_hand, lines_of,
    },
    panics,
    random::Streams,
    run::judge,
    simulated_node::NodeStart,
    turning_point::TurningPoint,
};

/// The number of clients that perform the operations of a load.
const CLIENTS_OF_LOAD: usize = 2;

impl<N: Node> Simulation<N> {
    /// Tries *every* order in which messages can be delivered, and in which timers fire, messages are lost or duplicated, and
    /// nodes are killed, as far as `bounds` allow. It finds errors that no number of seeds is likely to find, and returns the
    /// shortest order that fails. If there are too many orders, random walks go deeper, which the first [seed](Self::seeds)
    /// determines.
    ///
    /// Each scenario is a client, which only calls nodes: time and faults are up to the search. It ends without a failure if `?`
    /// passes on that a node did not serve a request. From a [`load`](Self::load), two
    /// clients perform one operation, then two, and so on. The cluster and the scripts have to be small, since the number of orders
    /// grows quickly with both. Properties that [always](Self::always) have to hold are checked in each state, and those that
    /// [eventually](Self::eventually) have to hold at the end of each order, when the cluster has had time to recover.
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
    /// If there is neither a scenario nor a load with operations.
    #[track_caller]
    pub fn every_order(&self, bounds: Bounds) -> Exploration {
        let scripts = || match &self.draw {
            Some(_) if bounds.operations > 0 => {
                let sizes = (1..=bounds.operations).flat_map(|size| (0..DRAWS).map(move |draw| (size, draw)));
                sizes.map(|(size, draw)| self.scripts_of_load(size, draw)).collect()
            }
            _ => vec![Scripts { clients: self.scripts_of_scenarios(), title: None }],
        };
        assert!(
            !scripts()[0].clients.is_empty(),
            "a search of every order needs scenarios, or a load with operations"
        );
        self.check_setup();
        let mut result = explore(&|| self.setup(scripts(), bounds));
        result.operations = self.draw.as_ref().map(|_| bounds.operations);
        if let Some(failure) = result.failure.as_ref().filter(|_| is_by_hand()) {
            let order: Vec<&str> = failure.steps.iter().map(String::as_str).collect();
            self.cluster_by_hand(&order, bounds.without_limits()).open(&order, None);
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
        let lines: Vec<&str> = lines_of(order).collect();
        let cluster = self.cluster_by_hand(&lines, Bounds::default().without_limits());
        if is_by_hand() {
            cluster.open(&lines, None);
        }
        panics::without_messages(|| cluster.replay(&lines))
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
        let timed = title.and_then(|title| time_of_run(title));
        let mut scripts = match title.and_then(|title| numbers_of_load(title)) {
            Some((size, draw)) => self.scripts_of_load(size, draw),
            None if timed.is_some() => {
                Scripts { clients: Vec::new(), title: title.map(|title| (*title).to_owned()) }
            }
            None => Scripts { clients: self.scripts_of_scenarios(), title: None },
        };
        scripts.clients.extend(idle_clients());
        let mut setup = self.setup(vec![scripts], bounds);
        if let Some((is_varied, seed, time)) = timed {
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

    fn setup(&self, scripts: Vec<Scripts>, bounds: Bounds) -> Setup {
        let (config, are_replies_duplicated) = (Arc::clone(&self.config), bounds.duplicates > 0);
        let create: StartNode = Rc::new(move |NodeStart { node, restarts, stored, .. }| {
            // Ids of requests differ after a restart.
            let seed = u64::from(restarts + 1) << 32 | node as u64;
            let options = EngineOptions::new(seed).stored(stored).fingerprints(are_replies_duplicated);
            Ok(Box::new(Engine::<N>::new(config(node), options)))
        });
        let simulation = self.clone();
        Setup {
            name: self.workload().name(),
            nodes: self.options.nodes.clone().into(),
            node_type: type_name::<N>(),
            create,
            beginning: None,
            scripts,
            specification: self.specification,
            properties: self.properties.clone(),
            bounds,
            seed: self.seeds.start,
            requests: if is_by_hand() && !self.has_no_load() {
                requests(self.workload())
            } else {
                Vec::new()
            },
            judge: Box::new(move |run, timed| match &simulation.operations {
                Operations::Typed(typed) => {
                    run.check_results = judge(typed, &run.history, &simulation.checks());
                }
                Operations::Workload(workload) => judge_order(&**workload, &simulation.checks(), run, timed),
            }),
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

    /// Returns clients that perform `size` operations of the load together, besides the scenarios. `draw` decides which of them asks
    /// which node for what.
    fn scripts_of_load(&self, size: usize, draw: u64) -> Scripts {
        let streams = Streams::new(draw);
        let (mut random, mut nodes_of_clients) = (streams.stream("load"), vec![Vec::new(); CLIENTS_OF_LOAD]);
        for _ in 0..size {
            let client: &mut Vec<usize> = &mut nodes_of_clients[random.index(CLIENTS_OF_LOAD)];
            client.push(random.index(self.options.nodes.len()));
        }
        let client = |(client, nodes): (usize, Vec<usize>)| -> Option<Script> {
            let draw_call = Arc::clone(self.draw.as_ref()?);
            Some(Rc::new(move |ctx| {
                let (draw_call, nodes) = (Arc::clone(&draw_call), nodes.clone());
                Box::pin(async move {
                    let mut random = streams.stream(&format!("client.{client}"));
                    for node in nodes {
                        let peer = ctx.peer_as::<N>(ctx.node_ids()[node].clone());
                        let AnyCall(call) = draw_call(peer, &mut random);
                        call.await;
                    }
                    Ok(())
                })
            }))
        };
        let clients = nodes_of_clients.into_iter().enumerate().filter_map(client);
        let clients = clients.chain(self.scripts_of_scenarios()).collect();
        Scripts { clients, title: Some(title_of_load(size, draw)) }
    }
}

/// Returns the first line of an order of events whose clients have operations of the load.
fn title_of_load(size: usize, draw: u64) -> String {
    format!("the load has {size} operations, of draw {draw}")
}

fn numbers_of_load(line: &str) -> Option<(usize, u64)> {
    let (size, draw) = line.strip_prefix("the load has ")?.split_once(" operations, of draw ")?;
    Some((size.parse().ok()?, draw.parse().ok()?))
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
