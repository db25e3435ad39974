//! Tests that a search finds the stale read of `raft_stale_read.rs` without a script.

#[path = "../../examples/stale-read/cluster.rs"]
mod cluster;

use cluster::cluster;
use libraries::raft_kv::Reads;
use maelstrom_workbench::nemesis::MessageEvent;

#[test]
fn the_stale_read_is_found_and_shrunk_to_its_late_messages() {
    let shrunk = cluster(Reads::ReadIndex).find(600).shrink().expect("the search finds a failure");

    let events = MessageEvent::of(&shrunk.run.history);
    let late: Vec<&str> = events.iter().map(|event| &*event.fault.kind).collect();
    assert_eq!(late, ["raft/MsgReadIndex", "raft/MsgHeartbeatResponse"], "{shrunk}");
    assert!(shrunk.reduction.left.operations <= 8, "{shrunk}");
}

#[test]
fn reads_through_the_log_pass_the_same_search() {
    cluster(Reads::Log).find(120).assert_valid();
}
