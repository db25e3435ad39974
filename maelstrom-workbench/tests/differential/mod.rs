//! A differential test of the model checker.
//!
//! Small protocols are generated from seeds. What the model checker reaches in each is compared with a naive enumeration
//! of all traces, which merges no states, and with timed simulations.
//!
//! `PROTOCOLS` sets the number of protocols, and `FIRST_PROTOCOL` the first seed.
//!
//! | Job | Files |
//! | --- | --- |
//! | protocols | `protocol` is their language, `generator` draws them, `interpreter`, `nodes`, `durable`, `with_handles` and `atomic` run them |
//! | the oracle | `enumeration` schedules the steps of `histories`, `replica` and `services` |
//! | the comparison | `comparison` and `timed` run a `subject`, and compare `observation`s |
//! | the test's own evidence | `witness` watches the nodes, and `coverage` lists what has to occur |
//! | assumptions, bounds on delays, and clocks that are only read | `cascades`, which has its own protocols and oracle |

mod atomic;
mod cascades;
mod comparison;
mod coverage;
mod durable;
mod enumeration;
mod generator;
mod histories;
mod interpreter;
mod message;
mod nodes;
mod observation;
mod protocol;
mod replica;
mod services;
mod subject;
mod timed;
mod with_handles;
mod witness;

use std::{
    collections::BTreeMap,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Mutex,
};

use test_support::soak::{check_on_all_cores, variable};

use self::{comparison::Case, coverage::Coverage};

/// Fewer protocols than these need not cover every feature.
const DEFAULT_PROTOCOLS: u64 = 375;

/// Further disagreements are printed as one line each.
const MAX_DETAILED_DISAGREEMENTS: usize = 5;

#[derive(Default)]
struct Results {
    coverage: Coverage,
    /// The description of each disagreement, by the seed of its protocol.
    disagreements: BTreeMap<u64, String>,
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_the_model_checker_agrees_with_a_naive_enumeration_and_with_simulations() {
    let count = variable("PROTOCOLS", DEFAULT_PROTOCOLS);
    let first = variable("FIRST_PROTOCOL", 0);
    println!("checking {count} protocols");

    let Results { coverage, disagreements } = check_on_all_cores(first..first + count, check);
    println!("{coverage}");

    for (index, description) in disagreements.values().enumerate() {
        if index < MAX_DETAILED_DISAGREEMENTS {
            println!("{description}\n");
        } else {
            println!("{}", description.lines().next().unwrap_or_default());
        }
    }
    assert!(disagreements.is_empty(), "disagreements in {} of {count} protocols", disagreements.len());

    if count >= DEFAULT_PROTOCOLS {
        let missing = coverage.missing();
        assert!(missing.is_empty(), "no protocol covers {missing:?}");
    }
}

fn check(seed: u64, results: &Mutex<Results>) {
    let mut case = Case::generate(seed);

    // A panic of the model checker needs its seed as much as a wrong verdict does.
    let outcome = catch_unwind(AssertUnwindSafe(|| case.compare()));
    let outcome = outcome.unwrap_or_else(|_| Err("the comparison panicked".to_owned()));

    let mut results = results.lock().expect("no worker panics with the lock");
    results.coverage.add(case.features);
    if let Err(disagreement) = outcome {
        let Case { protocol, features, .. } = case;
        let (summary, details) = disagreement.split_once('\n').unwrap_or((&disagreement, ""));
        let description = format!(
            "protocol {seed}: {summary}; it has {features:?}\n{details}\n\n{protocol}\
             reproduce with FIRST_PROTOCOL={seed} PROTOCOLS=1"
        );
        results.disagreements.insert(seed, description);
    }
}
