//! Run folders and sweeps that releases have stored, in `tests/compatibility/data`.

use std::{fs, process::Command};

use maelstrom_workbench::{Schedule, results::RunHeader};
use serde_json::{Value, json};
use test_support::{releases, sandbox, sandbox::Sandbox, server::Server};

const FIRST_RUN: &str = "store/lin-kv/20261225T093836.820Z";
const SHRUNK_RUN: &str = "store/lin-kv/20261225T093837.033Z";
const TRACE_RUN: &str = "store/broadcast/20261225T093840.336Z";
const DISK_LOSS_RUN: &str = "store/lin-kv/20261226T111221.822Z";
const VERSION_2_TRACE_RUN: &str = "store/broadcast/20261226T111214.635Z";

/// Returns each stored run, with its release.
fn runs() -> impl Iterator<Item = (&'static str, String)> {
    ["lin-kv", "broadcast"].into_iter().flat_map(releases::runs)
}

/// Returns a sandbox with a copy of what a release has stored.
fn sandbox_of(release: &str) -> Sandbox {
    let sandbox = sandbox!();
    let data = releases::data(release).join(".");
    assert!(Command::new("cp").arg("-R").arg(data).arg(sandbox.path()).status().unwrap().success());
    sandbox
}

fn results(sandbox: &Sandbox, run: &str) -> Value {
    sandbox.read(&format!("{run}/results.json")).parse().unwrap()
}

fn verdict(results: &Value) -> &'static str {
    if results["valid?"].as_bool().unwrap() { "valid" } else { "invalid" }
}

#[track_caller]
fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "`{part}` is missing from:\n{text}");
    }
}

#[test]
fn runs_are_explained_from_all_their_files() {
    let explain = |release, run| sandbox_of(release).run(&format!("explain {run}")).stdout;

    assert_contains(
        &explain("bb78a97", FIRST_RUN),
        &[
            " valid (3 nodes, simulated, seed 1)",
            "32 operations: ok 22, failed 9, indeterminate 1",
            "sent 475, received 447, lost 0, partitioned 28",
            "separated n1 from n0 and n2 from 2.44 s",
        ],
    );
    assert_contains(
        &explain("34b5fda", SHRUNK_RUN),
        &[
            "invalid (3 nodes, simulated, seed 1)",
            "from 25 % to 100 % at 2.357 s",
            "1 of 32 operations, 0 of 2 faults, 1 of 3 nodes",
            "no 'cas' succeeded: 1 failed",
            "sent 478, received 449, lost 0, partitioned 28",
        ],
    );
    assert_contains(&explain("34b5fda", TRACE_RUN), &["2 of 3 final reads", "sent 10, received 9, lost 1"]);
}

#[test]
fn runs_with_changed_nodes_and_traces_of_version_2_are_explained() {
    let sandbox = sandbox_of("a8dd321f");
    let explain = |run| sandbox.run(&format!("explain {run}")).stdout;

    assert_contains(
        &explain(DISK_LOSS_RUN),
        &[
            "invalid (3 nodes, simulated, seed 2345255906)",
            "from 0 % at 0.000 s to 94 % at 3.599 s",
            "5 of 35 operations, 2 of 6 faults, 3 of 3 nodes",
            "1.133 s  n1 lost its disk",
            "35 operations: ok 19, failed 14, indeterminate 2",
            "sent 469, received 429, lost 0, partitioned 31, receiver down 9",
            "n0 was killed and stayed down from 0.00 s to 0.26 s and from 2.26 s to 2.62 s",
            "separated n0 from n1 and n2 from 2.95 s to 3.81 s",
            "n2 lost its disk at 3.62 s",
        ],
    );
    assert_contains(&explain(VERSION_2_TRACE_RUN), &["2 of 3 final reads", "sent 10, received 9, lost 1"]);
}

#[test]
fn histories_in_edn_are_checked() {
    let sandbox = sandbox_of("a8dd321f");

    for (workload, run, reason) in [
        ("lin-kv", DISK_LOSS_RUN, "its value could only be 1 or 2"),
        ("broadcast", VERSION_2_TRACE_RUN, "2 of 3 final reads"),
    ] {
        let outcome = sandbox.run(&format!("check -w {workload} {run}/history.edn"));

        assert_eq!(outcome.status, 1, "{}", outcome.stderr);
        assert_contains(&outcome.stderr, &[reason]);
    }
}

#[test]
fn every_operation_has_its_request() {
    for (release, run) in runs() {
        let sandbox = sandbox_of(release);
        let history = sandbox.read(&format!("{run}/history.jsonl"));
        let operations = history.lines().map(|line| line.parse::<Value>().unwrap());

        for invocation in operations.filter(|operation| operation["type"] == "invoke") {
            let explained = sandbox.run(&format!("explain {run} {}", invocation["index"])).stdout;
            let first = explained.lines().find(|line| line.starts_with("messages")).unwrap();
            let sent = format!(" {:.1} ms  c", (invocation["time"].as_f64().unwrap() / 1e3).floor() / 1e3);
            assert_contains(first, &[&sent, invocation["f"].as_str().unwrap()]);
        }
    }
}

