//! Sweeps and shrinking with processes in real time.

use std::{
    fs,
    io::{BufRead, BufReader, Read},
    process::Stdio,
    thread,
    time::{Duration, Instant},
};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use test_support::{
    processes::assert_gone,
    sandbox,
    sandbox::{Outcome, Sandbox},
};

const TEST: &str = "test -w echo --bin ./node --rate 20";

/// Makes a node count its starts in runs, by adding its process id to the file `starts`.
fn counting_starts(sandbox: &Sandbox) -> String {
    let file = sandbox.path().join("starts");
    format!(
        r#"case $MAELSTROM_LOCKSTEP$line in '{{'*'"init"'*)
            echo $$ >> '{0}'; start=$(wc -l < '{0}'); echo "start" $start >&2 ;;
        esac"#,
        file.display()
    )
}

fn started(sandbox: &Sandbox) -> Vec<Pid> {
    let starts = fs::read_to_string(sandbox.path().join("starts")).unwrap_or_default();
    starts.lines().map(|pid| Pid::from_raw(pid.parse().unwrap()).unwrap()).collect()
}

fn json(sandbox: &Sandbox, path: &str) -> Value {
    serde_json::from_str(&sandbox.read(path)).unwrap()
}

fn assert_contains(text: &str, part: &str) {
    assert!(text.contains(part), "no `{part}` in:\n{text}");
}

/// Checks that no process is left, and no folder of a run that was not kept.
fn assert_clean(sandbox: &Sandbox) {
    assert_gone(&started(sandbox));

    for entry in fs::read_dir(sandbox.path().join("store")).unwrap() {
        let name = entry.unwrap().file_name();
        assert!(!name.to_string_lossy().starts_with('.'), "{}", name.display());
    }
}

/// Runs a command, and sends it Ctrl-C's signal after a line on stderr with `cue` and this many starts of nodes.
fn interrupt(sandbox: &Sandbox, args: &str, cue: &str, starts: usize) -> Outcome {
    test_support::processes::heed_keyboard();
    let mut command = sandbox.command(args.split_whitespace());
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut stderr = BufReader::new(child.stderr.take().unwrap());

    let has_cue = stderr.by_ref().lines().any(|line| line.unwrap().contains(cue));
    let since = Instant::now();
    while has_cue && started(sandbox).len() < starts && since.elapsed() < Duration::from_secs(600) {
        thread::sleep(Duration::from_millis(10));
    }
    kill_process(Pid::from_child(&child), Signal::INT).unwrap();

    let stderr = std::io::read_to_string(stderr).unwrap();
    let output = child.wait_with_output().unwrap();
    assert!(has_cue, "no line with `{cue}`");
    Outcome {
        status: output.status.code().unwrap(),
        stdout: String::from_utf8(output.stdout).unwrap(),
        stderr,
    }
}

#[test]
fn a_sweep_of_an_ordinary_node_stores_the_runs_that_fail() {
    let sandbox = sandbox!();
    let is_wrong = r#"wrong=; [ "${start:-0}" -eq 2 ] && wrong=x"#;
    sandbox.ordinary_node("$text$wrong", &format!("{}\n{is_wrong}", counting_starts(&sandbox)));

    let sweep = "--node-count 1 --time-limit 1 --seeds 4..7 --jobs 1 --output sweep.jsonl";
    let outcome = sandbox.run(&format!("{TEST} {sweep}"));
    assert_eq!(outcome.status, 1, "{}{}", outcome.stdout, outcome.stderr);
    assert_contains(&outcome.stderr, "such runs are not exactly reproducible");
    assert_contains(&outcome.stdout, " 2 of 3 ");
    assert_contains(&outcome.stdout, "(the runs had processes in real time, ");
    assert_contains(&outcome.stdout, "--node-count 1 --time-limit 1 --rate 20 --seed 5\n");
    assert_eq!(sandbox.run("test --table sweep.jsonl").stdout, outcome.stdout);

    // The folder has the run that failed, which no rerun would.
    let folder = outcome.stdout.lines().find_map(|line| line.strip_prefix("  stored: ")).unwrap();
    assert_eq!(sandbox.read(&format!("{folder}/node-logs/n0.log")), "start 2\n");
    assert_contains(&sandbox.read(&format!("{folder}/journal.jsonl")), "echo_ok");
    assert_eq!(json(&sandbox, &format!("{folder}/results.json"))["seed"], 5);
    assert_eq!(sandbox.run(&format!("check {folder}")).status, 1);

    let folders = fs::read_dir(sandbox.path().join("store/echo")).unwrap();
    assert_eq!(folders.filter(|entry| entry.as_ref().unwrap().file_type().unwrap().is_dir()).count(), 1);
    assert_clean(&sandbox);
}

