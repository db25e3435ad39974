//! Tests of a broken pipe: the reader of the program's output exits early, as `head` does.

use std::{
    fs,
    io::{self, BufRead, BufReader, PipeWriter},
    process::Stdio,
};

use rustix::process::Pid;
use test_support::{
    processes::assert_gone,
    sandbox,
    sandbox::{NODE, Sandbox, without_progress},
};

use crate::example_run::sandbox_with_run;

const TEST: &str = "test -w echo --bin ./node --node-count 2";

fn closed_pipe() -> PipeWriter {
    io::pipe().unwrap().1
}

/// Returns the status and the standard error of a command whose standard output is closed.
fn without_stdout(sandbox: &Sandbox, arguments: &str) -> (Option<i32>, String) {
    let output = sandbox.command(arguments.split(' ')).stdout(closed_pipe()).output().unwrap();
    (output.status.code(), without_progress(&String::from_utf8(output.stderr).unwrap()))
}

#[test]
fn a_command_that_has_done_its_work_keeps_its_status() {
    let sandbox = sandbox_with_run();
    sandbox.node("wrong");

    for arguments in ["--help", "list", "list kafka", "challenge", "explain", "explain 2"] {
        assert_eq!(without_stdout(&sandbox, arguments), (Some(0), String::new()), "{arguments}");
    }

    let failing = format!("{TEST} --simulate --time-limit 1 --seed 1");
    assert_eq!(without_stdout(&sandbox, &failing), (Some(1), String::new()));
    assert!(sandbox.path().join("store/latest/shrunk/results.json").is_file());

    let misspelt = sandbox.command(["tset"]).stderr(closed_pipe()).status().unwrap();
    assert_eq!(misspelt.code(), Some(254));
}

#[test]
fn a_command_that_would_go_on_ends_quietly() {
    let sandbox = sandbox_with_run();
    sandbox.node("$text");

    for arguments in [
        "serve -p 0",
        "step -w echo --bin ./node --node-count 1",
        "challenge 1 --bin ./node",
        &format!("{TEST} --test-count 1000"),
        &format!("{TEST} --time-limit 1 --seeds 0..100000 --output /dev/stdout"),
    ] {
        assert_eq!(without_stdout(&sandbox, arguments), (Some(141), String::new()), "{arguments}");
    }
    assert!(!sandbox.path().join("store/echo").exists());
}

#[test]
fn a_run_of_processes_is_ended_and_stored() {
    let sandbox = sandbox!();
    let pids = sandbox.path().join("pids");

    // The end of their input does not end these nodes.
    let script =
        NODE.replace("ECHO", "$text").replacen('\n', &format!("\necho $$ >> {}\n", pids.display()), 1);
    sandbox.script(&format!("{script}exec sleep 600\n"));

    let arguments = format!("{TEST} --time-limit 3600 --rate 50 --log-net-recv");
    let mut test =
        sandbox.command(arguments.split(' ')).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let lines = BufReader::new(test.stderr.take().unwrap()).lines();
    assert_eq!(lines.filter(|line| line.as_ref().unwrap().contains("echo_ok")).take(2).count(), 2);

    assert_eq!(test.wait().unwrap().code(), Some(141));
    assert_eq!(sandbox.results().get("interrupted"), Some(&"SIGHUP".into()));
    assert!(sandbox.path().join("store/latest/report.html").is_file());

    let pids = fs::read_to_string(pids).unwrap();
    let pids: Vec<Pid> = pids.lines().map(|pid| Pid::from_raw(pid.parse().unwrap()).unwrap()).collect();
    assert_eq!(pids.len(), 2);
    assert_gone(&pids);
}

#[test]
fn a_simulated_node_that_logs_is_not_blamed() {
    let sandbox = sandbox!();
    sandbox.script(&NODE.replace("ECHO", "$text").replacen('\n', "\necho started >&2 || exit 1\n", 1));
    let arguments = format!("{TEST} --simulate --time-limit 1");

    assert_eq!(sandbox.run(&arguments).stderr, "started\nstarted\n");

    let output = sandbox.command(arguments.split(' ')).stderr(closed_pipe()).output().unwrap();
    assert_eq!(output.status.code(), Some(0));
    assert_eq!(sandbox.results().get("valid?"), Some(&true.into()));
}

#[test]
#[cfg(target_os = "linux")]
fn a_full_disk_is_an_error() {
    let sandbox = sandbox!();
    let output = sandbox.command(["list"]).stdout(fs::File::create("/dev/full").unwrap()).output().unwrap();

    assert_eq!(output.status.code(), Some(255));
    assert!(output.stderr.starts_with(b"standard output can't be written: No space left"));
}