#[test]
fn a_check_corrects_the_verdict_of_a_run_whose_every_cas_was_rightly_refused() {
    let sandbox = sandbox_of("34b5fda");
    let mut before = results(&sandbox, SHRUNK_RUN);

    assert_contains(&sandbox.run(&format!("check {SHRUNK_RUN}")).stdout, &["\nvalid now; it was invalid"]);

    before["valid?"] = json!(true);
    before["stats"]["valid?"] = json!(true);
    before["explanation"] = json!([]);
    before["reasons"] = json!([]);
    before["warnings"] = json!(["`cas` was only ever refused, so its effect is untested: add operations"]);
    before["maelstrom-would"] =
        json!(["say invalid: no `cas` succeeded: 12 failed, 1 indeterminate (quirk success-of-each-kind)"]);

    let after = results(&sandbox, SHRUNK_RUN);
    for (name, member) in before.as_object().unwrap() {
        assert_eq!(after[name], *member, "{name}");
    }
}

#[test]
fn a_check_explains_a_wrong_refusal_by_the_values_of_its_register() {
    let sandbox = sandbox_of("a8dd321f");
    assert_contains(&sandbox.run(&format!("check {DISK_LOSS_RUN}")).stdout, &["still invalid"]);

    let after = results(&sandbox, DISK_LOSS_RUN);
    assert_contains(after["explanation"][0].as_str().unwrap(), &["its value could only be 1 or 2"]);
}

#[test]
fn a_check_keeps_the_results() {
    for (release, run) in runs().filter(|(_, run)| ![SHRUNK_RUN, DISK_LOSS_RUN].contains(&run.as_str())) {
        let sandbox = sandbox_of(release);
        let before = results(&sandbox, &run);
        let verdict = verdict(&before);

        assert_contains(&sandbox.run(&format!("check {run}")).stdout, &[&format!("still {verdict}")]);

        let after = results(&sandbox, &run);
        for (name, member) in before.as_object().unwrap() {
            assert_eq!(with_client_names(&after[name]), with_client_names(member), "{name} of {run}");
        }
    }
}

