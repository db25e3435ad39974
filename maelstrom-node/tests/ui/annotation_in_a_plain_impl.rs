//! Annotations in other blocks than that of the node.

#[derive(Default)]
pub struct Register {
    value: u64,
}

#[maelstrom::node]
impl Register {
    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.value
    }
}

impl Register {
    #[rpc]
    fn write(&mut self, value: u64) {
        self.value = value;
    }

    #[every(1s)]
    fn decay(&mut self) {
        self.value /= 2;
    }
}

mod elsewhere {
    use super::*;

    impl Register {
        #[shutdown]
        fn close(&self) {}
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Register>()
}
