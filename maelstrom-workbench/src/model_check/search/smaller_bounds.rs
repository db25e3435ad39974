//! After a search that could not finish, finds the greatest smaller bounds that can be searched completely in
//! the remaining time.

use super::{Plan, search};
use crate::model_check::{Bounds, Exploration, trace::Origin, watch::Watch};

/// Searches within increasing smaller bounds, and records the greatest completed ones in the result of the `whole` search. A
/// counterexample within them replaces that result.
pub(super) fn add(mut whole: Exploration, plan: Plan<'_>, watch: &Watch) -> Exploration {
    let setup = plan.setup();

    for bounds in ladder(setup.bounds, !plan.origins.is_empty()) {
        // A sample for clients with sessions also stands for its beginnings.
        let mut origins = plan.origins.to_vec();
        origins.retain(|origin| match origin {
            Origin::Sample(sample) => sample.operations <= bounds.operations || setup.has_sessions(),
            _ => true,
        });

        let mut smaller = search(Plan { bounds, origins: &origins, ..plan }, watch);
        if let Some(failure) = &mut smaller.failure {
            failure.is_shortest = false;
            return smaller;
        }

        if !smaller.is_exhaustive() {
            break;
        }
        whole.add_covered(&smaller);
    }
    whole
}

/// Returns increasing bounds, from the least up to just below `whole`. Each raises one number by one, and the numbers take turns.
fn ladder(whole: Bounds, has_operations: bool) -> Vec<Bounds> {
    let operations = if has_operations { u8::try_from(whole.operations).unwrap_or(u8::MAX) } else { 1 };
    let mut goal = vec![operations, whole.timers, whole.kills, whole.losses, whole.duplicates];
    goal.extend(whole.changes.map(Option::unwrap_or_default));

    let mut numbers = vec![0; goal.len()];
    numbers[0] = 1;

    let mut rungs = Vec::new();
    while let Some(least) =
        (0..goal.len()).filter(|at| numbers[*at] < goal[*at]).min_by_key(|at| numbers[*at])
    {
        rungs.push(with_numbers(whole, &numbers));
        numbers[least] += 1;
    }
    rungs
}

/// Returns `whole` with its bounds replaced by `numbers`. A node change whose bound the test has not set keeps its default.
fn with_numbers(whole: Bounds, numbers: &[u8]) -> Bounds {
    let &[operations, timers, kills, losses, duplicates, ref changes @ ..] = numbers else {
        unreachable!("there is a number for each bound")
    };
    let changes = std::array::from_fn(|change| whole.changes[change].map(|_| changes[change]));

    Bounds { operations: operations.into(), timers, kills, losses, duplicates, changes, walks: 0, ..whole }
}
