//! Tests of the options `--client-timeout` and `--recovery-time`.

use expect_test::expect;
use maelstrom_workbench::history::{History, Operation};
use test_support::{sandbox, sandbox::Sandbox};

/// A broadcast node in real time that keeps nothing, and ignores `broadcast`.
const IGNORES_BROADCASTS: &str = r#"#!/bin/sh
while read -r line; do
    id=${line##*\"msg_id\":} id=${id%%[,\}]*}
    src=${line#*\"src\":\"} src=${src%%\"*}
    case $line in
        *'"type":"init"'*) reply='"init_ok"' ;;
        *'"type":"topology"'*) reply='"topology_ok"' ;;
        *'"type":"read"'*) reply='"read_ok","messages":[]' ;;
        *) continue ;;
    esac
    printf '{"src":"n0","dest":"%s","body":{"type":%s,"in_reply_to":%s}}\n' "$src" "$reply" "$id"
done
"#;

fn history(sandbox: &Sandbox, folder: &str) -> History {
    History::read(sandbox.read(&format!("store/latest/{folder}history.jsonl")).as_bytes()).unwrap()
}

/// Returns the time that the first operation with this function took, in ms.
fn duration_ms(history: &History, f: &str) -> u64 {
    let (invocation, completion) = history.invocations().find(|(invocation, _)| invocation.f == f).unwrap();
    (completion.unwrap().time - invocation.time) / 1_000_000
}

#[test]
fn processes_get_both_waits() {
    let sandbox = sandbox!();
    sandbox.script(IGNORES_BROADCASTS);

    let test = "test -w broadcast --bin node --node-count 1 --time-limit 2 --rate 20 --seed 1";
    let outcome = sandbox.run(&format!("{test} --client-timeout 0.3 --recovery-time 0.5"));
    let history = history(&sandbox, "");

    // With the defaults, the first `broadcast` would be the last: it would wait beyond the time limit.
    let broadcasts = history.invocations().filter(|(invocation, _)| invocation.f == "broadcast").count();
    assert!(broadcasts > 1 && duration_ms(&history, "broadcast") >= 300, "{}", outcome.stdout);

    let entries: &[Operation] = history.operations();
    let first_final = entries.iter().position(|entry| entry.is_final).unwrap();
    assert!(entries[first_final].time - entries[first_final - 1].time >= 500_000_000);

    // Maelstrom can't run the same test.
    assert!(!outcome.stdout.contains("in Maelstrom "), "{}", outcome.stdout);
}

#[test]
fn a_simulation_keeps_them_when_it_is_shrunk_and_reproduced() {
    let sandbox = sandbox!();
    sandbox.node("wrong");

    let waits = "--client-timeout 0.25 --recovery-time 3";
    let outcome = sandbox
        .run(&format!("test -w echo --bin node --simulate --node-count 1 --time-limit 2 --seed 1 {waits}"));
    assert_eq!(outcome.status, 1, "{}{}", outcome.stdout, outcome.stderr);

    let commands: Vec<&str> = outcome.stdout.lines().filter(|line| line.starts_with("reproduce")).collect();
    assert_eq!(commands.len(), 1, "{}", outcome.stdout);
    assert!(commands.iter().all(|command| command.contains(waits)), "{commands:?}");
    assert!(sandbox.shrunk_command().contains(waits));

    let results: serde_json::Value =
        serde_json::from_str(&sandbox.read("store/latest/shrunk/results.json")).unwrap();
    assert_eq!([&results["options"]["client-timeout"], &results["options"]["recovery-time"]], [0.25, 3.0]);
}

#[test]
fn they_are_refused_by_name_where_they_would_have_no_effect() {
    let sandbox = sandbox!();
    sandbox.node("$text");

    let options = [
        "--client-timeout 0",
        "--recovery-time 5s",
        "--client-timeout 1 --recovery-time 1 --maelstrom-compat",
        "--client-timeout 1 --every-order",
    ];
    let errors = options.map(|options| {
        let outcome = sandbox.run(&format!("test -w echo --bin node {options}"));
        assert_eq!(outcome.status, 254, "{options}");
        outcome.stderr
    });

    expect![[r"
        --client-timeout: `0` is not a number of seconds from 0.001 to 604800
        --recovery-time: `5s` is not a number of seconds from 0 to 604800
        --client-timeout: Maelstrom has no such option, so it can't be used with --maelstrom-compat
        --recovery-time: Maelstrom has no such option, so it can't be used with --maelstrom-compat
        the argument '--client-timeout <S>' cannot be used with '--every-order [<BOUNDS>]'; see `--help`
    "]]
    .assert_eq(&errors.concat());
}
