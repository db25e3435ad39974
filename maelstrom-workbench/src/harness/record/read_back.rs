//! Reconstructs the typed faults and diagnostics of a run that was loaded from files.
//!
//! Files have faults only as entries of the history. Folders of earlier releases also lack the kinds of diagnostics, which
//! are then inferred from their texts. A run that is made here has its facts as types from the beginning.

use maelstrom::driver_api::dropped::LOST_ACKNOWLEDGEMENT;

use super::{Diagnostic, DiagnosticKind, Limit, Reason, Run, TRAFFIC_STOPS};
use crate::{
    Difference, Quirk, Value,
    base::history::{History, Operation, Process, without_numbers},
    harness::nemesis::{
        Fault, FaultKind, FaultLog, FaultWindows, MessageEvent, MessageFault, NodeChange, NodeEvent, TimeJump,
    },
};

impl Run {
    /// Restores the faults, and infers the kinds of the problems that were stored without one.
    #[must_use]
    pub(crate) fn read_back(mut self) -> Self {
        self.faults = FaultLog::read_back(&self.history, &self.schedule.nodes);

        for problem in self.problems.iter_mut().filter(|it| matches!(it.kind, DiagnosticKind::Untyped(_))) {
            problem.kind = DiagnosticKind::of_stored_problem(&problem.text);

            let is_untyped = matches!(problem.kind, DiagnosticKind::Untyped(_));
            let named = first_named(&self.schedule.nodes, problem.headline_and_details().0);
            problem.failed_node = named.filter(|_| is_untyped).cloned();
        }
        self
    }

    /// Restores the kinds of reasons that were read from a folder stored without kinds, in which every reason is a `Finding`.
    #[doc(hidden)]
    pub fn read_back_reasons(&self, reasons: Vec<Reason>) -> Vec<Reason> {
        let changes: Vec<String> = self.faults.changes.iter().map(ToString::to_string).collect();
        let messages: Vec<String> = self.faults.messages.iter().map(ToString::to_string).collect();

        let restore = |reason| match reason {
            Reason::Finding(text) if changes.iter().any(|last| text.ends_with(last)) => Reason::Changes(text),
            Reason::Finding(text) if messages.iter().any(|last| text.ends_with(last)) => {
                Reason::SingleMessages(text)
            }
            other => other,
        };
        reasons.into_iter().map(restore).collect()
    }
}

impl FaultLog {
    /// Reconstructs the fault log from a history. Leaves out the entries that it can't read, such as the faults of another
    /// tester.
    pub(crate) fn read_back(history: &History, nodes: &[String]) -> Self {
        let entries = history.outline().operations().iter().filter(|entry| entry.process == Process::Nemesis);

        // Each step has two entries: what was asked for, and what was done.
        let pairs = entries.clone().zip(entries.clone().skip(1)).step_by(2);

        Self {
            lasting: pairs
                .filter_map(|(asked, done)| Some((done.time, lasting_fault(asked, done, nodes)?)))
                .collect(),
            changes: entries.clone().filter_map(change_of_node).collect(),
            jumps: entries.clone().filter_map(jump_of_time).collect(),
            spares: entries.clone().find_map(spare_nodes).unwrap_or_default(),
            messages: entries.filter_map(fault_of_message).collect(),
            crashes: Vec::new(),
        }
    }
}

impl FaultWindows {
    /// Returns the faults of a history, in the order in which they began. `nodes` are the run's.
    pub fn of(history: &History, nodes: &[String]) -> Vec<Self> {
        FaultLog::read_back(history, nodes).windows(nodes)
    }
}

impl MessageEvent {
    /// Returns the faults of single messages in a history, in order.
    pub fn of(history: &History) -> Vec<Self> {
        FaultLog::read_back(history, &[]).messages
    }

    /// Describes the last faults of a history up to a time in ns in one sentence, if there are any.
    pub fn summary(history: &History, until: u64) -> Option<String> {
        FaultLog::read_back(history, &[]).summary_of_messages(until)
    }
}

impl NodeEvent {
    /// Returns the changes of a history that took effect, in order.
    pub fn of(history: &History) -> Vec<Self> {
        FaultLog::read_back(history, &[]).changes
    }

    /// Describes the last changes of a history up to a time in ns in one sentence, if there are any.
    pub fn summary(history: &History, until: u64) -> Option<String> {
        FaultLog::read_back(history, &[]).summary_of_changes(until)
    }
}

/// Returns the name that comes first in a text, as a word of its own.
fn first_named<'n>(names: &'n [String], text: &str) -> Option<&'n String> {
    let is_in_word = |letter: char| letter.is_alphanumeric() || "-_".contains(letter);
    let position = |name: &str| {
        let mut starts = text.match_indices(name).map(|(at, _)| at);
        starts
            .find(|at| !text[..*at].ends_with(is_in_word) && !text[at + name.len()..].starts_with(is_in_word))
    };

    let found = names.iter().filter_map(|name| Some((position(name)?, name)));
    found.min_by_key(|(at, _)| *at).map(|(_, name)| name)
}

