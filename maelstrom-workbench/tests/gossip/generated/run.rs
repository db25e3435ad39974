//! Performs the steps of a case, until a rule is broken.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::storage::Snapshot;
use serde_json::{Value, json};
use test_support::time::{ms, secs};

use super::{
    case::Case,
    change::{Version, View},
    cluster::{Cluster, name},
    failure::{Checked, Failure, Rule},
    observer::Observer,
    receipts::{Receipt, Receipts},
    step::{CONVERGENCE_TIME, Step},
    tags,
};

/// A case with more messages and timers has nodes that answer each other for ever, in which no time need pass.
const MAX_EVENTS: usize = 2_000_000;

struct Runner<'c> {
    case: &'c Case,
    cluster: Cluster<'c>,
    observer: Observer,
    backups: BTreeMap<usize, Backup>,
    events: usize,
}

#[derive(Clone, Default)]
struct Backup {
    disk: Snapshot,
    view: View,
}

pub(super) fn run(case: &Case, steps: Vec<Step>) -> Checked {
    tags::reset_orders();
    let mut runner = Runner {
        case,
        cluster: Cluster::new(case),
        observer: Observer::new(case),
        backups: BTreeMap::new(),
        events: 0,
    };

    for (index, step) in steps.into_iter().enumerate() {
        if let Err(Failure { rule, text }) = runner.perform(step) {
            return rule.broken(format!("in step {index}, at {:?}, {text}", runner.cluster.now));
        }
    }
    Ok(())
}

