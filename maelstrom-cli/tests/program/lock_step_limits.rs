//! Tests of programs in lock step that produce large or endless data, under a memory limit.

use std::process::Command;

use test_support::{
    sandbox,
    sandbox::{NODE, Outcome, Sandbox},
};

/// Simulates the program `node` with 400 MB of address space, on systems that can limit it.
fn simulate(sandbox: &Sandbox, options: &str) -> Outcome {
    let test = format!("test -w echo --bin node --node-count 1 --time-limit 1 --seed 1 --simulate {options}");
    let mut command = Command::new("sh");
    command.arg("-c").arg(format!("ulimit -v 400000 2>/dev/null; exec \"$0\" {test}"));
    command.arg(sandbox.command([]).get_program()).current_dir(sandbox.path());

    sandbox::run(&mut command, "")
}

/// Returns a sandbox whose node also runs this script for each `echo`.
fn on_echo(script: &str) -> Sandbox {
    let sandbox = sandbox!();
    let text = "text() { head -c \"$1\" /dev/zero | tr '\\0' x; }\nwhile read";
    let step = format!("case $line in *'\"echo\"'*) {script} ;; esac; echo 'ready -'");

    sandbox
        .script(&NODE.replace("ECHO", "$text").replace("while read", text).replace("echo 'ready -'", &step));
    sandbox
}

fn assert_invalid_for(script: &str, reason: &str) {
    let outcome = simulate(&on_echo(script), "");
    assert_eq!(outcome.status, 1, "{script}: {}", outcome.stderr);
    assert!(outcome.stdout.contains(&format!("n0 has failed: {reason}")), "{script}: {}", outcome.stdout);
}

#[test]
fn an_endless_first_line_is_refused() {
    let sandbox = sandbox!();
    sandbox.script("#!/bin/sh\nexec cat /dev/zero\n");
    let outcome = simulate(&sandbox, "");

    assert_eq!(outcome.status, 255);
    assert!(
        outcome.stderr.contains("can't be simulated (more than 64 MiB of output, "),
        "{}",
        outcome.stderr
    );
}

#[test]
fn the_output_of_a_step_has_a_limit_in_bytes() {
    for script in ["exec cat /dev/zero", r#"exec yes "send 2 n0 $(text 10000)""#] {
        assert_invalid_for(script, "more than 64 MiB of output, the limit for one step in lock step");
    }
}

#[test]
fn the_answers_and_records_of_a_step_have_a_limit_in_number() {
    for script in ["exec yes 'send 2 n0 {}'", r#"exec yes 'log ""'"#] {
        assert_invalid_for(script, "more than 500000 messages and log lines");
    }

    let records =
        r#"printf 'write ['; yes '["append",0],' | head -n 500000 | tr -d '\n'; echo '["append",0]]'"#;
    assert_invalid_for(records, "more than 500000 records to store");
}

#[test]
fn a_node_that_stores_without_end_fills_its_disk() {
    let sandbox = on_echo(r#"printf 'write [["append","'; text 4000000; echo '"]]'"#);
    let outcome = simulate(&sandbox, "--time-limit 3600");

    assert_eq!(outcome.status, 1, "{}", outcome.stderr);
    assert!(outcome.stdout.contains("n0 has failed: its storage exceeds 128 MiB"), "{}", outcome.stdout);
}

#[test]
fn a_step_that_never_ends_is_waited_for_once() {
    let sandbox = on_echo("echo hung >> hangs; printf 'log \"half a line'; exec sleep 600");
    let outcome = simulate(&sandbox, "");

    assert_eq!(outcome.status, 1, "{}", outcome.stderr);
    assert!(outcome.stdout.contains("n0 has failed: no answer within 10 s"), "{}", outcome.stdout);
    assert_eq!(sandbox.read("hangs"), "hung\n");
}

#[test]
fn an_invalid_answer_is_quoted_in_short() {
    let outcome = simulate(&on_echo("text 100000; echo"), "");
    let quoted = format!("invalid answer '{}… (100000 bytes)'", "x".repeat(200));

    assert!(outcome.stdout.contains(&quoted), "{}", outcome.stdout);
}

#[test]
fn a_program_gets_only_the_lock_step_commands_that_it_knows() {
    let sandbox = sandbox!();
    let logging = NODE.replace("line; do", "line; do echo \"$MAELSTROM_LOCKSTEP ${line%% *}\" >> commands");
    sandbox.script(&logging.replace("ECHO", "wrong"));

    for mode in ["--simulate --time-limit 20 --nemesis kill=0.5,clock=0.5", "--every-order"] {
        let outcome = sandbox.run(&format!("test -w echo --bin ./node --node-count 1 --seed 1 {mode}"));
        assert_eq!(outcome.status, 1, "{}{}", outcome.stdout, outcome.stderr);
    }

    let known = "stored fingerprints start receive advance clock seed state observe hashes";
    // A program that starts slowly also gets an `init`, to see whether it is an ordinary node.
    for line in sandbox.read("commands").lines().filter(|line| !line.starts_with("1 {")) {
        assert!(known.split(' ').any(|command| line == format!("1 {command}")), "{line}");
    }
}

#[test]
fn a_model_check_refuses_a_program_that_does_not_say_what_its_steps_use() {
    let sandbox = sandbox!();
    sandbox.script(&NODE.replace("$MAELSTROM_LOCKSTEP_OBSERVE", ""));
    let outcome = sandbox.run("test -w echo --bin node --node-count 1 --every-order");

    assert_eq!(outcome.status, 255, "{}", outcome.stdout);
    assert!(outcome.stderr.contains("does not say what its steps use"), "{}", outcome.stderr);
}
