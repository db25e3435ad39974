//! Chord's ring maintenance, with two successors: Stoica and others, SIGCOMM 2001, and Liben-Nowell and others, PODC 2002.
//!
//! **The bug:** a node adopts a successor without checking that it is alive. And in a ring that starts with one node, a list can
//! have the same successor twice. See P. Zave, "Using Lightweight Modeling to Understand Chord", CCR 2012.
//!
//! **The fix:** a node first asks a new successor for its list, and the ring starts with a stable base of three nodes. See
//! P. Zave, arXiv 1502.06461.
//!
//! Both variants assume that a timeout means a failure, and that two different successors of a member never fail together.

use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    time::Duration,
};

use maelstrom::{Context, Error, Handle, NodeId, Result, rand::seq::IndexedRandom};
use maelstrom_workbench::{ClusterView, Simulation, nemesis::Nemesis};

use super::Variant;

/// The number of positions on the ring.
const RING_SIZE: u64 = 64;
/// Ends a lookup in a broken ring.
const MAX_HOPS: usize = 16;
const RPC_TIMEOUT: Duration = Duration::from_millis(200);

#[derive(Debug, Default, Hash)]
pub(crate) struct Chord {
    variant: Variant,
    /// Empty until the node has joined.
    successors: Vec<NodeId>,
    predecessor: Option<NodeId>,
    /// Whether a round of maintenance is running.
    busy: bool,
}

#[maelstrom::node]
impl Chord {
    /// The nodes of the base begin as a ring. All others have to join it.
    #[init]
    fn new(ctx: &Context<Self>, variant: Variant) -> Self {
        let base: Vec<&NodeId> = ctx.nodes_of("base").collect();
        let Some(place) = base.iter().position(|id| *id == ctx.id()) else {
            return Self { variant, ..Self::default() };
        };

        let ahead = |steps: usize| base[(place + steps) % base.len()].clone();
        let successors = vec![ahead(1), ahead(2)];
        let predecessor = Some(ahead(base.len() - 1));
        Self { variant, successors, predecessor, busy: false }
    }

    #[status]
    fn status(&self) -> String {
        format!("{:?}", self.successors)
    }

    #[rpc(reply(predecessor, successors))]
    fn neighbours(&self) -> Result<(Option<NodeId>, Vec<NodeId>)> {
        if !self.is_member() {
            return Err(Error::temporarily_unavailable("not a member"));
        }
        Ok((self.predecessor.clone(), self.successors.clone()))
    }

    /// Walks along the ring, from a node of the base to the node that follows the key.
    #[rpc(reply(owner))]
    async fn lookup(ctx: &Context<Self>, key: u64) -> Result<NodeId> {
        let base: Vec<&NodeId> = ctx.nodes_of("base").collect();
        let start = *base.choose(&mut ctx.rng()).expect("the base has a node");

        let mut current = start.clone();
        for _ in 0..MAX_HOPS {
            let next = Self::successor_of(ctx, &current).await?;
            if key == position(&next) || is_between(position(&current), key, position(&next)) {
                return Ok(next);
            }
            current = next;
        }
        Err(Error::temporarily_unavailable("no owner was found"))
    }

    #[every(500ms, jitter = 200ms)]
    async fn maintain(node: &Handle<Self>, ctx: &Context<Self>) {
        let was_busy = node.with(|chord| mem::replace(&mut chord.busy, true));
        if was_busy {
            return;
        }

        if node.with(|chord| chord.is_member()) {
            Self::stabilize(node, ctx).await;
        } else {
            // The next round retries a join that has failed.
            let _ = Self::join(node, ctx).await;
        }
        node.with(|chord| chord.busy = false);
    }

    /// The sender takes this node for its successor. It becomes the predecessor if it is closer, or if the old one is dead.
    #[message]
    async fn notify(node: &Handle<Self>, ctx: &Context<Self>) {
        let new = ctx.sender().clone();
        let old = node.with(|chord| chord.predecessor.clone());

        let keeps_old = match &old {
            None => false,
            Some(old) if *old == new => true,
            Some(old) if is_node_between(old, &new, ctx.id()) => false,
            Some(old) => Self::neighbours_of(ctx, old).await.is_ok(),
        };

        node.with(|chord| {
            // Another notification may have replaced the predecessor during the call.
            if !keeps_old && chord.predecessor == old {
                chord.predecessor = Some(new);
            }
        });
    }

    async fn join(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        let successor = Self::lookup(ctx, position(ctx.id()) + 1).await?;

        let successors = match node.with(|chord| chord.variant) {
            // BUG: this single successor may be dead already, or may leave before the list has a second.
            Variant::Flawed => vec![successor],
            Variant::Fixed => Self::list_from(ctx, successor).await?,
        };
        node.with(|chord| chord.successors = successors);
        Ok(())
    }

    /// Copies the list of the first live successor, and adopts that node's predecessor if it is closer.
    async fn stabilize(node: &Handle<Self>, ctx: &Context<Self>) {
        for successor in node.with(|chord| chord.successors.clone()) {
            let Ok((predecessor, further)) = Self::neighbours_of(ctx, &successor).await else { continue };
            node.with(|chord| chord.successors = vec![successor.clone(), further[0].clone()]);

            if let Some(closer) = predecessor.filter(|id| is_node_between(ctx.id(), id, &successor)) {
                Self::adopt(node, ctx, closer).await;
            }

            let first = node.with(|chord| chord.successors[0].clone());
            ctx.peer(first).notify();
            return;
        }
    }

