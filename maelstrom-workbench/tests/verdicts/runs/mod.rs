//! Laws of single runs, each on generated tests of its own: of `models`, `clients`, `endings`, `names`, and Maelstrom's `habits`.
//! Those of `requests` and `shrinking` have fixed tests.

mod clients;
mod endings;
mod habits;
mod models;
mod names;
mod requests;
mod shrinking;

use std::{collections::BTreeSet, panic::catch_unwind, sync::Mutex, time::Duration};

use maelstrom::Node;
use maelstrom_workbench::{Bounds, Report, Simulation, checker::Verdict};
use test_support::soak::{check_on_all_cores, variable};

use crate::verdicts::{DEFAULT_CASES, draw::Draw};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    Seeds,
    Find,
    Replay,
    /// Model checking, which also replays each counterexample as `in_order` does.
    EveryOrder,
}

#[derive(Debug)]
struct Outcome {
    verdict: Verdict,
    /// The explanations and the warnings.
    text: String,
}

impl Mode {
    const TIMED: [Self; 3] = [Self::Seeds, Self::Find, Self::Replay];
    const ALL: [Self; 4] = [Self::Seeds, Self::Find, Self::Replay, Self::EveryOrder];

    fn check<N: Node>(self, test: Simulation<N>, seed: u64) -> Outcome {
        if self == Self::EveryOrder {
            let result = test.every_order(Bounds::default());
            return Outcome { verdict: result.verdict(), text: result.to_string() };
        }

        let report = self.run(test, seed);
        let run = &report.runs()[0];
        Outcome { verdict: report.verdict(), text: format!("{:?} {:?}", run.explanations(), run.warnings) }
    }

    fn run<N: Node>(self, test: Simulation<N>, seed: u64) -> Report {
        let test = test.seeds(seed..seed + 1);

        match self {
            Self::Seeds => test.run(),
            Self::Find => test.max_delay(Duration::ZERO).find(2),
            Self::Replay => test.clone().schedule(test.run_seed(seed).schedule).run(),
            Self::EveryOrder => unreachable!("it has no timed runs"),
        }
    }
}

/// Checks a law, which panics where it does not hold, in each case.
fn holds(law: fn(&mut Draw)) {
    let first = variable("FIRST_CASE", 0);
    let count = variable("CASES", DEFAULT_CASES);

    let broken = check_on_all_cores(first..first + count, |seed, broken: &Mutex<BTreeSet<u64>>| {
        if catch_unwind(|| law(&mut Draw::new(seed))).is_err() {
            broken.lock().expect("no law runs with the lock").insert(seed);
        }
    });

    if let Some(seed) = broken.first() {
        panic!("{} of {count} cases break the law; reproduce with FIRST_CASE={seed} CASES=1", broken.len());
    }
}
