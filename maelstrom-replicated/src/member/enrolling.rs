//! How a node finds its cluster, by exchanging cards with all nodes that it knows.
//!
//! A node without a cluster takes the first one that it hears of. Only if *all* founders answer that they have none, the first of
//! them founds one. Nodes that have all lost their disks look like new ones, so on real machines an operator has to ask for that.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{__private::wrapper, Error, NodeId, Result, future::join_all};

use super::Member;
use crate::{
    format::{Charter, Cluster, MemberId},
    limits::{PAUSE, REPLY_TIME},
    link::{Link, random_id},
    raft::Role,
    wire::Card,
};

/// How long a member is without a leader before it asks around. It may have been replaced meanwhile.
const LONELINESS: Duration = Duration::from_secs(1);
/// How often the same trouble is logged.
const COMPLAINT_INTERVAL: Duration = Duration::from_secs(60);

/// `None` for a node that has not answered.
type Cards = BTreeMap<NodeId, Option<Card>>;

/// The nodes that a member has heard of since its start. Only peers can add to them.
pub(super) struct Contacts {
    /// Empty if it joins.
    founders: BTreeSet<NodeId>,
    others: BTreeSet<NodeId>,
    /// Those that have asked this leader to be members.
    pub(super) applicants: BTreeMap<NodeId, MemberId>,
    last_complaints: BTreeMap<NodeId, Duration>,
}

impl Contacts {
    pub(super) fn of(link: &Link) -> Result<Self> {
        let (node, own) = (&link.node, link.node.id());
        let others: BTreeSet<NodeId> =
            node.others().filter(|name| name.role() == own.role()).cloned().collect();

        // Each of `alpha`, `beta` and `gamma` would found a service of its own.
        if others.is_empty() && node.others().next().is_some() && link.cluster().is_none() {
            return Err(Error::crash(format_args!(
                "no other node has the role of {own}: give the members of a service names that differ only in a number at their end"
            )));
        }

        let founders = others.iter().chain([own]).filter(|_| node.is_founder()).cloned().collect();
        Ok(Self { founders, others, applicants: BTreeMap::new(), last_complaints: BTreeMap::new() })
    }

    pub(super) fn add(&mut self, name: &NodeId) {
        self.others.insert(name.clone());
    }
}

impl Member {
    pub(super) async fn enrol(&self) {
        while !self.node.is_cluster_up() {
            self.node.sleep(PAUSE).await;
        }
        // A sole founder has nobody to ask, but members that have joined it are calling.
        if self.contacts.borrow().others.is_empty() {
            self.node.sleep(REPLY_TIME + 3 * PAUSE).await;
        }

        while self.link.cluster().is_none() {
            let cards = self.greet_all().await;

            if wrapper::deployment(&self.node).is_some() {
                self.node.sleep(LONELINESS / 4).await;
                continue;
            }
            if self.may_found(&cards) {
                self.found(&cards, None).await;
            }
            self.node.sleep(PAUSE).await;
        }

        loop {
            if self.raft.role() == Role::Learner || self.raft.silence() > LONELINESS {
                self.greet_all().await;
            }
            self.node.sleep(LONELINESS / 2).await;

            // The first founder may have failed before it has passed on the first entry.
            self.write_first_entry().await;
        }
    }

    /// Founds a cluster for an operator.
    pub(super) async fn found_with(&self, charter: Charter) -> Result<()> {
        let cards = self.greet_all().await;
        let refuse =
            |reason: &str| Error::precondition_failed(format_args!("no cluster was founded: {reason}"));

        if self.link.cluster().is_some() || self.is_called() {
            return Err(refuse("this node belongs to one, or a member of one has called it"));
        }
        if let Some((name, obstacle)) = self.obstacles(&cards).first() {
            return Err(refuse(&format!("{name} {obstacle}")));
        }
        if !self.is_first_founder() {
            return Err(refuse("only the first of the founders can do that"));
        }

        self.found(&cards, Some(charter)).await;
        Ok(())
    }

