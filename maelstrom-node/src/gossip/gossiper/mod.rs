//! The [part](maelstrom::Part) that gossips one field: anti-entropy by acknowledged deltas.
//!
//! It follows Almeida, Shoker and Baquero ("Delta state replicated data types", 2018): each change of the state is logged, and each
//! peer gets the deltas that it has not acknowledged. As Enes and others propose ("Efficient synchronization of state-based CRDTs",
//! 2019), only what was new is passed on, and not to its sender. Unlike theirs, it falls silent and needs no storage.
//! Where the log can't tell what a peer lacks, a repair finds the difference.
//!
//! There are two timers, and both stop when all is acknowledged. `flush` sends new deltas. `round` sends acknowledgements that
//! have found no batch to travel with, sends batches again, and suspects the peers that stay silent. Neither reads a clock.
//! `hurry` is a `flush` without delay, for changes that a handler waits for.

mod catch_up;
mod receiving;
mod sending;
mod stopping;
pub(crate) mod waiters;

use std::{collections::BTreeMap, mem, rc::Rc};

use futures_channel::oneshot;
use maelstrom::{Context, NodeId, Result, driver_api::steps::in_next_step, rand::Rng as _};

use self::{
    catch_up::CatchUp,
    sending::Acks,
    stopping::Stopping,
    waiters::{Goal, Waiters},
};
use crate::gossip::{
    Peers, Replica,
    field::options::Options,
    link::{Link, Status, piece::Packer},
    merge::delta::Delta,
    routing::{detours::Search, forgotten_probes::ForgottenProbes, roster::Roster},
    state::{OnChange, State, log::Position, replicated::Replicated},
    wire::{
        Answer, Batch, Content, Number, Packet, PlaceInGroup, Question, Receipt, Reports,
        header::{Header, LinkRole},
    },
};

/// The key under which the peers of `set_peers` are stored. Maelstrom sends no second `topology`.
const CHOSEN_PEERS: &str = "peers";
/// The size of an incarnation number: large enough that two incarnations of a node differ, and small because
/// each message has two.
const INCARNATION_BITS: u32 = 40;

/// Gossips one field of its owner.
#[expect(missing_debug_implementations, reason = "its field formats it")]
pub struct Gossiper {
    pub(crate) memory: Memory,
    pub(crate) options: Options,
}

pub(crate) type FirstEdit = Box<dyn FnOnce(&mut Gossiper, &Context<Gossiper>)>;

/// The configuration of the gossiping part.
#[expect(missing_debug_implementations, reason = "it is never kept")]
pub struct Setup {
    pub(crate) view: Rc<dyn Replicated>,
    pub(crate) options: Options,
    pub(crate) on_change: Option<OnChange>,
    pub(crate) first_edit: Option<FirstEdit>,
}

/// The mutable state of the gossip protocol.
#[derive(Hash)]
pub(crate) struct Memory {
    pub(crate) me: Replica,
    pub(crate) state: State,
    pub(crate) roster: Roster,
    pub(crate) links: BTreeMap<NodeId, Link>,
    pub(crate) search: Search,
    pub(crate) waiters: Waiters,
    pub(crate) catch_up: CatchUp,
    pub(crate) forgotten_probes: ForgottenProbes,
    pub(crate) packer: Packer,
    pub(crate) chosen_peers: Option<Vec<NodeId>>,
    /// The state of the shutdown. `None` until the node shuts down.
    stopping: Option<Stopping>,
    is_flush_set: bool,
    is_hurry_set: bool,
    is_round_set: bool,
}

