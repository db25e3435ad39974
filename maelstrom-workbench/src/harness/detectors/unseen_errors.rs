//! Collects errors within nodes that may never reach a client. They change no verdict, but often explain a
//! failure.
//!
//! They are recognised by their text, because a separate program offers nothing else: log lines with a known beginning,
//! and errors 10 and 12 between nodes whose body starts with `type`.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{
    Error, ErrorCode, RawMessage,
    driver_api::dropped,
    engine::{LogLine, Output},
};

use crate::{
    base::{envelope::TypedLine, history::without_numbers, journal::is_client},
    harness::record::{Diagnostic, DiagnosticKind},
};

/// How the runtime's log lines about such errors begin, besides those about dropped messages.
const BEGINNINGS: [&str; 8] = [
    "a spawned task failed: ",
    "invalid reply from ",
    "a detached call to ",
    "a field never gossips: ",
    "a part never starts: ",
    "a durable value is not stored: ",
    "stored data has no owner: ",
    "stored data may have no owner: ",
];
/// The number of different errors that are named. Their texts can contain data, so there may be any number.
const MAX_KINDS: usize = 10;
/// The maximum length of an error's text, in characters.
const MAX_CHARS: usize = 400;

/// The errors within the nodes of a run that no client has seen.
#[derive(Debug, Default)]
pub(crate) struct UnseenErrors {
    /// The errors, grouped by their texts without numbers, which are the same at all nodes.
    kinds: BTreeMap<String, Occurrences>,
    /// The number of errors that did not fit into `kinds`.
    others: usize,
    /// The texts of the errors about lost acknowledgements, which no correct node has.
    lost_acknowledgements: BTreeSet<String>,
}

#[derive(Debug)]
struct Occurrences {
    /// The node and the text of the first occurrence.
    node: String,
    text: String,
    count: usize,
}

impl UnseenErrors {
    /// Returns the first error of each kind, with its node.
    pub(crate) fn firsts(&self) -> impl Iterator<Item = String> {
        self.kinds.values().map(|first| format!("{}: {}", first.node, first.text))
    }

    /// Examines a line of a node's log, without its time and name.
    pub(crate) fn logged(&mut self, node: &str, text: &str) {
        if BEGINNINGS.iter().chain(&dropped::BEGINNINGS).any(|beginning| text.starts_with(beginning)) {
            self.add(Occurrences::one(node, text));
        }

        if text.starts_with(dropped::LOST_ACKNOWLEDGEMENT) && self.lost_acknowledgements.len() < MAX_KINDS {
            self.lost_acknowledgements.insert(text.to_owned());
        }
    }

    /// Examines a message that a node has sent, for its refusal of another node's request that it can't read.
    /// Callers often treat that like a timeout.
    #[inline]
    pub(crate) fn sent(&mut self, line: TypedLine<'_>) {
        if line.leading_type == Some("error")
            && let Some(refusal) = refusal(line.text)
        {
            self.add(refusal);
        }
    }

    /// Examines the log lines and the messages of a step.
    pub(crate) fn examine(&mut self, output: &Output) {
        self.examine_logs(&output.logs);
        output.messages().for_each(|(_, line)| self.sent(TypedLine::new(line)));
    }

    pub(crate) fn examine_logs(&mut self, lines: &[LogLine]) {
        for line in lines {
            self.logged(line.node.as_deref().unwrap_or("a node"), &line.text);
        }
    }

    /// Adds the errors of another node.
    pub(crate) fn merge(&mut self, other: Self) {
        self.others += other.others;
        self.lost_acknowledgements.extend(other.lost_acknowledgements);
        other.kinds.into_values().for_each(|occurrences| self.add(occurrences));
    }

    pub(crate) fn warnings(&self) -> impl Iterator<Item = Diagnostic> {
        let prefix = Diagnostic::UNSEEN_ERROR;
        let texts = self.kinds.values().map(move |Occurrences { node, text, count }| match count - 1 {
            0 => format!("{prefix}{node}: {text}"),
            further => format!("{prefix}{node}: {text} (and {further} more like that)"),
        });
        let others =
            (self.others > 0).then(|| format!("{prefix}other places: {} more, in the logs", self.others));

        texts.chain(others).map(|text| Diagnostic::new(DiagnosticKind::UnseenError, text))
    }

    /// Returns the warnings that even a valid run has.
    pub(crate) fn warnings_of_valid_run(&self) -> impl Iterator<Item = Diagnostic> {
        let texts = self.lost_acknowledgements.iter().cloned();
        texts.map(|text| Diagnostic::new(DiagnosticKind::LostAcknowledgement, text))
    }

    fn add(&mut self, new: Occurrences) {
        let kind = without_numbers(&new.text);

        if let Some(known) = self.kinds.get_mut(&kind) {
            known.count += new.count;
        } else if self.kinds.len() < MAX_KINDS {
            self.kinds.insert(kind, new);
        } else {
            self.others += new.count;
        }
    }
}

impl Occurrences {
    fn one(node: &str, text: &str) -> Self {
        let text = text.lines().next().unwrap_or_default().chars().take(MAX_CHARS).collect();
        Self { node: node.to_owned(), text, count: 1 }
    }
}

#[cold]
fn refusal(line: &str) -> Option<Occurrences> {
    let message = RawMessage::from_line(line).ok().filter(|message| !is_client(&message.dest))?;
    let error: Error = message.body.payload.parse().ok()?;

    matches!(error.code(), ErrorCode::NotSupported | ErrorCode::MalformedRequest)
        .then(|| Occurrences::one(&message.src, &format!("refused a request from {}: {error}", message.dest)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_are_counted_by_kind_and_only_the_first_kinds_are_named() {
        let mut errors = UnseenErrors::default();
        errors.logged("n0", "elected in term 3");
        for (node, letter) in ["n1", "n2"].into_iter().flat_map(|node| ('a'..='l').map(move |it| (node, it)))
        {
            errors.logged(node, &format!("a spawned task failed: {letter} at {node}"));
        }

        let texts: Vec<String> = errors.warnings().map(|warning| warning.text).collect();
        assert_eq!(texts.len(), MAX_KINDS + 1);
        assert_eq!(texts[0], "error at n1: a spawned task failed: a at n1 (and 1 more like that)");
        assert_eq!(texts[MAX_KINDS], "error at other places: 4 more, in the logs");
    }
}