impl DiagnosticKind {
    fn of_stored_problem(text: &str) -> Self {
        if text.starts_with(Diagnostic::DOES_NOT_REPEAT) {
            Self::DoesNotRepeat
        } else if text.starts_with(&format!("the liveness property \"{TRAFFIC_STOPS}\" does not hold:")) {
            Self::Traffic
        } else if text.starts_with(Limit::MEMORY) {
            Self::Limit(Limit::Memory)
        } else if text.ends_with(Limit::STEP) {
            Self::Limit(Limit::Step)
        } else if text.ends_with(Limit::DISK) {
            Self::Limit(Limit::Disk)
        } else {
            Self::Untyped(without_numbers(text))
        }
    }

    pub(crate) fn of_stored_warning(text: &str) -> Self {
        if text.starts_with(Diagnostic::DOES_NOT_REPEAT) {
            Self::DoesNotRepeat
        } else if text.starts_with(Diagnostic::FELL_BEHIND) {
            Self::FellBehind
        } else if text.starts_with(Diagnostic::UNSEEN_ERROR) {
            Self::UnseenError
        } else if text.starts_with(LOST_ACKNOWLEDGEMENT) {
            Self::LostAcknowledgement
        } else if text == Diagnostic::WITHOUT_LOAD {
            Self::WithoutLoad
        } else {
            Self::Remark
        }
    }
}

/// Returns the differences that were noted during a run. Results without `during-run` have them only as texts,
/// together with the checkers' differences.
pub(crate) fn read_back_differences(lines: &[String]) -> Vec<Difference> {
    let parse = |line: &String| {
        let (text, name) = line.strip_suffix(')')?.rsplit_once(" (")?;
        let quirk = Quirk::ALL.iter().find(|quirk| quirk.name() == name.trim_start_matches("quirk "))?;
        Some(Difference { quirk: *quirk, text: text.to_owned() })
    };

    // A checker's difference is another verdict: "say valid: …".
    lines.iter().filter(|line| !line.starts_with("say ")).filter_map(parse).collect()
}

fn lasting_fault(asked: &Operation, done: &Operation, nodes: &[String]) -> Option<Fault> {
    // Jepsen's form: `["isolated", links]`.
    let isolated = || done.value.as_list().and_then(|value| value.get(1)).cloned().unwrap_or_default();

    let details = if done.f == FaultKind::Partition.names().begin {
        Value::object([("kind", asked.value.clone()), ("isolated", isolated())])
    } else if done.f == FaultKind::OneWay.names().begin {
        isolated()
    } else {
        done.value.clone()
    };

    let step = Fault::from_details(&done.f, &details, nodes).ok()?;
    (step.is_beginning() || matches!(step, Fault::End(_))).then_some(step)
}

/// Parses a history entry as a change of a node. Only the second of a change's two entries names the node, and only if the change
/// took effect.
fn change_of_node(entry: &Operation) -> Option<NodeEvent> {
    let change = *NodeChange::ALL.iter().find(|change| change.name() == entry.f)?;

    Some(NodeEvent { time: entry.time, node: entry.value.as_str()?.to_owned(), change })
}

/// Parses a history entry as a jump of time. Only the second of a jump's two entries has the length.
fn jump_of_time(entry: &Operation) -> Option<TimeJump> {
    let length = TimeJump::length_from(&entry.value).filter(|_| entry.f == FaultKind::TimeJump.name())?;
    Some(TimeJump { time: entry.time, length })
}

fn spare_nodes(entry: &Operation) -> Option<Vec<String>> {
    let names = entry.further.get(FaultLog::SPARES)?.as_list()?;
    Some(names.iter().filter_map(Value::as_str).map(str::to_owned).collect())
}

/// Parses a history entry as a fault of a single message. Only the second of the fault's two entries has a value.
fn fault_of_message(entry: &Operation) -> Option<MessageEvent> {
    if !MessageFault::NAMES.contains(&&*entry.f) {
        return None;
    }

    let id = entry.value.get("id")?.as_i64()?.try_into().ok()?;
    let fault = MessageFault::from_details(&entry.f, &entry.value).ok()?;
    let carries =
        entry.further.get(MessageEvent::CARRIES).and_then(|types| types.as_str()).map(str::to_owned);

    Some(MessageEvent { time: entry.time, id, fault, carries })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_counts_as_a_whole_word_and_the_first_one_wins() {
        let names = ["n1", "n10", "n1-b", "e"].map(str::to_owned);
        let first = |text| first_named(&names, text).map(String::as_str);

        assert_eq!(first("Node n10 crashed: no reply from n1"), Some("n10"));
        assert_eq!(first("Node n1-b crashed"), Some("n1-b"));
        assert_eq!(first("n11 and n1: both"), Some("n1"));
        assert_eq!(first("all nodes have crashed"), None);
    }
}
