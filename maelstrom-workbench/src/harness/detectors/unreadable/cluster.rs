//! Collects the deserialization failures of a cluster, in messages between nodes and in data that another
//! version has stored, and the other errors that no client sees.

use std::collections::BTreeMap;

use crate::{
    base::{
        envelope::TypedLine,
        journal::message_kind,
        layout::{Layout, Roster},
    },
    harness::{
        detectors::{
            unreadable::{Finding, Peer, Runtime, Watch},
            unseen_errors::UnseenErrors,
        },
        network::{InFlight, Network},
        record::{Diagnostic, DiagnosticKind, Severity},
    },
};

/// The number of causes of each severity that are reported. Names in a path can be data, so there may be any number.
const MAX_CAUSES: usize = 10;

/// Watches all nodes of a cluster for messages and stored values that they can't read, and collects the findings.
#[derive(Debug, Default)]
pub(crate) struct Unreadable {
    /// The watch of each node. The list is empty if all nodes run the same version.
    nodes: Vec<WatchedNode>,
    /// The most severe finding for each cause.
    findings: BTreeMap<String, Finding>,
    /// The errors that no client has seen and that are not among the findings.
    unseen: UnseenErrors,
    /// Whether some finding is about the stored form of a value.
    has_one_way_change: bool,
}

#[derive(Debug)]
struct WatchedNode {
    watch: Watch,
    /// For each start of the node, the id of the network's next message at that time, and the node with its version.
    starts: Vec<(u64, Peer)>,
}

impl Unreadable {
    pub(crate) fn new(names: &[String], layout: &Layout) -> Self {
        let watched = names.iter().filter(|_| Watch::is_needed(layout));
        let nodes = watched.map(|name| WatchedNode { watch: Watch::new(name), starts: Vec::new() });
        Self { nodes: nodes.collect(), ..Self::default() }
    }

    /// Notes a message that is delivered to a node, which may be unable to read it.
    #[inline]
    pub(crate) fn watch_delivery(
        &mut self,
        message: &InFlight,
        layout: &Layout,
        roster: &Roster,
        network: &Network,
    ) {
        if !self.nodes.is_empty() {
            self.note_delivery(message, layout, roster, network);
        }
    }

    fn note_delivery(&mut self, message: &InFlight, layout: &Layout, roster: &Roster, network: &Network) {
        let node = message.dest.0;
        let nodes = &mut self.nodes;

        // Until its `init`, what a node writes is still from its last process.
        if network.is_client(message.src) && message_kind(&message.line) == "init" {
            nodes[node].watch.started(layout, roster.version(node));

            let sender = nodes[node].watch.sender();
            nodes[node].starts.push((network.next_id, sender));
        }

        // The sender may have been upgraded while the message was in flight.
        let sender = network.is_node(message.src).then(|| {
            let start = nodes[message.src.0].starts.iter().rfind(|(first, _)| *first <= message.id);
            start.map_or_else(|| Peer::new(network.name(message.src)), |(_, sender)| sender.clone())
        });
        nodes[node].watch.received(&message.line, |_| sender);
    }

    /// Examines a message that a node has sent. Returns a new problem, if it shows one.
    #[inline]
    pub(crate) fn watch_message(
        &mut self,
        node: usize,
        line: TypedLine<'_>,
        runtime: Runtime,
    ) -> Option<Diagnostic> {
        let Some(finding) = self.nodes.get_mut(node).and_then(|node| node.watch.sent(line.text, runtime))
        else {
            self.unseen.sent(line);
            return None;
        };
        self.record_finding(finding)
    }

    /// Examines a log line of a node, with or without the time and the name that the runtime begins it with.
    pub(crate) fn watch_log(&mut self, node: usize, name: &str, line: &str) -> Option<Diagnostic> {
        let after_time = line.split_once(' ').map(|(_, rest)| rest);
        let text = after_time.and_then(|rest| rest.strip_prefix(name)?.strip_prefix(' ')).unwrap_or(line);

        let Some(finding) = self.nodes.get(node).and_then(|node| node.watch.logged(text)) else {
            self.unseen.logged(name, text);
            return None;
        };
        self.record_finding(finding)
    }

    /// Returns the findings that are no problems, when the run has ended.
    pub(crate) fn warnings(&self, has_failed: bool) -> Vec<Diagnostic> {
        let is_shown =
            |it: &&Finding| it.severity == Severity::Warning || has_failed && it.severity == Severity::Note;
        let mut warnings: Vec<_> = self.findings.values().filter(is_shown).map(Finding::to_warning).collect();

        if has_failed {
            warnings.extend(self.unseen.warnings());
        } else {
            warnings.extend(self.unseen.warnings_of_valid_run());
        }
        warnings.extend(self.has_one_way_change.then(Diagnostic::one_way_change));
        warnings
    }

    /// Returns the errors inside nodes that reached no client, such as a failed task. Of errors that differ only in numbers, only
    /// the first is returned.
    pub(crate) fn unseen_errors(&self) -> impl Iterator<Item = String> {
        self.unseen.firsts()
    }

    fn record_finding(&mut self, finding: Finding) -> Option<Diagnostic> {
        self.has_one_way_change |= finding.is_of_stored_form();

        let cause = finding.cause();
        let findings = &self.findings;

        let is_known = findings.get(&cause).is_some_and(|known| known.severity >= finding.severity);
        if is_known
            || findings.values().filter(|known| known.severity == finding.severity).count() >= MAX_CAUSES
        {
            return None;
        }

        // The node that could not read it has named both ends, which one that passes its error on may not know.
        let finding = match findings.get(&cause) {
            Some(known) if known.is_refusal() && finding.is_refusal() => {
                known.clone().with_severity(finding.severity)
            }
            _ => finding,
        };

        let is_problem = finding.severity == Severity::Invalid;
        let problem = is_problem
            .then(|| Diagnostic::new(DiagnosticKind::Unreadable(cause.clone()), finding.to_string()));

        self.findings.insert(cause, finding);
        problem
    }
}
