//! How Maelstrom's checker differs: it accepts a read of null whatever was written (`Quirk::NullReads`), and it ignores refusals.

use super::{
    budget::SharedBudget,
    objects::{Object, ObjectResult},
    register::Register,
    search::Calls,
    specification::Specification,
};
use crate::{
    Quirk,
    checker::{Divergence, Verdict, format},
};

/// Calls that Maelstrom's checker accepts in any order.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Unchecked {
    NullReads,
    Refusals,
}

impl Unchecked {
    const ALL: [Self; 2] = [Self::NullReads, Self::Refusals];

    fn remove(self, calls: &mut Calls, register: &Register<'_>) {
        calls.ok.retain(|call| match self {
            Self::NullReads => !register.is_null_read(*call),
            Self::Refusals => !register.access(*call).is_refusal(),
        });
    }

    fn divergence(self, verdict: Verdict, keys: &str) -> Divergence {
        let (quirk, habit) = match self {
            Self::NullReads => (Quirk::NullReads, "accepts a read of null whatever was written"),
            Self::Refusals => (Quirk::UncheckedRefusals, "does not check errors 20 and 22"),
        };
        Divergence::new(quirk, verdict, format!("it {habit}, and so finds nothing wrong with {keys}"))
    }
}

/// Removes the calls that Maelstrom's checker accepts in any order.
pub(super) fn remove_unchecked(calls: &mut Calls, register: &Register<'_>) {
    for unchecked in Unchecked::ALL {
        unchecked.remove(calls, register);
    }
}

/// Returns Maelstrom's verdict for all keys, if it differs for one.
pub(super) fn divergence(
    keys: &[Object<'_, Register<'_>>],
    results: &[ObjectResult<'_>],
    budget: SharedBudget,
) -> Option<Divergence> {
    // Valid keys need no search.
    let searches = results.iter().filter(|ours| ours.verdict != Verdict::Valid).count();
    let share = budget.total.steps.checked_div(searches as u64)?;

    let theirs = keys.iter().zip(results).map(|(key, ours)| verdict(key, ours.verdict, budget, share));
    let (verdicts, causes): (Vec<_>, Vec<_>) = theirs.unzip();

    let cause = *causes.iter().flatten().next()?;
    let differing: Vec<usize> = (0..keys.len()).filter(|key| causes[*key] == Some(cause)).collect();
    let names = if let [only] = differing[..] {
        keys[only].name.clone()
    } else {
        let values: Vec<_> = differing.iter().map(|key| format::value(results[*key].key)).collect();
        format!("keys {}", format::list(&values, "and"))
    };

    Some(cause.divergence(Verdict::all(verdicts), &names))
}

/// Returns Maelstrom's verdict for a key, with the cause if it differs from ours.
fn verdict(
    key: &Object<'_, Register<'_>>,
    ours: Verdict,
    budget: SharedBudget,
    share: u64,
) -> (Verdict, Option<Unchecked>) {
    let (mut theirs, mut cause) = (ours, None);
    let mut calls = None;

    for unchecked in Unchecked::ALL {
        if theirs == Verdict::Valid {
            break;
        }

        let calls = calls.get_or_insert_with(|| key.calls.clone());
        let before = calls.len();
        unchecked.remove(calls, &key.data);
        if calls.len() == before {
            continue;
        }

        theirs = match (&key.data).is_linearizable(calls, &mut budget.of_object(share, calls.len())) {
            Some(true) => Verdict::Valid,
            Some(false) => Verdict::Invalid,
            None => Verdict::Unknown,
        };
        cause = Some(unchecked);
    }
    (theirs, cause.filter(|_| theirs != ours))
}
