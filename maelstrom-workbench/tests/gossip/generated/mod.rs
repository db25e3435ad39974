//! Generated clusters, compared with a specification of what was written, since equal replicas can be equally wrong.
//!
//! | Job | Files |
//! | --- | --- |
//! | what happens | `case` draws a cluster, `script` draws each `step` and `change`, and `run` performs them |
//! | where | the `cluster` has a `network` and a `process` for each of the `nodes`, which gossip the `types` and `tags` |
//! | what is right | after every message and timer, the `observer` reads a node's `receipts`, and the `specification` says what these changes of the `history` amount to |
//!
//! `failure` lists the rules. `CASES` and `FIRST_CASE` select the cases of the deep test. A single case is printed with its steps.

pub(crate) mod case;
mod change;
mod cluster;
mod failure;
mod history;
mod network;
mod nodes;
mod observer;
mod process;
mod receipts;
mod run;
mod script;
mod specification;
mod step;
mod tags;
mod types;

use std::{collections::BTreeMap, env};

use self::{
    case::Case,
    failure::{Failure, Rule},
};

/// Together they have each trouble and each addition, and each is known to expose a mistake.
const QUICK_CASES: [u64; 8] = [1, 2, 12, 16, 35, 42, 63, 194];
const DEEP_CASES: u64 = 100;

#[test]
fn what_was_written_arrives() {
    check(&QUICK_CASES);
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_what_was_written_arrives() {
    check(&deep_seeds());
}

pub(crate) fn deep_seeds() -> Vec<u64> {
    let first = variable("FIRST_CASE").unwrap_or(0);
    let count = variable("CASES").unwrap_or(DEEP_CASES);

    println!("checking {count} cases");
    (first..first + count).collect()
}

fn check(seeds: &[u64]) {
    let mut failed = BTreeMap::<Rule, Vec<u64>>::new();

    for &seed in seeds {
        let case = Case::draw(seed);
        let steps = script::draw(&case);
        println!("{case:?}");

        if seeds.len() == 1 {
            for (index, step) in steps.iter().enumerate() {
                println!("  {index}: {step:?}");
            }
        }

        if let Err(Failure { rule, text }) = run::run(&case, steps) {
            println!("  FAILED {rule:?}: {text}");
            failed.entry(rule).or_default().push(seed);
        }
    }

    assert!(
        failed.is_empty(),
        "the cases {failed:?} fail; repeat one in the deep test with `FIRST_CASE=… CASES=1`"
    );
}

fn variable(name: &str) -> Option<u64> {
    let text = env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("`{name}` is no number")))
}
