#[maelstrom::protocol]
trait Bell {
    #[message(reliable)]
    fn ring(&self);
}

#[derive(Default)]
struct Door;

#[maelstrom::node(protocols(Bell))]
impl Door {
    #[message(name = "ring")]
    fn knock(&self) {}
}

#[maelstrom::handlers]
impl Bell for Door {
    async fn ring(_node: &maelstrom::Handle<Self>) {}
}

#[derive(Default)]
struct Tower;

#[maelstrom::node(protocols(Bell))]
impl Tower {
    #[rpc]
    fn bell(&self) {}
}

fn main() {}
