#[maelstrom::protocol]
trait Bell {
    #[message(reliable)]
    fn ring(&self);

    #[message]
    fn chime(&self, #[field(rename = "h")] hours: u8, quarters: u8);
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

    fn chime(&self, _quarters: u8, _other: u8) {}
}

#[derive(Default)]
struct Tower;

#[maelstrom::node(protocols(Bell))]
impl Tower {
    #[rpc]
    fn bell(&self) {}
}

fn main() {}
