//! Tests with a low limit on open files, a full disk, and nodes that write escape codes.

use std::{fs, process::Command};

use test_support::{
    sandbox,
    sandbox::{Outcome, Sandbox, run},
};

const TEST: &str = "test -w echo --bin node --time-limit 1 --seed 7";

/// Runs the program after some commands of a shell.
fn run_after(sandbox: &Sandbox, commands: &str, args: &str) -> Outcome {
    let script = format!("{commands}; exec \"$0\" {args}");
    let mut shell = Command::new("/bin/sh");

    run(
        shell.args(["-c", &script, env!("CARGO_BIN_EXE_maelstrom-workbench")]).current_dir(sandbox.path()),
        "",
    )
}

#[test]
fn the_soft_limit_of_open_files_is_raised_and_the_hard_one_is_named() {
    let sandbox = sandbox!();
    sandbox.node("$text");

    for mode in ["", "--simulate"] {
        let args = format!("{TEST} --node-count 40 --rate 100 {mode}");

        let outcome = run_after(&sandbox, "ulimit -Sn 64", &args);
        assert_eq!(outcome.status, 0, "{mode}: {}{}", outcome.stdout, outcome.stderr);

        let outcome = run_after(&sandbox, "ulimit -n 64", &args);
        let said = outcome.stdout + &outcome.stderr;
        assert!(outcome.status == 255 && said.contains("Too many open files"), "{mode}: {said}");
    }
}

