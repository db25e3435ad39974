//! Registers: the model of typed tests, nodes for it, and a store with keys.

use std::{cell::Cell, collections::BTreeMap};

use maelstrom::{Context, Error, Result};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Model {
    pub(crate) value: u64,
}

#[maelstrom::node]
impl Model {
    #[rpc]
    fn write(&mut self, value: u64) {
        self.value = value;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.value
    }
}

/// A register on n0. The other nodes forward requests to it. With `STORES`, it survives a crash.
#[derive(Debug, Default)]
pub(crate) struct Register<const STORES: bool = false> {
    value: Cell<u64>,
}

#[maelstrom::node]
impl<const STORES: bool> Register<STORES> {
    #[rpc]
    async fn write(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        if ctx.id() != "n0" {
            return ctx.peer("n0").write(value).await;
        }
        if STORES {
            ctx.storage().put("value", &value)?;
        }
        self.value.set(value);
        Ok(())
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>) -> Result<u64> {
        if ctx.id() != "n0" {
            return ctx.peer("n0").read().await;
        }
        if STORES { Ok(ctx.storage().get("value")?.unwrap_or_default()) } else { Ok(self.value.get()) }
    }
}

/// A register that is wrong: it acknowledges a write before the others know of it.
#[derive(Debug, Default)]
pub(crate) struct Hasty {
    pub(crate) value: u64,
}

#[maelstrom::node]
impl Hasty {
    #[rpc]
    fn write(&mut self, ctx: &Context<Self>, value: u64) {
        self.value = value;
        ctx.peers(ctx.others()).written(value);
    }

    #[message]
    fn written(&mut self, value: u64) {
        self.value = value;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.value
    }
}

/// A store for `lin-kv` of which each node has its own. It panics at a write of `u64::MAX`.
#[derive(Debug, Default)]
pub(crate) struct Registers {
    values: BTreeMap<u64, u64>,
}

#[maelstrom::node]
impl Registers {
    #[rpc(reply(value))]
    fn read(&self, key: u64) -> Result<u64> {
        self.values.get(&key).copied().ok_or_else(|| Error::key_does_not_exist("nothing was written"))
    }

    #[rpc]
    fn write(&mut self, key: u64, value: u64) {
        assert_ne!(value, u64::MAX, "too large");
        self.values.insert(key, value);
    }

    #[rpc]
    fn cas(&mut self, key: u64, from: u64, to: u64) -> Result<()> {
        if self.read(key)? != from {
            return Err(Error::precondition_failed("it has another value"));
        }
        self.write(key, to);
        Ok(())
    }
}
