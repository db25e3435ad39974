//! [`RaftKv`] as a program for Maelstrom's workload `lin-kv`. With `--read-index`, reads bypass the log.

use std::env;

use libraries::raft_kv::{RaftKv, Reads};
use maelstrom::{Error, Result};

fn main() -> Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let reads = match arguments.as_slice() {
        [] => Reads::Log,
        [flag] if flag == "--read-index" => Reads::ReadIndex,
        _ => return Err(Error::crash("usage: raft-kv [--read-index]")),
    };

    // The library draws its election timeouts from `rand`. In a simulation, this makes them follow the seed.
    maelstrom_deterministic::run_with::<RaftKv>(reads)
}
