//! The data of one disk, after each step of generated histories. Each begins with a restoration.

use std::collections::BTreeMap;

use maelstrom::{
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng, seq::IndexedRandom},
    storage::Snapshot,
};
use maelstrom_admin::stored::{LOG, LocalCopy};
use serde_json::json;

use crate::{
    generated::cases,
    nodes::TinyBank,
    operators::{founded, operate},
    rig::{Rig, THREE, keyed, pay},
};

const CHUNKS: usize = 3;
const PAYMENTS: usize = 24;

/// Payment `n` has the amount `1 << n`, so a total is a set of payments. Its batch also stores its idempotency key.
struct History {
    rig: Rig,
    rng: ChaCha8Rng,
    requests: Vec<u64>,
    /// The acknowledged payments that each disk is known to have had.
    had: BTreeMap<&'static str, u64>,
}

/// How often the states have occurred that the test is about.
#[derive(Debug, Default)]
struct Coverage {
    acknowledged_only_in_log: usize,
    partial_restorations: usize,
    installed_snapshots: usize,
}

#[test]
fn a_disk_yields_each_acknowledged_write_that_it_had_and_no_half_of_anything() {
    let mut coverage = Coverage::default();

    for case in cases(10) {
        println!("CASE={case}");
        let mut history = History {
            rig: founded(case, Some("sum")),
            rng: ChaCha8Rng::seed_from_u64(case),
            requests: Vec::new(),
            had: BTreeMap::new(),
        };

        for _ in 0..120 {
            history.step();
            history.check(&mut coverage);
        }
        history.check_lone_members();
    }

    let Coverage { acknowledged_only_in_log, partial_restorations, installed_snapshots } = coverage;
    let counts = [acknowledged_only_in_log, partial_restorations, installed_snapshots];
    assert!(cases(10).count() < 10 || !counts.contains(&0), "{coverage:?}");
}

#[test]
fn a_member_without_data_is_refused() {
    let mut rig = founded(0, Some("sum"));
    rig.start::<TinyBank>("n3", &["n3"]);

    for name in ["n0", "n3"] {
        assert_eq!(local_backup(&mut rig, name), None);
    }
}

#[test]
fn a_removed_member_yields_its_data() {
    let mut rig = founded(0, None);
    let [leader, removed, _] = rig.roles();
    rig.pay(leader, 5);

    operate(&mut rig, leader, "remove_member", json!({"node": removed}));
    rig.run(3_000);
    rig.pay(leader, 1);

    assert_eq!(total(&local_backup(&mut rig, removed).unwrap()), 5);
}

impl History {
    fn step(&mut self) {
        let name = *THREE.choose(&mut self.rng).unwrap();

        match self.rng.random_range(0..16) {
            0 => self.rig.isolate(name),
            1 => self.rig.start::<TinyBank>(name, &THREE),
            2 => self.rig.held.clear(),
            3 | 4 => self.rig.heal(),
            5..=8 => self.rig.run(self.rng.random_range(0..1_500)),
            _ if self.had.is_empty() => self.load_some_chunk(),
            _ if self.requests.len() < PAYMENTS => {
                let number = self.requests.len();
                self.requests.push(self.rig.send("c1", name, keyed(&key(number), pay(1 << number))));
            }
            _ => {}
        }
        self.rig.run(1);
    }

    fn load_some_chunk(&mut self) {
        let number = self.rng.random_range(0..CHUNKS);
        let records = json!([["put", format!("$map/\"notes\"/{number}"), "restored"]]);
        let chunk =
            json!({"backup": "sum", "number": number, "records": records, "is_last": number + 1 == CHUNKS});

        for name in THREE {
            self.rig.send("operator", name, json!({"type": "$replicated.load_backup", "chunk": chunk}));
        }
    }

    fn check(&mut self, coverage: &mut Coverage) {
        let reply_to = |number| self.rig.replies.get(self.requests.get(number)?);
        let acknowledged = payments(|number| reply_to(number).is_some_and(|reply| reply["type"] == "pay_ok"));

        let [a, b, c] = THREE.map(|name| self.check_disk(name, acknowledged, coverage));
        assert_eq!(acknowledged & !(a & b | a & c | b & c), 0, "a majority has each acknowledged payment");
    }

    /// Returns the payments of its copy.
    fn check_disk(&mut self, name: &'static str, acknowledged: u64, coverage: &mut Coverage) -> u64 {
        let disk = &self.rig.disks[name];
        let logged = keys_in(disk.part(LOG)) & acknowledged;
        let applied = self.rig.member::<TinyBank>(name).stored();
        let had = self.had.get(name).unwrap_or(&0) | logged | total(&applied);

        let Ok(LocalCopy { data, .. }) = LocalCopy::of(disk) else {
            assert_eq!(had, 0, "{name} is refused");
            coverage.partial_restorations += usize::from(!applied.is_empty());
            return 0;
        };

        assert_eq!(had & !total(&data), 0, "{name} lacks payments");
        assert_eq!(keys_in(&data), total(&data), "{name} has half of a batch");
        assert_eq!(data.map::<u64, String>("notes").unwrap().len(), CHUNKS);

        coverage.acknowledged_only_in_log += usize::from(logged & !keys_in(&without_log(disk)) != 0);
        coverage.installed_snapshots += usize::from(total(disk.part("$replicated/data/1")) > 0);
        self.had.insert(name, had);
        total(&data)
    }

    /// A member that hears no other yields what its disk does, also while it recovers from a restart.
    fn check_lone_members(&mut self) {
        for name in THREE {
            self.rig.isolate(name);
            self.rig.run(3_000);
            let expected = LocalCopy::of(&self.rig.disks[name]).ok().map(|copy| total(&copy.data));

            for _ in 0..2 {
                assert_eq!(local_backup(&mut self.rig, name).as_ref().map(total), expected);
                self.rig.start::<TinyBank>(name, &THREE);
            }
        }
    }
}

/// Returns `None` if the member refuses.
pub(crate) fn local_backup(rig: &mut Rig, name: &str) -> Option<Snapshot> {
    let begun = operate(rig, name, "begin_local_backup", json!({}));
    if begun["code"] == 22 {
        return None;
    }

    let mut data = Snapshot::default();
    for number in 0..begun["chunks"].as_u64().unwrap() {
        let chunk = operate(rig, name, "read_backup", json!({"backup": begun["backup"], "number": number}));
        data.apply(&chunk["records"].to_string().parse().unwrap());
    }
    Some(data)
}

fn without_log(disk: &Snapshot) -> Snapshot {
    let mut disk = disk.clone();

    disk.apply(&json!([["part", LOG, ["truncate", 0]]]).to_string().parse().unwrap());
    disk
}

fn key(number: usize) -> String {
    format!("payment-{number:02}")
}

fn keys_in(data: &Snapshot) -> u64 {
    let text = data.to_batch().to_string();
    payments(|number| text.contains(&key(number)))
}

fn payments(is_included: impl Fn(usize) -> bool) -> u64 {
    (0..PAYMENTS).filter(|number| is_included(*number)).map(|number| 1 << number).sum()
}

fn total(data: &Snapshot) -> u64 {
    data.get("total").map_or(0, |total| total.read().unwrap())
}
