//! Tests that a healthy, connected majority serves while the other members have lasting, randomly generated faults.

use maelstrom::rand::{
    RngExt, SeedableRng,
    rngs::ChaCha8Rng,
    seq::{IndexedRandom, SliceRandom},
};
use maelstrom_replicated::__private::Limits;

use crate::{
    generated::cases,
    ledger::add,
    machines::{FAST, Machines, Name, Speed},
    nodes::TINY,
    rig::FIVE,
};

/// The time in which the service has to become steady.
const LIMIT: u64 = 180_000;
/// The service is steady after this many successes in a row.
const STEADY_WRITES: usize = 10;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    Dead,
    /// Each of its links may lose all messages, in one direction or in both.
    CutLinks,
    OneLink,
    SlowDisk,
    /// The disk slows down gradually, in steps that cause no election.
    FailingDisk,
    FailingNetwork,
    BrokenBuild,
    OldDisk,
    CrashLoop,
}

const FAULTS: [Fault; 9] = [
    Fault::Dead,
    Fault::CutLinks,
    Fault::OneLink,
    Fault::SlowDisk,
    Fault::FailingDisk,
    Fault::FailingNetwork,
    Fault::BrokenBuild,
    Fault::OldDisk,
    Fault::CrashLoop,
];

struct Case {
    rng: ChaCha8Rng,
    machines: Machines,
    names: &'static [Name],
    sound: Vec<Name>,
    faulty: Vec<(Name, Fault)>,
}

impl Case {
    fn new(case: u64) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(case);
        let names = &FIVE[..*[3, 5, 5].choose(&mut rng).unwrap()];

        let mut machines = Machines::new(names, FAST, case);
        if rng.random() {
            machines.limits = Limits { log_bytes: 2_000, ..TINY };
        }

        // The first founder leads, and mostly becomes faulty.
        let mut order = names.to_vec();
        order[usize::from(rng.random_bool(0.7))..].shuffle(&mut rng);
        let sound = order.split_off(names.len() / 2);
        let faulty: Vec<_> = order.iter().map(|name| (*name, *FAULTS.choose(&mut rng).unwrap())).collect();

        machines.log(format_args!("CASE={case}: {faulty:?}"));
        Self { rng, machines: machines.serving(), names, sound, faulty }
    }

    fn begin(&mut self, name: Name, fault: Fault) {
        self.machines.log(format_args!("{name} gets {fault:?}"));

        match fault {
            Fault::Dead => self.machines.kill(name),
            Fault::CutLinks => {
                let links = self.names.iter().flat_map(|other| [(name, *other), (*other, name)]);
                self.machines.cut.extend(links.filter(|_| self.rng.random_bool(0.4)));
            }
            Fault::OneLink => {
                let others: Vec<_> =
                    self.names.iter().copied().filter(|other| *other != self.sound[0]).collect();
                self.machines.separate(name, &others);
            }
            Fault::SlowDisk => {
                let sync = *[400, 600, 1_000, 2_000].choose(&mut self.rng).unwrap();
                self.machines.speeds.insert(name, Speed { sync, ..FAST });
            }
            Fault::FailingDisk => self.slow_down(name, |time| Speed { sync: time, ..FAST }),
            Fault::FailingNetwork => self.slow_down(name, |time| Speed { latency: time / 2, ..FAST }),
            Fault::BrokenBuild => {
                self.machines.broken.insert(name);
                self.machines.start(name);
            }
            Fault::OldDisk => {
                let disk = self.machines.disks.get_mut(name).unwrap();
                disk.truncate(disk.len() - self.rng.random_range(1..4));
                self.machines.start(name);
            }
            Fault::CrashLoop => self.machines.start(name),
        }
    }

    fn slow_down(&mut self, name: Name, speed: impl Fn(u64) -> Speed) {
        for time in [300, 500, 900, 1_500] {
            self.machines.speeds.insert(name, speed(time));
            self.machines.send(self.sound[0], add(0));
            self.machines.run(3 * time);
        }
    }

    /// Restarts some of these members beside a write, which may stay uncommitted.
    fn restart_some(&mut self, names: &[Name], share: f64) {
        for name in names {
            if self.machines.is_running(name) && self.rng.random_bool(share) {
                self.machines.log(format_args!("{name} restarts"));
                self.machines.start(name);
            }
        }

        self.machines.send(self.names[0], add(0));
        self.machines.run(*[0, 3, 100, 2_000].choose(&mut self.rng).unwrap());
    }

    fn upgrade(&mut self) {
        self.machines.upgraded.extend(&self.sound);

        // An old member that always returns keeps the rollback open, and with it the service down.
        for (name, fault) in &self.faulty {
            if *fault == Fault::CrashLoop || self.rng.random_bool(0.3) {
                self.machines.upgraded.insert(name);
            }
        }
        for name in self.machines.upgraded.clone() {
            self.machines.log(format_args!("{name} is upgraded"));
            self.restart_some(&[name], 1.0);
        }
    }

    fn await_steady_service(&mut self) {
        // An old member leads even if it is slow.
        let write_time = if self.machines.upgraded.is_empty() { 350 } else { 12_000 };
        let deadline = self.machines.now + LIMIT;
        let mut successes = 0;

        while successes < STEADY_WRITES {
            for (name, _) in self.faulty.iter().filter(|(_, fault)| *fault == Fault::CrashLoop) {
                if self.rng.random_bool(0.1) {
                    self.machines.start(name);
                }
            }

            if self.machines.serves(&self.sound, write_time) {
                successes += 1;
            } else {
                assert!(self.machines.now < deadline, "no steady service; cut: {:?}", self.machines.cut);
                successes = 0;
            }
            self.machines.run(500);
        }
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_sound_majority_serves_while_the_others_stay_faulty() {
    for case in cases(60) {
        let mut case = Case::new(case);
        case.machines.run(300);

        // A disk goes back before the other faults, so that it takes no write with it.
        case.faulty.sort_by_key(|(_, fault)| *fault != Fault::OldDisk);
        for (name, fault) in case.faulty.clone() {
            case.begin(name, fault);
        }
        case.restart_some(case.names, 0.3);
        case.restart_some(case.names, 0.2);

        if case.rng.random_bool(0.3) {
            case.upgrade();
        }
        case.await_steady_service();
    }
}
