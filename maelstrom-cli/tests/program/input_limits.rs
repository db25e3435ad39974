//! Files and options that are too large are refused, with little memory.

// Other systems do not enforce `ulimit -v`.
#![cfg(target_os = "linux")]

use std::{
    fs::{self, File},
    os::unix::fs::symlink,
    process::Command,
};

use expect_test::expect;
use test_support::{sandbox, sandbox::Sandbox};

use crate::example_run::{run_file, sandbox_with_run};

/// Runs lines of a shell with 400 MB of memory. Returns each with its status and its errors. `$W` is the program, and `$T`
/// a test.
fn transcript(sandbox: &Sandbox, lines: &[&str]) -> String {
    let program = env!("CARGO_BIN_EXE_maelstrom-workbench");
    let folder = sandbox.path().canonicalize().unwrap().display().to_string();

    let run = |line: &&str| {
        let script = format!("ulimit -v 400000; W=./workbench; T=\"$W test -w echo --bin ./node\"; {line}");
        let outcome = sandbox::run(Command::new("sh").args(["-c", &script]).current_dir(sandbox.path()), "");
        format!("$ {line}\n{} {}\n", outcome.status, outcome.stderr.trim_end().replace(&folder, "."))
    };

    // The link already exists if this is the second call.
    let _ = symlink(program, sandbox.path().join("workbench"));
    lines.iter().map(run).collect()
}

