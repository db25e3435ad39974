//! Tests of starting and stopping `run`, of its data and recordings, and of nodes that misbehave.

use std::collections::BTreeMap;

use maelstrom_workbench::random::Streams;
use rustix::process::{Pid, Signal};
use serde_json::{Value, json};
use test_support::{Trial, live::Live, processes::assert_gone};

use crate::{RUN, assert_has, overview, sandbox_with, start};

pub(crate) fn trials() -> Vec<Trial> {
    let mut trials = test_support::trials![
        any_signal_leaves_the_data_and_no_node,
        services_keep_what_they_acknowledged_and_ids_are_not_reused,
        a_port_or_data_that_is_taken_is_refused,
        a_node_that_does_not_start_ends_the_run,
        crashes_and_floods_leave_the_other_nodes_serving,
        a_node_that_stops_reading_times_out,
        the_recording_is_cut_and_says_so,
    ];
    let deep = test_support::trials![deep_memory_stays_flat_with_stale_reads_and_errors];

    // The deep test reads `/proc`.
    if cfg!(target_os = "linux") {
        trials.extend(deep.into_iter().map(|trial| trial.with_ignored_flag(true)));
    }
    trials
}

fn processes(live: &Live) -> Vec<Pid> {
    let id = |line: &str| Pid::from_raw(line.split_once("as process ")?.1.parse().ok()?);
    overview(live).lines().filter_map(id).collect()
}

fn relay(live: &Live, service: &str, body: &Value) -> Value {
    let (_, json) = live.post("/n0/relay", &json!({"to": service, "body": body}).to_string());
    json.parse::<Value>().unwrap()["reply"].take()
}

fn any_signal_leaves_the_data_and_no_node() {
    let sandbox = sandbox_with("register");
    let mut live = start(&sandbox, "--data data");

    for (value, signal, status) in
        [(1, Signal::INT, Some(130)), (2, Signal::TERM, Some(143)), (3, Signal::KILL, None)]
    {
        let nodes = processes(&live);
        assert_eq!(nodes.len(), 3);
        assert_eq!(live.post("/n1/put", &format!(r#"{{"value":{value}}}"#)).0, 200);
        assert_eq!(live.stop(signal).0, status);

        if status.is_some() {
            assert_eq!(sandbox.results().get("valid?"), Some(&"unknown".into()));
            assert_has(&sandbox.read("store/latest/report.html"), "<html");
            assert_has(&sandbox.read("store/latest/history.jsonl"), r#""type":"ok","f":"put""#);
        }
        assert_has(&sandbox.run("check store/latest").stderr, "no workload");

        live = start(&sandbox, "--data data");
        assert_has(&live.post("/n1/get", "").1, &format!(r#""value":{value}"#));
        assert_gone(&nodes);
    }
}

fn services_keep_what_they_acknowledged_and_ids_are_not_reused() {
    let sandbox = sandbox_with("puppet");
    let values = [json!(1), json!("1"), json!({"a b": [null]})];
    let mut random = Streams::new(1).stream("requests");
    let mut expected: BTreeMap<(&str, usize), usize> = BTreeMap::new();
    let mut last_id = None;

    for round in 0..4 {
        let live = start(&sandbox, "--data data");
        let id = || live.post("/n0/whoami", "").1.parse::<Value>().unwrap()["id"].as_u64();

        assert!(id() > last_id);
        assert_eq!(relay(&live, "lin-tso", &json!({"type": "ts"}))["ts"], round);
        for ((service, key), value) in &expected {
            assert_eq!(
                relay(&live, service, &json!({"type": "read", "key": values[*key]}))["value"],
                values[*value]
            );
        }

        for service in ["lin-kv", "seq-kv", "lww-kv"].repeat(10) {
            let [key, from, to] = [(); 3].map(|()| random.index(values.len()));
            let request = match random.index(2) {
                0 => json!({"type": "write", "key": values[key], "value": values[to]}),
                _ => json!({"type": "cas", "key": values[key], "from": values[from], "to": values[to]}),
            };
            if relay(&live, service, &request)["type"] != "error" {
                expected.insert((service, key), to);
            }
        }
        last_id = id();
        live.stop(Signal::KILL);
    }
    assert_eq!(expected.len(), 9);
}

fn a_port_or_data_that_is_taken_is_refused() {
    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, "--data data");
    let refusal = |options: &str| sandbox.run(&format!("{RUN} {options}")).stderr;

    assert_has(&refusal(&format!("--port {}", live.port)), "choose another port");
    assert_has(&refusal("--data data"), "another process uses it");
    assert_has(&refusal("--client-timeout NaN"), "--client-timeout");

    live.stop(Signal::TERM);
    assert_has(&refusal("--data data --node-count 5"), "the data of the nodes n0 n1 n2");
}

fn a_node_that_does_not_start_ends_the_run() {
    let sandbox = test_support::sandbox!();
    sandbox.script("#!/bin/sh\necho no config >&2\nexit 1\n");
    let outcome = sandbox.run(RUN);

    assert_eq!(outcome.status, 255);
    assert_has(&outcome.stdout, "no config");
    assert!(!outcome.stdout.contains("curl"));
}

fn crashes_and_floods_leave_the_other_nodes_serving() {
    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, "");

    for (path, status) in [("/n0/crash", 502), ("/n0/mirror", 503), ("/n1/babble", 200), ("/n2/mirror", 200)]
    {
        assert_eq!(live.post(path, "").0, status, "{path}");
    }

    let (_, summary) = live.stop(Signal::TERM);
    for part in ["n0 crashed", "garbage", "limit of 16 MiB"] {
        assert_has(&summary, part);
    }
    assert!(sandbox.read("store/latest/node-logs/n1.log").len() <= 16 << 20);
}

fn a_node_that_stops_reading_times_out() {
    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, "--client-timeout 0.05");
    let nodes = processes(&live);

    let large = json!({"value": "x".repeat(200_000)}).to_string();
    let statuses = [live.post("/n0/hang", "").0, live.post("/n0/mirror", &large).0];
    live.stop(Signal::INT);

    assert_eq!(statuses, [504, 504]);
    assert_gone(&nodes);
}

fn the_recording_is_cut_and_says_so() {
    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, "");
    let large = json!({"value": "x".repeat(500_000)}).to_string();

    for _ in 0..10 {
        assert_eq!(live.post("/n0/mirror", &large).0, 200);
    }
    assert_has(&live.stop(Signal::TERM).1, "requests         10 in ");

    let results = sandbox.read("store/latest/results.json");
    assert_has(&results, "the history has only the first 5 requests");
    assert_has(&results, "the journal has only");
    assert!(sandbox.read("store/latest/journal.jsonl").len() < 9 << 20);
}

fn deep_memory_stays_flat_with_stale_reads_and_errors() {
    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, "");
    let mut connection = live.connect();

    let [early, late] = [10_000, 20_000].map(|rounds| {
        for k in 0..rounds {
            for (path, kind) in [("/n0/relay", "write"), ("/n1/relay", "read")] {
                let request = json!({"to": "seq-kv", "body": {"type": kind, "key": 1, "value": k}});
                assert_eq!(connection.post(path, &request.to_string()).0, 200);
            }
            assert_eq!(connection.post("/n2/fail", r#"{"code":13}"#).0, 500);
        }
        live.memory_kb().unwrap()
    });
    assert!(late < early + 500, "{early} kB, then {late} kB");
}
