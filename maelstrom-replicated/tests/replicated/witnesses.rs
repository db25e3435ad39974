//! Tests that a witness's report to a starting member protects a write permanently, and never blocks a healthy majority.

use maelstrom::rand::{
    RngExt, SeedableRng,
    rngs::ChaCha8Rng,
    seq::{IndexedRandom, SliceRandom},
};
use maelstrom_admin::Role;
use maelstrom_replicated::__private::Limits;
use serde_json::json;

use crate::{
    generated::cases,
    ledger::add,
    machines::{FAST, Machines, Name, Speed},
    nodes::TINY,
    rig::{FIVE, THREE},
};

/// Returns a cluster in which the first name leads.
fn cluster(names: &[Name], case: u64) -> Machines {
    let mut machines = Machines::new(names, FAST, case);
    machines.log(format_args!("CASE={case}"));
    if case % 2 == 1 {
        machines.limits = Limits { log_bytes: 2_000, ..TINY };
    }

    let mut machines = machines.serving();
    machines.run(500);
    assert_eq!(machines.status(names[0]).role, Role::Leader);
    machines
}

fn write(machines: &mut Machines, count: usize) {
    for _ in 0..count {
        machines.retry("n0", &add(0), 1_000);
    }
}

/// A bare majority has some writes, and one of its disks forgets them. The others of that majority answer it, and then stay away.
#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_an_old_disk_loses_no_write_once_its_witnesses_have_answered() {
    for case in cases(40) {
        let mut rng = ChaCha8Rng::seed_from_u64(case);
        let names = &FIVE[..*[3, 3, 5].choose(&mut rng).unwrap()];
        let mut machines = cluster(names, case);

        let mut witnesses = names.to_vec();
        let behind = witnesses.split_off(names.len() / 2 + 1);
        witnesses.shuffle(&mut rng);
        let old = witnesses.pop().unwrap();

        for name in &behind {
            machines.kill(name);
        }
        let copy = machines.disks[old].clone();
        write(&mut machines, *[1, 1, 2, 20].choose(&mut rng).unwrap());

        // A witness that restarts forgets its latest marks, and what was acknowledged to it.
        witnesses.iter().filter(|_| rng.random()).for_each(|name| machines.start(name));
        for name in &witnesses {
            machines.separate(name, &behind);
        }
        machines.disks.insert(old, copy);
        machines.start(old);
        machines.run(*[2, 5, 100, 3_000].choose(&mut rng).unwrap());

        machines.isolated.extend(&witnesses);
        for name in &behind {
            machines.start(name);
        }
        machines.run(18_000);
        machines.serves(&behind, 3_000);

        machines.isolated.clear();
        machines.cut.clear();
        for name in names {
            machines.retry(name, &add(0), 20_000);
        }
    }
}

/// Restarts amid changing partitions leave votes and entries that only some members have. Then a minority stays nearly cut off.
#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_sound_disks_catch_up_from_any_witnesses() {
    for case in cases(20) {
        let mut rng = ChaCha8Rng::seed_from_u64(case);
        let mut names = FIVE[..*[3, 5, 5].choose(&mut rng).unwrap()].to_vec();

        // No log is shortened, because only a leader sends snapshots.
        let mut machines = Machines::new(&names, Speed { sync: rng.random_range(0..20), ..FAST }, case);
        machines.limits = Limits { log_bytes: Limits::USUAL.log_bytes, ..TINY };
        machines.deployment["startup_wait_ms"] = json!(500);
        machines.log(format_args!("CASE={case}"));
        let mut machines = machines.serving();

        for _ in 0..12 {
            machines.cut.clear();
            for name in &names {
                let others: Vec<_> = names.iter().copied().filter(|_| rng.random_bool(0.35)).collect();
                machines.separate(name, &others);
                machines.send(name, add(0));
            }

            machines.run(rng.random_range(0..60));
            names.iter().filter(|_| rng.random_bool(0.3)).for_each(|name| machines.start(name));
            machines.run(*[10, 50, 850, 1_500, 3_000].choose(&mut rng).unwrap());
        }

        // The minority stays connected to one member, which may still need its entries.
        names.shuffle(&mut rng);
        let sound = names.split_off(names.len() / 2);
        machines.cut.clear();
        for name in &names {
            machines.separate(name, &[&names, &sound[1..]].concat());
        }
        sound[1..].iter().for_each(|name| machines.start(name));

        assert!((0..30).any(|_| machines.serves(&sound, 1_000)), "{sound:?} do not serve");
        assert!(!machines.logs.contains("this disk is old"), "a false alarm");
    }
}

#[test]
fn the_proof_of_an_old_disk_outlasts_its_witness_and_a_restart() {
    let mut machines = cluster(&THREE, 0);
    machines.kill("n2");
    let copy = machines.disks["n0"].clone();
    write(&mut machines, 1);

    machines.disks.insert("n0", copy);
    machines.start("n0");
    machines.run(500);
    machines.kill("n1");
    machines.start("n2");

    for _ in 0..2 {
        machines.run(20_000);
        let recovery = machines.status("n0").recovery.unwrap();
        assert_eq!(recovery.to_string(), "has an old disk, and waits to hear from n1");
        assert!(!machines.serves(&["n0", "n2"], 3_000));
        machines.start("n0");
    }

    machines.start("n1");
    machines.run(5_000);
    assert_eq!(machines.call("n0", json!({"type": "read"}))["total"], 2);

    machines.start("n0");
    machines.kill("n1");
    machines.retry("n0", &add(0), 20_000);
}

#[test]
fn an_uncommitted_entry_of_a_leader_that_is_lost_stops_nobody() {
    for (case, missed_writes, is_restarted) in [(0, 0, false), (1, 30, false), (2, 0, true), (3, 3, true)] {
        let mut machines = cluster(&THREE, case);
        machines.kill("n1");
        write(&mut machines, missed_writes);
        machines.run(500);

        machines.separate("n0", &["n2"]);
        machines.separate("n1", &["n2"]);
        assert!(!machines.serves(&["n0"], 100));
        if is_restarted {
            machines.start("n0");
        }

        machines.start("n1");
        machines.run(100);
        machines.kill("n0");
        machines.cut.clear();
        machines.retry("n1", &add(0), 5_000);
    }
}

#[test]
fn an_uncommitted_entry_of_a_member_that_cannot_win_stops_nobody() {
    for (case, dead) in (0..).zip(["n4", "n4", "n0", "n0"]) {
        let mut machines = cluster(&FIVE, case);
        machines.kill("n1");
        machines.separate("n0", &["n2", "n3"]);
        machines.separate("n4", &["n2", "n3"]);
        assert!(!machines.serves(&["n0"], 100));

        machines.kill(dead);
        machines.start("n1");
        machines.retry("n2", &add(0), 20_000);
    }
}

#[test]
fn a_restarted_member_elects_a_slow_one() {
    for case in 0..4 {
        let mut machines = cluster(&THREE, case);
        machines.kill("n2");
        write(&mut machines, 1);
        machines.run(1_000);

        machines.speeds.insert("n1", Speed { sync: 800, latency: 200, ..FAST });
        machines.kill("n0");
        machines.start("n2");
        machines.retry("n2", &add(0), 45_000);
    }
}
