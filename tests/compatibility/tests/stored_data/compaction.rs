//! The samples `compaction`: directories that were saved during and after a compaction.

use std::{collections::BTreeMap, path::Path};

use serde_json::{Value, json};

use crate::{durable::Till, hosts::Hosts, samples};

/// The release whose sample has checkpoints, from which a restart continues.
const WITH_CHECKPOINTS: &str = "d564fcce";

/// The numbers of the last `put` in each directory of that sample.
const STOPPED: i64 = 160;
const FINISHED: i64 = 163;

/// One directory has an unfinished copy beside its file. In the other, a batch follows the copied data before the seal.
#[test]
fn a_compaction_without_checkpoints_has_kept_all_data() {
    let folder = samples::unpack("79932753", "compaction");

    let item = |index: usize| {
        let value = 1_000_000_000_000_004_i64 + i64::from(index < 3);
        json!([[format!("i{index:02}"), 1], vec![value; 1200]])
    };
    let expected = json!([42, (0..40).map(item).collect::<Vec<_>>(), 1]);

    // The second start finds whatever the first has rewritten.
    for name in ["killed", "killed", "finished", "finished"] {
        assert!(read(&folder.path().join(name)) == expected, "{name}");
    }
}

#[test]
fn a_compaction_with_checkpoints_has_kept_all_data() {
    let folder = samples::unpack(WITH_CHECKPOINTS, "compaction");

    // The second start finds whatever the first has rewritten.
    for (name, last) in [("stopped", STOPPED), ("finished", FINISHED)].repeat(2) {
        assert!(read(&folder.path().join(name)) == state_after(last), "{name}");
    }
}

#[test]
fn short_runs_finish_the_stopped_compaction() {
    let folder = samples::unpack(WITH_CHECKPOINTS, "compaction");
    let directory = folder.path().join("stopped");
    let length = || directory.join("storage.wal").metadata().unwrap().len();

    let (first_length, mut last) = (length(), STOPPED);
    while length() >= first_length {
        last += 1;
        assert!(last < STOPPED + 100, "the file is not compacted");

        let (item, values) = put(last);
        let reply = start(&directory).call("n0", json!({"type": "put", "item": item, "values": values}));
        assert_eq!(reply["type"], "put_ok");
    }

    assert_eq!(read(&directory), state_after(last));
}

fn start(directory: &Path) -> Hosts<Till> {
    Hosts::start(&["n0"], [("n0", directory.to_owned())])
}

fn read(directory: &Path) -> Value {
    start(directory).call("n0", json!({"type": "read"}))["state"].take()
}

/// Returns the arguments of the `put` with this number.
fn put(number: i64) -> (String, Vec<i64>) {
    (format!("item {}", number % 40), vec![1_000_000_000_000_000 + number; 1200])
}

fn state_after(last: i64) -> Value {
    let items: BTreeMap<_, _> = (last - 39..=last).map(put).collect();
    let items: Vec<_> = items.into_iter().map(|(item, values)| json!([[item, 1], values])).collect();

    json!([42, items, 1])
}
