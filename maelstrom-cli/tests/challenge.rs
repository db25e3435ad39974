//! `challenge`: the criteria, the summary line, and the exit status.
//!
//! This program runs itself as the node: a broadcast whose arguments select a defect, a lazy node, or one of `challenge_nodes`.

#![allow(clippy::unwrap_used)]

mod challenge_nodes;

use std::{collections::BTreeSet, env, fs, io::Write};

use maelstrom::Context;
use maelstrom_workbench::Value;
use test_support::{
    further_runs,
    lazy::{Laziness, Lazy},
    sandbox,
    sandbox::{Outcome, Sandbox},
};

fn main() {
    if env::var_os("NODE_UNDER_TEST").is_some() {
        return match &env::args().collect::<Vec<_>>()[1..] {
            [lazy, number, workload] if lazy == "lazy" => {
                let laziness = Laziness::ALL[number.parse::<usize>().unwrap()];
                maelstrom::run_with::<Lazy>((laziness, workload.clone())).unwrap();
            }
            words => {
                let named = words.first().and_then(|name| challenge_nodes::run(name));
                named.unwrap_or_else(maelstrom::run::<Gossip>).unwrap();
            }
        };
    }
    let mut trials = test_support::trials![
        all_challenges_fit_on_a_screen,
        an_unknown_challenge_is_reported_with_the_known_ones,
        invalid_arguments_are_reported_before_a_run,
        a_missing_program_is_reported,
        a_command_gets_the_options_that_run_it,
        a_passed_challenge_has_a_summary_line,
        a_challenge_can_have_two_tests,
        a_missed_criterion_shows_the_difference,
        an_invalid_run_misses_and_the_next_test_runs,
        figures_are_kept_with_the_run,
        requests_to_a_service_are_counted,
        a_failed_handshake_ends_the_challenge,
        processes_are_the_default,
        a_pass_says_how_many_runs_it_rests_on,
        a_failure_that_needs_latency_is_shrunk_and_can_be_repeated,
        writes_have_to_reach_another_node,
        a_topology_is_shown_and_other_options_of_test_are_refused,
        a_miss_says_if_a_value_was_only_late,
        an_undecided_run_is_repeated_and_the_last_line_names_the_timeout,
        a_silent_node_misses_without_advice_on_fixed_settings,
        a_further_run_without_a_verdict_is_kept,
        a_miss_names_a_malformed_reply,
        too_many_messages_per_operation_get_a_warning,
    ];
    let deep = test_support::trials![
        deep_no_challenge_passes_a_lazy_node_without_a_word,
        deep_a_slow_and_correct_solution_passes_the_further_runs,
        deep_a_correct_node_in_python_is_never_missed,
        deep_a_wrong_node_in_python_fails_a_further_run,
        deep_availability_is_not_demanded_with_latency,
        deep_late_replication_passes_unless_the_copies_stay_different,
        deep_commits_that_another_node_never_lists_get_a_warning,
        deep_a_listed_offset_may_be_only_one_above_its_commits,
        deep_writes_that_no_node_keeps_miss,
    ];

    trials.extend(deep.into_iter().map(|trial| trial.with_ignored_flag(true)));
    test_support::run_waiting(trials);
}

/// Broadcasts each value at once, and all values periodically. With the argument `slow` it does only the latter, with
/// `forgetful` only the former, and with `mute` it refuses `init`. With `late` it begins the latter after 40 s. With `chatty`
/// it sends each new value 2,000 times.
#[derive(Default)]
struct Gossip {
    seen: BTreeSet<u64>,
    seconds: u32,
}

fn is(word: &str) -> bool {
    env::args().any(|argument| argument == word)
}

