//! The commit protocol and the recovery of EPaxos, on three replicas: Moraru and others, SOSP 2013. All commands interfere.
//!
//! **The bug:** an instance has one ballot for both its promise and its vote. So a promise makes an old vote look new, and replicas
//! commit different values. See P. Sutra, "On the correctness of Egalitarian Paxos", arXiv 1906.10917.
//!
//! **The fix:** a replica also keeps the ballot of its vote, and reports that one to a recovery.

use std::{cmp, collections::BTreeSet, ops::Range, time::Duration};

use maelstrom::{Context, DurableMap, Error, Handle, Result, rand::RngExt};
use maelstrom_workbench::{Simulation, nemesis::Nemesis};
use serde::{Deserialize, Serialize};

use super::Variant;

const REPLICAS: usize = 3;
/// How long an instance may stay uncommitted before a replica recovers it.
const RECOVERY_TIMEOUT_MS: Range<u64> = 200..400;

/// The place of a command's leader among the replicas, and that leader's slot. The first slot is 1.
type InstanceId = (usize, u64);
/// A round, and the place of its owner. Round 0 belongs to the command's leader.
type Ballot = (u64, usize);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Value {
    /// `None` is a no-op.
    command: Option<u64>,
    /// The last slot of each leader on which the command depends.
    deps: [u64; REPLICAS],
}

/// How far an instance has come at a replica. A recovery prefers the later of these.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Status {
    #[default]
    Unknown,
    /// Pre-accepted in a recovery, which never takes the fast path.
    PreAcceptedAgain,
    PreAccepted,
    Accepted,
    Committed,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Instance {
    /// The highest ballot that the replica has joined.
    ballot: Ballot,
    /// The ballot in which it has voted for `value`.
    voted: Ballot,
    status: Status,
    value: Value,
}

impl Instance {
    fn is_committed(&self) -> bool {
        self.status == Status::Committed
    }
}

#[derive(Debug, Default, Hash)]
pub(crate) struct Replica {
    variant: Variant,
    /// This replica's index in the list of replicas.
    place: usize,
    instances: DurableMap<InstanceId, Instance>,
    /// The instances that have a timer for their recovery.
    watched: BTreeSet<InstanceId>,
}

#[maelstrom::node(not_atomic, durable(instances))]
impl Replica {
    #[init]
    fn new(ctx: &Context<Self>, variant: Variant) -> Self {
        let place = ctx.node_ids().iter().position(|id| id == ctx.id()).expect("a node is in its cluster");
        Self { variant, place, ..Self::default() }
    }

    #[loaded]
    fn resume(&mut self, ctx: &Context<Self>) {
        let known: Vec<InstanceId> = self.instances.keys().copied().collect();
        for id in known {
            self.watch(ctx, id);
        }
    }

    /// The fast path. Among three replicas, a fast quorum is the leader and one other.
    #[rpc]
    async fn propose(node: &Handle<Self>, ctx: &Context<Self>, command: u64) -> Result<()> {
        let (place, slot) = node.with(|replica| (replica.place, replica.last_slot(replica.place) + 1));
        let id = (place, slot);
        let ballot = (0, place);

        let value = Value { command: Some(command), deps: [0; REPLICAS] };
        let value = node.with(|replica| replica.pre_accept(ctx, id, ballot, value))?;

        let neighbour = ctx.peer(&ctx.node_ids()[(place + 1) % REPLICAS]);
        let value = neighbour.pre_accept(id, ballot, value).await.map_err(|_| Error::crash("no quorum"))?;

        // A leader that has joined a recovery has thereby promised not to take the fast path.
        let is_overtaken = node.with(|replica| replica.join(ctx, id, ballot).is_err());
        if is_overtaken {
            return Err(Error::crash("another replica recovers it"));
        }

        Self::decide(node, ctx, id, value);
        Ok(())
    }

