//! Cluster discovery and bootstrap: a node finds its cluster by exchanging hellos with all nodes that it
//! knows. This is rule 5 of [`safety`](crate::safety).
//!
//! # The phases
//! `Member::enrol` goes through these in order:
//!
//! 1. **It waits** until it may write to other nodes. A sole founder also waits to be called: it may have lost its disk, and
//!    then only the members that have joined it know of the cluster.
//! 2. **Without a cluster,** it greets all nodes, and takes the first cluster that any hello names. That choice is stored, and final.
//! 3. **With a cluster,** it greets them only while it is joining or misses its leader. A leader takes a hello as an application.
//!
//! # Who bootstraps a cluster
//! A second cluster would be a second service, so a node in phase 2 creates one only if all of these hold:
//!
//! - **All other founders have just answered without a cluster.** A silent one may have the service's data.
//! - **They all list the same founders, and this node is the first.** Otherwise two nodes could each create one.
//! - **Nobody else has called it.** Such a caller is a member of an existing cluster.
//! - **Its operator has asked for it,** if it has one. Nodes that have all lost their disks look like new ones.
//!
//! It stores the cluster, greets the others so that they take it too, and then writes the first entry of the log.

use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
    time::Duration,
};

use maelstrom::{
    Error, NodeId, Result,
    driver_api::wrapper,
    future::{join_all, select},
    oneshot,
};
use maelstrom_admin::{BootstrapOptions, Role};

use super::Member;
use crate::{
    format::{Cluster, MemberId},
    link::{Link, random_id},
    timing::{
        CATCH_UP_TIME, ELECTION_TIME, FOUNDER_TIMEOUT, POLL_INTERVAL, PROBE_INTERVAL, RPC_TIMEOUT,
        SOLE_FOUNDER_WAIT, WARNING_INTERVAL,
    },
    wire::Hello,
};

/// The latest hello of each node, or `None` for a node that has not answered.
type Hellos = BTreeMap<NodeId, Option<Hello>>;

/// The nodes that a member has heard of since its start. Only peers can add to them.
pub(super) struct Contacts {
    /// The founders of the cluster. Empty if this node joins an existing one.
    founders: BTreeSet<NodeId>,
    others: BTreeSet<NodeId>,
    /// The nodes that have asked this leader to be members.
    pub(super) applicants: BTreeMap<NodeId, MemberId>,
    /// The latest reply of each node, and when it has arrived.
    hellos: BTreeMap<NodeId, (Hello, Duration)>,
    last_warnings: BTreeMap<NodeId, Duration>,
}

impl Contacts {
    pub(super) fn of(link: &Link) -> Result<Self> {
        let (node, own) = (&link.node, link.node.id());
        let others: BTreeSet<NodeId> =
            node.others().filter(|name| name.role() == own.role()).cloned().collect();

        // Each of `alpha`, `beta` and `gamma` would bootstrap a service of its own.
        if others.is_empty() && node.others().next().is_some() && link.cluster().is_none() {
            return Err(Error::crash(format_args!(
                "no other node has the role of {own}: give the members of a service names that differ only in a number at their end"
            )));
        }

        let founders = others.iter().chain([own]).filter(|_| node.is_founder()).cloned().collect();
        Ok(Self {
            founders,
            others,
            applicants: BTreeMap::new(),
            hellos: BTreeMap::new(),
            last_warnings: BTreeMap::new(),
        })
    }

    pub(super) fn add(&mut self, name: &NodeId) {
        self.others.insert(name.clone());
    }
}

impl Member {
    /// Finds or bootstraps the cluster, and keeps applying for membership when needed. Runs for as long as
    /// the member does.
    pub(super) async fn enrol(self: &Rc<Self>) {
        self.wait_for_others().await;
        self.find_cluster().await;
        self.stay_known().await;
    }

    async fn wait_for_others(&self) {
        while !self.node.is_cluster_up() {
            self.node.sleep(POLL_INTERVAL).await;
        }

        // A sole founder has nobody to ask, but members that have joined it are calling.
        if self.contacts.borrow().others.is_empty() {
            self.node.sleep(SOLE_FOUNDER_WAIT).await;
        }
    }

