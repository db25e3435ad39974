//! A block of handlers that its node does not list. It is only a warning, so this test needs another error.

#![deny(unused_variables)]

#[derive(Default)]
pub struct Replica {
    repairs: u64,
}

#[maelstrom::node(handlers(listed))]
impl Replica {}

pub mod listed {
    #[maelstrom::handlers]
    impl super::Replica {
        #[rpc]
        fn ping(&self) {}
    }
}

pub mod repair {
    use super::Replica;

    #[maelstrom::handlers]
    impl Replica {
        #[every(100ms)]
        fn repair(&mut self) {
            self.repairs += 1;
        }
    }
}

pub mod on_purpose {
    #[maelstrom::handlers]
    #[allow(dead_code)]
    impl super::Replica {
        #[rpc]
        fn debug(&self) {}
    }
}

fn main() -> maelstrom::Result<()> {
    let unused = 0;
    maelstrom::run::<Replica>()
}
