//! The members in `data/084aa5e1/run/replicated-kv`, of which `n1` and `n2` have lost a disk and joined again.

use maelstrom_replicated::Replicated;
use serde_json::json;
use tempfile::TempDir;

use super::{files::copy_of, store::Store};
use crate::r4a5c8abb::hosts::Hosts;

const MEMBERS: [&str; 3] = ["n0", "n1", "n2"];

const VALUES: [(i64, i64); 2] = [(1, 42), (2, 2)];

#[test]
fn any_majority_serves_all_values() {
    for majority in [["n0", "n1"], ["n1", "n2"], ["n2", "n0"]] {
        let folder = copy_of("run/replicated-kv");

        assert_serves(&mut start(&folder, majority), majority[0], &VALUES);
    }
}

#[test]
fn a_member_catches_up_from_its_stored_log() {
    let folder = copy_of("run/replicated-kv");

    let reply = start(&folder, ["n0", "n1"]).call("n0", json!({"type": "write", "key": 3, "value": 9}));
    assert_eq!(reply, json!({"type": "write_ok"}));

    let mut hosts = start(&folder, ["n1", "n2"]);
    assert_serves(&mut hosts, "n2", &VALUES);
    assert_serves(&mut hosts, "n2", &[(3, 9)]);
}

fn start(folder: &TempDir, members: [&str; 2]) -> Hosts<Replicated<Store>> {
    Hosts::start(&MEMBERS, members.map(|member| (member, folder.path().join(member))))
}

fn assert_serves(hosts: &mut Hosts<Replicated<Store>>, member: &str, values: &[(i64, i64)]) {
    for (key, value) in values {
        let reply = hosts.call(member, json!({"type": "read", "key": key}));
        assert_eq!(reply, json!({"type": "read_ok", "value": value}), "{key} at {member}");
    }
}
