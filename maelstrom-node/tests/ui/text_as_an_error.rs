//! A handler returns a text where an `Error` with a code is needed.

#[derive(Default)]
struct Store(Option<u64>);

#[maelstrom::node]
impl Store {
    #[rpc(reply(value))]
    fn read(&self) -> maelstrom::Result<u64> {
        Ok(self.0.ok_or("no value")?)
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Store>()
}
