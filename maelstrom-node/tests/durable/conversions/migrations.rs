//! Tests that in any order of upgrades and rollbacks, a version serves the data of its fields or refuses to start.

use maelstrom::{Context, Durable, DurableMap, Part, Result, storage::Snapshot};
use serde_json::json;

use super::super::task::{spawn_if_wanted, with_and_without_task};
use crate::support::{Machine, disk, refusal};

#[derive(Default)]
struct Old {
    stock: DurableMap<u64, u64>,
}

node! {
    #[node(durable(stock))]
    impl Old {
        #[loaded]
        fn claim(ctx: &Context<Self>) -> Result<()> {
            claim_all(ctx)
        }

        #[rpc(reply(count))]
        fn put(&mut self, id: Option<u64>) -> usize {
            self.stock.extend(id.map(|id| (id, 1)));
            self.stock.len()
        }
    }
}

/// Reads the data of all versions, so that each may start after any other.
fn claim_all<N: maelstrom::Node>(ctx: &Context<N>) -> Result<()> {
    for storage in ["", "shop"].map(|part| ctx.storage().part(part)) {
        storage.get::<u64>("visits")?;
        storage.map::<u64, u64>("stock").len()?;
        storage.map::<String, u64>("items").len()?;
    }
    Ok(())
}

fn take_stock<N: maelstrom::Node>(ctx: &Context<N>) -> Result<Vec<(String, u64)>> {
    let old = ctx.storage().part("").map::<u64, u64>("stock");
    let entries: Vec<_> = old.range(..).collect::<Result<_>>()?;

    entries.into_iter().map(|(id, count)| old.remove(&id).map(|_| (id.to_string(), count))).collect()
}

#[derive(Default)]
struct New<const IN_INIT: bool> {
    items: DurableMap<String, u64>,
}

node! {
    #[node(durable(items))]
    impl<const IN_INIT: bool> New<IN_INIT> {
        #[init]
        fn start(ctx: &Context<Self>) -> Result<Self> {
            Ok(if IN_INIT { Self { items: take_stock(ctx)?.into_iter().collect() } } else { Self::default() })
        }

        #[loaded]
        fn convert(&mut self, ctx: &Context<Self>) -> Result<()> {
            spawn_if_wanted(ctx);
            claim_all(ctx)?;
            self.items.extend(take_stock(ctx)?);
            Ok(())
        }

        #[rpc(reply(count))]
        fn put(&mut self, id: Option<u64>) -> usize {
            self.items.extend(id.map(|id| (id.to_string(), 1)));
            self.items.len()
        }
    }
}

#[derive(Default)]
struct InPart {
    shop: Part<New<false>>,
}

node! {
    #[node(parts(shop: New<false>))]
    impl InPart {}
}

/// A version that leaves all data of the other versions alone.
#[derive(Default)]
struct Other {
    visits: Durable<u64>,
}

node! {
    #[node(durable(visits))]
    impl Other {
        #[loaded]
        fn claim(ctx: &Context<Self>) -> Result<()> {
            claim_all(ctx)
        }

        #[rpc]
        fn ping() {}
    }
}

/// Starts a version, and lets it add an entry. Returns how many it has then, unless it refuses to start.
fn run<N: maelstrom::Node<Config = ()>>(disk: &mut Snapshot, id: Option<u32>) -> Option<u64> {
    let mut machine = Machine::new::<N>(disk, None);
    machine.receive(json!({"type": "put", "id": id}));

    let count = machine.flush().get(1).map(|reply| reply["count"].as_u64().unwrap());
    assert!(count.is_some() || machine.disk == *disk, "a refusal has changed the data");
    *disk = machine.disk;
    count
}

/// Tries every history of five starts. Each is the old or the new version, with or without a write, or [`Other`].
fn check_histories<N: maelstrom::Node<Config = ()>>(converts_only_once: bool) {
    for history in 0..5_u32.pow(5) {
        let mut disk = Snapshot::default();
        let (mut in_old, mut in_new) = (0, 0);
        let (mut is_moved, mut has_new_run) = (false, false);

        for start in 0..5 {
            let choice = history / 5_u32.pow(start) % 5;
            let id = (choice % 2 == 1).then_some(start);

            match choice {
                0 | 1 if is_moved => assert_eq!(run::<Old>(&mut disk, id), None, "{history}"),
                0 | 1 => {
                    in_old += u64::from(id.is_some());
                    assert_eq!(run::<Old>(&mut disk, id), Some(in_old), "{history}");
                }
                2 | 3 if converts_only_once && has_new_run && in_old > 0 => {
                    assert_eq!(run::<N>(&mut disk, id), None, "{history}");
                }
                2 | 3 => {
                    is_moved |= in_old > 0;
                    has_new_run = true;
                    in_new += std::mem::take(&mut in_old) + u64::from(id.is_some());
                    assert_eq!(run::<N>(&mut disk, id), Some(in_new), "{history}");
                }
                _ => disk = Machine::started::<Other>(&disk).disk,
            }
        }
    }
}

#[test]
fn a_conversion_in_loaded_loses_nothing() {
    with_and_without_task(|| {
        check_histories::<New<false>>(false);
    });
}

#[test]
fn a_conversion_in_init_is_refused_if_its_result_would_be_dropped() {
    with_and_without_task(|| {
        check_histories::<New<true>>(true);
    });
}

#[test]
fn a_move_into_a_part_loses_nothing() {
    with_and_without_task(|| {
        check_histories::<InPart>(false);
    });
}

#[test]
fn a_moved_field_is_marked_and_named_in_the_refusal() {
    with_and_without_task(|| {
        let old = disk(r#"[["put","$map/\"stock\"/1",1],["part","$durable",["put","",["stock"]]]]"#);
        let new = Machine::started::<New<false>>(&old);
        assert!(new.output.logs.is_empty(), "{:?}", new.output.logs);

        assert_eq!(
            new.disk.part("$durable").get("").unwrap().as_str(),
            r#"{"fields":["items","stock"],"moved_maps":["stock"],"moved_values":[]}"#
        );
        assert!(
            refusal::<Old>(&new.disk)
                .starts_with("loading the durable field `stock`: another version has moved")
        );

        let restarted = Machine::started::<New<false>>(&new.disk);
        assert!(restarted.output.writes.is_empty() && restarted.output.logs.is_empty());
    });
}

/// A version that deletes the value of [`Other`].
#[derive(Default)]
struct Tidy {
    stock: DurableMap<u64, u64>,
}

node! {
    #[node(durable(stock))]
    impl Tidy {
        #[init]
        fn new(ctx: &Context<Self>) -> Self {
            spawn_if_wanted(ctx);
            ctx.storage().remove("visits");
            Self::default()
        }

        #[rpc]
        fn ping() {}
    }
}

#[test]
fn a_deleted_value_keeps_out_only_the_versions_that_have_it() {
    with_and_without_task(|| {
        let mut disk = Machine::started::<Other>(&Snapshot::default()).disk;
        run::<Old>(&mut disk, Some(1));
        let mut disk = Machine::started::<Tidy>(&disk).disk;

        assert!(refusal::<Other>(&disk).contains("`visits`: another version has moved"));
        assert_eq!(run::<Old>(&mut disk, None), Some(1));
    });
}
