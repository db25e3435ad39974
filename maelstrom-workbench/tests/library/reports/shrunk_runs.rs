//! What the report of a failing test has of its shrunk run.

use std::{fs, time::Duration};

use maelstrom::DurableMap;
use maelstrom_workbench::{Bounds, Simulation, workload::Echo};
use serde_json::{Value, json};

use super::report::json_of;
use crate::support::panics::panic_of;

/// Returns the data of the report that a failing test names.
fn report_of(test: impl FnOnce()) -> Value {
    let failure = panic_of(test);
    let path = failure.lines().find_map(|line| line.trim().strip_prefix("report: ")).unwrap();

    serde_json::from_slice(&json_of(&fs::read_to_string(path).unwrap())).unwrap()
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Counter {
    ticks: u32,
}

#[maelstrom::node]
impl Counter {
    #[every(1ms)]
    fn tick(&mut self) {
        self.ticks += 1;
    }
}

fn counting_to(last: u32) -> Simulation<Counter> {
    Simulation::<Counter>::without_model()
        .nodes(1)
        .time_limit(Duration::from_secs(60))
        .always("it counts no further", move |nodes| nodes[0].ticks < last)
}

/// Returns the first and the last state of a report, and the number of its steps.
fn span_of_states(report: &Value) -> (&str, &str, usize) {
    let steps = report["states"]["steps"].as_array().unwrap();
    let text = |step: &Value| {
        let index = usize::try_from(step[3].as_u64().unwrap()).unwrap();
        report["states"]["texts"][index].as_str().unwrap()
    };
    (text(&steps[0]), text(steps.last().unwrap()), steps.len())
}

#[test]
fn a_long_shrunk_run_has_all_its_states() {
    let report = report_of(|| counting_to(7_000).seeds(0..1).run().assert_valid());
    let (first, last, _) = span_of_states(&report);

    assert!(!report["info"]["shrunk"].is_null());
    assert_eq!([first, last], ["Counter { ticks: 0 }", "Counter { ticks: 7000 }"]);
}

#[test]
fn a_very_long_shrunk_run_has_its_last_states() {
    let report = report_of(|| counting_to(51_000).seeds(1..2).run().assert_valid());

    assert_eq!(span_of_states(&report), ("Counter { ticks: 1001 }", "Counter { ticks: 51000 }", 50_000));
}

/// Each of its states is large, and differs from all others.
#[derive(Debug, Default)]
struct Garbler {
    has_garbled: bool,
    ticks: u32,
    padding: String,
}

#[maelstrom::node]
impl Garbler {
    #[rpc(reply(echo))]
    fn echo(&mut self, echo: String) -> String {
        self.has_garbled = true;
        echo + "?"
    }

    #[every(2ms)]
    fn tick(&mut self) {
        self.ticks += 1;
        self.padding = "x".repeat(3_000);
    }
}

#[test]
fn a_long_recovery_does_not_displace_the_states_of_the_failure() {
    let test = Simulation::<Garbler>::new(Echo).nodes(1).time_limit(Duration::from_secs(1));
    let test = test.eventually("it ticks", |nodes| nodes[0].ticks > 0).seeds(0..1);

    let report = report_of(|| test.run().assert_valid());
    let (first, last, _) = span_of_states(&report);
    assert!(
        first.contains("has_garbled: false") && last.contains("has_garbled: true"),
        "{first:.60}, {last:.60}"
    );
}

#[test]
fn steps_without_a_message_have_the_names_of_their_timers() {
    let timed = report_of(|| counting_to(1).seeds(2..3).run().assert_valid());
    let traced = report_of(|| counting_to(1).every_order(Bounds::default().timers(2)).assert_valid());

    for report in [timed, traced] {
        let (_, _, steps) = span_of_states(&report);
        let last = report["table"]["events"].as_array().unwrap().last().unwrap();

        assert_eq!([&last["step"], &last["timer"]], [&json!(steps - 1), &json!("the timer `tick`")]);
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Shop {
    reserved: DurableMap<String, bool>,
}

#[maelstrom::node(atomic, durable(reserved))]
impl Shop {
    #[rpc]
    fn reserve(&mut self, is_urgent: bool) {
        self.reserved.insert("tea".to_owned(), is_urgent);
    }

    #[invariant]
    fn nothing_is_urgent(&self) -> bool {
        self.reserved.values().all(|is_urgent| !is_urgent)
    }
}

#[test]
fn a_derived_test_shows_calls_without_their_keys() {
    let report = report_of(|| Simulation::<Shop>::derived().find(20).assert_valid());
    let words = report["messages"]["words"].as_array().unwrap();
    assert!(words.contains(&json!("reserve")) && words.contains(&json!("is_urgent: true")), "{words:?}");

    let whole = report.to_string();
    assert!(!whole.contains("$once") && !whole.contains("@operation"), "{whole}");
}