#[maelstrom::node]
impl Gossip {
    #[init]
    fn init(_ctx: &Context<Self>) -> maelstrom::Result<Self, maelstrom::Error> {
        if is("mute") {
            return Err(maelstrom::Error::new(maelstrom::ErrorCode::TemporarilyUnavailable, "not today"));
        }

        if let (Some(path), None) = (env::var_os("STARTS_IN_REAL_TIME"), env::var_os("MAELSTROM_LOCKSTEP")) {
            fs::File::options().create(true).append(true).open(path).unwrap().write_all(b"\n").unwrap();
        }
        Ok(Self::default())
    }

    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        if !is("slow") {
            for _ in 0..if is("chatty") { 2_000 } else { 1 } {
                ctx.peers(ctx.others()).gossip(&[message]);
            }
        }
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }

    #[message]
    fn gossip(&mut self, seen: &[u64]) {
        self.seen.extend(seen);
    }

    #[every(1s)]
    fn spread(&mut self, ctx: &Context<Self>) {
        self.seconds += 1;
        if !is("forgetful") && (!is("late") || self.seconds >= 40) {
            let seen: Vec<u64> = self.seen.iter().copied().collect();
            ctx.peers(ctx.others()).gossip(&seen);
        }
    }
}

/// Returns the last line of the output.
fn last_line(outcome: &Outcome) -> &str {
    outcome.stdout.lines().last().unwrap()
}

/// Returns the rows with the criteria.
fn criteria(outcome: &Outcome) -> Vec<&str> {
    let labels = ["met ", "MISSED ", "unknown ", "        "];
    let rows = outcome.stdout.rsplit("\n\n").nth(1).unwrap().lines();
    rows.filter(|row| labels.iter().any(|label| row.starts_with(label))).collect()
}

/// Runs `challenge` with these arguments in a new sandbox.
fn challenge(args: &str) -> Outcome {
    challenge_in(&sandbox!(), args)
}

/// Runs `challenge` with these arguments, separated by blanks. `NODE` stands for this program.
fn challenge_in(sandbox: &Sandbox, args: &str) -> Outcome {
    let args = args.replace("NODE", env::current_exe().unwrap().to_str().unwrap());
    let mut command = sandbox.command(["challenge"]);
    sandbox::run(command.args(args.split_whitespace()).env("NODE_UNDER_TEST", ""), "")
}

fn all_challenges_fit_on_a_screen() {
    let outcome = challenge("");
    assert_eq!(outcome.status, 0);
    assert!(outcome.stdout.lines().count() <= 34, "{}", outcome.stdout);
    assert!(outcome.stdout.lines().all(|line| line.chars().count() <= 80), "{}", outcome.stdout);
    for name in ["1", "2", "3a", "3b", "3c", "3d", "3e", "4", "5a", "5b", "5c", "6a", "6b", "6c"] {
        let solution = format!("{name:<3} ");
        assert!(outcome.stdout.lines().any(|line| line.starts_with(&solution)), "{name}");
    }
}

fn an_unknown_challenge_is_reported_with_the_known_ones() {
    let outcome = challenge("7 --bin NODE");
    assert_eq!(outcome.status, 254);
    assert!(
        outcome.stderr.starts_with("there is no challenge `7`; there are 1, 2, 3a,"),
        "{}",
        outcome.stderr
    );
}

fn invalid_arguments_are_reported_before_a_run() {
    let sandbox = sandbox!();
    let outcome = challenge_in(&sandbox, "3d --seed x");
    assert_eq!(outcome.status, 254);
    assert_eq!(
        outcome.stderr,
        "--bin is missing: the path of the node program\n--seed: `x` is not a whole number from 0 to 18446744073709551615\n"
    );
    assert!(!sandbox.path().join("store").exists());
}

fn a_missing_program_is_reported() {
    let outcome = challenge("1 --bin no-such-node");
    assert_eq!(outcome.status, 255);
    assert!(outcome.stderr.contains("there is no such program"), "{}", outcome.stderr);
}

fn a_command_gets_the_options_that_run_it() {
    let sandbox = sandbox!();
    fs::write(sandbox.path().join("node.sh"), "").unwrap();

    let outcome = sandbox::run(&mut sandbox.command(["challenge", "1", "--bin", "sh node.sh fast"]), "");
    let script = sandbox.path().join("node.sh").canonicalize().unwrap();
    assert!(outcome.stderr.contains(&format!("/sh -- {} fast`", script.display())), "{}", outcome.stderr);
}

