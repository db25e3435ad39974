//! The protocol whose failures `explore` stored in the sample `explore`. A backup applies the primary's writes in the order in
//! which they arrive.

use std::time::Duration;

use maelstrom::Context;
use maelstrom_workbench::{Simulation, checker::Verdict, nemesis::Nemesis};

use crate::samples;

const PROPERTY: &str = "no backup goes back";

#[derive(Debug, Default, Hash)]
struct Copies {
    issued: u64,
    applied: u64,
    went_back: bool,
}

#[maelstrom::node]
impl Copies {
    #[rpc]
    fn write(&mut self, ctx: &Context<Self>) {
        self.issued += 1;
        if ctx.id() == "n0" {
            ctx.peer("n1").apply(self.issued);
        }
    }

    #[message]
    fn apply(&mut self, number: u64) {
        self.went_back |= number < self.applied;
        self.applied = number;
    }

    #[status]
    fn status(&self) -> String {
        format!("applied {}", self.applied)
    }
}

fn test(rate: f64) -> Simulation<Copies> {
    Simulation::<Copies>::without_model()
        .nodes(2)
        .load(|node, _| node.write().into())
        .rate(rate)
        .time_limit(Duration::from_secs(1))
        .survives([Nemesis::reordering()])
        .always(PROPERTY, |nodes| nodes.iter().all(|node| !node.went_back))
}

fn read(file: &str) -> String {
    samples::read("2f4e7614", &format!("explore/{file}"))
}

#[test]
fn the_failure_of_a_run_and_its_shrunk_run_are_replayed() {
    for file in ["run/schedule.json", "run/shrunk/schedule.json"] {
        let report = test(10.0).schedule(read(file).parse().unwrap()).run();

        assert_eq!(report.verdict(), Verdict::Invalid, "{file}");
        assert_eq!(report.violated_property(), Some(PROPERTY), "{file}");
    }
}

#[test]
fn the_failure_of_a_model_check_is_replayed_to_its_last_step() {
    let trace = read("check/steps.txt");
    let result = test(2.0).in_order(&trace);
    assert_eq!(result.verdict(), Verdict::Invalid, "{result}");

    let failure = result.failure.unwrap();
    assert_eq!(failure.steps, trace.lines().filter(|line| !line.starts_with('#')).collect::<Vec<_>>());
    assert!(failure.reason.contains(PROPERTY), "{}", failure.reason);
}
