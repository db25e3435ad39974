//! Dropping a prefix of the stored log.

use std::collections::BTreeMap;

use maelstrom::{
    Context, Part, Result,
    engine::{Engine, EngineOptions},
    storage::Snapshot,
    testing::{TestNode, json},
};
use proptest::prelude::*;

#[derive(Debug, Default)]
struct Follower;

#[maelstrom::node]
impl Follower {
    #[rpc]
    fn install(&self, ctx: &Context<Self>, index: u64) -> Result<()> {
        ctx.storage().put("snapshot", &index)?;
        ctx.storage().drop_prefix(index);
        Ok(())
    }
}

struct Server {
    follower: Part<Follower>,
}

#[maelstrom::node(parts(follower: Follower))]
impl Server {
    #[init]
    fn new() -> Self {
        Server { follower: Part::new(()) }
    }
}

#[test]
fn a_part_drops_only_its_own_entries_in_one_batch_with_its_snapshot() {
    let mut node = TestNode::<Server>::new("n1", ["n1"]);
    node.storage().append("own").unwrap();
    node.writes();

    node.request(json!({"type": "install", "index": 7})).unwrap();
    assert_eq!(
        node.writes().to_string(),
        r#"[["part","follower",["put","snapshot",7]],["part","follower",["drop_prefix",7]]]"#
    );

    node.restart();
    assert_eq!(node.storage().part("follower").append("next").unwrap(), 7);
    assert_eq!(node.storage().entries::<String>(..).unwrap(), ["own"]);
}

#[test]
fn logs_that_differ_only_in_their_first_index_have_different_fingerprints() {
    let fingerprint = |part, first_index| {
        let engine = Engine::<Follower>::new((), EngineOptions::new(0).fingerprints(false));
        engine.storage().part(part).drop_prefix(first_index);
        engine.fingerprint(0).unwrap()
    };

    for part in ["", "raft"] {
        assert_eq!(fingerprint(part, 1), fingerprint(part, 1));
        assert_ne!(fingerprint(part, 1), fingerprint(part, 2));
    }
}

#[test]
fn indices_do_not_wrap_around() {
    let node = TestNode::<Follower>::new("n1", ["n1"]);
    let storage = node.storage();
    storage.drop_prefix(u64::MAX - 1);

    assert_eq!(storage.append(&1).unwrap(), u64::MAX - 1);
    assert!(storage.append(&2).unwrap_err().text().contains("no further index"));
    assert_eq!(storage.entries::<u64>(..).unwrap(), [1]);
}

#[derive(Clone, Debug)]
enum Step {
    Append(u8),
    Truncate(u64),
    DropPrefix(u64),
    Restart,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        6 => any::<u8>().prop_map(Step::Append),
        1 => (0..20_u64).prop_map(Step::Truncate),
        1 => (0..20_u64).prop_map(Step::DropPrefix),
        1 => Just(Step::Restart),
    ]
}

proptest! {
    #[test]
    fn the_log_is_a_map_from_stable_indices_to_entries(
        steps in prop::collection::vec(step(), 0..40),
        part in "(raft)?",
    ) {
        let mut node = TestNode::<Follower>::new("n1", ["n1"]);
        let mut model = BTreeMap::new();
        let mut first = 0;

        for step in steps {
            let storage = node.storage().part(&part);
            match step {
                Step::Append(entry) => {
                    let index = first + model.len() as u64;
                    prop_assert_eq!(storage.append(&entry).unwrap(), index);
                    model.insert(index, entry);
                }
                Step::Truncate(len) => {
                    storage.truncate(len);
                    model.retain(|index, _| *index < len);
                }
                Step::DropPrefix(index) => {
                    storage.drop_prefix(index);
                    model = model.split_off(&index);
                    first = first.max(index);
                }
                Step::Restart => node.restart(),
            }

            let storage = node.storage().part(&part);
            prop_assert_eq!(storage.first_index()..storage.log_len(), first..first + model.len() as u64);
            for index in 0..30 {
                let expected: Vec<u8> = model.range(index..index + 3).map(|(_, entry)| *entry).collect();
                prop_assert_eq!(storage.entries::<u8>(index..index + 3).unwrap(), expected);
                prop_assert_eq!(storage.entry(index).unwrap(), model.get(&index).copied());
            }
        }

        // In lock step the writes go to the host as text, and its snapshot comes back as text, unless it is empty.
        let mut disk = Snapshot::default();
        disk.apply(&node.writes().to_string().parse().unwrap());
        let mut restored = Snapshot::default();
        restored.apply(&disk.to_batch().to_string().parse().unwrap());

        prop_assert_eq!(disk.is_empty(), first == 0 && model.is_empty());
        prop_assert_eq!(disk.part(&part).first_index(), first);
        prop_assert_eq!(restored, disk);
    }
}
