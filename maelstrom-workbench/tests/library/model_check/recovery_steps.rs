//! What the run and the text of a counterexample show of its recovery, and of the statuses of nodes.

use std::collections::BTreeSet;

use expect_test::expect;
use maelstrom::Context;
use maelstrom_workbench::{
    Bounds, FailingOrder, Simulation,
    journal::{Cause, EventKind},
};
use test_support::time::ms;

use crate::support::counterexample::assert_fails;

#[derive(Debug, Default, Hash)]
struct Sender {
    is_sending: bool,
    is_counting: bool,
    count: u64,
    copy: u64,
}

#[maelstrom::node]
impl Sender {
    /// Lets the node send the same value for ever.
    #[rpc]
    fn repeat(&mut self) {
        self.is_sending = true;
    }

    /// Lets the node send rising values.
    #[rpc]
    fn count(&mut self) {
        self.is_sending = true;
        self.is_counting = true;
    }

    #[every(100ms)]
    fn flush(&mut self, ctx: &Context<Self>) {
        if self.is_sending {
            self.count += u64::from(self.is_counting);
            ctx.peers(ctx.others()).overwrite(self.count);
        }
    }

    #[message]
    fn overwrite(&mut self, value: u64) {
        self.copy = value;
    }

    #[status]
    fn status(&self) -> String {
        match (self.is_sending, self.copy) {
            (true, _) => "sends".to_owned(),
            (false, 0) => "is empty".to_owned(),
            (false, _) => "has a copy".to_owned(),
        }
    }
}

fn senders(nodes: usize) -> Simulation<Sender> {
    Simulation::<Sender>::without_model().nodes(nodes)
}

fn never_silent() -> Simulation<Sender> {
    senders(2).eventually("nobody sends", |nodes| nodes.iter().all(|node| !node.is_sending))
}

fn ids(failure: &FailingOrder, kind: EventKind) -> BTreeSet<u64> {
    failure.run.journal.iter().filter(|event| event.kind == kind).map(|event| event.id).collect()
}

/// Returns the lines of a replay before its reason, and asserts that its whole text replays as the same text.
fn story(test: &Simulation<Sender>, steps: &str) -> String {
    let printed = test.in_order(steps).to_string();
    assert_eq!(test.in_order(&printed).to_string(), printed);

    let lines = printed.lines().skip(1).take_while(|line| !line.starts_with("  so "));
    lines.map(str::trim).collect::<Vec<_>>().join("\n")
}

#[test]
fn a_run_ends_with_the_delivery_that_breaks_an_invariant_in_the_recovery() {
    let test = senders(3)
        .load(|node, _| node.count().into())
        .always("no copy changes", |nodes| nodes.iter().all(|node| node.copy == 0))
        .eventually("true", |_| true);

    let found = assert_fails(&test, Bounds::default().operations(1).timers(0), "no copy changes");
    let replayed = test.in_order(&found.steps.join("\n")).failure.unwrap();

    for failure in [found, replayed] {
        let delivery = failure.run.journal.last().unwrap();
        assert!(delivery.kind == EventKind::Receive && delivery.line.contains("overwrite"), "{delivery:?}");

        let state = failure.run.states.last().unwrap();
        assert!(state.text.contains("copy: 1") && state.cause == Cause::Message(delivery.id), "{state:?}");
        assert_eq!(state.time, failure.run.problems[0].time);

        // The message to the third node is still in flight.
        assert_eq!(ids(&failure, EventKind::Send).len(), ids(&failure, EventKind::Receive).len() + 1);
    }
}

#[test]
fn a_long_recovery_lacks_the_states_of_its_middle_but_no_message() {
    let failure = never_silent().recovery_time(ms(300_050)).in_order("c0 → n0: count").failure.unwrap();
    let run = &failure.run;

    assert!(run.states.len() < 2_100);
    assert_eq!(ids(&failure, EventKind::Send).len() as u64, run.servers.sent + run.clients.sent);
    assert!(run.states.iter().any(|state| state.text.contains("copy: 1 ")));
    assert!(run.states.iter().rfind(|state| state.node == 1).unwrap().text.contains("copy: 3000 "));
    assert_eq!(ids(&failure, EventKind::Send), ids(&failure, EventKind::Receive));

    expect!["the report leaves out the states after 4001 steps in the middle of the recovery"]
        .assert_eq(&run.warnings.join("\n"));
}

