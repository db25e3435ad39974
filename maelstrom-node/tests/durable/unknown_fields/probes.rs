//! The check for unknown fields on moved values, long strings, and types whose serde attributes are hard to probe.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::driver_api::steps::{Defaults, Schema, round_trip};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{Job, replace};

macro_rules! types {
    ($($item:item)*) => { $(#[derive(Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)] $item)* };
}

types! {
    struct Task { id: u64, tries: u8 }
    #[serde(default)]
    struct Board { pending: Vec<Task>, queued: BTreeSet<Task>, current: Option<Task>, done: Vec<Task>, ids: Vec<Job> }
    enum Phase { #[default] Idle, Pending(Task), Running(Task), Done(Job) }
}

#[test]
fn a_value_that_is_changed_and_moved_is_not_removed() {
    let task = |id: u64, tries: u8| json!({"id": id, "tries": tries});
    let marked = json!({"id": 1, "tries": 0, "limit": 7});

    let stored = json!({"pending": [task(2, 0), marked], "current": task(3, 0), "done": [task(4, 0)]});
    for (pending, current, done, is_refused) in [
        (vec![task(2, 0)], task(3, 0), vec![task(4, 0), task(1, 1)], true),
        (vec![task(2, 0)], task(3, 0), vec![task(1, 1)], true),
        (vec![task(2, 0)], task(1, 1), vec![task(4, 0)], true),
        (vec![task(2, 0)], task(3, 0), vec![task(4, 0)], false),
        (vec![task(2, 0)], task(3, 1), vec![task(4, 1)], false),
        (vec![], task(3, 0), vec![task(4, 0), task(2, 0)], false),
    ] {
        let new = json!({"pending": pending, "current": current, "done": done, "ids": [{"id": 1}]});
        let expected = is_refused.then_some("value.pending[].limit");
        assert_eq!(replace::<Value, Board>(&stored, &new).as_deref(), expected, "{new}");
    }

    // The set writes its elements in another order.
    let stored = json!({"queued": [task(2, 0), marked]});
    let drained = json!({"done": [task(1, 1), task(2, 1)]});
    assert_eq!(replace::<Value, Board>(&stored, &drained).unwrap(), "value.queued[].limit");
    assert_eq!(replace::<Value, Board>(&stored, &json!({})), None);

    let stored = json!({"Pending": marked});
    assert_eq!(replace::<Value, Phase>(&stored, &json!({"Running": task(1, 1)})).unwrap(), "value.Pending.limit");
    assert_eq!(replace::<Value, Phase>(&stored, &json!({"Done": {"id": 1}})), None);
}
