//! Benchmarks replication, with real processes and disks, and in a simulation: `cargo bench -p replicated-examples`.

#![allow(clippy::unwrap_used)]

mod cluster;
mod simulation;

use std::{env, time::Instant};

use cluster::{Cluster, FOUNDERS};
use maelstrom::{DurableMap, Error, Result};
use maelstrom_replicated::Replicated;
use serde_json::json;
use test_support::measure::full_or_tiny;

#[derive(Default)]
struct Store {
    values: DurableMap<u64, u64>,
}

#[maelstrom::node(not_atomic, durable(values))]
impl Store {
    #[rpc(reply(value))]
    fn read(&self, key: u64) -> Result<u64> {
        self.values.get(&key).copied().ok_or_else(|| Error::key_does_not_exist("no such key"))
    }

    #[rpc]
    fn write(&mut self, key: u64, value: u64) {
        self.values.insert(key, value);
    }

    #[rpc]
    fn cas(&mut self, key: u64, from: u64, to: u64) -> Result<()> {
        let value = self.read(key)?;
        if value != from {
            return Err(Error::precondition_failed(format_args!("expected {from}, but it is {value}")));
        }

        self.write(key, to);
        Ok(())
    }
}

fn main() -> Result<()> {
    match env::var("NODE").as_deref() {
        Ok("replicated") => return maelstrom::run::<Replicated<Store>>(),
        Ok(_) => return maelstrom::run::<examples::lin_kv::KvNode>(),
        Err(_) => {}
    }

    let parts: [(&str, fn()); 4] = [
        ("cpu", compare_cpu),
        ("growth", measure_growth),
        ("large", move_large_data),
        ("simulation", simulation::compare_cpu),
    ];
    let wanted: Vec<String> = env::args().skip(1).filter(|arg| !arg.starts_with('-')).collect();

    for (name, part) in parts {
        if wanted.is_empty() || wanted.iter().any(|wanted| wanted == name) {
            part();
        }
    }
    Ok(())
}

fn compare_cpu() {
    let writes: u16 = full_or_tiny(30_000, 300);

    for _ in 0..3 {
        let [ours, example] = ["replicated", "example"].map(|kind| {
            let mut cluster = Cluster::new(kind);

            assert_eq!(cluster.write(writes.into(), 1_000), 0);
            FOUNDERS.map(|name| cluster.cpu_seconds(name)).iter().sum::<f64>() * 1e6 / f64::from(writes)
        });
        println!("CPU time per write: {ours:.0} µs, {:.2} times the example `lin-kv`", ours / example);
    }
}

/// The file grows until it is compacted, so each figure is the largest within a stretch of 100,000 writes.
fn measure_growth() {
    let mut cluster = Cluster::new("replicated");

    for (skipped, total) in full_or_tiny([(0, 100_000), (800_000, 1_000_000)], [(0, 200), (100, 500)]) {
        if skipped > 0 {
            cluster.write(skipped, 1_000);
        }

        let (mut disk, mut restart) = (0_f64, 0_f64);
        for _ in 0..full_or_tiny(20, 2) {
            cluster.write(full_or_tiny(5_000, 100), 1_000);
            disk = disk.max(cluster.disk_megabytes("n2"));

            cluster.kill("n2");
            cluster.start("n2");
            restart = restart.max(cluster.cpu_seconds("n2"));
        }

        let memory = cluster.peak_megabytes("n0");
        println!(
            "after {total} writes: disk {disk:.1} MB, memory {memory:.1} MB, restart {restart:.3} s of CPU time"
        );
    }
}

fn move_large_data() {
    let members = json!({"type": "$replicated.members"});
    let mut cluster = Cluster::new("replicated");

    let keys = full_or_tiny(1_000_000, 1_000);
    let errors = cluster.write(keys, keys);
    let filled = cluster.insist("n0", &members);
    println!("{keys} keys, with {errors} errors: term {}", filled["term"]);
    println!("peak memory in MB: {:.0?}", FOUNDERS.map(|name| cluster.peak_megabytes(name)));

    let began = Instant::now();
    let other = FOUNDERS.into_iter().find(|name| filled["leader"] != *name).unwrap();
    cluster.kill(filled["leader"].as_str().unwrap());
    cluster.insist(other, &json!({"type": "write", "key": 0, "value": 0}));
    println!("a failover takes {:.1?}: term {}", began.elapsed(), cluster.insist(other, &members)["term"]);

    let began = Instant::now();
    cluster.start("n3");
    let joined = cluster.insist(other, &json!({"type": "$replicated.add_member", "node": "n3"}));
    println!("a member joins by a snapshot in {:.1?}: term {}", began.elapsed(), joined["term"]);
}
