//! Tests of the terminal output, and of the report of `check`.

use std::fs;

use test_support::{
    sandbox,
    sandbox::{Sandbox, run},
};

const TEST: &str = "test -w echo --bin node --simulate --node-count 1 --time-limit 2";
const STALE: &str = "{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :ok, :f :write, :value 1}
{:process 1, :type :invoke, :f :read, :value nil}
{:process 1, :type :ok, :f :read, :value nil}
";

fn summary(sandbox: &Sandbox, variables: &[&str]) -> String {
    let mut command = sandbox.command(TEST.split(' '));
    command
        .env_remove("NO_COLOR")
        .env_remove("CLICOLOR_FORCE")
        .envs(variables.iter().map(|name| (name, "1")));
    run(&mut command, "").stdout
}

#[test]
fn the_verdict_comes_first_and_has_a_colour_unless_that_is_refused() {
    let sandbox = sandbox!();
    sandbox.node("wrong");

    assert!(
        summary(&sandbox, &["CLICOLOR_FORCE"]).starts_with("echo             \x1b[1;31minvalid\x1b[0m (")
    );
    for variables in [&[][..], &["CLICOLOR_FORCE", "NO_COLOR"]] {
        let plain = summary(&sandbox, variables);
        assert!(plain.starts_with("echo             invalid (") && plain.contains("\nshrunk "), "{plain}");
        assert!(!plain.contains(['\x1b', '`']), "{plain}");
    }

    sandbox.node("$text");
    let valid = summary(&sandbox, &["CLICOLOR_FORCE"]);
    assert!(valid.contains("\x1b[1;32mvalid") && valid.contains("availability     100 % of "), "{valid}");
}

#[test]
fn check_writes_a_report_of_a_file_and_of_a_run_and_replaces_only_reports() {
    let sandbox = sandbox!();
    fs::write(sandbox.path().join("history.edn"), STALE).unwrap();
    sandbox.node("$text");
    summary(&sandbox, &[]);

    for (what, status) in [("history.edn", 1), ("latest", 0)] {
        let outcome = sandbox.run(&format!("check {what} --report r.html"));
        assert_eq!(outcome.status, status, "{}", outcome.stderr);
        assert!(outcome.stderr.ends_with("report: r.html\n"), "{}", outcome.stderr);
    }
    assert!(sandbox.read("r.html").contains("<title>echo: "));

    let refused = sandbox.run("check --report history.edn");
    assert!(refused.stderr.contains("history.edn exists and is not a report"), "{}", refused.stderr);
    assert_eq!(sandbox.read("history.edn"), STALE);

    let unwritten = sandbox.run("check history.edn --report missing/r.html");
    assert!(
        unwritten.status > 2 && unwritten.stderr.contains("the report can't be written"),
        "{}",
        unwritten.stderr
    );
}
