#[maelstrom::protocol]
trait Ping {
    #[rpc]
    fn ping(&self);

    #[invariant]
    fn in_protocol(&self) -> bool;
}

#[derive(Default)]
struct Bank;

#[maelstrom::node(handlers(audit))]
impl Bank {}

mod audit {
    use super::Bank;

    #[maelstrom::handlers]
    impl Bank {
        #[invariant]
        fn in_module(&self) -> bool { true }

        #[rpc]
        fn inspect(&self) {}
    }
}

fn main() {
    let _ = maelstrom::run::<Bank>();
}
