//! Tests of the count of bytes sent between nodes, and of `--falls-silent`.

use std::fs;

use serde_json::{Value, json};
use test_support::{sandbox, sandbox::Sandbox};

/// What a node sends to n0 for each `echo`. Its body is not written as the runtime would.
const NOTE: &str = r#"{"src":"n0","dest":"n0","body":{"text": "ü", "type": "note"}}"#;

const TEST: &str = "test -w echo --bin node --node-count 1 --time-limit 1 --rate 10";

/// Returns a sandbox with an echo node that also runs in lock step, and sends a note for each line that matches a pattern.
fn sandbox_with_node(notes_on: &str) -> Sandbox {
    let script = r#"#!/bin/sh
send() {
    if [ -z "$MAELSTROM_LOCKSTEP" ]; then printf '%s\n' "$2"; else printf 'send %s %s %s\n' "${#1}" "$1" "$2"; fi
}
while read -r line; do
    src=${line#*\"src\":\"}; src=${src%%\"*}
    id=${line##*\"msg_id\":}; id=${id%%\}*}
    text=${line#*\"echo\":\"}; text=${text%%\"*}
    head="{\"src\":\"n0\",\"dest\":\"$src\",\"body\":{\"in_reply_to\":$id"
    case $line in NOTES_ON) send n0 'NOTE' ;; esac
    case $line in
        *'"type":"init"'*) send "$src" "$head,\"type\":\"init_ok\"}}" ;;
        *'"type":"echo"'*) send "$src" "$head,\"type\":\"echo_ok\",\"echo\":\"$text\"}}" ;;
    esac
    if [ -n "$MAELSTROM_LOCKSTEP_OBSERVE" ]; then printf 'uses false false\njitter false\n'; fi
    if [ -n "$MAELSTROM_LOCKSTEP" ]; then echo 'ready -'; fi
done
"#;
    let sandbox = sandbox!();
    sandbox.script(&script.replace("NOTES_ON", notes_on).replace("NOTE", NOTE));
    sandbox
}

fn row<'o>(output: &'o str, label: &str) -> Option<&'o str> {
    output.lines().find_map(|line| Some(line.strip_prefix(label)?.trim()))
}

#[test]
fn programs_have_their_bytes_in_the_summary_the_results_and_an_explanation() {
    let sandbox = sandbox_with_node("*echo*");

    for mode in ["", " --simulate", " --simulate --maelstrom-compat"] {
        let outcome = sandbox.run(&format!("{TEST} --seed 1{mode}"));
        let results: Value = serde_json::from_str(&sandbox.read("store/latest/results.json")).unwrap();

        let operations = results["stats"]["count"].as_u64().unwrap();
        let total = operations * NOTE.len() as u64;
        let types = json!([{"type": "note", "messages": operations, "bytes": total}]);
        assert_eq!(
            [&results["bytes"]["total"], &results["bytes"]["types"]],
            [&json!(total), &types],
            "{mode}"
        );
        assert!(!sandbox.read("store/latest/results.edn").contains("bytes"));

        let summary = row(&outcome.stdout, "traffic").unwrap();
        assert!(
            summary.starts_with(&format!("{} bytes between nodes per operation", NOTE.len())),
            "{summary}"
        );
        assert_eq!(row(&sandbox.run("explain store/latest").stdout, "traffic"), Some(summary));
    }
}

#[test]
fn what_was_stored_without_bytes_shows_none() {
    let sandbox = sandbox_with_node("*echo*");
    let without_bytes = |text: &str| {
        let mut json: Value = serde_json::from_str(text).unwrap();
        json.as_object_mut().unwrap().retain(|name, _| !name.starts_with("bytes"));
        json.to_string()
    };

    sandbox.run(&format!("{TEST} --simulate --seed 1"));
    let results = without_bytes(&sandbox.read("store/latest/results.json"));
    fs::write(sandbox.path().join("store/latest/results.json"), results).unwrap();

    let explanation = sandbox.run("explain store/latest").stdout;
    assert!(row(&explanation, "messages").is_some() && !explanation.contains("bytes"), "{explanation}");

    let bytes_in = |table: &str| row(table, "echo").unwrap().split_whitespace().nth(10).unwrap().to_owned();
    let table = sandbox.run(&format!("{TEST} --seeds 0..2 --output sweep")).stdout;
    assert_eq!(bytes_in(&table), NOTE.len().to_string(), "{table}");
    assert!(table.contains(&format!("latency 0 ms: note {}", NOTE.len())), "{table}");

    // The mean of one run is not that of both.
    let sweep = sandbox.read("sweep");
    let (first, second) = sweep.split_once('\n').unwrap();
    fs::write(sandbox.path().join("sweep"), format!("{}\n{second}", without_bytes(first))).unwrap();

    let table = sandbox.run("test --table sweep").stdout;
    assert!(bytes_in(&table) == "-" && !table.contains("note"), "{table}");
}

#[test]
fn programs_have_to_fall_silent_if_the_test_says_so() {
    let timed = format!("{TEST} --seed 1 --latency 50 --recovery-time 1 --diagnosis-time 0");

    for test in [&timed, &format!("{timed} --simulate")] {
        let command = format!("{test} --falls-silent 0.5");

        let outcome = sandbox_with_node("*echo*").run(&command);
        assert_eq!(outcome.status, 0, "{command}: {}{}", outcome.stdout, outcome.stderr);

        let outcome = sandbox_with_node("*echo*|*note*").run(&command);
        assert_eq!(outcome.status, 1, "{command}: {}{}", outcome.stdout, outcome.stderr);
        for part in ["\"traffic stops\" does not hold", "n0 → n0", "--falls-silent 0.5"] {
            assert!(outcome.stdout.contains(part), "{command}: {}", outcome.stdout);
        }
    }
}

#[test]
fn the_model_checker_listens_too() {
    let test = "test -w echo --bin node --node-count 1 --every-order operations=1 --falls-silent 7";
    let outcome = sandbox_with_node("*echo*").run(test);

    assert_eq!(outcome.status, 0, "{}{}", outcome.stdout, outcome.stderr);
    assert!(outcome.stdout.contains("traffic later than 14s"), "{}", outcome.stdout);
}

#[test]
fn a_silence_that_begins_after_the_recovery_is_refused() {
    let outcome = sandbox_with_node("*echo*").run(&format!("{TEST} --falls-silent 2 --recovery-time 2"));

    assert_eq!(outcome.status, 254);
    assert_eq!(outcome.stderr, "--falls-silent: it would check nothing: --recovery-time has to be longer\n");
}
