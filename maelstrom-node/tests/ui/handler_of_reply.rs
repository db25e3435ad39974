// The warning must not become an error.
#![deny(warnings)]

#[derive(Default)]
struct Peer;

#[maelstrom::node]
impl Peer {
    #[rpc]
    #[allow(unused)]
    fn update(&self) {}

    #[message]
    fn update_ok(&mut self) {}
}

#[derive(Default)]
struct OnHandler;

#[maelstrom::node]
impl OnHandler {
    #[rpc]
    fn update(&self) {}

    #[message]
    #[allow(unused)]
    fn update_ok(&mut self) {}
}

#[derive(Default)]
struct OnBlock;

#[maelstrom::node]
#[allow(dead_code)]
impl OnBlock {
    #[rpc]
    fn update(&self) {}

    #[message]
    fn update_ok(&mut self) {}
}

// Only a failing build shows its warnings here, and this lint comes as late as the warning.
#[deny(dead_code)]
fn unused() {}

fn main() {
    let _ = maelstrom::run::<Peer>();
    let _ = maelstrom::run::<OnHandler>();
    let _ = maelstrom::run::<OnBlock>();
}
