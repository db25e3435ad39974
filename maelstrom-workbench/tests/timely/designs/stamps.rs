//! A store keeps the write with the latest timestamp. Messages take time, so a write that follows another has a later one.

use std::time::Duration;

use maelstrom::{Context, Result};
use maelstrom_workbench::Simulation;

use crate::timely::{protocol::Test, setting::Setting};

#[derive(Debug, Default, Hash)]
struct Front;

#[maelstrom::node]
impl Front {
    #[rpc]
    async fn write(ctx: &Context<Self>, value: u64) -> Result<()> {
        ctx.peer_as::<Store>("store0").put(ctx.unix_time(), value).await
    }

    #[rpc(reply(value))]
    async fn read(ctx: &Context<Self>) -> Result<u64> {
        ctx.peer_as::<Store>("store0").get().await
    }
}

#[derive(Debug, Default, Hash)]
struct Store {
    stamp: Duration,
    value: u64,
}

#[maelstrom::node]
impl Store {
    #[rpc]
    fn put(&mut self, stamp: Duration, value: u64) {
        if stamp > self.stamp {
            *self = Self { stamp, value };
        }
    }

    #[rpc(reply(value))]
    fn get(&self) -> u64 {
        self.value
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Register {
    value: u64,
}

#[maelstrom::node]
impl Register {
    #[rpc]
    fn write(&mut self, value: u64) {
        self.value = value;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.value
    }
}

pub(super) fn test(setting: &Setting) -> Box<dyn Test> {
    let test = Simulation::<Front>::model::<Register>()
        .nodes(setting.nodes - 1)
        .role::<Store>("store", 1)
        .load(|front, _| front.read().into());

    setting.complete(test, |front, random| front.write(1 + random.below(2)))
}
