//! [`Observer`]: remembers what each node has shown, and checks a node after each of its steps.

use std::collections::BTreeSet;

use maelstrom::gossip::Peers;

use super::{
    case::{Case, Tuning},
    change::{Change, Version, View},
    cluster::Cluster,
    failure::{Checked, Rule},
    history::{History, Writer},
    receipts::{Receipt, Receipts},
    specification,
};

pub(super) struct Observer {
    pub(super) nodes: Vec<Observed>,
    tuning: Tuning,
    history: History,
    /// What all members had at the end of the last calm time. Empty if messages have been lost since, because a node does not
    /// wait for members that seem to be away.
    settled: Receipts,
    /// The running nodes that have caught up with that.
    witnesses: BTreeSet<usize>,
    /// The nodes whose ways to all witnesses may have been down since their start.
    cut_off: BTreeSet<usize>,
}

#[derive(Clone)]
pub(super) struct Observed {
    /// What it has shown last, or else what its disk has.
    pub(super) view: View,
    pub(super) is_restored: bool,
    version: Version,
    /// The changes of its last handler.
    acknowledged: Receipts,
    has_just_started: bool,
}

impl Observer {
    pub(super) fn new(case: &Case) -> Self {
        Self {
            nodes: vec![Observed::new(Version::New); case.nodes()],
            tuning: case.tuning,
            history: History::default(),
            settled: Receipts::default(),
            witnesses: BTreeSet::new(),
            cut_off: BTreeSet::new(),
        }
    }

    pub(super) fn note_start(&mut self, node: usize, version: Version) {
        let Observed { view, is_restored, .. } = self.nodes[node].clone();
        let stored = if self.tuning.durable { view } else { View { added: view.added, ..View::default() } };

        let view = View { is_caught_up: false, ..stored };
        self.nodes[node] = Observed { view, is_restored, ..Observed::new(version) };
        self.cut_off.remove(&node);
    }

    pub(super) fn note_stop(&mut self, node: usize) {
        self.witnesses.remove(&node);

        // All other graphs find a way around it.
        if self.tuning.peers == Peers::Topology {
            self.cut_off.extend(0..self.nodes.len());
        }
    }

    /// Returns the receipts of the changes that the node has to refuse. The first change has the receipt `first`.
    pub(super) fn note_changes(&mut self, node: usize, first: Receipt, changes: &[Change]) -> Receipts {
        let observed = &mut self.nodes[node];
        let mut refused = Receipts::default();

        for (receipt, change) in (first..).zip(changes) {
            if let (Version::Old, Change::Write(place, value)) = (observed.version, change)
                && specification::replaces_partial_value(&self.history, &observed.view, *place, *value)
            {
                refused.insert(receipt);
            }
        }

        let writer = Writer {
            version: observed.version,
            seen: observed.view.receipts,
            is_restored: observed.is_restored,
        };
        observed.acknowledged = self.history.note(&writer, changes, refused);
        refused
    }

    pub(super) fn note_addition(&mut self, node: usize, receipt: Receipt) {
        self.nodes[node].view.added.get_or_insert_default().insert(receipt);
    }

    /// Notes that these nodes have the same changes.
    pub(super) fn note_settled(&mut self, nodes: Vec<usize>) {
        self.settled = self.nodes[nodes[0]].view.receipts;
        self.witnesses = nodes.into_iter().collect();
    }

    pub(super) fn note_faulty_network(&mut self) {
        self.settled = Receipts::default();
    }

    pub(super) fn check(&mut self, cluster: &Cluster<'_>, node: usize) -> Checked {
        let observed = &self.nodes[node];
        let before = &observed.view;
        let mut view = cluster.process(node).view();

        // A version without that field leaves it on the disk.
        view.added = view.added.or(before.added);
        observed.check_nothing_is_lost(&view)?;

        if observed.has_just_started || view.receipts != before.receipts || view.facts != before.facts {
            specification::check(&self.history, observed.version, before, &view)?;
            self.check_equality(cluster, node, view.receipts)?;
        }
        if view.is_caught_up != before.is_caught_up {
            self.check_caught_up(node, &view)?;
        }

        self.nodes[node].view = view;
        self.nodes[node].has_just_started = false;
        Ok(())
    }

    /// Compares a node with one other that has the same changes, which was compared with the rest.
    pub(super) fn check_equality(&self, cluster: &Cluster<'_>, node: usize, receipts: Receipts) -> Checked {
        let Some(state) = cluster.process(node).new_state() else { return Ok(()) };

        let twin = cluster.running().into_iter().find(|&other| {
            let Observed { version, view, .. } = &self.nodes[other];
            other != node && *version == Version::New && view.receipts == receipts
        });

        match twin {
            Some(twin) if cluster.process(twin).new_state() != Some(state) => Rule::SameChangesAreEqual
                .broken(format!("differs from n{twin}, although both have {receipts:?}")),
            _ => Ok(()),
        }
    }

    fn check_caught_up(&mut self, node: usize, view: &View) -> Checked {
        if !view.is_caught_up {
            return Rule::CaughtUpIsTrue.broken("is no longer caught up".to_owned());
        }

        let missing = self.settled.without(view.receipts);
        if missing.is_empty() {
            self.witnesses.insert(node);
        } else if !self.witnesses.is_empty() && !self.cut_off.contains(&node) {
            let text =
                format!("has caught up without {missing:?}, which the nodes {:?} have", self.witnesses);
            return Rule::CaughtUpIsTrue.broken(text);
        }
        Ok(())
    }
}

impl Observed {
    fn new(version: Version) -> Self {
        Self {
            view: View::default(),
            is_restored: false,
            version,
            acknowledged: Receipts::default(),
            has_just_started: true,
        }
    }

    fn check_nothing_is_lost(&self, view: &View) -> Checked {
        let lost = self.view.receipts.union(self.acknowledged).without(view.receipts);
        if !lost.is_empty() {
            return Rule::NothingIsLost.broken(format!("has lost {lost:?}"));
        }

        let lost = self.view.added.unwrap_or_default().without(view.added.unwrap_or_default());
        if !lost.is_empty() {
            return Rule::NothingIsLost.broken(format!("has lost {lost:?} of the added field"));
        }
        Ok(())
    }
}
