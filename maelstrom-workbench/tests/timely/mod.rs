//! Tests that `explore` raises no false alarm on designs that are correct under their declared assumptions.
//!
//! `setting` draws what a test declares, each of the `designs` is correct for any delay that its setting allows, and `protocol` joins the two.
//!
//! `PROTOCOLS` sets their number, and `FIRST_PROTOCOL` the first seed.

mod designs;
mod protocol;
mod setting;

use std::{collections::BTreeMap, sync::Mutex};

use maelstrom_workbench::{Report, checker::Verdict};
use test_support::soak::{check_on_all_cores, variable};

use self::{designs::DESIGNS, protocol::Protocol, setting::FEATURES};

/// Fewer protocols than these need not have every feature.
const DEFAULT_PROTOCOLS: u64 = 80;

const RUNS_OF_EXPLORE: u64 = 30;
const RUNS_OF_FIND: u64 = 1_000;
const MAX_PRINTED_FAILURES: usize = 8;

const VALID: &str = "outcome: valid";
const WITH_FREEDOMS: &str = "outcome: passed runs of `overtaking`";
const WITH_BRANCHES: &str = "outcome: passed branches";

/// The least percentage of the protocols for each outcome. With fewer, a pass would show little.
const MIN_SHARES: [(&str, u64); 3] = [(VALID, 90), (WITH_FREEDOMS, 60), (WITH_BRANCHES, 40)];

#[derive(Default)]
struct Results {
    /// The number of protocols that have each design, feature and outcome.
    coverage: BTreeMap<&'static str, u64>,
    /// The protocols that only `explore` fails.
    false_alarms: BTreeMap<u64, String>,
    /// The protocols that fail in both `explore` and `find`.
    failed_runs: BTreeMap<u64, String>,
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_explore_fails_no_correct_protocol() {
    let count = variable("PROTOCOLS", DEFAULT_PROTOCOLS);
    let first = variable("FIRST_PROTOCOL", 0);

    // `.ci/soak` looks for this line.
    println!("exploring {count} correct protocols");
    let Results { coverage, false_alarms, failed_runs } = check_on_all_cores(first..first + count, check);
    println!("{coverage:#?}");

    for description in failed_runs.values().chain(false_alarms.values()).take(MAX_PRINTED_FAILURES) {
        println!("{description}\n");
    }
    assert!(
        failed_runs.is_empty(),
        "`find` fails {} of {count} protocols, so a design or the simulation is wrong",
        failed_runs.len()
    );
    assert!(
        false_alarms.is_empty(),
        "`explore` fails {} of {count} protocols that {RUNS_OF_FIND} runs of `find` pass",
        false_alarms.len()
    );

    if count >= DEFAULT_PROTOCOLS {
        assert_covered(&coverage, count);
    }
}

fn check(seed: u64, results: &Mutex<Results>) {
    let protocol = Protocol::draw(seed);
    let explored = protocol.test.explore(RUNS_OF_EXPLORE);

    // The runs of `find` take long. They are needed only to decide whether a failure is a false alarm of
    // `explore`.
    let found = has_failed(&explored).then(|| protocol.test.find(RUNS_OF_FIND));
    let outcomes = outcomes(&explored);

    let mut results = results.lock().expect("no worker panics with the lock");
    for covered in protocol.features().into_iter().chain(outcomes) {
        *results.coverage.entry(covered).or_default() += 1;
    }

    if let Some(found) = found {
        let (failures, report) = if has_failed(&found) {
            (&mut results.failed_runs, &found)
        } else {
            (&mut results.false_alarms, &explored)
        };

        let reasons = report.first_failure().map_or_default(|run| run.explanations().join("\n"));
        failures.insert(
            seed,
            format!(
                "{reasons}\n{protocol}\nstrategy: {}\nreproduce with FIRST_PROTOCOL={seed} PROTOCOLS=1",
                report.strategy_name()
            ),
        );
    }
}

/// Whether it has found a bug, or a node that hangs. Other unknown verdicts only lack evidence.
fn has_failed(report: &Report) -> bool {
    let mut results = report.first_failure().into_iter().flat_map(|run| &run.check_results);
    report.verdict() == Verdict::Invalid || results.any(|(name, _)| name == "replies")
}

fn outcomes(report: &Report) -> Vec<&'static str> {
    let coverage = report.coverage().map_or_default(ToString::to_string);
    let outcomes = [
        (VALID, report.verdict() == Verdict::Valid),
        (WITH_FREEDOMS, coverage.contains(" overtaking")),
        (WITH_BRANCHES, coverage.contains(" branches")),
    ];

    outcomes.into_iter().filter_map(|(outcome, applies)| applies.then_some(outcome)).collect()
}

fn assert_covered(coverage: &BTreeMap<&str, u64>, count: u64) {
    let expected = DESIGNS.iter().map(|design| design.name).chain(FEATURES.map(|(name, _)| name));
    let missing: Vec<_> = expected.filter(|name| !coverage.contains_key(name)).collect();
    assert!(missing.is_empty(), "no protocol covers {missing:?}");

    for (outcome, percent) in MIN_SHARES {
        let found = coverage.get(outcome).copied().unwrap_or_default();
        assert!(100 * found >= percent * count, "only {found} of {count} protocols have the {outcome}");
    }
}
