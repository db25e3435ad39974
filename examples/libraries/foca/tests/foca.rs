//! A search finds each bug of `foca` in `docs/case-studies.md`, and the rest passes.

use std::time::Duration;

use foca_node::{Identities, v0_11, v0_12, v2_0};
use maelstrom_workbench::{Report, nemesis::Nemesis};

#[test]
fn in_2_0_a_member_is_expelled_although_nobody_has_declared_it_down() {
    let problem = only_problem(&v2_0::searches::expulsions().find(2_000));

    let invariant = format!("the invariant {:?} is violated", v2_0::searches::EXPELLED_ONLY_IF_DOWN);
    assert!(problem.starts_with(&invariant), "{problem}");
    assert!(problem.contains("handled `swim/TurnUndead`"), "{problem}");
}

#[test]
fn in_0_11_a_partition_ends_in_a_flood() {
    assert_floods(&v0_11::searches::floods(Identities::Renewable).find(2_000));
}

#[test]
fn later_versions_pass_the_same_search() {
    v0_12::searches::floods(Identities::Renewable).find(500).assert_valid();
    v2_0::searches::floods(Identities::Renewable).find(500).assert_valid();
}

#[test]
fn in_2_0_members_that_cannot_rejoin_still_flood() {
    assert_floods(&v2_0::searches::floods(Identities::Fixed).find(2_000));
}

/// Members try to reach those that are down every 65 s, and may have to do so more than once.
#[test]
fn in_2_0_members_that_can_rejoin_agree_after_any_faults() {
    v2_0::searches::cluster(Identities::Renewable)
        .nemesis(Nemesis::partitions())
        .survives([Nemesis::kills(), Nemesis::loss(), Nemesis::duplication(), Nemesis::reordering()])
        .recovery_time(Duration::from_secs(200))
        .converges(v2_0::Member::view)
        .find(300)
        .assert_valid();
}

#[track_caller]
fn assert_floods(report: &Report) {
    let problem = only_problem(report);
    let property = format!("the liveness property {:?} does not hold", v2_0::searches::NO_FLOOD);
    assert!(problem.starts_with(&property), "{problem}");
}

#[track_caller]
fn only_problem(report: &Report) -> String {
    let problems = &report.first_failure().expect("the search finds a failure").problems;
    assert_eq!(problems.len(), 1, "{problems:?}");
    problems[0].text.clone()
}
