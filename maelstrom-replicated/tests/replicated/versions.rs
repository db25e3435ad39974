//! Tests that the data is migrated once, and only when no older member can become leader any more.

use std::time::Duration;

use maelstrom::{
    Durable, Error, Result,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
    storage::Storage,
};
use maelstrom_replicated::{__private::Limits, Replicated};
use maelstrom_workbench::{Simulation, nemesis::Nemesis};
use serde_json::json;

use crate::{
    generated::cases,
    nodes::TINY,
    rig::{FIVE, Rig, THREE, pay},
};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Euros {
    total: Durable<u64>,
}

#[maelstrom::node(not_atomic, durable(total))]
impl Euros {
    #[rpc(reply(total))]
    fn pay(&mut self, amount: u64) -> u64 {
        *self.total += amount;
        *self.total
    }
}

/// A second migration would multiply the total again. Two totals can't be migrated.
#[derive(Debug, Default)]
struct Cents {
    total: Durable<u64>,
}

const UNCONVERTIBLE: u64 = 7_000;
const TOO_LARGE: u64 = 8_000;

#[maelstrom::node(not_atomic, version = 1, convert(1 = Self::convert), durable(total))]
impl Cents {
    #[init]
    fn new(_limits: Limits) -> Self {
        Self::default()
    }

    fn convert(storage: Storage<'_>) -> Result<()> {
        let euros: u64 = storage.get("total")?.unwrap_or_default();
        storage.put("total", &(100 * euros))?;

        match euros {
            UNCONVERTIBLE => Err(Error::abort("on purpose")),
            TOO_LARGE => storage.put("large", &"x".repeat(TINY.batch_bytes)),
            _ => Ok(()),
        }
    }

