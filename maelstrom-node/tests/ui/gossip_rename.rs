use maelstrom::{Gossip, Part, gossip::Counter};

#[derive(Default)]
struct Inner;

#[maelstrom::node]
impl Inner {
    #[rpc]
    fn ping(&self) {}
}

#[derive(Default)]
struct Clashes {
    a: Gossip<Counter>,
    b: Gossip<Counter>,
    c: Gossip<Counter>,
    d: Gossip<Counter>,
    inner: Part<Inner>,
}

#[maelstrom::node(gossip(a, b(rename = "a"), c(rename = "inner"), d(rename = "r#inner")), parts(inner: Inner))]
impl Clashes {}

#[derive(Default)]
struct Malformed {
    a: Gossip<Counter>,
    b: Gossip<Counter>,
    c: Gossip<Counter>,
    d: Gossip<Counter>,
}

#[maelstrom::node(gossip(a(rename = old), b(rename = ""), c(rename = "x/y"), d(rename = "x", rename = "y")))]
impl Malformed {}

fn main() {
    let _ = maelstrom::run::<Clashes>();
    let _ = maelstrom::run::<Malformed>();
}
