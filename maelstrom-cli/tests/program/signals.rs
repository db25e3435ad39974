//! Tests of signal handling, in real time and in simulations.

use std::{
    fs,
    os::unix::process::ExitStatusExt,
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use rustix::process::{Pid, Signal, kill_process};
use test_support::{
    processes::{assert_gone, heed_keyboard},
    sandbox,
    sandbox::{NODE, Sandbox},
};

const TEST: &str = "test -w echo --bin node --node-count 1";
const LOAD: &str = "--time-limit 1 --rate 20";

/// Returns a sandbox whose node runs these commands before it handles an `echo`. They can write to the file `$mark`.
fn with_node(echo: &str, commands: &str) -> Sandbox {
    let sandbox = sandbox!();
    let mark = sandbox.path().join("mark");
    let hook = format!(
        "read -r line; do\nmark='{}'\ncase $line in *'\"echo\"'*) {commands} ;; esac",
        mark.display()
    );

    sandbox.script(&NODE.replace("ECHO", echo).replace("read -r line; do", &hook));
    sandbox
}

/// Starts the program after some commands of a shell. Returns it with the first line of `$mark`, as soon as there is one.
#[expect(clippy::zombie_processes, reason = "the caller waits for it")]
fn start(sandbox: &Sandbox, commands: &str, args: &str) -> (Child, String) {
    heed_keyboard();
    let load = if args == "--every-order" { "" } else { LOAD };
    let script = format!("ulimit -c 0; {commands}; exec \"$0\" {TEST} {load} {args}");
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", &script, env!("CARGO_BIN_EXE_maelstrom-workbench")]).current_dir(sandbox.path());
    let mut child = shell.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();

    let since = Instant::now();
    loop {
        let mark = fs::read_to_string(sandbox.path().join("mark")).unwrap_or_default();
        if let Some((line, _)) = mark.split_once('\n') {
            return (child, line.to_owned());
        }
        if since.elapsed() > Duration::from_secs(600) {
            child.kill().unwrap();
            panic!("{args}: the node has had no `echo`; {:?}", child.wait());
        }
        thread::sleep(Duration::from_millis(5));
    }
}

fn send(child: &Child, signal: Signal) {
    kill_process(Pid::from_child(child), signal).unwrap();
}

#[test]
fn no_child_of_a_hung_node_outlives_the_program() {
    for mode in ["", "--simulate", "--seeds 0..9", "--find 9", "--every-order"] {
        for signal in [Signal::INT, Signal::TERM, Signal::QUIT] {
            let sandbox = with_node("$text", r#"sleep 600 & echo $! >"$mark"; wait"#);
            let (mut child, sleeper) = start(&sandbox, ":", mode);

            send(&child, signal);
            let status = child.wait().unwrap();
            let shown = status.signal().or(status.code().map(|code| code - 128));

            assert_eq!(shown, Some(signal.as_raw()), "{mode}");
            assert_gone(&[Pid::from_raw(sleeper.parse().unwrap()).unwrap()]);
        }
    }
}

#[test]
fn a_signal_that_was_ignored_stays_ignored() {
    for mode in ["", "--simulate", "--seeds 0..2"] {
        let sandbox = with_node("$text", r#"[ -e "$mark" ] || { echo >"$mark"; sleep 1; }"#);
        let (mut child, _) = start(&sandbox, "trap '' HUP INT QUIT", mode);

        for signal in [Signal::HUP, Signal::INT, Signal::QUIT] {
            send(&child, signal);
        }
        assert_eq!(child.wait().unwrap().code(), Some(0), "{mode}");
    }
}

#[test]
fn ctrl_c_prints_the_table_of_a_simulated_sweep_without_the_run_that_it_cut_off() {
    // The first run and its repetition have fewer operations than that.
    let sandbox = with_node("wrong", &hang_at(100));
    let table = interrupt(start(&sandbox, ":", "--seeds 0..1000 --jobs 1").0);

    assert!(table.contains("--seed 0") && table.contains("it was interrupted after "), "{table}");
    assert!(!table.contains("has failed"), "{table}");
    assert!(!sandbox.path().join("store/latest").exists(), "a run was stored as one that does not repeat");
}

/// Sends Ctrl-C, and returns what the program has printed.
fn interrupt(child: Child) -> String {
    send(&child, Signal::INT);
    let output = child.wait_with_output().unwrap();
    let printed = String::from_utf8(output.stdout).unwrap();

    assert_eq!(output.status.code(), Some(130), "{printed}");
    printed
}

/// Returns commands by which a node hangs at the `echo` with this number, counted over all runs.
fn hang_at(number: usize) -> String {
    format!(
        r#"echo >>"$mark.count"; [ "$(wc -l <"$mark.count")" -lt {number} ] || {{ echo >"$mark"; sleep 600; }}"#
    )
}

#[test]
fn ctrl_c_prints_what_a_simulation_or_a_search_has_seen_and_blames_no_node() {
    for (mode, echoes, expected) in [
        ("--simulate --seed 7", 5, "the verdict covers only the time before"),
        ("--find 1000 --seed 7", 1, "the search with seed 7 was interrupted in its first run"),
        ("--find 1000 --seed 7", 100, "runs, after which the search with seed 7 was interrupted"),
        ("--every-order", 1, "did not fail, but the search was interrupted"),
    ] {
        let sandbox = with_node("$text", &hang_at(echoes));
        let printed = interrupt(start(&sandbox, ":", mode).0);

        assert!(printed.contains(expected) && !printed.contains("has failed"), "{mode}: {printed}");
        assert_eq!(sandbox.path().join("store/latest/report.html").exists(), mode.contains("--simulate"));
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_ctrl_c_keeps_a_failure_at_any_point_of_its_diagnosis() {
    for mode in ["--simulate", "--shrink", "--find 9"] {
        // A run has about 20 operations: these are in its first repetition, and in later stages.
        for echoes in [30, 100, 200] {
            let sandbox = with_node("wrong", &hang_at(echoes));
            let printed = interrupt(start(&sandbox, ":", &format!("{mode} --seed 7")).0);

            assert!(printed.contains("invalid, interrupted") && printed.contains("seed 7"), "{printed}");
            for false_claim in ["has failed", "does not repeat", "can't be stored"] {
                assert!(!printed.contains(false_claim), "{mode} at {echoes}: {printed}");
            }
            assert_eq!(sandbox.run("check").status, 1, "{mode} at {echoes}");
        }
    }
}

#[test]
fn a_suspension_does_not_count_for_the_time_of_a_search() {
    let sandboxes = ["--find 5", "--seeds 0..5 --jobs 1"].map(|mode| {
        let sandbox = with_node("$text", r#"[ -e "$mark" ] || { echo >"$mark"; sleep 1; }"#);
        let (child, _) = start(&sandbox, ":", &format!("{mode} --search-time 20"));

        send(&child, Signal::STOP);
        (sandbox, child)
    });

    thread::sleep(Duration::from_secs(21));
    for (_sandbox, child) in sandboxes {
        send(&child, Signal::CONT);
        let output = child.wait_with_output().unwrap();
        let printed = String::from_utf8(output.stdout).unwrap();

        assert_eq!(output.status.code(), Some(0), "{printed}");
        assert!(!printed.contains("no failure in") || printed.contains("no failure in 5 runs"), "{printed}");
    }
}

#[test]
fn a_suspension_does_not_count_for_the_time_of_a_step() {
    let sandbox = with_node("$text", r#"[ -e "$mark" ] || { echo >"$mark"; sleep 12; }"#);
    let (mut child, _) = start(&sandbox, ":", "--simulate");

    send(&child, Signal::STOP);
    thread::sleep(Duration::from_secs(11));
    send(&child, Signal::CONT);
    assert_eq!(child.wait().unwrap().code(), Some(0));
}