    async fn adopt(node: &Handle<Self>, ctx: &Context<Self>, successor: NodeId) {
        match node.with(|chord| chord.variant) {
            // BUG: a node that may be dead replaces one that has just answered.
            Variant::Flawed => node.with(|chord| chord.successors[0] = successor),
            Variant::Fixed => {
                if let Ok(successors) = Self::list_from(ctx, successor).await {
                    node.with(|chord| chord.successors = successors);
                }
            }
        }
    }

    /// Returns a successor list that begins with `first`. Fails unless that node answers.
    async fn list_from(ctx: &Context<Self>, first: NodeId) -> Result<Vec<NodeId>> {
        let second = Self::successor_of(ctx, &first).await?;
        Ok(vec![first, second])
    }

    async fn successor_of(ctx: &Context<Self>, id: &NodeId) -> Result<NodeId> {
        let (_, mut successors) = Self::neighbours_of(ctx, id).await?;
        Ok(successors.remove(0))
    }

    async fn neighbours_of(ctx: &Context<Self>, id: &NodeId) -> Result<(Option<NodeId>, Vec<NodeId>)> {
        ctx.peer(id).neighbours().timeout(RPC_TIMEOUT).await
    }

    fn is_member(&self) -> bool {
        !self.successors.is_empty()
    }
}

/// Returns the test: peers join and leave, and the base stays.
pub(crate) fn cluster(variant: Variant) -> Simulation<Chord> {
    let base_size = match variant {
        // BUG: a single node is both of its own successors.
        Variant::Flawed => 1,
        Variant::Fixed => 3,
    };

    Simulation::<Chord>::without_model()
        .named("base")
        .nodes(base_size)
        .config(move |_| variant)
        .role_with::<Chord>("peer", 2, move |_| variant)
        .spare_nodes("peer", 4)
        .load(|chord, random| chord.lookup(random.below(RING_SIZE)).into())
        .always_in_cluster("one ordered ring", is_one_ordered_ring)
        .eventually_in_cluster("each member is on the ring", is_each_node_on_the_ring)
        .assume("a member with two different successors has a live one", has_no_double_failure)
        .nemesis(Nemesis::joins())
        .nemesis(Nemesis::leaves().role("peer"))
        .max_delay(Duration::from_millis(50))
}

/// Zave's four invariants: there is a ring, there is only one, it is ordered, and each member reaches it.
fn is_one_ordered_ring(cluster: ClusterView<'_>) -> bool {
    let best = best_successors(cluster);

    // After as many steps as there are members, a walk is on a ring, unless it has met a dead end.
    let walk = |start| (0..best.len()).try_fold(start, |member, _| best[member]);
    let Some(ring) = best.keys().copied().map(walk).collect::<Option<BTreeSet<&str>>>() else {
        return false;
    };

    // In a second ring, or in one that is out of order, some member skips another.
    let positions: Vec<u64> = ring.iter().copied().map(position).collect();
    ring.iter().zip(&positions).all(|(member, from)| {
        let to = position(best[member].expect("a ring has no dead end"));
        !positions.iter().any(|other| is_between(*from, *other, to))
    })
}

/// All nodes have joined, and no two have the same successor.
fn is_each_node_on_the_ring(cluster: ClusterView<'_>) -> bool {
    let best = best_successors(cluster);
    let distinct: BTreeSet<_> = best.values().collect();

    best.len() == cluster.nodes().len() && distinct.len() == best.len()
}

/// Two leaves in quick succession can take both successors of a member, and no variant recovers from that.
///
/// Assuming that every member has a live successor would hide the bug, which lets a single leave take the last one.
fn has_no_double_failure(cluster: ClusterView<'_>) -> bool {
    let is_live = |id: &NodeId| cluster.states::<Chord>().any(|(name, node)| id == name && node.is_member());

    cluster.states::<Chord>().all(|(_, node)| match node.successors.as_slice() {
        [first, second] if first != second => is_live(first) || is_live(second),
        _ => true,
    })
}

/// Returns the first live successor of each member, if it has one.
fn best_successors(cluster: ClusterView<'_>) -> BTreeMap<&str, Option<&str>> {
    let members: BTreeMap<&str, &Chord> =
        cluster.states::<Chord>().filter(|(_, node)| node.is_member()).collect();

    let mut best = BTreeMap::new();
    for (name, node) in &members {
        let first_live = node.successors.iter().map(NodeId::as_str).find(|id| members.contains_key(id));
        best.insert(*name, first_live);
    }
    best
}

/// Returns a node's position on the ring. In place of a hash, it spaces the base evenly and scatters the peers.
fn position(name: &str) -> u64 {
    let index = name.trim_start_matches(char::is_alphabetic);
    let index: u64 = index.parse().expect("a name is a role and a number");

    if name.starts_with("base") { index * 21 } else { (index * 23 + 5) % RING_SIZE }
}

fn is_node_between(from: &str, node: &str, to: &str) -> bool {
    is_between(position(from), position(node), position(to))
}

/// Returns whether `point` is strictly within the arc that goes clockwise from `from` to `to`.
fn is_between(from: u64, point: u64, to: u64) -> bool {
    if from < to { from < point && point < to } else { from < point || point < to }
}
