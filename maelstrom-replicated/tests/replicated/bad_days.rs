//! Randomised tests with combined faults: slowness, kills, isolation, old and lost disks, and membership changes. No write
//! is lost, and once the faults of a round have ended, the cluster serves and recovers fully, although it stays slow and
//! under load.

use std::collections::BTreeMap;

use maelstrom::{
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng, seq::IndexedRandom},
    storage::Batch,
};
use maelstrom_admin::Role;
use maelstrom_replicated::__private::Limits;
use serde_json::{Value, json};

use crate::{
    generated::cases,
    ledger::{LOAD_TIME, add, note},
    machines::{FAST, Machines, Name, Speed},
    nodes::TINY,
};

const NAMES: [Name; 7] = ["n0", "n1", "n2", "n3", "n4", "n5", "n6"];
/// The time that the slowest cluster gets for each kind of progress.
const LIMIT: u64 = 600_000;

struct Day {
    rng: ChaCha8Rng,
    machines: Machines,
    members: Vec<Name>,
    unused: Vec<Name>,
    rolled_back: Vec<Name>,
    /// The disks that were replaced by empty ones. Their members are gone, but a copy can return.
    replaced: BTreeMap<Name, Vec<Batch>>,
    /// The time of an occasional slow handler.
    work: u64,
}

impl Day {
    fn new(case: u64) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(case);
        let (members, unused) = NAMES.split_at(*[3, 3, 3, 4, 5].choose(&mut rng).unwrap());

        let mut machines = Machines::new(members, FAST, case);
        machines.log(format_args!("CASE={case}"));
        if rng.random() {
            machines.limits = Limits { log_bytes: 2_000, ..TINY };
        }

