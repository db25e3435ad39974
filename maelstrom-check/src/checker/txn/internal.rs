//! Reads that contradict the earlier operations of their own transaction.

use std::{collections::BTreeMap, iter};

use super::{Anomaly, AnomalyCases, Mop, Seen, Transactions, excerpt::first_difference};
use crate::Value;

const BY_ITSELF: &str = "by its own earlier operations";

/// Adds the first read of a transaction that contradicts its earlier operations.
///
/// With `compat`, as in Elle, any read can follow a read of null, and of false in a register.
pub(super) fn contradiction(transactions: &Transactions<'_>, entry: u32, cases: &mut AnomalyCases) {
    // For each key the last known result, if there is one, and the elements appended since.
    let mut known: BTreeMap<u32, (Option<Seen>, Vec<u32>)> = BTreeMap::new();
    for mop in transactions.mops(entry) {
        let (before, appended) = known.entry(mop.key()).or_default();
        let seen = match *mop {
            Mop::Read { seen, .. } => seen,
            Mop::Write { element, .. } => {
                if transactions.shape.has_lists {
                    appended.push(element);
                } else {
                    *before = Some(Seen::Value(element));
                }
                continue;
            }
        };
        let list = transactions.elements_of(&seen);
        let fits = match *before {
            None => list.ends_with(appended),
            Some(Seen::Null) if appended.is_empty() => transactions.compat || list.is_empty(),
            Some(Seen::Value(element)) => {
                let is_false = matches!(transactions.value(element), Value::Null | Value::Bool(false));
                seen == Seen::Value(element) || transactions.compat && is_false
            }
            Some(before) => {
                seen != Seen::Null
                    && list.strip_prefix(transactions.elements_of(&before)) == Some(appended.as_slice())
            }
        };
        if fits {
            (*before, *appended) = (Some(seen), Vec::new());
            continue;
        }

        match *before {
            None => wrong_end(transactions, (entry, *mop), list, appended, cases),
            Some(before) => wrong_result(transactions, (entry, *mop), list, (before, appended), cases),
        }
        return;
    }
}

/// Adds a read of a list that does not end with what its transaction has appended.
fn wrong_end(
    transactions: &Transactions<'_>,
    (entry, mop): (u32, Mop),
    list: &[u32],
    appended: &[u32],
    cases: &mut AnomalyCases,
) {
    let same = first_difference(list.iter().rev(), appended.iter().rev());
    let [in_list, in_appended] = [list, appended].map(|it| it.len().saturating_sub(same + 1));

    let values = appended.iter().map(|element| transactions.value(*element).clone());
    let fields = [("expected", iter::once("...".into()).chain(values).collect())];
    cases.add_read(Anomaly::Internal, transactions, (entry, mop, in_list), &fields, |_| {
        format!("which had to end with {} {BY_ITSELF}", transactions.show_list(appended, in_appended))
    });
}

/// Adds a read that is not what its transaction has seen or written `before`, with what it has appended since.
fn wrong_result(
    transactions: &Transactions<'_>,
    (entry, mop): (u32, Mop),
    list: &[u32],
    (before, appended): (Seen, &[u32]),
    cases: &mut AnomalyCases,
) {
    let expected = [transactions.elements_of(&before), appended].concat();
    let focus = first_difference(list, &expected);

    let (value, shown) = match appended {
        [] => (transactions.seen(before), transactions.show_read(before, focus)),
        _ => (transactions.values(&expected), transactions.show_list(&expected, focus)),
    };
    cases.add_read(Anomaly::Internal, transactions, (entry, mop, focus), &[("expected", value)], |_| {
        format!("which had to be {shown} {BY_ITSELF}")
    });
}
