//! Detects data of another role or version that a node can't deserialize, by the rules of
//! [`unreadable`](crate::harness::unreadable).

use std::cell::RefCell;

use maelstrom::engine::Output;

use super::NodePlan;
use crate::{
    harness::detectors::unreadable::{Finding, Peer, Runtime, Watch},
    model_check::hashing::{Digest, FastMap},
};

/// The version of the node that last sent each message. It is only used in reports, so it is not part of any state.
pub(crate) type SenderVersions = RefCell<FastMap<Digest, Peer>>;

/// Watches one node for data that it can't deserialize.
pub(super) struct Unreadable(Watch);

impl Unreadable {
    /// Creates the watcher for a node. Returns `None` if all nodes have the same role and version, so that none is needed.
    pub(super) fn new(plan: &NodePlan) -> Option<Self> {
        Watch::is_needed(&plan.setup.test.config.layout).then(|| Self(Watch::new(plan.name())))
    }

    /// Notes the version that the node runs in. It may be the same as before.
    pub(super) fn started(&mut self, plan: &NodePlan, version: usize) {
        self.0.started(&plan.setup.test.config.layout, version);
    }

    /// Records a message that the node has received. If the message is from a timed run, the version of its sender is unknown.
    pub(super) fn received(&mut self, plan: &NodePlan, line: &str) {
        self.0.received(line, |src| {
            let sender = plan.sender_versions.borrow().get(&Digest::of(line)).cloned();

            plan.setup
                .nodes()
                .iter()
                .any(|node| node == src)
                .then(|| sender.unwrap_or_else(|| Peer::new(src)))
        });
    }

    /// Notes the version in which a node has sent the messages of a step.
    pub(super) fn sent(&self, plan: &NodePlan, output: &Output) {
        let messages = output.messages().map(|(_, line)| (Digest::of(line), self.0.sender()));
        plan.sender_versions.borrow_mut().extend(messages);
    }

    /// Returns the deserialization failures that the messages and logs of a step reveal.
    pub(super) fn findings(&mut self, output: &Output) -> Vec<Finding> {
        let in_messages = output.messages().filter_map(|(_, line)| self.0.sent(line, Runtime::Ours));
        let mut findings: Vec<Finding> = in_messages.collect();

        findings.extend(output.logs.iter().filter_map(|line| self.0.logged(&line.text)));
        findings
    }
}
