//! Tests of nondeterministic programs in lock step.

use test_support::{
    sandbox,
    sandbox::{NODE, Outcome, Sandbox},
};

const DOES_NOT_REPEAT: &str = "this run does not repeat: ";

/// Returns a sandbox whose node runs `script` after it has prepared the right reply to an `echo`. `$run` is the number of
/// processes that have got one, with this one.
fn on_echo(script: &str) -> Sandbox {
    let count = r#"[ -n "$run" ] || { echo >> runs; run=$(($(wc -l < runs))); }"#;
    let step = format!("esac\n    case $1 in *'\"echo\"'*) {count}; {script} ;; esac\n    reply=");

    let sandbox = sandbox!();
    sandbox.script(&NODE.replace("ECHO", "$text").replacen("esac\n    reply=", &step, 1));
    sandbox
}

fn test(sandbox: &Sandbox, options: &str) -> Outcome {
    sandbox.run(&format!("test -w echo --bin node --node-count 1 --time-limit 1 {options}"))
}

/// Sets a wrong reply, if a condition holds.
fn wrong_if(condition: &str) -> String {
    format!(r#"if [ {condition} ]; then body="\"type\":\"echo_ok\",\"echo\":\"run $run\""; fi"#)
}

fn assert_first_run_is_stored(sandbox: &Sandbox, outcome: &Outcome) {
    let said = &outcome.stdout;
    assert_eq!(outcome.status, 1, "{said}{}", outcome.stderr);
    assert!(said.contains(DOES_NOT_REPEAT) && said.contains("n0 handled 'echo' from c"), "{said}");
    assert!(!said.lines().any(|line| line.trim_start().starts_with("reproduce")), "{said}");
    assert!(!said.contains("inevitable") && !said.contains("MAELSTROM_STEP"), "{said}");

    let results = sandbox.results();
    assert_eq!(results.get("valid?"), Some(&false.into()));
    assert!(results.get("turning-point").is_none() && !sandbox.path().join("store/latest/shrunk").exists());
    assert!(results.get("warnings").unwrap().to_string().contains(DOES_NOT_REPEAT));

    for file in ["history.jsonl", "journal.jsonl"] {
        assert!(sandbox.read(&format!("store/latest/{file}")).contains(r#""run 1""#), "{file}");
    }
}

#[test]
fn the_run_that_failed_is_stored_whether_its_reruns_fail_or_pass() {
    for condition in ["$run = 1", "$run"] {
        for mode in ["--simulate --seed 1", "--shrink --seed 1", "--find 5 --seed 1", "--seeds 1..2"] {
            let sandbox = on_echo(&wrong_if(condition));
            assert_first_run_is_stored(&sandbox, &test(&sandbox, mode));
        }
    }
}

#[test]
fn the_header_of_a_stored_run_has_no_command_that_reproduces_it() {
    let sandbox = on_echo(&wrong_if("$run = 1"));
    test(&sandbox, "--simulate --seed 1");

    assert!(!sandbox.read("store/latest/run.json").contains("--seed"));
    assert!(sandbox.run("explain").stdout.contains(DOES_NOT_REPEAT));
}

#[test]
fn many_passing_runs_warn_and_pass() {
    for mode in ["--seeds 0..10 --jobs 1", "--find 10", "--simulate --test-count 10"] {
        // Each process has another number of spaces in its replies.
        let outcome =
            test(&on_echo(r#"body=$(printf "%s%${run}s" "$body" '')"#), &format!("--rate 20 {mode}"));
        let said = outcome.stdout + &outcome.stderr;

        assert_eq!(outcome.status, 0, "{said}");
        assert_eq!(said.matches(DOES_NOT_REPEAT).count(), 1, "{said}");
    }
}

#[test]
fn the_table_of_a_file_has_the_warning_of_its_sweep() {
    let sandbox = on_echo(&wrong_if("$run = 1"));
    let sweep = test(&sandbox, "--seeds 0..2 --jobs 1 --output runs.jsonl");

    assert!(sweep.stdout.contains(DOES_NOT_REPEAT), "{}", sweep.stdout);
    assert_eq!(sandbox.run("test --table runs.jsonl").stdout, sweep.stdout);
}
