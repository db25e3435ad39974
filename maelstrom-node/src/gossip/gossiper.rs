//! The [part](maelstrom::Part) that gossips one field: anti-entropy by acknowledged deltas.
//!
//! It follows Almeida, Shoker and Baquero ("Delta state replicated data types", 2018): each change of the state is logged, each
//! peer gets the deltas that it has not acknowledged, and one that needs more than the log has gets the whole state. As Enes and
//! others propose ("Efficient synchronization of state-based CRDTs", 2019), only what was new is passed on, and not to its sender.
//! Unlike theirs, it falls silent, needs no storage, and so does not merge deltas in causal order.
//!
//! There are two timers, and both stop when all is acknowledged. `flush` sends new deltas. `round` sends acknowledgements that
//! have found no batch to travel with, sends batches again, and finds the peers that are away. Neither reads a clock.

use std::{collections::BTreeMap, mem, time::Duration};

use maelstrom::{Context, Error, NodeId, Result, rand::Rng as _};

use super::{
    Peers, Replica,
    disk::Disk,
    link::Link,
    log::{Entry, Log},
    options::Options,
    outbox::{MAX_BATCHES, Numbers, Source},
    packet::{Batch, Header, Number, Summary, Tie},
    peers::Presence,
    replicated::{Delta, Replicated, bytes_of},
    sending::Acks,
};

/// The key under which the peers of `set_peers` are stored. Maelstrom sends no second `topology`.
const CHOSEN_PEERS: &str = "peers";
/// Enough that two lives of a node differ, and few, since each message has two.
const LIFE_BITS: u32 = 40;
/// The number of links beyond one for each node in `init`, as for nodes that join.
const MAX_STRANGERS: usize = 4_096;

/// Gossips one field of its owner.
#[expect(missing_debug_implementations, reason = "its field formats it")]
pub struct Gossiper {
    /// The owner reads the state without a guard, so it keeps it, and lends it to the part for each step.
    pub(super) state: Option<Box<dyn Replicated>>,
    pub(super) memory: Memory,
    pub(super) options: Options,
    on_change: Option<OnChange>,
}

pub(super) type OnChange = Box<dyn Fn(Vec<Delta>)>;
pub(super) type FirstEdit = Box<dyn FnOnce(&mut Gossiper, &Context<Gossiper>)>;

/// What the part begins with.
#[expect(missing_debug_implementations, reason = "it is never kept")]
pub struct Setup {
    pub(super) state: Box<dyn Replicated>,
    pub(super) options: Options,
    pub(super) on_change: Option<OnChange>,
    pub(super) first_edit: Option<FirstEdit>,
}

/// All that changes, besides the state.
#[derive(Debug, Hash)]
pub(super) struct Memory {
    pub(super) me: Replica,
    pub(super) log: Log,
    pub(super) links: BTreeMap<NodeId, Link>,
    pub(super) numbers: Numbers,
    chosen_peers: Option<Vec<NodeId>>,
    disk: Option<Disk>,
    is_flush_set: bool,
    is_round_set: bool,
}

#[maelstrom::node]
impl Gossiper {
    #[init]
    fn start(ctx: &Context<Self>, setup: Setup) -> Result<Self> {
        let Setup { mut state, options, on_change, first_edit } = setup;
        options.check()?;

        let stored = options.durable.then(|| Disk::load(ctx.storage(), &mut *state)).transpose()?;
        let (disk, loaded) = stored.unzip();
        let loaded = loaded.unwrap_or_default();

        let memory = Memory {
            me: Replica::new(ctx.id(), ctx.rng().next_u64() >> (u64::BITS - LIFE_BITS)),
            log: if loaded.is_empty() { Log::default() } else { Log::after_loading() },
            links: BTreeMap::new(),
            numbers: Numbers::default(),
            chosen_peers: ctx.storage().get(CHOSEN_PEERS)?.filter(|_| options.peers == Peers::Topology),
            disk,
            is_flush_set: false,
            is_round_set: true,
        };

        // That round greets the neighbours, which then send all that they have. A change before it greets them, too.
        ctx.after(options.interval.min(options.round()), GossiperEvent::Round);

        let mut gossiper = Self { state: Some(state), memory, options, on_change };
        gossiper.choose_links(ctx);
        gossiper.tell_owner(loaded);

        if let Some(edit) = first_edit {
            edit(&mut gossiper, ctx);
        }
        Ok(gossiper)
    }