    #[rpc(reply(total))]
    fn pay(&mut self, amount: u64) -> u64 {
        *self.total += 100 * amount;
        *self.total / 100
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Runs {
    Nothing,
    Old,
    New,
}

fn is_converted(rig: &Rig) -> bool {
    rig.disks.values().any(|disk| disk.to_batch().to_string().contains("needs a program of version 1"))
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_any_order_of_upgrades_rollbacks_and_kills_converts_at_the_right_moment() {
    for case in cases(20) {
        let mut rng = ChaCha8Rng::seed_from_u64(case);
        let names = &["n0", "n1", "n2", "n3", "n4"][..if case % 4 == 0 { 5 } else { 3 }];
        let mut rig = Rig::with_seed::<Euros>(names, case);
        let mut programs = vec![Runs::Old; names.len()];
        let mut total = rig.pay("n0", 1);
        let mut should_be_converted = false;

        for _ in 0..12 {
            let index = rng.random_range(0..names.len());
            programs[index] = [Runs::Nothing, Runs::Old, Runs::New, Runs::New][rng.random_range(0..4)];
            match programs[index] {
                Runs::Nothing => rig.kill(names[index]),
                Runs::Old => rig.start::<Euros>(names[index], names),
                Runs::New => rig.start::<Cents>(names[index], names),
            }
            rig.run(5_000);

            let [old, new] =
                [Runs::Old, Runs::New].map(|kind| programs.iter().filter(|own| **own == kind).count());
            should_be_converted |= old == 0 && 2 * new > names.len();
            assert_eq!(is_converted(&rig), should_be_converted, "CASE={case}: {programs:?}");

            if 2 * (old + new) > names.len() && (new > 0 || !should_be_converted) {
                let running = programs.iter().position(|own| *own != Runs::Nothing).unwrap();

                total += 1;
                assert_eq!(rig.call(names[running], pay(1))["total"], total, "CASE={case}: {programs:?}");
            }
        }
    }
}

#[test]
fn an_old_member_that_has_missed_the_conversion_says_so() {
    let mut rig = Rig::new::<Euros>(&THREE);
    rig.pay("n0", 1);

    rig.isolate("n2");
    rig.start::<Cents>("n0", &THREE);
    rig.start::<Cents>("n1", &THREE);
    rig.run(5_000);

    rig.heal();
    rig.run(1_000);
    assert!(rig.status("n2").ends_with("can't start the service"));

    rig.start::<Euros>("n2", &THREE);
    rig.run(1_000);
    assert!(rig.logs.contains("this data needs a program of version 1, and `Euros` has version 0"));
}

#[test]
fn a_conversion_that_fails_says_so_at_the_first_upgrade_and_changes_nothing() {
    for (total, cause) in [(UNCONVERTIBLE, "on purpose"), (TOO_LARGE, "the limit is")] {
        let mut rig = Rig::new::<Euros>(&THREE);
        rig.pay("n0", total);
        let before = rig.member::<Euros>("n0").stored();

        for name in THREE {
            rig.start::<Cents>(name, &THREE);
            rig.run(3_000);

            assert!(rig.failures.iter().any(|failure| failure.starts_with(name) && failure.contains(cause)));
            assert!(rig.status(name).contains("can't start the service"));
        }

        rig.start::<Euros>("n1", &THREE);
        rig.run(3_000);
        assert_eq!(rig.pay("n0", 0), total);
        assert_eq!(rig.member::<Euros>("n1").stored(), before);
        rig.failures.clear();
    }
}

#[test]
fn a_simulated_upgrade_survives_kills() {
    let every = |seconds, fault: Nemesis| fault.interval(Duration::from_secs(seconds));

    Simulation::<Replicated<Euros>>::model::<Euros>()
        .load(|till, _| till.pay(1).into())
        .nodes(3)
        .rate(5.0)
        .upgrade_with::<Replicated<Euros>, Replicated<Cents>>(|_| Limits::USUAL)
        .nemeses([every(2, Nemesis::upgrades()), every(3, Nemesis::kills())])
        .time_limit(Duration::from_secs(25))
        .eventually_across("the new version runs", |nodes| {
            nodes.of::<Replicated<Cents>>().iter().any(|member| member.node().is_some())
        })
        .seeds(0..5)
        .run()
        .assert_valid();
}

/// Each start writes, also the one that converts.
#[derive(Debug, Default)]
struct Fenced {
    total: Durable<u64>,
    epoch: Durable<u64>,
}

#[maelstrom::node(not_atomic, version = 1, convert(1 = Cents::convert), durable(total, epoch))]
impl Fenced {
    #[loaded]
    fn fence(&mut self) {
        *self.epoch += 1;
    }

    #[rpc(reply(total))]
    fn pay(&mut self, amount: u64) -> u64 {
        *self.total += 100 * amount;
        *self.total / 100
    }
}

#[test]
fn a_leader_applies_its_own_conversion() {
    for names in [&THREE[..1], &THREE] {
        let mut rig = Rig::new::<Euros>(names);
        let mut total = rig.pay("n0", 5);

        for name in names.iter().cycle().take(3 * names.len()) {
            rig.start::<Fenced>(name, names);
            rig.run(3_000);

            total += 1;
            assert_eq!(rig.pay("n0", 1), total);
            rig.run(500);

            if is_converted(&rig) {
                let copies: Vec<_> = names.iter().map(|name| rig.member::<Fenced>(name).stored()).collect();
                assert!(copies.iter().all(|copy| *copy == copies[0]));
                assert!(copies[0].to_batch().to_string().contains("needs a program of version 1"));
            }
        }
        assert!(is_converted(&rig));
    }
}

#[test]
fn the_waits_for_a_lost_old_leader_do_not_add_up() {
    for (names, seed) in [(&THREE[..], 0), (&THREE, 1), (&FIVE, 2)] {
        for restarted in 0..names.len() {
            let mut rig = Rig::with_seed::<Euros>(names, seed);
            rig.pay("n0", 1);

            rig.deployment = json!({});
            for name in &names[1..] {
                rig.start::<Cents>(name, names);
                rig.run(3_000);
            }
            assert!(rig.status("n0").starts_with("leader"));

            rig.kill("n0");
            for name in &names[1..=restarted] {
                rig.start::<Cents>(name, names);
            }

            rig.run(13_000);
            assert!(!is_converted(&rig), "{restarted} of {names:?}");
            rig.run(6_000);
            assert!(is_converted(&rig), "{restarted} of {names:?}");
            assert_eq!(rig.pay("n1", 1), 2);
        }
    }
}

#[test]
fn an_old_leader_counts_while_any_member_hears_it() {
    for cut_off in ["n1", "n2"] {
        let mut rig = Rig::new::<Euros>(&THREE);
        rig.pay("n0", 1);

        rig.deployment = json!({});
        for name in ["n1", "n2"] {
            rig.start::<Cents>(name, &THREE);
            rig.run(3_000);
        }

        rig.holds = Box::new(move |message| {
            let ends = [&message["src"], &message["dest"]];
            ["n0", cut_off].iter().all(|name| ends.iter().any(|end| *end == name))
        });
        rig.run(17_000);

        // The wait begins only now, also for the member that has not heard the leader for long.
        rig.kill("n0");
        rig.run(13_000);
        assert!(!is_converted(&rig));
        rig.run(6_000);
        assert!(is_converted(&rig));
    }
}
