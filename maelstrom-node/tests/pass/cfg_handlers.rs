//! Handlers with a `cfg`.

#![deny(warnings)]
#![allow(unexpected_cfgs)]

use maelstrom::{Context, RawMessage};

#[derive(Default)]
struct Counter {
    total: u64,
}

#[maelstrom::node]
impl Counter {
    #[cfg(unix)]
    #[rpc]
    fn add(&mut self, delta: u64) {
        self.total += delta;
    }

    #[cfg(not(unix))]
    #[rpc]
    fn add(&mut self, delta: u64, name: &str) {
        self.total += delta + name.len() as u64;
    }

    #[cfg(unix)]
    #[message]
    fn gossip(&mut self, totals: &[u64]) {
        self.total = totals.iter().sum();
    }

    #[cfg(not(unix))]
    #[message(name = "gossip")]
    fn gossip_one(&mut self, total: u64) {
        self.total = total;
    }

    #[cfg(unix)]
    #[every(1s)]
    fn spread(&mut self, ctx: &Context<Self>) {
        ctx.peer("n2").gossip(&[self.total]);
    }

    #[cfg(not(unix))]
    #[every(5s)]
    fn spread(&mut self, ctx: &Context<Self>) {
        ctx.peer("n2").gossip_one(self.total);
    }
}

/// A node in which all handlers that borrow are disabled.
#[derive(Default)]
struct Owned;

#[maelstrom::node]
impl Owned {
    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        1
    }

    #[cfg(never)]
    #[rpc(reply(name))]
    fn name(&self, prefix: &str) -> &str {
        prefix
    }
}

/// A node in which all messages are disabled.
#[derive(Default)]
struct Silent;

#[maelstrom::node]
impl Silent {
    #[cfg(never)]
    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        1
    }

    #[cfg(never)]
    #[message]
    fn gossip(&mut self, total: u64) {}

    #[every(1s)]
    fn tick(&mut self) {}
}

/// A node in which all messages are disabled, and none has a reply.
#[derive(Default)]
struct Mute;

#[maelstrom::node]
impl Mute {
    #[cfg(never)]
    #[message]
    fn gossip(&mut self, total: u64) {}

    #[every(1s)]
    fn tick(&mut self) {}
}

/// A node in which all events are disabled.
#[derive(Default)]
struct Still;

#[maelstrom::node]
impl Still {
    #[rpc]
    fn ping(&self) {}

    #[cfg(never)]
    #[every(1s)]
    fn tick(&mut self) {}

    #[cfg(never)]
    #[event]
    fn timeout(&mut self, term: u64) {}
}

/// A node in which everything except messages is disabled, including `#[init]`.
#[derive(Default)]
struct Bare;

#[maelstrom::node]
impl Bare {
    #[cfg(never)]
    #[init]
    fn new(ctx: &Context<Self>, config: u64) -> Self {
        Bare
    }

    #[rpc]
    fn ping(&self) {}

    #[cfg(never)]
    #[status]
    fn role(&self) -> Missing {}

    #[cfg(never)]
    #[shutdown]
    fn close(&mut self) {}

    #[cfg(never)]
    #[fallback]
    fn other(&mut self, message: &RawMessage<'_>) {}
}

/// A copy of the node above, with its handlers enabled.
struct Full;

#[maelstrom::node]
impl Full {
    #[cfg(test)]
    #[init]
    fn new(_ctx: &Context<Self>) -> Self {
        Full
    }

    #[cfg(test)]
    #[shutdown]
    fn close(&mut self) {}

    #[cfg(test)]
    #[cfg(not(never))]
    #[fallback]
    fn other(&mut self, _message: &RawMessage<'_>) {}
}

compile_only!(main);

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Counter>()?;
    maelstrom::run::<Owned>()?;
    maelstrom::run::<Silent>()?;
    maelstrom::run::<Mute>()?;
    maelstrom::run::<Still>()?;
    maelstrom::run::<Bare>()?;
    maelstrom::run::<Full>()?;
    Ok(())
}
