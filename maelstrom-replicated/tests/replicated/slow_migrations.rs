//! Tests that a migration runs once on the leader, after which the data is copied and stored. Its duration causes no
//! election.

use std::{cell::Cell, time::Duration};

use maelstrom::{Durable, Error, Result, storage::Storage};
use serde_json::json;

use crate::{
    operators::{found, load},
    rig::{FIVE, Rig, STEP_TIME, THREE, pay},
};

const DURATIONS: [Duration; 4] =
    [Duration::from_millis(300), Duration::from_secs(2), Duration::from_secs(8), Duration::from_secs(20)];

/// The part of an outage that is not the migration.
const OVERHEAD: Duration = Duration::from_secs(4);

thread_local! {
    static DURATION: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    static RUNS: Cell<u32> = const { Cell::new(0) };
    static FAILS: Cell<bool> = const { Cell::new(false) };
}

#[derive(Default)]
struct Euros {
    total: Durable<u64>,
}

#[maelstrom::node(atomic, durable(total))]
impl Euros {
    #[rpc(reply(total))]
    fn pay(&mut self, amount: u64) -> u64 {
        *self.total += amount;
        *self.total
    }
}

#[derive(Default)]
struct Cents {
    total: Durable<u64>,
}

#[maelstrom::node(atomic, version = 1, convert(1 = Self::to_cents), durable(total))]
impl Cents {
    fn to_cents(storage: Storage<'_>) -> Result<()> {
        RUNS.set(RUNS.get() + 1);
        STEP_TIME.set(STEP_TIME.get() + DURATION.get());

        storage.put("total", &(100 * storage.get::<u64>("total")?.unwrap_or_default()))?;
        if FAILS.get() { Err(Error::abort("on purpose")) } else { Ok(()) }
    }

    #[rpc(reply(total))]
    fn pay(&mut self, amount: u64) -> u64 {
        *self.total += 100 * amount;
        *self.total
    }
}

