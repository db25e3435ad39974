//! A register of typed tests: its model, and a node that is wrong.

use maelstrom::Context;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Model {
    pub(crate) value: u64,
}

#[maelstrom::node]
impl Model {
    #[rpc]
    fn write(&mut self, value: u64) {
        self.value = value;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.value
    }
}

/// A register that is wrong: it acknowledges a write before the others know of it.
#[derive(Debug, Default)]
pub(crate) struct Hasty {
    pub(crate) value: u64,
}

#[maelstrom::node]
impl Hasty {
    #[rpc]
    fn write(&mut self, ctx: &Context<Self>, value: u64) {
        self.value = value;
        ctx.peers(ctx.others()).written(value);
    }

    #[message]
    fn written(&mut self, value: u64) {
        self.value = value;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.value
    }
}
