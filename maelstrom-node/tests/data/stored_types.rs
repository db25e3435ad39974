//! Typed maps whose types have changed, or don't suit them.

use maelstrom::{
    Result,
    storage::{Snapshot, Storage},
};
use serde::{Deserialize, Serialize};

use super::{Idle, start};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Old {
    id: u8,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct New {
    id: u8,
    #[serde(default)]
    shard: u8,
}

#[track_caller]
fn assert_fails<T>(result: Result<T>, expected: &str) {
    let error = result.err().expect("it fails");
    assert!(error.text().contains(expected), "{error}");
}

fn store_two_shards(storage: Storage<'_>) -> Result<()> {
    (0..2).try_for_each(|shard| storage.map::<New, u8>("a").put(&New { id: 1, shard }, &shard))
}

#[test]
fn a_key_that_has_gained_a_field_finds_its_entry() -> Result<()> {
    let node = start::<Idle>();
    let (old, new) = (node.storage().map::<Old, u8>("a"), node.storage().map::<New, u8>("a"));
    let key = New { id: 1, shard: 0 };

    old.put(&Old { id: 1 }, &1)?;
    assert_eq!(new.get(&key)?, Some(1));

    new.put(&key, &2)?;
    assert_eq!((old.get(&Old { id: 1 })?, old.len()?), (Some(2), 1));

    assert!(new.remove(&key)?);
    assert!(old.is_empty()?);
    Ok(())
}

#[test]
fn keys_that_have_become_equal_are_an_error() -> Result<()> {
    let mut node = start::<Idle>();
    let expected = r#"at the key {"id":1,"shard":1}: the key: JSON error: it is equal to the stored key {"id":1,"shard":0}"#;
    store_two_shards(node.storage())?;

    let mut disk = Snapshot::default();
    disk.apply(&node.writes());

    assert_fails(node.storage().map::<Old, u8>("a").get(&Old { id: 1 }), expected);
    assert_fails(disk.map::<Old, u8>("a"), expected);
    Ok(())
}

#[test]
fn keys_of_another_type_end_a_range_with_an_error() -> Result<()> {
    let node = start::<Idle>();
    store_two_shards(node.storage())?;

    let mut range = node.storage().map::<String, u8>("a").range(..);

    let expected =
        r#"reading "a" from the storage, at the key {"id":1,"shard":0}: the key: JSON error: invalid type"#;
    assert_fails(range.next().unwrap(), expected);
    assert!(range.next().is_none());
    Ok(())
}

#[test]
fn a_value_of_another_type_is_an_error_of_its_entry() -> Result<()> {
    let node = start::<Idle>();
    node.storage().map::<u8, &str>("a").put(&1, &"one")?;

    let map = node.storage().map::<u8, u8>("a");
    map.put(&2, &2)?;
    let mut range = map.range(..);

    assert_fails(
        range.next().unwrap(),
        r#"reading "a" from the storage, at the key 1: JSON error: invalid type"#,
    );
    assert_eq!(range.next().transpose()?, Some((2, 2)));
    Ok(())
}

#[test]
fn a_key_that_would_be_read_as_another_is_not_written() {
    #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    struct Lossy {
        id: u8,
        #[serde(skip)]
        shard: u8,
    }

    let mut node = start::<Idle>();
    let storage = node.storage();

    let lossy = storage.map::<Lossy, u8>("a").put(&Lossy { id: 1, shard: 1 }, &0);
    assert_fails(
        lossy,
        r#"storing an entry of "a": the key is written as {"id":1}, which is read as another"#,
    );
    assert_fails(
        storage.map::<Option<()>, u8>("b").put(&Some(()), &0),
        "the key: JSON error: JSON cannot tell",
    );

    assert!(node.writes().is_empty());
}
