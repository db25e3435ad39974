//! The services of the scripted tests.

use std::time::Duration;

use maelstrom::{Context, Durable, DurableMap, Error, Handle, Part, Result};
use serde::{Deserialize, Serialize};

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Overdrawn(pub(crate) u64);

impl From<Overdrawn> for Error {
    fn from(_: Overdrawn) -> Self {
        Error::precondition_failed("overdrawn")
    }
}

/// `Bank<true>` is the one that tests give tiny limits.
#[derive(Debug, Default)]
pub(crate) struct Bank<const IS_TINY: bool = false> {
    pub(crate) total: Durable<u64>,
    ratio: Durable<f64>,
    notes: DurableMap<u64, String>,
    visits: Part<Visits>,
    pub(crate) reads: u64,
}

#[maelstrom::node(durable(total, ratio, notes), parts(visits: Visits), volatile(reads))]
impl<const IS_TINY: bool> Bank<IS_TINY> {
    #[rpc(reply(total))]
    fn pay(&mut self, amount: u64) -> u64 {
        *self.total += amount;
        *self.total
    }

    #[rpc(reply(total))]
    fn read(&mut self) -> u64 {
        self.reads += 1;
        *self.total
    }

    #[rpc(typed_error)]
    fn withdraw(&mut self, amount: u64) -> Result<(), Overdrawn> {
        *self.total = self.total.checked_sub(amount).ok_or(Overdrawn(*self.total))?;
        Ok(())
    }

    #[rpc]
    fn note(&mut self, key: u64, bytes: usize) {
        self.notes.insert(key, "x".repeat(bytes));
    }

    #[rpc(reply(sender))]
    fn who(ctx: &Context<Self>) -> String {
        format!("{} at {}", ctx.sender(), ctx.id())
    }

    /// Pays 1 before it waits, and 10 by a call to itself.
    #[rpc(reply(total))]
    async fn pay_slowly(node: &Handle<Self>, ctx: &Context<Self>) -> Result<u64> {
        node.with(|bank| bank.pay(1));
        ctx.sleep(Duration::from_millis(300)).await;
        ctx.peer(ctx.id()).pay(10).await
    }

    #[rpc(reply(value))]
    async fn look_up(ctx: &Context<Self>, key: u64) -> Result<u64> {
        ctx.lin_kv().write(1, 7).await?;
        ctx.lin_kv().read(key).await
    }

    #[message]
    fn donate(ctx: &Context<Self>) {
        ctx.after(Duration::from_millis(100), BankEvent::Credit);
    }

    #[event]
    fn credit(&mut self) {
        self.pay(100);
    }

    #[rpc(peers_only)]
    fn audit() {}

    #[rpc]
    fn misbehave(&mut self, ctx: &Context<Self>, way: &str) -> Result<()> {
        self.pay(1);

        match way {
            "panic" => std::panic::resume_unwind(Box::new("on purpose")),
            "nan" => *self.ratio = f64::NAN,
            "reliable" => ctx.peer_as::<Listener>("listener0").tell()?,
            _ => self.note(0, 20_000),
        }
        Ok(())
    }
}

#[derive(Debug, Default)]
pub(crate) struct Visits {
    count: Durable<u64>,
}

#[maelstrom::node(durable(count))]
impl Visits {
    #[rpc(reply(count))]
    fn visit(&mut self) -> u64 {
        *self.count += 1;
        *self.count
    }
}

#[derive(Default)]
pub(crate) struct Listener;

#[maelstrom::node]
impl Listener {
    #[message(reliable)]
    fn tell() {}
}
