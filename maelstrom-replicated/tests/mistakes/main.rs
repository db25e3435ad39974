//! Each rule of replication is needed: a copy of the crate that breaks it shows clients a symptom of its own.

#![allow(clippy::unwrap_used)]

// So the rig runs the copy.
extern crate self as maelstrom_replicated;

mod checks;
mod copy;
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
    }

    copy::plant(mistakes);
    assert_eq!(check(), Err(symptom));
}

#[test]
fn a_deposed_leader_that_keeps_its_instance_can_not_serve_again() {
    assert_found(&[DeposedLeaderKeepsInstance], checks::a_leader_that_is_elected_again_serves, Outage);
}

/// Either rule alone protects the data: an instance that was dropped has no batches, and those of one that was kept don't count.
#[test]
fn a_batch_of_a_kept_instance_that_counts_loses_a_write() {
    let check = checks::a_request_from_an_earlier_reign_overwrites_nothing;

    assert_found(&[DeposedLeaderKeepsInstance, MisfitBatchCounts], check, LostWrite);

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
