//! The statuses that nodes give for reports.

use std::{
    sync::atomic::{AtomicUsize, Ordering},
    time::Duration,
};

use maelstrom::{Context, Part};
use maelstrom_workbench::{Run, Simulation, checker::Verdict, nemesis::Nemesis, workload::Echo};

#[derive(Default)]
struct Warming {
    echoes: u64,
}

#[maelstrom::node]
impl Warming {
    #[rpc(reply(echo))]
    fn echo(&mut self, ctx: &Context<Self>, echo: String) -> String {
        (0..1_000).for_each(|_| ctx.log("noise"));
        self.echoes += 1;
        echo
    }

    #[status]
    fn warmth(&self) -> &str {
        if self.echoes < 3 { "cold" } else { "warm\nnow" }
    }
}

#[derive(Default)]
struct Owner {
    inner: Part<Warming>,
}

#[maelstrom::node(parts(inner: Warming))]
impl Owner {}

static CALLS: AtomicUsize = AtomicUsize::new(0);

#[derive(Default)]
struct Panicking;

#[maelstrom::node]
impl Panicking {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }

    #[status]
    fn status(&self) -> String {
        CALLS.fetch_add(1, Ordering::Relaxed);
        panic!("no status");
    }
}

fn statuses(run: &Run) -> Vec<&str> {
    run.logs.iter().filter_map(|line| line.text.strip_prefix("#[status] ")).collect()
}

fn one<N: maelstrom::Node<Config = ()>>() -> Simulation<N> {
    Simulation::new(Echo).nodes(1).time_limit(Duration::from_secs(5))
}

#[test]
fn each_change_is_kept_however_much_the_node_logs() {
    let run = one::<Warming>().journal().run_seed(0);

    assert_eq!(statuses(&run), ["cold", "warm now"]);
    assert!(run.logs.len() > 10_000 && run.logs.is_sorted_by_key(|line| line.time));
}

#[test]
fn a_node_without_a_status_has_that_of_its_part() {
    assert_eq!(statuses(&one::<Owner>().journal().run_seed(0)), ["cold", "warm now"]);
}

#[test]
fn a_node_that_restarts_has_a_status_again() {
    let kills = Nemesis::kills().interval(Duration::from_secs(1));
    let run = one::<Warming>().rate(0.1).nemesis(kills).journal().run_seed(0);

    assert!(statuses(&run).starts_with(&["cold", "cold"]), "{:?}", statuses(&run));
}

#[test]
fn the_method_runs_only_for_a_report_and_cannot_change_the_verdict() {
    one::<Panicking>().seeds(0..3).run().assert_valid();
    one::<Panicking>().find(6).assert_valid();
    assert_eq!(CALLS.load(Ordering::Relaxed), 0);

    let run = one::<Panicking>().journal().run_seed(0);
    assert_eq!(
        (run.verdict(), statuses(&run)),
        (Verdict::Valid, vec!["unknown: its status method panicked"])
    );
    assert_eq!(CALLS.load(Ordering::Relaxed), 1);
}

#[derive(Default)]
struct Imitating;

#[maelstrom::node]
impl Imitating {
    #[rpc(reply(echo))]
    fn echo(&self, ctx: &Context<Self>, echo: String) -> String {
        ctx.log("#[status] leader");
        echo + "!"
    }
}

#[test]
fn a_log_line_that_looks_like_a_status_stays_a_log_line_in_the_report() {
    let failure = std::panic::catch_unwind(|| one::<Imitating>().run().assert_valid()).unwrap_err();
    let (_, path) = failure.downcast_ref::<String>().unwrap().rsplit_once("report: ").unwrap();

    let page = std::fs::read_to_string(path).unwrap();
    let data: serde_json::Value = serde_json::from_slice(&super::report::json_of(&page)).unwrap();

    assert_eq!(data["statuses"], serde_json::json!([]));
    assert_eq!(data["logs"][0]["text"], "#[status] leader");
}
