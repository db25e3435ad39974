use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Durable, Gossip, Handle, Part};

#[derive(Default)]
struct Unlisted {
    count: Durable<u64>,
    cache: u64,
}

#[maelstrom::node(atomic, durable(count))]
impl Unlisted {
    #[rpc]
    fn ping(&self) {}
}

#[derive(Default)]
struct Gossiping {
    seen: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(atomic, gossip(seen))]
impl Gossiping {
    #[rpc]
    fn ping(&self) {}
}

#[derive(Default)]
struct WithTokio;

#[maelstrom::node(atomic, tokio)]
impl WithTokio {
    #[rpc]
    fn ping(&self) {}
}

#[derive(Default)]
struct Sharing;

#[maelstrom::node(atomic)]
impl Sharing {
    #[rpc]
    async fn wait(&self) {}
}

#[derive(Default)]
struct SharingByOption;

#[maelstrom::node(atomic, async)]
impl SharingByOption {
    #[rpc]
    fn ping(&self) {}
}

#[derive(Default)]
struct Plain;

#[maelstrom::node]
impl Plain {
    #[rpc]
    async fn wait(node: &Handle<Self>) {
        node.until(Duration::ZERO, |_| true).await;
    }
}

#[derive(Default)]
struct Atomic;

#[maelstrom::node(atomic)]
impl Atomic {
    #[rpc]
    fn ping(&self) {}
}

#[derive(Default)]
struct AtomicOwner {
    part: Part<Plain>,
}

#[maelstrom::node(atomic, parts(part: Plain))]
impl AtomicOwner {
    #[rpc]
    fn ping(&self) {}
}

#[derive(Default)]
struct PlainOwner {
    part: Part<Atomic>,
}

#[maelstrom::node(parts(part: Atomic as "part."))]
impl PlainOwner {
    #[rpc]
    fn ping(&self) {}
}

#[derive(Default)]
struct Versioned;

#[maelstrom::node(version = "x")]
impl Versioned {
    #[rpc]
    fn ping(&self) {}
}

fn main() {}