fn a_passed_challenge_has_a_summary_line() {
    let outcome = challenge("3b --bin NODE --simulate --seed 1");
    assert_eq!(outcome.status, 0, "{}", outcome.stdout);
    let marks = criteria(&outcome);
    assert_eq!(marks[0], "met     correct");
    assert!(
        marks[1].starts_with("met     maximum latency   ") && marks[1].ends_with(" ms (below 5000)"),
        "{marks:?}"
    );
    let line = last_line(&outcome);
    assert!(line.starts_with("3b: passed · 5 nodes, 20 s at rate 10 · correct · maximum "), "{line}");
    let command = "maelstrom test -w broadcast --bin ";
    assert_eq!(outcome.stdout.matches(command).count(), 1, "{}", outcome.stdout);
    assert!(outcome.stdout.contains("\nresults          store/broadcast/"));
    // Names are not case-sensitive.
    assert_eq!(last_line(&challenge("3B --bin NODE --simulate --seed 1")), line);
}

fn a_challenge_can_have_two_tests() {
    let outcome = challenge("3d --bin NODE --simulate --seed 1");
    assert_eq!(outcome.status, 0, "{}", outcome.stdout);
    let begins = ["correct", "messages ", "median latency ", "maximum latency ", "correct under partitions"];
    for (mark, about) in criteria(&outcome).iter().zip(begins) {
        assert!(mark.starts_with(&format!("met     {about}")), "{mark}");
    }
    assert!(outcome.stdout.contains("--node-count 25 --time-limit 20 --rate 100 --latency 100\n"));
    assert!(
        outcome
            .stdout
            .contains("--node-count 25 --time-limit 20 --rate 100 --latency 100 --nemesis partition\n")
    );
    let line = last_line(&outcome);
    assert!(
        line.starts_with("3d: passed · 25 nodes, 20 s at rate 100, latency 100 ms · correct · "),
        "{line}"
    );
    assert!(line.contains(" messages/op (below 30) · median "), "{line}");
    assert!(
        line.ends_with(" · correct under partitions · one run with seed 1"),
        "{}",
        verdict_first(&outcome)
    );
}

fn a_missed_criterion_shows_the_difference() {
    let outcome = challenge("3d --bin NODE --simulate --seed 1 -- slow");
    assert_eq!(outcome.status, 1, "{}", outcome.stdout);
    let line = last_line(&outcome);
    assert!(line.starts_with("3d: missed · ") && line.contains(" · MISSED: median "), "{line}");
    let missed = criteria(&outcome)[2];
    let number = |text: &str| text.trim().parse::<i64>().unwrap();
    let (value, rest) =
        missed.strip_prefix("MISSED  median latency").unwrap().split_once(" ms (below 400): ").unwrap();
    assert_eq!(number(value) - 400, number(rest.strip_suffix(" ms too long").unwrap()));
}

fn an_invalid_run_misses_and_the_next_test_runs() {
    let outcome = challenge("3d --bin NODE --simulate --seed 1 -- forgetful");
    assert_eq!(outcome.status, 1, "{}", outcome.stdout);
    let marks = criteria(&outcome);
    assert!(marks[..4].iter().all(|mark| mark.starts_with("met ")), "{marks:?}");
    assert!(
        marks[4].starts_with("MISSED  correct under partitions ") && marks[4].contains(" was missing from"),
        "{marks:?}"
    );
    assert!(
        last_line(&outcome).ends_with(" · MISSED: correct under partitions"),
        "{}",
        verdict_first(&outcome)
    );
    assert!(outcome.stdout.contains("\nreproduce        maelstrom-workbench test -w broadcast"));
}