#[test]
fn runs_that_the_time_limit_cuts_off_make_a_sweep_unknown() {
    let sandbox = sandbox!();
    sandbox.ordinary_node("$text", &counting_starts(&sandbox));

    let sweep = "--node-count 1 --time-limit 3600 --availability total --seeds 0..2 --search-time 2";
    let outcome = sandbox.run(&format!("{TEST} {sweep}"));

    assert_eq!(outcome.status, 2, "{}{}", outcome.stdout, outcome.stderr);
    assert_contains(&outcome.stdout, "unknown: the time limit of 2 s ended it after 0 of 2 runs");
    assert_clean(&sandbox);
}

#[test]
fn a_request_that_the_time_limit_cuts_off_is_no_failure() {
    let sandbox = sandbox!();
    sandbox.ordinary_node("$text", r#"case $line in *'"echo"'*) sleep 4 ;; esac"#);

    let sweep = "--node-count 1 --time-limit 3600 --availability total --seeds 0..1 --search-time 2";
    let outcome = sandbox.run(&format!("{TEST} {sweep}"));
    assert_eq!(outcome.status, 2, "{}{}", outcome.stdout, outcome.stderr);
}

#[test]
fn an_interrupted_sweep_prints_its_table_and_leaves_no_process() {
    let sandbox = sandbox!();
    sandbox.ordinary_node("$text", &counting_starts(&sandbox));

    let sweep = format!("{TEST} --node-count 2 --time-limit 3600 --seeds 0..9 --jobs 2");
    let outcome = interrupt(&sandbox, &sweep, "2 at a time", 4);

    assert_eq!(outcome.status, 130, "{}", outcome.stderr);
    assert_contains(&outcome.stdout, "unknown: it was interrupted after 0 of 9 runs");
    assert_eq!(started(&sandbox).len(), 4);
    assert_clean(&sandbox);
}

#[test]
fn a_simulated_sweep_and_its_shrinking_end_at_a_given_time_limit() {
    let sandbox = sandbox!();
    sandbox.node("wrong");

    let sweep = sandbox.run(&format!("{TEST} --time-limit 1 --seeds 0..5 --search-time 0"));
    assert_eq!(sweep.status, 2);
    assert_contains(&sweep.stdout, "ended it after 0 of 5 runs");

    let shrinking = sandbox.run(&format!("{TEST} --time-limit 1 --shrink --search-time 0"));
    assert_eq!(shrinking.status, 1);
    assert!(shrinking.stdout.contains("\nshrunk           no smaller run was found"), "{}", shrinking.stdout);
}

#[test]
fn a_flaky_failure_is_shrunk_and_the_run_that_failed_is_stored() {
    let sandbox = sandbox!();
    let is_wrong = r#"wrong=; [ $((${start:-0} % 2)) -eq 1 ] && wrong=x"#;
    sandbox.ordinary_node("$text$wrong", &format!("{}\n{is_wrong}", counting_starts(&sandbox)));

    let outcome = sandbox.run(&format!("{TEST} --node-count 1 --time-limit 1 --seed 1 --shrink --jobs 1"));
    assert_eq!(outcome.status, 1, "{}{}", outcome.stdout, outcome.stderr);
    assert!(outcome.stdout.contains("\nshrunk           the same failure with 1 of "), "{}", outcome.stdout);
    assert_contains(&outcome.stdout, "(shrinking has nothing left to try)");
    assert_contains(&outcome.stderr, " runs: 1 operation, 0 faults, 1 node\n");

    let results = json(&sandbox, "store/latest/shrunk/results.json");
    assert_eq!(results["valid?"], false);
    assert_eq!(results.get("turning-point"), None);
    assert_contains(&sandbox.read("store/latest/shrunk/journal.jsonl"), "x\",\"in_reply_to\"");
    assert_contains(&sandbox.run("explain").stdout, "the same failure with 1 of ");
    assert_clean(&sandbox);

    let command =
        outcome.stdout.lines().find_map(|line| line.strip_prefix("reproduce it     maelstrom-workbench "));
    let again = sandbox.run(&format!("{} --test-count 2", command.unwrap()));
    assert_contains(&again.stdout, "invalid (1 node, processes, seed 1)");
}

#[test]
fn a_smaller_run_that_fails_in_another_way_is_not_kept() {
    let sandbox = sandbox!();
    let crash = r#"case $line in *'"echo"'*)
        [ $start -eq 1 ] && { n=$((n + 1)); [ $n -lt 2 ] || { echo 'KeyError: 7' >&2; exit 1; }; }
        [ $start -gt 1 ] && { echo 'TypeError: 7' >&2; exit 1; } ;;
    esac"#;
    sandbox.ordinary_node("$text", &format!("{}\n{crash}", counting_starts(&sandbox)));

    let outcome = sandbox.run(&format!("{TEST} --node-count 1 --time-limit 60 --seed 1 --shrink"));
    assert_eq!(outcome.status, 1, "{}{}", outcome.stdout, outcome.stderr);
    assert_contains(&outcome.stdout, "no smaller run failed in the same way, of ");
    assert!(started(&sandbox).len() > 1 && !sandbox.path().join("store/latest/shrunk").exists());
}

/// Returns a sandbox whose node is wrong in its first two runs, and hangs at the start of all later ones.
fn wrong_twice() -> Sandbox {
    let sandbox = sandbox!();
    let hang = r#"[ "${start:-0}" -gt 2 ] && exec sleep 600"#;
    sandbox.ordinary_node("wrong", &format!("{}\n{hang}", counting_starts(&sandbox)));
    sandbox
}

#[test]
fn interrupted_shrinking_keeps_the_smallest_run_so_far() {
    let sandbox = wrong_twice();
    let test = format!("{TEST} --node-count 1 --time-limit 1 --seed 1 --shrink --jobs 1");
    let outcome = interrupt(&sandbox, &test, "after 1 run: ", 3);

    assert_eq!(outcome.status, 130, "{}", outcome.stderr);
    assert_contains(&outcome.stdout, "(shrinking was interrupted)");
    assert_eq!(sandbox.read("store/latest/node-logs/n0.log"), "start 1\n");
    assert_eq!(sandbox.read("store/latest/shrunk/node-logs/n0.log"), "start 2\n");
    assert_clean(&sandbox);
}

#[test]
fn shrinking_ends_at_its_time_limit_with_the_smallest_run_so_far() {
    let sandbox = wrong_twice();
    let shrink = "--node-count 1 --time-limit 1 --seed 1 --shrink --jobs 1 --search-time 8";
    let outcome = sandbox.run(&format!("{TEST} {shrink}"));

    assert_eq!(outcome.status, 1, "{}", outcome.stderr);
    assert_contains(&outcome.stdout, "(shrinking reached its time limit of 8 s; ");
    assert_eq!(json(&sandbox, "store/latest/shrunk/results.json")["shrunk"]["runs"], 1);
    assert_clean(&sandbox);
}

#[test]
fn each_kind_of_crash_is_shown_once_with_its_log() {
    let sandbox = test_support::sandbox!();
    let crash = r#"case $line in
        *'"init"'*) ;;
        *'"dest":"n0"'*) echo 'KeyError: a' >&2; exit 1 ;;
        *) echo 'TypeError: b' >&2; exit 1 ;;
    esac"#;
    sandbox.ordinary_node("$text", crash);

    // The run ends when all nodes have crashed.
    sandbox.run("test -w echo --bin node --node-count 3 --rate 100 --time-limit 600");

    let problems = sandbox.results().get("problems").unwrap().to_string();
    assert_eq!(problems.matches("crashed with exit status 1").count(), 3, "{problems}");
    assert_eq!(problems.matches("all of its stderr is in").count(), 2, "{problems}");
}