#[test]
fn a_full_disk_costs_no_verdict() {
    for (echo, status, verdict) in [("$text", 0, "valid"), ("wrong", 1, "invalid")] {
        for mode in ["", "--simulate"] {
            let sandbox = sandbox!();
            sandbox.node(echo);

            let args = format!("{TEST} --node-count 1 --rate 100 {mode}");
            let Outcome { status: seen, stdout, stderr } =
                run_after(&sandbox, "trap '' XFSZ; ulimit -f 8", &args);

            assert_eq!(seen, status, "{mode}: {stdout}{stderr}");
            assert!(stdout.contains(&format!(" {verdict}")) && stdout.contains("seed 7"), "{stdout}");

            let names_folder =
                |line: &str| line.contains("store/echo/") && line.contains("can't be stored whole");
            assert!(stdout.lines().any(names_folder), "{stdout}");
        }
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_no_state_of_the_store_costs_a_verdict_in_any_mode() {
    let modes = ["--seed 7", "--seed 7 --simulate", "--seed 7 --find 2", "--seeds 7..8"]
        .map(|mode| (format!("{mode} --time-limit 1"), "seed 7"));
    let modes = [&modes[..], &[("--every-order".to_owned(), "fails in this order")]].concat();

    for (trouble, named, is_stored) in [
        ("touch store", "store/echo: results can't be written (Not a directory", true),
        ("mkdir store; touch store/echo", "store/echo: results can't be written", true),
        ("ln -s nowhere store", "store/echo: results can't be written", true),
        ("touch store; rmdir tmp; touch tmp", "so they may be lost", false),
        ("trap '' XFSZ; ulimit -f 0", "so they may be lost", false),
    ] {
        for (mode, verdict) in &modes {
            // Nodes in real time start in the temporary directory.
            if trouble.contains("rmdir") && mode == "--seed 7 --time-limit 1" {
                continue;
            }

            let sandbox = sandbox!();
            sandbox.node("wrong");
            let commands = format!("mkdir tmp; export TMPDIR=$PWD/tmp; {trouble}");
            let Outcome { status, stdout, stderr } =
                run_after(&sandbox, &commands, &format!("test -w echo --bin node --node-count 1 {mode}"));

            assert!(status == 1 && stdout.contains(verdict), "{trouble}, {mode}: {stdout}{stderr}");
            assert!(stderr.lines().next().unwrap().contains(named), "{trouble}, {mode}: {stderr}");

            // A simulated sweep stores nothing.
            let report = stdout.lines().find(|line| line.ends_with("report.html"));
            let report = report.and_then(|line| line.split(' ').next_back());
            assert_eq!(
                report.is_some(),
                is_stored && !mode.contains("--seeds"),
                "{trouble}, {mode}: {stdout}"
            );
            assert!(report.is_none_or(|path| fs::exists(path).unwrap()), "{stdout}");
        }
    }
}

#[test]
fn a_sweep_in_real_time_has_its_table_on_a_full_disk() {
    for blocks in [0, 8] {
        let sandbox = sandbox!();
        let node = test_support::sandbox::NODE.replace("ECHO", "wrong");
        sandbox.script(&node.replacen('\n', "\nunset MAELSTROM_LOCKSTEP\n", 1));

        let args = "test -w echo --bin node --node-count 1 --time-limit 1 --rate 100 --seeds 7..9";
        let Outcome { status, stdout, stderr } =
            run_after(&sandbox, &format!("trap '' XFSZ; ulimit -f {blocks}"), args);

        assert!(status == 1 && stdout.contains("seed 8 is invalid"), "{stdout}{stderr}");
        assert!(stderr.contains("in real time") && stderr.contains("can't be stored whole"), "{stderr}");
    }
}

#[test]
fn a_sweep_whose_output_fails_still_prints_its_table() {
    let sandbox = sandbox!();
    sandbox.node("wrong");

    let args = "test -w echo --bin node --node-count 1 --time-limit 1 --seeds 7..99 --output sweep";
    let Outcome { status, stdout, stderr } = run_after(&sandbox, "trap '' XFSZ; ulimit -f 4", args);

    assert!(status == 255 && stderr.contains("--output sweep: File too large"), "{stderr}");
    assert!(stdout.contains("seed 7 is invalid") && stdout.contains("an error ended it after"), "{stdout}");
}

#[test]
fn a_folder_in_the_place_of_a_link_is_left_alone() {
    let sandbox = sandbox!();
    sandbox.node("$text");

    let args = format!("{TEST} --node-count 1 --simulate");
    let Outcome { status, stderr, .. } = run_after(&sandbox, "mkdir -p store/latest/mine", &args);

    assert!(status == 0 && stderr.contains("no link to this run can be made at store/latest"), "{stderr}");
    assert!(sandbox.path().join("store/latest/mine").exists());
    assert_eq!(sandbox.run("check current").status, 0);
}

#[test]
fn a_check_whose_results_can_not_be_written_has_its_verdict() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    assert_eq!(sandbox.run(&format!("{TEST} --node-count 1 --simulate")).status, 0);
    let results = sandbox.results();

    let outcome = run_after(&sandbox, "trap '' XFSZ; ulimit -f 0", "check");
    assert_eq!((outcome.status, outcome.stdout.lines().last()), (0, Some("still valid")));
    assert!(outcome.stderr.contains("results can't be written"), "{}", outcome.stderr);
    assert_eq!(sandbox.results(), results);
}

#[test]
fn no_command_passes_on_what_would_control_a_terminal() {
    let sandbox = sandbox!();
    let noise = r"printf '\033]0;title\007\033[2J\302\233\r\n' >&2";
    let node = test_support::sandbox::NODE.replace("ECHO", r"\\u001b[2J\\u009b\\u0007");
    sandbox.script(&node.replace("while read", &format!("{noise}\nwhile read")));

    let test = format!("{TEST} --node-count 1");
    for args in [
        &format!("{test} --log-stderr --log-net-send"),
        &format!("{test} --maelstrom-compat"),
        &format!("{test} --simulate"),
        "explain",
        "explain 0",
        "check",
        &format!("{test} --find 2"),
        "test -w echo --bin node --time-limit 1 --node-count 1 --seeds 0..2",
        "conformance --bin node --timeout 1",
    ] {
        let outcome = sandbox.run(args);
        let said = outcome.stdout + &outcome.stderr;

        assert_eq!(outcome.status, 1, "{args}: {said}");
        assert!(!said.contains(|letter: char| letter.is_control() && letter != '\n'), "{args}: {said:?}");
    }
}
