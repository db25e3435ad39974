//! The moment at which an upgrade can no longer be rolled back.

use maelstrom::rand::{
    RngExt, SeedableRng,
    rngs::ChaCha8Rng,
    seq::{IndexedRandom, SliceRandom},
};
use maelstrom_admin::Role;
use serde_json::json;

use crate::{
    generated::cases,
    ledger::add,
    machines::{FAST, Machines, Name, Speed},
    rig::{FIVE, THREE},
};

fn upgrade(machines: &mut Machines, names: &[Name]) {
    for name in names {
        machines.stop(name);
        machines.upgraded.insert(name);
        machines.start(name);
        machines.run(2_000);
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_no_hiccup_of_the_last_old_member_ends_the_rollback() {
    for case in cases(12) {
        let mut rng = ChaCha8Rng::seed_from_u64(case);
        let mut names = FIVE[..*[3, 3, 5].choose(&mut rng).unwrap()].to_vec();
        let mut machines = Machines::new(&names, FAST, case).serving();

        // An earlier stop says nothing about a member that has returned.
        names.shuffle(&mut rng);
        let old = names.pop().unwrap();
        machines.stop(old);
        machines.start(old);
        machines.run(1_000);
        upgrade(&mut machines, &names);

        for _ in 0..2 {
            let time = rng.random_range(1_000..14_500);
            match rng.random_range(0..5) {
                0 => machines.stall(old, time),
                1 => machines.kill(old),
                2 => machines.separate(old, &names),
                3 => machines.cut.extend(names.iter().map(|name| (*name, old))),
                _ => machines.cut.extend(names.iter().map(|name| (old, *name))),
            }
            machines.run(time);

            machines.cut.clear();
            if !machines.is_running(old) {
                machines.start(old);
            }
            machines.retry(names[0], &add(0), 20_000);
            machines.run(1_000);
            assert_eq!(machines.status(names[0]).data_version, 0, "CASE={case}");
        }

        machines.upgraded.clear();
        for name in &names {
            machines.start(name);
        }
        machines.retry(old, &add(0), 20_000);
    }
}

#[test]
fn the_data_is_converted_once_the_last_old_member_is_gone() {
    let check = |end: fn(&mut Machines), wait: u64, line: &str| {
        let mut machines = Machines::new(&THREE, FAST, 0).serving();
        upgrade(&mut machines, &["n0", "n1"]);

        let began = machines.now;
        end(&mut machines);
        machines.retry("n0", &add(0), wait + 2_000);
        assert!(machines.now >= began + wait);

        machines.run(500);
        assert_eq!(machines.status("n0").data_version, 1);
        assert_eq!(
            machines.logs.matches(&format!("which ends the rollback if it succeeds: {line}\n")).count(),
            1
        );
    };
    let return_upgraded = |machines: &mut Machines| {
        machines.upgraded.insert("n2");
        machines.start("n2");
    };

    check(|machines| machines.stop("n2"), 0, "n2 has stopped");
    check(|machines| machines.kill("n2"), 15_000, "n2 has been silent for 15s");
    check(return_upgraded, 0, "all members are upgraded");
}

#[test]
fn an_old_member_that_reaches_only_the_leader_counts_as_silent() {
    for is_restarted in [false, true] {
        let mut machines = Machines::new(&FIVE, FAST, 0).serving();
        upgrade(&mut machines, &FIVE[1..]);
        machines.separate("n0", &FIVE);
        machines.run(3_000);

        let leader = FIVE[1..].iter().find(|name| machines.status(name).role == Role::Leader).unwrap();
        machines.cut.retain(|(from, to)| from != leader && to != leader);
        if is_restarted {
            machines.start("n0");
        }

        machines.run(10_000);
        assert_eq!(machines.status(leader).data_version, 0);
        machines.retry(leader, &add(0), 7_000);
    }
}

#[test]
fn the_last_old_member_may_stall_at_any_moment_of_its_removal() {
    for delay in (0..400).step_by(40) {
        let mut machines = Machines::new(&THREE, Speed { latency: 20, ..FAST }, 0).serving();
        upgrade(&mut machines, &["n1", "n2"]);

        let removal = json!({"type": "$replicated.remove_member", "node": "n0"});
        machines.send("n0", removal.clone());
        machines.run(200 + delay);
        machines.stall("n0", 2_000);
        machines.run(2_000);

        machines.retry("n1", &removal, 30_000);
        machines.retry("n1", &add(0), 5_000);
    }
}

#[test]
fn a_leader_does_not_take_its_own_stall_for_the_silence_of_an_old_member() {
    let mut machines = Machines::new(&THREE, FAST, 0).serving();
    upgrade(&mut machines, &["n0", "n1"]);
    machines.stall("n2", 4_000);
    machines.run(3_000);

    machines.stall("n0", 20_000);
    machines.stall("n1", 20_000);
    machines.retry("n0", &add(0), 40_000);
    machines.run(1_000);
    assert_eq!(machines.status("n0").data_version, 0);
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_an_old_member_whose_links_work_in_one_direction_counts_as_silent() {
    for case in cases(20) {
        let mut rng = ChaCha8Rng::seed_from_u64(case);
        let mut names = FIVE[..*[3, 3, 5].choose(&mut rng).unwrap()].to_vec();
        let mut machines = Machines::new(&names, FAST, case).serving();
        machines.log(format_args!("CASE={case}"));

        names.shuffle(&mut rng);
        let old = names.pop().unwrap();
        let (early, late) = names.split_at(rng.random_range(0..names.len()));
        upgrade(&mut machines, early);

        // A member that has yet to catch up keeps asking the others.
        machines.kill(old);
        machines.retry(names[0], &add(0), 20_000);
        machines.start(old);
        machines.run(*[0, 3, 3, 60, 2_000].choose(&mut rng).unwrap());

        let is_deaf = rng.random_bool(0.7);
        machines.cut.extend(names.iter().map(|name| if is_deaf { (*name, old) } else { (old, *name) }));
        upgrade(&mut machines, late);

        machines.retry(names[0], &add(0), 40_000);
        machines.run(500);
        assert_eq!(machines.status(names[0]).data_version, 1);
    }
}

#[test]
fn a_member_that_is_long_gone_is_not_awaited_again() {
    // Of three members, the restarted one is needed, and has its startup wait.
    for (names, outage) in [(&FIVE[..], 3_000), (&THREE, 17_000)] {
        let mut machines = Machines::new(names, FAST, 0).serving();
        let (gone, others) = names.split_last().unwrap();
        machines.kill(gone);

        for name in others.iter().rev() {
            machines.run(18_000);
            upgrade(&mut machines, &[name]);
            machines.retry(if *name == "n0" { "n1" } else { "n0" }, &add(0), outage);
        }
    }
}

#[test]
fn a_member_does_not_take_its_own_lost_link_for_the_silence_of_an_old_leader() {
    for case in 0..6 {
        let mut machines = Machines::new(&THREE, FAST, case).serving();
        upgrade(&mut machines, &["n1", "n2"]);
        machines.separate("n0", &["n1"]);
        machines.run(20_000);

        machines.stall("n0", 5_000);
        machines.run(5_000);
        machines.cut.clear();

        machines.retry("n1", &add(0), 20_000);
        machines.run(500);
        assert_eq!(machines.status("n1").data_version, 0);
    }
}
