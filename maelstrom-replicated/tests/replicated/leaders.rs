//! Tests that leadership moves to a better suited member, however slow that is, and otherwise stays where it is.

use maelstrom::rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};
use maelstrom_admin::{ELECTION_TIMEOUT_MS, Role};

use crate::{
    ledger::{add, note},
    machines::{FAST, Machines, Name, Speed},
    rig::{FIVE, THREE},
};

#[test]
fn a_slow_member_leads_if_no_other_should() {
    let breaks: fn(&mut Machines, Name) = |machines, name| _ = machines.broken.insert(name);
    let upgrades: fn(&mut Machines, Name) = |machines, name| _ = machines.upgraded.insert(name);

    for (names, speed) in [
        (&THREE[..], Speed { sync: 400, ..FAST }),
        (&THREE, Speed { sync: 3_000, ..FAST }),
        (&THREE, Speed { latency: 700, ..FAST }),
        (&FIVE, Speed { sync: 1_000, latency: 100, ..FAST }),
    ] {
        for change in [breaks, upgrades] {
            let mut machines = Machines::new(names, FAST, 0).serving();
            let (slow, others) = names.split_last().unwrap();
            machines.speeds.insert(slow, speed);

            for name in others.iter().rev() {
                machines.run(1_000);
                change(&mut machines, name);
                machines.start(name);
            }
            machines.retry("n0", &add(0), 60_000);

            for _ in 0..10 {
                machines.run(1_000);
                assert_eq!(machines.retry("n0", &add(0), 20_000), 0, "{speed:?}");
            }
            assert_eq!(machines.status(slow).role, Role::Leader);
        }
    }
}

#[test]
fn a_leader_that_slows_down_hands_over_and_leaves_no_long_timeouts() {
    let disk: fn(u64) -> Speed = |sync| Speed { sync, ..FAST };
    let network: fn(u64) -> Speed = |time| Speed { latency: time / 2, ..FAST };

    for speed in [disk, network] {
        let mut machines = Machines::new(&THREE, FAST, 0).serving();

        for time in [300, 500, 750, 1_100, 1_600].into_iter().chain([2_400; 7]) {
            machines.speeds.insert("n0", speed(time));
            for _ in 0..8 {
                machines.send("n1", add(0));
                machines.run(500);
            }
        }

        assert_eq!(machines.logs.matches("hands the leadership to").count(), 1);
        assert_eq!(machines.retry("n1", &add(0), 10), 0);
        assert_eq!(machines.status("n1").election_timeout_ms, ELECTION_TIMEOUT_MS);
    }
}

#[test]
fn a_leader_whose_links_are_too_thin_for_its_writes_hands_over() {
    let mut machines = Machines::new(&THREE, FAST, 0).serving();
    machines.speeds.insert("n0", Speed { bytes_per_ms: 100, ..FAST });

    for _ in 0..40 {
        machines.retry("n1", &note(0, 50_000), 10_000);
    }
    assert_eq!(machines.logs.matches("hands the leadership to").count(), 1);
    assert_eq!(machines.retry("n1", &note(0, 50_000), 10), 0);
}

#[test]
fn slowness_that_any_leader_would_have_causes_no_handover() {
    let mut rng = ChaCha8Rng::seed_from_u64(0);

    for (speed, request, interval) in [
        (Speed { sync: 300, ..FAST }, add(0), 200),
        (Speed { sync: 2_000, ..FAST }, add(0), 500),
        (Speed { latency: 500, ..FAST }, add(0), 500),
        (Speed { bytes_per_ms: 20, ..FAST }, note(0, 15_000), 1_000),
        (FAST, add(600), 600),
        (FAST, add(3_000), 3_000),
    ] {
        let mut machines = Machines::new(&THREE, speed, 0).serving();

        for _ in 0..150 {
            for own in machines.speeds.values_mut() {
                own.sync = rng.random_range(speed.sync / 2..=speed.sync * 3 / 2);
            }
            machines.send("n1", request.clone());
            machines.run(interval);
        }

        assert!(machines.logs.contains("is slow, so the election timeout"), "{speed:?}");
        assert!(!machines.logs.contains("hands the leadership to"), "{speed:?}, {request}");
        machines.retry("n1", &add(0), 60_000);
    }
}

#[test]
fn unfit_members_hold_no_elections_and_serve_once_one_is_fit() {
    let mut machines = Machines::new(&THREE, FAST, 0).serving();
    machines.broken.extend(THREE);
    for name in THREE {
        machines.start(name);
    }
    machines.run(5_000);

    let term = machines.status("n0").term;
    machines.run(10_000);
    assert_eq!(machines.status("n0").term, term);

    let [leader, follower, _] = machines.roles();
    machines.broken.remove(follower);
    machines.retry(leader, &add(0), 8_000);
}

#[test]
fn a_leader_that_stops_skips_unfit_members() {
    for broken in ["n1", "n2"] {
        let mut machines = Machines::new(&THREE, FAST, 0).serving();
        machines.broken.insert(broken);
        machines.start(broken);
        machines.run(3_000);

        let term = machines.status("n0").term;
        machines.stop("n0");
        assert_eq!(machines.retry(broken, &add(0), 100), 0);
        assert_eq!(machines.status(broken).term, term + 1);
    }
}

#[test]
fn a_leader_that_stops_hands_over_to_members_that_have_just_restarted() {
    let mut machines = Machines::new(&THREE, FAST, 0).serving();
    for name in ["n1", "n2"] {
        machines.stop(name);
        machines.start(name);
        machines.run(400);
    }

    machines.stop("n0");
    assert_eq!(machines.retry("n1", &add(0), 100), 0);
}

#[test]
fn a_member_that_is_cut_off_ends_its_open_requests() {
    for name in ["n0", "n1"] {
        let mut machines = Machines::new(&THREE, FAST, 0).serving();
        machines.run(500);
        machines.isolated.insert(name);

        let sent = machines.now;
        assert_eq!(machines.call(name, add(0))["code"], 0);
        assert_eq!((machines.now - sent) / 1_000, 4);
    }
}

#[test]
fn short_bursts_of_slowness_cause_no_handover() {
    for burst in [20, 50, 80] {
        let mut machines = Machines::new(&THREE, FAST, 0).serving();

        for name in THREE.repeat(2) {
            for tick in 0..150 {
                machines.speeds.insert(name, Speed { sync: if tick < burst { 300 } else { 0 }, ..FAST });
                machines.send("n1", add(0));
                machines.run(100);
            }
        }
        assert_eq!(machines.status("n0").term, 1, "{burst}");
    }
}

#[test]
fn a_follower_that_cannot_measure_hides_no_faster_successor() {
    let mut machines = Machines::new(&THREE, FAST, 0).serving();
    machines.of_first_revision.insert("n1");
    machines.speeds.insert("n0", Speed { sync: 300, ..FAST });

    for _ in 0..60 {
        machines.send("n1", add(0));
        machines.run(500);
    }
    assert!(machines.logs.contains("n0 hands the leadership to n2"));
}
