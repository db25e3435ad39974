//! Checks Kafka-style logs, which clients append to and poll.
//!
//! Maelstrom's checker is Jepsen's `kafka`.

mod commits;
mod compat;
mod errors;
mod explain;
mod lag;
mod logs;
mod missing;
mod operations;
mod order;
mod result;
mod unexpected;

pub(crate) use self::missing::has_unrecorded_polls;
use self::{errors::Errors, operations::Operations};
use super::{CheckError, CheckResult, Evidence, Options, Verdict, result::Cause};
use crate::{checker::compact::CompactSort, history::History};

/// The checker of `kafka`. Each key is a log, in which every acknowledged message has one offset of its own, which all
/// processes see. Every process polls messages in order and without gaps, and by the end every acknowledged message is
/// polled.
///
/// It needs the feature `kafka`, which is on by default.
///
/// The result has an entry for each type of error that was found, with their `count` and some of them as `errs`:
///
/// | type | |
/// | --- | --- |
/// | `inconsistent-offsets` | an offset has several messages |
/// | `duplicate` | a message has several offsets |
/// | `G1a` | a message was polled whose send failed |
/// | `G1c-realtime` | a message was polled before its send began (with `strong-PL-2-cycle-exists`, Elle's quick test) |
/// | `lost-write` | a message was acknowledged, and only later ones were polled |
/// | `unseen` | a message was acknowledged, and never polled |
/// | `incomplete-poll` | the last final poll of a process returned nothing, though it lacks a message that others have polled |
/// | `int-poll-skip`, `int-nonmonotonic-poll` | a poll omits messages; it has them in another order |
/// | `poll-skip`, `nonmonotonic-poll` | a process omits messages between one poll and the next; it goes back |
/// | `nonmonotonic-send` | of two messages of a process the later one has the lower offset |
/// | `empty-transaction-graph` | no order of operations is known; by itself, that makes the verdict unknown |
/// | `lost-commit` | an offset that a process had committed, or read, is not committed any more |
/// | `phantom` | a message was polled that no client sent; Maelstrom's checker fails there (`Quirk::FailingKafkaChecker`) |
///
/// `lost-write` and `unseen` need a successful final poll that should have returned the message. Without one, they make
/// the verdict unknown.
///
/// Maelstrom's checker does not look at committed offsets, which only the workbench's own histories have. To it a message
/// has been seen if any process has polled it.
///
/// The time is that of sorting each log's messages, and else linear in the size of the history.
///
/// A client whose final poll timed out is replaced by a client without keys. The new client's empty polls count as
/// final reads of its node, but do not prove that a message was lost. In a recorded history without a final phase, a
/// message is lost if no poll returned it although some poll succeeded after its send.
pub fn check_kafka(history: &History, options: &Options) -> CheckResult {
    let result = if options.compat { compat::check(history, options) } else { check(history, options) };
    result.unwrap_or_else(CheckResult::failed)
}

fn check(history: &History, options: &Options) -> Result<CheckResult, CheckError> {
    let operations = Operations::parse(history, false)?;
    let errors = errors::find(&operations, Vec::new());
    // Maelstrom has judged the polls that such a history lacks.
    let may_diverge = compat::may_diverge(&operations, &errors) && !has_unrecorded_polls(history);
    let result = judge(&operations, errors, options);
    let divergence =
        if may_diverge && !options.interrupted { compat::divergence(history, &result) } else { None };
    Ok(result.diverge(divergence))
}

const EMPTY_GRAPH: &str = "empty-transaction-graph";

const UNRECORDED_POLLS: &str = "the history lacks the results of its final polls: Maelstrom 0.2.3 leaves them out of \
                                history.edn, so check the run's folder, whose history.txt has them";

/// The types of errors that only final polls can prove.
const UNREAD: [&str; 4] = ["lost-write", "unseen", "incomplete-poll", EMPTY_GRAPH];

/// Builds the result from all errors that were found. The explanation is about the first type that proves wrong behaviour.
fn judge(operations: &Operations<'_>, mut errors: Vec<Errors>, options: &Options) -> CheckResult {
    let has_errors = !errors.is_empty();
    // In an interrupted run a message that no process has polled could have been polled later.
    errors.retain(|it| !(options.interrupted && UNREAD.contains(&it.name)));

    let is_wrong = |errors: &Errors| errors.is_witness || options.compat;
    let first = errors.iter().find(|errors| is_wrong(errors)).or(errors.first());
    let first = first.map(|first| (first.name, is_wrong(first), first.explanation.clone()));
    let is_impossible = errors.iter().any(|errors| errors.is_witness && !UNREAD.contains(&errors.name));
    errors.compact_sort_by_key(|it| it.name);

    let (verdict, explanation, evidence) = match first {
        Some(("lost-write" | "unseen", is_wrong, (text, evidence)))
            if has_unrecorded_polls(operations.history) =>
        {
            let verdict = if is_wrong { Verdict::Invalid } else { Verdict::Unknown };
            (verdict, Some(format!("{text}, but {UNRECORDED_POLLS}")), evidence)
        }
        Some((name, true, (text, evidence))) => {
            let headline = if name == "unseen" { "unseen write".to_owned() } else { name.replace('-', " ") };
            let evidence = evidence.titled(headline).of_anomaly(name);
            (Verdict::Invalid, Some(text + &errors::others(&errors, name)), evidence)
        }
        Some((EMPTY_GRAPH, false, (text, evidence))) => (Verdict::Unknown, Some(text), evidence),
        Some((_, false, (text, evidence))) => {
            let text = format!("{text}, but no final poll succeeded that should have returned it");
            (Verdict::Unknown, Some(text), evidence)
        }
        None if has_errors => {
            let text = "some messages were not polled before the run was interrupted";
            (Verdict::Unknown, Some(text.to_owned()), Evidence::default())
        }
        None => (Verdict::Valid, None, Evidence::default()),
    };
    CheckResult::new(verdict, result::fields(operations, errors))
        .explain(explanation)
        .prove(evidence)
        .caused_by(is_impossible.then_some(Cause::Impossible))
}
