//! Tests that the search of the example finds the failure that the manual describes.

#[path = "../examples/refused-vote/cluster.rs"]
mod refused_vote;

#[test]
fn a_refused_candidate_leads() {
    let report = refused_vote::cluster().find(500);

    let problems = &report.first_failure().expect("the search finds a failure").problems;
    let assertion = "assertion failed: Some(log_id) <= self.committed()";
    assert!(problems.first().is_some_and(|first| first.text.contains(assertion)), "{problems:?}");
}
