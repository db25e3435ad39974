//! Tests that the cost of an operation does not depend on the amount of unrelated data.

use proptest::prelude::*;

use super::{Batch, FILE, FakeDirectory, Json, Record, Snapshot, Stored};
use crate::storage::chunks::Chunks;

/// The pattern for generated keys. Some keys repeat, some need escapes, and some sort next to the storage keys of typed maps.
const KEYS: &str = r#"[ab]|\$map/[!"\#]?a?|[\x00-\x22\\\x7fя]{0,3}"#;

fn any_record() -> impl Strategy<Value = Record> {
    let value = || any::<u16>().prop_map(|number| Json::of(&number).unwrap());
    let own = prop_oneof![
        3 => (KEYS, value()).prop_map(|(key, value)| Record::Put { key: key.into(), value }),
        1 => KEYS.prop_map(|key| Record::Remove { key: key.into() }),
        6 => value().prop_map(|entry| Record::Append { entry }),
        1 => (0..30_u64).prop_map(|len| Record::Truncate { len }),
        1 => (0..20_u64).prop_map(|first_index| Record::DropPrefix { first_index }),
    ];

    (own, prop::option::of("[p\"]")).prop_map(|(record, part)| match part {
        Some(name) => Record::Part { name: name.into(), record: Box::new(record) },
        None => record,
    })
}

proptest! {
    #[test]
    fn the_running_size_is_that_of_the_text(records in prop::collection::vec(any_record(), 0..100)) {
        let mut snapshot = Snapshot::default();

        for record in &records {
            snapshot.apply_record(record);

            let written: usize = snapshot.to_batch().records().iter().map(|record| format!("{record},").len()).sum();
            prop_assert_eq!(snapshot.size(), written);
        }
    }

    #[test]
    fn a_snapshot_does_not_show_how_it_was_made(records in prop::collection::vec(any_record(), 0..100)) {
        let mut snapshot = Snapshot::default();
        snapshot.apply(&Batch(records));

        let mut rebuilt = Snapshot::default();
        rebuilt.apply(&snapshot.to_batch());

        prop_assert_eq!(format!("{rebuilt:?}"), format!("{snapshot:?}"));
        prop_assert_eq!(rebuilt, snapshot);
    }

    #[test]
    fn chunks_on_demand_are_the_batches_of_their_snapshot(
        records in prop::collection::vec(any_record(), 0..100),
        bytes in 1..400_usize,
    ) {
        let mut snapshot = Snapshot::default();
        snapshot.apply(&Batch(records));
        let expected: Vec<Batch> = snapshot.batches_of(bytes).collect();

        let mut chunks = Chunks::new(snapshot, bytes);
        while chunks.find_next() {}

        prop_assert_eq!(chunks.count(), expected.len());
        for number in (0..=expected.len()).rev() {
            prop_assert_eq!(chunks.get(number), expected.get(number).cloned());
        }
    }

    #[test]
    fn keys_skip_exactly_the_places_of_typed_maps(keys in prop::collection::btree_set(KEYS, 0..20)) {
        let mut snapshot = Snapshot::default();
        for key in &keys {
            snapshot.apply_record(&Record::Put { key: key.as_str().into(), value: Json::of(&1).unwrap() });
        }

        let plain: Vec<_> = keys.iter().filter(|key| !key.starts_with("$map/\"")).collect();
        prop_assert_eq!(snapshot.keys().collect::<Vec<_>>(), plain);
    }
}

#[test]
fn draining_a_log_moves_fewer_entries_than_it_had() {
    const ENTRIES: u64 = 1_000;
    let mut snapshot = Snapshot::default();
    for index in 0..ENTRIES {
        snapshot.apply_record(&Record::Append { entry: Json::of(&index).unwrap() });
    }

    let mut moved = 0;
    for first_index in 1..ENTRIES {
        let address = snapshot.log()[1..].as_ptr();
        snapshot.apply_record(&Record::DropPrefix { first_index });

        assert_eq!(snapshot.log()[0].read::<u64>().unwrap(), first_index);
        if snapshot.log().as_ptr() != address {
            moved += ENTRIES - first_index;
        }
    }

    assert!(moved < ENTRIES, "{moved}");
}

#[test]
fn data_that_is_mostly_syntax_causes_no_rewrites() {
    let drained_queue = |number| format!(r#"["part","queue/{number}",["drop_prefix",1]]"#);
    let escaped_key = |number| format!(r#"["put","{number}{}",1]"#, r"\u0000".repeat(100));

    for records in [(0..3_000).map(drained_queue).collect::<Vec<_>>(), (0..200).map(escaped_key).collect()] {
        let directory = FakeDirectory::default();
        let mut stored = Stored::open(&directory).unwrap();
        stored.store(&format!("[{}]", records.join(","))).unwrap();
        directory.take_operations();

        stored.store(r#"[["append",1],["drop_prefix",1]]"#).unwrap();

        assert!(directory.bytes(FILE).unwrap().len() > 64 << 10);
        assert!(!directory.take_operations().contains(&"rename"));
    }
}
