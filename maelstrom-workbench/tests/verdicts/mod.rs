//! A test of the workbench's verdicts, on protocols whose answers are known.
//!
//! Each seed gives a case: a small protocol, once right and once with a planted mistake, and a test of it with faults that
//! the right one tolerates. Both go through seeds, `find`, shrinking, replays and the model checker.
//!
//! `CASES` sets the number of cases, and `FIRST_CASE` the first seed.
//!
//! | Job | Files |
//! | --- | --- |
//! | what is tested | `protocols` has the nodes, each with the facts that `protocol` asks for |
//! | how it is tested | `test` and `limits` are drawn to suit these facts, and `subject` gives them to the workbench |
//! | what has to hold | `case` has the `rule`s, and asks `declared` about schedules, and `evidence` about single runs |
//! | laws that need no known answer | `added_properties`, `ignored_options`, and `runs` for models, clients, endings and names |
//! | fixed cases, whose mistake each mode has to find | `atomic_nodes` |
//! | generated cases with a derived load | `derived_tests` |
//! | the test's own evidence | `coverage` lists what has to occur |
//!
//! `declared` shares no code with the workbench's `Tolerance`, so that a mistake in one shows as a difference from the other.

mod added_properties;
mod atomic_nodes;
mod case;
mod coverage;
mod declared;
mod derived_tests;
mod draw;
mod evidence;
mod idempotency_ttl;
mod ignored_options;
mod limits;
mod protocol;
mod protocols;
mod rule;
mod runs;
mod subject;
mod test;

use std::{collections::BTreeMap, sync::Mutex};

use test_support::soak::{check_on_all_cores, variable};

use self::{
    case::Case,
    coverage::Coverage,
    rule::{Disagreement, Rule},
};

/// Fewer cases than these need not cover everything.
const DEFAULT_CASES: u64 = 400;

/// For each rule. Further disagreements are printed as one line each.
const MAX_DETAILED_DISAGREEMENTS: usize = 2;

#[derive(Default)]
struct Results {
    coverage: Coverage,
    /// The descriptions of disagreements, by the seeds of their cases.
    disagreements: BTreeMap<Rule, BTreeMap<u64, String>>,
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_verdicts_agree_with_the_known_answers() {
    let count = variable("CASES", DEFAULT_CASES);
    let first = variable("FIRST_CASE", 0);
    println!("checking {count} cases");

    let Results { coverage, disagreements } = check_on_all_cores(first..first + count, check);
    println!("{coverage}");

    for descriptions in disagreements.values() {
        for (index, description) in descriptions.values().enumerate() {
            if index < MAX_DETAILED_DISAGREEMENTS {
                println!("{description}\n");
            } else {
                println!("{}", description.lines().next().unwrap_or_default());
            }
        }
    }

    let counts: Vec<_> = disagreements.iter().map(|(rule, cases)| (rule, cases.len())).collect();
    assert!(counts.is_empty(), "of {count} cases, these many break each rule: {counts:?}");

    if count >= DEFAULT_CASES {
        let missing = coverage.missing();
        assert!(missing.is_empty(), "no case covers {missing:?}: generate each, or list it in `coverage.rs`");
    }
}

fn check(seed: u64, results: &Mutex<Results>) {
    let case = Case::generate(seed);
    let disagreements = case.check();

    let mut results = results.lock().expect("no worker panics with the lock");
    results.coverage.add(coverage::take_noted());

    for Disagreement { rule, summary, details } in disagreements {
        let describe = || {
            format!(
                "{rule:?} in case {seed} ({}): {summary}\n{details}\n{:?}\nreproduce with FIRST_CASE={seed} CASES=1",
                case.mistake, case.test
            )
        };
        results.disagreements.entry(rule).or_default().entry(seed).or_insert_with(describe);
    }
}
