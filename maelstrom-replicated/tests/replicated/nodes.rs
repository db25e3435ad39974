//! The services of the scripted tests.

use std::{fmt::Debug, marker::PhantomData, num::NonZeroUsize, time::Duration};

use maelstrom::{Context, Durable, DurableMap, Error, Handle, Part, Result};
use maelstrom_replicated::__private::Limits;
use serde::{Deserialize, Serialize};

/// A snapshot has a chunk for each record, and the log has a few entries.
pub(crate) const TINY: Limits = Limits {
    message_bytes: 1,
    batch_bytes: 10_000,
    log_bytes: 600,
    requests: 4,
    waiting_bytes: 2_000,
    slice: NonZeroUsize::new(2).unwrap(),
};

/// The configuration of a service in these tests: `()` for the usual limits, or tiny ones.
pub(crate) trait Config: Copy + Debug + 'static {
    const VALUE: Self;
}

impl Config for () {
    const VALUE: Self = ();
}

impl Config for Limits {
    const VALUE: Self = TINY;
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Overdrawn(pub(crate) u64);

impl From<Overdrawn> for Error {
    fn from(_: Overdrawn) -> Self {
        Error::precondition_failed("overdrawn")
    }
}

pub(crate) type TinyBank = Bank<Limits>;

#[derive(Debug)]
pub(crate) struct Bank<C = ()> {
    pub(crate) total: Durable<u64>,
    ratio: Durable<f64>,
    notes: DurableMap<u64, String>,
    visits: Part<Visits>,
    pub(crate) reads: u64,
    config: PhantomData<C>,
}

#[maelstrom::node(not_atomic, durable(total, ratio, notes), parts(visits: Visits), volatile(reads, config))]
impl<C: Config> Bank<C> {
    #[init]
    fn new(_config: C) -> Self {
        let (total, ratio, notes, visits) = Default::default();
        Self { total, ratio, notes, visits, reads: 0, config: PhantomData }
    }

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

#[maelstrom::node(not_atomic, durable(count))]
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
