//! Mutation tests of the replication rules: a copy of the crate that breaks one rule shows clients a specific symptom.

#![allow(clippy::unwrap_used)]

// So the rig runs the copy.
extern crate self as maelstrom_replicated;

mod checks;
mod copy;
mod disk_checks;
mod member_checks;
#[expect(dead_code, reason = "the build script reads the edits")]
mod mistakes;
#[path = "../replicated/nodes.rs"]
mod nodes;
#[expect(dead_code, reason = "the test `replicated` uses the rest")]
#[path = "../replicated/rig.rs"]
mod rig;

use checks::{Check, Symptom, Symptom::*};
use copy::lib::{__private, Replicated};
use mistakes::{Mistake, Mistake::*};

/// Asserts that a check shows the symptom with these mistakes, and passes if any of them is left out.
#[track_caller]
fn assert_found(mistakes: &[Mistake], check: Check, symptom: Symptom) {
    for left_out in mistakes {
        let others: Vec<_> = mistakes.iter().copied().filter(|mistake| mistake != left_out).collect();

        copy::plant(&others);
        assert_eq!(check(), Ok(()), "without {left_out:?}");
        assert!(!others.is_empty() || copy::FIRST_FAILED_ASSERTION.get().is_none());
    }

    copy::plant(mistakes);
    assert_eq!(check(), Err(symptom));
}

#[test]
fn some_mistakes_fail_an_assertion_that_names_their_rule() {
    let cases: [(Mistake, Check, &str); 3] = [
        (
            InstanceStartsBeforeBegin,
            checks::a_new_leader_has_a_write_of_whose_commit_it_never_heard,
            "rule 1",
        ),
        (BatchOvertakesEarlierOne, checks::a_read_shows_no_write_before_its_commit, "rule 2"),
        (SnapshotReplacesAnyHistory, disk_checks::a_snapshot_replaces_no_other_history, "rule 9"),
    ];

    for (mistake, check, rule) in cases {
        copy::plant(&[mistake]);
        assert!(check().is_err());

        let failed = copy::FIRST_FAILED_ASSERTION.get();
        assert!(failed.is_some_and(|text| text.starts_with(rule)), "{mistake:?}: {failed:?}");
    }
}

#[test]
fn a_failed_assertion_stops_its_member() {
    copy::plant(&[InstanceStartsBeforeBegin]);
    copy::ARE_ASSERTIONS_ENABLED.set(true);
    let mut rig = rig::Rig::new::<nodes::Bank>(&["n0"]);
    copy::ARE_ASSERTIONS_ENABLED.set(false);

    let failures = std::mem::take(&mut rig.failures);
    assert!(failures[0].contains("rule 1: an instance starts only after"), "{failures:?}");
    assert!(rig.has_failed("n0"));
}

#[test]
fn a_deposed_leader_that_keeps_its_instance_can_not_serve_again() {
    assert_found(&[DeposedLeaderKeepsInstance], checks::a_leader_that_is_elected_again_serves, Outage);
}

/// Either rule alone protects the data: an instance that was dropped has no batches, and those of one that was kept don't count.
#[test]
fn a_batch_of_a_kept_instance_that_counts_loses_a_write() {
    let check = checks::a_request_from_an_earlier_reign_overwrites_nothing;

    assert_found(&[DeposedLeaderKeepsInstance, MismatchedBatchCounts], check, LostWrite);

    copy::plant(&[]);
    assert_eq!(check(), Ok(()));
}

#[test]
fn an_instance_that_starts_before_its_begin_loses_a_write() {
    let check = checks::a_new_leader_has_a_write_of_whose_commit_it_never_heard;

    assert_found(&[InstanceStartsBeforeBegin], check, LostWrite);
}

#[test]
fn a_batch_that_overtakes_an_earlier_one_is_a_dirty_read() {
    assert_found(&[BatchOvertakesEarlierOne], checks::a_read_shows_no_write_before_its_commit, DirtyRead);
}

#[test]
fn an_unconfirmed_read_is_stale() {
    assert_found(&[ReadIsNotConfirmed], checks::a_deposed_leader_answers_no_read, StaleRead);
}

#[test]
fn a_request_that_runs_in_another_instance_doubles_a_write() {
    let check = checks::a_copy_of_a_request_does_not_run_in_the_next_instance;

    assert_found(&[RequestForAnotherInstanceRuns], check, DoubledWrite);
}

