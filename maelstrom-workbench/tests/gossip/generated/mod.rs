//! Generated clusters, compared with a specification of what was written, since equal replicas can be equally wrong.
//!
//! `case.rs` draws a cluster and `script.rs` what happens to it. `run.rs` does that to the `nodes.rs`, which have the `types.rs`.
//! `CASES` and `FIRST_CASE` select the cases of the deep test. A single case is printed with its steps.

mod case;
mod nodes;
mod run;
mod script;
mod specification;
mod types;

use std::env;

use self::case::Case;

/// Together they have each trouble and each addition.
const QUICK_CASES: [u64; 8] = [0, 1, 27, 45, 50, 221, 280, 290];
const DEEP_CASES: u64 = 100;

#[test]
fn what_was_written_arrives() {
    check(&QUICK_CASES);
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_what_was_written_arrives() {
    let first = variable("FIRST_CASE").unwrap_or(0);
    let count = variable("CASES").unwrap_or(DEEP_CASES);

    println!("checking {count} cases");
    check(&(first..first + count).collect::<Vec<_>>());
}

fn check(seeds: &[u64]) {
    let mut failed = Vec::new();

    for &seed in seeds {
        let case = Case::draw(seed);
        let steps = script::draw(&case);
        println!("{case:?}");

        if seeds.len() == 1 {
            for step in &steps {
                println!("  {step:?}");
            }
        }

        let failures = run::run(&case, steps);
        for (kind, text) in &failures {
            println!("  FAILED {kind:?}: {text}");
        }
        failed.extend((!failures.is_empty()).then_some(seed));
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
