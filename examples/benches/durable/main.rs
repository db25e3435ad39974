//! Compares durable fields with handwritten storage, and with an atomic node: `cargo bench -p examples --bench durable`.
//!
//! The nodes run in an engine, without a disk or pipes, which would cost both the same and hide the difference.

mod atomic;
mod indexes;
mod nodes;

use std::{env, fs, process::Command, time::Duration};

use maelstrom::{
    Node,
    engine::{Engine, EngineOptions, Output},
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
    storage::{Batch, Json, Record, Snapshot},
};
use nodes::{ByHand, WithFields};
use serde_json::json;
use test_support::measure::{is_smoke_run, median, option, own_cpu};

const INIT: &str =
    r#"{"src":"c0","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#;
const ROUNDS: usize = 21;
const SWEEPS: u32 = 10;

fn main() {
    // Memory is measured in a process for each node.
    match (option("--start-fields", 0), option("--start-by-hand", 0)) {
        (0, 0) => compare(),
        (keys, 0) => print_start::<WithFields>(keys),
        (_, keys) => print_start::<ByHand>(keys),
    }
}

fn compare() {
    let (sizes, requests) = if is_smoke_run() { ([10, 100], 10) } else { ([10_000, 1_000_000], 20_000) };

    indexes::compare(requests / 4);

    for keys in sizes {
        println!("{keys} keys");
        compare_changes(keys, requests);
        atomic::compare(keys, requests);

        for option in ["--start-fields", "--start-by-hand"] {
            let mut command = Command::new(env::current_exe().expect("it has a path"));
            assert!(command.args([option, &keys.to_string()]).status().expect("it starts").success());
        }
    }
}

fn compare_changes(keys: usize, requests: u32) {
    let mut fields = start::<WithFields>(disk(keys));
    let mut by_hand = start::<ByHand>(disk(keys));
    let mut rng = ChaCha8Rng::seed_from_u64(0);

    for (kind, what, requests) in [
        ("restock", "a random entry", requests),
        ("sell", "a number", requests),
        ("rate", "a list of 100 numbers", requests),
        ("sweep", "a number after a sweep of all entries", SWEEPS),
    ] {
        let has_one_write = |writes: &Batch| writes.records().len() == 1;

        print_rounds(&format!("  changing {what}"), "the handwritten node", || {
            let lines: Vec<String> =
                (0..requests).map(|_| request(kind, rng.random_range(0..keys))).collect();
            (micros(&mut fields, &lines, has_one_write), micros(&mut by_hand, &lines, has_one_write))
        });
    }
}

/// Each round returns its own time, and the baseline's.
fn print_rounds(what: &str, baseline: &str, round: impl FnMut() -> (f64, f64)) {
    let rounds: Vec<_> = std::iter::repeat_with(round).take(ROUNDS).collect();
    let micros = median(rounds.iter().map(|(micros, _)| *micros));
    let ratio = median(rounds.iter().map(|(micros, baseline)| micros / baseline));

    println!("{what}: {micros:.2} µs, {ratio:.2} times as much as {baseline}");
}

/// Returns the CPU time of a request, with all that a host asks after it.
fn micros<N: Node>(engine: &mut Engine<N>, lines: &[String], is_expected: impl Fn(&Batch) -> bool) -> f64 {
    let requests = u32::try_from(lines.len()).expect("a round is short");
    let mut output = Output::default();

    let (time, ()) = own_cpu(|| {
        for line in lines {
            engine.receive_str(Duration::ZERO, line);
            engine.take_output(&mut output);

            assert!(is_expected(&output.writes));
            assert_ne!(engine.deadline(), Some(Duration::ZERO));
        }
    });
    time.as_secs_f64() * 1e6 / f64::from(requests)
}

fn print_start<N: Node<Config = ()>>(keys: usize) {
    let disk = disk(keys);
    let (time, _engine) = own_cpu(|| start::<N>(disk));

    // `getrusage` would report the peak of the parent.
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let memory = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).map_or("unknown", str::trim);
    println!("  starting {}: {time:.1?}, peak memory {memory}", std::any::type_name::<N>());
}

fn start<N: Node<Config = ()>>(disk: Snapshot) -> Engine<N> {
    let mut engine = Engine::new((), EngineOptions::new(0).stored(disk));

    engine.receive_str(Duration::ZERO, INIT);
    engine.take_output(&mut Output::default());
    assert!(engine.state().is_some());
    engine
}

fn disk(keys: usize) -> Snapshot {
    let mut disk = Snapshot::default();

    for item in 0..keys {
        let key = format!(r#"$map/"stock"/"item {item}""#).into();
        let mut batch = Batch::default();

        batch.push(Record::Put { key, value: Json::of(&item).expect("it is a number") });
        disk.apply(&batch);
    }
    disk
}

fn request(kind: &str, item: usize) -> String {
    json!({"src": "c1", "dest": "n1", "body": {"type": kind, "msg_id": 2, "item": format!("item {item}")}})
        .to_string()
}
