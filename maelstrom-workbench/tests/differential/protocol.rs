//! The language of generated protocols: handlers are lists of instructions, which work on two locals.

use std::{fmt, time::Duration};

use maelstrom_workbench::Bounds;

/// The number of different values. It is small, so that different traces often lead to states that look equal.
pub(crate) const VALUES: u8 = 4;

/// The value that a client takes for the refusal of a request that is only for peers, that is misspelt, that fails, or whose
/// first attempt was cut short.
pub(crate) const REFUSED: u8 = VALUES - 1;

/// The number of keys in each key-value service.
pub(crate) const KEYS: usize = 2;

/// The resolution at which protocols see time. It hides the microseconds by which a scheduler keeps readings distinct.
const GRAIN: Duration = Duration::from_millis(100);

pub(crate) const NODE_NAMES: [&str; 3] = ["n0", "n1", "n2"];

const DEFAULT_RECOVERY_TIME: Grains = 100;

/// A time or a duration, in multiples of [`GRAIN`].
pub(crate) type Grains = u64;

pub(crate) type Handler = Vec<Instruction>;

/// An index into [`Protocol::handlers`].
pub(crate) type HandlerId = usize;

/// The program of all nodes, the scripts of the clients, and the bounds of the search.
#[derive(Debug)]
pub(crate) struct Protocol {
    pub(crate) node_type: NodeType,
    pub(crate) nodes: usize,
    pub(crate) clock: Clock,
    pub(crate) on_init: Handler,
    /// Runs before that, in the start that finds the data of an older version.
    pub(crate) on_conversion: Handler,
    /// The interval of the first node's recurring timer, if the type has one.
    pub(crate) interval: Grains,
    pub(crate) on_tick: Handler,
    /// Runs when the reply to a request has been deferred.
    pub(crate) on_defer: Handler,
    /// Runs when the gossiping field has changed, with the largest new element.
    pub(crate) on_change: Handler,
    /// Whether that field is stored.
    pub(crate) is_gossip_durable: bool,
    /// A handler triggers only later ones, so that messages cannot circulate.
    pub(crate) handlers: Vec<Handler>,
    pub(crate) clients: Vec<Vec<ClientCall>>,
    pub(crate) budget: Budget,
    /// Whether the test has a liveness property, and thus a recovery.
    pub(crate) recovers: bool,
    /// The time for that, unless it is the default.
    pub(crate) own_recovery_time: Option<Grains>,
    pub(crate) has_ordered_links: bool,
    /// The idempotency keys of calls between nodes. If this is set, clients send [given keys](Keys::Given).
    pub(crate) keys: Option<Keys>,
}

/// Where idempotency keys come from.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Keys {
    /// Each call makes one, which only a duplicate repeats.
    Made,
    /// Equal requests have [the same](Request::key).
    Given,
}

/// What has to be decided at compile time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct NodeType {
    pub(crate) visibility: Visibility,
    pub(crate) is_async: bool,
    pub(crate) ticks: bool,
    /// Whether it has a set that gossips.
    pub(crate) gossips: bool,
    /// Whether its async handlers take a `Handle`, so that it can keep a task.
    pub(crate) has_tasks: bool,
    /// Whether it has durable fields for [`Place::Storage`].
    pub(crate) is_durable: bool,
    /// Whether its handlers are transactions, which can set durable timers and wait for its fields.
    pub(crate) is_atomic: bool,
}

/// What the model checker can see of [`Place::Hidden`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Visibility {
    /// `Debug` shows it.
    Shown,
    /// A manual `Debug` omits it.
    Omitted,
    /// The hidden value is in a `lock::Mutex`.
    Locked,
    /// The node has no `Debug`.
    Opaque,
    /// `Debug` omits it, but the node has an exact `Hash`.
    Hashed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Clock {
    Monotonic,
    Unix,
}

