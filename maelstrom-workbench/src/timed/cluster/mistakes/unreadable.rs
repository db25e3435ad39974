//! What nodes can't read of each other's messages, or of what they have stored as another version, and their other
//! errors that no client sees.

use std::collections::BTreeMap;

use crate::{
    base::{
        envelope::TypedLine,
        journal::message_kind,
        layout::{Layout, Roster},
    },
    harness::{
        network::{InFlight, Network},
        record::ProblemKind,
        unreadable::{Finding, Peer, Runtime, Watch, Weight},
        unseen_errors::UnseenErrors,
    },
    timed::{cluster::recording::Recording, config::ClusterOptions},
};

/// The number of causes of each weight that are reported. Names in a path can be data, so there may be any number.
const MAX_CAUSES: usize = 10;

/// The watches of a cluster's nodes, and what they have found.
#[derive(Debug, Default)]
pub(crate) struct Unreadable {
    /// One for each node, or none if all nodes are alike.
    nodes: Vec<WatchedNode>,
    /// The gravest finding of each cause.
    findings: BTreeMap<String, Finding>,
    /// The errors that are no findings.
    unseen: UnseenErrors,
}

#[derive(Debug)]
struct WatchedNode {
    watch: Watch,
    /// Each start: the number of the network's next message then, and the node with its version.
    starts: Vec<(u64, Peer)>,
}

impl Unreadable {
    pub(super) fn new(names: &[String], layout: &Layout) -> Self {
        let watched = names.iter().filter(|_| Watch::is_needed(layout));
        let nodes = watched.map(|name| WatchedNode { watch: Watch::new(name), starts: Vec::new() });
        Self { nodes: nodes.collect(), ..Self::default() }
    }

    /// Whether it looks for what nodes can't read of other versions and roles.
    #[inline]
    pub(super) fn checks_compatibility(&self) -> bool {
        !self.nodes.is_empty()
    }

    /// Notes a message that is delivered to a node.
    pub(super) fn watch_delivery(
        &mut self,
        message: &InFlight,
        config: &ClusterOptions,
        roster: &Roster,
        network: &Network,
    ) {
        let node = message.dest.0;
        let nodes = &mut self.nodes;

        // Until its `init`, what a node writes is still from its last process.
        if network.is_client(message.src) && message_kind(&message.line) == "init" {
            nodes[node].watch.started(&config.layout, roster.version(node));

            let sender = nodes[node].watch.sender();
            nodes[node].starts.push((network.next_id, sender));
        }

        // The sender may have been upgraded while the message was in flight.
        let sender = network.is_node(message.src).then(|| {
            let start = nodes[message.src.0].starts.iter().rfind(|(first, _)| *first <= message.id);
            start.map_or_else(|| Peer::new(&config.nodes[message.src.0]), |(_, sender)| sender.clone())
        });
        nodes[node].watch.received(&message.line, |_| sender);
    }

    /// Examines a message that a node has sent.
    #[inline]
    pub(crate) fn watch_message(
        &mut self,
        node: usize,
        line: TypedLine<'_>,
        runtime: Runtime,
        recording: &mut Recording,
    ) {
        match self.nodes.get_mut(node).and_then(|node| node.watch.sent(line.text, runtime)) {
            Some(finding) => self.record_finding(finding, recording),
            None => self.unseen.sent(line),
        }
    }

    /// Examines a log line of a node, with or without the time and the name that the runtime begins it with.
    pub(crate) fn watch_log(&mut self, node: usize, name: &str, line: &str, recording: &mut Recording) {
        let after_time = line.split_once(' ').map(|(_, rest)| rest);
        let text = after_time.and_then(|rest| rest.strip_prefix(name)?.strip_prefix(' ')).unwrap_or(line);

        match self.nodes.get(node).and_then(|node| node.watch.logged(text)) {
            Some(finding) => self.record_finding(finding, recording),
            None => self.unseen.logged(name, text),
        }
    }

    /// Turns the findings that are no problems into warnings, when the run has ended.
    pub(crate) fn report(&self, has_failed: bool, recording: &mut Recording) {
        for finding in self.findings.values() {
            let is_shown = match finding.weight {
                Weight::Explanation => has_failed,
                Weight::Warning => true,
                Weight::Problem => false,
            };
            if is_shown {
                recording.warnings.insert(finding.to_warning());
            }
        }

        if has_failed {
            for warning in self.unseen.warnings() {
                recording.warnings.insert(warning);
            }
        } else {
            for warning in self.unseen.warnings_of_valid_run() {
                recording.warnings.insert(warning);
            }
        }
    }

    /// Returns the first of each kind of error that no client has seen.
    pub(crate) fn unseen_errors(&self) -> impl Iterator<Item = String> {
        self.unseen.firsts()
    }

    fn record_finding(&mut self, finding: Finding, recording: &mut Recording) {
        recording.run.derived.has_one_way_change |= finding.is_of_stored_form();

        let cause = finding.cause();
        let findings = &self.findings;

        let is_known = findings.get(&cause).is_some_and(|known| known.weight >= finding.weight);
        if is_known || findings.values().filter(|known| known.weight == finding.weight).count() >= MAX_CAUSES
        {
            return;
        }

        // The node that could not read it has named both ends, which one that passes its error on may not know.
        let finding = match findings.get(&cause) {
            Some(known) if known.is_refusal() && finding.is_refusal() => {
                known.clone().with_weight(finding.weight)
            }
            _ => finding,
        };

        if finding.weight == Weight::Problem {
            recording.problem(ProblemKind::Unreadable(cause.clone()), finding.to_string());
        }
        self.findings.insert(cause, finding);
    }
}