fn figures_are_kept_with_the_run() {
    let sandbox = sandbox!();
    let outcome = challenge_in(&sandbox, "3b --bin NODE --simulate --seed 1 --store kept");
    let kept = fs::read_to_string(sandbox.path().join("kept/latest/challenge.json")).unwrap();
    let kept: Value = kept.parse().unwrap();
    assert_eq!(kept.get("challenge"), Some(&"3b".into()));
    assert_eq!((kept.get("simulate"), kept.get("valid?")), (Some(&true.into()), Some(&true.into())));
    let Some(Value::Float(maximum)) = kept.get("maximum-latency-ms") else { panic!("{kept}") };
    assert!(last_line(&outcome).contains(&format!("maximum {maximum:.0} ms")), "{}", last_line(&outcome));
}

fn requests_to_a_service_are_counted() {
    let outcome = challenge("4 --bin NODE --simulate --seed 1");
    assert_eq!(outcome.status, 1);
    assert_eq!(criteria(&outcome)[1], "        seq-kv            0 requests");
    assert!(last_line(&outcome).ends_with(" · 0 requests to seq-kv"), "{}", last_line(&outcome));
}

fn a_failed_handshake_ends_the_challenge() {
    let outcome = challenge("3d --bin NODE --simulate --seed 1 -- mute");
    assert_eq!(outcome.status, 255, "{}", outcome.stdout);
    let marks = criteria(&outcome);
    assert!(
        marks[0].starts_with("MISSED  correct ") && marks[1].starts_with("unknown correct under partitions")
    );
    assert!(last_line(&outcome).starts_with("3d: failed · "), "{}", last_line(&outcome));
}

fn processes_are_the_default() {
    let sandbox = sandbox!();
    let starts = sandbox.path().join("starts");
    let mut command =
        sandbox.command(["challenge", "1", "--bin", env::current_exe().unwrap().to_str().unwrap()]);

    let outcome = sandbox::run(command.env("NODE_UNDER_TEST", "").env("STARTS_IN_REAL_TIME", &starts), "");

    further_runs::assert_all_made_and_correct(&outcome, fs::read_to_string(starts).unwrap().lines().count());
    assert!(outcome.stdout.contains("valid (1 node, processes, seed "), "{}", outcome.stdout);

    let command =
        format!("maelstrom-workbench challenge 1 --bin {} --simulate", env::current_exe().unwrap().display());
    // After a late start, a row on the timeouts comes before it.
    let further_runs = criteria(&outcome).pop().unwrap();
    assert!(further_runs.ends_with(&format!("for more, run {command}")), "{}", outcome.stdout);
}

fn a_topology_is_shown_and_other_options_of_test_are_refused() {
    let outcome = challenge("3b --bin NODE --simulate --seed 1 --topology tree4");
    assert_eq!(outcome.status, 0, "{}", outcome.stdout);
    assert!(last_line(&outcome).contains(" at rate 10, topology tree4 · "), "{}", outcome.stdout);
    assert!(outcome.stdout.contains(" --topology tree4"), "{}", outcome.stdout);

    let refused = challenge("3b --bin NODE --rate 5");
    assert_eq!(refused.status, 254);
    assert!(refused.stderr.ends_with("so use `test` to choose others\n"), "{}", refused.stderr);
}

fn a_miss_says_if_a_value_was_only_late() {
    for (defect, is_late) in [("late", true), ("forgetful", false)] {
        let outcome = challenge(&format!("3c --bin NODE --simulate --seed 1 -- {defect}"));

        assert_eq!(outcome.status, 1, "{}", outcome.stdout);
        assert_eq!(criteria(&outcome)[0].contains("it was only late"), is_late, "{}", outcome.stdout);
    }
}

fn an_undecided_run_is_repeated_and_the_last_line_names_the_timeout() {
    let outcome = challenge("1 --bin NODE --simulate -- echoes slow");
    let timeout = " · not within Maelstrom's timeouts: an operation took 6.0 s, where Maelstrom waits 5 s · ";

    assert_eq!(outcome.status, 0, "{}", outcome.stdout);
    assert!(last_line(&outcome).contains(timeout), "{}", outcome.stdout);
    assert_eq!(outcome.stdout.matches("so it is repeated, with more time").count(), 1, "{}", outcome.stdout);
    assert!(!outcome.stdout.contains("fly.io's test"), "{}", outcome.stdout);
}

