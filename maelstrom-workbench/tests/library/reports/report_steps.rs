//! What a report says about the steps of a run: those that led to a failure, the states of nodes, and their log lines.

use std::time::Duration;

use expect_test::{Expect, expect};
use maelstrom_workbench::{
    __private::html::StoryTarget,
    Simulation,
    nemesis::Nemesis,
    run_report::{ReportData, RunInfo},
    workload::Broadcast,
};
use test_support::fixtures::{LOST_VALUE, SHRUNK, SendsOnce, TXN_CYCLE};

use crate::diagnosis::explanations::{MisnamedField, silent_after_restarts};

/// Compares the steps that led to a failure, and checks that what they are about is in the report.
fn assert_steps(data: &ReportData, expected: &Expect) {
    let mut lines = Vec::new();
    for step in &data.story {
        let target = match &step.target {
            StoryTarget::Operation(index) => {
                assert!(data.operations.iter().any(|operation| operation.index == *index), "{step:?}");
                "operation"
            }
            StoryTarget::Message(id) => {
                assert!(data.messages.id.contains(id), "{step:?}");
                "message"
            }
            StoryTarget::Node(node) => {
                assert!(data.nodes.contains(node), "{step:?}");
                "node"
            }
            StoryTarget::Run => "run",
        };
        lines.push(format!("{} ms, {target}: {}", step.time / 1_000, step.text));
    }
    assert!(data.story.is_sorted_by_key(|step| step.time), "{lines:#?}");
    expected.assert_eq(&lines.join("\n"));
}

fn failure<N: maelstrom::Node>(simulation: Simulation<N>) -> ReportData {
    let report = simulation.journal().seeds(0..20).run();
    ReportData::new(report.first_failure().unwrap(), RunInfo::new("broadcast"))
}

