//! The nodes of the tests.

use std::{collections::BTreeMap, ops::Range, time::Duration};

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Handle, Result, storage::Storage};
use maelstrom_replicated::Replicated;
use serde::{Deserialize, Serialize};

pub(crate) const VARIABLE: &str = "TEST_NODE";

pub(crate) fn run(name: &str) -> Result<()> {
    match name {
        "replicated" => maelstrom::run::<Replicated<Store>>(),
        "upgraded" => maelstrom::run::<Replicated<Store<2>>>(),
        "incompatible" => maelstrom::run::<Replicated<Incompatible>>(),
        "mailboxes" => maelstrom::run::<Replicated<crate::waits::Mailboxes>>(),
        "bare-mailboxes" => maelstrom::run::<crate::waits::Mailboxes>(),
        "archive" => maelstrom::run::<Replicated<crate::long_replies::Archive>>(),
        "bare-archive" => maelstrom::run::<crate::long_replies::Archive>(),
        "desk" => maelstrom::run::<Replicated<crate::interruptions::Desk>>(),
        "bare-desk" => maelstrom::run::<crate::interruptions::Desk>(),
        "jobs" => maelstrom::run::<Replicated<crate::outages::Jobs>>(),
        "bare-jobs" => maelstrom::run::<crate::outages::Jobs>(),
        "bare" => maelstrom::run::<Store>(),
        "converted" => maelstrom::run::<Replicated<Converted>>(),
        "bare-converted" => maelstrom::run::<Converted>(),
        "buggy" => maelstrom::run::<Replicated<crate::crashes::Buggy>>(),
        "bare-buggy" => maelstrom::run::<crate::crashes::Buggy>(),
        "shop" => maelstrom::run::<Replicated<crate::outsiders::Shop>>(),
        "bare-shop" => maelstrom::run::<crate::outsiders::Shop>(),
        "bank" => maelstrom::run::<crate::outsiders::Bank>(),
        "visits" => maelstrom::run::<crate::gossip::Visits>(),
        "courier" => maelstrom::run::<Courier>(),
        "kv" => maelstrom::run::<Replicated<crate::stored::kv::Store>>(),
        "depot" => maelstrom::run::<Replicated<crate::stored::depot::Depot>>(),
        "example" => maelstrom::run::<examples::lin_kv::KvNode>(),
        _ => crate::slips::run_node(name),
    }
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Differs {
    pub(crate) actual: Option<u64>,
}

impl From<Differs> for Error {
    fn from(_: Differs) -> Self {
        Error::precondition_failed("it differs")
    }
}

/// A part of `Store`'s messages, for a client that does not have the node.
#[maelstrom::protocol]
pub(crate) trait Counter {
    #[rpc(reply(total))]
    fn increment(&mut self) -> u64;
}

#[derive(Default)]
pub(crate) struct Store<const VERSION: u8 = 1> {
    registers: DurableMap<u64, u64>,
    total: Durable<u64>,
    texts: DurableMap<u64, String>,
    wide: Durable<u128>,
    /// A planted mistake: registers that a failover loses.
    forgetful: BTreeMap<u64, u64>,
}

#[maelstrom::node(not_atomic, durable(registers, total, texts, wide), volatile(forgetful))]
impl<const VERSION: u8> Store<VERSION> {
    #[rpc(reply(value))]
    fn read(&self, key: u64) -> Option<u64> {
        self.registers.get(&key).or(self.forgetful.get(&key)).copied()
    }

    #[rpc]
    fn write(&mut self, key: u64, value: u64) {
        self.registers.insert(key, value);
    }

    #[rpc]
    fn write_forgetfully(&mut self, key: u64, value: u64) {
        self.registers.remove(&key);
        self.forgetful.insert(key, value);
    }

    #[rpc(typed_error)]
    fn cas(&mut self, key: u64, from: u64, to: u64) -> Result<(), Differs> {
        let actual = self.read(key);
        if actual != Some(from) {
            return Err(Differs { actual });
        }

        self.write(key, to);
        Ok(())
    }

    #[rpc(reply(total))]
    fn increment(&mut self) -> u64 {
        *self.total += 1;
        *self.total
    }

    /// Replies only after the client's first attempt has timed out.
    #[rpc(reply(total))]
    async fn increment_slowly(node: &Handle<Self>, ctx: &Context<Self>, millis: u64) -> u64 {
        let total = node.with(Self::increment);

        ctx.sleep(Duration::from_millis(millis)).await;
        total
    }

    #[message]
    fn increment_silently(&mut self) {
        self.increment();
    }

    #[rpc(reply(total))]
    fn total(&self) -> u64 {
        *self.total
    }

    #[rpc]
    fn fill(&mut self, key: u64, bytes: usize) {
        self.texts.insert(key, "x".repeat(bytes));
    }

    #[rpc(reply(bytes))]
    fn filled(&self) -> usize {
        self.texts.values().map(String::len).sum()
    }

    #[rpc(reply(text))]
    fn text(&self, key: u64) -> Option<String> {
        self.texts.get(&key).cloned()
    }

    /// Sets each register to its key plus `offset`.
    #[rpc]
    fn write_range(&mut self, keys: Range<u64>, offset: u64) {
        for key in keys {
            self.write(key, key + offset);
        }
    }

    /// Counts the registers that are as `write_range` has left them.
    #[rpc(reply(count))]
    fn count_range(&self, keys: Range<u64>, offset: u64) -> usize {
        keys.filter(|key| self.read(*key) == Some(key + offset)).count()
    }

    /// Blocks the whole member.
    #[rpc(reply(total))]
    fn increment_busily(&mut self, millis: u64) -> u64 {
        std::thread::sleep(Duration::from_millis(millis));
        self.increment()
    }

    #[rpc(reply(former))]
    fn swap_wide(&mut self, value: u128) -> u128 {
        std::mem::replace(&mut self.wide, value)
    }

    #[rpc(reply(version))]
    fn version() -> u8 {
        VERSION
    }

    #[rpc(peers_only)]
    fn audit() {}
}

/// A version of `Store` that migrates its data. A missing or repeated migration resets the total.
#[derive(Default)]
pub(crate) struct Converted {
    registers: DurableMap<u64, u64>,
    tenths: Durable<u64>,
    alarms: DurableTimers<u64>,
}

#[maelstrom::node(not_atomic, version = 1, convert(1 = Self::convert), durable(registers, tenths, alarms(on_due = ring)))]
impl Converted {
    fn convert(storage: Storage<'_>) -> Result<()> {
        storage.put("tenths", &(10 * storage.get::<u64>("total")?.unwrap_or_default()))?;
        storage.remove("total");
        storage.remove("wide");
        Ok(())
    }

    #[rpc(reply(value))]
    fn read(&self, key: u64) -> Option<u64> {
        self.registers.get(&key).copied()
    }

    #[rpc]
    fn write(&mut self, key: u64, value: u64) {
        self.registers.insert(key, value);
    }

    #[rpc(typed_error)]
    fn cas(&mut self, key: u64, from: u64, to: u64) -> Result<(), Differs> {
        let actual = self.read(key);
        if actual != Some(from) {
            return Err(Differs { actual });
        }

        self.write(key, to);
        Ok(())
    }

    #[rpc(reply(total))]
    fn increment(&mut self) -> u64 {
        *self.tenths += 10;
        self.total()
    }

    #[rpc(reply(total))]
    fn total(&self) -> u64 {
        *self.tenths / 10
    }

    /// Makes a register count up for ever.
    #[rpc]
    fn set_alarm(&mut self, ctx: &Context<Self>, key: u64) {
        self.alarms.after(ctx, key, Duration::from_millis(200));
    }

    #[event]
    fn ring(&mut self, ctx: &Context<Self>, key: u64) {
        *self.registers.entry(key).or_default() += 1;
        self.set_alarm(ctx, key);
    }
}

/// A node that can't be replicated.
#[derive(Default)]
struct Courier;

#[maelstrom::node]
impl Courier {
    #[rpc]
    fn post(ctx: &Context<Self>) -> Result<()> {
        ctx.peer("n2").deliver()
    }

    #[message(reliable)]
    fn deliver() {}
}

/// A version of `Store` that can't read its data.
#[derive(Default)]
struct Incompatible {
    total: Durable<String>,
}

#[maelstrom::node(not_atomic, durable(total))]
impl Incompatible {
    #[rpc]
    fn increment() {}
}