fn a_silent_node_misses_without_advice_on_fixed_settings() {
    let outcome = challenge("1 --bin NODE --simulate --seed 1 -- echoes hanging");

    assert_eq!(outcome.status, 1, "{}", outcome.stdout);
    assert!(outcome.stdout.contains("Look for a deadlock"), "{}", outcome.stdout);
    assert!(!outcome.stdout.contains("--availability"), "{}", outcome.stdout);
}

fn a_further_run_without_a_verdict_is_kept() {
    let sandbox = sandbox!();
    let outcome = challenge_in(&sandbox, "3a --bin NODE --simulate -- fussy");

    assert_eq!(outcome.status, 0, "{}", outcome.stdout);
    assert!(last_line(&outcome).contains(" runs had no verdict ("), "{}", outcome.stdout);

    let (_, rest) = outcome.stdout.split_once(" had no verdict, and is kept in ").unwrap();
    let folder = sandbox.path().join(rest.split_once(": ").unwrap().0);
    assert!(fs::read_to_string(folder.join("results.json")).unwrap().contains(r#""valid?": "unknown""#));
}

fn a_miss_names_a_malformed_reply() {
    let outcome = challenge("3a --bin NODE --simulate --seed 1 -- unnamed");
    let row = criteria(&outcome)[0];

    assert_eq!(outcome.status, 1, "{}", outcome.stdout);
    assert!(row.starts_with("MISSED  correct ") && row.contains(" got a malformed reply: "), "{row}");
    assert!(row.contains("messages"), "{row}");
}

fn too_many_messages_per_operation_get_a_warning() {
    let (sandbox, node) = (sandbox!(), env::current_exe().unwrap());
    let test = "test -w broadcast --node-count 2 --time-limit 2 --rate 10 --simulate --seed 1 --bin";

    for (argument, count) in [("chatty", 1), ("none", 0)] {
        let mut command = sandbox.command(test.split(' '));
        let outcome = sandbox::run(command.arg(&node).args(["--", argument]).env("NODE_UNDER_TEST", ""), "");

        let warnings = outcome.stdout.matches("nodes sent more than 100 messages per operation: ").count();
        assert_eq!((outcome.status, warnings), (0, count), "{}", outcome.stdout);
    }
}

fn deep_a_slow_and_correct_solution_passes_the_further_runs() {
    let outcome = challenge("3b --bin NODE --simulate -- relay cautious");
    let end = " runs needed more than fly.io's 10 s to recover";

    assert_eq!(outcome.status, 0, "{}", outcome.stdout);
    assert!(last_line(&outcome).contains(" · correct in 100 further runs; "), "{}", outcome.stdout);
    assert!(last_line(&outcome).ends_with(end), "{}", outcome.stdout);
}

/// Runs challenge 3b in real time. If a busy machine leaves the verdict unknown, it tries again, so that the verdict is always tested.
fn challenge_in_python(node_args: &str) -> Outcome {
    const MAX_ATTEMPTS: usize = 4;

    let node = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/challenge_nodes/offers.py");
    let attempt = || challenge(&format!("3b --bin {node} -- {node_args}"));
    let is_excused = |outcome: &Outcome| {
        outcome.status == 2
            && [" fell behind", "the machine was up to"].iter().any(|it| outcome.stdout.contains(it))
    };

    (1..MAX_ATTEMPTS).map(|_| attempt()).find(|outcome| !is_excused(outcome)).unwrap_or_else(attempt)
}

/// Returns the output for the message of a failure, of which the summary of `.ci/run` shows only the first line.
fn verdict_first(outcome: &Outcome) -> String {
    let warning = outcome.stdout.lines().find(|line| line.starts_with("warnings")).unwrap_or_default();

    format!("{warning} {}\n\n{}", last_line(outcome), outcome.stdout)
}

fn deep_a_correct_node_in_python_is_never_missed() {
    let outcome = challenge_in_python("careful");

    assert_eq!(outcome.status, 0, "{}", verdict_first(&outcome));
    assert!(last_line(&outcome).contains(" · correct in "), "{}", verdict_first(&outcome));
}

fn deep_a_wrong_node_in_python_fails_a_further_run() {
    let outcome = challenge_in_python("hasty");
    assert_eq!(outcome.status, 1, "{}", verdict_first(&outcome));

    // On a busy machine, the test that it has passed may be a repetition, or have longer timeouts.
    let miss = last_line(&outcome).split(" · ").find(|part| part.starts_with("MISSED: passes "));
    assert!(miss.is_some_and(|it| it.contains(", but fails in run ")), "{}", verdict_first(&outcome));
    for part in [" was missing from the final read", "\nreport  ", "its seed may not fail again"] {
        assert!(outcome.stdout.contains(part), "{}", verdict_first(&outcome));
    }
}

fn stored_runs(sandbox: &Sandbox) -> usize {
    let entries = sandbox.path().join("store/broadcast").read_dir().unwrap();
    entries.filter(|entry| entry.as_ref().unwrap().file_type().unwrap().is_dir()).count()
}

fn a_pass_says_how_many_runs_it_rests_on() {
    let sandbox = sandbox!();
    let outcome = challenge_in(&sandbox, "3a --bin NODE --simulate -- relay");

    assert_eq!(outcome.status, 0, "{}", outcome.stdout);
    assert_eq!(criteria(&outcome)[1], "met     further runs      100 of 100 are correct, with latency");
    assert!(last_line(&outcome).ends_with(" · correct · correct in 100 further runs"), "{}", outcome.stdout);
    assert_eq!(stored_runs(&sandbox), 1);
}

fn a_failure_that_needs_latency_is_shrunk_and_can_be_repeated() {
    let sandbox = sandbox!();
    let outcome = challenge_in(&sandbox, "3b --bin NODE --simulate -- relay impatient");

    assert_eq!(outcome.status, 1, "{}", outcome.stdout);
    let end = " · MISSED: passes fly.io's test, but fails in run 1 of 100, with latency";
    assert!(last_line(&outcome).ends_with(end), "{}", outcome.stdout);
    assert!(criteria(&outcome)[2].contains(" was missing from the final read"), "{}", outcome.stdout);
    assert!(outcome.stdout.contains("\nshrunk           the same failure with "), "{}", outcome.stdout);
    assert_eq!(stored_runs(&sandbox), 2);

    let command =
        outcome.stdout.lines().find_map(|line| line.strip_prefix("reproduce        maelstrom-workbench "));
    let mut again = sandbox.command(command.unwrap().split(' '));
    assert_eq!(sandbox::run(again.env("NODE_UNDER_TEST", ""), "").status, 1);

    let once = challenge("3b --bin NODE --simulate --seed 1 -- relay impatient");
    assert_eq!(once.status, 0, "{}", once.stdout);
    assert!(criteria(&once)[2].ends_with("may be luck: leave out --seed for 100 more"), "{}", once.stdout);
}

fn deep_availability_is_not_demanded_with_latency() {
    let outcome = challenge("2 --bin NODE --simulate -- ids");

    assert_eq!(outcome.status, 0, "{}", outcome.stdout);
    assert!(last_line(&outcome).contains(" · correct in 8 further runs; "), "{}", outcome.stdout);
    assert!(last_line(&outcome).ends_with(" repeated without latency to be available"), "{}", outcome.stdout);
    assert!(!outcome.stdout.contains("warning"), "{}", outcome.stdout);
}

/// Returns the first line of each warning of the challenge's own checks, and the number of operations that it shows.
fn warnings(outcome: &Outcome) -> Vec<(&str, usize)> {
    let paragraphs = outcome.stdout.split("\n\n").filter_map(|text| text.strip_prefix("warning          "));
    paragraphs.map(|text| (text.lines().next().unwrap(), text.matches(" → ok").count())).collect()
}

fn writes_have_to_reach_another_node() {
    let outcome = challenge("6c --bin NODE --simulate --seed 1 -- registers alone blind");

    assert_eq!(outcome.status, 1, "{}", outcome.stdout);
    assert_eq!(
        criteria(&outcome),
        ["met     correct", "MISSED  replicated        no node ever read what was written at another node"]
    );

    let [(own_writes, 1), (copies, 3..=4)] = warnings(&outcome)[..] else { panic!("{}", outcome.stdout) };
    assert!(own_writes.starts_with("a transaction does not read its own writes: it wrote "), "{own_writes}");
    assert!(copies.contains(" still differ 120 s after the last write"), "{copies}");
}

fn deep_late_replication_passes_unless_the_copies_stay_different() {
    for (mistake, count) in [("none", 0), ("overwriting", 1)] {
        let outcome = challenge(&format!("6c --bin NODE --simulate --seed 1 -- registers {mistake}"));

        assert_eq!(outcome.status, 0, "{}", outcome.stdout);
        assert_eq!(criteria(&outcome)[1], "met     replicated");
        assert_eq!(warnings(&outcome).len(), count, "{}", outcome.stdout);
        assert_eq!(outcome.stdout.matches(" still differ ").count(), count);
        assert!(!outcome.stdout.contains("would pass, too"), "{}", outcome.stdout);
    }
}

fn deep_commits_that_another_node_never_lists_get_a_warning() {
    let shared = challenge("5b --bin NODE --simulate --seed 1 -- logs");
    assert_eq!((shared.status, warnings(&shared)), (0, Vec::new()), "{}", shared.stdout);

    let private = challenge("5b --bin NODE --simulate --seed 1 -- logs private");
    let [(text, 2)] = warnings(&private)[..] else { panic!("{}", private.stdout) };
    assert!(text.starts_with("committed offsets are not shared: "), "{text}");
    assert_eq!(private.status, 0);
    assert!(last_line(&private).ends_with(" · 1 warning"), "{}", private.stdout);
}

fn deep_a_listed_offset_may_be_only_one_above_its_commits() {
    let next = challenge("5a --bin NODE --simulate --seed 1 -- logs private next");
    assert_eq!(next.status, 0, "{}", next.stdout);

    let ahead = challenge("5a --bin NODE --simulate --seed 1 -- logs private ahead");
    assert_eq!(ahead.status, 1, "{}", ahead.stdout);
    assert!(last_line(&ahead).ends_with(" · correct · MISSED: committed offsets"), "{}", ahead.stdout);
}

fn deep_writes_that_no_node_keeps_miss() {
    let outcome = challenge("6c --bin NODE --simulate --seed 1 -- registers leaky");
    let row = criteria(&outcome)[1];

    assert_eq!(outcome.status, 1, "{}", outcome.stdout);
    assert!(
        row.starts_with("MISSED  replicated ") && row.contains(" are visible at no node 120 s after "),
        "{row}"
    );
}

/// All challenges take minutes, so they need `ALL_CHALLENGES`.
fn deep_no_challenge_passes_a_lazy_node_without_a_word() {
    let by_workload = [
        ("echo", &["1"][..]),
        ("unique-ids", &["2"]),
        ("broadcast", &["3a", "3b", "3c", "3d", "3e"]),
        ("g-counter", &["4"]),
        ("kafka", &["5a", "5b", "5c"]),
        ("txn-rw-register", &["6a", "6b", "6c"]),
    ];

    let is_tried = |name: &&&str| env::var_os("ALL_CHALLENGES").is_some() || ["1", "3a", "6a"].contains(name);

    for (workload, names) in by_workload {
        // The other kinds of refusals are tried on each workload, which is quicker.
        let kinds = Laziness::ALL.into_iter().enumerate().take(4);

        for (number, laziness) in kinds.filter(|(_, laziness)| !laziness.solves(workload)) {
            for name in names.iter().filter(is_tried) {
                let outcome =
                    challenge(&format!("{name} --bin NODE --simulate --seed 1 -- lazy {number} {workload}"));

                let has_warning = outcome.stdout.contains("a node that stores nothing would pass");
                assert!(matches!(outcome.status, 1 | 2) || has_warning, "{laziness:?}: {}", outcome.stdout);
            }
        }
    }
}