#[maelstrom::node]
impl Gossiper {
    #[init]
    fn start(ctx: &Context<Self>, setup: Setup) -> Result<Self> {
        let Setup { view, options, on_change, first_edit } = setup;
        options.check()?;

        let me = Replica::new(ctx.id(), ctx.rng().next_u64() >> (u64::BITS - INCARNATION_BITS));
        let role = options.same_role.then(|| ctx.id().role().to_owned());

        let state = State::load(ctx, view, &options, on_change)?;
        let memory = Memory {
            catch_up: CatchUp::new(state.log.head() == 0),
            state,
            me,
            roster: Roster::load(ctx.storage(), ctx.others().chain([ctx.id()]).cloned().collect(), role)?,
            links: BTreeMap::new(),
            search: Search::default(),
            waiters: Waiters::default(),
            forgotten_probes: ForgottenProbes::default(),
            packer: Packer::new(options.message_bytes),
            chosen_peers: ctx.storage().get(CHOSEN_PEERS)?.filter(|_| options.peers == Peers::Topology),
            stopping: None,
            is_flush_set: false,
            is_hurry_set: false,
            is_round_set: true,
        };

        // The first round greets the neighbours, which then send what this node lacks. A change before it greets them, too.
        ctx.after(options.first_round(), GossiperEvent::Round);

        let mut gossiper = Self { memory, options };
        gossiper.choose_links(ctx);

        let Memory { roster, links, catch_up, forgotten_probes, .. } = &mut gossiper.memory;
        if roster.starts_alone() || links.is_empty() {
            catch_up.listen();
        }
        forgotten_probes.request();
        gossiper.end_step(ctx);

        if let Some(edit) = first_edit {
            edit(&mut gossiper, ctx);
        }
        Ok(gossiper)
    }

    /// Deltas of the field with this prefix, and their acknowledgements.
    #[message(optional, peers_only)]
    #[allow(clippy::too_many_arguments, reason = "they are the fields of the message")]
    fn gossip(
        &mut self,
        ctx: &Context<Self>,
        link: Header,
        #[field(default, skip_serializing_if = Vec::is_empty)] acks: Vec<Number>,
        #[field(default, skip_serializing_if = Option::is_none)] merged: Option<Position>,
        #[field(default, skip_serializing_if = Option::is_none)] batch: Option<Batch>,
        #[field(default, skip_serializing_if = Option::is_none)] group: Option<PlaceInGroup>,
        #[field(default, skip_serializing_if = Option::is_none)] question: Option<Question>,
        #[field(default, skip_serializing_if = Option::is_none)] answer: Option<Answer>,
        #[field(default, skip_serializing_if = Option::is_none)] roster: Option<u64>,
        #[field(default, skip_serializing_if = Vec::is_empty)] reports: Reports,
    ) -> Result<()> {
        let content = Content { batch, group, reports, question, answer };
        self.receive_packet(
            ctx,
            Packet { header: link, receipt: Receipt { acks, merged }, roster, content },
        )?;

        self.end_step(ctx);
        Ok(())
    }

    /// Sends new deltas: immediately after an idle period, and otherwise once per interval.
    #[event]
    fn flush(&mut self, ctx: &Context<Self>) {
        self.collect(Link::is_in_use);

        self.memory.is_flush_set = self.send_to_all(ctx, Acks::WithBatches);
        if self.memory.is_flush_set {
            ctx.after(self.options.interval, GossiperEvent::Flush);
        }
        self.end_step(ctx);
    }

    /// Sends new deltas without waiting for the interval. It is an event, so that all changes of the waiting
    /// handler are sent together.
    #[event]
    fn hurry(&mut self, ctx: &Context<Self>) {
        self.memory.is_hurry_set = false;

        if let Some(awaited) = self.memory.waiters.awaited() {
            self.collect(|link| link.holds_up(awaited));
            self.send_to_all(ctx, Acks::WithBatches);
        }
        self.end_step(ctx);
    }

    #[event]
    fn round(&mut self, ctx: &Context<Self>) {
        // A greeting to a node that does not exist yet would end Maelstrom's test. Nor is a peer to blame for held messages.
        if !ctx.is_cluster_up() {
            ctx.after(self.options.first_round(), GossiperEvent::Round);
            return;
        }

        self.memory.is_round_set = false;
        self.memory.state.next_round();
        self.memory.catch_up.next_round();
        self.search(ctx);
        self.greet_forgotten(ctx);

        if self.age_links(ctx) {
            self.choose_links(ctx);
        }
        self.unblock_links(ctx);
        self.send_to_all(ctx, Acks::Alone);

        self.memory.links.retain(|_, link| !link.is_unwanted());
        self.end_step(ctx);
    }

    #[shutdown]
    fn stop(&mut self, ctx: &Context<Self>) {
        self.send_pending(ctx);
    }
}