/// Returns a service of 7 euros, whose members will run on real machines from their next start on.
fn old_service(names: &[&'static str], seed: u64, duration: Duration) -> Rig {
    let mut rig = Rig::with_seed::<Euros>(names, seed);

    rig.pay(names[0], 7);
    rig.run(1_000);
    rig.deployment = json!({});
    DURATION.set(duration);
    rig
}

fn leader_of(rig: &Rig, names: &[&'static str]) -> &'static str {
    names.iter().find(|name| rig.status(name).starts_with("leader")).unwrap()
}

/// Upgrades all members but the leader, and returns that.
fn upgrade_followers(rig: &mut Rig, names: &[&'static str]) -> &'static str {
    let leader = leader_of(rig, names);

    for name in names.iter().filter(|name| **name != leader) {
        RUNS.set(0);
        rig.stop(name);
        rig.start::<Cents>(name, names);
        rig.run(u64::try_from(DURATION.get().as_millis()).unwrap() + 2_000);

        assert_eq!(RUNS.take(), 1, "each upgraded member tries the migration");
        assert_eq!(rig.pay(name, 0), 7);
    }
    leader
}

fn upgrade_all(rig: &mut Rig, names: &[&'static str]) {
    for name in names {
        rig.kill(name);
    }
    for name in names {
        rig.start::<Cents>(name, names);
    }
}

/// Returns the time until a member replies with 700 cents.
fn outage(rig: &mut Rig, name: &str) -> Duration {
    let began = rig.now;

    while !rig.replies.values().any(|reply| reply["total"] == 700) {
        assert!(rig.now < began + Duration::from_mins(2), "the service stays down");

        rig.send("c1", name, pay(0));
        rig.run(250);
    }
    rig.now.saturating_sub(began)
}

fn assert_fails_over_at_once(rig: &mut Rig, names: &[&'static str]) {
    rig.run(1_000);
    let leader = leader_of(rig, names);

    rig.kill(leader);
    rig.run(3_000);
    assert!(names.iter().any(|name| *name != leader && rig.status(name).starts_with("leader")));
}

fn term_of(rig: &mut Rig, name: &str) -> u64 {
    rig.call_as("operator", name, json!({"type": "$replicated.status"}))["term"].as_u64().unwrap()
}

#[test]
fn a_rolling_upgrade_is_down_for_one_migration() {
    for (seed, duration) in (0..).zip(DURATIONS) {
        for names in [&THREE[..], &FIVE] {
            let mut rig = old_service(names, seed, duration);
            let last = upgrade_followers(&mut rig, names);
            let term = term_of(&mut rig, last);

            rig.stop(last);
            rig.run(seed * 200);
            rig.start::<Cents>(last, names);

            let outage = outage(&mut rig, names[1]);
            assert!(outage < duration + OVERHEAD, "{outage:?} for {duration:?}");
            assert_eq!(term_of(&mut rig, last), term + 1);

            assert_fails_over_at_once(&mut rig, names);
            assert_eq!(RUNS.take(), 1);
        }
    }
}

#[test]
fn members_that_are_upgraded_together_are_down_for_one_migration() {
    for (seed, duration) in (0..).zip(DURATIONS) {
        for names in [&THREE[..1], &THREE[..2], &THREE, &FIVE] {
            let mut rig = old_service(names, seed, duration);

            upgrade_all(&mut rig, names);

            let outage = outage(&mut rig, names[0]);
            assert!(outage < duration + OVERHEAD, "{outage:?} for {duration:?}");

            rig.run(8_000);
            assert_eq!(RUNS.take(), 1);

            rig.copies.sort_by_key(|(name, _)| *name);
            let copies: Vec<_> =
                rig.copies.iter().map(|(name, data)| (*name, data.get("total").unwrap().as_str())).collect();
            assert_eq!(copies, names.iter().map(|name| (*name, "7")).collect::<Vec<_>>());
        }
    }
}

#[test]
fn an_older_backup_is_migrated_once() {
    let old = old_service(&THREE[..1], 0, Duration::from_secs(8));
    let records = old.member::<Euros>("n0").stored().to_batch().to_string().parse().unwrap();

    let mut rig = Rig::new::<Cents>(&[]);
    rig.deployment = json!({});
    upgrade_all(&mut rig, &THREE);

    assert_eq!(found(&mut rig, "n0", Some("old"))["type"], "$replicated.found_ok");
    rig.run(1_000);
    assert_eq!(load(&mut rig, "n0", "old", &[records], 0)["type"], "$replicated.load_backup_ok");

    assert!(outage(&mut rig, "n1") < DURATION.get() + OVERHEAD);
    rig.run(8_000);
    assert_eq!(RUNS.take(), 1);
}

#[test]
fn a_leader_that_restarts_during_the_migration_is_replaced_at_once() {
    let mut rig = old_service(&THREE, 0, Duration::from_secs(8));

    upgrade_all(&mut rig, &THREE);
    rig.run(5_000);
    assert_eq!(RUNS.take(), 1);

    let leader = leader_of(&rig, &THREE);
    rig.start::<Cents>(leader, &THREE);

    assert!(outage(&mut rig, "n0") < DURATION.get() + OVERHEAD);
    assert_eq!(RUNS.take(), 1);
}

#[test]
fn a_leader_without_room_for_its_copy_gives_way() {
    for duration in DURATIONS {
        let mut rig = old_service(&THREE, 0, duration);
        let last = upgrade_followers(&mut rig, &THREE);

        rig.full_disks = THREE.into_iter().filter(|name| *name != last).collect();
        rig.stop(last);
        rig.start::<Cents>(last, &THREE);
        outage(&mut rig, last);

        assert_eq!(leader_of(&rig, &THREE), last);
        assert_eq!(rig.copies.iter().map(|(name, _)| *name).collect::<Vec<_>>(), [last]);

        let failures = std::mem::take(&mut rig.failures);
        assert!(
            !failures.is_empty() && failures.iter().all(|failure| failure.ends_with("the disk is full")),
            "{failures:?}"
        );
    }
}

#[test]
fn a_slow_migration_that_fails_leaves_no_copy_and_can_be_rolled_back() {
    let mut rig = old_service(&THREE, 0, Duration::from_secs(8));
    FAILS.set(true);

    upgrade_all(&mut rig, &THREE);
    rig.run(40_000);

    for name in THREE {
        assert!(
            rig.failures.iter().any(|failure| failure.starts_with(name) && failure.ends_with("on purpose"))
        );
        rig.start::<Euros>(name, &THREE);
    }
    rig.run(20_000);

    assert_eq!(rig.pay("n0", 1), 8);
    assert!(rig.copies.is_empty());
    rig.failures.clear();
}
