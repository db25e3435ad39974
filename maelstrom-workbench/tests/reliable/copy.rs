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

use maelstrom::{Context, NodeId, RawMessage, RawPayload, Result, Timer, rand::Rng};
use serde_json::value::to_raw_value;

use self::protocol::{
    inbox::Inbox,
    outbox::Outbox,
    wire::{BATCH, Batch, Cursor},
};
use crate::relay::{Item, Relay, RelayEvent, RelayPayload};

thread_local! {
    /// The mistake of the node that is running.
    static PLANTED: Cell<Option<usize>> = const { Cell::new(None) };
}

pub(crate) struct CopiedLinks {
    /// An index of the mistakes.
    mistake: Option<usize>,
    outbox: Outbox,
    inbox: Inbox,
    timers: BTreeMap<NodeId, Timer>,
}

impl CopiedLinks {
    pub(crate) fn start(ctx: &Context<Relay>, mistake: Option<usize>) -> Result<Self> {
        let (outbox, inbox) = (Outbox::new(ctx.rng().next_u64()), Inbox::restore(ctx.storage()));
        let mut links = Self { mistake, outbox, inbox, timers: BTreeMap::new() };

        links.step(ctx, |links| links.outbox.restore(ctx.storage()))?;
        Ok(links)
    }

    pub(crate) fn send(&mut self, ctx: &Context<Relay>, item: Item) -> Result<()> {
        let others: Vec<NodeId> = ctx.others().cloned().collect();
        let body = to_raw_value(&RelayPayload::Deliver { item })?;

        self.step(ctx, |links| links.outbox.push(ctx.storage(), &others, body))
    }

    /// Returns the items to handle.
    pub(crate) fn receive(&mut self, ctx: &Context<Relay>, message: &RawMessage<'_>) -> Result<Vec<Item>> {
        let (storage, sender, payload) = (ctx.storage(), ctx.sender(), &message.body.payload);

        self.step(ctx, |links| {
            if message.kind() != BATCH {
                links.outbox.acknowledge(storage, sender, Cursor::read(payload)?)?;
                return Ok(Vec::new());
            }

            let (bodies, cursor) =
                links.inbox.admit(storage, ctx.node_ids(), sender, Batch::read(payload)?)?;
            ctx.send(sender, &cursor);
            bodies
                .iter()
                .map(|body| serde_json::from_str::<RawPayload<'_>>(body.get())?.field("item"))
                .collect()
        })
    }

    pub(crate) fn time_out(&mut self, ctx: &Context<Relay>, receiver: &NodeId) {
        self.step(ctx, |links| links.outbox.time_out(receiver));
    }

    /// Does some work with this node's mistake, and then sends batches and sets timers.
    fn step<T>(&mut self, ctx: &Context<Relay>, work: impl FnOnce(&mut Self) -> T) -> T {
        PLANTED.set(self.mistake);
        let result = work(self);

        while let Some((receiver, batch, pause)) = self.outbox.take_ready() {
            ctx.send(&receiver, &batch);

            let timer = ctx.after(pause, RelayEvent::TimeOut { receiver: receiver.clone() });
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
impl Hash for CopiedLinks {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.outbox.hash_volatile(hasher);
    }
}

pub(crate) fn is_planted(mistake: usize) -> bool {
    PLANTED.get() == Some(mistake)
}
