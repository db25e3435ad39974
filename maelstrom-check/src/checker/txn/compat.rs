//! Reproduces Maelstrom's verdict on transactions, where it differs from ours.

use super::{
    Analysis,
    Anomaly::{self, CycleSearchTimeout, FutureRead, Internal, PhantomRead, ResponseMismatch},
    Outcome, Shape, analyse,
};
use crate::{
    Quirk,
    checker::{CheckError, CheckResult, Options, Verdict},
    history::History,
};

/// Judges a history exactly as Maelstrom does.
pub(super) fn check(shape: Shape, history: &History, options: &Options) -> CheckResult {
    if !options.consistency_models.is_known_to_maelstrom() {
        return CheckResult::failed(
            "Maelstrom reads the list of consistency models as the name of a single model",
        );
    }
    let cases = match analyse(shape, history, options) {
        Ok(Analysis { elle_error: Some(error), .. }) if shape.has_lists => {
            return CheckResult::failed(CheckError::from(error).into_assertion());
        }
        Ok(Analysis { elle_error: Some(error), .. }) => return CheckResult::failed(error),
        Ok(Analysis { cases, .. }) => cases,
        Err(error) => return CheckResult::failed(error),
    };
    let mut outcome = Outcome::new(&cases, options);
    // Maelstrom replaces Elle's verdict for registers (`Quirk::EmptyTransactionGraph`).
    if !shape.has_lists {
        outcome.reported.remove(&CycleSearchTimeout);
        outcome.verdict = if outcome.reported.is_empty() { Verdict::Valid } else { Verdict::Invalid };
    }
    outcome.check_result(&cases, outcome.worst(&cases))
}

/// Returns the quirk because of which Maelstrom's verdict can differ from ours, with a description, or `None` if it can't differ.
/// `has_searched` says whether our verdict needed a search for an order of writes.
pub(super) fn cause_of_divergence(
    shape: Shape,
    options: &Options,
    analysis: &Analysis<'_>,
    outcome: &Outcome,
    has_searched: bool,
) -> Option<(Quirk, String)> {
    if !options.consistency_models.is_known_to_maelstrom() {
        let text = "its list of consistency models has to have blanks on both sides of each comma";
        return Some((Quirk::ListsOfModels, text.to_owned()));
    }
    if let Some(error) = &analysis.elle_error {
        let quirk = if shape.has_lists { Quirk::PhantomElements } else { Quirk::KeysOfSeveralKinds };
        return Some((quirk, format!("its checker fails ({error})")));
    }
    let is_empty = analysis.dependencies.is_empty_in_elle();
    let is_same = if has_searched {
        outcome.verdict == Verdict::Valid && !is_empty
    } else {
        // Elle is certain of all anomalies but these.
        let uncertain = [PhantomRead, ResponseMismatch, Internal, FutureRead];
        outcome.bad.iter().any(|anomaly| !uncertain.contains(anomaly))
            && !analysis.dependencies.has_more_than_elle()
    };
    if is_same {
        return None;
    }
    let is_bad = |anomaly: Anomaly| outcome.bad.contains(&anomaly);
    let (quirk, text) = if is_bad(ResponseMismatch) {
        (Quirk::UnmatchedReplies, "it does not compare replies with their requests")
    } else if is_bad(PhantomRead) {
        (Quirk::PhantomElements, "it does not check that what was read was written")
    } else if is_bad(Internal) || is_bad(FutureRead) {
        let text = "it does not see what contradicts a read of null in the same transaction, or a register's read of what is \
                    written later";
        (Quirk::BlindWithinTransactions, text)
    } else if !has_searched {
        (Quirk::OpenWrites, "it ignores the writes of transactions of unknown outcome")
    } else if is_empty && outcome.verdict != Verdict::Invalid {
        (Quirk::EmptyTransactionGraph, "to it an unknown order of transactions is an anomaly")
    } else {
        (
            Quirk::OrdersOfVersions,
            "it does not search for an order of a register's values that explains all reads",
        )
    };
    Some((quirk, text.to_owned()))
}