    /// Adds the instances that this replica knows to the value's dependencies, and votes for the result.
    #[rpc(reply(value))]
    fn pre_accept(
        &mut self,
        ctx: &Context<Self>,
        id: InstanceId,
        ballot: Ballot,
        mut value: Value,
    ) -> Result<Value> {
        let (own_leader, slot) = id;
        for (leader, dependency) in value.deps.iter_mut().enumerate() {
            let last_known = if leader == own_leader { slot - 1 } else { self.last_slot(leader) };
            *dependency = last_known.max(*dependency);
        }

        let (round, _) = ballot;
        let status = if round == 0 { Status::PreAccepted } else { Status::PreAcceptedAgain };
        self.vote(ctx, id, ballot, status, value)?;
        Ok(value)
    }

    #[rpc]
    fn accept(&mut self, ctx: &Context<Self>, id: InstanceId, ballot: Ballot, value: Value) -> Result<()> {
        self.vote(ctx, id, ballot, Status::Accepted, value)
    }

    #[message]
    fn commit(&mut self, ctx: &Context<Self>, id: InstanceId, value: Value) {
        let instance = self.instances.entry(id).or_default();
        if !instance.is_committed() {
            instance.status = Status::Committed;
            instance.value = value;
        }

        // To execute the command, a replica needs all that it depends on.
        for (leader, last_slot) in value.deps.into_iter().enumerate() {
            for slot in 1..=last_slot {
                self.watch(ctx, (leader, slot));
            }
        }
    }

    /// Promises to vote in no lower ballot, and returns the instance as it was before.
    #[rpc(reply(instance))]
    fn prepare(&mut self, ctx: &Context<Self>, id: InstanceId, ballot: Ballot) -> Result<Instance> {
        let before = self.instance(id);
        if !before.is_committed() {
            self.join(ctx, id, ballot)?;
        }

        match self.variant {
            // BUG: any promise since the vote has raised `ballot`.
            Variant::Flawed => Ok(Instance { voted: before.ballot, ..before }),
            Variant::Fixed => Ok(before),
        }
    }

    /// The paper's Explicit Prepare. This replica and any other one are a quorum.
    #[event]
    async fn recover(node: &Handle<Self>, ctx: &Context<Self>, id: InstanceId) -> Result<()> {
        let Some(ballot) = node.with(|replica| replica.begin_recovery(ctx, id)) else { return Ok(()) };

        let own = node.with(|replica| replica.prepare(ctx, id, ballot))?;
        let (peer, other) = ctx.peers(ctx.others()).prepare(id, ballot).quorum(1).await?.remove(0);
        let best = cmp::max_by_key(own, other, |instance| (instance.status, instance.voted));

        // A pre-accepted value may be committed on the fast path, unless its leader has just answered otherwise.
        let leader = &ctx.node_ids()[id.0];
        let has_leader_answered = leader == ctx.id() || *leader == peer;
        let may_be_committed = match best.status {
            Status::Unknown | Status::PreAcceptedAgain => false,
            Status::PreAccepted => !has_leader_answered,
            Status::Accepted | Status::Committed => true,
        };

        let mut value = best.value;
        if !may_be_committed {
            value = node.with(|replica| replica.pre_accept(ctx, id, ballot, value))?;
            (_, value) = ctx.peers(ctx.others()).pre_accept(id, ballot, value).quorum(1).await?.remove(0);
        }

        if !best.is_committed() {
            node.with(|replica| replica.accept(ctx, id, ballot, value))?;
            ctx.peers(ctx.others()).accept(id, ballot, value).quorum(1).await?;
        }

        Self::decide(node, ctx, id, value);
        Ok(())
    }

    /// Returns the ballot for a recovery, unless the instance is committed. A new timer retries if this attempt fails.
    fn begin_recovery(&mut self, ctx: &Context<Self>, id: InstanceId) -> Option<Ballot> {
        self.watched.remove(&id);
        self.watch(ctx, id);

        let instance = self.instance(id);
        let (round, _) = instance.ballot;
        (!instance.is_committed()).then_some((round + 1, self.place))
    }

    fn decide(node: &Handle<Self>, ctx: &Context<Self>, id: InstanceId, value: Value) {
        node.with(|replica| replica.commit(ctx, id, value));
        ctx.peers(ctx.others()).commit(id, value);
    }

    /// Raises the ballot of an instance. Fails if it has a higher one, or is committed.
    fn join(&mut self, ctx: &Context<Self>, id: InstanceId, ballot: Ballot) -> Result<&mut Instance> {
        self.watch(ctx, id);

        let instance = self.instances.entry(id).or_default();
        if ballot < instance.ballot || instance.is_committed() {
            return Err(Error::abort("too late for this ballot"));
        }

        instance.ballot = ballot;
        Ok(instance)
    }

