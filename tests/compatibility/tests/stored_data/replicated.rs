//! The members in the samples `run/replicated-kv`.

use maelstrom_replicated::Replicated;
use serde_json::json;
use tempfile::TempDir;

use crate::{hosts::Hosts, samples, store::Store};

const MEMBERS: [&str; 3] = ["n0", "n1", "n2"];

/// Each release, with the keys and values in its sample.
const SAMPLES: [(&str, &[(i64, i64)]); 4] = [
    // The logs were shortened, and the files compacted.
    (
        "4a5c8abb",
        &[
            (1, 42),
            (2, 7),
            (-1_000_000_000_000_000_000, -1_000_000_000_000_000_222),
            (-1_000_000_000_000_000_001, -1_000_000_000_000_000_223),
            (-1_000_000_000_000_000_002, -1_000_000_000_000_000_224),
        ],
    ),
    // `n1` and `n2` have lost a disk and joined again.
    ("084aa5e1", &[(1, 42), (2, 2)]),
    ("cd1ec5b1", &[(1, 42)]),
    // The files end with unused space.
    ("4d3c36ea", &[(1, 42)]),
];

#[test]
fn any_majority_serves_all_values() {
    for (release, values) in SAMPLES {
        for majority in [["n0", "n1"], ["n1", "n2"], ["n2", "n0"]] {
            let folder = samples::copy(release, "run/replicated-kv");

            assert_serves(&mut start(&folder, majority), majority[0], values);
        }
    }
}

#[test]
fn a_member_catches_up_from_its_stored_log() {
    for (release, values) in SAMPLES {
        let folder = samples::copy(release, "run/replicated-kv");

        let reply = start(&folder, ["n0", "n1"]).call("n0", json!({"type": "write", "key": 3, "value": 9}));
        assert_eq!(reply, json!({"type": "write_ok"}), "{release}");

        let mut hosts = start(&folder, ["n1", "n2"]);
        assert_serves(&mut hosts, "n2", values);
        assert_serves(&mut hosts, "n2", &[(3, 9)]);
    }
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
