//! Tests of what happens to stored data when the layout of parts changes.

use std::time::Duration;

use maelstrom::{
    Context, Node, Part, Result,
    engine::{Engine, EngineOptions, Output},
    storage::{Snapshot, Storage},
};
use proptest::prelude::*;
use serde_json::{Value, json};

/// All nodes here use the same key.
fn next(storage: Storage<'_>) -> Result<u64> {
    let id = storage.get("last")?.unwrap_or(0) + 1;
    storage.put("last", &id)?;
    Ok(id)
}

#[derive(Default)]
struct Ids;

#[maelstrom::node]
impl Ids {
    #[rpc(reply(id))]
    fn draw(ctx: &Context<Self>) -> Result<u64> {
        next(ctx.storage())
    }
}

macro_rules! owner {
    ($name:ident, $list:ident($field:ident), $request:ident) => {
        struct $name<S: Node> {
            $field: Part<S>,
        }

        #[maelstrom::node($list($field: S))]
        impl<S: Node<Config = ()>> $name<S> {
            #[init]
            fn new() -> Self {
                Self { $field: Part::default() }
            }

            #[rpc(reply(id))]
            fn $request(ctx: &Context<Self>) -> Result<u64> {
                next(ctx.storage())
            }
        }
    };
}

owner!(Server, parts(ids), serve);
owner!(Wrapper, parts(wrapped), wrap);
owner!(Inner, extends(server), inner);
owner!(Outer, extends(base), outer);

struct Migrated;

#[maelstrom::node]
impl Migrated {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        ctx.storage().put("last", &ctx.storage().part("ids").get::<u64>("last")?)?;
        Ok(Self)
    }

    #[rpc]
    fn ping() {}
}

struct Life {
    id: Option<u64>,
    log: String,
}

/// Starts a node on the disk, and sends it one request.
fn live<N: Node<Config = ()>>(disk: &mut Snapshot, kind: &str) -> Life {
    let mut engine = Engine::<N>::new((), EngineOptions::new(0).stored(disk.clone()));
    for kind in ["init", kind] {
        let body = json!({"type": kind, "msg_id": 1, "node_id": "n0", "node_ids": ["n0"]});
        engine.receive_str(Duration::ZERO, &json!({"src": "c0", "dest": "n0", "body": body}).to_string());
    }

    let mut output = Output::default();
    engine.take_output(&mut output);
    disk.apply(&output.writes);

    let reply: Value =
        serde_json::from_str(output.messages().last().expect("it replies").1).expect("it is JSON");
    let mut log: String = output.logs.iter().map(|line| &*line.text).collect();

    log.extend(engine.outcome().and_then(|outcome| outcome.as_ref().err()).map(maelstrom::Error::text));
    Life { id: reply["body"]["id"].as_u64(), log }
}

fn log_after<Old: Node<Config = ()>, New: Node<Config = ()>>(kind: &str) -> String {
    let mut disk = Snapshot::default();
    assert_eq!(live::<Old>(&mut disk, kind).log, "");

    live::<New>(&mut disk, kind).log
}

proptest! {
    #[test]
    fn each_layer_keeps_its_own_data_as_extensions_come_and_go(steps in prop::collection::vec((0..3_usize, 0..4_usize), 1..12)) {
        let versions = [live::<Server<Ids>>, live::<Inner<Server<Ids>>>, live::<Outer<Inner<Server<Ids>>>>];
        let (mut disk, mut counts) = (Snapshot::default(), [0; 4]);

        for (version, layer) in steps {
            let layers = version + 2;
            let layer = layer % layers;
            let life = versions[version](&mut disk, ["draw", "serve", "inner", "outer"][layer]);

            counts[layer] += 1;
            prop_assert_eq!(life.id, Some(counts[layer]));
            prop_assert_eq!(life.log.contains("has no owner"), counts[layers..].iter().any(|count| *count > 0));
        }
    }
}

#[test]
fn a_part_can_be_extended_within_its_owner() {
    let mut disk = Snapshot::default();
    live::<Server<Ids>>(&mut disk, "draw");

    let life = live::<Server<Inner<Ids>>>(&mut disk, "draw");
    assert_eq!((life.id, &*life.log), (Some(2), ""));
}

#[test]
fn the_data_of_a_moved_or_renamed_part_refuses_the_start() {
    for log in [
        log_after::<Server<Ids>, Wrapper<Server<Ids>>>("draw"),
        log_after::<Server<Ids>, Wrapper<Ids>>("draw"),
    ] {
        assert!(
            log.contains("this program abandons the stored data of the part `ids`, and begins the part"),
            "{log}"
        );
    }
}

#[test]
fn the_data_of_a_removed_part_is_named() {
    let log = log_after::<Server<Ids>, Ids>("draw");
    assert!(log.starts_with("stored data has no owner") && log.contains("under `ids`"), "{log}");
}

#[test]
fn the_data_of_a_node_that_has_become_a_part_is_named() {
    for log in
        [log_after::<Ids, Wrapper<Ids>>("draw"), log_after::<Server<Ids>, Server<Wrapper<Ids>>>("draw")]
    {
        assert!(log.contains("If `Ids` wrote that data, list it in `extends(…)`"), "{log}");
    }
}

#[test]
fn data_that_init_reads_is_not_named() {
    assert_eq!(log_after::<Server<Ids>, Migrated>("draw"), "");
}

#[test]
fn the_stored_names_are_stable() {
    let mut disk = Snapshot::default();
    live::<Inner<Ids>>(&mut disk, "inner");

    assert!(disk.part("around-server").get("last").is_some());
}
