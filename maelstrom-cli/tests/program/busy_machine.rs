//! Tests of slow programs in lock step.

use test_support::{
    sandbox,
    sandbox::{NODE, Sandbox},
};

const TEST: &str = "test -w echo --bin node --node-count 1";

/// Returns a sandbox whose node runs these commands before the first `echo` that any copy of it gets.
fn before_first_echo(commands: &str) -> Sandbox {
    let sandbox = sandbox!();
    let hook = format!(
        "read -r line; do\ncase $line in *'\"echo\"'*) [ -e '{0}' ] || {{ : >'{0}'; {commands}; }} ;; esac",
        sandbox.path().join("mark").display()
    );

    // In a model check, `msg_id` is not the last field.
    let node = NODE.replace("ECHO", "$text").replace(r"${id%%\}*}", r"${id%%[,\}]*}");

    sandbox.script(&node.replace("read -r line; do", &hook));
    sandbox
}

#[test]
fn a_step_has_no_time_limit_while_it_gets_no_processor() {
    let sandbox = before_first_echo("(sleep 12; kill -CONT $$) & kill -STOP $$");
    let outcome = sandbox.run(&format!("{TEST} --simulate --time-limit 1 --rate 20"));

    assert_eq!(outcome.status, 0, "{}{}", outcome.stdout, outcome.stderr);
}

#[test]
fn a_long_model_check_shows_its_progress() {
    let sandbox = before_first_echo("sleep 3");
    let output = sandbox.command(TEST.split(' ')).arg("--every-order").output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();

    assert!(output.status.success(), "{stderr}");
    assert!(stderr.starts_with("searching for ") && stderr.contains(" random walks so far\n"), "{stderr}");
}