    fn vote(
        &mut self,
        ctx: &Context<Self>,
        id: InstanceId,
        ballot: Ballot,
        status: Status,
        value: Value,
    ) -> Result<()> {
        let instance = self.join(ctx, id, ballot)?;
        if (instance.voted, instance.status) >= (ballot, status) {
            return Err(Error::abort("it has voted in this phase"));
        }

        *instance = Instance { ballot, voted: ballot, status, value };
        Ok(())
    }

    /// Sets a timer for the recovery of an uncommitted instance, unless it has one.
    fn watch(&mut self, ctx: &Context<Self>, id: InstanceId) {
        let is_committed = self.instances.get(&id).is_some_and(Instance::is_committed);

        if !is_committed && self.watched.insert(id) {
            let timeout = Duration::from_millis(ctx.rng().random_range(RECOVERY_TIMEOUT_MS));
            ctx.after(timeout, ReplicaEvent::Recover { id });
        }
    }

    fn instance(&self, id: InstanceId) -> Instance {
        self.instances.get(&id).copied().unwrap_or_default()
    }

    /// Returns the last slot of a leader that this replica knows, or 0.
    fn last_slot(&self, leader: usize) -> u64 {
        let last = self.instances.range((leader, 0)..(leader + 1, 0)).next_back();
        last.map_or(0, |((_, slot), _)| *slot)
    }
}

/// Returns the test: clients propose commands at all replicas.
pub(crate) fn cluster(variant: Variant) -> Simulation<Replica> {
    Simulation::<Replica>::without_model()
        .nodes(REPLICAS)
        .config(move |_| variant)
        .load(|replica, random| replica.propose(random.below(100)).into())
        .always("replicas commit the same value", do_commits_agree)
        .eventually("all known instances are committed", |replicas| {
            replicas.iter().all(|replica| replica.instances.values().all(Instance::is_committed))
        })
        .nemesis(Nemesis::partitions())
        .survives([Nemesis::kills(), Nemesis::loss(), Nemesis::duplication(), Nemesis::reordering()])
}

/// Returns the test with two near misses of its invariant.
pub(crate) fn guided(variant: Variant) -> Simulation<Replica> {
    cluster(variant)
        .sometimes("two replicas have accepted different values", have_different_votes)
        .sometimes("a committed value differs from an accepted one", has_outdated_vote)
}

fn have_different_votes(replicas: &[&Replica]) -> bool {
    let accepted = open_instances(replicas).filter(|(_, instance)| instance.status == Status::Accepted);

    accepted
        .clone()
        .any(|(id, one)| accepted.clone().any(|(other_id, other)| id == other_id && one.value != other.value))
}

fn has_outdated_vote(replicas: &[&Replica]) -> bool {
    open_instances(replicas).filter(|(_, instance)| instance.status == Status::Accepted).any(
        |(id, accepted)| {
            let mut others = replicas.iter().filter_map(|replica| replica.instances.get(&id));
            others.any(|other| other.is_committed() && other.value != accepted.value)
        },
    )
}

/// Returns the instances that each replica has not committed yet.
fn open_instances<'r>(replicas: &'r [&Replica]) -> impl Iterator<Item = (InstanceId, &'r Instance)> + Clone {
    let of_replica = |replica: &'r &Replica| {
        replica.watched.iter().filter_map(|id| Some((*id, replica.instances.get(id)?)))
    };
    replicas.iter().flat_map(of_replica).filter(|(_, instance)| !instance.is_committed())
}

fn do_commits_agree(replicas: &[&Replica]) -> bool {
    let instances = replicas.iter().flat_map(|replica| replica.instances.iter());
    let committed = instances.filter(|(_, instance)| instance.is_committed());

    let mut values: Vec<(InstanceId, Value)> =
        committed.map(|(id, instance)| (*id, instance.value)).collect();
    values.sort_by_key(|(id, _)| *id);
    values.array_windows().all(|[(id, value), (next_id, next_value)]| id != next_id || value == next_value)
}
