//! Events of `log` and `tracing` in simulations. Loggers are global, so some tests run in a child process.

use std::{collections::BTreeSet, env, process::Stdio, time::Duration};

use maelstrom::Context;
use maelstrom_workbench::{
    Bounds, Run, Simulation,
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    lockstep,
    nemesis::Nemesis,
    run_report::{ReportData, RunInfo},
    workload::Broadcast,
};
use test_support::logging::stderr_of;

/// Logs as a dependency does, without a context.
fn library(text: &str) {
    log::info!(target: "old", "{text}");
    tracing::info!(target: "new", "{text}");
}

/// A broadcast node that does not gossip, and so fails in a cluster.
#[derive(Debug, Default)]
struct Talker {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Talker {
    #[rpc]
    fn topology(&self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        library(&format!("{} at {:?}", ctx.id(), ctx.now()));
        self.seen.insert(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[rpc]
    fn fail(&self) {
        panic!("as asked");
    }
}

fn simulation() -> Simulation<Talker> {
    Simulation::new(Broadcast).nodes(3).rate(10.0).time_limit(Duration::from_secs(3))
}

/// The `main` of a child process.
pub(crate) fn play(role: &str) {
    let own_subscriber = || tracing_subscriber::fmt().without_time().with_writer(std::io::stderr).init();
    let panicking = Simulation::<Talker>::without_model()
        .scenario(async |cluster| Ok(cluster.client("n0").fail().await?));

    match role {
        "node" => maelstrom::run::<Talker>().unwrap(),
        "runs" => {
            own_subscriber();
            simulation().run_seed(0);
            simulation().run_seed(0);
            panicking.run_seed(0);
        }
        "reruns" => {
            // A subscriber can be installed after nodes have run.
            simulation().run_seed(0);
            own_subscriber();

            let shrunk = simulation().journal().shrink(0).unwrap();
            assert!(shrunk.run.logs.iter().any(|line| line.text.starts_with("INFO new: ")));
            simulation().check_determinism().turning_point(0);
            panicking.shrink(0).unwrap();
            assert_eq!(simulation().nodes(2).every_order(Bounds::default()).verdict(), Verdict::Invalid);
            assert_eq!(simulation().find(3).verdict(), Verdict::Invalid);
        }
        _ => panic!("there is no role `{role}`"),
    }
}

/// Asserts that each log line has the node and the time that its handler saw.
fn assert_attributed(run: &Run) {
    const EPOCH: Duration = Duration::from_secs(1_704_067_200);

    assert!(run.logs.len() > 4);
    for (line, target) in run.logs.iter().zip(["old", "new"].into_iter().cycle()) {
        let node = line.node.as_ref().unwrap();
        assert_eq!(line.text, format!("INFO {target}: {node} at {:?}", line.time.saturating_sub(EPOCH)));
    }
}

pub(crate) fn simulated_events_have_their_node_and_virtual_time_and_are_in_the_report() {
    for run in simulation().journal().seeds(0..8).run().runs() {
        assert_attributed(run);
        assert_eq!(run.logs, simulation().run_seed(run.seed).logs);

        let report = ReportData::new(run, RunInfo::new("broadcast"));
        assert!(report.logs.iter().map(|entry| &entry.text).eq(run.logs.iter().map(|line| &line.text)));
    }
}

pub(crate) fn wrong_clocks_do_not_move_log_lines() {
    let faults =
        [Nemesis::kills(), Nemesis::wrong_clocks()].map(|fault| fault.interval(Duration::from_secs(1)));
    for run in simulation().time_limit(Duration::from_secs(30)).nemeses(faults).seeds(0..4).run().runs() {
        assert!(!run.logs.is_empty());
        assert!(run.logs.is_sorted_by_key(|line| line.time), "seed {}", run.seed);
    }
}

pub(crate) fn events_of_a_program_in_lock_step_reach_the_run() {
    let program = env::current_exe().unwrap();
    let arguments = ["--role=node".to_owned()];
    let options = ClusterOptions::new(["n0", "n1"]);

    let run =
        lockstep::simulate(&program, &arguments, Stdio::inherit, options, &Broadcast, &Options::default());
    assert_attributed(&run.unwrap());
}

pub(crate) fn reruns_print_nothing() {
    let of_first_runs = stderr_of("runs", "", "");
    assert!(of_first_runs[0].starts_with("INFO new: "));
    assert!(of_first_runs.contains(&"as asked".to_owned()));

    assert_eq!(stderr_of("reruns", "", ""), of_first_runs);
}