    pub(super) fn card(&self) -> Card {
        let names = match self.link.cluster() {
            Some(_) => self.raft.members().names.values().map(NodeId::from).collect(),
            None => self.contacts.borrow().founders.clone(),
        };
        Card { id: self.link.id, cluster: self.link.cluster().cloned(), names }
    }

    pub(super) fn meet(&self, name: &NodeId, card: &Card) {
        let Some(cluster) = &card.cluster else { return };
        if name.role() != self.node.id().role() || !self.link.adopt(cluster) {
            return self.complain_of(name, "its data belongs to another cluster");
        }

        let mut contacts = self.contacts.borrow_mut();
        contacts.others.extend(card.names.iter().chain([name]).cloned());
        if self.raft.role() == Role::Leader {
            contacts.applicants.insert(name.clone(), card.id);
        }
    }

    pub(super) async fn greet(&self, name: &NodeId) -> Option<Card> {
        self.link.exchange_cards(name, &self.card()).await.ok().inspect(|card| self.meet(name, card))
    }

    pub(super) fn complain_of(&self, name: &NodeId, reason: &str) {
        let now = self.node.now();
        let complaints = &mut self.contacts.borrow_mut().last_complaints;

        if complaints.get(name).is_none_or(|last| *last + COMPLAINT_INTERVAL < now) {
            complaints.insert(name.clone(), now);
            self.node.log(format_args!("can't form a cluster with {name}: {reason}"));
        }
    }

    async fn greet_all(&self) -> Cards {
        let mut names = self.card().names;
        names.extend(self.contacts.borrow().others.iter().cloned());
        names.remove(self.node.id());

        let cards = join_all(names.iter().map(|name| self.greet(name))).await;
        names.into_iter().zip(cards).collect()
    }

    fn may_found(&self, cards: &Cards) -> bool {
        if self.link.cluster().is_some() || self.contacts.borrow().founders.is_empty() || self.is_called() {
            return false;
        }

        let obstacles = self.obstacles(cards);
        if self.node.now() > 5 * LONELINESS {
            for (name, obstacle) in &obstacles {
                self.complain_of(name, &format!("it {obstacle}"));
            }
        }
        obstacles.is_empty() && self.is_first_founder()
    }

    /// Only a member of an existing cluster becomes a contact without being a founder.
    fn is_called(&self) -> bool {
        let contacts = self.contacts.borrow();
        !contacts.others.is_subset(&contacts.founders)
    }

    /// If any founder could found a cluster, two could do so at once.
    fn is_first_founder(&self) -> bool {
        self.contacts.borrow().founders.first() == Some(self.node.id())
    }

    /// Returns the nodes that keep a cluster from being founded, and how.
    fn obstacles<'c>(&self, cards: &'c Cards) -> Vec<(&'c NodeId, &'static str)> {
        let obstacle = |card: &Option<Card>| match card {
            Some(card) if card.names == self.contacts.borrow().founders => None,
            Some(_) => Some("has other `node_ids`"),
            None => Some("does not answer, and a new cluster needs all its founders"),
        };
        cards.iter().filter_map(|(name, card)| Some((name, obstacle(card)?))).collect()
    }

    async fn found(&self, cards: &Cards, charter: Option<Charter>) {
        let others = cards.iter().filter_map(|(name, card)| Some((card.as_ref()?.id, name.clone())));
        let founders = others.chain([(self.link.id, self.node.id().clone())]).collect();

        self.link.adopt(&Cluster { id: random_id(&self.node), founders, charter });
        self.greet_all().await;
        self.write_first_entry().await;
    }

    /// It names the same members at all founders, so any of them may write it.
    async fn write_first_entry(&self) {
        if let Some(cluster) =
            self.link.cluster().filter(|cluster| cluster.founders.contains_key(&self.link.id))
            && self.raft.members().names.is_empty()
        {
            // It fails if this member has voted, and then the candidate has that entry.
            self.raft.found(cluster).await.ok();
        }
    }
}
