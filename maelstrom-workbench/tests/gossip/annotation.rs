//! Tests of gossiped fields in each kind of node, with each built-in CRDT.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{
    Context, Gossip, NodeId, Part, Result,
    gossip::{Counter, OrSet, Peers},
};
use maelstrom_workbench::{Bounds, Simulation, TestCluster};

const SETTLED: Duration = Duration::from_secs(5);

/// Has two fields, one of which tells it of changes.
#[derive(Debug, Default)]
struct Shop {
    cart: Gossip<OrSet<String>>,
    visits: Gossip<Counter>,
    inserted: Vec<String>,
    removed: Vec<String>,
}

#[maelstrom::node(gossip(cart(on_change = cart_changed, interval = 20ms), visits(peers = Peers::All)))]
impl Shop {
    #[rpc]
    fn put(&mut self, item: String) {
        self.cart.insert(item);
        self.visits.add(1);
    }

    #[rpc]
    fn take(&mut self, item: String) {
        self.cart.remove(&item);
        self.visits.add(1);
    }

    #[rpc(reply(items, visits, inserted))]
    fn cart(&self) -> (Vec<String>, i64, Vec<String>) {
        (self.cart.iter().cloned().collect(), self.visits.value(), self.inserted.clone())
    }

    #[event]
    fn cart_changed(&mut self, deltas: Vec<maelstrom::gossip::OrSetDelta<String>>) {
        self.inserted.extend(deltas.iter().filter_map(|delta| delta.inserted().cloned()));
        self.removed.extend(deltas.iter().flat_map(maelstrom::gossip::OrSetDelta::removed).cloned());
    }
}

#[test]
fn counters_and_removals_stay_right_when_a_node_restarts_empty() {
    let script = async |cluster: TestCluster<Shop>| {
        for item in ["egg", "tea"] {
            cluster.client("n1").put(item.to_owned()).await?;
        }
        cluster.sleep(SETTLED).await;
        cluster.client("n2").take("egg".to_owned()).await?;
        cluster.sleep(SETTLED).await;

        // `n1` loses its disk, and writes before it has received any state from its peers.
        cluster.partition([&["n1"][..], &["n0", "n2"][..]]).await;
        cluster.lose_disk("n1").await;
        cluster.client("n1").put("jam".to_owned()).await?;
        cluster.heal().await;
        cluster.sleep(SETTLED).await;

        for node in ["n0", "n1", "n2"] {
            let (items, visits, _) = cluster.client(node).cart().await?;
            assert_eq!((items, visits), (vec!["jam".to_owned(), "tea".to_owned()], 4), "{node}");
        }
        assert_eq!(cluster.client("n0").cart().await?.2, ["egg", "tea", "jam"]);
        Ok(())
    };

    Simulation::<Shop>::without_model()
        .nodes(3)
        .time_limit(10 * SETTLED)
        .scenario(script)
        .eventually("the hub was told of the removal", |nodes| nodes[0].removed == ["egg"])
        .seeds(0..5)
        .run()
        .assert_valid();
}

/// Knows all nodes that have ever started. It is generic, and is used as a part.
#[derive(Debug)]
struct Roll<T> {
    members: Gossip<BTreeSet<NodeId>>,
    _marker: Option<T>,
}

#[maelstrom::node(gossip(members(durable)))]
impl<T: 'static> Roll<T> {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        let me = ctx.id().clone();
        let members = Gossip::starting_with(|mut members| {
            members.apply(me);
        });
        Self { members, _marker: None }
    }
}

/// Has an `async` handler and `#[init]`, and the same part twice.
#[derive(Debug, Default)]
struct Tally {
    votes: RefCell<Gossip<BTreeMap<String, Counter>>>,
    first: Part<Roll<()>>,
    second: Part<Roll<u8>>,
}

#[maelstrom::node(gossip(votes), parts(first: Roll<()> as "first.", second: Roll<u8> as "second."))]
impl Tally {
    #[init]
    async fn new(ctx: &Context<Self>) -> Result<Self> {
        ctx.sleep(Duration::from_millis(1)).await;
        Ok(Self::default())
    }

    #[rpc]
    async fn vote(&self, ctx: &Context<Self>, name: String) {
        ctx.sleep(Duration::from_millis(10)).await;
        self.votes.borrow_mut().entry(name).add(1);
    }

    fn is_complete(&self, nodes: usize, votes: i64) -> bool {
        let rolls = [self.first.borrow().members.len(), self.second.borrow().members.len()];
        rolls == [nodes; 2] && self.votes.borrow().get("a").map(Counter::value) == Some(votes)
    }
}

#[test]
fn async_nodes_and_parts_gossip() {
    Simulation::<Tally>::without_model()
        .nodes(3)
        .scenario(async |cluster| Ok(cluster.client("n1").vote("a".to_owned()).await?))
        .scenario(async |cluster| Ok(cluster.client("n2").vote("a".to_owned()).await?))
        .eventually("all have everything", |nodes| nodes.iter().all(|node| node.is_complete(3, 2)))
        .seeds(0..5)
        .run()
        .assert_valid();
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_node_without_hash_is_model_checked_by_its_debug() {
    let result = Simulation::<Shop>::without_model()
        .nodes(2)
        .scenario(async |cluster| Ok(cluster.client("n1").put("egg".to_owned()).await?))
        .eventually("all agree", |nodes| {
            *nodes[0].cart == *nodes[1].cart && *nodes[0].visits == *nodes[1].visits
        })
        .every_order(Bounds::default().timers(1).kills(1).time(Duration::from_secs(3_600)));

    // The audit need not verify so large a search, which then is unknown.
    result.assert_not_found();
    assert!(result.is_complete, "{result}");
}

#[derive(Debug, Default)]
struct Store {
    keys: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(gossip(keys(same_role)))]
impl Store {
    #[rpc]
    fn put(&mut self, key: u64) {
        self.keys.insert(key);
    }
}

/// Knows no gossip, and would be the hub.
#[derive(Debug, Default)]
struct Bystander;

#[maelstrom::node]
impl Bystander {
    #[rpc]
    fn ping(&self) {}
}

#[test]
fn gossip_can_stay_within_a_role() {
    Simulation::<Store>::without_model()
        .nodes(3)
        .role::<Bystander>("a", 1)
        .scenario(async |cluster| Ok(cluster.client("n2").put(1).await?))
        .eventually("all have the key", |nodes| nodes.iter().all(|node| node.keys.contains(&1)))
        .run()
        .assert_valid();
}

/// A version of `Store` whose deltas the first can't read.
#[derive(Debug, Default)]
struct TextStore {
    keys: Gossip<BTreeSet<String>>,
}

#[maelstrom::node(gossip(keys))]
impl TextStore {
    #[rpc]
    fn put(&mut self, key: u64) {
        self.keys.insert(key.to_string());
    }
}

#[test]
#[should_panic = "a delta can't be read"]
fn a_version_that_cannot_read_the_deltas_of_another_fails_its_test() {
    let script = async |cluster: TestCluster<Store>| {
        cluster.client("n0").put(1).await?;
        cluster.upgrade("n1").await;
        cluster.sleep(SETTLED).await;
        Ok(())
    };
    Simulation::<Store>::without_model()
        .nodes(2)
        .upgrade::<Store, TextStore>()
        .scenario(script)
        .run()
        .assert_valid();
}
