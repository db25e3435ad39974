//! Two blocks of a node with the same attribute. rustc reports conflicting impls, of which one has the fix as its name.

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

mod other {
    use super::Register;

    #[maelstrom::node]
    impl Register {
        #[rpc]
        fn clear(&mut self) {
            self.value = 0;
        }
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Register>()
}
