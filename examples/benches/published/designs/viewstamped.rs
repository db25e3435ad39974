//! Viewstamped Replication on three replicas, with normal operation, view changes and diskless recovery: B. Liskov and J. Cowling,
//! "Viewstamped Replication Revisited", 2012.
//!
//! **The bug:** a replica that restarts during a view change can recover into the view that it has promised to leave. See Michael,
//! Ports, Sharma and Szekeres, DISC 2017.
//!
//! **The fix:** a replica stores its view number, as in the original protocol, and recovers into no earlier view.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{Context, Durable, Error, Later, NodeId, Reply, Timer};
use maelstrom_workbench::{ClusterView, Simulation, nemesis::Nemesis};

use super::Variant;

const REPLICAS: usize = 3;
const QUORUM: usize = 2;
/// How long a replica waits for the primary, for a view change, or for its recovery.
const TIMEOUT: Duration = Duration::from_millis(500);

type View = usize;

/// A replica's log, as it reports it for a view change or a recovery.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct LogReport {
    /// The last view in which its status was normal.
    view: View,
    log: Vec<u64>,
    commit: usize,
}

#[derive(Debug, Default, PartialEq, Eq, Hash)]
enum Status {
    #[default]
    Normal,
    ViewChange {
        /// The senders of `start_view_change`.
        started: BTreeSet<NodeId>,
        /// At the new primary, the contents of `do_view_change`.
        logs: BTreeMap<NodeId, LogReport>,
    },
    Recovering {
        answers: BTreeMap<NodeId, LogReport>,
    },
}

#[derive(Debug, Default, Hash)]
pub(crate) struct Replica {
    variant: Variant,
    /// Stands for the paper's nonce, and tells a restart from the first start.
    starts: Durable<u64>,
    /// The stored view number. It stays 0 in the flawed variant.
    promised: Durable<View>,
    status: Status,
    view: View,
    /// The last view in which the status was normal.
    last_normal: View,
    log: Vec<u64>,
    /// The number of committed entries.
    commit: usize,
    /// At the primary, the length of each backup's log.
    acked: BTreeMap<NodeId, usize>,
    /// The clients of the entries that are not committed yet, by position. The first position is 1.
    waiting: BTreeMap<usize, Reply<usize>>,
    timer: Option<Timer>,
}

#[maelstrom::node(not_atomic, durable(starts, promised))]
impl Replica {
    #[init]
    fn new(variant: Variant) -> Self {
        Self { variant, ..Self::default() }
    }

    #[loaded]
    fn start(&mut self, ctx: &Context<Self>) {
        *self.starts += 1;
        if *self.starts > 1 {
            self.status = Status::Recovering { answers: BTreeMap::new() };
            self.request_recovery(ctx);
        }
        self.reset_timer(ctx);
    }

    #[status]
    fn label(&self) -> String {
        let status = match self.status {
            Status::Normal => "normal",
            Status::ViewChange { .. } => "changing",
            Status::Recovering { .. } => "recovering",
        };
        format!("{status}, view {}", self.view)
    }

    #[rpc(reply(position))]
    fn append(&mut self, ctx: &Context<Self>, value: u64) -> Later<usize> {
        let (reply, later) = ctx.later();
        if !self.is_primary(ctx) {
            reply.fail(Error::temporarily_unavailable("not the primary"));
            return later;
        }

        self.log.push(value);
        self.waiting.insert(self.log.len(), reply);
        self.replicate(ctx);
        later
    }

    /// Sends each backup the entries that it has not acknowledged. This is also the paper's `COMMIT`.
    #[every(100ms)]
    fn replicate(&self, ctx: &Context<Self>) {
        if !self.is_primary(ctx) {
            return;
        }

        for backup in ctx.others() {
            let from = self.acked.get(backup).copied().unwrap_or(0);
            ctx.peer(backup).prepare(self.view, from, &self.log[from..], self.commit);
        }
    }

