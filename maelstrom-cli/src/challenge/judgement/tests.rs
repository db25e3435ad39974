//! Tests of the rules for slow solutions, on recorded runs.

use maelstrom_workbench::{Diagnostic, checker::Options, history::History};

use super::{Judgement::*, *};

const BROADCAST: &str = "{:process 0, :type :invoke, :f :broadcast, :value 1}
    {:process 0, :type :ok, :f :broadcast, :value 1}";
const ADD: &str = "{:process 0, :type :invoke, :f :add, :value 2}
    {:process 0, :type :ok, :f :add, :value 2}";
const SEND: &str = r#"{:process 0, :type :invoke, :f :send, :value [[:send "k" 1]]}
    {:process 0, :type :ok, :f :send, :value [[:send "k" [0 1]]]}"#;
const SEND_AT_SAME_OFFSET: &str = r#"{:process 2, :type :invoke, :f :send, :value [[:send "k" 2]]}
    {:process 2, :type :ok, :f :send, :value [[:send "k" [0 2]]]}"#;

fn recorded(workload: &str, entries: &[&str]) -> Run {
    let history = History::read_json_or_edn(entries.join("\n").as_bytes()).unwrap();
    let result = maelstrom_check::check(workload, &history, &Options::default()).unwrap();

    let mut run = Run::default();
    (run.history, run.check_results) = (history, vec![("workload".to_owned(), result)]);
    run
}

fn with_final_read(workload: &str, write: &str, value: &str) -> Run {
    let read = format!(
        "{{:process 1, :type :invoke, :f :read, :value nil, :final? true}}
        {{:process 1, :type :ok, :f :read, :value {value}, :final? true}}"
    );
    recorded(workload, &[write, &read])
}

fn behind_at_first(mut run: Run) -> Run {
    run.warn([Diagnostic::new(DiagnosticKind::FellBehind, String::new())]);
    run
}

fn behind(mut run: Run) -> Run {
    run.lateness.is_near_final_reads = true;
    behind_at_first(run)
}

#[test]
fn only_a_run_that_fell_behind_may_have_a_silent_node() {
    let silent = || {
        let mut run = with_final_read("broadcast", BROADCAST, "[1]");
        run.check_results.push(("replies".to_owned(), Cause::NoReply.unknown(String::new())));
        run
    };

    assert_eq!(Judgement::in_real_time(&silent()), Wrong);
    assert_eq!(Judgement::in_real_time(&behind_at_first(silent())), Silent);

    // A simulation shows the same silence again, unless the node was only slow.
    assert_eq!(Judgement::of(&silent()), Silent);
    assert_eq!(SecondChance::of(Silent, &[(Silent, &silent())]), SecondChance::Failed(0));
}

#[test]
fn lateness_explains_what_a_final_read_lacks_but_not_what_it_invents() {
    let empty_poll = r#"{:process 1, :type :invoke, :f :assign, :value ["k"], :final? true}
        {:process 1, :type :ok, :f :assign, :value ["k"], :final? true}
        {:process 1, :type :invoke, :f :poll, :value [[:poll]], :final? true}
        {:process 1, :type :ok, :f :poll, :value [[:poll {}]], :final? true}"#;

    for (run, expected) in [
        (with_final_read("broadcast", BROADCAST, "[1]"), Valid),
        (with_final_read("broadcast", BROADCAST, "[]"), MaybeLate),
        (with_final_read("broadcast", BROADCAST, "[1 7]"), Wrong),
        (with_final_read("broadcast", BROADCAST, "[7]"), Wrong),
        (with_final_read("g-counter", ADD, "2"), Valid),
        (with_final_read("g-counter", ADD, "0"), MaybeLate),
        (with_final_read("g-counter", ADD, "4"), Wrong),
        (recorded("kafka", &[SEND, empty_poll]), MaybeLate),
        (recorded("kafka", &[SEND, SEND_AT_SAME_OFFSET, empty_poll]), Wrong),
    ] {
        let explanations = run.explanations();

        assert_eq!(Judgement::of(&run), expected, "{explanations:?}");
        assert_eq!(Judgement::in_real_time(&behind(run)), expected, "{explanations:?}");
    }
}

#[test]
fn a_failure_stands_until_a_repetition_has_cleared_it() {
    let read = |value| with_final_read("broadcast", BROADCAST, value);
    let second_chance = |runs: &[Run]| {
        SecondChance::of(
            MaybeLate,
            &runs.iter().map(|run| (Judgement::in_real_time(run), run)).collect::<Vec<_>>(),
        )
    };
    let unknown = || recorded("broadcast", &[BROADCAST]);

    assert_eq!(second_chance(&[unknown(), behind(read("[1]"))]), SecondChance::Cleared);
    assert_eq!(second_chance(&[unknown()]), SecondChance::Undecided);
    assert_eq!(second_chance(&[read("[1]"), behind(read("[]"))]), SecondChance::Undecided);
    assert_eq!(second_chance(&[read("[1]"), read("[]")]), SecondChance::Failed(1));
    assert_eq!(second_chance(&[behind_at_first(read("[]"))]), SecondChance::Failed(0));
    assert_eq!(second_chance(&[behind(read("[1 7]"))]), SecondChance::Failed(0));

    let unavailable = |first| SecondChance::of(first, &[(Unavailable, &unknown())]);
    assert_eq!([MaybeLate, Unavailable].map(unavailable), [SecondChance::Undecided, SecondChance::Failed(0)]);
}

#[test]
fn no_lateness_explains_a_duplicate_id() {
    let generate = "{:process 0, :type :invoke, :f :generate, :value nil}
        {:process 0, :type :ok, :f :generate, :value 7}";

    assert!(has_impossible_result(&recorded("unique-ids", &[generate, generate])));
    assert!(!has_impossible_result(&recorded("unique-ids", &[generate])));
}
