use maelstrom::Durable;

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

fn main() {}
