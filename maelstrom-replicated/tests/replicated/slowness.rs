//! Tests that a slow disk, link or handler makes the service slow, and nothing worse. All times are virtual.

use maelstrom_admin::{ELECTION_TIMEOUT_MS, Role};
use serde_json::json;

use crate::{
    ledger::{LOAD_TIME, add, note},
    machines::{FAST, Machines, Speed},
    rig::THREE,
};

fn fast() -> Machines {
    Machines::new(&THREE, FAST, 0).serving()
}

#[test]
fn a_slow_cluster_starts_fails_over_and_serves() {
    for (speed, load_time, work, limit) in [
        (Speed { sync: 1_000, ..FAST }, 0, 0, 30_000),
        (Speed { latency: 500, ..FAST }, 0, 0, 30_000),
        (FAST, 3_000, 0, 30_000),
        (FAST, 0, 3_000, 30_000),
        (Speed { sync: 3_000, ..FAST }, 0, 0, 120_000),
        (Speed { latency: 2_000, ..FAST }, 0, 0, 120_000),
        (FAST, 20_000, 0, 120_000),
    ] {
        for seed in 0..3 {
            let machines = Machines::new(&THREE, speed, seed);
            LOAD_TIME.set(load_time);

            let mut machines = machines.serving();
            machines.retry("n1", &add(work), limit);
            for name in THREE.repeat(3) {
                assert_eq!(machines.retry(name, &add(work), limit), 0, "the timeouts have adapted");
            }

            let [leader, follower, _] = machines.roles();
            let killed_at = machines.now;
            machines.kill(leader);
            machines.retry(follower, &add(work), limit);
            println!("{speed:?}, load {load_time}, work {work}: failover in {} ms", machines.now - killed_at);
        }
    }
}

#[test]
fn the_timeouts_return_to_normal() {
    let mut machines = fast();
    machines.retry("n0", &add(3_000), 30_000);
    assert!(machines.logs.contains("is slow, so the election timeout is now 5600 ms"));

    machines.run(65_000);
    for name in THREE {
        assert_eq!(machines.status(name).election_timeout_ms, ELECTION_TIMEOUT_MS);
    }
}

#[test]
fn a_freeze_that_the_host_reports_does_not_delay_the_next_failover() {
    for seed in 0..20 {
        let mut machines = Machines::new(&THREE, FAST, seed).serving();
        let [frozen, ..] = machines.roles::<3>();

        machines.send(frozen, add(0));
        machines.run(seed % 5);
        machines.stall(frozen, 12_000);
        machines.run(11_990 + seed * 5);

        machines.call(frozen, json!({"type": "$replicated.status", "after_freeze": true}));
        machines.run(3_000);

        let [leader, follower, _] = machines.roles();
        machines.kill(leader);
        machines.retry(follower, &add(0), 4_000);
    }
}

#[test]
fn a_rare_but_regular_delay_stops_costing_elections() {
    for (sync, work) in [(1_000, 0), (0, 3_000)] {
        let mut machines = fast();
        machines.set_speed(Speed { sync, ..FAST });

        let failures = [0; 6].map(|_| {
            machines.run(100_000);
            machines.retry("n0", &add(work), 60_000)
        });
        assert_eq!(failures[2..], [0; 4]);
    }
}

#[test]
fn a_longer_election_timeout_saves_the_first_slow_request() {
    let mut machines = Machines::new(&THREE, FAST, 0);
    machines.deployment["election_timeout_ms"] = json!(4_000);

    assert_eq!(machines.serving().retry("n1", &add(3_000), 4_000), 0);
}

#[test]
fn one_slow_follower_slows_down_nobody_else() {
    for speed in [Speed { sync: 1_000, ..FAST }, Speed { latency: 500, ..FAST }] {
        let mut machines = fast();
        let [leader, slow, _] = machines.roles();
        machines.speeds.insert(slow, speed);

        for _ in 0..20 {
            assert_eq!(machines.retry(leader, &add(0), 10), 0);
            machines.run(500);
        }
        assert_eq!(machines.status(leader).election_timeout_ms, ELECTION_TIMEOUT_MS);
    }
}

#[test]
fn a_member_joins_over_a_thin_link() {
    for bytes_per_ms in [400, 50] {
        let mut machines = fast();
        let [leader, far, _] = machines.roles();
        for key in 0..20 {
            machines.retry(leader, &note(key, 100_000), 1_000);
        }

        machines.speeds.insert(far, Speed { bytes_per_ms, ..FAST });
        machines.wipe(far);
        machines.run(3_000 + 2_500_000 / bytes_per_ms);
        assert_eq!(machines.status(far).role, Role::Follower);
    }
}

#[test]
fn a_distant_member_gets_its_vote_under_load() {
    for latency in [90, 500] {
        let mut machines = fast();
        let [leader, far, _] = machines.roles();

        machines.speeds.insert(far, Speed { latency, ..FAST });
        machines.wipe(far);
        for _ in 0..300 {
            machines.send(leader, add(0));
            machines.run(50);
        }
        assert_eq!(machines.status(far).role, Role::Follower);
    }
}

#[test]
fn a_large_write_needs_no_second_attempt() {
    let mut machines = fast();
    machines.set_speed(Speed { bytes_per_ms: 12_500, ..FAST });

    assert_eq!(machines.retry("n1", &note(0, 12_000_000), 2_000), 0);
}

#[test]
fn a_follower_that_is_always_too_slow_does_not_let_the_log_grow() {
    for speed in
        [Speed { latency: 75, ..FAST }, Speed { sync: 1_000, ..FAST }, Speed { bytes_per_ms: 20, ..FAST }]
    {
        let mut machines = Machines::new(&THREE, FAST, 0);
        machines.limits.log_bytes = 20_000;
        machines.limits.message_bytes = 5_000;

        let mut machines = machines.serving();
        let [leader, slow, _] = machines.roles();
        machines.speeds.insert(slow, speed);

        for _ in 0..20 {
            for key in 0..50 {
                machines.send(leader, note(key, 1_000));
                machines.run(15);
            }

            let bytes = machines.disk(leader).part("$replicated/log").to_batch().to_string().len();
            assert!(bytes < 12 * 20_000, "{bytes} bytes with {speed:?}");
        }
    }
}

#[test]
fn no_member_holds_a_request_until_its_key_expires() {
    let mut machines = Machines::new(&THREE, FAST, 0);
    machines.deployment["election_timeout_ms"] = json!(80_000);

    let mut machines = machines.serving();
    machines.isolated.insert("n1");
    machines.run(20_000);

    let sent = machines.now;
    assert_eq!(machines.call("n1", add(0))["code"], 11);
    assert_eq!(machines.now - sent, 8_000);
}
