//! A saved schedule that no longer fits its node does not pass.

use expect_test::expect;
use maelstrom_workbench::{Report, Simulation};

use super::panic_of;

#[derive(Default)]
struct Garage;

#[maelstrom::node]
#[allow(unused_variables)]
impl Garage {
    #[rpc(reply(ticket))]
    fn park(&mut self, #[field(alias = "car")] plate: String, floor: Option<u8>) -> Option<u64> {
        floor.map(u64::from)
    }

    #[rpc]
    fn leave(&mut self, ticket: u64) {}
}

const SAVED: &str = r#"{"seed": 0, "nodes": ["n0"], "concurrency": 1, "steps": [
    {"time": 0, "worker": 0, "f": "park", "value": {"@call": 1, "plate": "a", "floor": 2}},
    {"time": 100000000, "worker": 0, "f": "leave", "value": {"@call": 2, "ticket": "@1/ticket|7"}}]}"#;

fn replay((old, new): (&str, &str)) -> Report {
    Simulation::<Garage>::derived().schedule(SAVED.replace(old, new).parse().unwrap()).run()
}

#[test]
fn an_alias_a_new_option_and_another_reply_still_fit() {
    for edit in [("", ""), ("plate", "car"), (r#", "floor": 2"#, "")] {
        replay(edit).assert_valid();
    }
}

#[test]
fn each_misfit_is_named() {
    let edits = [
        ("leave", "exit"),
        ("plate", "sign"),
        ("floor", "level"),
        (r#""a""#, "5"),
        ("/ticket", "/token"),
        ("/ticket", "/ticket/id"),
    ];
    let messages = edits.map(|edit| panic_of(|| replay(edit).assert_valid()));

    expect![[r#"
        the Garage test is unknown: the schedule no longer fits the node: its call `exit` has no handler. Edit the schedule, or search again
        the Garage test is unknown: the schedule no longer fits the node: its call `park` lacks the field `plate`. Edit the schedule, or search again
        the Garage test is unknown: the schedule no longer fits the node: its call `park` has a field `level`, which the handler does not take. Edit the schedule, or search again
        the Garage test is unknown: the schedule no longer fits the node: its call `park` has a field `plate` that can't be read: invalid type: integer `5`, expected a string. Edit the schedule, or search again
        the Garage test is unknown: the schedule no longer fits the node: it takes `token` from a reply that has no such value. Edit the schedule, or search again
        the Garage test is unknown: the schedule no longer fits the node: it takes `ticket/id` from a reply that has no such value. Edit the schedule, or search again"#]].assert_eq(&messages.join("\n"));
}
