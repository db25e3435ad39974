//! Tests of explaining and rechecking stored runs, and of handling many runs.

use std::{fs, panic::catch_unwind, path::Path};

use maelstrom_workbench::{Simulation, Value};
use test_support::lin_kv::Store;

use crate::example_run::{HISTORY, JOURNAL, RESULTS, run_file, sandbox_with_run};

#[test]
fn a_run_is_found_by_path_by_name_or_as_the_latest() {
    let sandbox = sandbox_with_run();
    for which in ["", "latest", "store/latest", "broadcast/20240229T000000.000Z"] {
        let outcome = sandbox.run(&format!("explain {which}"));
        assert_eq!(outcome.status, 0, "{}", outcome.stderr);
        for expected in [
            "broadcast        valid (2 nodes, simulated, seed 3)",
            "100 % of 2 operations: ok 2, failed 0",
            "broadcast: 1 ok, median 10.0 ms",
            "0.50 between nodes per operation",
            "sent 6, received 2, lost 0, partitioned 1,",
            "n1 received nothing from n0 from 0.10 s on",
        ] {
            assert!(outcome.stdout.contains(expected), "{expected} in {}", outcome.stdout);
        }
    }
}

#[test]
fn missing_and_invalid_runs_are_reported() {
    let sandbox = sandbox_with_run();
    for command in ["check", "explain"] {
        let outcome = sandbox.run(&format!("{command} broadcast"));
        assert_eq!((outcome.status, &*outcome.stdout), (255, ""));
        assert_eq!(outcome.stderr, "broadcast: no such run, neither here nor in store\n");
    }
    fs::write(run_file(&sandbox, "journal.jsonl"), "{\"time\":0}\n").unwrap();
    let outcome = sandbox.run("explain");
    assert_eq!(outcome.status, 255);
    assert!(outcome.stderr.contains("journal.jsonl: line 1: missing field"), "{}", outcome.stderr);
}

#[test]
fn an_incomplete_last_line_is_ignored_with_a_warning() {
    let sandbox = sandbox_with_run();
    let (journal, history) =
        ("the last line of the journal was cut off", "the last line of the history was cut off");
    fs::write(run_file(&sandbox, "journal.jsonl"), &JOURNAL[..JOURNAL.len() - 30]).unwrap();
    let shown = sandbox.run("explain").stdout;
    assert!(shown.contains("sent 5, received 2") && shown.contains(journal), "{shown}");
    assert!(!shown.contains(history), "{shown}");
    let explained = sandbox.run("explain 2").stdout;
    assert!(explained.contains("n0 -> n1") && explained.contains(journal), "{explained}");

    fs::write(run_file(&sandbox, "history.jsonl"), &HISTORY[..HISTORY.len() - 30]).unwrap();
    assert!(sandbox.run("explain").stdout.contains(history));
    let explained = sandbox.run("explain 4").stdout;
    assert!(explained.contains("never: its outcome is unknown"), "{explained}");
    // Twice, since the first check stores the warning in the results.
    for _ in 0..2 {
        let outcome = sandbox.run("check");
        assert_eq!(outcome.status, 2, "{}", outcome.stderr);
        assert_eq!(outcome.stderr.matches(history).count(), 1, "{}", outcome.stderr);
        assert_eq!(sandbox.run("explain").stdout.matches(history).count(), 1);
    }
}

#[test]
fn an_incomplete_line_in_the_middle_is_an_error() {
    let sandbox = sandbox_with_run();
    let cut = |text: &str| text.replacen("\"time\":2", "\n\"time\":2", 1);
    for (name, text, line) in [("journal.jsonl", JOURNAL, 2), ("history.jsonl", HISTORY, 3)] {
        fs::write(run_file(&sandbox, name), cut(text)).unwrap();
        let outcome = sandbox.run("explain 2");
        assert_eq!(outcome.status, 255);
        assert!(outcome.stderr.contains(&format!("{name}: line {line}: ")), "{}", outcome.stderr);
        fs::write(run_file(&sandbox, name), text).unwrap();
    }
}

