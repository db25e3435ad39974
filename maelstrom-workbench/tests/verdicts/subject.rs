//! Runs a protocol in the workbench. Only this file is compiled for each type of node.

use std::time::Duration;

use maelstrom::Node;
use maelstrom_workbench::{
    Exploration, Quirk, Report, Run, ScenarioError, Schedule, Simulation, TestCluster,
    checker::RequiredAvailability, nemesis::Nemesis, shrink::Shrunk,
};

use crate::verdicts::{
    added_properties::Added,
    coverage::using,
    limits::Limits,
    test::{ClientCount, Declared, Extra, RECOVERY_TIME, Test},
};

/// A `Simulation`, whatever its type of node.
pub(crate) trait Subject {
    /// Returns it with the options of a test.
    fn tested_by(&self, test: &Test) -> Box<dyn Subject>;
    fn with_property(&self, added: Added) -> Box<dyn Subject>;

    /// Returns it with a value of an option that would change much, if it applied.
    fn with_option(&self, method: &str) -> Box<dyn Subject>;

    fn simulate(&self, seed: u64) -> Run;
    fn search(&self, runs: u64) -> Report;
    fn search_with_freedoms(&self, runs: u64) -> Report;
    /// Whether the seed and the strategy that a search names repeat its run.
    fn has_strategy_for(&self, search: &Report) -> bool;
    fn shrink_seed(&self, seed: u64) -> Option<Shrunk>;
    fn has_turning_point(&self, seed: u64) -> bool;
    fn replay_schedule(&self, schedule: &Schedule) -> Run;
    fn model_check(&self, limits: &Limits) -> Exploration;
    fn replay_trace(&self, trace: &str) -> Exploration;
}

impl<N: Node> Subject for Simulation<N> {
    fn tested_by(&self, test: &Test) -> Box<dyn Subject> {
        let mut simulation = self.clone();

        simulation = with_cluster(simulation, test);
        simulation = with_clients(simulation, test);
        simulation = with_faults(simulation, test);
        simulation = with_extra(simulation, test);

        Box::new(using!(simulation.seeds(test.seed..test.seed + 1)))
    }

    fn with_property(&self, added: Added) -> Box<dyn Subject> {
        Box::new(added.to(self.clone()))
    }

    fn with_option(&self, method: &str) -> Box<dyn Subject> {
        Box::new(crate::verdicts::ignored_options::set(self.clone(), method))
    }

    fn simulate(&self, seed: u64) -> Run {
        using!(self.run_seed(seed))
    }

    fn search(&self, runs: u64) -> Report {
        using!(self.find(runs))
    }

    fn search_with_freedoms(&self, runs: u64) -> Report {
        using!(self.explore(runs))
    }

    fn has_strategy_for(&self, search: &Report) -> bool {
        let run = &search.runs()[0];
        let simulation = self.clone().seeds(run.seed..run.seed + 1);

        using!(simulation.strategy(&search.strategy_name()).find(1)).runs()[0].schedule == run.schedule
    }

    fn shrink_seed(&self, seed: u64) -> Option<Shrunk> {
        using!(self.shrink(seed))
    }

    fn has_turning_point(&self, seed: u64) -> bool {
        using!(self.turning_point(seed)).is_some()
    }

    fn replay_schedule(&self, schedule: &Schedule) -> Run {
        let simulation = self.clone();
        using!(simulation.schedule(schedule.clone()).run()).runs()[0].clone()
    }

    fn model_check(&self, limits: &Limits) -> Exploration {
        using!(self.every_order(limits.bounds()))
    }

    fn replay_trace(&self, trace: &str) -> Exploration {
        using!(self.in_order(trace))
    }
}

/// The protocol has added its other roles and its versions, whose types only it knows.
fn with_cluster<N: Node>(mut simulation: Simulation<N>, test: &Test) -> Simulation<N> {
    let own = test.roles[0];
    simulation = using!(simulation.nodes(own.founders).topology(test.topology));
    simulation = using!(simulation.latency(test.latency).distribution(test.distribution));

    if own.spares > 0 {
        simulation = using!(simulation.spare_nodes(own.name, own.spares));
    }
    if test.has_ordered_links {
        simulation = using!(simulation.ordered_links());
    }
    simulation
}

fn with_clients<N: Node>(mut simulation: Simulation<N>, test: &Test) -> Simulation<N> {
    simulation = using!(simulation.rate(test.rate.into()).time_limit(test.time_limit));
    simulation = using!(simulation.client_timeout(test.client_timeout));

    match test.client_count {
        ClientCount::PerNode(clients) => using!(simulation.clients_per_node(clients)),
        ClientCount::InAll(clients) => using!(simulation.concurrency(clients)),
    }
}

fn with_faults<N: Node>(mut simulation: Simulation<N>, test: &Test) -> Simulation<N> {
    simulation = match &test.nemeses[..] {
        [only] => using!(simulation.nemesis(nemesis(only))),
        all => using!(simulation.nemeses(all.iter().map(nemesis))),
    };

    if !test.survives.is_empty() {
        simulation = using!(simulation.survives(test.survives.iter().map(nemesis)));
    }
    if let Some(longest) = test.max_delay {
        simulation = using!(simulation.max_delay(longest));
    }
    if let Some(kind) = test.by_hand {
        simulation = using!(simulation.scenario(async move |cluster| cause_by_hand(kind, cluster).await));
    }
    using!(simulation.recovery_time(RECOVERY_TIME))
}

fn with_extra<N: Node>(simulation: Simulation<N>, test: &Test) -> Simulation<N> {
    match test.extra {
        None => simulation,
        Some(Extra::Journal) => using!(simulation.journal()),
        Some(Extra::CheckDeterminism) => using!(simulation.check_determinism()),
        Some(Extra::GenerousLimits) => {
            using!(
                simulation.message_limit(100_000).memory_limit(1 << 24).search_time(Duration::from_secs(600))
            )
        }
        Some(Extra::NoAvailability) => using!(simulation.availability(RequiredAvailability::AtLeast(0.0))),
        Some(Extra::Compat) => using!(simulation.maelstrom_compat().allow(Quirk::OneMessageAtATime)),
    }
}

fn nemesis(fault: &Declared) -> Nemesis {
    let mut nemesis = Nemesis::new(fault.kind.parse().expect("there is such a kind"))
        .targets(fault.targets)
        .interval(fault.interval)
        .recovery(fault.recovery)
        .probability(fault.probability);

    if let Some(role) = fault.role {
        nemesis = nemesis.role(role);
    }
    if fault.hits_services {
        nemesis = nemesis.with_services();
    }
    nemesis
}

/// Lets a fault hit the first node for a while.
async fn cause_by_hand<N: Node>(kind: &str, cluster: TestCluster<N>) -> Result<(), ScenarioError> {
    let node = cluster.nodes()[0].to_string();
    cluster.sleep(Duration::from_millis(300)).await;

    match kind {
        "kill" => cluster.kill(&node).await,
        "pause" => cluster.pause(&node).await,
        _ => cluster.partition([&[&node]]).await,
    }
    cluster.sleep(Duration::from_millis(200)).await;

    match kind {
        "kill" => cluster.restart().await,
        "pause" => cluster.resume().await,
        _ => cluster.heal().await,
    }
    Ok(())
}
