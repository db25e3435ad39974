//! Metamorphic tests of adding a property: it hides the failure of no other, and one that always holds
//! changes no verdict.

use maelstrom::Node;
use maelstrom_workbench::{__private::RUNS_PER_ROUND, Exploration, Run, Simulation, checker::Verdict};

use crate::verdicts::{
    coverage::using,
    draw::Draw,
    evidence::failures,
    limits::Limits,
    rule::{Disagreement, Rule},
    subject::Subject,
};

const NAME: &str = "the added property";

#[derive(Clone, Debug)]
pub(crate) enum Added {
    TrueInvariant,
    TrueInvariantOfCluster,
    TrueLiveness,
    TrueAssumption,
    /// A liveness property that holds at the end, and panics while a node is down.
    LivenessOfRunningNodes,
    /// A liveness property that holds once the given number of operations of the named function have
    /// succeeded.
    LivenessOfLoad(String, usize),
}

impl Added {
    fn draw(run: &Run, draw: &mut Draw) -> Self {
        let first = run.history.invocations().map(|(invocation, _)| invocation.f.to_string()).next();

        match (draw.one_of(&[0, 1, 2, 3, 4, 5, 6, 7]), first) {
            (0, _) => Self::TrueInvariant,
            (1, _) => Self::TrueInvariantOfCluster,
            (2, _) => Self::TrueLiveness,
            (7, _) => Self::TrueAssumption,
            (3, _) | (_, None) => Self::LivenessOfRunningNodes,
            (_, Some(f)) => Self::LivenessOfLoad(f, draw.one_of(&[1, 4])),
        }
    }

    pub(crate) fn to<N: Node>(self, test: Simulation<N>) -> Simulation<N> {
        match self {
            Self::TrueInvariant => test.always_across(NAME, |_| true),
            Self::TrueInvariantOfCluster => test.always_in_cluster(NAME, |_| true),
            Self::TrueLiveness => test.eventually_across(NAME, |_| true),
            Self::TrueAssumption => using!(test.assume(NAME, |_| true)),
            Self::LivenessOfRunningNodes => test.eventually_in_cluster(NAME, |cluster| {
                assert!(cluster.nodes().all(|node| !node.is_down()));
                true
            }),
            Self::LivenessOfLoad(f, count) => {
                test.eventually_in_cluster(NAME, move |cluster| cluster.acknowledged(&f).count() >= count)
            }
        }
    }
}

/// Compares a test with and without a property, in one of the modes.
pub(crate) fn check(test: &dyn Subject, limits: Option<&Limits>, seed: u64) -> Option<Disagreement> {
    let mut draw = Draw::new(seed);
    let run = test.simulate(seed);
    let added = Added::draw(&run, &mut draw);
    let extended = test.with_property(added.clone());

    let (mode, before, after) = match (draw.one_of(&[0, 0, 1, 1, 2]), limits) {
        (1, _) => ("find", test.search(RUNS_PER_ROUND).verdict(), extended.search(RUNS_PER_ROUND).verdict()),
        (2, Some(limits)) => {
            let results = [test.model_check(limits), extended.model_check(limits)];

            // A property may add states, and the bounds limit the number of states.
            // With more states, the audit may also fail to verify merges by `Debug`.
            let is_too_large = |result: &Exploration| {
                !result.is_complete || result.to_string().contains("too large to verify")
            };
            if results.iter().any(|result| result.failure.is_none() && is_too_large(result)) {
                return None;
            }

            // No trace has the whole load, so such a property must not take the place of a counterexample.
            let blames_it =
                results[1].failure.as_ref().is_some_and(|it| it.steps.len() <= 1 && it.reason.contains(NAME));
            let is_hidden = blames_it && !run.schedule.steps.iter().all(maelstrom_workbench::Step::is_fault);
            (
                "every_order",
                results[0].verdict(),
                if is_hidden { Verdict::Unknown } else { results[1].verdict() },
            )
        }
        _ => {
            let again = extended.simulate(seed);
            let is_hidden = !failures(&run).is_subset(&failures(&again));
            ("a seed", run.verdict(), if is_hidden { Verdict::Unknown } else { again.verdict() })
        }
    };

    let rule = match added {
        _ if before == after => return None,
        _ if before == Verdict::Invalid => Rule::NoPropertyHidesAnother,
        Added::LivenessOfLoad(..) => return None,
        _ => Rule::TruePropertyChangesNothing,
    };
    let summary = format!("with {added:?}, {mode} is {after} and not {before}");
    Some(Disagreement { rule, summary, details: format!("{limits:?}") })
}
