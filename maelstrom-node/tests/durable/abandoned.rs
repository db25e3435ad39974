//! Tests that a start that abandons stored data and begins something new is refused. A rollback is not.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{
    Context, Durable, DurableMap, Gossip, Node, Part, Result,
    storage::{Snapshot, Storage},
};
use serde_json::json;

use crate::support::{Machine, disk, refusal};

/// A node whose handler changes the first of its fields.
macro_rules! program {
    ($name:ident { $first:ident: $type:ty $(, $field:ident: $other:ty)* }, $change:ident, $($option:tt)*) => {
        #[derive(Default)]
        #[allow(dead_code, reason = "only the annotation uses the other fields")]
        struct $name {
            $first: $type,
            $($field: $other,)*
        }

        #[maelstrom::node(not_atomic, $($option)*)]
        impl $name {
            #[rpc]
            fn change(&mut self) {
                self.$first.$change(7);
            }
        }
    };
}

type Set = Durable<BTreeSet<u8>>;
type Shared = Gossip<BTreeSet<u8>>;

program!(A { a: Set }, insert, durable(a));
program!(B { b: Set }, insert, durable(b));
program!(Both { b: Set, a: Set }, insert, durable(a, b));
program!(LaterA { a: Set }, insert, version = 1, durable(a));
program!(Dropping { a: Set }, insert, version = 1, convert(1 = drop_b), durable(a));
program!(SharedA { a: Shared }, insert, gossip(a(durable)));
program!(SharedB { b: Shared }, insert, gossip(b(durable)));
program!(SharedBoth { b: Shared, a: Shared }, insert, gossip(a(durable), b(durable)));
program!(SharedRenamed { b: Shared }, insert, gossip(b(durable, rename = "a")));

#[expect(clippy::unnecessary_wraps, reason = "a conversion has this signature")]
fn drop_b(storage: Storage<'_>) -> Result<()> {
    storage.remove("b");
    Ok(())
}

#[derive(Default)]
struct Left {
    left: Part<A>,
}

#[maelstrom::node(parts(left: A))]
impl Left {}

#[derive(Default)]
struct Right {
    right: Part<A>,
}

#[maelstrom::node(parts(right: A))]
impl Right {}

/// Starts a program on a disk, and lets it make its change.
fn changed<N: Node<Config = ()>>(disk: &Snapshot) -> Snapshot {
    let mut machine = Machine::started::<N>(disk);

    machine.receive(json!({"type": "change"}));
    assert_eq!(machine.flush()[0]["type"], "change_ok");
    machine.disk
}

fn data_of<N: Node<Config = ()>>() -> Snapshot {
    changed::<N>(&Snapshot::default())
}

#[test]
fn each_kind_of_forgotten_rename_is_named() {
    for (text, abandoned, begun) in [
        (refusal::<B>(&data_of::<A>()), "the field `a`", "the field `b`"),
        (refusal::<LaterA>(&data_of::<Both>()), "the field `b`", "version 1"),
        (
            refusal::<Right>(&data_of::<Left>()),
            "the field `a` in the part `left`",
            "the field `a` in the part `right`",
        ),
        (refusal::<Left>(&data_of::<A>()), "the field `a`", "the field `a` in the part `left`"),
        (refusal::<SharedB>(&data_of::<SharedA>()), "the part `a`", "the part `b`"),
        (refusal::<SharedA>(&data_of::<A>()), "the field `a`", "the part `a`"),
        (refusal::<A>(&data_of::<SharedA>()), "the part `a`", "the field `a`"),
    ] {
        let beginning = format!("this program abandons the stored data of {abandoned}, and begins {begun}. ");
        assert!(text.starts_with(&beginning) && text.contains("rename"), "{text}");
    }
}

#[test]
fn a_rollback_starts_and_keeps_the_newer_field() {
    let rolled_back = changed::<A>(&changed::<Both>(&data_of::<A>()));
    assert_eq!(*Machine::started::<Both>(&rolled_back).node::<Both>().b, [7].into());

    // The older field has never had data.
    let unchanged = Machine::started::<SharedA>(&Snapshot::default()).disk;
    assert!(unchanged.is_empty());

    let rolled_back = changed::<SharedA>(&changed::<SharedBoth>(&unchanged));
    assert_eq!(*Machine::started::<SharedBoth>(&rolled_back).node::<SharedBoth>().b, [7].into());
}

#[test]
fn each_remedy_lets_the_program_start() {
    assert_eq!(changed::<Dropping>(&data_of::<Both>()).get("b"), None);

    let renamed = Machine::started::<SharedRenamed>(&data_of::<SharedA>());
    assert_eq!(*renamed.node::<SharedRenamed>().b, [7].into());
}

/// Sends a message before its start has ended.
struct Caller;

#[maelstrom::node]
impl Caller {
    #[init]
    async fn new(ctx: &Context<Self>) -> Self {
        ctx.send("n2", &json!({"type": "hello"}));
        ctx.sleep(Duration::from_secs(10)).await;
        Self
    }

