//! [`Wiki`], a test node whose pages can have any size, and identify the write that they come from.

use std::{
    collections::BTreeMap,
    hash::{Hash, Hasher},
    ops::Range,
};

use maelstrom::{
    Context, Gossip, Handle, Result,
    gossip::{Peers, Register},
};
use test_support::time::ms;

/// The number of a write, in the order in which they were asked for.
pub(super) type Version = usize;
pub(super) type Page = usize;

#[derive(Clone, Copy, Debug)]
pub(super) struct Tuning {
    pub(super) peers: Peers,
    pub(super) durable: bool,
    pub(super) message_bytes: usize,
    pub(super) buffer_bytes: usize,
}

pub(super) struct Wiki {
    tuning: Tuning,
    pub(super) pages: Gossip<BTreeMap<Page, Register<(Version, String)>>>,
}

struct ByteCounter(usize);

#[maelstrom::node(gossip(pages(
    peers = self.tuning.peers,
    durable = self.tuning.durable,
    message_bytes = self.tuning.message_bytes,
    buffer_bytes = self.tuning.buffer_bytes,
)))]
impl Wiki {
    #[init]
    fn new(tuning: Tuning) -> Self {
        Self { tuning, pages: Gossip::default() }
    }

    #[rpc]
    fn put(&mut self, pages: Range<Page>, version: Version, bytes: usize) {
        for page in pages {
            self.pages.entry(page).set((version, "x".repeat(bytes)));
        }
    }

    #[rpc]
    async fn put_later(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        pages: Range<Page>,
        version: Version,
        delay_ms: u64,
    ) {
        ctx.sleep(ms(delay_ms)).await;
        node.with(|wiki| wiki.put(pages, version, 600));
    }

    #[rpc]
    async fn put_safely(node: &Handle<Self>, version: Version) -> Result<()> {
        node.with(|wiki| wiki.put(0..1, version, 1));
        node.with(|wiki| wiki.pages.wait_for_replicas(2)).await
    }
}

impl Wiki {
    pub(super) fn versions(&self) -> impl Iterator<Item = (Page, Version)> {
        self.pages.iter().filter_map(|(page, register)| Some((*page, register.get()?.0)))
    }

    pub(super) fn version(&self, page: Page) -> Option<Version> {
        Some(self.pages.get(&page)?.get()?.0)
    }

    /// Returns the size of the state and of all that the protocol remembers, which its hash covers. Shared deltas count each time.
    pub(super) fn memory_bytes(&self) -> usize {
        let mut counter = ByteCounter(0);
        self.pages.hash(&mut counter);
        counter.0
    }
}

impl Hasher for ByteCounter {
    fn write(&mut self, bytes: &[u8]) {
        self.0 += bytes.len();
    }

    fn finish(&self) -> u64 {
        self.0 as u64
    }
}
