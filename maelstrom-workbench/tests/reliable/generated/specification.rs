//! What reliable messages promise, without streams and cursors. An *item* is a message's position among all that were posted.

use std::collections::{BTreeMap, BTreeSet};

use crate::reliable::mistakes::Rule;

#[derive(Debug, PartialEq)]
pub(super) struct Violation {
    pub(super) rule: Rule,
    pub(super) details: String,
}

/// What has happened to one disk. It is backed up, restored and lost with that disk.
#[derive(Clone, Default)]
pub(super) struct Past {
    /// The items that a sender has posted, or that a receiver has handled.
    items: Vec<u64>,
    /// The receiver's latest log line can only have been about items before this one.
    logged_before: u64,
}

/// What has happened in all lives.
#[derive(Default)]
pub(super) struct Specification {
    next_item: u64,
    /// The item before each on its sender's disk.
    predecessors: BTreeMap<u64, u64>,
    handled_or_cancelled: BTreeSet<u64>,
    has_cancelled: bool,
    was_receiver_set_back: bool,
    /// What `next_item` was when a backup last brought back a queue.
    restored_at: u64,
    /// What `next_item` was when a backup last brought back a queue with an item that the receiver lacked.
    revived_at: u64,
}

impl Violation {
    pub(super) fn in_step(self, position: usize) -> Self {
        Self { details: format!("in step {position}, {}", self.details), ..self }
    }
}

impl Specification {
    /// Returns a new item.
    pub(super) fn post(&mut self, sender: &mut Past) -> u64 {
        let item = self.next_item;
        self.next_item += 1;

        self.predecessors.extend(sender.items.last().map(|last| (item, *last)));
        sender.items.push(item);
        item
    }

    pub(super) fn cancel(&mut self, sender: &Past, queued: usize, said: usize) -> Result<(), Violation> {
        self.has_cancelled |= queued > 0;
        self.handled_or_cancelled.extend(sender.items.iter().rev().take(queued));

        require(said == queued, Rule::Truthful, || format!("{said} of {queued} items count as cancelled"))
    }

    pub(super) fn set_back_sender(&mut self, sender: &Past, queued: usize, receiver: &Past) {
        for item in sender.items.iter().rev().take(queued) {
            self.restored_at = self.next_item;

            if !receiver.items.contains(item) {
                self.revived_at = self.next_item;
            }
        }
    }

    pub(super) fn set_back_receiver(&mut self) {
        self.was_receiver_set_back = true;
    }

    pub(super) fn log(&self, node: &mut Past, line: &str) -> Result<(), Violation> {
        node.logged_before = self.next_item;

        let may_lack_items = self.was_receiver_set_back || self.has_cancelled;
        require(may_lack_items, Rule::Truthful, || format!("nothing is missing, but a node logs: {line}"))
    }

    pub(super) fn handle(&mut self, receiver: &mut Past, item: u64) -> Result<(), Violation> {
        // A queue that comes back from a backup is delivered late rather than never.
        let ordered_from = if self.was_receiver_set_back { self.restored_at } else { self.revived_at };
        let excludes = |earlier: &u64| *earlier == item || (*earlier > item && *earlier >= ordered_from);
        let describe = || format!("{item} is handled after {:?}", receiver.items);
        require(!receiver.items.iter().any(excludes), Rule::OnceInOrder, describe)?;

        if let Some(predecessor) = self.predecessors.get(&item) {
            let is_explained = receiver.items.contains(predecessor) || *predecessor < receiver.logged_before;
            require(is_explained, Rule::GapIsLogged, describe)?;
        }

        receiver.items.push(item);
        self.handled_or_cancelled.insert(item);
        Ok(())
    }

    /// Checks the items that have left the sender's queue.
    pub(super) fn check_queue(&self, sender: &Past, queued: usize) -> Result<(), Violation> {
        sender.items.iter().rev().skip(queued).try_for_each(|item| {
            require(self.handled_or_cancelled.contains(item), Rule::NoLoss, || format!("{item} is dropped"))
        })
    }
}

pub(super) fn require(holds: bool, rule: Rule, details: impl FnOnce() -> String) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(Violation { rule, details: details() }) }
}
