//! Whether a conversion is refused for an unstored value depends neither on the size of the data, nor on the node's tasks.

use std::num::NonZeroUsize;

use maelstrom::storage::Snapshot;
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
fn convert(disk: &Snapshot, slice: usize) -> (serde_json::Value, Snapshot) {
    let mut machine = Machine::new::<New>(disk, NonZeroUsize::new(slice));

    loop {
        if let Some(reply) = machine.flush().pop() {
            return (reply, machine.disk);
        }
        assert!(machine.tick());
    }
}

fn each_start(ways: &[Way], check: impl Fn(&Snapshot, serde_json::Value, Snapshot, String)) {
    for count in [0, 1, 2, 3, 10] {
        let disk = old_disk(count);

        for way in ways {
            for slice in [0, 1, 2, 5] {
                WAY.set(Some(*way));

                with_and_without_task(|| {
                    let (reply, after) = convert(&disk, slice);
                    check(&disk, reply, after, format!("{way:?}, {count} entries, slices of {slice}"));
                });
            }
        }
    }
}

#[test]
fn a_conversion_that_leaves_a_value_unstored_is_refused() {
    each_start(&REFUSED, |before, reply, after, case| {
        let text = reply["text"].as_str().unwrap_or_default();

        assert!(text.contains("a durable value is not stored"), "{case}: {reply}");
        assert_eq!(after, *before, "{case}");
    });
}

#[test]
fn a_conversion_that_stores_or_drops_all_values_is_accepted() {
    each_start(&ACCEPTED, |before, reply, after, case| {
        assert_eq!(reply["type"], "init_ok", "{case}: {reply}");
        assert_eq!(after, convert(before, 0).1, "{case}");
    });
}
