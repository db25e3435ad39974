#[derive(Default)]
struct Unknown;

#[maelstrom::node(rename_all = "camel")]
impl Unknown {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct Colliding;

#[maelstrom::node(rename_all = "camelCase")]
impl Colliding {
    #[rpc(reply(b1, b_1))]
    fn add(a1: u8, a_1: u8, type_: u8) -> (u8, u8) {
        (a1 + a_1, type_)
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Unknown>()
}
