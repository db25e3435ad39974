//! A member: the part of a replicated service that runs on one machine. Each of its duties is a task, in a
//! file of its own:
//!
//! | File | Duty |
//! | --- | --- |
//! | `enrolling.rs` | bootstrap a cluster, or join one |
//! | `forwarding.rs` | take requests to the leader, and replies back |
//! | `leading.rs` | as the leader, run the service and commit its output |
//! | `handover.rs` | as the leader, give way to a better member, with `programs.rs`, `measuring.rs` and `pause.rs` |
//! | `converting.rs` | with a newer program, find out when the data may be migrated, and copy it first |
//! | `recovering.rs` | ask other members whether this disk is old, or has another history |
//! | `catching_up.rs` | while it recovers without a leader, take the votes and entries of other members |
//! | `roster.rs` | as the leader, add and remove members |
//! | `upkeep.rs` | store the replica, and shorten the log |
//! | `fitness.rs` | check that the service could start here |
//! | `status.rs` | log each change of the leader, of the members and of the timeouts |
//!
//! `receiving.rs` passes each message to one of them. `operating.rs` serves an operator, with `backups.rs` and `status.rs`.

mod backups;
mod catching_up;
mod converting;
mod enrolling;
mod fitness;
mod forwarding;
mod handover;
mod leading;
mod measuring;
mod migrating;
mod operating;
mod pause;
mod programs;
mod receiving;
mod recovering;
mod roster;
mod status;
mod upkeep;

use std::{
    cell::{Cell, Ref, RefCell},
    collections::BTreeMap,
    rc::Rc,
    time::Duration,
};

use maelstrom::{
    Result,
    driver_api::{
        AnyEngine,
        wrapper::{self, Outer},
    },
    future::{FutureExt, LocalBoxFuture},
};

use self::{
    backups::Backup, catching_up::CatchUp, enrolling::Contacts, fitness::Fitness,
    forwarding::PendingRequests, pause::Pause, programs::Known,
};
use crate::{
    disk_check::DiskCheck,
    format::MemberId,
    limits::Limits,
    link::{Link, Peer},
    raft::Consensus,
    replica::Replica,
    runtime::{Clock, Signal, quietly, spawn, within},
    service::{Instance, Service},
    timing::SHORT_DELAY,
};

pub(crate) struct Member {
    node: Rc<Outer>,
    clock: Rc<Clock>,
    link: Rc<Link>,
    pub(crate) replica: Rc<Replica>,
    disk: Rc<DiskCheck>,
    witness_answered: Signal,
    catch_up: CatchUp,
    raft: Consensus,
    service: Service,
    /// The running instance of the service. Only a leader has one.
    instance: RefCell<Option<Instance>>,
    pending: RefCell<PendingRequests>,
    request_arrived: Signal,
    contacts: RefCell<Contacts>,
    /// The backups that operators are fetching, the earliest first.
    backups: RefCell<Vec<Backup>>,
    /// The highest index that a leader has called committed.
    known_commit: Cell<u64>,
    /// The time at which this member's vote last changed.
    voted_at: Cell<Duration>,
    fitness: Fitness,
    /// What the other members have said of their programs.
    programs: RefCell<BTreeMap<MemberId, Known>>,
    /// For how long each other voter has been unable to lead, while the data awaits a migration.
    unable_for: RefCell<BTreeMap<MemberId, Duration>>,
    /// Whether this leader has announced a migration, and not yet committed it.
    is_migrating: Cell<bool>,
    pause: Pause,
    /// The size of this leader's largest batch since it last compared its speed with the other members.
    largest_batch: Cell<usize>,
    is_measuring: Cell<bool>,
    is_stopping: Cell<bool>,
}

