//! The model checker branches on random draws and on the answers of services.

use std::{cell::Cell, cmp::Ordering, collections::BTreeSet};

use maelstrom::{Context, Result, Ulid, rand::RngExt};
use maelstrom_workbench::{
    Bounds, Simulation, TestCluster,
    checker::Verdict,
    workload::{GCounter, GSet, UniqueIds},
};

use crate::support::{
    counterexample::{assert_fails, assert_verdict},
    register::{Hasty, Model},
};

#[derive(Debug)]
struct Dice {
    at_start: u8,
    last: Cell<Option<u8>>,
}

#[maelstrom::node]
impl Dice {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        Self { at_start: ctx.rng().random_range(0..4), last: Cell::new(None) }
    }

    #[rpc]
    fn roll(&self, ctx: &Context<Self>) {
        self.last.set(Some(ctx.rng().random_range(0..4)));
    }

    #[rpc(reply(id))]
    async fn generate(&self, ctx: &Context<Self>) -> Result<u64> {
        ctx.peer("n0").draw().await
    }

    #[rpc(reply(id))]
    fn ulid(&self, ctx: &Context<Self>) -> Ulid {
        ctx.ulid()
    }

    #[rpc(reply(id))]
    fn draw(&self, ctx: &Context<Self>) -> u64 {
        ctx.rng().random()
    }
}

fn one_roll() -> Simulation<Dice> {
    let roll = async |cluster: TestCluster<Dice>| Ok(cluster.client("n0").roll().await?);
    Simulation::without_model().nodes(1).scenario(roll)
}

#[test]
fn four_outcomes_are_all_values_of_a_range_of_four() {
    for number in 0..4 {
        let test = one_roll().always("it is another", move |nodes| nodes[0].last.get() != Some(number));
        assert_fails(&test, Bounds::default().outcomes(4), "it is another");

        let test = one_roll().always("it is another", move |nodes| nodes[0].at_start != number);
        assert_fails(&test, Bounds::default().outcomes(4), "it is another");
    }
}

#[test]
fn the_result_says_how_many_outcomes_were_tried() {
    assert_verdict(&one_roll().every_order(Bounds::default()), Verdict::Valid, "1 outcome of each ctx.rng()");

    let result = one_roll().every_order(Bounds::default().outcomes(2));
    assert_verdict(&result, Verdict::Valid, "2 outcomes of each ctx.rng()");
    // Two starts, and two rolls after each.
    assert_eq!(result.states, 6);
}

#[test]
fn the_draws_of_a_scenario_are_declared() {
    let test = one_roll().scenario(async |cluster| {
        if cluster.rng().random() {
            cluster.client("n0").roll().await?;
        }
        Ok(())
    });

    assert_verdict(
        &test.every_order(Bounds::default()),
        Verdict::Valid,
        "1 outcome of each cluster.rng() draw",
    );
}

#[test]
fn ulids_of_one_millisecond_come_in_either_order() {
    for order in [Ordering::Less, Ordering::Greater] {
        let test = Simulation::<Dice>::without_model().nodes(1).scenario(async move |cluster| {
            let client = cluster.client("n0");
            assert_ne!(client.ulid().await?.cmp(&client.ulid().await?), order, "that order");
            Ok(())
        });
        assert_fails(&test, Bounds::default().outcomes(2), "that order");
    }
}

#[test]
fn equal_messages_draw_other_numbers() {
    let test = Simulation::<Dice>::new(UniqueIds).nodes(2);

    test.every_order(Bounds::default()).assert_valid();
    test.every_order(Bounds::default().operations(2).kills(1)).assert_valid();
}

/// A set that gossips to one peer at random.
#[derive(Debug, Default, Hash)]
struct Rumours(BTreeSet<u64>);

#[maelstrom::node]
impl Rumours {
    #[rpc]
    fn add(&mut self, element: u64) {
        self.0.insert(element);
    }

