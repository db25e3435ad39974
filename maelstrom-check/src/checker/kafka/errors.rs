//! All errors of a history, by type.

use std::cell::RefCell;

use super::{
    commits,
    explain::NO_ORDER,
    logs,
    missing::LastPolls,
    operations::{MessageId, Operations},
    order::{self, Jump},
    unexpected,
};
use crate::{
    Value,
    checker::{Evidence, format},
};

/// The errors of one type.
pub(super) struct Errors {
    pub(super) name: &'static str,
    pub(super) count: usize,
    /// Some of the errors, in the form in which the result lists them.
    pub(super) cases: Value,
    /// The explanation of the first error, with its evidence.
    pub(super) explanation: (String, Evidence),
    /// Whether the errors prove wrong behaviour. If not, the history only lacks evidence, which Maelstrom treats as an error too.
    pub(super) is_witness: bool,
}

/// Returns the errors of a history, grouped by type. The types are ordered so that the first explains most of the others.
/// Maelstrom lacks `phantom`, `incomplete-poll` and `lost-commit`. `seen_last` are further messages that count as unseen.
pub(super) fn find(operations: &Operations<'_>, seen_last: Vec<MessageId>) -> Vec<Errors> {
    Report { operations, evidence: RefCell::default() }.errors(seen_last)
}

/// Counts the errors besides the one that is explained: `; there are also 2 more G1a and 1 unseen`.
pub(super) fn others(errors: &[Errors], explained: &str) -> String {
    let others = errors.iter().filter_map(|Errors { name, count, .. }| {
        let (count, more) = if *name == explained { (count - 1, "more ") } else { (*count, "") };
        // This one comes with `G1c-realtime`.
        (count > 0 && *name != "strong-PL-2-cycle-exists").then(|| format!("{count} {more}{name}"))
    });
    let others: Vec<String> = others.collect();
    if others.is_empty() {
        String::new()
    } else {
        format!("; there are also {}", format::list(&others, "and"))
    }
}

/// Describes errors, as in the result and in words.
pub(super) struct Report<'a, 'h> {
    pub(super) operations: &'a Operations<'h>,
    /// The evidence for the explanation that is being written. Whenever the text mentions a time, that operation is added.
    pub(super) evidence: RefCell<Evidence>,
}

impl Report<'_, '_> {
    fn errors(&self, seen_last: Vec<MessageId>) -> Vec<Errors> {
        let operations = self.operations;
        let early = unexpected::early(operations);
        let duplicates = operations.messages_with(|it| it.offsets.len() > 1);
        let mut unseen = operations.messages_with(|it| it.is_acknowledged && it.first_poll.is_none());
        unseen.extend(seen_last);
        let lost = logs::lost_writes(operations);
        let incomplete = order::incomplete_polls(operations);
        let jumps = order::jumps(operations);
        let of_jumps = |name: &'static str, explain: fn(&Self, &Jump) -> String| {
            let jumps: Vec<Jump> = jumps.iter().filter(|jump| jump.error == name).copied().collect();
            self.of(name, &jumps, Self::jumps, explain)
        };
        let no_order = unexpected::has_no_order(operations).then_some(());
        let errors = [
            self.of("phantom", &unexpected::phantoms(operations), Self::unexpected_polls, Self::phantom),
            self.of("G1a", &unexpected::aborted(operations), Self::unexpected_polls, Self::aborted),
            self.of("G1c-realtime", &early, Self::early_polls, Self::early),
            // Elle's quick test for the same cycles.
            self.of("strong-PL-2-cycle-exists", &early, Self::early_polls, Self::early),
            self.of("inconsistent-offsets", &logs::conflicts(operations), Self::conflicts, Self::conflict),
            self.of("duplicate", &duplicates, Self::duplicates, Self::duplicate),
            self.of_unpolled("lost-write", &lost, |lost| lost.id, Self::lost_writes, Self::lost_write),
            self.of_unpolled("unseen", &unseen, |id| *id, Self::unseen_messages, Self::unseen),
            self.of("incomplete-poll", &incomplete, Self::incomplete_polls, Self::incomplete_poll),
            of_jumps("int-nonmonotonic-poll", Self::in_poll),
            of_jumps("int-poll-skip", Self::in_poll),
            of_jumps("nonmonotonic-poll", Self::between_polls),
            of_jumps("poll-skip", Self::between_polls),
            of_jumps("nonmonotonic-send", Self::between_sends),
            self.of("lost-commit", &commits::lost(operations), Self::lost_commits, Self::lost_commit),
            self.of(super::EMPTY_GRAPH, no_order.as_slice(), |_, _| true.into(), |_, ()| NO_ORDER.to_owned())
                .map(|errors| Errors { is_witness: false, ..errors }),
        ];
        errors.into_iter().flatten().collect()
    }

    /// Returns the errors of a type, if there are any.
    fn of<E>(
        &self,
        name: &'static str,
        errors: &[E],
        cases: impl Fn(&Self, &[E]) -> Value,
        explain: impl Fn(&Self, &E) -> String,
    ) -> Option<Errors> {
        let text = explain(self, errors.first()?);
        let explanation = (text, self.evidence.take());
        Some(Errors { name, count: errors.len(), cases: cases(self, errors), explanation, is_witness: true })
    }

    /// Like [`of`](Self::of), for messages that nobody polled. Prefers to explain a message that some poll should have returned.
    fn of_unpolled<E>(
        &self,
        name: &'static str,
        errors: &[E],
        message: impl Fn(&E) -> MessageId,
        cases: impl Fn(&Self, &[E]) -> Value,
        explain: impl Fn(&Self, &E) -> String,
    ) -> Option<Errors> {
        let first = errors.first()?;
        let polls = LastPolls::new(self.operations);
        let missed = errors.iter().find(|error| polls.have_missed(self.operations, message(error)));

        let errors = self.of(name, errors, cases, |report, _| explain(report, missed.unwrap_or(first)))?;
        Some(Errors { is_witness: missed.is_some(), ..errors })
    }
}
