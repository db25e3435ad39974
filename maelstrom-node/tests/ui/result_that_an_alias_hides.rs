//! Aliases of `Result` whose error or value would be lost.

use serde::Serialize;

type Answer<T> = std::result::Result<T, maelstrom::Error>;
type Result = Answer<u64>;

struct Store<T> {
    value: T,
    last: Answer<()>,
}

#[maelstrom::node]
impl<T: Clone + Serialize + 'static> Store<T> {
    #[init]
    fn new(value: T) -> Self {
        Self { value, last: Ok(()) }
    }

    #[rpc(reply(value))]
    fn read(&self) -> Answer<T> {
        Ok(self.value.clone())
    }

    #[rpc]
    fn last(&self) -> &Answer<()> {
        &self.last
    }

    #[rpc]
    fn count(&self) -> Result {
        Ok(1)
    }

    #[rpc(typed_error)]
    fn infallible(&self) {}
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run_with::<Store<u64>>(0)
}
