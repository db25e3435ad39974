#[maelstrom::protocol]
trait Bell {
    #[message]
    fn ring(&self);
}

#[derive(Default)]
struct Door;

#[maelstrom::node(protocols(Bell))]
impl Door {}

#[maelstrom::handlers]
impl Bell for Door {
    fn ring(&self) {}

    #[fallback]
    fn all(&self, request: BellPayload) -> BellPayload {
        request
    }
}

fn main() {}