/// The timer steps and faults that a trace may have.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Budget {
    pub(crate) timers: u8,
    pub(crate) kills: u8,
    /// At most one, and only for atomic nodes.
    pub(crate) upgrades: u8,
    pub(crate) losses: u8,
    pub(crate) duplicates: u8,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct ClientCall {
    pub(crate) node: usize,
    pub(crate) request: Request,
    /// `None` passes on the previous reply, so that the states of nodes depend on what clients saw.
    pub(crate) value: Option<u8>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Request {
    /// Replies with the value at the end of the handler.
    Run(HandlerId),
    /// Like `Run`, but only peers may call it. A client is refused, and continues with [`REFUSED`].
    Confide(HandlerId),
    /// A `Run` with an unknown field, which [some nodes](NodeType::denies_unknown_fields) refuse.
    Misspelt(HandlerId),
    /// Replies at an [`Instruction::Release`].
    Defer,
}

/// A statement of a handler. Its locals are a *value* and a *stamp*, which messages and timers carry along.
///
/// The result of a call is added to the value, so that the earlier value still matters after the `.await`.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Instruction {
    Set(u8),
    Load(Place),
    Add(Place),
    Store(Place),
    Increment(Place),
    /// Ends the handler if the value is this one.
    ReturnIf(u8),
    Send(Peer, HandlerId),
    SendReliably(HandlerId),
    /// Sends a [`Request::Run`], and does not wait for the reply.
    SendDetached(Peer, HandlerId),
    Broadcast(HandlerId),
    /// Inserts the value into the set that gossips.
    Spread,
    /// Sets the value to the size of that set.
    CountSpread,
    /// Sets the value by whether that set has caught up, and by the peers that are away.
    InspectSpread,
    /// Waits until the other node has that set.
    AwaitSpread,
    After(Grains, HandlerId),
    /// Runs a handler through a callback.
    Callback(HandlerId),
    /// Ends the handler with an error, unless the value is this one.
    FailUnless(u8),
    /// Sets the durable timer of a handler and the value, by the protocol's clock.
    AfterDurably(Grains, HandlerId),
    CancelDurably(HandlerId),
    /// Waits until a place holds another value. Adds to the value whether it does.
    Until(Place),
    /// Like `Until`, but waits for the map entry that holds [`Place::Storage`].
    UntilEntry,
    /// Completes the oldest deferred reply with the value.
    Release,
    /// Sets the stamp to the clock's reading plus this time: a deadline, unless it is zero.
    ReadClock(Grains),
    StoreStamp(StampPlace),
    LoadStamp(StampPlace),
    /// Sets the value to 1 if at least this time has passed since the stamp, and otherwise to 0.
    HasElapsed(Grains),
    Call(Peer, Request),
    Sleep(Grains),
    /// Runs a handler as the node's task, in place of the last one.
    Spawn(HandlerId),
    /// Awaits the node's task, and adds its result to the value.
    Join,
    Cancel,
    /// Takes the node's lock until the handler ends.
    Lock,
    KeyValue(Store, KeyOperation, usize),
    Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    Field,
    Hidden,
    Storage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StampPlace {
    Field,
    Storage,
}

/// A neighbour in the ring of nodes.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Peer {
    Next,
    Previous,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Store {
    Linearizable,
    Sequential,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum KeyOperation {
    Read,
    Write,
    /// Changes the key from the value to its successor, or creates it.
    Cas,
}

impl Protocol {
    pub(crate) fn recovery_time(&self) -> Grains {
        self.own_recovery_time.unwrap_or(DEFAULT_RECOVERY_TIME)
    }

    /// Returns the interval of a node's recurring timer. They differ, so that a recovery has few ties between nodes.
    pub(crate) fn interval_of(&self, node: usize) -> Grains {
        self.interval + 4 * node as Grains
    }
}

impl NodeType {
    /// Further types would cost compile time, so these have the option too.
    pub(crate) fn denies_unknown_fields(self) -> bool {
        self.is_durable || self.gossips
    }
}

impl Budget {
    pub(crate) fn bounds(self) -> Bounds {
        Bounds::default()
            .timers(self.timers)
            .kills(self.kills)
            .upgrades(self.upgrades)
            .losses(self.losses)
            .duplicates(self.duplicates)
    }
}

impl Request {
    pub(crate) fn key(self, value: u8) -> String {
        format!("{self:?} with {value}")
    }
}

impl ClientCall {
    pub(crate) fn value_after(self, replies: &[u8]) -> u8 {
        self.value.or(replies.last().copied()).unwrap_or_default()
    }
}

impl fmt::Display for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{} × {:?}, {:?} clock, times in {GRAIN:?}", self.nodes, self.node_type, self.clock)?;
        writeln!(f, "{:?}, recovery: {} for {}", self.budget, self.recovers, self.recovery_time())?;
        writeln!(f, "ordered links: {}, keys: {:?}", self.has_ordered_links, self.keys)?;

        writeln!(f, "  on init: {:?}", self.on_init)?;
        writeln!(f, "  on conversion: {:?}", self.on_conversion)?;
        writeln!(f, "  on defer: {:?}", self.on_defer)?;
        if self.node_type.gossips {
            writeln!(f, "  on change: {:?}, durable: {}", self.on_change, self.is_gossip_durable)?;
        }
        if self.node_type.ticks {
            let intervals: Vec<Grains> = (0..self.nodes).map(|node| self.interval_of(node)).collect();
            writeln!(f, "  every {intervals:?}: {:?}", self.on_tick)?;
        }
        for (id, handler) in self.handlers.iter().enumerate() {
            writeln!(f, "  handler {id}: {handler:?}")?;
        }

        for (client, calls) in self.clients.iter().enumerate() {
            for ClientCall { node, request, value } in calls {
                let value = value.map_or("the previous reply".to_owned(), |value| value.to_string());
                writeln!(f, "  c{client} → n{node}: {request:?} with {value}")?;
            }
        }
        Ok(())
    }
}

pub(crate) fn duration(grains: Grains) -> Duration {
    GRAIN * u32::try_from(grains).expect("traces are short")
}

/// Rounds to the nearest grain. All delays are whole grains, so no scheduler's noise comes near a boundary.
pub(crate) fn grains(time: Duration) -> Grains {
    let rounded = (time + GRAIN / 2).as_millis() / GRAIN.as_millis();
    Grains::try_from(rounded).expect("Unix times fit")
}
