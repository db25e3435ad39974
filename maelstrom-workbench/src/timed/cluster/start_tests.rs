//! Tests of the start of a cluster. The tests act as its nodes.

use std::time::Duration;

use expect_test::expect;
use test_support::time::{ms, secs};

use super::{BackendAction, Cluster, Delivery};
use crate::{
    harness::{
        checker::Options,
        nemesis::Nemesis,
        record::{DiagnosticKind, Run},
        workload::{Broadcast, Echo},
    },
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

/// Acts as the backend of one process, which answers the requests of its handshakes after these times, and no others.
fn slow_start(options: ClusterOptions, is_busy: bool, seconds: &[u64]) -> (Run, Duration) {
    const STEP: Duration = Duration::from_millis(250);

    let mut cluster = Cluster::new(options, &Broadcast);
    cluster.allow_slow_starts();
    cluster.start();

    let (mut now, mut actions, mut delays) = (secs(0), Vec::new(), seconds.iter());
    let (mut reply, mut replied_at): (Option<(Duration, String, String)>, _) = (None, secs(0));

    while !cluster.is_done() {
        if let Some((_, client, line)) = reply.take_if(|(due, ..)| *due <= now) {
            cluster.sent(now, 0, &client, &line, None);
            replied_at = now;
        }
        cluster.advance(now, &mut actions);

        for action in actions.drain(..) {
            let BackendAction::Deliver(Delivery { line, .. }) = action else { continue };
            let request: serde_json::Value = serde_json::from_str(&line).unwrap();
            let (client, kind) =
                (request["src"].as_str().unwrap(), request["body"]["type"].as_str().unwrap());

            if matches!(kind, "init" | "topology") {
                let line = format!(
                    r#"{{"src":"n0","dest":"{client}","body":{{"type":"{kind}_ok","in_reply_to":1}}}}"#
                );
                reply = delays.next().map(|delay| (now + secs(*delay), client.to_owned(), line));
            }
        }

        now += STEP;
        cluster.extend_start_timeouts(if is_busy { STEP } else { secs(0) });
    }
    (Run::judge(cluster, &Options::default()), replied_at)
}

fn one_node() -> ClusterOptions {
    ClusterOptions { time_limit: secs(2), ..ClusterOptions::new(["n0"]) }
}

#[test]
fn a_process_has_ten_idle_seconds_for_each_stage_and_two_minutes_at_most() {
    for earlier_stages in [&[][..], &[0]] {
        for (is_busy, limit) in [(false, 10), (true, 120)] {
            let (run, replied_at) = slow_start(one_node(), is_busy, earlier_stages);

            assert!(run.set_up_failed);
            assert_eq!(run.problems[0].time, replied_at + secs(limit), "{:?}", run.problems);
            assert_eq!(run.problems[0].text.starts_with("n0 had not started after two minutes"), is_busy);
        }
    }
}

#[test]
fn a_reply_that_maelstrom_would_not_have_waited_for_is_warned_of() {
    let warnings = |is_busy, seconds| {
        let (run, _) = slow_start(one_node(), is_busy, seconds);

        assert!(!run.set_up_failed, "{:?}", run.problems);
        [DiagnosticKind::LateInit, DiagnosticKind::LateSetUp]
            .map(|kind| run.warning(kind).map_or_default(|it| it.text.clone()))
    };
    let of_init = "n0 sent `init_ok` after 119.0 s. Maelstrom would have ended the test after 10 s";
    let of_topology = "n0 sent `topology_ok` after 6.0 s. Maelstrom would have ended the test after 5 s";

    assert_eq!(warnings(false, &[9, 4]), ["", ""]);
    assert_eq!(warnings(false, &[9, 6]), ["", of_topology]);
    assert_eq!(warnings(true, &[119, 6]), [of_init, of_topology]);
}

#[test]
fn with_compat_topology_has_five_seconds() {
    assert!(slow_start(ClusterOptions { compat: true, ..one_node() }, false, &[0, 6]).0.set_up_failed);
}

#[test]
fn a_restart_has_the_time_of_a_first_start_and_a_whole_recovery_follows() {
    let options = ClusterOptions { nemeses: vec![Nemesis::kills().interval(ms(200))], ..one_node() };
    let is_start_named = |run: &Run| run.problems.iter().any(|problem| problem.text.contains("init message"));

    let (run, restarted_at) = slow_start(options.clone(), true, &[0, 0, 60]);
    let final_read = run.history.operations().iter().find(|operation| operation.is_final).unwrap();
    assert!(restarted_at > secs(60) && !is_start_named(&run), "{restarted_at:?} {:?}", run.problems);
    assert_eq!(run.history_start + Duration::from_nanos(final_read.time), restarted_at + secs(10));

    for is_busy in [false, true] {
        assert!(is_start_named(&slow_start(options.clone(), is_busy, &[0, 0]).0));
    }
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