    /// With `from` 0 it has the whole log, and is also the paper's `STARTVIEW` and its state transfer.
    #[message]
    fn prepare(&mut self, ctx: &Context<Self>, view: View, from: usize, values: &[u64], commit: usize) {
        if view < self.view || self.is_recovering() {
            return;
        }

        if !self.is_normal_in(view) && from == 0 {
            self.enter_view(ctx, view, values.to_vec(), commit);
        }
        if !self.is_normal_in(view) {
            // The primary then sends its whole log.
            ctx.peer(ctx.sender()).prepare_ack(view, 0);
            return;
        }

        if from <= self.log.len() {
            let known = self.log.len() - from;
            self.log.extend(values.iter().skip(known));
            self.commit = self.commit.max(commit.min(self.log.len()));
            self.reset_timer(ctx);
        }
        ctx.peer(ctx.sender()).prepare_ack(view, self.log.len());
    }

    /// The paper's `PREPAREOK`. The primary and one backup are a quorum.
    #[message]
    fn prepare_ack(&mut self, ctx: &Context<Self>, view: View, length: usize) {
        if view != self.view || !self.is_primary(ctx) {
            return;
        }

        self.acked.insert(ctx.sender().clone(), length);
        self.commit = self.commit.max(length);

        for (position, reply) in self.waiting.extract_if(..=length, |_, _| true) {
            reply.send(position);
        }
    }

    #[event]
    fn timeout(&mut self, ctx: &Context<Self>) {
        self.reset_timer(ctx);

        if self.is_recovering() {
            self.request_recovery(ctx);
        } else if !self.is_primary(ctx) {
            self.begin_view_change(ctx, self.view + 1);
        }
    }

    /// The sender promises to take no further part in earlier views.
    #[message]
    fn start_view_change(&mut self, ctx: &Context<Self>, view: View) {
        self.begin_view_change(ctx, view);
        let Status::ViewChange { started, .. } = &mut self.status else { return };
        if view != self.view {
            return;
        }

        let is_new = started.insert(ctx.sender().clone());
        if is_new && started.len() + 1 == QUORUM {
            ctx.peer(primary(ctx, view)).do_view_change(
                view,
                self.last_normal,
                self.log.clone(),
                self.commit,
            );
        }
    }

    /// With the logs of a quorum, its own among them, the new primary starts the view.
    #[message]
    fn do_view_change(
        &mut self,
        ctx: &Context<Self>,
        view: View,
        last_normal: View,
        log: Vec<u64>,
        commit: usize,
    ) {
        self.begin_view_change(ctx, view);
        let Status::ViewChange { logs, .. } = &mut self.status else { return };

        if view == self.view {
            logs.insert(ctx.sender().clone(), LogReport { view: last_normal, log, commit });
        }
        if logs.len() < QUORUM || !logs.contains_key(ctx.id()) {
            return;
        }

        let commit = logs.values().map(|report| report.commit).max().unwrap_or(0);
        let latest = logs.values().max_by_key(|report| (report.view, report.log.len()));
        let log = latest.expect("a quorum has reported").log.clone();

        self.enter_view(ctx, view, log, commit);
        self.replicate(ctx);
    }

    #[message]
    fn recovery(&mut self, ctx: &Context<Self>, nonce: u64, promised: View) {
        // The sender can't recover until the others have reached the view that it has stored.
        self.begin_view_change(ctx, promised);

        if self.status == Status::Normal {
            ctx.peer(ctx.sender()).recovery_response(nonce, self.view, self.log.clone(), self.commit);
        }
    }

    /// A recovery needs the answers of a quorum, among them that of the latest view's primary.
    #[message]
    fn recovery_response(
        &mut self,
        ctx: &Context<Self>,
        nonce: u64,
        view: View,
        log: Vec<u64>,
        commit: usize,
    ) {
        let Status::Recovering { answers } = &mut self.status else { return };

        if nonce == *self.starts && view >= *self.promised {
            answers.insert(ctx.sender().clone(), LogReport { view, log, commit });
        }
        if answers.len() < QUORUM {
            return;
        }

        let latest = answers.values().map(|answer| answer.view).max().unwrap_or(0);
        let of_primary = answers.get(primary(ctx, latest)).filter(|answer| answer.view == latest);
        if let Some(LogReport { view, log, commit }) = of_primary.cloned() {
            self.enter_view(ctx, view, log, commit);
        }
    }

