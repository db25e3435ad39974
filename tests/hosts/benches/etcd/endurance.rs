//! Full load for twice as long as an idempotency key lives. A call that fails ends the benchmark.

use std::{fs, time::Duration};

use crate::{
    CALLERS, System, WRITE_ALL_KEYS, direct, etcd,
    load::{Figures, Load},
    programs::{Programs, Syncs},
};

const INTERVALS: u32 = 5;

pub(crate) async fn compare(programs: &Programs, interval: Duration) {
    run("maelstrom-host", direct::Cluster::start(&programs.current, Syncs::Plain).await, interval).await;
    run("etcd", etcd::Cluster::start(&programs.etcd, Syncs::Plain).await, interval).await;
}

async fn run(name: &str, system: impl System, interval: Duration) {
    println!("{name}: writes of {CALLERS} callers");
    let load = Load { time: Some(interval), ..WRITE_ALL_KEYS };

    for number in 1..=INTERVALS {
        let Figures { per_second, longest, .. } = system.measure(load).await.unwrap();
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
