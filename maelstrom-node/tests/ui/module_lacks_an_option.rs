//! A module without its node's `rename_all`, one with an option of the node, and options that name no fitting event in any module.

#[derive(Default)]
struct Log {
    leases: maelstrom::DurableTimers<u8>,
    seen: maelstrom::Gossip<std::collections::BTreeSet<u8>>,
}

#[maelstrom::node(
    rename_all = "camelCase",
    not_atomic,
    durable(leases(on_due = expire)),
    gossip(seen(on_change = learn)),
    handlers(polling, leases)
)]
impl Log {}

mod polling {
    #[maelstrom::handlers]
    impl super::Log {
        #[rpc]
        fn poll(&self, _max_count: Option<u64>) {}
    }
}

mod leases {
    #[maelstrom::handlers(atomic)]
    impl super::Log {
        #[event]
        async fn expire(_key: u8) {}
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Log>()
}
