//! One incarnation of a node, from its start until it stops.

use std::{mem, time::Duration};

use maelstrom::{
    Context, NodeId, RawMessage, Result,
    engine::{Engine, EngineOptions, Output},
    storage::Snapshot,
};
use serde_json::json;

use crate::reliable::copy::{CopiedLinks, Links};

pub(super) const SENDER: &str = "n0";
pub(super) const RECEIVER: &str = "n1";

pub(super) struct Process {
    engine: Engine<Courier>,
    now: Duration,
}

/// What a node has done, besides writing to its disk.
#[derive(Default)]
pub(super) struct Effects {
    pub(super) packets: Vec<String>,
    pub(super) handled: Vec<u64>,
    /// The number of messages that it says it has cancelled.
    pub(super) cancelled: Option<usize>,
    pub(super) logs: Vec<String>,
}

struct Courier {
    copy: Option<CopiedLinks<Self>>,
    effects: Effects,
}

impl Process {
    pub(super) fn start(name: &str, seed: u64, disk: &Snapshot, links: Links) -> Self {
        let engine = Engine::new(links, EngineOptions::new(seed).stored(disk.clone()));
        let mut process = Self { engine, now: Duration::ZERO };

        let init = json!({"type": "init", "node_id": name, "node_ids": [SENDER, RECEIVER], "msg_id": 1});
        process.receive(&json!({"src": "c0", "dest": name, "body": init}).to_string());
        process
    }

    pub(super) fn post(&mut self, item: u64, padding: usize) {
        self.engine.inject(self.now, CourierEvent::Post { item, padding });
    }

    pub(super) fn cancel(&mut self) {
        self.engine.inject(self.now, CourierEvent::Cancel);
    }

    pub(super) fn receive(&mut self, line: &str) {
        self.engine.receive_str(self.now, line);
    }

    pub(super) fn has_timer(&self) -> bool {
        self.engine.deadline().is_some()
    }

    pub(super) fn fire_timer(&mut self) {
        self.now = self.engine.deadline().unwrap_or(self.now);
        self.engine.advance(self.now);
    }

    pub(super) fn flush(&mut self, disk: &mut Snapshot) -> Effects {
        let mut output = Output::default();
        self.engine.take_output(&mut output);
        assert!(output.failures.is_empty(), "{:?}", output.failures);
        disk.apply(&output.writes);

        let to_peer = output.messages().filter(|(dest, _)| dest.as_str() != "c0");
        Effects {
            packets: to_peer.map(|(_, line)| line.to_owned()).collect(),
            logs: output.logs.iter().map(|line| line.text.clone()).collect(),
            ..mem::take(&mut self.engine.state_mut().expect("it has started").effects)
        }
    }
}

#[maelstrom::node]
impl Courier {
    #[init]
    fn new(ctx: &Context<Self>, links: Links) -> Result<Self> {
        let copy = links.start_copy(ctx, |receiver| CourierEvent::TimeOut { receiver })?;
        Ok(Self { copy, effects: Effects::default() })
    }

    #[event]
    fn post(&mut self, ctx: &Context<Self>, item: u64, padding: usize) -> Result<()> {
        let padding = "x".repeat(padding);

        match &mut self.copy {
            None => ctx.peer(RECEIVER).deliver(item, padding),
            Some(copy) => copy.send(ctx, &CourierPayload::Deliver { item, padding }),
        }
    }

    #[event]
    fn cancel(&mut self, ctx: &Context<Self>) {
        self.effects.cancelled = Some(match &mut self.copy {
            None => ctx.cancel_reliable(RECEIVER),
            Some(copy) => copy.cancel(ctx, &RECEIVER.into()),
        });
    }

    #[message(reliable)]
    fn deliver(&mut self, item: u64, _padding: String) {
        self.effects.handled.push(item);
    }

    #[fallback]
    fn receive_on_copy(&mut self, ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        let copy = self.copy.as_mut().expect("the runtime handles its own messages");
        self.effects.handled.extend(copy.receive::<u64>(ctx, message)?);
        Ok(())
    }

    #[event]
    fn time_out(&mut self, ctx: &Context<Self>, receiver: NodeId) {
        self.copy.as_mut().expect("it has set the timer").time_out(ctx, &receiver);
    }
}