/// The methods that the `Gossip` field calls.
impl Gossiper {
    /// Merges a change that this replica has made, and schedules it for sending. Returns whether the state that the node reads
    /// has changed.
    pub(crate) fn write(&mut self, ctx: &Context<Self>, delta: Delta) -> serde_json::Result<bool> {
        let merged = self.memory.state.write(ctx, delta)?;
        if merged.is_new {
            self.memory.forgotten_probes.request();
            self.set_flush(ctx);
            self.send_late_change(ctx);
        }
        Ok(merged.is_visible)
    }

    pub(crate) fn set_peers(&mut self, ctx: &Context<Self>, peers: Vec<NodeId>) {
        assert!(
            self.options.peers == Peers::Topology,
            "`set_peers` needs the gossip option `peers = Peers::Topology`"
        );

        ctx.storage().put(CHOSEN_PEERS, &peers).expect("names are JSON");
        self.memory.chosen_peers = Some(peers);

        self.choose_links(ctx);
        self.end_step(ctx);
    }

    pub(crate) fn forget(&mut self, ctx: &Context<Self>, node: NodeId) {
        self.memory.roster.forget(node);

        self.choose_links(ctx);
        self.end_step(ctx);
    }

    pub(crate) fn wait_for(&mut self, ctx: &Context<Self>, goal: Goal) -> oneshot::Receiver<Result<()>> {
        let wanted_peers = self.memory.waiters.wanted_peers();
        let done = self.memory.waiters.add(goal, self.memory.catch_up.is_done());

        if self.memory.waiters.wanted_peers() > wanted_peers {
            self.choose_links(ctx);
        }
        self.end_step(ctx);
        done
    }
}

impl Gossiper {
    /// Advances all links by one round. Returns whether routing has to be updated.
    fn age_links(&mut self, ctx: &Context<Self>) -> bool {
        let Memory { state, links, catch_up, .. } = &mut self.memory;
        let mut has_changed = false;

        for (node, link) in links {
            let before = link.status();
            link.next_round(&state.log, catch_up.needed());

            let is_lost = link.is_suspected() && before != Status::Suspected;
            has_changed |= link.status() != before;

            if is_lost
                && link.role() == LinkRole::Neighbour
                && link.peer.is_none()
                && node.role() != ctx.id().role()
            {
                ctx.log(format_args!(
                    "gossip of `{}`: {node} has never answered; if its role has no such field, add the option `same_role`",
                    self.options.field
                ));
            }
        }
        has_changed
    }

    fn unblock_links(&mut self, ctx: &Context<Self>) {
        let Memory { state, links, .. } = &mut self.memory;

        for (node, link) in links {
            if let Some(bytes) = link.outbox.unblock(state) {
                ctx.log(format_args!(
                    "gossip of `{}`: a message with {bytes} bytes of changes does not reach {node}, although smaller ones do, and \
                     later changes wait for it; if the transport limits the size of messages, overwrite or remove the large \
                     value, or lower the option `message_bytes`",
                    self.options.field
                ));
            }
        }
    }

    pub(crate) fn set_flush(&mut self, ctx: &Context<Self>) {
        if !mem::replace(&mut self.memory.is_flush_set, true) {
            in_next_step(ctx, GossiperEvent::Flush);
        }
    }

    /// Wakes the handlers whose waits this step has satisfied, and sets the protocol's timers if there is pending work.
    fn end_step(&mut self, ctx: &Context<Self>) {
        let Memory {
            state,
            links,
            search,
            waiters,
            catch_up,
            forgotten_probes,
            is_hurry_set,
            is_round_set,
            ..
        } = &mut self.memory;
        catch_up.update(links, search);
        waiters.wake(links, catch_up.is_done());

        if let Some(awaited) = waiters.awaited()
            && links.values().any(|link| link.holds_up(awaited) && link.has_news(&state.log))
            && !mem::replace(is_hurry_set, true)
        {
            in_next_step(ctx, GossiperEvent::Hurry);
        }

        if *is_round_set {
            return;
        }

        let is_at_rest =
            catch_up.is_done() && search.is_over() && forgotten_probes.is_over() && state.is_at_rest();
        if !is_at_rest || !links.values().all(Link::is_at_rest) {
            *is_round_set = true;
            ctx.after(self.options.round(), GossiperEvent::Round);
        }
    }
}