/// The model checker explains a failure with `c0`, where a check of its history says `process 0`. Earlier releases
/// stored the changes of nodes as a `finding`.
fn with_client_names(member: &Value) -> String {
    member.to_string().replace("process ", "c").replace(r#"{"changes":"#, r#"{"finding":"#)
}

#[test]
fn a_check_keeps_what_the_first_release_noted_during_the_run() {
    let sandbox = sandbox_of("bb78a97");
    let mut stored = results(&sandbox, FIRST_RUN);
    stored["warnings"] = json!(["n1 wrote to nobody"]);
    stored["maelstrom-would"] = json!(["stop listening to n1 (Q-05)", "say invalid: outdated (Q-23)"]);
    fs::write(sandbox.path().join(FIRST_RUN).join("results.json"), stored.to_string()).unwrap();

    for _ in 0..2 {
        assert_eq!(sandbox.run(&format!("check {FIRST_RUN}")).status, 0);

        let checked = results(&sandbox, FIRST_RUN);
        assert_eq!(checked["warnings"], stored["warnings"]);
        assert_eq!(checked["maelstrom-would"], json!(["stop listening to n1 (quirk Q-05)"]));
    }
}

#[test]
fn schedules_are_read_without_loss() {
    for (release, run) in runs() {
        let text = sandbox_of(release).read(&format!("{run}/schedule.json"));

        // Only `Schedule::write` adds the version.
        let without_version = text.replace("  \"format-version\": 1,\n", "");
        assert_eq!(text.parse::<Schedule>().unwrap().to_string(), without_version);
    }
}

#[test]
fn aborted_runs_have_a_report_and_their_command() {
    for (release, run) in releases::runs("lin-kv") {
        let sandbox = sandbox_of(release);
        let seed = results(&sandbox, &run)["seed"].as_u64().unwrap();
        fs::remove_file(sandbox.path().join(&run).join("results.json")).unwrap();

        let header: RunHeader = sandbox.read(&format!("{run}/run.json")).parse().unwrap();
        assert_contains(&header.reproduce.unwrap(), &["test -w lin-kv", &format!("--seed {seed}")]);

        let report = format!("{}/report.html", run.trim_start_matches("store"));
        assert_eq!(Server::start(&sandbox).get(&report).0, 200);
    }
}

#[test]
fn runs_are_served() {
    for (release, run) in runs() {
        let sandbox = sandbox_of(release);
        let verdict = verdict(&results(&sandbox, &run));
        let server = Server::start(&sandbox);
        let (_, name) = run.rsplit_once('/').unwrap();

        assert_eq!(server.get("/").0, 200);
        assert_contains(&server.get("/runs.json").1, &[&format!(r#""name":"{name}","verdict":"{verdict}""#)]);
        for file in ["results.json", "history.jsonl", "journal.jsonl", "schedule.json"] {
            let path = format!("{run}/{file}");
            assert!(server.get(path.trim_start_matches("store")).1.ends_with(&sandbox.read(&path)), "{path}");
        }
    }
}

#[test]
fn the_run_of_a_challenge_is_checked_and_keeps_its_figures() {
    let sandbox = sandbox_of("4d3c36ea");
    let run = "challenge/echo/20270104T133148.827Z";
    let figures = || sandbox.read(&format!("{run}/challenge.json"));
    let before = figures();

    let outcome = sandbox.run(&format!("check {run}"));

    assert_eq!(outcome.status, 0, "{}{}", outcome.stdout, outcome.stderr);
    assert_eq!(figures(), before);
}

#[test]
fn the_header_of_a_challenge_keeps_its_timeout_of_clients() {
    let text = sandbox_of("2f4e7614").read("challenge/kafka/20270104T201540.746Z/run.json");
    let header: RunHeader = text.parse().unwrap();

    assert_eq!(serde_json::to_value(&header.options).unwrap()["client-timeout"], 60.0);
    assert_eq!(
        header.reproduce.unwrap(),
        "maelstrom-workbench test -w kafka --bin bin/5b-multi-node-log --node-count 2 --concurrency 2n --time-limit 20 \
         --rate 1000 --simulate --client-timeout 60 --store ch5 --seed 0"
    );
}

#[test]
fn the_failures_of_explore_are_explained() {
    let sandbox = sandbox_of("2f4e7614");

    assert_contains(
        &sandbox.run("explain explore/run").stdout,
        &[
            "invalid (2 nodes, simulated, seed 13)",
            "2 of 7 operations, 1 of 13 faults, 2 of 2 nodes",
            "from n0 to n1 took 73 ms",
            "sent 23, received 23, lost 0",
        ],
    );
    assert_contains(
        &sandbox.run("explain explore/check").stdout,
        &[
            "invalid (2 nodes, seed 0)",
            r#"the invariant "no backup goes back" is violated after the last step (at 0.004 s)"#,
            "n1: Copies { issued: 0, applied: 1, went_back: true }",
            "sent 6, received 6, lost 0",
        ],
    );
}

#[test]
fn the_failures_of_short_runs_are_explained() {
    let sandbox = sandbox_of("e0a0b1f3");

    assert_contains(
        &sandbox.run("explain short-runs/held").stdout,
        &[
            "0 of 4 operations, 1 of 3 faults",
            "from n0 to n1 held up its link for 1.76 s",
            "sent 15, received 12",
        ],
    );
    assert_contains(
        &sandbox.run("explain short-runs/overtaken").stdout,
        &["0 of 9 operations, 1 of 7 faults", "from n0 to n1 took 362 ms", "sent 29, received 27"],
    );
}

#[test]
fn sweeps_give_their_table() {
    for (release, messages) in [("bb78a97", 4.87), ("a8dd321f", 5.07)] {
        let table = sandbox_of(release).run("test --table sweep.jsonl").stdout;
        let row: Vec<_> = table.lines().nth(1).unwrap().split_whitespace().collect();
        assert_eq!(row.join(" "), format!("g-set 5 5 0 ms 3 of 3 100.0 % {messages} 0.0 / 76.0 0.8 / 3.7"));
    }
}

#[test]
fn a_sweep_with_bytes_gives_its_table() {
    let table = sandbox_of("895d0435").run("test --table sweep.jsonl").stdout;
    let row: Vec<_> = table.lines().nth(1).unwrap().split_whitespace().collect();

    assert_eq!(row.join(" "), "g-set 5 5 0 ms 3 of 3 100.0 % 3.49 394 0.0 / 0.0 0.8 / 3.7");
}

#[test]
fn a_sweep_with_warnings_gives_its_table_and_its_warning() {
    let outcome = sandbox_of("2f4e7614").run("test --table sweep-with-warnings.jsonl");
    let row: Vec<_> = outcome.stdout.lines().nth(1).unwrap().split_whitespace().collect();

    assert_eq!(outcome.status, 0, "{}", outcome.stderr);
    assert_eq!(row.join(" "), "echo 5 5 0 ms 3 of 3 100.0 % 0.00 0 - / - 0.9 / 2.5");
    assert_contains(
        &outcome.stdout,
        &[
            "warning in every run (echo, 5 nodes, rate 5, latency 0 ms): the node's invariants were not checked",
            "\n1 warning\n",
        ],
    );
}