#[test]
fn an_endless_file_is_refused() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    File::create(sandbox.path().join("huge")).unwrap().set_len(2 << 30).unwrap();

    let lines = [
        "$T --in-order /dev/zero",
        "$T --schedule /dev/zero",
        "$T --nodes-file /dev/zero",
        "$T --table /dev/zero",
        "$W step --bin ./node --steps /dev/zero",
        "yes | $T --in-order /dev/stdin",
        "yes | $T --schedule /dev/stdin",
        "yes | $T --nodes-file /dev/stdin",
        "yes | $T --table /dev/stdin",
        "$T --table huge",
    ];
    expect![[r#"
        $ $T --in-order /dev/zero
        255 /dev/zero: line 1: this is binary data, or UTF-16 without a byte-order mark; expected UTF-8 text
        $ $T --schedule /dev/zero
        254 --schedule: /dev/zero: line 1: this is binary data, or UTF-16 without a byte-order mark; expected UTF-8 text
        $ $T --nodes-file /dev/zero
        254 --nodes-file: /dev/zero: line 1: this is binary data, or UTF-16 without a byte-order mark; expected UTF-8 text
        $ $T --table /dev/zero
        255 /dev/zero: line 1: this is binary data, or UTF-16 without a byte-order mark; expected UTF-8 text
        $ $W step --bin ./node --steps /dev/zero
        255 /dev/zero: it is not a regular file
        $ yes | $T --in-order /dev/stdin
        255 /dev/stdin: it is larger than the limit of 16 MiB
        $ yes | $T --schedule /dev/stdin
        254 --schedule: /dev/stdin: it is larger than the limit of 64 MiB
        $ yes | $T --nodes-file /dev/stdin
        254 --nodes-file: /dev/stdin: it is larger than the limit of 1 MiB
        $ yes | $T --table /dev/stdin
        255 /dev/stdin: out of memory
        $ $T --table huge
        255 huge: it is larger than the limit of 1024 MiB
    "#]].assert_eq(&transcript(&sandbox, &lines));
}

#[test]
fn too_many_entries_are_refused() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    let steps = vec!["0"; 1_000_001].join(",");
    let schedule = format!(r#"{{"seed": 1, "nodes": ["n0"], "concurrency": 1, "steps": [{steps}]}}"#);
    fs::write(sandbox.path().join("schedule.json"), schedule).unwrap();

    let lines = [
        "seq -f n%g 1001 > nodes; $T --nodes-file nodes",
        "yes 'a timer of n0 fires' | head -n 100001 > steps; $T --in-order steps",
        "yes {} | head -n 1000001 > sweep; $T --table sweep",
        "$T --node-count 1 --schedule schedule.json",
    ];
    expect![[r#"
        $ seq -f n%g 1001 > nodes; $T --nodes-file nodes
        254 --nodes-file: nodes: line 1001: there are more nodes than the limit of 1000
        $ yes 'a timer of n0 fires' | head -n 100001 > steps; $T --in-order steps
        255 steps: line 100001: there are more steps than the limit of 100000
        $ yes {} | head -n 1000001 > sweep; $T --table sweep
        255 sweep: line 1000001: there are more runs than the limit of 1000000
        $ $T --node-count 1 --schedule schedule.json
        254 --schedule: schedule.json: line 1: there are more steps than the limit of 1000000
    "#]]
    .assert_eq(&transcript(&sandbox, &lines));
}

#[test]
fn options_beyond_their_limits_are_refused_or_warned_about() {
    let sandbox = sandbox!();
    sandbox.node("wrong");

    let lines = [
        "$T --seeds 0..1000000 --rate 1,2,3",
        "L=$(seq -s, 1000); $T --seeds 0..1 --rate $L --latency $L --node-count $L",
        "$T --simulate --rate 1000000 --time-limit 604800",
        "$T --rate 100000 --nemesis partition=0.001 --time-limit 2000 --bin /dev/null",
        "$T --every-order --node-count 101",
        "$T --every-order timers=1,timers=2",
        "$T --node-count 1 --every-order concurrency=9,states=1000",
        "$T --node-count 1 --time-limit 1 --seed 1 --find 18446744073709551615 --search-time 18446744073709551615",
    ];
    expect![[r#"
        $ $T --seeds 0..1000000 --rate 1,2,3
        254 --seeds: 3 combinations of options make 3000000 runs, more than the limit of 1000000 at a time; divide them with `--shard 1/3`
        $ L=$(seq -s, 1000); $T --seeds 0..1 --rate $L --latency $L --node-count $L
        254 --seeds: --node-count, --rate and --latency have 1000000000 combinations, more than the limit of 1000
        $ $T --simulate --rate 1000000 --time-limit 604800
        254 --rate and --time-limit: 3024000000 operations are more than the limit of a simulation, 5000000
        $ $T --rate 100000 --nemesis partition=0.001 --time-limit 2000 --bin /dev/null
        255 warning: --rate and --time-limit ask for 200000000 operations, and each million takes a few GB of memory
        warning: --nemesis and --time-limit ask for 2000000 faults, and each million takes a few GB of memory
        --bin /dev/null: the file is not executable: run `chmod +x /dev/null`
        $ $T --every-order --node-count 101
        254 --every-order and --in-order: there are more nodes than the limit of 100
        $ $T --every-order timers=1,timers=2
        254 invalid value 'timers=1,timers=2' for '--every-order [<BOUNDS>]': `timers` is given twice; see `--help`
        $ $T --node-count 1 --every-order concurrency=9,states=1000
        1 warning: --every-order concurrency: 9 is not from 1 to 7, so it is 7
        $ $T --node-count 1 --time-limit 1 --seed 1 --find 18446744073709551615 --search-time 18446744073709551615
        1 warning: --find: 18446744073709551615 is not from 1 to 1000000000, so it is 1000000000
        warning: --search-time: 18446744073709551615 is not from 0 to 604800, so it is 604800
    "#]].assert_eq(&transcript(&sandbox, &lines));
}

#[test]
fn an_endless_file_of_a_stored_run_is_refused() {
    let mut errors = String::new();

    for name in ["results.json", "history.jsonl", "schedule.json", "journal.jsonl"] {
        let sandbox = sandbox_with_run();
        let _ = fs::remove_file(run_file(&sandbox, name));
        symlink("/dev/zero", run_file(&sandbox, name)).unwrap();
        errors += &transcript(&sandbox, &["$W explain"]);
    }

    let sandbox = sandbox_with_run();
    File::create(run_file(&sandbox, "journal.jsonl")).unwrap().set_len(2 << 30).unwrap();
    errors += &transcript(&sandbox, &["$W explain"]);

    expect![[r#"
        $ $W explain
        255 ./store/broadcast/20240229T000000.000Z/results.json: it is not a regular file
        $ $W explain
        255 ./store/broadcast/20240229T000000.000Z/history.jsonl: it is not a regular file
        $ $W explain
        255 ./store/broadcast/20240229T000000.000Z/schedule.json: it is not a regular file
        $ $W explain
        255 ./store/broadcast/20240229T000000.000Z/journal.jsonl: it is not a regular file
        $ $W explain
        255 ./store/broadcast/20240229T000000.000Z/journal.jsonl: line 1: it is longer than the limit of 65 MiB
    "#]].assert_eq(&errors);
}

#[test]
fn an_error_quotes_only_a_part_of_a_long_text() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    let long = "x".repeat(100_000);
    fs::write(sandbox.path().join("long"), &long).unwrap();

    for option in
        ["--in-order", "--schedule", "--nodes-file", "--table", "-w", "--rate", "--nemesis", "--every-order"]
    {
        for value in ["long", &long] {
            let outcome = sandbox.run(&format!("test --bin ./node {option} {value}"));
            assert!(
                outcome.status >= 254 && (1..1100).contains(&outcome.stderr.len()),
                "{option}: {}",
                outcome.stderr
            );
        }
    }
}
