//! Tests that a search finds each bug of `foca` in `docs/case-studies.md`, and the rest passes.

use std::time::Duration;

use foca_node::{Identities, v0_11, v0_12, v2_0};
use maelstrom_workbench::{Report, nemesis::Nemesis};

#[test]
fn in_2_0_a_member_is_expelled_although_nobody_has_declared_it_down() {
    let report = v2_0::searches::expulsions().find(2_000);
    assert_eq!(report.violated_property(), Some(v2_0::searches::EXPELLED_ONLY_IF_DOWN));

    let problem = &report.runs()[0].problems[0].text;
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
    assert_eq!(report.violated_property(), Some(v2_0::searches::NO_FLOOD));
}