    fn request_recovery(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).recovery(*self.starts, *self.promised);
    }

    /// Leaves the current view, if `view` is a later one.
    fn begin_view_change(&mut self, ctx: &Context<Self>, view: View) {
        if view <= self.view || self.is_recovering() {
            return;
        }

        self.set_view(ctx, view, Status::ViewChange { started: BTreeSet::new(), logs: BTreeMap::new() });
        ctx.peers(ctx.others()).start_view_change(view);
    }

    fn enter_view(&mut self, ctx: &Context<Self>, view: View, log: Vec<u64>, commit: usize) {
        self.set_view(ctx, view, Status::Normal);
        self.last_normal = view;
        self.commit = commit.min(log.len());
        self.log = log;
    }

    fn set_view(&mut self, ctx: &Context<Self>, view: View, status: Status) {
        // BUG: unless the view is stored, a restart forgets the promise of a `start_view_change` that is still in flight.
        if self.variant == Variant::Fixed {
            *self.promised = view;
        }

        self.view = view;
        self.status = status;
        self.acked.clear();
        self.waiting.clear();
        self.reset_timer(ctx);
    }

    fn reset_timer(&mut self, ctx: &Context<Self>) {
        let timer = ctx.after(TIMEOUT, ReplicaEvent::Timeout);
        if let Some(old) = self.timer.replace(timer) {
            old.cancel();
        }
    }

    fn is_primary(&self, ctx: &Context<Self>) -> bool {
        self.status == Status::Normal && primary(ctx, self.view) == ctx.id()
    }

    fn is_normal_in(&self, view: View) -> bool {
        self.status == Status::Normal && self.view == view
    }

    fn is_recovering(&self) -> bool {
        matches!(self.status, Status::Recovering { .. })
    }
}

/// Returns the test: clients append values to the log.
pub(crate) fn cluster(variant: Variant) -> Simulation<Replica> {
    Simulation::<Replica>::without_model()
        .nodes(REPLICAS)
        .config(move |_| variant)
        .load(|replica, random| replica.append(random.below(1000)).into())
        .always_in_cluster("a committed entry never changes", are_commits_unchanged)
        .eventually("all replicas have the same log", |replicas| {
            replicas.iter().all(|replica| replica.status == Status::Normal && replica.log == replicas[0].log)
        })
        .assume("one replica at most is down or recovering", |cluster| {
            cluster.states::<Replica>().filter(|(_, replica)| !replica.is_recovering()).count() >= QUORUM
        })
        .nemesis(Nemesis::partitions())
        .nemesis(Nemesis::kills())
        .survives([Nemesis::loss(), Nemesis::duplication(), Nemesis::reordering()])
}

/// Returns the test with three situations that it should reach.
pub(crate) fn guided(variant: Variant) -> Simulation<Replica> {
    cluster(variant)
        .sometimes("a view change is under way", |replicas| {
            replicas.iter().any(|replica| matches!(replica.status, Status::ViewChange { .. }))
        })
        .sometimes("a replica has sent its log to the next primary", |replicas| {
            let has_sent =
                |status: &Status| matches!(status, Status::ViewChange { started, .. } if !started.is_empty());
            replicas.iter().any(|replica| has_sent(&replica.status))
        })
        .sometimes("a quorum is normal in one view", |replicas| {
            let count = |view| replicas.iter().filter(|replica| replica.is_normal_in(view)).count();
            replicas.iter().any(|replica| count(replica.view) >= QUORUM)
        })
}

fn are_commits_unchanged(cluster: ClusterView<'_>) -> bool {
    // All entries that any replica has ever committed.
    let mut committed = cluster.memory::<Vec<u64>>();

    cluster.states::<Replica>().all(|(_, replica)| {
        let known = replica.commit.min(committed.len());
        committed.extend(&replica.log[known..replica.commit]);
        replica.log[..known] == committed[..known]
    })
}

fn primary(ctx: &Context<Replica>, view: View) -> &NodeId {
    &ctx.node_ids()[view % REPLICAS]
}