impl Runner<'_> {
    fn perform(&mut self, step: Step) -> Checked {
        match step {
            Step::Change { node, first, changes } => {
                // The clock orders the writes of a register.
                self.sleep(ms(1))?;
                let refused: Vec<_> = self.observer.note_changes(node, first, &changes).iter().collect();
                self.request(
                    node,
                    json!({"type": "change", "first": first, "changes": changes, "refused": refused}),
                )?;
            }
            Step::Add(node, receipt) => {
                self.observer.note_addition(node, receipt);
                self.request(node, json!({"type": "add", "receipt": receipt}))?;
            }
            Step::Forget { node, peer } => {
                self.request(node, json!({"type": "forget", "peer": name(peer)}))?;
            }
            Step::Ring(nodes) => self.link(nodes)?,

            Step::Sleep(time) => self.sleep(time)?,
            Step::Proceed(events) => self.proceed(events)?,

            Step::Start(node, version) => self.start(node, version)?,
            Step::Join(node, version) => {
                self.cluster.machines[node].node_ids = [self.cluster.running(), vec![node]].concat();
                self.start(node, version)?;
            }
            Step::Kill(node) => {
                self.observer.note_stop(node);
                self.cluster.kill(node);
            }
            Step::ShutDown(node) => {
                self.observer.note_stop(node);
                self.cluster.shut_down(node)?;
            }

            Step::BackUp(node) => self.back_up(node),
            Step::RestoreDisk(node) => self.replace_disk(node, self.backups[&node].clone()),
            Step::LoseDisk(node) => self.replace_disk(node, Backup::default()),

            Step::LoseSome(node) => self.cluster.network.lose_some_from(node),
            Step::Cut(links) => {
                self.observer.note_faulty_network();
                self.cluster.network.cut = links;
            }
            Step::Storm => {
                self.observer.note_faulty_network();
                self.cluster.network.is_stormy = true;
            }
            Step::Heal => {
                self.cluster.network.cut.clear();
                self.cluster.network.is_stormy = false;
            }

            Step::AwaitCaughtUp(node) => self.await_caught_up(node)?,
            Step::ExpectChange(receipt) => self.expect_change(receipt)?,
            Step::Settle(rule) => self.settle(rule)?,
            Step::ExpectSilence => self.expect_silence()?,
        }
        Ok(())
    }

    fn start(&mut self, node: usize, version: Version) -> Checked {
        self.observer.note_start(node, version);
        self.cluster.start(node, version)?;
        self.check(node)
    }

    fn request(&mut self, node: usize, body: Value) -> Checked {
        self.cluster.request(node, body)?;
        self.check(node)
    }

    fn link(&mut self, mut ring: Vec<usize>) -> Checked {
        for _ in 0..ring.len() {
            self.request(ring[1], json!({"type": "link", "peers": [name(ring[0]), name(ring[2])]}))?;
            ring.rotate_left(1);
        }
        Ok(())
    }

    fn back_up(&mut self, node: usize) {
        let backup = Backup { disk: self.cluster.machines[node].disk.clone(), view: self.view(node).clone() };
        self.backups.insert(node, backup);
    }

    fn replace_disk(&mut self, node: usize, backup: Backup) {
        self.observer.nodes[node].is_restored = self.case.tuning.durable && !backup.disk.is_empty();
        self.observer.nodes[node].view = backup.view;
        self.cluster.machines[node].disk = backup.disk;
    }

    fn sleep(&mut self, time: Duration) -> Checked {
        let end = self.cluster.now + time;

        while self.handle_event(end)? {}
        Ok(())
    }

    fn proceed(&mut self, events: usize) -> Checked {
        let end = self.cluster.now + secs(1);

        (0..events).try_for_each(|_| self.handle_event(end).map(drop))
    }

    fn await_caught_up(&mut self, node: usize) -> Checked {
        let end = self.cluster.now + CONVERGENCE_TIME;

        while !self.view(node).is_caught_up {
            if !self.handle_event(end)? {
                return Rule::ReplicasConverge.broken(format!("n{node} has not caught up"));
            }
        }
        Ok(())
    }

    fn expect_change(&self, receipt: Receipt) -> Checked {
        match self.cluster.running().into_iter().find(|node| !self.view(*node).receipts.contains(receipt)) {
            Some(node) => Rule::ChangesAreFresh.broken(format!("n{node} lacks change {receipt}")),
            None => Ok(()),
        }
    }

    fn settle(&mut self, rule: Rule) -> Checked {
        self.sleep(CONVERGENCE_TIME)?;

        let running = self.cluster.running();
        self.expect_same(rule, "state", |view| view.receipts)?;

        // A node without the field passes nothing of it on.
        if running.iter().all(|node| self.cluster.process(*node).view().added.is_some()) {
            self.expect_same(rule, "added", |view| view.added.unwrap_or_default())?;
        }

        for &node in &running {
            if !self.view(node).is_caught_up {
                return rule.broken(format!("n{node} has not caught up"));
            }

            // `==` also compares what does not show, and so may have changed unnoticed.
            let receipts = self.view(node).receipts;
            self.observer
                .check_equality(&self.cluster, node, receipts)
                .map_err(|failure| failure.of(node))?;
        }

        self.observer.note_settled(running);
        Ok(())
    }

    fn expect_same(&self, rule: Rule, field: &str, receipts: fn(&View) -> Receipts) -> Checked {
        let running = self.cluster.running();
        let all =
            running.iter().map(|node| receipts(self.view(*node))).fold(Receipts::default(), Receipts::union);

        for node in running {
            let missing = all.without(receipts(self.view(node)));
            if !missing.is_empty() {
                return rule.broken(format!("n{node} lacks {missing:?} of `{field}`"));
            }
        }
        Ok(())
    }

    fn expect_silence(&mut self) -> Checked {
        let start = self.cluster.now;
        self.sleep(CONVERGENCE_TIME)?;

        let members = self.cluster.running();
        for (link, time) in &self.cluster.network.last_sent {
            // A node that has left is looked for, and the only founder is watched, since it could forget all others.
            let is_watched = self.case.founders == 1 && (link.from == 0 || link.to == 0);

            if *time > start && members.contains(&link.to) && !is_watched {
                return Rule::TrafficStops.broken(format!("{link:?} was used at {time:?}"));
            }
        }
        Ok(())
    }

    /// Lets a node handle a message or its timers, and checks it. Returns whether there were any by `end`.
    fn handle_event(&mut self, end: Duration) -> Checked<bool> {
        let Some(node) = self.cluster.step(end)? else { return Ok(false) };

        self.events += 1;
        if self.events > MAX_EVENTS {
            return Rule::TrafficStops.broken(format!("there were {MAX_EVENTS} messages and timers"));
        }

        self.check(node)?;
        Ok(true)
    }

    fn check(&mut self, node: usize) -> Checked {
        self.observer.check(&self.cluster, node).map_err(|failure| failure.of(node))
    }

    fn view(&self, node: usize) -> &View {
        &self.observer.nodes[node].view
    }
}
