//! Assertions about the results of the model checker.

use maelstrom::Node;
use maelstrom_workbench::{Bounds, Exploration, FailingOrder, Simulation, checker::Verdict};

/// Asserts that the search fails for a reason, and that its counterexample replays as the same failure.
#[track_caller]
pub(crate) fn assert_fails<N: Node>(test: &Simulation<N>, bounds: Bounds, reason: &str) -> FailingOrder {
    let result = test.every_order(bounds);
    let Some(found) = result.failure.clone() else { panic!("{result}") };
    assert!(found.reason.contains(reason), "{result}");

    let replayed = test.in_order(&found.steps.join("\n")).failure.unwrap();
    assert_eq!((&replayed.steps, &replayed.reason), (&found.steps, &found.reason));
    found
}

#[track_caller]
pub(crate) fn assert_verdict(result: &Exploration, verdict: Verdict, text: &str) {
    assert_eq!(result.verdict(), verdict, "{result}");
    assert!(result.to_string().contains(text), "{result}");
}
