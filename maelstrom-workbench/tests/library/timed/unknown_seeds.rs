//! Tests whose seeds have different verdicts.

use std::{
    ops::Range,
    panic::{AssertUnwindSafe, catch_unwind},
    time::Duration,
};

use maelstrom::{Context, Error, Result, rand::RngExt};
use maelstrom_workbench::{Report, Run, Simulation, checker::Verdict, workload::UniqueIds};

const IS_HONEST: &str = "the node is honest";

/// A node whose behaviour for a whole run is decided by the seed.
#[derive(Debug, PartialEq)]
enum Moody {
    Serves,
    Refuses,
    Lies,
}

#[maelstrom::node]
impl Moody {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        match ctx.rng().random_range(0..3) {
            0 => Self::Serves,
            1 => Self::Refuses,
            _ => Self::Lies,
        }
    }

    #[rpc(reply(id))]
    fn generate(&self, ctx: &Context<Self>) -> Result<String> {
        match self {
            Self::Serves => Ok(ctx.ulid().to_string()),
            Self::Refuses => Err(Error::temporarily_unavailable("not now")),
            Self::Lies => Ok(String::new()),
        }
    }
}

fn simulation(seeds: Range<u64>) -> Simulation<Moody> {
    Simulation::new(UniqueIds)
        .nodes(1)
        .time_limit(Duration::from_secs(2))
        .diagnosis_time(Duration::ZERO)
        .seeds(seeds)
}

/// Returns the message with which the assertion fails, if it does.
fn failure(report: &Report, max_unknown: usize) -> Option<String> {
    let outcome = catch_unwind(AssertUnwindSafe(|| report.assert_valid_or_unknown(max_unknown)));
    outcome.err().map(|message| *message.downcast().unwrap())
}

#[test]
fn an_invalid_seed_is_shown_first_and_unknown_ones_pass_only_within_their_allowance() {
    let mut mixes = std::collections::BTreeSet::new();

    for first in 0..40 {
        let report = simulation(first..first + 3).run();
        let seeds_with = |verdict| -> Vec<u64> {
            report.runs().iter().filter(|run| run.verdict() == verdict).map(|run| run.seed).collect()
        };
        let (invalid, unknown) = (seeds_with(Verdict::Invalid), seeds_with(Verdict::Unknown));
        mixes.insert(report.runs().iter().map(Run::verdict).collect::<Vec<_>>());

        for allowance in [0, 1, 3] {
            let expected = match (invalid.first(), unknown.first()) {
                (Some(seed), _) => Some(format!("the unique-ids test is invalid with seed {seed} ")),
                (None, Some(seed)) if unknown.len() > allowance.min(2) => {
                    Some(format!("the unique-ids test is unknown with seed {seed} "))
                }
                _ => None,
            };

            let message = failure(&report, allowance);
            assert_eq!(message.is_some(), expected.is_some(), "{first}: {message:?}");
            assert!(message.unwrap_or_default().starts_with(&expected.unwrap_or_default()), "{first}");
        }
    }

    assert!(mixes.iter().any(|verdicts| verdicts.starts_with(&[Verdict::Unknown, Verdict::Invalid])));
    assert!(mixes.iter().any(|verdicts| verdicts.iter().max() == Some(&Verdict::Unknown)));
}

#[test]
fn a_report_names_the_violated_property() {
    let is_honest = |nodes: &[&Moody]| !nodes.contains(&&Moody::Lies);

    assert_eq!(simulation(0..20).always(IS_HONEST, is_honest).run().violated_property(), Some(IS_HONEST));
    assert_eq!(simulation(0..20).eventually(IS_HONEST, is_honest).run().violated_property(), Some(IS_HONEST));
    assert_eq!(simulation(0..20).run().violated_property(), None);
}
