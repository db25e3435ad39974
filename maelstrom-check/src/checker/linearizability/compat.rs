//! How Maelstrom's checker differs: it accepts a read of null whatever was written (quirk Q-23).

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

/// Removes the reads that Maelstrom's checker accepts in any order.
pub(super) fn remove_null_reads(calls: &mut Calls, register: &Register<'_>) {
    calls.ok.retain(|call| !register.is_null_read(call.effect));
}

/// Returns Maelstrom's verdict for a key, given ours.
fn verdict(key: &Object<'_, Register<'_>>, ours: Verdict, budget: SharedBudget, share: u64) -> Verdict {
    if ours == Verdict::Valid {
        return ours;
    }
    let mut others = key.calls.clone();
    remove_null_reads(&mut others, &key.data);
    if others.ok.len() == key.calls.ok.len() {
        return ours;
    }
    match (&key.data).is_linearizable(&others, &mut budget.of_object(share, others.len())) {
        Some(true) => Verdict::Valid,
        Some(false) => Verdict::Invalid,
        None => Verdict::Unknown,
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
    let theirs: Vec<Verdict> = theirs.collect();

    let differing: Vec<usize> = (0..keys.len()).filter(|key| results[*key].verdict != theirs[*key]).collect();
    let names = match differing[..] {
        [] => return None,
        [only] => keys[only].name.clone(),
        _ => {
            let values: Vec<_> = differing.iter().map(|key| format::value(results[*key].key)).collect();
            format!("keys {}", format::list(&values, "and"))
        }
    };

    let text =
        format!("it accepts a read of null whatever was written, and so finds nothing wrong with {names}");
    Some(Divergence::new(Quirk::NullReads, Verdict::all(theirs), text))
}
