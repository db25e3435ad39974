use maelstrom::{Durable, Gossip, gossip::Counter};

#[derive(Default)]
struct Shop {
    a: Durable<u8>,
    b: Durable<u8>,
    c: Durable<u8>,
    d: Durable<u8>,
    seen: Gossip<Counter>,
}

#[maelstrom::node(not_atomic, gossip(seen), durable(a, a, b(rename = "a"), c(rename = "$map"), d(name = "e"), seen, a.b))]
impl Shop {
    #[loaded]
    async fn resume(&self, count: u8) -> u8 {
        count
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Shop>()
}
