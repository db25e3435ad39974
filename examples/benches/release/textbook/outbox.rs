//! Shops store each order in an outbox, and publish it to a sink that drops duplicates.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Result, Task};
use maelstrom_workbench::{NodeView, Simulation};

#[derive(Debug, Hash)]
pub(super) struct Shop;

#[maelstrom::node]
impl Shop {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        let _publisher: Task = ctx.spawn(async |_, ctx| {
            loop {
                ctx.sleep(Duration::from_millis(500)).await;
                Self::publish_all(&ctx).await?;
            }
        });
        Self
    }

    #[rpc]
    fn order(&self, ctx: &Context<Self>, id: u64) -> Result<()> {
        ctx.storage().map::<u64, bool>("out").put(&id, &true)
    }

    async fn publish_all(ctx: &Context<Self>) -> Result<()> {
        let orders: Result<Vec<_>> = ctx.storage().map::<u64, bool>("out").range(..).collect();

        for (id, _) in orders? {
            let call = ctx.peer_as::<Sink>("sink0").publish(id).timeout(Duration::from_millis(300));
            if call.await.is_ok() {
                ctx.storage().map::<u64, bool>("out").remove(&id)?;
            }
        }
        Ok(())
    }
}

#[derive(Debug, Hash)]
struct Sink {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Sink {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        Ok(Self { seen: ctx.storage().entries(..)?.into_iter().collect() })
    }

    #[rpc]
    fn publish(&mut self, ctx: &Context<Self>, id: u64) -> Result<()> {
        if self.seen.insert(id) {
            ctx.storage().append(&id)?;
        }
        Ok(())
    }
}

pub(super) fn test() -> Simulation<Shop> {
    Simulation::<Shop>::without_model()
        .nodes(2)
        .role::<Sink>("sink", 1)
        .load(|shop, random| shop.order(random.below(1 << 40)).into())
        .eventually_in_cluster("each order is published once", |cluster| {
            let log: Vec<u64> = cluster.nodes().flat_map(NodeView::stored_log).collect();

            cluster.acknowledged("order").all(|order| {
                let id: u64 = order.request_field("id");
                log.iter().filter(|entry| **entry == id).count() == 1
            })
        })
}