    /// Deltas of the field with this prefix, and their acknowledgements. Only nodes send it.
    #[message]
    fn gossip(
        &mut self,
        ctx: &Context<Self>,
        link: Header,
        #[field(default, skip_serializing_if = Vec::is_empty)] acks: Vec<Number>,
        #[field(default, skip_serializing_if = Option::is_none)] batch: Option<Batch>,
        #[field(default, skip_serializing_if = Option::is_none)] has: Option<Summary>,
    ) -> Result<()> {
        self.admit(ctx)?;

        let (header, sender) = (link, Replica::new(ctx.sender(), link.life));
        let Self { memory: Memory { me, log, links, .. }, options, .. } = self;

        let link = links.entry(ctx.sender().clone()).or_insert_with(|| Link::new(Tie::Guest, log, options));
        let before = link.presence();
        link.meet(&sender, log, options);
        link.hear(&header, &acks, me.life());
        link.acks.extend(batch.as_ref().map(|(number, _)| *number));

        // The sender of a probe or of a large batch is waiting, and so is one that has many batches under way.
        let is_urgent = batch.as_ref().is_some_and(|(_, deltas)| {
            deltas.is_empty()
                || 4 * bytes_of(deltas) >= options.message_bytes
                || 2 * link.acks.len() >= MAX_BATCHES
        });
        let is_last = link.is_unwanted();
        let changes_detours =
            link.presence() != before && (before == Presence::Away || link.tie() == Tie::Detour);

        if let Some(summary) = has.filter(|_| link.outbox.is_asking()) {
            self.resume(ctx.sender(), &summary);
        }
        let merged = self.merge(ctx, batch.map(|(_, deltas)| deltas).unwrap_or_default(), Some(&sender));

        if is_last {
            self.say_goodbye(ctx);
        } else if is_urgent || header.asks {
            self.answer(ctx, header.asks);
        }
        if changes_detours {
            self.choose_links(ctx);
        }

        self.set_timers(ctx, ctx.sender());

        // In the words of the runtime, by which a test of an upgrade finds incompatible messages.
        let unreadable = |error| format!("`gossip`: the field `batch`: a delta can't be read: {error}");
        merged.map(drop).map_err(|error| Error::malformed_request(unreadable(error)))
    }

    /// Sends new deltas: at once after a calm time, and otherwise once per interval.
    #[event]
    fn flush(&mut self, ctx: &Context<Self>) {
        let Self { state, memory: Memory { log, links, numbers, .. }, options, .. } = self;
        let source = Source { state: lent(state.as_deref()), log, options };

        let mut has_sent = false;
        for link in links.values_mut() {
            has_sent |= link.outbox.fill(&source, link.peer.as_ref(), numbers);
        }
        self.send_to_all(ctx, Acks::WithBatches);

        self.memory.is_flush_set = has_sent;
        if has_sent {
            ctx.after(self.options.interval, GossiperEvent::Flush);
        }
        self.set_round(ctx);
    }

    #[event]
    fn round(&mut self, ctx: &Context<Self>) {
        let Memory { log, links, is_round_set, .. } = &mut self.memory;
        *is_round_set = false;

        let mut has_lost_a_peer = false;
        for link in links.values_mut() {
            let before = link.presence();
            link.next_round(log);
            has_lost_a_peer |= link.presence() != before;
        }

        if has_lost_a_peer {
            self.choose_links(ctx);
        }
        self.send_to_all(ctx, Acks::Alone);

        self.memory.links.retain(|_, link| !link.is_unwanted());
        self.set_round(ctx);
    }
}

impl Gossiper {
    /// Merges deltas of this replica, or of the peer `source`. Returns whether the state has changed.
    ///
    /// A delta that can't be read changes nothing. The others are merged, and then its error is returned.
    pub(super) fn merge(
        &mut self,
        ctx: &Context<Self>,
        deltas: Vec<Delta>,
        source: Option<&Replica>,
    ) -> serde_json::Result<bool> {
        let Self { state, memory: Memory { log, disk, .. }, options, .. } = self;
        let state = lent(state.as_deref_mut());
        let mut new = Vec::new();
        let mut first_error = None;

        for delta in deltas {
            match state.merge_json(&delta) {
                Ok(true) => {
                    if let Some(disk) = disk {
                        disk.store(ctx.storage(), &delta, state);
                    }
                    log.push(Entry { delta: delta.clone(), source: source.cloned() }, options.buffer_bytes);
                    new.push(delta);
                }
                Ok(false) => {}
                Err(error) => drop(first_error.get_or_insert(error)),
            }
        }

        let has_changed = !new.is_empty();
        if has_changed {
            self.set_flush(ctx);
        }
        self.tell_owner(new);

        match first_error {
            Some(error) => Err(error),
            None => Ok(has_changed),
        }
    }