#[test]
fn the_steps_of_a_lost_value_have_the_messages_that_were_stopped() {
    assert_steps(
        &LOST_VALUE,
        &expect![[r#"
            2 ms, run: a partition separated n4 from n0, n1, n2 and n3
            15 ms, operation: process 2 (at n2): broadcast 0 → ok after 1.1 ms
            36 ms, message: `gossip` with 0 from n2 to n4 was partitioned, and not sent again
            2434 ms, run: the partition healed
            7319 ms, run: a partition separated n2 from n0, n1, n3 and n4
            12569 ms, run: the partition healed
            17850 ms, run: n0 received nothing from n1 and n2, n1 received nothing from n0 and n3, n2 received nothing from n0 and n4, n3 received nothing from n1 and n4 and n4 received nothing from n2 and n3
            19990 ms, run: the partition healed
            29990 ms, operation: process 1 (at n1): read → ok [0,1,3,4,6,7,8,9,10,11,13,14,15,16,17,19,21,22,23,25,26,27,2… after 0.1 ms
            29990 ms, operation: process 2 (at n2): read → ok [0,1,3,4,6,7,8,9,10,11,13,14,15,16,17,19,21,22,23,25,26,27,2… after 1 ms
            29990 ms, operation: process 4 (at n4): read → ok [2,5,12,18,20,24,28,34,38,45,49,55,61,62,63,64,65,66,67,68,6… after 0 ms; it misses 0 and 91 more"#]],
    );
    assert_steps(
        &SHRUNK,
        &expect![[r#"
            1 ms, run: a partition separated n4 from n2 and n3
            1 ms, operation: process 1 (at n3): broadcast 0 → ok after 1 ms
            51 ms, message: `gossip` with 0 from n3 to n4 was partitioned, and not sent again
            88 ms, run: the partition healed
            10088 ms, operation: process 0 (at n2): read → ok [0] after 1.3 ms
            10088 ms, operation: process 1 (at n3): read → ok [0] after 0.9 ms
            10088 ms, operation: process 2 (at n4): read → ok [] after 0.3 ms; it misses 0"#]],
    );
}

#[test]
fn the_steps_of_a_node_that_is_silent_since_its_restart_have_the_restart() {
    let simulation = silent_after_restarts();
    assert_steps(
        &failure(simulation),
        &expect![[r#"
            9285 ms, node: n3 was killed
            9285 ms, node: n3 restarted
            9285 ms, node: n3 was restarted at 9.29 s and has sent no `gossip` since, nor received `topology` (a possible cause)
            12928 ms, operation: process 3 (at n3): broadcast 35 → ok after 0.3 ms
            12928 ms, node: n0, n1, n2, n4 never got a message with 35
            15942 ms, node: n1 was killed
            19667 ms, node: n1 restarted
            19667 ms, node: n1 was restarted at 19.67 s and has sent no `gossip` since, nor received `topology` (a possible cause)
            31083 ms, operation: process 3 (at n3): read → ok [0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21,22,… after 1.6 ms
            31083 ms, operation: process 4 (at n4): read → ok [0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21,22,… after 1 ms
            31086 ms, operation: process 6 (at n1): read → ok [0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21,22,… after 3.1 ms; it misses 35 and 1 more"#]],
    );
}

#[test]
fn the_steps_of_malformed_replies_have_each_kind() {
    let simulation = Simulation::<MisnamedField>::new(Broadcast).time_limit(Duration::from_secs(10));
    assert_steps(
        &failure(simulation),
        &expect![[r#"
            531 ms, operation: process 2 (at n2): broadcast 0 → fail after 2.1 ms: error 12 (malformed-request): `broadcast`: the field `value` is missing; the message has `message`
            19997 ms, operation: process 28 (at n3): read → info after 0.8 ms: malformed reply: it has the field `values` instead of `messages`
            19997 ms, operation: process 19 (at n4): read → info after 1.3 ms: malformed reply: it has the field `values` instead of `messages`
            19997 ms, operation: process 31 (at n1): read → info after 0.3 ms: malformed reply: it has the field `values` instead of `messages`
            19999 ms, run: clients tried to add 29 values, but none was read"#]],
    );
}

#[test]
fn the_steps_of_a_cycle_are_its_transactions() {
    assert_steps(
        &TXN_CYCLE,
        &expect![[r#"
            81 ms, operation: T2, process 3 (at n0): txn [["append",1,9],["r",1,null]] → ok [["append",1,9],["r",1,[1,3,5,9]]] after 20 ms
            96 ms, operation: T1, process 7 (at n0): txn [["r",1,null],["append",0,11],["r",1,null],["append",0,12]] → ok [["r",1,[1,3,5]],["append",0,11],["r",1,[1,3,5]],["append",0… after 21 ms
            124 ms, operation: process 3 (at n0): txn [["r",2,null],["r",2,null]] → ok [["r",2,[]],["r",2,[]]] after 21 ms
            124 ms, operation: T3, process 0 (at n0): txn [["r",0,null],["r",1,null],["append",1,13],["r",1,null]] → ok [["r",0,[2,7,8]],["r",1,[1,3,5,9]],["append",1,13],["r",1,[1… after 20 ms"#]],
    );
}

#[test]
fn states_are_recorded_after_each_step_of_nodes_that_implement_debug() {
    let (states, messages) = (&SHRUNK.states, &SHRUNK.messages);
    assert!(states.steps.len() > 10 && states.steps.is_sorted_by_key(|(time, ..)| *time));
    for (time, node, message, text) in &states.steps {
        assert!(states.texts[*text].starts_with("StopsRetryingEarly { seen: {"), "{}", states.texts[*text]);
        // Messages from before the history's clock began are not in the report.
        let Ok(id) = u64::try_from(*message) else { continue };
        let Ok(k) = messages.id.binary_search(&id) else { continue };
        assert_eq!(messages.words[messages.dest[k]], SHRUNK.nodes[*node]);
        assert_eq!(messages.sent[k] + messages.took[k], *time);
        if messages.words[messages.kind[k]] == "broadcast" {
            let value = messages.words[messages.text[k]].strip_prefix("message: ").unwrap();
            assert!(states.texts[*text].contains(value), "{} without {value}", states.texts[*text]);
        }
    }
    let without_debug = Simulation::<SendsOnce>::new(Broadcast)
        .rate(50.0)
        .nemesis(Nemesis::loss().probability(0.5))
        .journal()
        .shrink(3)
        .unwrap();
    assert_eq!(without_debug.run.states, []);
}

#[test]
fn log_lines_have_the_time_and_the_node() {
    let messages = &SHRUNK.messages;
    let is_ack = |k: &usize| messages.words[messages.kind[*k]] == "ack" && messages.end[*k] == 0;
    let mut expected: Vec<_> = (0..messages.len())
        .filter(is_ack)
        .map(|k| {
            let [src, dest, text] =
                [&messages.src, &messages.dest, &messages.text].map(|column| &*messages.words[column[k]]);
            let value = text.strip_prefix("message: ").unwrap();
            (messages.sent[k] + messages.took[k], dest, format!("{src} has {value}"))
        })
        .collect();
    expected.sort();
    let mut logs: Vec<_> = SHRUNK.logs.iter().map(|log| (log.time, &*log.node, log.text.clone())).collect();
    logs.sort();
    assert!(!logs.is_empty());
    assert_eq!(logs, expected);
}

#[test]
fn messages_near_a_failure_have_their_whole_bodies() {
    let messages = &SHRUNK.messages;
    assert_eq!(messages.bodies.len(), messages.len());
    for ((id, body), k) in messages.bodies.iter().zip(0..) {
        let body: serde_json::Value = serde_json::from_str(body).unwrap();
        assert_eq!((*id, &body["type"]), (messages.id[k], &(&*messages.words[messages.kind[k]]).into()));
    }
}

#[test]
fn only_a_node_that_restarts_later_has_stayed_down() {
    let faults = failure(silent_after_restarts()).faults;
    let told: Vec<_> = faults.iter().map(|fault| &fault.what).collect();
    assert_eq!(told, ["n3 was killed and restarted", "n1 was killed and stayed down"]);
}

#[test]
fn faults_of_a_single_node_have_its_name() {
    let nemeses = [Nemesis::kills(), Nemesis::pauses(), Nemesis::partitions()];
    let run = Simulation::<SendsOnce>::new(Broadcast)
        .time_limit(Duration::from_secs(10))
        .nemeses(nemeses.map(|nemesis| nemesis.interval(Duration::from_secs(2))))
        .run_seed(0);
    let faults = ReportData::new(&run, RunInfo::new("broadcast")).faults;
    for fault in &faults {
        let first = fault.what.split(' ').next().unwrap().to_owned();
        assert_eq!(fault.node, (first != "a").then_some(first), "{fault:?}");
    }
    assert!(
        faults.iter().any(|fault| fault.node.is_none()) && faults.iter().any(|fault| fault.node.is_some())
    );
}
