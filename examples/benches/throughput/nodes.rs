//! The nodes that are measured. Each does the same job as the program that it is compared with.
//!
//! `--baseline` also compiles this file with an earlier commit. So it uses no other module, and only the documented API of the
//! last release.

#![allow(clippy::unused_async, reason = "one node measures the cost of an `async` handler that never waits")]

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Result, run};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

/// Returns the `main` function of the node with this name.
pub(crate) fn find(name: &str) -> Option<fn() -> Result<()>> {
    Some(match name {
        "echo" => run::<Echo>,
        "raw-echo" => run::<RawEcho>,
        "owned-echo" => run::<OwnedEcho>,
        "async-echo" => run::<AsyncEcho>,
        "broadcast" => run::<Broadcast>,
        "list" => run::<List>,
        "returned-struct" => run::<ReturnedStruct>,
        "named-field" => run::<NamedField>,
        _ => return None,
    })
}

/// An echo that borrows a string, as the tuned loop does.
#[derive(Default)]
struct Echo;

#[maelstrom::node]
impl Echo {
    #[rpc(reply(echo))]
    fn echo<'m>(&self, echo: &'m str) -> &'m str {
        echo
    }
}

/// An echo of any JSON. It does more than the tuned loop, because `serde_json` validates each `RawValue`.
#[derive(Default)]
struct RawEcho;

#[maelstrom::node]
impl RawEcho {
    #[rpc(reply(echo))]
    fn echo<'m>(&self, echo: &'m RawValue) -> &'m RawValue {
        echo
    }
}

/// The synchronous counterpart of [`AsyncEcho`], whose handler can't borrow from its message.
#[derive(Default)]
struct OwnedEcho;

#[maelstrom::node]
impl OwnedEcho {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }
}

#[derive(Default)]
struct AsyncEcho;

#[maelstrom::node]
impl AsyncEcho {
    #[rpc(reply(echo))]
    async fn echo(&self, echo: String) -> String {
        echo
    }
}

/// The broadcast workload, for one node without neighbours.
#[derive(Default)]
struct Broadcast {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Broadcast {
    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.seen.insert(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[rpc]
    fn topology(&self) {}
}

/// A register that holds a list of integers.
#[derive(Default)]
struct List {
    values: Vec<u64>,
}

#[maelstrom::node]
impl List {
    #[rpc]
    fn store(&mut self, values: Vec<u64>) {
        self.values = values;
    }

    #[rpc(reply(values))]
    fn load(&self) -> &Vec<u64> {
        &self.values
    }
}

/// The timeout of a call. Under callgrind on a busy machine, a call can take longer than the default.
const CALL_TIMEOUT: Duration = Duration::from_secs(600);

#[derive(Clone, Serialize, Deserialize)]
struct Page {
    entries: Vec<(String, u64)>,
}

impl Default for Page {
    fn default() -> Self {
        Self { entries: (0..100).map(|number| (format!("key {number}"), number)).collect() }
    }
}

/// A struct that gives the same reply as a [`Page`] with `reply(page)`.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Listing {
    page: Page,
}

/// A node that returns a struct, whose fields become those of the reply.
#[derive(Default)]
struct ReturnedStruct {
    listing: Listing,
}

#[maelstrom::node]
impl ReturnedStruct {
    #[rpc]
    fn list(&self) -> &Listing {
        &self.listing
    }

    #[rpc(reply(count))]
    async fn count(&self, ctx: &Context<Self>) -> Result<usize> {
        Ok(ctx.peer(ctx.id()).list().timeout(CALL_TIMEOUT).await?.page.entries.len())
    }
}

/// A node that sends the same messages as [`ReturnedStruct`], but names the field of its reply.
#[derive(Default)]
struct NamedField {
    page: Page,
}

#[maelstrom::node]
impl NamedField {
    #[rpc(reply(page))]
    fn list(&self) -> &Page {
        &self.page
    }

    #[rpc(reply(count))]
    async fn count(&self, ctx: &Context<Self>) -> Result<usize> {
        Ok(ctx.peer(ctx.id()).list().timeout(CALL_TIMEOUT).await?.entries.len())
    }
}
