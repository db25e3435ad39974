use maelstrom::Durable;

#[derive(Default)]
struct Shop {
    sold: Durable<u64>,
    cache: u8,
    forgotten: u8,
}

#[maelstrom::node(not_atomic, durable(sold), volatile(cache))]
impl Shop {
    #[rpc]
    fn ping() {}
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Shop>()
}
