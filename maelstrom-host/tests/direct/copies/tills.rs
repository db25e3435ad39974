//! The versions of a test node whose migration leaves nothing of the old data.

use maelstrom::{Context, Durable, Error, Part, Result, storage::Storage};

/// All that [`Euros`] stores for a total.
pub(super) fn records_of(euros: u64) -> String {
    format!(r#"[["put","euros",{euros}],["part","$durable",["put","",["euros"]]]]"#)
}

#[derive(Default)]
pub(crate) struct Euros {
    euros: Durable<u64>,
}

#[maelstrom::node(atomic, durable(euros))]
impl Euros {
    #[rpc(reply(total))]
    fn add(&mut self, delta: u64) -> u64 {
        *self.euros += delta;
        *self.euros
    }
}

#[derive(Default)]
pub(crate) struct Cents {
    cents: Durable<u64>,
}

#[maelstrom::node(atomic, version = 1, convert(1 = Self::convert), durable(cents))]
impl Cents {
    fn convert(storage: Storage<'_>) -> Result<()> {
        storage.put("cents", &(100 * storage.get::<u64>("euros")?.unwrap_or_default()))?;
        storage.remove("euros");
        Ok(())
    }

    #[rpc(reply(total))]
    fn add(&mut self, delta: u64) -> u64 {
        *self.cents += delta;
        *self.cents
    }

    /// Stores more than one chunk of a backup has.
    #[rpc]
    fn pad(ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("padding", &"x".repeat(300_000))
    }
}

#[derive(Default)]
pub(crate) struct Broken {
    euros: Durable<u64>,
}

#[maelstrom::node(atomic, version = 1, durable(euros))]
impl Broken {
    #[loaded]
    fn spoil(&mut self) -> Result<()> {
        *self.euros = 0;
        Err(Error::crash("the conversion has a bug"))
    }

    #[rpc(reply(total))]
    fn add(&mut self, delta: u64) -> u64 {
        *self.euros + delta
    }
}

#[derive(Default)]
pub(super) struct OldShop {
    till: Part<Euros>,
}

#[maelstrom::node(atomic, parts(till: Euros))]
impl OldShop {}

/// Only its part has a new version.
#[derive(Default)]
pub(super) struct NewShop {
    till: Part<Cents>,
}

#[maelstrom::node(atomic, parts(till: Cents))]
impl NewShop {}
