//! Modes that need lock step, with programs that do not support it or are broken.

use std::fs;

use expect_test::expect;
use rustix::process::Pid;
use test_support::{further_runs, processes::assert_gone, sandbox, sandbox::NODE};

const TEST: &str = "test -w echo --bin ./node --node-count 1 --time-limit 1";

/// Runs `reaction` for a line that is not JSON.
fn on_other_lines(reaction: &str) -> String {
    format!("case $line in '{{'*) ;; *) {reaction} ;; esac")
}

#[test]
fn each_mode_refuses_an_ordinary_node_in_one_sentence() {
    let sandbox = sandbox!();
    sandbox.ordinary_node("$text", &on_other_lines("echo Traceback >&2; exit 1"));

    let commands = [
        "test --simulate",
        "test --simulate --seeds 0..2",
        "test --simulate --shrink",
        "test --simulate --nemesis kill,clock=2",
        "test --seeds 0..2 --nemesis clock",
        "test --simulate --nemesis time-jump",
        "test --find 10",
        "test --every-order",
        "test --in-order steps.txt",
        "step",
        "challenge 1 --simulate",
    ];
    let refusals = commands.map(|command| {
        let outcome = sandbox.run(&format!("{command} --bin ./node"));
        format!("{command} ({})\n  {}", outcome.status, outcome.stderr)
    });

    expect![[r#"
        test --simulate (255)
          --simulate needs a program built on `maelstrom::run`, which ./node is not: leave the option out to test it with processes in real time
        test --simulate --seeds 0..2 (255)
          --simulate needs a program built on `maelstrom::run`, which ./node is not: leave the option out to test it with processes in real time
        test --simulate --shrink (255)
          --simulate needs a program built on `maelstrom::run`, which ./node is not: leave the option out to test it with processes in real time
        test --simulate --nemesis kill,clock=2 (255)
          --nemesis clock needs a program built on `maelstrom::run`, which ./node is not: use `--nemesis pause` without --simulate to test it with processes in real time
        test --seeds 0..2 --nemesis clock (254)
          --nemesis: `clock` needs --simulate and a program built on `maelstrom::run`: for other programs, use `pause`
        test --simulate --nemesis time-jump (254)
          --nemesis: `time-jump` does not work on programs: use `pause`, or test the node in a `Simulation`
        test --find 10 (255)
          --find needs a program built on `maelstrom::run`, which ./node is not: use `--seeds 0..20` instead to try many runs in real time
        test --every-order (255)
          --every-order needs a program built on `maelstrom::run`, which ./node is not: use `--seeds 0..20 --nemesis reorder` instead to try many orders in real time
        test --in-order steps.txt (255)
          --in-order needs a program built on `maelstrom::run`, which ./node is not: use `--schedule` instead to repeat the operations and faults of a run in real time
        step (255)
          `step` needs a program built on `maelstrom::run`, which ./node is not: use `test --shrink` instead, and follow the messages of a failure in its report
        challenge 1 --simulate (255)
          --simulate needs a program built on `maelstrom::run`, which ./node is not: leave the option out to test it with processes in real time
    "#]].assert_eq(&refusals.concat());
    assert!(!sandbox.path().join("store").exists());
}

#[test]
fn no_mode_ignores_an_option_of_another_mode_silently() {
    let sandbox = sandbox!();
    let options = [
        ("--survives", "kill", "--find"),
        ("--max-delay", "5", "--find"),
        ("--strategy", "swarm", "--find"),
        ("--shard", "1/2", "--seeds"),
        ("--output", "runs.jsonl", "--seeds"),
    ];
    let modes = "--simulate,--seed 1,--seeds 0..2,--find 1,--shrink,--every-order,--in-order file,--schedule file,--table file";

    for (option, value, needed) in options {
        for mode in modes.split(',').filter(|mode| !mode.starts_with(needed)) {
            let outcome = sandbox.run(&format!("test -w echo --bin missing {option} {value} {mode}"));

            let is_refused = outcome.status == 254 && outcome.stderr.contains(needed);
            let has_warning = outcome.stderr.contains(&format!("{option} has no effect without {needed}"));
            assert!(is_refused || has_warning, "{option} {mode}: {}", outcome.stderr);
        }
    }
}

#[test]
fn a_sweep_with_an_option_of_a_search_still_runs() {
    let sandbox = sandbox!();
    sandbox.ordinary_node("$text", "");

    let outcome = sandbox.run("test -w echo --bin ./node --time-limit 1 --seeds 0..2 --survives kill");
    assert_eq!(outcome.status, 0, "{}", outcome.stderr);
    assert!(outcome.stderr.contains("--survives has no effect without --find"), "{}", outcome.stderr);
}

#[test]
fn a_challenge_makes_its_further_runs_in_real_time() {
    let sandbox = sandbox!();
    let starts = sandbox.path().join("starts");
    let count_start = format!(
        r#"case $line in *'"type":"init"'*) [ -n "$MAELSTROM_LOCKSTEP" ] || echo >> '{}' ;; esac"#,
        starts.display()
    );
    sandbox.ordinary_node("$text", &count_start);

    let outcome = sandbox.run("challenge 1 --bin ./node");

    further_runs::assert_all_made_and_correct(&outcome, fs::read_to_string(starts).unwrap().lines().count());
    assert!(!outcome.stdout.contains("--simulate"), "{}", outcome.stdout);
    assert_eq!(
        sandbox
            .path()
            .join("store/echo")
            .read_dir()
            .unwrap()
            .filter(|entry| entry.as_ref().unwrap().file_type().unwrap().is_dir())
            .count(),
        1
    );
}

#[test]
fn an_ordinary_node_is_recognised_whatever_it_does_with_a_command() {
    let reactions = [
        "continue",
        "exit 0",
        r#"echo '{"error": "not JSON"}'; continue"#,
        r#"echo "$line"; continue"#,
        "echo ready; continue",
        "sleep 600 & echo $! >> pids; wait",
    ];
    let slow_start = "sleep 2".to_owned();
    let needs_data = r#"mkdir -p "$MAELSTROM_DATA" || exit 1"#.to_owned();

    for before in reactions.map(on_other_lines).into_iter().chain([slow_start, needs_data]) {
        let sandbox = sandbox!();
        sandbox.ordinary_node("$text", &format!("echo $$ >> pids; {before}"));
        let outcome = sandbox.run(&format!("{TEST} --simulate"));

        assert_eq!(
            (outcome.status, outcome.stderr.lines().count()),
            (255, 1),
            "{before}: {}",
            outcome.stderr
        );
        assert!(outcome.stderr.contains("which ./node is not: "), "{before}: {}", outcome.stderr);

        let pids = sandbox.read("pids");
        let pids: Vec<_> = pids.lines().map(|pid| Pid::from_raw(pid.parse().unwrap()).unwrap()).collect();
        assert_gone(&pids);
    }
}

#[test]
fn a_node_that_crashes_on_init_shows_that_crash() {
    let sandbox = sandbox!();
    let crash = "echo 'no key nodeid' >&2; exit 3";
    sandbox.ordinary_node("$text", &format!("{}; {crash}", on_other_lines("echo 'not JSON' >&2; exit 1")));

    let refusal = sandbox.run(&format!("{TEST} --simulate")).stderr;
    let end = "it ends with exit status 3 before it answers `init`. Its stderr ends with:\nno key nodeid\n";
    assert!(refusal.ends_with(end), "{refusal}");

    let sweep = sandbox.run(&format!("{TEST} --seeds 0..100 --jobs 1"));
    assert_eq!(sweep.status, 255);
    assert!(sweep.stderr.contains("no key nodeid") && !sweep.stderr.contains("not JSON"), "{}", sweep.stderr);
    assert!(sweep.stdout.contains("after 1 of 100 runs, since a node did not start"), "{}", sweep.stdout);
}

#[test]
fn a_program_that_always_crashes_at_its_start_shows_all_of_its_stderr() {
    let sandbox = sandbox!();
    sandbox.script("#!/bin/sh\necho \"thread $$ panicked\" >&2; seq 100 >&2; exit 101\n");

    for mode in ["--simulate", "--seeds 0..1", "--shrink", "--every-order"] {
        let outcome = sandbox.run(&format!("test -w echo --bin ./node {mode}"));
        let lines: Vec<&str> = outcome.stderr.lines().collect();

        assert_eq!((outcome.status, lines.len()), (255, 102), "{mode}: {}", outcome.stderr);
        assert!(lines[0].ends_with(" panicked"), "{}", lines[0]);
        assert!(lines[101].ends_with("before it answered in lock step (exit status: 101)"), "{}", lines[101]);
    }
}

#[test]
fn a_program_in_lock_step_that_starts_slowly_is_still_simulated() {
    let sandbox = sandbox!();
    sandbox.script(&NODE.replace("ECHO", "$text"));
    fs::rename(sandbox.path().join("node"), sandbox.path().join("inner")).unwrap();
    sandbox.script("#!/bin/sh\nsleep 2\n./inner\n");

    let outcome = sandbox.run(&format!("{TEST} --shrink"));
    assert_eq!((outcome.status, &*outcome.stderr), (0, ""));
    assert!(outcome.stdout.contains("(1 node, simulated, "), "{}", outcome.stdout);
}