    #[rpc(reply(value))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.0
    }

    #[message]
    fn gossip(&mut self, elements: &BTreeSet<u64>) {
        self.0.extend(elements);
    }

    #[every(300ms, jitter = 50ms)]
    fn spread(&self, ctx: &Context<Self>) {
        let peer = &ctx.node_ids()[ctx.rng().random_range(0..ctx.node_ids().len())];
        ctx.peer(peer).gossip(&self.0);
    }
}

#[test]
fn random_gossip_spreads_during_the_recovery() {
    Simulation::<Rumours>::new(GSet).nodes(3).every_order(Bounds::default().operations(1)).assert_valid();
}

#[derive(Clone, Copy, Debug)]
enum Store {
    Linearizable,
    Sequential,
    /// Like `Sequential`, but the node writes a new value before each read.
    SequentialAndFresh,
    /// Like `Sequential`, but the node calls another service many times before each read.
    SequentialAndBusy,
    LastWriteWins,
}

#[maelstrom::node]
impl Store {
    #[init]
    fn new(store: Store) -> Self {
        store
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        self.service(ctx).write("value", value).await
    }

    #[rpc]
    async fn add(&self, ctx: &Context<Self>, delta: u64) -> Result<()> {
        self.service(ctx).update("value", 0, move |value: u64| value + delta).await.map(drop)
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>) -> Result<u64> {
        if let Self::SequentialAndFresh = self {
            self.service(ctx).write("fresh", ctx.ulid()).await?;
        }
        if let Self::SequentialAndBusy = self {
            for _ in 0..10 {
                ctx.lin_tso().ts().await?;
            }
        }
        self.service(ctx).read_or("value", 0).await
    }

    fn service(self, ctx: &Context<Self>) -> maelstrom::KeyValue {
        match self {
            Self::Linearizable => ctx.lin_kv(),
            Self::Sequential | Self::SequentialAndFresh | Self::SequentialAndBusy => ctx.seq_kv(),
            Self::LastWriteWins => ctx.lww_kv(),
        }
    }
}

fn write_then_read(store: Store) -> Simulation<Store> {
    Simulation::<Store>::model::<Model>().nodes(2).config(move |_| store).scenario(async |cluster| {
        cluster.client("n0").write(1).await?;
        cluster.client("n1").read().await?;
        Ok(())
    })
}

#[test]
fn each_answer_of_a_service_is_tried() {
    let failure = assert_fails(&write_then_read(Store::Sequential), Bounds::default(), "could only be");
    assert_eq!(failure.steps[4], r#"n1 → seq-kv: read {"key":"value"} (outcome 2)"#);
    assert_fails(&write_then_read(Store::LastWriteWins), Bounds::default(), "could only be");

    let fresh = write_then_read(Store::SequentialAndFresh).every_order(Bounds::default());
    assert_verdict(&fresh, Verdict::Valid, "the answers of seq-kv");
    write_then_read(Store::Linearizable).every_order(Bounds::default()).assert_valid();
}

#[test]
fn a_final_read_may_get_a_stale_answer() {
    let counter = |store| Simulation::<Store>::new(GCounter).nodes(2).config(move |_| store);
    let bounds = Bounds::default().operations(1);

    assert_fails(&counter(Store::SequentialAndBusy), bounds, "final read");
    assert_verdict(
        &counter(Store::Sequential).every_order(bounds),
        Verdict::Invalid,
        "its most stale answers",
    );
    counter(Store::SequentialAndFresh).every_order(bounds).assert_valid();
}

#[test]
fn a_counterexample_with_remote_clients_replays() {
    let test = Simulation::<Hasty>::model::<Model>().nodes(2).scenario(async |cluster| {
        cluster.client("n0").write(1).await?;
        cluster.client("n1").read().await?;
        Ok(())
    });

    let failure = assert_fails(&test, Bounds::default().remote_clients(), "could only be");
    assert_eq!(failure.steps[0], "the messages of clients take time");
}
