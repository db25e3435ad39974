//! Every format is written with its version, and every reader refuses a newer one.

use std::fs;

use serde_json::Value;
use test_support::{sandbox, sandbox::Sandbox, server::Server};

use crate::example_run::{run_file, sandbox_with_run};

const TEST: &str = "test -w echo --bin ./node --node-count 1";

/// A file of a later release. Nothing but its version is as today.
const NEWER: &str = "{\"seed\": \"another type\", \"format-version\": 3}\n";

#[track_caller]
fn assert_refused_as_newer(sandbox: &Sandbox, command: &str, file: &str) {
    let outcome = sandbox.run(command);

    assert!(outcome.status >= 254, "{command}: {}", outcome.stdout);
    for part in [file, "version 3 of the", "is newer", "upgrade"] {
        assert!(outcome.stderr.contains(part), "{command}: {}", outcome.stderr);
    }
}

#[test]
fn json_files_have_a_version() {
    let sandbox = sandbox!();
    sandbox.node("wrong");
    sandbox.run("challenge 1 --bin ./node --simulate --seed 1");
    sandbox.run(&format!("{TEST} --time-limit 1 --seeds 0..1 --output store/latest/sweep.jsonl"));

    for name in
        ["run.json", "results.json", "schedule.json", "challenge.json", "shrunk/results.json", "sweep.jsonl"]
    {
        let file: Value = sandbox.read(&format!("store/latest/{name}")).parse().unwrap();
        assert_eq!(file["format-version"], 1, "{name}");
    }
}

#[test]
fn a_trace_has_a_version_and_is_replayed() {
    let sandbox = sandbox!();
    sandbox.node("wrong");
    sandbox.run(&format!("{TEST} --every-order"));

    assert!(sandbox.read("store/latest/steps.txt").starts_with("# format-version: 2\n"));
    assert_eq!(sandbox.run(&format!("{TEST} --in-order store/latest/steps.txt")).status, 1);
}

#[test]
fn a_newer_run_is_refused_and_left_unchanged() {
    for name in ["results.json", "run.json", "schedule.json", "history.jsonl"] {
        let sandbox = sandbox_with_run();
        fs::write(run_file(&sandbox, name), NEWER).unwrap();
        let before = sandbox.results();

        for command in ["explain", "explain 2", "check", "analyze"] {
            assert_refused_as_newer(&sandbox, command, name);
        }
        assert_eq!(sandbox.results(), before);
    }
}

#[test]
fn a_newer_journal_is_refused() {
    let sandbox = sandbox_with_run();
    fs::write(run_file(&sandbox, "journal.jsonl"), NEWER).unwrap();

    assert_refused_as_newer(&sandbox, "explain", "journal.jsonl");
}

#[test]
fn a_history_has_the_version_of_its_folder() {
    let sandbox = sandbox_with_run();
    fs::write(run_file(&sandbox, "results.json"), NEWER).unwrap();

    assert_refused_as_newer(&sandbox, "check -w broadcast store/latest/history.jsonl", "results.json");
}

#[test]
fn a_newer_run_is_served_as_newer() {
    let sandbox = sandbox_with_run();
    fs::remove_file(run_file(&sandbox, "results.json")).unwrap();
    fs::write(run_file(&sandbox, "run.json"), NEWER).unwrap();
    let server = Server::start(&sandbox);

    assert!(server.get("/runs.json").1.contains(r#""verdict":"newer""#));

    let (status, page) = server.get("/latest/report.html");
    assert_eq!(status, 501);
    assert!(page.contains("newer format"), "{page}");
}

#[test]
fn newer_files_are_refused_also_after_a_byte_order_mark() {
    let sandbox = sandbox!();
    sandbox.node("$text");

    for mark in ["", "\u{feff}"] {
        fs::write(sandbox.path().join("new.json"), format!("{mark}{NEWER}")).unwrap();
        fs::write(sandbox.path().join("new.txt"), format!("{mark}# format-version: 3\r\nn0 melts\r\n"))
            .unwrap();

        assert_refused_as_newer(&sandbox, &format!("{TEST} --schedule new.json"), "new.json");
        assert_refused_as_newer(&sandbox, "test --table new.json", "new.json: line 1");
        assert_refused_as_newer(&sandbox, &format!("{TEST} --in-order new.txt"), "new.txt");
        assert_refused_as_newer(&sandbox, "step -w echo --bin ./node --steps new.txt", "new.txt");
    }
}

#[test]
fn a_program_with_a_newer_protocol_is_refused() {
    let sandbox = sandbox!();
    sandbox.script("#!/bin/sh\nread -r command\necho version 3\n");

    for mode in ["--simulate", "--every-order", "--seeds 0..1"] {
        assert_refused_as_newer(&sandbox, &format!("{TEST} {mode}"), "node can't be simulated (");
    }
}

#[test]
fn a_malformed_version_is_an_error() {
    let sandbox = sandbox_with_run();

    for version in ["0", "-1", "1.5", "\"2\"", "null"] {
        fs::write(run_file(&sandbox, "results.json"), NEWER.replace('3', version)).unwrap();
        let error = sandbox.run("explain").stderr;
        assert!(error.contains(&format!("`{version}` is not a version")), "{error}");
    }
}

#[test]
fn a_misspelt_verdict_in_a_sweep_is_an_error() {
    let sandbox = sandbox!();
    let line =
        r#"{"workload":"echo","nodes":1,"rate":1,"latency":0,"seed":0,"verdict":"INVALID","again":""}"#;
    fs::write(sandbox.path().join("sweep.jsonl"), line).unwrap();

    let error = sandbox.run("test --table sweep.jsonl").stderr;
    assert_eq!(error, "sweep.jsonl: line 1: `verdict` is \"INVALID\"; expected valid, invalid or unknown\n");
}
