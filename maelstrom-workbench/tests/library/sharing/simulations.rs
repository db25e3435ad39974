//! A server, an extension of it and a model that share one protocol, in each mode.

use std::collections::BTreeMap;

use maelstrom::{Context, Handle, Node, Part, Result};
use maelstrom_workbench::{
    Bounds, ScenarioError, Simulation, TestCluster, checker::Verdict, nemesis::Nemesis,
};

#[maelstrom::protocol]
trait Kv {
    #[rpc(reply(value))]
    fn get(&self, key: u64) -> Result<Option<u64>>;

    #[rpc]
    fn put(&mut self, key: u64, value: u64) -> Result<()>;
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Model(BTreeMap<u64, u64>);

#[maelstrom::node(protocols(Kv))]
impl Model {}

#[maelstrom::handlers]
impl Kv for Model {
    fn get(&self, key: u64) -> Result<Option<u64>> {
        Ok(self.0.get(&key).copied())
    }

    fn put(&mut self, key: u64, value: u64) -> Result<()> {
        self.0.insert(key, value);
        Ok(())
    }
}

/// Forwards to the first node.
#[derive(Debug, Default)]
struct Server(BTreeMap<u64, u64>);

#[maelstrom::node(protocols(Kv))]
impl Server {}

#[maelstrom::handlers]
impl Kv for Server {
    async fn get(node: &Handle<Self>, ctx: &Context<Self>, key: u64) -> Result<Option<u64>> {
        if ctx.id() != "n0" {
            return ctx.peer_as::<dyn Kv>("n0").get(key).await;
        }
        Ok(node.with(|server| server.0.get(&key).copied()))
    }

    async fn put(node: &Handle<Self>, ctx: &Context<Self>, key: u64, value: u64) -> Result<()> {
        if ctx.id() != "n0" {
            return ctx.peer("n0").kv().put(key, value).await;
        }
        node.with(|server| server.0.insert(key, value));
        Ok(())
    }
}

/// Remembers what it has read. That is wrong if it answers from there.
#[derive(Debug, Default)]
struct Caching<const USES_CACHE: bool> {
    server: Part<Server>,
    cache: BTreeMap<u64, Option<u64>>,
}

#[maelstrom::node(parts(server: Server))]
impl<const USES_CACHE: bool> Caching<USES_CACHE> {
    #[rpc(overrides = server, reply(value))]
    async fn get(node: &Handle<Self>, key: u64) -> Result<Option<u64>> {
        if let Some(value) = node.with(|node| node.cache.get(&key).copied()).filter(|_| USES_CACHE) {
            return Ok(value);
        }

        let (server, ctx) = node.with(|node| Part::detached(&node.server));
        let value = Server::get(&server, &ctx, key).await?;

        node.with(|node| node.cache.insert(key, value));
        Ok(value)
    }
}

fn under_load<const USES_CACHE: bool>() -> Simulation<Caching<USES_CACHE>> {
    Simulation::<Caching<USES_CACHE>>::model::<Model>()
        .nodes(3)
        .load(|node, random| match random.below(2) {
            0 => node.server().kv().put(random.below(2), random.below(5)).into(),
            _ => node.server().kv().get(random.below(2)).into(),
        })
        .rate(20.0)
        .nemesis(Nemesis::partitions())
}

async fn read_write_read<N: Node>(cluster: TestCluster<N>) -> Result<(), ScenarioError> {
    let (first, second) = (cluster.client_as::<dyn Kv>("n0"), cluster.client_as::<dyn Kv>("n1"));

    second.get(1).await?;
    first.put(1, 7).await?;
    second.get(1).await?;
    Ok(())
}

#[test]
fn seeds_judge_an_extension_by_the_model_of_its_protocol() {
    under_load::<false>().seeds(0..5).run().assert_valid();

    assert_eq!(under_load::<true>().run_seed(0).verdict(), Verdict::Invalid);
}

#[test]
fn a_search_covers_every_handler_that_can_run() {
    let search = under_load::<false>().find(10);

    search.assert_valid();
    assert_eq!(search.coverage().unwrap().unrun_handlers(), [""; 0]);
}

#[test]
fn the_model_checker_judges_it_and_its_trace_replays() {
    let right = Simulation::<Caching<false>>::model::<Model>().nodes(2).scenario(read_write_read);
    let wrong = Simulation::<Caching<true>>::model::<Model>().nodes(2).scenario(read_write_read);

    right.every_order(Bounds::default()).assert_valid();

    let trace = wrong.every_order(Bounds::default()).failure.unwrap().steps.join("\n");
    assert_eq!(wrong.in_order(&trace).verdict(), Verdict::Invalid);
}
