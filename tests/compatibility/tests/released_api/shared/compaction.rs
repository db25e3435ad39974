//! The directories in a release's `data/COMMIT/compaction`, which were saved during and after a compaction that a restart continues.
//!
//! Each release with such data includes this file as a module.

use std::{collections::BTreeMap, path::Path, process::Command};

use serde_json::{Value, json};
use tempfile::TempDir;

use super::{FINISHED, STOPPED, durable::Till, files::data};
use crate::r4a5c8abb::hosts::Hosts;

#[test]
fn both_directories_have_all_data() {
    let folder = unpacked();

    // The second start finds whatever the first has rewritten.
    for (name, last) in [("stopped", STOPPED), ("finished", FINISHED)].repeat(2) {
        assert!(read(&folder.path().join(name)) == state_after(last), "{name}");
    }
}

#[test]
fn short_runs_finish_the_stopped_compaction() {
    let folder = unpacked();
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

    assert!(read(&directory) == state_after(last));
}

fn unpacked() -> TempDir {
    let folder = TempDir::new().unwrap();
    let mut tar = Command::new("tar");

    tar.arg("-xzf").arg(data("compaction/data.tar.gz")).arg("-C").arg(folder.path());
    assert!(tar.status().unwrap().success());
    folder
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