    async fn find_cluster(self: &Rc<Self>) {
        while self.link.cluster().is_none() {
            self.greet_all().await;
            let hellos = self.hellos_since(self.node.now().saturating_sub(ELECTION_TIME));

            if self.has_operator() {
                self.node.sleep(PROBE_INTERVAL).await;
                continue;
            }
            if self.may_bootstrap(&hellos) {
                self.bootstrap(&hellos, None).await;
            }
            self.node.sleep(POLL_INTERVAL).await;
        }
    }

    async fn stay_known(self: &Rc<Self>) {
        loop {
            if self.raft.role() == Role::Joining || self.raft.silence() > ELECTION_TIME {
                self.greet_all().await;
            }
            self.node.sleep(2 * PROBE_INTERVAL).await;

            // The first founder may have failed before it has passed on the first entry.
            self.bootstrap_log().await;
        }
    }

    /// Bootstraps a cluster for an operator.
    pub(super) async fn bootstrap_with(self: &Rc<Self>, options: BootstrapOptions) -> Result<()> {
        let asked = self.node.now();

        self.greet_all().await;
        while self.hellos_since(asked).values().any(Option::is_none)
            && self.clock.is_recent(Some(asked), FOUNDER_TIMEOUT)
        {
            self.node.sleep(POLL_INTERVAL).await;
            self.greet_all().await;
        }

        let hellos = self.hellos_since(asked);
        let refuse =
            |reason: &str| Error::precondition_failed(format_args!("no cluster was founded: {reason}"));

        if self.link.cluster().is_some() || self.is_called() {
            return Err(refuse(
                "this node already belongs to a cluster, or a cluster's member has contacted it",
            ));
        }
        if let Some((name, obstacle)) = self.obstacles(&hellos).first() {
            return Err(refuse(&format!("{name} {obstacle}")));
        }
        if !self.is_first_founder() {
            return Err(refuse("only the first of the founders can do that"));
        }

        self.bootstrap(&hellos, Some(options)).await;
        Ok(())
    }

    /// Whether this member runs in a deployment in which only an operator may bootstrap a cluster.
    pub(super) fn has_operator(&self) -> bool {
        wrapper::deployment(&self.node).is_some_and(|deployment| !deployment.is_embedded)
    }

    pub(super) fn hello(&self) -> Hello {
        let names = match self.link.cluster() {
            Some(_) => self.raft.members().names.values().map(NodeId::from).collect(),
            None => self.contacts.borrow().founders.clone(),
        };
        Hello { id: self.link.id, cluster: self.link.cluster().cloned(), names }
    }

    /// Learns the cluster and the node names from another node's hello, whether that is a request or a reply.
    pub(super) fn meet(&self, name: &NodeId, hello: &Hello) {
        let Some(cluster) = &hello.cluster else { return };
        if name.role() != self.node.id().role() || !self.link.adopt(cluster) {
            return self.warn_about(name, "its data belongs to another cluster");
        }

        let mut contacts = self.contacts.borrow_mut();
        contacts.others.extend(hello.names.iter().chain([name]).cloned());
        if self.raft.role() == Role::Leader {
            contacts.applicants.insert(name.clone(), hello.id);
        }
    }

    /// Exchanges hellos with a node, however long that takes.
    pub(super) async fn greet(&self, name: &NodeId) -> Result<Hello> {
        let hello = self.link.exchange_hellos(name, &self.hello()).await?;

        self.meet(name, &hello);
        self.contacts.borrow_mut().hellos.insert(name.clone(), (hello.clone(), self.node.now()));
        Ok(hello)
    }

    /// Greets a node, and waits only for a quick reply. A late one still counts.
    pub(super) async fn greet_briefly(self: &Rc<Self>, name: NodeId) {
        let (sender, greeted) = oneshot::channel();

        self.spawn(async move |member| _ = sender.send(member.greet(&name).await));
        select(greeted, self.node.sleep(RPC_TIMEOUT)).await;
    }