        let mut day = Self {
            rng,
            machines,
            members: members.to_vec(),
            unused: unused.to_vec(),
            rolled_back: Vec::new(),
            replaced: BTreeMap::new(),
            work: 0,
        };
        day.draw_speeds();
        day.machines = day.machines.serving();
        day
    }

    fn any<T: Copy>(&mut self, items: &[T]) -> T {
        *items.choose(&mut self.rng).unwrap()
    }

    fn any_member(&mut self) -> Name {
        self.members.choose(&mut self.rng).unwrap()
    }

    fn draw_speeds(&mut self) {
        let slow = Speed {
            sync: self.any(&[0, 0, 5, 200, 1_000]),
            latency: self.any(&[1, 1, 10, 90, 500]),
            bytes_per_ms: self.any(&[100, 400, 12_500]),
        };
        let share = self.any(&[0.0, 0.4, 1.0]);

        for speed in self.machines.speeds.values_mut() {
            *speed = if self.rng.random_bool(share) { slow } else { FAST };
        }
        self.work = self.any(&[0, 0, 0, 600, 3_000]);
        LOAD_TIME.set(self.any(&[0, 0, 0, 600, 3_000]));

        self.machines.log(format!(
            "{:?}, work {}, load {}",
            self.machines.speeds,
            self.work,
            LOAD_TIME.get()
        ));
    }

    fn run_under_load(&mut self, requests: u64, interval: u64) {
        for _ in 0..requests {
            let request = match self.rng.random_range(0..40) {
                0 => add(self.work),
                1..4 => note(self.any(&[0, 1, 2]), self.machines.limits.batch_bytes.min(600_000) / 10),
                4..14 => json!({"type": "read"}),
                _ => add(0),
            };
            let member = self.any_member();

            self.machines.send(member, request);
            self.machines.run(interval);
        }
    }

    /// The promise covers one bad disk at a time, and members that are silent for less than the startup wait.
    fn round(&mut self) {
        let change = self.rng.random_bool(0.3).then(|| self.begin_change());
        let bad_step = self.rng.random_range(0..6);

        for step in 0..6 {
            if step == bad_step {
                self.spoil_disk();
            } else {
                self.disturb();
            }

            let requests = self.any(&[0, 1, 3, 8]);
            self.run_under_load(requests, 130);
        }

        self.machines.log("the faults end");
        self.machines.isolated.clear();
        for name in self.members.clone() {
            if !self.machines.is_running(name) {
                self.machines.start(name);
            }
        }

        if let Some(change) = change {
            self.complete_change(&change);
        }
        self.await_health();
    }

    fn disturb(&mut self) {
        let name = self.any_member();
        let is_isolated = self.machines.isolated.contains(name);

        match self.rng.random_range(0..4) {
            _ if !self.machines.is_running(name) => self.machines.start(name),
            _ if is_isolated => _ = self.machines.isolated.remove(name),
            0 => _ = self.machines.isolated.insert(name),
            1 => self.machines.start(name),
            _ => self.machines.kill(name),
        }
        self.machines.log(format!(
            "{name} runs: {}; isolated: {:?}",
            self.machines.is_running(name),
            self.machines.isolated
        ));
    }

    fn spoil_disk(&mut self) {
        let name = self.any_member();
        if let Some(disk) = self.replaced.remove(name) {
            self.machines.log(format_args!("{name} gets a replaced disk back"));
            self.machines.disks.insert(name, disk);
        }

        let length = self.machines.disks.get(name).map_or(0, Vec::len);
        let kept = match self.rng.random_range(0..4) {
            0 => 0,
            1 => self.rng.random_range(0..=length),
            _ => length.saturating_sub(self.rng.random_range(1..12)),
        };

        self.machines.log(format_args!("{name} keeps {kept} of {length} batches"));
        let lost = self.machines.disks.entry(name).or_default().split_off(kept);
        if kept == 0 {
            self.replaced.insert(name, lost);
        } else {
            self.rolled_back.push(name);
        }

        // An old disk does the most harm if the members that know more have just gone, and one that knows less returns.
        if self.rng.random() {
            for other in self.members.clone() {
                if !self.machines.is_running(other) {
                    self.machines.start(other);
                } else if !self.machines.isolated.remove(other) {
                    self.machines.kill(other);
                }
            }
        }
        self.machines.start(name);
    }

    /// Returns the operator's request.
    fn begin_change(&mut self) -> Value {
        let request = if self.members.len() > 3 {
            json!({"type": "$replicated.remove_member", "node": self.any_member()})
        } else {
            let name = self.unused.pop().unwrap();

            self.members.push(name);
            self.machines.start(name);
            json!({"type": "$replicated.add_member", "node": name})
        };

        self.machines.log(&request);
        self.machines.send(self.members[0], request.clone());
        request
    }

    fn complete_change(&mut self, request: &Value) {
        let is_removal = request["type"] == "$replicated.remove_member";
        let removed = self.members.iter().copied().find(|name| is_removal && request["node"] == *name);
        self.members.retain(|name| Some(*name) != removed);

        self.machines.retry(self.members[0], request, LIMIT);
        if let Some(name) = removed {
            self.machines.kill(name);
        }
    }

    fn await_health(&mut self) {
        let deadline = self.machines.now + LIMIT;

        for name in self.members.clone() {
            while !matches!(self.machines.status(name).role, Role::Leader | Role::Follower) {
                assert!(self.machines.now < deadline, "{name} does not become whole");
                self.run_under_load(1, 1_000);
            }
        }

        let member = self.any_member();
        self.machines.retry(member, &add(self.work), LIMIT);
    }

    fn check_end(&mut self) {
        let deadline = self.machines.now + LIMIT;

        while self
            .members
            .iter()
            .any(|name| self.machines.stored(name) != self.machines.stored(self.members[0]))
        {
            assert!(self.machines.now < deadline, "the members differ");
            self.machines.run(200);
        }
        for name in NAMES.iter().filter(|name| !self.rolled_back.contains(name)) {
            assert!(!self.machines.logs.contains(&format!("{name} this disk is old")), "a false alarm");
        }
    }
}

fn check(case: u64) {
    let mut day = Day::new(case);

    day.await_health();
    for _ in 0..3 {
        day.round();
        day.draw_speeds();
    }
    day.check_end();
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_cluster_loses_nothing_and_serves_again() {
    cases(40).for_each(check);
}

/// In this case, n0 gets its replaced disk back, and wins an election before it knows that its removal is committed.
#[test]
fn a_leader_without_a_vote_does_not_seem_whole() {
    check(4743);
}
