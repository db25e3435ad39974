//! The node. Each handler passes one event to the library, and carries out the events that it returns.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    time::Instant,
};

use maelstrom::{Context, Error, NodeId, Result, rand::RngExt};

use super::{
    Rng, SeedableRng,
    proto::{Command, Config, Event, InEvent, Message, OutEvent, PeerData, Scope, State, Timer, TopicId},
};
use crate::connections::Connections;

const TOPIC: TopicId = TopicId::from_bytes([0; 32]);

/// A peer of one topic, with the library's default configuration. The library knows `n0` as 0, and so on.
pub struct Peer {
    state: State<u16, Rng>,
    connections: Connections,
    /// The values that it has broadcast or received.
    values: BTreeSet<u64>,
    /// The neighbours, each with the values that this peer got since the two became neighbours.
    neighbours: BTreeMap<u16, BTreeSet<u64>>,
    /// The peers to which it has pushed a broadcast of its own while they were not its neighbours.
    strangers: BTreeSet<u16>,
}

#[maelstrom::node]
impl Peer {
    /// All join by way of `n0`.
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        let me = number_of(ctx.id())?;
        let rng = Rng::seed_from_u64(ctx.rng().random());
        let mut peer = Self {
            state: State::new(me, PeerData::default(), Config::default(), rng),
            connections: Connections::default(),
            values: BTreeSet::new(),
            neighbours: BTreeMap::new(),
            strangers: BTreeSet::new(),
        };

        peer.join(ctx, 0);
        Ok(peer)
    }

    /// Asks another peer to become a neighbour, which an application may do at any time.
    #[rpc]
    pub fn join(&mut self, ctx: &Context<Self>, contact: u16) {
        let contacts = if contact == self.number() { vec![] } else { vec![contact] };
        self.handle(ctx, InEvent::Command(TOPIC, Command::Join(contacts)));
    }

    /// Sends a value to all peers. It has to be new, since the library knows a message by its content.
    #[rpc]
    pub fn broadcast(&mut self, ctx: &Context<Self>, value: u64) {
        self.note(value);

        let content = value.to_be_bytes().to_vec().into();
        let receivers = self.handle(ctx, InEvent::Command(TOPIC, Command::Broadcast(content, Scope::Swarm)));
        self.strangers.extend(receivers.iter().filter(|peer| !self.neighbours.contains_key(peer)));
    }

    #[message]
    fn iroh(&mut self, ctx: &Context<Self>, connection: u32, message: Message<u16>) -> Result<()> {
        let peer = number_of(ctx.sender())?;
        self.connections.to(peer).receive(connection);
        self.handle(ctx, InEvent::RecvMessage(peer, message));
        Ok(())
    }

    #[message]
    fn closed(&mut self, ctx: &Context<Self>, connection: u32) -> Result<()> {
        let peer = number_of(ctx.sender())?;
        if self.connections.to(peer).closed_by_peer(connection) {
            self.handle(ctx, InEvent::PeerDisconnected(peer));
        }
        Ok(())
    }

    #[event]
    fn timer(&mut self, ctx: &Context<Self>, timer: Timer<u16>) {
        self.handle(ctx, InEvent::TimerExpired(timer));
    }

    #[status]
    fn status(&self) -> String {
        format!("neighbours {:?}", self.neighbours.keys())
    }
}

/// What tests look at.
impl Peer {
    /// Returns the number by which the library knows it.
    pub fn number(&self) -> u16 {
        *self.state.me()
    }

    /// Returns the values that it has broadcast or received.
    pub fn values(&self) -> &BTreeSet<u64> {
        &self.values
    }

    /// If the other peer is its neighbour, returns the values that this peer has got since then.
    pub fn values_since_meeting(&self, other: &Self) -> Option<&BTreeSet<u64>> {
        self.neighbours.get(&other.number())
    }

    /// Whether it has pushed a broadcast to a peer that was not its neighbour.
    pub fn has_pushed_to_a_stranger(&self) -> bool {
        !self.strangers.is_empty()
    }
}

impl Peer {
    /// Returns the peers to which the library has sent a message.
    fn handle(&mut self, ctx: &Context<Self>, event: InEvent<u16>) -> Vec<u16> {
        // The test intercepts this clock.
        let outputs: Vec<_> = self.state.handle(event, Instant::now().into(), None).collect();

        let mut receivers = Vec::new();
        for output in outputs {
            match output {
                OutEvent::SendMessage(peer, message) => {
                    ctx.peer(name_of(peer)).iroh(self.connections.to(peer).send(), message);
                    receivers.push(peer);
                }
                OutEvent::DisconnectPeer(peer) => {
                    if let Some(connection) = self.connections.to(peer).close() {
                        ctx.peer(name_of(peer)).closed(connection);
                    }
                }
                OutEvent::ScheduleTimer(delay, timer) => _ = ctx.after(delay, PeerEvent::Timer { timer }),
                OutEvent::EmitEvent(_, event) => self.observe(event),
                OutEvent::PeerData(..) => {}
            }
        }
        receivers
    }

    fn observe(&mut self, event: Event<u16>) {
        match event {
            Event::NeighborUp(peer) => _ = self.neighbours.insert(peer, BTreeSet::new()),
            Event::NeighborDown(peer) => _ = self.neighbours.remove(&peer),
            Event::Received(message) => {
                let bytes = message.content[..].try_into().expect("peers broadcast only numbers");
                self.note(u64::from_be_bytes(bytes));
            }
        }
    }

    fn note(&mut self, value: u64) {
        self.values.insert(value);
        for since_meeting in self.neighbours.values_mut() {
            since_meeting.insert(value);
        }
    }
}

/// For reports. It marks its omissions, or the model checker would merge states that differ within the library.
impl fmt::Debug for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Peer")
            .field("neighbours", &self.neighbours.keys())
            .field("strangers", &self.strangers)
            .field("values", &self.values)
            .finish_non_exhaustive()
    }
}

fn number_of(node: &NodeId) -> Result<u16> {
    let number = node.strip_prefix('n').and_then(|digits| digits.parse().ok());
    number.ok_or_else(|| Error::malformed_request(format!("nodes are named n0 to n65535, not {node}")))
}

fn name_of(number: u16) -> NodeId {
    format!("n{number}").into()
}