    pub(super) fn set_peers(&mut self, ctx: &Context<Self>, peers: Vec<NodeId>) {
        assert!(
            self.options.peers == Peers::Topology,
            "`set_peers` needs the gossip option `peers = Peers::Topology`"
        );

        ctx.storage().put(CHOSEN_PEERS, &peers).expect("names are JSON");
        self.memory.chosen_peers = Some(peers);

        self.choose_links(ctx);
        self.set_round(ctx);
    }

    /// Refuses a new link if there are too many, so that no input takes memory without a limit.
    fn admit(&self, ctx: &Context<Self>) -> Result<()> {
        let links = &self.memory.links;
        let is_full = links.len() >= ctx.node_ids().len() + MAX_STRANGERS;

        if is_full && !links.contains_key(ctx.sender()) {
            return Err(Error::temporarily_unavailable(format_args!(
                "gossip has {} peers, and takes no more",
                links.len()
            )));
        }
        Ok(())
    }

    fn tell_owner(&self, deltas: Vec<Delta>) {
        if let Some(on_change) = self.on_change.as_ref().filter(|_| !deltas.is_empty()) {
            on_change(deltas);
        }
    }

    /// Makes the links that this node wants now. Each other one stays until its peer does not want it either.
    fn choose_links(&mut self, ctx: &Context<Self>) {
        let mut ties = self.wanted_ties(ctx);
        let Self { memory: Memory { log, links, .. }, options, .. } = self;

        for (node, link) in links.iter_mut() {
            link.set_tie(ties.remove(node).unwrap_or(Tie::Guest));
        }
        for (node, tie) in ties {
            links.entry(node).or_insert(Link::new(Tie::Guest, log, options)).set_tie(tie);
        }

        if links.values().any(|link| link.outbox.can_fill(log, options)) {
            self.set_flush(ctx);
        }
    }

    fn wanted_ties(&self, ctx: &Context<Self>) -> BTreeMap<NodeId, Tie> {
        let Self { memory: Memory { links, chosen_peers, .. }, options, .. } = self;

        if let Some(peers) = chosen_peers {
            let others = peers.iter().filter(|node| *node != ctx.id());
            return others.map(|node| (node.clone(), Tie::Neighbour)).collect();
        }

        let has_state = |node: &&NodeId| !options.same_role || node.role() == ctx.id().role();
        let nodes = ctx.others().filter(has_state).chain([ctx.id()]).collect();
        options.peers.ties(ctx.id(), nodes, |node| links.get(node).map_or(Presence::Unknown, Link::presence))
    }

    pub(super) fn link(&mut self, node: &NodeId) -> &mut Link {
        self.memory.links.get_mut(node).expect("the node has a link")
    }

    /// Sets the timers that a message of `sender` has given work.
    fn set_timers(&mut self, ctx: &Context<Self>, sender: &NodeId) {
        let Memory { log, links, .. } = &self.memory;

        if links.get(sender).is_some_and(|link| link.outbox.can_fill(log, &self.options)) {
            self.set_flush(ctx);
        }
        self.set_round(ctx);
    }

    fn set_flush(&mut self, ctx: &Context<Self>) {
        if !mem::replace(&mut self.memory.is_flush_set, true) {
            ctx.after(Duration::ZERO, GossiperEvent::Flush);
        }
    }

    fn set_round(&mut self, ctx: &Context<Self>) {
        let Memory { links, is_round_set, .. } = &mut self.memory;

        if !*is_round_set && !links.values().all(Link::is_at_rest) {
            *is_round_set = true;
            ctx.after(self.options.round(), GossiperEvent::Round);
        }
    }
}

pub(super) fn lent<S>(state: Option<S>) -> S {
    state.expect("the owner lends the state for each step")
}
