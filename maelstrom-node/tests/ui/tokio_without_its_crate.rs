#[derive(Default)]
struct Echo;

#[maelstrom::node(tokio)]
impl Echo {
    #[rpc]
    fn ping(&self) {}
}

fn main() {}