    pub(super) fn warn_about(&self, name: &NodeId, reason: &str) {
        let now = self.node.now();
        let warnings = &mut self.contacts.borrow_mut().last_warnings;

        if warnings.get(name).is_none_or(|last| *last + WARNING_INTERVAL < now) {
            warnings.insert(name.clone(), now);
            self.node.log(format_args!("can't form a cluster with {name}: {reason}"));
        }
    }

    /// Returns all other nodes of its role that this member has heard of.
    pub(super) fn known_names(&self) -> BTreeSet<NodeId> {
        let mut names = self.hello().names;

        names.extend(self.contacts.borrow().others.iter().cloned());
        names.remove(self.node.id());
        names
    }

    async fn greet_all(self: &Rc<Self>) {
        join_all(self.known_names().into_iter().map(|name| self.greet_briefly(name))).await;
    }

    fn hellos_since(&self, time: Duration) -> Hellos {
        let hello_of = |name: &NodeId| {
            let (hello, arrival) = self.contacts.borrow().hellos.get(name)?.clone();
            (arrival >= time).then_some(hello)
        };
        self.known_names().iter().map(|name| (name.clone(), hello_of(name))).collect()
    }

    /// Whether a node without an operator may bootstrap a cluster. Nobody would receive an error there, so it
    /// logs the obstacles.
    fn may_bootstrap(&self, hellos: &Hellos) -> bool {
        if self.link.cluster().is_some() || self.contacts.borrow().founders.is_empty() || self.is_called() {
            return false;
        }

        let obstacles = self.obstacles(hellos);
        if self.node.now() > CATCH_UP_TIME {
            for (name, obstacle) in &obstacles {
                self.warn_about(name, &format!("it {obstacle}"));
            }
        }
        obstacles.is_empty() && self.is_first_founder()
    }

    /// Whether a member of an existing cluster has contacted this node. Only such a member becomes a contact
    /// without being a founder.
    fn is_called(&self) -> bool {
        let contacts = self.contacts.borrow();
        !contacts.others.is_subset(&contacts.founders)
    }

    /// Whether this node is the first founder, which alone may bootstrap. If any founder could, two could do
    /// so at once.
    fn is_first_founder(&self) -> bool {
        self.contacts.borrow().founders.first() == Some(self.node.id())
    }

    /// Returns the nodes that prevent bootstrapping a cluster, each with the reason.
    fn obstacles<'c>(&self, hellos: &'c Hellos) -> Vec<(&'c NodeId, &'static str)> {
        let obstacle = |hello: &Option<Hello>| match hello {
            Some(hello) if hello.names == self.contacts.borrow().founders => None,
            Some(_) => Some("has other `node_ids`"),
            None => Some("does not answer, and a new cluster needs all its founders"),
        };
        hellos.iter().filter_map(|(name, hello)| Some((name, obstacle(hello)?))).collect()
    }

    async fn bootstrap(self: &Rc<Self>, hellos: &Hellos, options: Option<BootstrapOptions>) {
        let others = hellos.iter().filter_map(|(name, hello)| Some((hello.as_ref()?.id, name.clone())));
        let founders = others.chain([(self.link.id, self.node.id().clone())]).collect();

        self.link.adopt(&Cluster { id: random_id(&self.node), founders, options });
        self.greet_all().await;
        self.bootstrap_log().await;
    }

    /// Writes the initial membership, unless this member has an entry or has voted. All founders write an identical entry.
    ///
    /// A founder does so before its first vote. Otherwise it could never campaign if the candidate were lost.
    pub(super) async fn bootstrap_log(&self) {
        let Some(cluster) = self.link.cluster().filter(|_| self.replica.highest_log_id().is_none()) else {
            return;
        };
        let Some((first, _)) = cluster.founders.iter().min_by_key(|(_, name)| *name) else { return };

        if !cluster.founders.contains_key(&self.link.id) {
            return;
        }

        // openraft would give each founder's entry another id, so only the first founder lets it write one, and the others copy that.
        // openraft then campaigns at once, which has to wait until the member trusts its disk.
        if *first != self.link.id {
            self.raft.accept_bootstrap(cluster, *first).await.ok();
        } else if !self.disk.is_recovering() {
            self.raft.bootstrap(cluster).await.ok();
        }
    }
}