    #[rpc]
    fn ping(&mut self) {}
}

program!(SlowB { b: Set, caller: Part<Caller> }, insert, durable(b), parts(caller: Caller));

#[test]
fn a_start_that_waits_is_refused_each_time() {
    let mut disk = data_of::<A>();

    for _ in 0..2 {
        let mut machine = Machine::new::<SlowB>(&disk, None);
        let mut sent = machine.flush();

        while machine.engine.outcome().is_none() {
            assert!(machine.tick(), "it has started");
            sent.extend(machine.flush());
        }

        assert!(
            sent.last().unwrap()["text"].as_str().unwrap().starts_with("this program abandons"),
            "{sent:?}"
        );
        disk = machine.disk;
    }
    assert_eq!(*Machine::started::<A>(&disk).node::<A>().a, [7].into());
}

/// Stores by hand, and only when it is asked to.
#[derive(Default)]
struct Voter;

#[maelstrom::node]
impl Voter {
    #[rpc]
    fn change(ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("vote", "n2")
    }
}

#[derive(Default)]
struct Raft {
    raft: Part<Voter>,
}

#[maelstrom::node(parts(raft: Voter))]
impl Raft {}

#[derive(Default)]
struct Consensus {
    consensus: Part<Voter>,
}

#[maelstrom::node(parts(consensus: Voter))]
impl Consensus {}

#[test]
fn a_renamed_part_that_stores_by_hand_is_refused() {
    assert!(Machine::started::<Raft>(&Snapshot::default()).disk.is_empty());
    assert_eq!(
        data_of::<Raft>().to_batch().to_string(),
        r#"[["part","$durable/parts",["put","",{"raft":"part"}]],["part","raft",["put","vote","n2"]]]"#
    );

    let text = refusal::<Consensus>(&data_of::<Raft>());
    assert!(text.contains("the stored data of the part `raft`, and begins the part `consensus`. "), "{text}");
}

#[test]
fn data_without_a_list_of_parts_is_refused_only_for_a_new_gossiped_field() {
    let log = disk(r#"[["part","a",["append",7]]]"#);

    assert!(refusal::<SharedB>(&log).contains("the part `a`, and begins the part `b`"));
    assert_eq!(changed::<A>(&log).part("a"), log.part("a"));
}

program!(WithPart { b: Set, left: Part<Archive> }, insert, durable(b), parts(left: Archive));

#[derive(Default)]
struct Archive {
    files: Set,
}

#[maelstrom::node(not_atomic, durable(files))]
impl Archive {
    #[rpc]
    fn ping() {}
}

#[test]
fn what_an_earlier_start_has_left_does_not_stop_a_later_field() {
    let without_part = changed::<B>(&data_of::<WithPart>());
    assert_eq!(changed::<Both>(&without_part).part("left"), without_part.part("left"));
}

macro_rules! orders {
    ($name:ident, $field:ident) => {
        #[derive(Default)]
        struct $name {
            $field: DurableMap<u8, u8>,
        }

        #[maelstrom::node(atomic, durable($field))]
        impl $name {
            #[rpc]
            fn change(&mut self) {
                self.$field.insert(1, 1);
            }
        }
    };
}

orders!(Orders, orders);
orders!(Purchases, purchases);

#[test]
fn a_map_that_is_renamed_while_it_is_empty_is_refused_once_it_has_data() {
    let empty = Machine::started::<Orders>(&Snapshot::default()).disk;
    let renamed = Machine::started::<Purchases>(&empty).disk;

    assert!(refusal::<Purchases>(&changed::<Orders>(&renamed)).contains("the field `orders`, and begins"));

    // The rollback is allowed, and the second upgrade is refused like a first one.
    let rolled_back = changed::<Orders>(&changed::<Purchases>(&renamed));
    assert!(
        refusal::<Purchases>(&rolled_back).contains("the field `orders`, and begins the field `purchases`")
    );
}

type Map = DurableMap<u8, u8>;

program!(AWithMap { a: Set, coupons: Map }, insert, durable(a, coupons));
program!(BothWithMap { b: Set, a: Set, coupons: Map }, insert, durable(a, b, coupons));

#[test]
fn dropping_an_empty_map_while_adding_a_field_can_be_rolled_back() {
    let mut disk = data_of::<AWithMap>();

    for _ in 0..2 {
        disk = changed::<AWithMap>(&changed::<Both>(&disk));
    }
    assert_eq!(*Machine::started::<Both>(&disk).node::<Both>().b, [7].into());
}

#[test]
fn a_map_that_has_come_back_beside_its_replacement_can_be_dropped_later() {
    let mut machine = Machine::started::<BothWithMap>(&changed::<Both>(&data_of::<AWithMap>()));
    assert!(machine.disk.part("$durable/replaced").is_empty());

    machine.disk.apply(&r#"[["put","$map/\"coupons\"/1",1]]"#.parse().unwrap());
    assert_eq!(*Machine::started::<Both>(&machine.disk).node::<Both>().b, [7].into());
}
