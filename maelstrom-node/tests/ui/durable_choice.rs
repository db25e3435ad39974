use maelstrom::{Durable, Result, storage::Storage};

fn convert(_: Storage<'_>, _: u32) -> Result<()> {
    Ok(())
}

#[derive(Default)]
struct Undecided {
    total: Durable<u64>,
}

#[maelstrom::node(durable(total))]
impl Undecided {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct Both;

#[maelstrom::node(atomic, not_atomic)]
impl Both {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct Unversioned;

#[maelstrom::node(convert = convert)]
impl Unversioned {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct WithNode;

#[maelstrom::node(version = 1, convert = Self::convert)]
impl WithNode {
    fn convert(&mut self) {}

    #[rpc]
    fn ping() {}
}

fn main() {}