#[test]
fn control_characters_of_a_run_are_replaced() {
    let sandbox = sandbox_with_run();
    fs::write(
        run_file(&sandbox, "results.json"),
        RESULTS.replace("\"old\"", r#""\u001b]0;title\u0007mine\u0008\u009b2J""#),
    )
    .unwrap();
    let outcome = sandbox.run("explain");
    assert!(outcome.stdout.contains("mine\u{fffd}"), "{}", outcome.stdout);
    assert!(!outcome.stdout.contains(|c: char| c.is_control() && c != '\n'), "{:?}", outcome.stdout);
}

#[test]
fn a_stored_run_is_checked_again_and_its_results_updated() {
    let sandbox = sandbox_with_run();
    let outcome = sandbox.run("check");
    assert_eq!(outcome.status, 1, "{}", outcome.stderr);
    assert!(outcome.stdout.ends_with("invalid now; it was valid\n"), "{}", outcome.stdout);
    assert!(outcome.stderr.contains("value 7, acknowledged to process 0 (at n0)"), "{}", outcome.stderr);
    let results = sandbox.results();
    assert_eq!(results.get("valid?"), Some(&false.into()));
    assert_eq!(results.get("workload").unwrap().get("lost-count"), Some(&1.into()));
    let why = results.get("explanation").unwrap().to_string();
    assert!(why.contains("n1 received nothing from n0"), "{why}");
    // Network statistics are kept; earlier results of checkers are not.
    assert_eq!(
        results.get("maelstrom-would").unwrap().to_string(),
        r#"["stop listening to n1 (quirk Q-05)"]"#
    );
    assert!(results.get("net").is_some() && results.get("options").is_some());

    let outcome = sandbox.run("check");
    assert!(outcome.stdout.ends_with("still invalid\n"), "{}", outcome.stdout);
    assert_eq!(sandbox.results(), results);
}

#[test]
fn a_run_is_checked_with_its_original_options() {
    let sandbox = sandbox_with_run();
    let history = HISTORY.replace(r#""ok","f":"read","value":[]"#, r#""fail","f":"read","value":null"#)
        + r#"{"index":6,"time":920000000,"process":0,"type":"invoke","f":"read","value":null}
{"index":7,"time":930000000,"process":0,"type":"ok","f":"read","value":[7]}
"#;
    fs::write(run_file(&sandbox, "history.jsonl"), history).unwrap();
    assert_eq!(sandbox.run("check").status, 0);
    let options = RESULTS.replace(r#""options": {"#, r#""options": {"availability": "total", "#);
    fs::write(run_file(&sandbox, "results.json"), options).unwrap();
    assert_eq!(sandbox.run("check").status, 1);
}

#[test]
fn an_operation_has_the_messages_that_it_caused_with_their_outcomes() {
    let sandbox = sandbox_with_run();
    for op in ["2", "3", "latest 2", "latest 0.5s", "latest 200ms"] {
        let outcome = sandbox.run(&format!("explain {op}"));
        let text = &outcome.stdout;
        assert_eq!(outcome.status, 0, "{}", outcome.stderr);
        for expected in [
            "2 of process 0, worker 0, at n0",
            "invoke broadcast 7 at 0.2000 s",
            "ok broadcast 7 at 0.2100 s, after 10.0 ms",
            "n1 received nothing from n0 from 0.10 s on",
            "200.0 ms  c4 -> n0",
            "201.0 ms  n0 -> n1  gossip  stopped by a partition at 202.0 ms",
            "received at 210.0 ms",
        ] {
            assert!(text.contains(expected), "{op}: {expected} in {text}");
        }
        // Messages sent by timers in the meantime have a separate row.
        let (caused, timers) = text.split_once("sent by timers").unwrap();
        assert!(timers.lines().next().unwrap().contains("unrelated"), "{text}");
        assert!(!caused.contains("unrelated"), "{text}");
    }
    let text = sandbox.run("explain latest 1").stdout;
    assert!(
        text.contains("1 of the nemesis") && text.contains("n1 received nothing from n0 from 0.10 s on"),
        "{text}"
    );
    assert!(!text.contains("completed"), "{text}");
    assert_eq!(sandbox.run("explain latest 99").stderr, "the history has no operation 99\n");
    assert_eq!(sandbox.run("explain latest 1ms").stderr, "no operation had begun by 1.0 ms\n");
    assert_eq!(sandbox.run("explain latest x").status, 255);
}

/// n1 replies later, from a timer, and then n0 continues.
#[test]
fn an_operation_caused_deferred_replies_and_what_follows_them() {
    let sandbox = sandbox_with_run();
    let message = |time: u32, cause: &str, id: u32, src: &str, dest: &str, body: &str| {
        let message = format!(r#"{{"id":{id},"src":"{src}","dest":"{dest}","body":{{{body}}}}}"#);
        let line = |kind, cause, time| {
            format!("{{\"time\":{time}000000,\"type\":\"{kind}\",{cause}\"message\":{message}}}\n")
        };
        line("send", cause, time) + &line("recv", "", time + 1)
    };
    let journal = [
        message(205, r#""cause":{"operation":2},"#, 4, "c4", "n0", r#""type":"broadcast","msg_id":1"#),
        message(206, r#""cause":4,"#, 5, "n0", "n1", r#""type":"ask","msg_id":9"#),
        message(208, r#""cause":"timer","#, 6, "n1", "n0", r#""type":"ask_ok","in_reply_to":9"#),
        message(209, r#""cause":6,"#, 7, "n0", "n1", r#""type":"decided""#),
        message(209, r#""cause":6,"handled":4,"#, 8, "n0", "c4", r#""type":"broadcast_ok","in_reply_to":1"#),
    ];
    fs::write(run_file(&sandbox, "journal.jsonl"), journal.concat()).unwrap();
    let text = sandbox.run("explain 2").stdout;
    let (_, messages) = text.split_once("messages").unwrap();
    let kinds: Vec<_> =
        messages.lines().take(5).map(|line| line.split_whitespace().nth(5).unwrap()).collect();
    assert_eq!(kinds, ["broadcast", "ask", "ask_ok", "decided", "broadcast_ok"], "{text}");
}

#[test]
fn without_causes_only_requests_and_replies_are_known() {
    let sandbox = sandbox_with_run();
    let journal = JOURNAL.replace(r#""cause":4,"#, "").replace(r#""cause":"timer","#, "");
    fs::write(run_file(&sandbox, "journal.jsonl"), journal).unwrap();
    let text = sandbox.run("explain 2").stdout;
    assert!(text.contains("broadcast message: 7") && text.contains("broadcast_ok"), "{text}");
    assert!(text.contains("what else it caused is unknown"), "{text}");
    assert!(!text.contains("gossip") && !text.contains("unrelated"), "{text}");
}

#[test]
fn an_operation_has_the_propagation_of_its_value() {
    let sandbox = sandbox_with_run();
    let journal = JOURNAL.replace(r#""type":"gossip""#, r#""type":"gossip","message":7"#);
    fs::write(run_file(&sandbox, "journal.jsonl"), &journal).unwrap();
    let text = sandbox.run("explain 2").stdout;
    let (_, value) = text.split_once("its value").unwrap();
    let lines: Vec<&str> = value.lines().map(str::trim).collect();
    assert_eq!(
        lines,
        [
            "7 reached 1 of 2 nodes, by messages and reads",
            "n0 received it at 201.0 ms with broadcast from c4",
            "n1 never received it:",
            "gossip from n0 at 201.0 ms was stopped by a partition",
        ]
    );
    // A read adds no value.
    assert!(!sandbox.run("explain 4").stdout.contains("its value"));

    let gossip = r#"{"id":9,"src":"n0","dest":"n1","body":{"type":"gossip","message":7}}"#;
    let later = [("950", "send", r#""cause":"timer","#), ("955", "recv", "")]
        .map(|(ms, kind, cause)| {
            format!("{{\"time\":{ms}000000,\"type\":\"{kind}\",{cause}\"message\":{gossip}}}\n")
        })
        .concat();
    fs::write(run_file(&sandbox, "journal.jsonl"), journal + &later).unwrap();
    let text = sandbox.run("explain 2").stdout;
    assert!(text.contains("7 reached 2 of 2 nodes"), "{text}");
    let learnt = "n1 received it at 950.0 ms with gossip from n0, sent by a timer, after 1 message to it that did not arrive";
    assert!(text.contains(learnt), "{text}");

    // Without the body of the gossip, only a read shows that n1 had the value.
    fs::write(run_file(&sandbox, "journal.jsonl"), JOURNAL).unwrap();
    let text = sandbox.run("explain 2").stdout;
    assert!(text.contains("n1 never received it, and no message to it had the value"), "{text}");
    let history = HISTORY.replace(r#""ok","f":"read","value":[]"#, r#""ok","f":"read","value":[7]"#);
    fs::write(run_file(&sandbox, "history.jsonl"), history).unwrap();
    let text = sandbox.run("explain 2").stdout;
    assert!(text.contains("n1 had it by 910.0 ms, as a read shows; no known message brought it"), "{text}");
}

#[test]
fn a_run_is_explained_by_its_results() {
    let sandbox = sandbox_with_run();
    sandbox.run("check");
    let outcome = sandbox.run("explain");
    assert_eq!(outcome.status, 1);
    assert!(outcome.stdout.contains("because          value 7, acknowledged to"), "{}", outcome.stdout);
}

#[test]
fn a_stored_run_is_checked_with_its_own_options_and_a_pipe_is_a_history() {
    let sandbox = sandbox_with_run();
    let outcome = sandbox.run("check --availability total latest");
    assert_eq!(outcome.status, 254);
    assert!(outcome.stderr.contains("name its history.jsonl"), "{}", outcome.stderr);
    let outcome = sandbox.run("check -w broadcast /dev/null");
    assert!(outcome.stderr.contains("no value was added"), "{}", outcome.stderr);
}

const SWEEP: &str =
    "test -w echo --bin node --time-limit 1 --rate 10 --latency 0,5 --node-count 1,2 --seeds 0..3";

#[test]
fn a_sweep_has_a_row_for_each_combination_and_a_chart_of_latencies() {
    let sandbox = sandbox_with_run();
    sandbox.node("$text");
    let outcome = sandbox.run(SWEEP);
    assert_eq!(outcome.status, 0, "{}", outcome.stderr);
    let rows: Vec<_> = outcome.stdout.lines().filter(|line| line.starts_with("echo ")).collect();
    assert_eq!(rows.len(), 4, "{}", outcome.stdout);
    assert!(rows.iter().all(|row| row.contains("3 of 3") && row.contains("100.0 %")), "{}", outcome.stdout);
    let charts = outcome.stdout.lines().filter(|line| line.starts_with("messages per operation by latency"));
    assert_eq!(charts.count(), 2, "{}", outcome.stdout);
    // Progress is shown only in a terminal.
    assert_eq!(outcome.stderr, "");
}

#[test]
fn a_table_with_missing_or_repeated_shards_is_unknown() {
    let sandbox = sandbox_with_run();
    sandbox.node("$text");
    let [first, second] = [1, 2].map(|part| {
        sandbox.run(&format!(
            "test -w echo --bin node --time-limit 1 --seeds 0..4 --shard {part}/2 --output part"
        ));
        sandbox.read("part")
    });

    for (joined, reason) in [
        (String::new(), "there are no runs"),
        (first.clone(), "missing 2 of 4 runs of `-w echo --rate 5 --latency 0 --seeds 0..4`: 2, 4 "),
        (format!("{first}{second}{second}"), "2 duplicate runs, the first with seed 1"),
    ] {
        fs::write(sandbox.path().join("joined"), joined).unwrap();
        let outcome = sandbox.run("test --table joined");

        assert_eq!(outcome.status, 2, "{reason}");
        assert!(outcome.stdout.contains(reason), "{}", outcome.stdout);
    }
}

#[test]
fn joined_shards_of_a_sweep_have_the_table_of_the_whole() {
    let sandbox = sandbox_with_run();
    sandbox.node("$text");
    let whole = sandbox.run(&format!("{SWEEP} --output whole"));
    let read = |name: &str| fs::read_to_string(sandbox.path().join(name)).unwrap();
    let mut joined = String::new();
    for part in 1..=3 {
        let outcome = sandbox.run(&format!("{SWEEP} --shard {part}/3 --output part"));
        assert_eq!(outcome.status, 0, "{}", outcome.stderr);
        assert_eq!(read("part").lines().count(), 4);
        joined += &read("part");
    }
    fs::write(sandbox.path().join("joined"), joined).unwrap();
    assert_eq!(sandbox.run("test --table joined").stdout, whole.stdout);
    let sorted = |name: &str| {
        let mut lines: Vec<_> = read(name).lines().map(str::to_owned).collect();
        lines.sort();
        lines
    };
    assert_eq!(sorted("joined"), sorted("whole"));
}

#[test]
fn a_sweep_lists_failed_seeds_with_commands_to_reproduce_them() {
    let sandbox = sandbox_with_run();
    sandbox.node("wrong");
    let outcome = sandbox.run("test -w echo --bin node --node-count 1 --time-limit 1 --rate 10 --seeds 4..6");
    assert_eq!(outcome.status, 1, "{}", outcome.stderr);
    assert!(outcome.stdout.contains("0 of 2"), "{}", outcome.stdout);
    for seed in [4, 5] {
        assert!(outcome.stdout.contains(&format!("\nseed {seed} is invalid: ")), "{}", outcome.stdout);
        let again = outcome.stdout.lines().find(|line| line.ends_with(&format!("--seed {seed}"))).unwrap();
        let again = again.trim_start().strip_prefix("reproduce: maelstrom-workbench ").unwrap();
        assert_eq!(sandbox.run(again).status, 1, "{again}");
    }
}

#[test]
fn a_sweep_that_can_not_be_run_reports_all_errors() {
    let sandbox = sandbox_with_run();
    let outcome = sandbox.run("test -w echo --bin nobody --seeds 0..50");
    assert_eq!(outcome.status, 255);
    assert_eq!(outcome.stderr, "--bin nobody: there is no such program\n");
    let outcome = sandbox.run("test -w echo --bin node --seeds 5 --shard 3/2 --latency 1,x");
    assert_eq!((outcome.status, outcome.stderr.lines().count()), (254, 3), "{}", outcome.stderr);
}

/// A store of its own protocol, which is wrong: it forgets every value.
#[derive(Debug, Default)]
struct Forgetful;

#[maelstrom::node]
impl Forgetful {
    #[rpc]
    fn write(&self, _key: Value, _value: Value) {}

    #[rpc(reply(value))]
    fn read(&self, _key: Value) -> Value {
        Value::Null
    }
}

#[test]
fn a_failing_test_in_a_nodes_own_types_is_a_stored_run() {
    let simulation = Simulation::<Forgetful>::model::<Store>().scenario(async |cluster| {
        let store = cluster.client("n0");
        store.write(1.into(), 7.into()).await?;
        assert_eq!(store.read(1.into()).await?, Value::Null);
        Ok(())
    });
    let report = simulation.run();
    let failure = catch_unwind(|| report.assert_valid()).unwrap_err();
    let message = failure.downcast::<String>().unwrap();
    let report = message.lines().find_map(|line| line.strip_prefix("  report: ")).expect(&message);
    let folder = Path::new(report).parent().unwrap().display();
    let sandbox = sandbox_with_run();
    let explained = sandbox.run(&format!("explain {folder}"));
    assert_eq!(explained.status, 1, "{}", explained.stderr);
    for expected in ["Forgetful", "invalid (5 nodes, simulated, seed 0)", r#"could only be {"value":7}"#] {
        assert!(explained.stdout.contains(expected), "{expected} in {}", explained.stdout);
    }
    let operation = sandbox.run(&format!("explain {folder} 2")).stdout;
    assert!(operation.contains(r#"ok read {"value":null}"#), "{operation}");
    // Only the test has the model.
    let checked = sandbox.run(&format!("check {folder}"));
    assert!(checked.status == 255 && checked.stderr.contains("Forgetful"), "{}", checked.stderr);
}

#[test]
fn a_file_with_carriage_returns_only_is_not_taken_for_empty() {
    for (name, text) in [("history.jsonl", HISTORY), ("journal.jsonl", JOURNAL)] {
        let sandbox = sandbox_with_run();
        fs::write(run_file(&sandbox, name), text.replace('\n', "\r")).unwrap();

        let outcome = sandbox.run("explain");
        assert!(outcome.stderr.contains(&format!("{name}: line 1: ")), "{}", outcome.stdout);
    }
}

#[test]
fn blank_lines_in_a_journal_are_skipped() {
    let sandbox = sandbox_with_run();
    fs::write(run_file(&sandbox, "journal.jsonl"), JOURNAL.replace('\n', "\r\n \r\n")).unwrap();

    assert!(sandbox.run("explain").stdout.contains("sent 6, received 2"));
}
