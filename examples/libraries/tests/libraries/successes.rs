//! Statistics on how much succeeded in the runs of a test. The tests of `openraft` share this file.

use maelstrom_workbench::{Report, checker::Verdict, history::Kind};

/// Prints the figures of `docs/case-studies.md`, and asserts that at least one operation in `one_in` has succeeded.
#[track_caller]
pub(crate) fn assert_busy(report: &Report, one_in: usize) {
    let runs = report.runs();
    let valid = runs.iter().filter(|run| run.verdict() == Verdict::Valid).count();

    let completions = || runs.iter().flat_map(|run| run.history.invocations()).map(|(_, end)| end);
    let operations = completions().count();
    let successes = completions().flatten().filter(|end| end.kind == Kind::Ok).count();
    println!(
        "{} runs, of which {valid} are valid; {successes} of {operations} operations succeeded",
        runs.len()
    );

    let mut reached: Vec<_> = runs.iter().flat_map(|run| &run.reached).collect();
    reached.sort();
    for same in reached.chunk_by(PartialEq::eq) {
        println!("  in {} runs, {}", same.len(), same[0]);
    }

    assert!(one_in * successes >= operations, "too few operations succeeded");
}
