//! Full load for twice as long as an idempotency key lives. A call that fails ends the benchmark.

use std::{fs, time::Duration};

use crate::{Figures, Operation, System, direct, etcd, measure};

const INTERVALS: u32 = 5;
const CLIENTS: usize = 64;

pub(crate) async fn compare(interval: Duration) {
    run(direct::Cluster::start().await, interval).await;
    run(etcd::Cluster::start().await, interval).await;
}

async fn run(system: impl System, interval: Duration) {
    println!("{}: writes of {CLIENTS} clients", system.name());

    for number in 1..=INTERVALS {
        let Figures { per_second, longest, .. } = measure(&system, Operation::Write, CLIENTS, interval).await;
        let kibibytes: u64 = system.processes().iter().map(|id| resident_kibibytes(id)).sum();

        println!(
            "  until {:4?}: {per_second:6.0} per s; longest call {:4} ms; all servers have {} MiB",
            interval * number,
            longest.as_millis(),
            kibibytes >> 10
        );
    }
}

fn resident_kibibytes(process: &str) -> u64 {
    let status = fs::read_to_string(format!("/proc/{process}/status")).unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).unwrap();

    line.trim_end_matches("kB").trim().parse().unwrap()
}
