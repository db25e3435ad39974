//! The copy of the protocol, connected to a node as the runtime connects the original.

#[allow(dead_code, unused_parens, clippy::all, clippy::pedantic)]
mod protocol {
    include!(concat!(env!("OUT_DIR"), "/reliable.rs"));
}

use std::{
    cell::Cell,
    collections::BTreeMap,
    hash::{Hash, Hasher},
};

use maelstrom::{
    Context, Node, NodeId, RawMessage, RawPayload, Result, Timer, driver_api::OwnedJson, rand::Rng,
};
use serde::{Serialize, de::DeserializeOwned};

use self::protocol::{
    inbox::Inbox,
    outbox::Outbox,
    wire::{BATCH, Batch, Cursor},
};

thread_local! {
    /// The mistake of the node that is running.
    static PLANTED: Cell<Option<usize>> = const { Cell::new(None) };
}

/// What carries a node's items.
#[derive(Clone, Copy, Hash)]
pub(crate) enum Links {
    Runtime,
    /// With the index of a mistake.
    Copied(Option<usize>),
}

pub(crate) struct CopiedLinks<N: Node> {
    /// An index of the mistakes.
    mistake: Option<usize>,
    outbox: Outbox,
    inbox: Inbox,
    timers: BTreeMap<NodeId, Timer>,
    /// Makes the event in which the node calls [`time_out`](Self::time_out).
    timeout: fn(NodeId) -> N::Event,
}

impl Links {
    pub(crate) fn start_copy<N: Node>(
        self,
        ctx: &Context<N>,
        timeout: fn(NodeId) -> N::Event,
    ) -> Result<Option<CopiedLinks<N>>> {
        let Self::Copied(mistake) = self else { return Ok(None) };

        let (outbox, inbox) = (Outbox::new(ctx.rng().next_u64()), Inbox::restore(ctx.storage()));
        let mut links = CopiedLinks { mistake, outbox, inbox, timers: BTreeMap::new(), timeout };

        links.step(ctx, |links| links.outbox.restore(ctx.storage()))?;
        Ok(Some(links))
    }

    /// Returns what the names of the protocol's parts begin with.
    pub(crate) fn storage_root(self) -> &'static str {
        if matches!(self, Self::Runtime) { "$reliable" } else { "$copy" }
    }
}

impl<N: Node> CopiedLinks<N> {
    pub(crate) fn send(&mut self, ctx: &Context<N>, payload: &impl Serialize) -> Result<()> {
        let others: Vec<NodeId> = ctx.others().cloned().collect();
        let body = OwnedJson::of(payload)?;

        self.step(ctx, |links| links.outbox.push(ctx.storage(), &others, &body))
    }

    pub(crate) fn cancel(&mut self, ctx: &Context<N>, receiver: &NodeId) -> usize {
        self.step(ctx, |links| links.outbox.cancel(ctx.storage(), receiver))
    }

    /// Returns the items to handle.
    pub(crate) fn receive<Item: DeserializeOwned>(
        &mut self,
        ctx: &Context<N>,
        message: &RawMessage<'_>,
    ) -> Result<Vec<Item>> {
        let (storage, sender, payload) = (ctx.storage(), ctx.sender(), &message.body.payload);

        self.step(ctx, |links| {
            if message.kind() != BATCH {
                links.outbox.acknowledge(storage, sender, Cursor::read(payload)?);
                return Ok(Vec::new());
            }

            let admission = links.inbox.admit(storage, ctx.node_ids(), sender, Batch::read(payload)?)?;
            if let Some(anomaly) = admission.anomaly {
                ctx.log(anomaly);
            }

            ctx.send(sender, &admission.acknowledgement);
            admission
                .messages
                .iter()
                .map(|body| serde_json::from_str::<RawPayload<'_>>(body.get())?.field("item"))
                .collect()
        })
    }

    pub(crate) fn time_out(&mut self, ctx: &Context<N>, receiver: &NodeId) {
        self.step(ctx, |links| links.outbox.time_out(receiver));
    }

    /// Does some work with this node's mistake, and then sends batches and sets timers.
    fn step<T>(&mut self, ctx: &Context<N>, work: impl FnOnce(&mut Self) -> T) -> T {
        PLANTED.set(self.mistake);
        let result = work(self);

        while let Some((receiver, batch, pause)) = self.outbox.take_ready() {
            ctx.send(&receiver, &batch);

            let timer = ctx.after(pause, (self.timeout)(receiver.clone()));
            if let Some(earlier) = self.timers.insert(receiver, timer) {
                earlier.cancel();
            }
        }

        for (_, timer) in self.timers.iter().filter(|(receiver, _)| !self.outbox.waits_for(receiver)) {
            timer.cancel();
        }
        result
    }
}

/// The model checker sees the rest in the storage and in the timers.
impl<N: Node> Hash for CopiedLinks<N> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.outbox.hash_volatile(hasher);
    }
}

pub(crate) fn is_planted(mistake: usize) -> bool {
    PLANTED.get() == Some(mistake)
}
