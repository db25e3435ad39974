//! A node that sends numbered items to all others, and the properties that reliable messages promise it.

use std::collections::BTreeMap;

use maelstrom::{Context, NodeId, RawMessage, Result};
use maelstrom_workbench::{ClusterView, NodeView, Simulation};
use serde::{Deserialize, Serialize};

use crate::reliable::{
    copy::{CopiedLinks, Links},
    mistakes::Rule,
};

#[derive(Clone, Copy, Hash)]
pub(crate) struct Config {
    pub(crate) links: Links,
    pub(crate) loses_disks: bool,
}

/// Items are ordered as they were posted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Item {
    /// When its sender's disk was new, in nanoseconds.
    disk: u128,
    /// From 1.
    number: u64,
}

/// With the runtime's links its `Hash` is a constant, so the model checker has to see them by itself.
#[derive(Hash)]
pub(crate) struct Relay {
    loses_disks: bool,
    copy: Option<CopiedLinks<Self>>,
}

#[maelstrom::node]
impl Relay {
    #[init]
    fn new(ctx: &Context<Self>, Config { links, loses_disks }: Config) -> Result<Self> {
        if loses_disks && !ctx.storage().contains("posted") {
            ctx.storage().put("posted", &Item { disk: ctx.unix_time().as_nanos(), number: 0 })?;
        }

        let copy = links.start_copy(ctx, |receiver| RelayEvent::TimeOut { receiver })?;
        Ok(Self { loses_disks, copy })
    }

    #[rpc]
    pub(crate) fn post(&mut self, ctx: &Context<Self>) -> Result<()> {
        let last: Item = ctx.storage().get("posted")?.unwrap_or_default();
        let item = Item { number: last.number + 1, ..last };

        match &mut self.copy {
            None => ctx.peers(ctx.others()).deliver(item)?,
            Some(copy) => copy.send(ctx, &RelayPayload::Deliver { item })?,
        }
        ctx.storage().put("posted", &item)
    }

    #[message(reliable)]
    fn deliver(&self, ctx: &Context<Self>, item: Item) -> Result<()> {
        let last: Item = ctx.storage().get(ctx.sender())?.unwrap_or_default();

        assert!(item > last, "{}: {item:?} follows {last:?}", Rule::OnceInOrder.name());
        assert!(
            self.loses_disks || item.number == last.number + 1,
            "{}: {item:?} follows {last:?}",
            Rule::NoLoss.name()
        );
        ctx.storage().put(ctx.sender(), &item)
    }

    #[fallback]
    fn receive_on_copy(&mut self, ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        let items =
            self.copy.as_mut().expect("the runtime handles its own messages").receive(ctx, message)?;
        items.into_iter().try_for_each(|item| self.deliver(ctx, item))
    }

    #[event]
    fn time_out(&mut self, ctx: &Context<Self>, receiver: NodeId) {
        self.copy.as_mut().expect("it has set the timer").time_out(ctx, &receiver);
    }
}

impl Links {
    /// Returns the number of items that a sender has dropped from its queue.
    fn acknowledged(self, sender: NodeView<'_>, receiver: NodeView<'_>) -> u64 {
        let root = self.storage_root();
        sender.storage().part(&format!("{root}/to/{}", receiver.name())).first_index()
    }
}

/// Returns a test without operations. The handler `deliver` checks that items come once and in order.
pub(crate) fn cluster(config: Config) -> Simulation<Relay> {
    let links = config.links;

    Simulation::<Relay>::without_model()
        .config(move |_| config)
        .always_in_cluster(Rule::NoLoss.name(), move |cluster| was_handled(cluster, links))
        .eventually_in_cluster(Rule::Progress.name(), move |cluster| {
            pairs(cluster)
                .all(|(sender, receiver)| links.acknowledged(sender, receiver) == posted(sender).number)
        })
}

fn was_handled(cluster: ClusterView<'_>, links: Links) -> bool {
    // The highest number that a receiver has handled in any life, by the pair of nodes and the sender's disk.
    let mut highest = cluster.memory::<BTreeMap<(usize, u128), u64>>();

    pairs(cluster).enumerate().all(|(pair, (sender, receiver))| {
        // Where only one node posts, a look for the items of the other would be reported as a misspelt key.
        if posted(sender).number > 0
            && let Some(Item { disk, number }) = receiver.stored(sender.name())
        {
            let highest = highest.entry((pair, disk)).or_default();
            *highest = number.max(*highest);
        }

        let handled = highest.get(&(pair, posted(sender).disk)).copied().unwrap_or_default();
        links.acknowledged(sender, receiver) <= handled
    })
}

fn posted(sender: NodeView<'_>) -> Item {
    sender.stored("posted").unwrap_or_default()
}

fn pairs(cluster: ClusterView<'_>) -> impl Iterator<Item = (NodeView<'_>, NodeView<'_>)> {
    let all = cluster.nodes().flat_map(move |sender| cluster.nodes().map(move |receiver| (sender, receiver)));
    all.filter(|(sender, receiver)| sender.name() != receiver.name())
}
