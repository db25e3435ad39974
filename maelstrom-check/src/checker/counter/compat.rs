//! Maelstrom's checker of counters, which looks at final reads only, and ignores adds without a completion.

use super::{FinalReads, early_reads};
use crate::{
    Quirk,
    checker::{CheckError, CheckResult, Divergence, Verdict, Warning},
    history::{History, Kind, Operation},
};

/// Judges a history exactly as Maelstrom does.
pub(super) fn check(history: &History) -> Result<CheckResult, CheckError> {
    let finals = FinalReads::of(0, history, false)?;
    let unread = || Warning::new(Quirk::UncheckedCounterReads, "no final read succeeded", 1);
    let unread = finals.reads.is_empty().then(unread);
    Ok(finals.check(history).warn(unread).warn(early_reads(0, history).map(|(warning, _)| warning)))
}

/// Returns Maelstrom's verdict, if it differs from ours. `unchecked` is the reason to report if our verdict rests on a check of
/// reads that Maelstrom does not make.
pub(super) fn divergence(
    history: &History,
    ours: Verdict,
    unchecked: Option<&str>,
) -> Result<Option<Divergence>, CheckError> {
    let is_open = |(position, operation): (usize, &Operation)| {
        operation.kind == Kind::Invoke && operation.f == "add" && history.other_half(position).is_none()
    };
    let (quirk, text) = match unchecked {
        Some(text) => (Quirk::UncheckedCounterReads, text),
        None if history.client_operations().any(is_open) => {
            (Quirk::OpenAdds, "it ignores an add without a completion")
        }
        None => return Ok(None),
    };
    let theirs = check(history)?.verdict();
    Ok((theirs != ours).then(|| Divergence::new(quirk, theirs, text)))
}
