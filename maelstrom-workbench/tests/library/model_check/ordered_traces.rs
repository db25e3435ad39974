//! Ordered links in the model checker. `tests/differential` compares it with an enumeration.

use std::cell::RefCell;

use expect_test::expect;
use maelstrom::Context;
use maelstrom_workbench::{Bounds, Simulation, journal::EventKind};

/// Sends n1 the numbers that it gets.
#[derive(Debug, Default)]
struct Relay {
    received: RefCell<Vec<u8>>,
}

#[maelstrom::node]
impl Relay {
    #[rpc]
    fn relay(&self, ctx: &Context<Self>, numbers: Vec<u8>) {
        for number in numbers {
            ctx.peer("n1").number(number);
        }
    }

    #[message]
    fn number(&self, number: u8) {
        if number > 0 {
            self.received.borrow_mut().push(number);
        }
    }
}

/// Each list is relayed for a client of its own.
fn relaying(lists: &[&'static [u8]]) -> Simulation<Relay> {
    lists.iter().fold(Simulation::<Relay>::without_model().nodes(2).ordered_links(), |test, &numbers| {
        test.scenario(async move |cluster| Ok(cluster.client("n0").relay(numbers.to_vec()).await?))
    })
}

fn never(test: Simulation<Relay>, numbers: &'static [u8]) -> Simulation<Relay> {
    test.always("the numbers are allowed", move |nodes| *nodes[1].received.borrow() != numbers)
}

#[test]
fn no_message_overtakes_another_in_a_search_a_walk_or_a_recovery() {
    let is_in_order = |nodes: &[&Relay]| nodes[1].received.borrow().iter().is_sorted_by(|a, b| a >= b);
    let test = relaying(&[&[3, 2, 1]]).always("in order", is_in_order).eventually("in order", is_in_order);
    let bounds = Bounds::default().losses(1).duplicates(1).kills(1);

    let result = test.every_order(bounds);
    result.assert_valid();
    assert!(result.to_string().contains("deliveries across ordered links"), "{result}");

    let result = test.every_order(bounds.states(2).walks(200));
    result.assert_not_found();
    assert!(result.walks >= 200, "{result}");

    test.in_order(r#"c0 → n0: relay {"numbers":[3,2,1]}"#).assert_valid();
}

#[test]
fn states_whose_queues_differ_only_in_order_are_kept_apart() {
    for numbers in [&[1, 2], &[2, 1]] {
        assert!(never(relaying(&[&[1], &[2]]), numbers).every_order(Bounds::default()).failure.is_some());
    }
}

#[test]
fn a_message_that_is_ignored_makes_way_for_the_next() {
    assert!(never(relaying(&[&[0, 0, 1]]), &[1]).every_order(Bounds::default()).failure.is_some());
}

#[test]
fn a_duplicate_arrives_right_after_its_original() {
    let bounds = Bounds::default().duplicates(1);

    never(relaying(&[&[1, 2]]), &[1, 2, 1]).every_order(bounds).assert_valid();
    assert!(never(relaying(&[&[1, 2]]), &[1, 1, 2]).every_order(bounds).failure.is_some());
}

#[test]
fn a_kill_loses_the_messages_to_its_node() {
    let test = relaying(&[&[1]]).eventually("it arrives", |nodes| nodes[1].received.borrow().len() == 1);
    let trace = "c0 → n0: relay {\"numbers\":[1]}\nn1 is killed, and restarts";

    let journal = test.in_order(trace).failure.unwrap().run.journal;
    assert_eq!(journal.last().unwrap().kind, EventKind::ReceiverDown);
}

#[test]
fn a_trace_that_overtakes_is_not_possible() {
    let trace = "c0 → n0: relay {\"numbers\":[1,2]}\nn0 → n1: number {\"number\":2}";

    expect![[r#"
        the Relay test can't be repeated in this order after 1 step
          line 2: this is not possible then: n0 → n1: number {"number":2}
          these are:
            n0 → n1: number {"number":1}
            n0 → n1: number {"number":1} is lost
            n0 → n1: number {"number":1} (and it stays in flight)
            n0 is killed, and restarts
            n1 is killed, and restarts"#]]
    .assert_eq(&relaying(&[&[1, 2]]).in_order(trace).to_string());
}

#[test]
fn a_failing_walk_is_shrunk_to_a_trace_that_keeps_the_order() {
    let test = never(relaying(&[&[0, 1, 2, 3], &[0]]), &[1, 3]);
    let result = test.every_order(Bounds::default().losses(2).duplicates(1).states(1).walks(5_000));
    assert!(result.walks > 0, "{result}");

    let steps = result.failure.unwrap().steps;
    assert_eq!(steps.len(), 5, "{steps:#?}");
    assert!(test.in_order(&steps.join("\n")).failure.is_some());
}
