//! [`OpenraftKv`] as a program for Maelstrom's workload `lin-kv`.

use maelstrom::Result;
use openraft_kv::OpenraftKv;

fn main() -> Result<()> {
    maelstrom_deterministic::run_with::<OpenraftKv>(openraft::Config::default())
}
