//! The files in `data/2f4e7614/preallocated`, of which two come from a crash while a start erased an incomplete line.

use super::data;
use crate::r4d3c36ea::preallocated::assert_archived_directory_opens_whole;

/// The 301st `put`, which was never acknowledged.
const REMOVED: &str = "ended with an incomplete write: removed 1569 bytes at byte 15182";

#[test]
fn a_kill_between_requests_loses_nothing() {
    assert_opens_whole("killed", None);
}

#[test]
fn a_kill_within_a_line_loses_only_that_line() {
    assert_opens_whole("killed-in-a-line", Some(REMOVED));
}

#[test]
fn a_loss_of_power_loses_only_the_torn_line() {
    assert_opens_whole("torn", Some(REMOVED));
}

#[test]
fn a_kill_of_the_next_start_loses_no_more() {
    assert_opens_whole("killed-in-a-start", Some(REMOVED));
}

#[test]
fn a_loss_of_power_during_the_next_start_loses_no_more() {
    assert_opens_whole("torn-in-a-start", Some(REMOVED));
}

fn assert_opens_whole(name: &str, notice: Option<&str>) {
    assert_archived_directory_opens_whole(&data("preallocated"), name, notice);
}
