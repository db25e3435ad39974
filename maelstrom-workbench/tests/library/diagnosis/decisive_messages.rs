//! The text of a failure has the body of each message that a fault has hit, and all receivers of a request in a loop.

use std::{collections::BTreeSet, time::Duration};

use expect_test::expect;
use maelstrom::{Context, NodeId};
use maelstrom_workbench::{Simulation, nemesis::Nemesis};

use crate::support::panics::panic_of;

/// `n0` needs the consent of all others, and one of them never gives it.
#[derive(Debug, Default, Hash)]
struct Member {
    is_silent: bool,
    consents: BTreeSet<NodeId>,
    petitions: u64,
}

#[maelstrom::node]
impl Member {
    #[rpc]
    fn silence(&mut self) {
        self.is_silent = true;
    }

    #[every(100ms)]
    fn beat(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).heartbeat();
    }

    #[every(1030ms)]
    fn campaign(&self, ctx: &Context<Self>) {
        if ctx.id() == "n0" {
            ctx.peers(ctx.others()).petition();
        }
    }

    #[message]
    fn heartbeat(&self) {}

    #[message]
    fn petition(&mut self, ctx: &Context<Self>) {
        if !self.is_silent {
            self.petitions += 1;
            ctx.peer("n0").consent();
        }
    }

    #[message]
    fn consent(&mut self, ctx: &Context<Self>) {
        self.consents.insert(ctx.sender().clone());
    }
}

fn members(nodes: usize) -> Simulation<Member> {
    Simulation::<Member>::without_model()
        .nodes(nodes)
        .eventually("all consent", |nodes| nodes[0].consents.len() + 1 == nodes.len())
}

/// Returns the lines of a failure that have these words, without their times.
fn lines_with<'f>(failure: &'f str, words: &str) -> Vec<&'f str> {
    let lines = failure.lines().filter(|line| line.contains(words));
    lines.filter_map(|line| Some(line.split_once(" s  ")?.1)).collect()
}

#[test]
fn a_turn_has_all_receivers_of_the_request_and_all_nodes_that_answer() {
    for (nodes, silent) in [(3, 2), (5, 1), (5, 4), (7, 3)] {
        let test = members(nodes)
            .scenario(async move |cluster| Ok(cluster.client(&format!("n{silent}")).silence().await?))
            .recovery_time(Duration::from_secs(5))
            .diagnosis_time(Duration::ZERO);
        let failure = panic_of(|| test.run().assert_valid());

        let others = |without| {
            let others = (1..nodes).filter(|node| *node != without).map(|node| format!("n{node}"));
            others.collect::<Vec<_>>().join(", ")
        };
        assert_eq!(lines_with(&failure, ": petition"), [format!("n0 → {}: petition (repeats)", others(0))]);
        assert_eq!(
            lines_with(&failure, ": consent"),
            [format!("{} → n0: consent (repeats)", others(silent))]
        );
        assert!((3..=8).contains(&lines_with(&failure, "(repeats)").len()), "{failure}");
    }
}

#[test]
fn a_turn_of_a_recovery_has_the_receiver_that_ignores_the_request() {
    let failure = members(3).in_order("c0 → n1: silence").to_string();
    let turn: Vec<&str> =
        failure.lines().filter_map(|line| line.split_once("↳ ")).map(|(_, step)| step).collect();

    expect![[r#"
        n1 → c0: silence_ok
        the recovery begins: no more faults, and messages arrive at once
        1.030 s into the recovery, n0 handles the timer `campaign`
        1.030 s into the recovery, n0 → n2: petition
        1.030 s into the recovery, n2 → n0: consent
        2.060 s into the recovery, n0 handles the timer `campaign`
        2.060 s into the recovery, n0 → n1: petition
        2.060 s into the recovery, n0 → n2: petition
        (the last 3 steps are one turn of a loop, which repeats 7 more times, until 9.270 s)
        9.300 s into the recovery, n0 handles the timer `beat`
        9.300 s into the recovery, n1 handles the timer `beat`
        9.300 s into the recovery, n0 → n1: heartbeat
        9.300 s into the recovery, n2 handles the timer `beat`
        9.300 s into the recovery, n0 → n2: heartbeat
        9.300 s into the recovery, n1 → n0: heartbeat
        9.300 s into the recovery, n1 → n2: heartbeat
        9.300 s into the recovery, n2 → n0: heartbeat
        9.300 s into the recovery, n2 → n1: heartbeat
        (the last 9 steps are one turn of a loop, which repeats 6 more times, until 9.900 s)"#]]
    .assert_eq(&turn.join("\n"));
}

/// `n0` numbers its updates, and `n1` expects each number once and in order.
#[derive(Debug, Default)]
struct Numbers {
    sent: u64,
    received: Vec<u64>,
}

#[maelstrom::node]
impl Numbers {
    #[rpc]
    fn send(&mut self, ctx: &Context<Self>) {
        if ctx.id() == "n0" {
            self.sent += 1;
            ctx.peer("n1").update("x".repeat(1_000), self.sent);
        }
    }

    #[message]
    fn update(&mut self, comment: String, number: u64) {
        self.received.extend((!comment.is_empty()).then_some(number));
    }
}

#[test]
fn a_message_that_a_fault_has_hit_has_all_its_fields() {
    let faults = [Nemesis::loss(), Nemesis::duplication(), Nemesis::reordering(), Nemesis::partitions()];

    let told = faults.map(|fault| {
        let test = Simulation::<Numbers>::without_model()
            .nodes(2)
            .load(|node, _| node.send().into())
            .rate(100.0)
            .seeds(0..3)
            .time_limit(Duration::from_secs(4))
            .nemesis(fault.interval(Duration::from_millis(500)))
            .always("in order", |nodes| {
                nodes[1].received.iter().copied().zip(1..).all(|(one, other)| one == other)
            });
        let failure = panic_of(|| test.run().assert_valid());

        // A long field is cut, and hides no other.
        let lines = lines_with(&failure, "`update`").join("\n");
        assert!(lines.contains(&"x".repeat(300)) && lines.len() < 2_000, "{failure}");
        lines.replace("xx", "").replace("x…", "…")
    });
    expect![[r#"
        `update` from n0 to n1 was dropped: {"comment":"…,"number":1}
        a copy of `update` from n0 reached n1 6.5 ms late: {"comment":"…,"number":1}
        `update` from n0 to n1 was overtaken by a later message: {"comment":"…,"number":4}
        `update` from n0 to n1 was stopped by the partition: {"comment":"…,"number":1}"#]]
    .assert_eq(&told.join("\n"));
}
