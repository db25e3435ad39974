//! The start of a cluster. The tests act as its nodes.

use expect_test::expect;
use test_support::time::{ms, secs};

use super::{BackendAction, Cluster, Delivery};
use crate::{
    harness::{checker::Options, record::Run, workload::Echo},
    timed::config::ClusterOptions,
};

/// Only n0 replies to its `init`.
#[test]
fn a_node_that_does_not_answer_init_ends_the_run_after_ten_seconds() {
    let mut cluster = Cluster::new(ClusterOptions::new(["n0", "n1"]), &Echo);
    cluster.start();
    let (mut now, mut actions) = (secs(0), Vec::new());
    while let Some(deadline) = cluster.deadline() {
        now = deadline;
        cluster.advance(now, &mut actions);
        for action in actions.drain(..) {
            if let BackendAction::Deliver(Delivery { node: 0, line, .. }) = action {
                let client = line.split("\"src\":\"").nth(1).unwrap().split('"').next().unwrap();
                let reply = format!(
                    r#"{{"src":"n0","dest":"{client}","body":{{"type":"init_ok","in_reply_to":1}}}}"#
                );
                cluster.sent(now, 0, client, &reply, None);
            }
        }
    }
    assert!(cluster.run().set_up_failed);
    let [problem] = &cluster.run().problems[..] else { panic!("{:?}", cluster.run().problems) };
    assert_eq!(problem.text, "expected node n1 to respond to an init message, but it did not within 10 s");
    // Nodes are started one after the other.
    assert!((problem.time..=problem.time + ms(10)).contains(&now) && problem.time >= secs(10), "{problem:?}");
    assert!(cluster.run().history.is_empty());
}

/// Runs three nodes that send messages as soon as they get their `init`. Returns the run, and the types of the messages
/// that the last node to start got.
fn early_messages(to: &[&str], compat: bool) -> (Run, Vec<String>) {
    let options = ClusterOptions { compat, ..ClusterOptions::new(["n0", "n1", "n2"]) };
    let mut cluster = Cluster::new(options, &Echo);
    cluster.start();
    let mut actions = Vec::new();
    let mut delivered = Vec::new();
    while let Some(now) = cluster.deadline().filter(|now| *now < ms(100)) {
        cluster.advance(now, &mut actions);
        for action in actions.drain(..) {
            let BackendAction::Deliver(Delivery { node, line, .. }) = action else { continue };
            if node == 0 {
                let message: serde_json::Value = serde_json::from_str(&line).unwrap();
                delivered.push(message["body"]["type"].as_str().unwrap().to_owned());
            }
            for dest in to.iter().filter(|_| line.contains("init")) {
                if cluster.is_done() {
                    break;
                }
                let line = format!(r#"{{"src":"n{node}","dest":"{dest}","body":{{"type":"gossip"}}}}"#);
                cluster.sent(now, node, dest, &line, None);
            }
        }
    }
    (Run::judge(cluster, &Options::default()), delivered)
}

#[test]
fn a_message_to_a_node_that_does_not_exist_yet_waits_with_a_warning() {
    let (run, delivered) = early_messages(&["n0", "n1", "n2"], false);

    assert_eq!(run.problems, []);
    assert_eq!(delivered, ["init", "gossip", "gossip", "gossip"]);
    expect!["n2 sent `gossip` to n0 before n0 was started. It waited here, but can end a test in Maelstrom: send to other nodes only after the first request (`init` does not count), or half a second after `init`"].assert_eq(&run.warnings.join("\n"));
}

#[test]
fn services_exist_before_the_first_node() {
    for compat in [false, true] {
        let (run, _) = early_messages(&["seq-kv"], compat);

        assert_eq!(run.problems, []);
        assert!(!run.warnings.iter().any(|warning| warning.contains("was started")), "{:?}", run.warnings);
        assert_eq!(run.servers.received, if compat { 3 } else { 6 });
    }
}

#[test]
fn with_compat_a_message_to_a_node_that_does_not_exist_yet_ends_the_test() {
    let (run, _) = early_messages(&["n0", "n1", "n2"], true);

    assert!(run.set_up_failed && run.problems.len() == 1, "{:?}", run.problems);
}
