//! All members restart, again and again or from snapshots of their machines.

use maelstrom::rand::{
    RngExt, SeedableRng,
    rngs::ChaCha8Rng,
    seq::{IndexedRandom, SliceRandom},
};
use maelstrom_admin::Role;
use maelstrom_replicated::__private::Limits;

use crate::{
    generated::cases,
    ledger::add,
    machines::{FAST, Machines, Name, Speed},
    nodes::TINY,
    rig::FIVE,
};

fn cluster(case: u64) -> (Machines, Vec<Name>, ChaCha8Rng) {
    let mut rng = ChaCha8Rng::seed_from_u64(case);
    let names = FIVE[..rng.random_range(2..=5)].to_vec();
    let speed = Speed { sync: rng.random_range(0..10), latency: rng.random_range(1..10), ..FAST };

    let mut machines = Machines::new(&names, speed, case);
    machines.log(format_args!("CASE={case}"));
    if rng.random() {
        machines.limits = Limits { log_bytes: 2_000, ..TINY };
    }
    (machines.serving(), names, rng)
}

/// The machines themselves check that no reply misses a write.
fn assert_whole(machines: &mut Machines, names: &[Name]) {
    machines.retry(names[0], &add(0), 10_000);
    machines.run(5_000);

    for name in names {
        assert!(matches!(machines.status(name).role, Role::Leader | Role::Follower), "{name}");
        assert_eq!(machines.stored(name), machines.stored(names[0]));
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_storm_of_restarts_loses_nothing_and_raises_no_alarm() {
    for case in cases(20) {
        let (mut machines, names, mut rng) = cluster(case);

        for _ in 0..60 {
            machines.send(names.choose(&mut rng).unwrap(), add(0));
            machines.run(*[0, 2, 10, 30, 200, 900].choose(&mut rng).unwrap());
            machines.start(names.choose(&mut rng).unwrap());
        }

        assert_whole(&mut machines, &names);
        assert!(!machines.logs.contains("this disk is old"));
    }
}

#[test]
fn snapshots_of_all_machines_go_on_from_the_newest_and_warn() {
    for case in cases(20) {
        let (mut machines, mut names, mut rng) = cluster(case);
        let mut snapshots = Vec::new();
        names.shuffle(&mut rng);

        for name in &names {
            if rng.random_bool(0.3) {
                machines.start(names.choose(&mut rng).unwrap());
                machines.run(2_000);
            }
            machines.retry(name, &add(0), 10_000);
            machines.run(rng.random_range(500..1_000));
            snapshots.push((*name, machines.disks[name].clone()));
        }

        machines.disks.extend(snapshots);
        for name in &names {
            machines.start(name);
        }

        assert_whole(&mut machines, &names);
        assert!(machines.logs.contains("WRITES MAY BE GONE"));
    }
}
