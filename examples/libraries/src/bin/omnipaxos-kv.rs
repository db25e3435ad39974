//! [`OmniPaxosKv`] as a program for Maelstrom's workload `lin-kv`.

use libraries::omnipaxos_kv::{Links, OmniPaxosKv};

fn main() -> maelstrom::Result<()> {
    maelstrom::run_with::<OmniPaxosKv>(Links::Sessions)
}
