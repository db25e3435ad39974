//! Tests that a start which leaves a value outside its durable field is refused regardless of data size, tasks and versions.

use std::num::NonZeroUsize;

use maelstrom::{Node, storage::Snapshot};
use serde_json::json;

use super::{
    super::task::with_and_without_task,
    ways::{ACCEPTED, New, Old, REFUSED, WAY, Way},
};
use crate::support::Machine;

fn old_disk(count: u8) -> Snapshot {
    WAY.set(None);
    let mut machine = Machine::started::<Old>(&Snapshot::default());

    machine.receive(json!({"type": "fill", "count": count}));
    machine.flush();
    machine.disk
}

/// Returns the reply to `init`, and the disk after it.
fn start<N: Node<Config = ()>>(disk: &Snapshot, slice: usize) -> (serde_json::Value, Snapshot) {
    let mut machine = Machine::new::<N>(disk, NonZeroUsize::new(slice));

    loop {
        if let Some(reply) = machine.flush().pop() {
            return (reply, machine.disk);
        }
        assert!(machine.tick());
    }
}

/// `check` gets the disk before a start, its reply, and the disks after that start and after one without slices.
fn each_start(ways: &[Way], check: impl Fn(&Snapshot, serde_json::Value, [Snapshot; 2], String)) {
    for count in [0, 1, 2, 3, 10] {
        let disk = old_disk(count);

        for way in ways {
            for slice in [0, 1, 2, 5] {
                WAY.set(Some(*way));

                with_and_without_task(|| {
                    for (version, start) in [start::<Old>, start::<New>].into_iter().enumerate() {
                        let (reply, after) = start(&disk, slice);
                        let case = format!("{way:?}, version {version}, {count} entries, slices of {slice}");

                        check(&disk, reply, [after, start(&disk, 0).1], case);
                    }
                });
            }
        }
    }
}

#[test]
fn a_start_that_leaves_a_value_unstored_is_refused() {
    each_start(&REFUSED, |before, reply, [after, _], case| {
        let text = reply["text"].as_str().unwrap_or_default();

        assert!(text.contains("a durable value is not stored"), "{case}: {reply}");
        assert_eq!(after, *before, "{case}");
    });
}

#[test]
fn a_start_that_stores_or_drops_all_values_is_accepted() {
    each_start(&ACCEPTED, |_, reply, [after, without_slices], case| {
        assert_eq!(reply["type"], "init_ok", "{case}: {reply}");
        assert_eq!(after, without_slices, "{case}");
    });
}
