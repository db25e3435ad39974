//! Arguments, exit statuses, and files of results.

#![allow(clippy::unwrap_used)]
#![allow(clippy::needless_raw_string_hashes)] // `expect-test` writes them.

use std::{
    fs,
    io::{BufRead, BufReader, Read},
    process::{Command, Stdio},
};

use expect_test::expect;
use maelstrom_workbench::{Integer, Value};
use rustix::process::{Pid, Signal, kill_process};
use test_support::{sandbox, sandbox::NODE};

/// Returns a field as JSON text.
fn text_of(results: &Value, name: &str) -> String {
    results.get(name).unwrap().to_string()
}

#[test]
fn without_a_command_help_is_printed() {
    let outcome = sandbox!().run("");
    assert_eq!(outcome.status, 254);
    assert!(outcome.stderr.contains("Usage: ") && outcome.stderr.contains("demo"), "{}", outcome.stderr);
    assert_eq!(sandbox!().run("--help").status, 0);
}

#[test]
fn all_invalid_options_are_reported() {
    let outcome = sandbox!().run(
        "test -w ecco --rate -1 --latency 1.5 --concurrency n3 --nemesis earthquake --topology ring --node-count 0 \
         --availability 2 --time-limit 0 --latency-dist normal --nemesis-interval 0 --consistency-models a,b",
    );
    assert_eq!(outcome.status, 254);
    let mut options: Vec<_> = outcome.stderr.lines().map(|line| line.split(':').next().unwrap()).collect();
    options.sort_unstable();
    assert_eq!(
        options,
        [
            "--availability",
            "--bin is missing",
            "--concurrency",
            "--consistency-models",
            "--latency",
            "--latency-dist",
            "--nemesis",
            "--nemesis-interval",
            "--node-count",
            "--rate",
            "--time-limit",
            "--topology",
            "--workload",
        ]
    );
}

#[test]
fn misplaced_values_get_a_suggestion() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    let lines = [
        "test -w echo --bin node --nodes 5",
        "test -w echo --bin node --time-limit 5s --latency 10ms",
        "test echo --bin node",
        "test -w echo node",
    ];
    let errors = lines.map(|line| {
        let outcome = sandbox.run(line);
        assert_eq!(outcome.status, 254, "{line}");
        format!("{line}\n{}", outcome.stderr)
    });
    expect![[r#"
        test -w echo --bin node --nodes 5
        --nodes: `5` is the name of one node; did you mean `--node-count 5`?
        test -w echo --bin node --time-limit 5s --latency 10ms
        --time-limit: `5s` is not a whole number of seconds from 1 to 604800
        --latency: `10ms` is not a whole number of milliseconds from 0 to 604800000
        test echo --bin node
        --workload: `echo` is an argument of the node here; did you mean `-w echo`?
        test -w echo node
        --bin is missing; did you mean `--bin node`?
    "#]]
    .assert_eq(&errors.concat());
}

/// Commands with a numeric option, whose value is `_`.
const NUMERIC_OPTIONS: [&str; 26] = [
    "test -w echo --bin node --simulate --time-limit 1 --node-count _",
    "test -w echo --bin node --simulate --time-limit 1 --node-count 1 --concurrency _",
    "test -w echo --bin node --simulate --time-limit 1 --node-count 1 --concurrency _n",
    "test -w echo --bin node --simulate --time-limit _ --node-count 1",
    "test -w echo --bin node --simulate --time-limit 1 --node-count 1 --rate _",
    "test -w echo --bin node --simulate --time-limit 1 --node-count 1 --latency _",
    "test -w echo --bin node --simulate --time-limit 1 --node-count 1 --nemesis pause --nemesis-interval _",
    "test -w echo --bin node --simulate --time-limit 1 --node-count 1 --nemesis pause=_",
    "test -w echo --bin node --simulate --time-limit 1 --node-count 1 --nemesis loss --fault-probability _",
    "test -w echo --bin node --simulate --time-limit 1 --node-count 1 --availability _",
    "test -w echo --bin node --simulate --time-limit 1 --node-count 1 --seed _",
    "test -w kafka --bin node --simulate --time-limit 1 --node-count 1 --key-count _",
    "test -w txn-list-append --bin node --simulate --time-limit 1 --node-count 1 --key-count _",
    "test -w txn-list-append --bin node --simulate --time-limit 1 --node-count 1 --max-txn-length _",
    "test -w txn-list-append --bin node --simulate --time-limit 1 --node-count 1 --max-writes-per-key _",
    "test -w echo --bin node --simulate --time-limit 1 --node-count 1 --client-timeout _",
    "test -w broadcast --bin missing --recovery-time _",
    "test -w echo --bin missing --test-count _",
    "challenge 1 --bin node --simulate --seed _",
    "test -w echo --bin missing --seeds 0.._",
    "test -w echo --bin missing --seeds 0..1 --shard 1/_",
    "test -w echo --bin missing --seeds 0..1 --rate 1,_",
    "conformance --bin missing --timeout _",
    "serve --store missing --port _",
    "explain _",
    "explain _s",
];

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_every_numeric_option_accepts_or_refuses_extreme_values() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    assert_eq!(sandbox.run("test -w echo --bin node --simulate --time-limit 1 --node-count 1").status, 0);
    for line in NUMERIC_OPTIONS {
        for value in ["0", "1e-300", "1e300", "NaN", "inf", "-1", "1000000000", "18446744073709551615"] {
            let line = line.replace('_', value);
            // Some systems can't limit memory.
            let limited = format!("ulimit -v 4000000 2>/dev/null; ulimit -t 20; exec \"$0\" {line}");
            let program = sandbox.command([]).get_program().to_owned();
            let mut command = Command::new("sh");
            command.arg("-c").arg(limited).arg(program).current_dir(sandbox.path());
            let output = command.output().unwrap();
            let error = String::from_utf8_lossy(&output.stderr);
            let (is_done, is_refused) = match output.status.code() {
                Some(0..=2) => (true, false),
                // 255 is for a missing program, store or operation.
                Some(254 | 255) => (false, error.lines().count() == 1 && !error.contains("panicked")),
                _ => (false, false),
            };
            assert!(is_done || is_refused, "{line}: {}\n{error}", output.status);
        }
    }
}

