//! A user's program, which the tests edit. It has each annotation.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Durable, Gossip, Handle, NodeId, RawMessage, Result};

/// Switches a lamp.
#[maelstrom::protocol(peers_only)]
pub trait Switch {
    /// Sets the brightness.
    #[rpc]
    fn dim(&mut self, level: u8) -> Result<()>;

    #[rpc(reply(level))]
    fn brightness(&self) -> u8;

    #[cfg(windows)]
    #[message]
    fn flash(&self);
}

#[derive(Default)]
struct Lamp {
    total: Durable<u64>,
    seen: Gossip<BTreeSet<u64>>,
    level: u8,
}

/// A lamp that counts.
#[maelstrom::node(not_atomic, durable(total(rename = "sum")), gossip(seen(interval = 50ms)), protocols(Switch))]
impl Lamp {
    #[init]
    fn new() -> Self {
        Self::default()
    }

    #[loaded]
    fn resume(&mut self) {}

    /// Adds to the total.
    #[rpc(reply(total))]
    fn add(&mut self, #[field(default)] delta: u64) -> u64 {
        *self.total += delta;
        *self.total
    }

    #[message(peers_only)]
    fn note(&mut self, value: u64) {
        self.seen.insert(value);
    }

    // A new handler is typed here.

    #[rpc]
    async fn relay(node: &Handle<Self>, ctx: &Context<Self>, to: NodeId) -> Result<()> {
        let total = ctx.peer(&to).add(1).await?;
        ctx.peer(&to).note(total);
        ctx.peer(&to).switch().dim(node.with(|lamp| lamp.level)).await
    }

    #[every(1s, jitter = 50ms)]
    fn blink(&mut self, ctx: &Context<Self>) {
        ctx.after(Duration::from_millis(100), LampEvent::FadeOut { step: 1 });
    }

    /// Lowers the brightness.
    #[event]
    fn fade_out(&mut self, step: u8) {
        self.level = self.level.saturating_sub(step);
    }

    #[status]
    fn shown(&self) -> String {
        self.level.to_string()
    }

    #[invariant]
    fn is_not_too_bright(&self) -> bool {
        self.level <= 100
    }

    #[fallback]
    fn other(&self, _message: &RawMessage<'_>) {}

    #[shutdown]
    fn stop(&mut self) {}
}

#[maelstrom::handlers]
impl Switch for Lamp {
    #[cfg(windows)]
    fn flash(&self) {}

    fn dim(&mut self, ctx: &Context<Self>, level: u8) -> Result<()> {
        maelstrom::log!(ctx, "dimmed");
        self.level = level.min(100);
        Ok(())
    }

    fn brightness(&self) -> u8 {
        self.level
    }
}

fn _switch_off(mut lamp: Lamp, ctx: &Context<Lamp>) -> Result<()> {
    lamp.dim(ctx, 0)
}

fn _boxed(lamp: Lamp) -> Box<dyn Switch> {
    Box::new(lamp)
}

fn _request() -> LampPayload {
    LampPayload::Add { delta: 1 }
}

fn main() -> Result<()> {
    maelstrom::run::<Lamp>()
}