#[test]
fn a_loop_with_rising_values_is_told_once() {
    expect![[r#"
        1. c0 → n0: count
        ↳ n0 → c0: count_ok
        ↳ [n0: sends]
        ↳ the recovery begins: no more faults, and messages arrive at once
        ↳ 0.100 s into the recovery, n0 handles the timer `flush`
        ↳ 0.100 s into the recovery, n0 → n1: overwrite {"value":1} [n1: has a copy]
        ↳ 0.200 s into the recovery, n0 handles the timer `flush`
        ↳ 0.200 s into the recovery, n0 → n1: overwrite {"value":2}
        ↳ (the last 2 steps are one turn of a loop, which repeats 98 more times with other values, until 10.000 s)"#]]
    .assert_eq(&story(&never_silent(), "c0 → n0: count"));
}

#[test]
fn a_loop_without_an_effect_is_told_once_if_a_liveness_property_fails() {
    expect![[r#"
        1. c0 → n0: repeat
        ↳ n0 → c0: repeat_ok
        ↳ [n0: sends]
        ↳ the recovery begins: no more faults, and messages arrive at once
        ↳ 0.100 s into the recovery, n0 handles the timer `flush`
        ↳ 0.100 s into the recovery, n0 → n1: overwrite {"value":0}
        ↳ (the last 2 steps are one turn of a loop, which repeats 99 more times, until 10.000 s)"#]]
    .assert_eq(&story(&never_silent(), "c0 → n0: repeat"));
}

#[test]
fn the_turn_in_which_an_invariant_breaks_follows_the_loop() {
    let test = never_silent().always("copies are small", |nodes| nodes.iter().all(|node| node.copy < 20));

    expect![[r#"
        1. c0 → n0: count
        ↳ n0 → c0: count_ok
        ↳ [n0: sends]
        ↳ the recovery begins: no more faults, and messages arrive at once
        ↳ 0.100 s into the recovery, n0 handles the timer `flush`
        ↳ 0.100 s into the recovery, n0 → n1: overwrite {"value":1} [n1: has a copy]
        ↳ 0.200 s into the recovery, n0 handles the timer `flush`
        ↳ 0.200 s into the recovery, n0 → n1: overwrite {"value":2}
        ↳ (the last 2 steps are one turn of a loop, which repeats 17 more times with other values, until 1.900 s)
        ↳ 2.000 s into the recovery, n0 handles the timer `flush`
        ↳ 2.000 s into the recovery, n0 → n1: overwrite {"value":20}"#]]
    .assert_eq(&story(&test, "c0 → n0: count"));
}

#[test]
fn a_step_is_followed_by_the_status_that_it_has_changed() {
    let test = senders(2).always("no copy changes", |nodes| nodes.iter().all(|node| node.copy == 0));
    let steps =
        "n1 is killed, and restarts\nc0 → n0: count\na timer of n0 fires\nn0 → n1: overwrite {\"value\":1}";

    expect![[r#"
        1. n1 is killed, and restarts
        2. c0 → n0: count
        ↳ n0 → c0: count_ok
        ↳ [n0: sends]
        3. a timer of n0 fires
        ↳ it handles the timer `flush`
        4. n0 → n1: overwrite {"value":1}
        ↳ [n1: has a copy]"#]]
    .assert_eq(&story(&test, steps));
}

#[test]
fn a_run_has_the_state_of_a_node_whose_timer_fires_with_that_of_another() {
    let test = senders(2).always("nobody counts", |nodes| nodes.iter().all(|node| node.count == 0));
    let steps = "all nodes share one clock\nc0 → n0: count\nonly the next timer of n1 fires";
    let states = test.in_order(steps).failure.unwrap().run.states;

    assert!(states.iter().rfind(|state| state.node == 0).unwrap().text.contains("count: 1"), "{states:?}");
}