#[test]
fn a_program_that_can_not_be_started_gets_a_hint() {
    let sandbox = sandbox!();
    let write = |path: &str, text: &str| {
        let path = sandbox.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    };
    let error = |bin: &str| {
        let outcome = sandbox.run(&format!("test -w echo --bin {bin}"));
        assert_eq!(outcome.status, 255, "{bin}");
        outcome.stderr
    };
    assert_eq!(error("gossip"), "--bin gossip: there is no such program\n");
    assert_eq!(
        error("sh"),
        "--bin sh: there is no such program: name it by its path, as `PATH` is not searched\n"
    );

    write("main.go", "package main\n");
    assert_eq!(error("main.go"), "--bin main.go: this is source code: build it, and name the program\n");

    write("Cargo.toml", "[package]\nname = \"gossip\"\nedition = \"2024\"\n[workspace]\n");
    write("src/main.rs", "fn main() {}\n");
    write("node.py", "import sys\n");
    let mut all: Vec<_> =
        ["target/release/gossip", "gossip", "src/main.rs", "echo", "src", "node.py"].map(error).into();
    write("target/debug/gossip", "");
    all.push(error("gossip"));
    expect![[r#"
        --bin target/release/gossip: there is no such program: build it with `cargo build --release --bin gossip`
        --bin gossip: there is no such program: build it with `cargo build --release --bin gossip`, and test `--bin target/release/gossip`
        --bin src/main.rs: this is source code: build it with `cargo build --release --bin gossip`, and test `--bin target/release/gossip`
        --bin echo: there is no such program: build it with `cargo build --release --bin gossip`, and test `--bin target/release/gossip`
        --bin src: this is a directory: name the program in it
        --bin node.py: the file is not executable: run `chmod +x node.py`
        --bin gossip: there is no such program: did you mean `--bin target/debug/gossip`?
    "#]].assert_eq(&all.concat());
}

#[test]
fn list_fits_on_a_screen() {
    let outcome = sandbox!().run("list");
    assert_eq!(outcome.status, 0);
    assert!(outcome.stdout.lines().count() <= 34, "{}", outcome.stdout);
    assert!(outcome.stdout.lines().all(|line| line.len() <= 80), "{}", outcome.stdout);
    for name in ["unique-ids", "partition", "disk-loss", "tree4", "exponential", "stats"] {
        assert!(outcome.stdout.contains(name), "{name}");
    }
}

/// The recorded result of these cases is that of the workload's checker, which does not fail them. But one kind of their operations
/// never succeeds, so Maelstrom's `stats` makes the whole run invalid.
const FAILED_ONLY_BY_STATS: [&str; 13] = [
    "set-full-026-g-set-fail-read",
    "set-full-036-g-set-info-add-seen",
    "set-full-068-broadcast-info-add-never-seen",
    "set-full-172-broadcast-fail-add-seen",
    "set-full-194-broadcast-all-info",
    "counters-008-counter-g-counter-ok-all-finals-differ",
    "counters-070-counter-pn-counter-final-info",
    "counters-072-counter-pn-counter-sim",
    "counters-108-counter-pn-counter-sim",
    "counters-142-counter-pn-counter-info-in",
    "counters-144-counter-g-counter-info-in",
    "counters-150-counter-g-counter-final-info",
    "counters-152-counter-pn-counter-ok-all-finals-differ",
];

#[test]
fn check_prints_maelstroms_results_for_recorded_histories() {
    let sandbox = sandbox!();
    let mut failed_by_stats = 0;

    for file in ["set-full", "unique-ids", "echo", "counters", "stats-availability"] {
        let path = format!("{}/../maelstrom-check/tests/golden/{file}.jsonl", env!("CARGO_MANIFEST_DIR"));
        for (index, case) in fs::read_to_string(path).unwrap().lines().enumerate() {
            let case: Value = case.parse().unwrap();
            let field = |name: &str| case.get(name).unwrap();
            let name = field("name").as_str().unwrap();
            let fails_stats = FAILED_ONLY_BY_STATS.contains(&name);

            // The tests of `maelstrom-check` compare all cases, so a sample of the others is enough.
            if !fails_stats && index % 20 != 0 {
                continue;
            }

            let lines: Vec<_> = field("history").as_list().unwrap().iter().map(ToString::to_string).collect();
            fs::write(sandbox.path().join("history"), lines.join("\n")).unwrap();
            let availability = match field("options").get("availability") {
                Some(Value::String(total)) => format!("--availability {total}"),
                Some(number) => format!("--availability {number}"),
                None => String::new(),
            };
            let workload = field("workload").as_str().unwrap();
            let outcome =
                sandbox.run(&format!("check -w {workload} --maelstrom-compat {availability} history"));
            let result: Value = outcome.stdout.parse().unwrap();
            let Value::Object(mut expected) = field("expected").clone() else { panic!("{name}") };

            if fails_stats {
                failed_by_stats += 1;
                expected.insert("valid?".to_owned(), false.into());
            }

            let expected = Value::Object(expected);
            let status = match expected.get("valid?").unwrap() {
                Value::Bool(true) => 0,
                Value::Bool(false) => 1,
                _ => 2,
            };
            assert_eq!(outcome.status, status, "{name}");
            // If Maelstrom's checker threw, only the verdict counts. Errors of echo have no order.
            if expected.get("error").is_none() && workload != "echo" {
                assert_eq!(result, expected, "{name}");
            }
        }
    }
    assert_eq!(failed_by_stats, FAILED_ONLY_BY_STATS.len());
}

#[test]
fn check_reads_standard_input_and_names_the_invalid_line() {
    let sandbox = sandbox!();
    let invocation = r#"{"index": 0, "time": 0, "process": 0, "type": "invoke", "f": "echo", "value": "a"}"#;
    let outcome = sandbox.run_with("check -w echo -", &format!("{invocation}\n"));
    assert_eq!((outcome.status, outcome.stdout.parse::<Value>().unwrap().get("valid?").cloned()), {
        (2, Some("unknown".into()))
    });
    let of_jepsen = "{:index 0, :time 0, :process 0, :type :invoke, :f :echo, :value \"a\"}\n";
    assert_eq!(sandbox.run_with("check -w echo -", of_jepsen).stdout, outcome.stdout);
    let outcome = sandbox.run_with("check -w echo -", &format!("{invocation}\nnonsense\n"));
    assert_eq!(outcome.status, 255);
    assert!(outcome.stderr.starts_with("-: line 2: not JSON"), "{}", outcome.stderr);
    assert_eq!(sandbox.run("check -w nothing -").status, 254);
}

#[test]
fn a_simulated_test_writes_its_results() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    let args = "test -w echo --bin node --node-count 2 --time-limit 2 --rate 10 --simulate --seed 7";
    let outcome = sandbox.run(args);
    assert_eq!(outcome.status, 0, "{}{}", outcome.stdout, outcome.stderr);
    assert!(outcome.stdout.ends_with("\nEverything looks good! ヽ(‘ー`)ノ\n"), "{}", outcome.stdout);
    let elsewhere = "maelstrom test -w echo --bin node --node-count 2 --time-limit 2 --rate 10\n";
    assert!(outcome.stdout.contains(elsewhere), "{}", outcome.stdout);

    let results = sandbox.results();
    let at = |path: &[&str]| path.iter().fold(&results, |value, name| value.get(name).unwrap()).clone();
    assert_eq!(at(&["valid?"]), true.into());
    assert_eq!(at(&["seed"]), 7.into());
    let operations = at(&["stats", "ok-count"]);
    assert_eq!(at(&["availability", "ok-fraction"]), 1.0.into());
    assert_eq!(at(&["workload", "valid?"]), true.into());
    assert_eq!(at(&["exceptions", "valid?"]), true.into());
    assert_eq!(at(&["net", "servers", "msg-count"]), 0.into());
    let history = sandbox.read("store/echo/latest/history.jsonl");
    assert_eq!(Value::from(history.lines().count() / 2), operations);
    let journal = sandbox.read("store/latest/journal.jsonl");
    let sends = journal.lines().filter(|line| line.contains(r#""type":"send""#)).count();
    assert_eq!(at(&["net", "all", "send-count"]), sends.into());
    assert_eq!(at(&["net", "all", "msg-count"]), sends.into());
    // The first request is sent when the first operation begins, by the clock of the journal.
    let time =
        |line: &str| line.parse::<Value>().unwrap().get("time").unwrap().as_integer().unwrap().as_i64();
    let first = journal.lines().find(|line| line.contains(r#""type":"echo""#)).and_then(time);
    let begun = at(&["history-start"]).as_integer().and_then(Integer::as_i64);
    assert_eq!(history.lines().next().and_then(time).zip(begun).map(|(time, begun)| time + begun), first);

    // A second run with the same seed has the same journal, and is stored in another directory.
    assert_eq!(sandbox.run(args).status, 0);
    assert_eq!(sandbox.read("store/latest/journal.jsonl"), journal);
    let folders = fs::read_dir(sandbox.path().join("store/echo"))
        .unwrap()
        .filter(|entry| entry.as_ref().unwrap().file_type().unwrap().is_dir());
    assert_eq!(folders.count(), 2);
}

#[test]
fn a_failing_run_is_shrunk_and_can_be_reproduced() {
    let sandbox = sandbox!();
    sandbox.node("always this");
    let outcome = sandbox.run(
        "test --simulate -w echo --bin node --node-count 3 --time-limit 5 --rate 20 --seed 3 --nemesis partition",
    );
    assert_eq!(outcome.status, 1, "{}", outcome.stderr);
    let story: Vec<&str> = outcome.stdout.lines().skip_while(|line| !line.starts_with("shrunk")).collect();
    assert!(story[0].starts_with("shrunk           the same failure with 1 of "), "{}", outcome.stdout);
    assert!(story[0].contains(" 0 of 1 faults, 1 of 3 nodes and 1 of 3 clients"), "{}", outcome.stdout);
    assert!(story[1].contains("  0.000 s  process 0 (at n"), "{}", outcome.stdout);
    // `explain` prints the same lines, and the report is that of the smaller run.
    let explained = sandbox.run("explain").stdout;
    assert!(explained.contains(&story[..3].join("\n")), "{explained}");
    assert_eq!(sandbox.run("explain latest/shrunk 0s").status, 1);
    let [report, whole] =
        ["report", "report-whole"].map(|name| sandbox.read(&format!("store/latest/{name}.html")));
    assert!(report.contains("<canvas") && whole.contains("<canvas") && report.len() < whole.len());

    let outcome = sandbox.run(&sandbox.shrunk_command());
    assert_eq!(outcome.status, 1, "{}", outcome.stderr);
    assert!(outcome.stdout.contains("1 node, simulated, seed 3"), "{}", outcome.stdout);
}

#[test]
fn a_shrunk_run_of_named_nodes_is_reproduced() {
    let sandbox = sandbox!();
    sandbox.node("always this");

    sandbox.run("test --simulate -w echo --bin node -n n7 -n n8 --time-limit 1 --seed 3");
    let outcome = sandbox.run(&sandbox.shrunk_command());

    assert_eq!(outcome.status, 1, "{}", outcome.stderr);
    assert!(outcome.stdout.contains("1 node, simulated, seed 3"), "{}", outcome.stdout);
}

#[test]
fn the_event_that_decided_a_run_is_named() {
    let sandbox = sandbox!();
    // Only one of the 128 texts gets a wrong reply.
    sandbox.node("${text%99}");
    let args = "test --simulate -w echo --bin node --node-count 2 --time-limit 5 --rate 5 --seed 3";
    let outcome = sandbox.run(args);
    let first = outcome.stdout.lines().find(|line| line.starts_with("turning point")).unwrap_or_default();
    assert!(first.starts_with("turning point    at "), "{}", outcome.stdout);
    assert!(first.ends_with(r#" began: echo "Please echo 99""#), "{first}");
    assert_eq!(sandbox.run("explain").stdout.lines().nth(1), Some(first));
}

#[test]
fn a_search_stops_at_the_first_failure_and_stores_it() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    let args = "test -w echo --bin node --node-count 2 --time-limit 1 --rate 9 --seed 3 --find 5 --survives";
    let outcome = sandbox.run(&format!("{args} pause"));
    assert_eq!(outcome.status, 0, "{}", outcome.stderr);
    assert_eq!(
        outcome.stdout.lines().collect::<Vec<_>>(),
        [
            "no failure in 5 runs",
            "  runs by strategy: 1 plain, 1 swarm, 1 after-ack, 1 late-message, 0 lone-writes, 1 priorities",
            "  between them: 7 short runs (5 stragglers, 2 time-scales)",
            "  not used: late-copies, for lack of nodes that survive duplication",
            "  not used: new-leader, for lack of three nodes",
            "  not used: amnesia and before-reply, for lack of nodes that survive kills",
            "  not used: gaps, for lack of nodes that survive partitions",
            "  the handlers of 'node' are not known",
        ]
    );
    assert!(sandbox.run(&format!("{args} pause --search-time 0")).stdout.starts_with("no failure in 1 run"));
    assert!(sandbox.run(&format!("{args} flood")).stderr.starts_with("--survives: "));
    sandbox.node("always this");
    let outcome = sandbox.run(&format!("{args} pause"));
    assert_eq!(outcome.status, 1, "{}", outcome.stderr);
    assert!(outcome.stdout.starts_with("run 1 of the search fails:\n"), "{}", outcome.stdout);
    assert!(outcome.stdout.contains("2 nodes, simulated, seed 3"), "{}", outcome.stdout);
}

#[test]
fn a_failing_order_of_events_is_stored_and_repeated() {
    let sandbox = sandbox!();
    // The id is not the last field of these requests.
    let node = NODE.replace(r"${id%%\}*}", "${id%%[!0-9]*}");
    sandbox.script(&node.replace("ECHO", "always this"));
    let args = "test -w echo --bin node --node-count 1 --every-order";
    let outcome = sandbox.run(args);
    assert!(
        outcome.stdout.starts_with("the echo test fails in this order of 1 step"),
        "{}{}",
        outcome.stdout,
        outcome.stderr
    );
    assert_eq!(sandbox.run("check echo/latest").status, 1);
    assert!(sandbox.run("explain").stdout.contains(r#"got "always this" back"#));
    let mut lines = outcome.stdout.lines();
    let reproduce = lines.find_map(|line| line.strip_prefix("  reproduce: maelstrom-workbench ")).unwrap();
    assert_eq!((outcome.status, sandbox.run(reproduce).status), (1, 1));
    sandbox.script(&node.replace("ECHO", "$text"));
    assert_eq!(sandbox.run(reproduce).status, 0);
    assert_eq!(sandbox.run(&format!("{args} operations=1")).status, 0);
    assert_eq!(sandbox.run(&format!("{args} --search-time 0")).status, 2);
    assert!(sandbox.run(&format!("{args} loss=1")).stderr.contains("unknown bound `loss`"));
    assert!(sandbox.run(&format!("{args} kills=1 losses=1")).stderr.contains("separate bounds with commas"));
}

#[test]
fn logs_of_simulated_nodes_are_printed_with_virtual_time() {
    let sandbox = sandbox!();
    let logs = r#"case $line in receive*) echo 'log "got a message"' ;; esac; echo 'ready -'"#;
    sandbox.script(&NODE.replace("ECHO", "$text").replace("echo 'ready -'", logs));
    let args = "test -w echo --bin node --node-count 2 --time-limit 1 --rate 10 --simulate --seed 7";
    let outcome = sandbox.run(&format!("{args} --log-stderr"));
    assert_eq!(outcome.status, 0, "{}{}", outcome.stdout, outcome.stderr);
    let mut lines = outcome.stderr.lines();
    let heading = lines.next().unwrap();
    let lines: Vec<&str> = lines.collect();
    let expected = format!("the last {} log lines of the nodes, in virtual time:", lines.len());
    assert_eq!(heading, expected);
    assert!(lines.len() > 4 && lines.is_sorted(), "{lines:?}");
    assert!(lines[0].starts_with("00:00:00.") && lines[0].ends_with(" got a message"), "{}", lines[0]);
    assert!(!sandbox.run(args).stderr.contains("got a message"));
    assert!(sandbox.read("store/latest/node-logs/n1.log").contains("got a message"));
}

#[test]
fn an_invalid_run_can_be_reproduced() {
    let sandbox = sandbox!();
    sandbox.node("something else");
    let outcome =
        sandbox.run("test -w echo --bin node --node-count 1 --time-limit 1 --simulate --test-count 3");
    assert_eq!(outcome.status, 1, "{}{}", outcome.stdout, outcome.stderr);
    assert!(outcome.stdout.ends_with("\nAnalysis invalid! (ﾉಥ益ಥ）ﾉ ┻━┻\n"), "{}", outcome.stdout);
    // The first failure ends it.
    assert!(outcome.stdout.contains("test 1 of 3") && !outcome.stdout.contains("test 2 of 3"));
    let prefix = "reproduce        maelstrom-workbench ";
    let command = outcome.stdout.lines().find_map(|line| line.strip_prefix(prefix)).unwrap();
    let journal = sandbox.read("store/latest/journal.jsonl");
    let report = outcome.stdout.lines().find_map(|line| line.strip_prefix("report ")).unwrap();
    assert!(sandbox.read(report.trim()).starts_with("<!doctype html>"), "{report}");
    assert_eq!(sandbox.run(command).status, 1);
    assert_eq!(sandbox.read("store/latest/journal.jsonl"), journal);
}

#[test]
fn processes_are_tested_in_real_time() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    let outcome =
        sandbox.run("test -w echo --bin ./node --node-count 1 --time-limit 1 --rate 20 --log-net-send");
    assert_eq!(outcome.status, 0, "{}{}", outcome.stdout, outcome.stderr);
    assert!(outcome.stderr.contains(r#"send {"id":0,"src":"c0","dest":"n0""#), "{}", outcome.stderr);
    assert!(sandbox.path().join("store/latest/node-logs/n0.log").is_file());
}

#[test]
fn a_node_that_ends_before_init_gives_status_255() {
    let sandbox = sandbox!();
    let outcome = sandbox.run("test -w echo --bin /usr/bin/true --node-count 1 --time-limit 1");
    assert_eq!(outcome.status, 255, "{}", outcome.stdout);
    assert!(outcome.stdout.contains("Node n0 crashed with exit status 0"), "{}", outcome.stdout);
    let results = sandbox.results();
    assert_eq!(results.get("valid?"), Some(&false.into()));
    assert!(text_of(&results, "problems").contains("Node n0 crashed with exit status 0"));
}

#[test]
fn a_program_that_never_answers_init_gives_status_255() {
    let sandbox = sandbox!();
    sandbox.script("#!/bin/sh\nwhile read -r line; do echo 'ready -'; done\n");
    let outcome = sandbox.run("test -w echo --bin node --node-count 1 --time-limit 60 --simulate");
    assert_eq!(outcome.status, 255, "{}", outcome.stdout);
    assert!(outcome.stdout.contains("a node did not start"), "{}", outcome.stdout);
    let said = "expected node n0 to respond to an init message, but it did not within 10 s";
    assert!(outcome.stdout.contains(said) && text_of(&sandbox.results(), "problems").contains(said));
}

#[test]
fn a_test_that_can_not_be_run_writes_its_error_to_the_results() {
    let sandbox = sandbox!();
    sandbox.script("#!/no/such/interpreter\n");
    for (args, said) in [
        ("--bin node", "starting node n0"),
        ("--bin node --simulate", "can't be started"),
        ("--bin /usr/bin/true --simulate", "can't be simulated"),
    ] {
        let outcome = sandbox.run(&format!("test -w echo --node-count 1 --time-limit 1 --seed 7 {args}"));
        assert_eq!(outcome.status, 255, "{}", outcome.stdout);
        assert!(outcome.stderr.contains(said), "{}", outcome.stderr);
        let results = sandbox.results();
        assert_eq!(results.get("valid?"), Some(&"unknown".into()));
        assert!(
            text_of(&results, "problems").contains(said) && text_of(&results, "explanation").contains(said)
        );
        assert_eq!(results.get("seed"), Some(&7.into()));
        assert_eq!(results.get("options").unwrap().get("workload"), Some(&"echo".into()));
        assert_eq!(
            sandbox.read("store/latest/history.jsonl") + &sandbox.read("store/latest/journal.jsonl"),
            ""
        );
    }
}

#[test]
fn the_results_of_an_interrupted_test_say_so() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    let mut child = Command::new(env!("CARGO_BIN_EXE_maelstrom-workbench"))
        .args("test -w echo --bin node --node-count 1 --rate 100 --time-limit 3600 --log-net-recv".split(' '))
        .current_dir(sandbox.path())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stderr = BufReader::new(child.stderr.take().unwrap());
    let seen = stderr.by_ref().lines().find(|line| line.as_ref().unwrap().contains("echo_ok"));
    kill_process(Pid::from_child(&child), Signal::TERM).unwrap();
    std::io::copy(&mut stderr, &mut std::io::sink()).unwrap();
    let output = child.wait_with_output().unwrap();
    assert!(seen.is_some());
    let stdout = String::from_utf8(output.stdout).unwrap();
    assert!(stdout.starts_with("echo             valid, interrupted (1 node, "), "{stdout}");
    assert!(stdout.contains("\nwarnings         interrupted by signal 15 (SIGTERM) after "), "{stdout}");
    assert!(stdout.ends_with("\nInterrupted.\n"), "{stdout}");
    assert_eq!(output.status.code(), Some(128 + 15));
    assert_eq!(sandbox.results().get("interrupted"), Some(&"SIGTERM".into()));
    assert!(sandbox.read("store/latest/journal.jsonl").contains("echo_ok"));
}