impl Member {
    pub(crate) fn start(
        node: Outer,
        service: Service,
        limits: Limits,
    ) -> LocalBoxFuture<'static, Result<Rc<Self>>> {
        let clock = Rc::new(Clock::new(Rc::new(node)));
        within(&clock, quietly(Self::open(Rc::clone(&clock), service, limits).boxed_local())).boxed_local()
    }

    async fn open(clock: Rc<Clock>, service: Service, limits: Limits) -> Result<Rc<Self>> {
        let node = Rc::clone(&clock.node);
        let link = Rc::new(Link::open(Rc::clone(&clock))?);
        let contacts = Contacts::of(&link)?;
        let replica = Rc::new(Replica::open(Rc::clone(&node), limits)?);
        let disk = Rc::new(DiskCheck::open(&link, &replica)?);

        let member = Rc::new(Self {
            raft: Consensus::start(&link, &replica, &disk).await?,
            node,
            clock,
            link,
            replica,
            disk,
            witness_answered: Signal::default(),
            catch_up: CatchUp::default(),
            service,
            instance: RefCell::default(),
            pending: RefCell::default(),
            request_arrived: Signal::default(),
            contacts: RefCell::new(contacts),
            backups: RefCell::default(),
            known_commit: Cell::default(),
            voted_at: Cell::default(),
            fitness: Fitness::default(),
            programs: RefCell::default(),
            unable_for: RefCell::default(),
            is_migrating: Cell::default(),
            pause: Pause::default(),
            largest_batch: Cell::default(),
            is_measuring: Cell::default(),
            is_stopping: Cell::default(),
        });

        member.spawn(async |member| member.enrol().await);
        member.spawn(async |member| member.check_disk().await);
        member.spawn(async |member| member.forward().await);
        member.spawn(async |member| member.lead().await);
        member.spawn(async |member| member.check_fitness().await);
        member.spawn(async |member| member.watch_voters().await);
        member.spawn(async |member| member.keep_up().await);
        member.spawn(async |member| member.log_changes().await);
        member.spawn(async |member| member.log_slowdown().await);
        member.spawn(async |member| member.track_changes().await);
        member.spawn(async |member| member.clock.time_steps().await);
        Ok(member)
    }

    /// Hands the leadership over, and stops the node.
    pub(crate) fn stop(self: &Rc<Self>) {
        self.spawn(async |member| {
            member.announce_stop();
            member.hand_over_before_stop().await;

            // openraft's tasks have yet to send their messages.
            member.node.sleep(SHORT_DELAY).await;

            member.fail_pending_requests();
            wrapper::halt(&member.node, member.store());
        });
    }

    /// Returns the engine of the service, if it runs here.
    pub(crate) fn engine(&self) -> Option<Ref<'_, AnyEngine>> {
        Ref::filter_map(self.instance.borrow(), |instance| Some(&instance.as_ref()?.engine)).ok()
    }

    /// Stores the state whose writes are deferred: the applied batches and the marks of the disk check.
    fn store(&self) -> Result<()> {
        self.replica.store()?;
        self.disk.store_marks()
    }

    async fn track_changes(&self) {
        let mut last_vote = self.raft.vote().leader_id();

        let track = || {
            if last_vote != self.raft.vote().leader_id() {
                last_vote = self.raft.vote().leader_id();
                self.voted_at.set(self.node.now());
            }

            let members = self.raft.members();
            self.programs.borrow_mut().retain(|id, _| members.names.contains_key(id));
            self.unable_for.borrow_mut().retain(|id, _| members.names.contains_key(id));
            self.link.peers.borrow_mut().set_members(members);
        };
        self.raft.observe_changes(track).await;
    }

    /// Returns the other voters. During a membership change, these are the voters both before and after it.
    fn other_voters(&self) -> Vec<Peer> {
        let members = self.raft.members();
        let is_other_voter =
            |id| id != self.link.id && members.voters.iter().any(|voters| voters.contains(&id));

        let peers = members.names.iter().map(|(id, name)| Peer { id: *id, name: name.into() });
        peers.filter(|peer| is_other_voter(peer.id)).collect()
    }

    /// Returns the number of entries that this member knows to be committed but has not applied.
    fn lag(&self) -> u64 {
        self.known_commit.get().saturating_sub(self.applied_index())
    }

    /// Whether this member has neither heard from a leader nor taken part in an election for this long.
    fn has_had_no_leader_for(&self, time: Duration) -> bool {
        self.raft.silence() > time && !self.clock.is_recent(Some(self.voted_at.get()), time)
    }

    fn applied_index(&self) -> u64 {
        self.replica.header().applied.map_or(0, |applied| applied.index)
    }

    fn spawn(self: &Rc<Self>, task: impl AsyncFnOnce(Rc<Self>) + 'static) {
        spawn(&self.clock, task(Rc::clone(self)).boxed_local());
    }
}
