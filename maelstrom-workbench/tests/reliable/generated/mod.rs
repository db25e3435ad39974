//! Generated tests of a sender and a receiver across restarts, checked against a specification after every
//! step.
//!
//! The test is their network and their disks, since no fault of the workbench restores a backup. `CASES` and `FIRST_CASE`
//! select the cases. A single case is printed with its steps.

mod process;
mod script;
mod specification;
mod world;

use std::env;

use self::{specification::Violation, world::World};
use crate::reliable::{
    copy::Links,
    mistakes::{Finder, MISTAKES},
};

const DEFAULT_CASES: u64 = 200;

#[test]
fn every_step_keeps_the_specification() {
    let first = variable("FIRST_CASE", 0);
    let count = variable("CASES", DEFAULT_CASES);
    println!("checking {count} cases");

    if count == 1 {
        for (position, step) in script::draw(first).iter().enumerate() {
            println!("{position}: {step:?}");
        }
    }

    for case in first..first + count {
        if let Err(Violation { rule, details }) = run(case, Links::Runtime) {
            panic!("\"{}\" is violated: {details}; repeat with `FIRST_CASE={case} CASES=1`", rule.name());
        }
    }
}

#[test]
fn each_mistake_breaks_its_rule_in_a_case_that_the_right_copy_passes() {
    for (index, mistake) in MISTAKES.iter().enumerate() {
        let Finder::GeneratedCases = mistake.finder else { continue };

        let failure_in =
            |case| run(case, Links::Copied(Some(index))).err().map(|violation| (case, violation));
        let (case, violation) = (0..1_000).find_map(failure_in).expect(mistake.name);
        println!("{}: case {case}: {violation:?}", mistake.name);

        assert_eq!(violation.rule, mistake.breaks, "{}", mistake.name);
        assert_eq!(run(case, Links::Copied(None)), Ok(()));
    }
}

fn run(case: u64, links: Links) -> Result<(), Violation> {
    let mut world = World::start(case, links);

    for (position, step) in script::draw(case).into_iter().enumerate() {
        world.take(step).map_err(|violation| violation.in_step(position))?;
    }
    world.recover()
}

fn variable(name: &str, default: u64) -> u64 {
    env::var(name).map_or(default, |value| value.parse().expect("the variable is a number"))
}