#[test]
fn a_copy_of_a_request_that_runs_doubles_a_write() {
    let check = checks::a_copy_of_a_request_does_not_run_in_the_same_instance;

    assert_found(&[CopyOfRequestRuns], check, DoubledWrite);
}

#[test]
fn a_request_that_is_sent_to_the_next_instance_doubles_a_write() {
    let check = checks::a_request_whose_reply_is_lost_in_a_failover_runs_once;

    assert_found(&[RequestIsSentToNextInstance], check, DoubledWrite);
}

#[test]
fn a_key_that_is_not_replicated_doubles_a_write() {
    let check = checks::a_key_that_was_answered_holds_across_a_failover;

    assert_found(&[KeysAreNotReplicated], check, DoubledWrite);
}

#[test]
fn a_begun_marker_that_is_not_replicated_doubles_a_write() {
    let check = checks::a_key_whose_handler_has_begun_holds_across_a_failover;

    assert_found(&[BegunMarkersAreNotReplicated], check, DoubledWrite);
}

#[test]
fn a_bootstrap_without_all_founders_loses_a_write() {
    let check = member_checks::an_empty_founder_that_hears_nobody_waits;

    assert_found(&[BootstrapIgnoresSilentFounders], check, LostWrite);
}

#[test]
fn founders_that_vote_without_an_entry_can_not_replace_the_first() {
    let check = member_checks::the_first_founder_may_be_lost_after_its_election;

    assert_found(&[FounderVotesWithoutFirstEntry], check, Outage);
}

#[test]
fn an_empty_disk_that_votes_loses_a_write() {
    let check = member_checks::an_empty_disk_elects_no_member_that_lacks_a_write;

    assert_found(&[EmptyDiskKeepsItsVote], check, LostWrite);
}

#[test]
fn a_change_that_counts_a_lost_disk_is_an_outage() {
    let check = member_checks::a_removal_does_not_rely_on_a_lost_disk;

    assert_found(&[ChangeCountsEarlierAnswer], check, Outage);
}

#[test]
fn a_vote_that_is_reported_early_leads_to_an_outage() {
    let check = member_checks::a_new_follower_allows_the_next_loss;

    assert_found(&[VoteIsReportedBeforeCommit], check, Outage);
}

#[test]
fn a_snapshot_with_a_later_header_misses_a_write() {
    let check = disk_checks::a_write_during_a_snapshot_reaches_its_receiver;

    assert_found(&[HeaderIsNewerThanSnapshot], check, SilentDifference);
}

#[test]
fn a_chunk_of_an_earlier_snapshot_brings_old_data() {
    let check = disk_checks::a_snapshot_takes_no_chunk_of_an_earlier_one;

    assert_found(&[ChunkOfAnotherTransferCounts], check, SilentDifference);
}

#[test]
fn an_old_disk_that_asks_nobody_loses_a_write() {
    let check = disk_checks::a_starting_member_waits_for_its_witness;

    assert_found(&[RestartTrustsDisk], check, LostWrite);
}

#[test]
fn an_old_disk_that_nobody_recognises_loses_a_write() {
    let check = disk_checks::a_disk_that_is_known_to_be_old_waits_for_ever;

    assert_found(&[MarksAreForgotten], check, LostWrite);
}

#[test]
fn an_old_disk_that_follows_a_deposed_leader_allows_a_stale_read() {
    let check = disk_checks::a_forgotten_vote_revives_no_deposed_leader;

    assert_found(&[RecoveryFollowsAnyLeader], check, StaleRead);
}

#[test]
fn an_acknowledgement_that_counts_after_its_senders_restart_loses_a_write() {
    let check = disk_checks::a_late_acknowledgement_of_an_old_disk_commits_nothing;

    assert_found(&[ForgottenAcknowledgementCounts], check, LostWrite);
}

#[test]
fn a_restarted_leader_that_takes_its_last_entry_for_unacknowledged_loses_a_write() {
    let check = disk_checks::a_restarted_witness_protects_its_whole_log;

    assert_found(&[RestartedLeaderDisownsEntries], check, LostWrite);
}

#[test]
fn a_batch_without_a_checksum_can_differ_in_silence() {
    let check = disk_checks::a_changed_batch_is_noticed;

    assert_found(&[SealIsNotChecked], check, SilentDifference);
}

#[test]
fn a_snapshot_that_replaces_another_history_destroys_the_last_copy() {
    let check = disk_checks::a_snapshot_replaces_no_other_history;

    assert_found(&[SnapshotReplacesAnyHistory], check, LostWrite);
}
