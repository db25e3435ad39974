//! The latest messages of a run, each with the message whose handler has sent it.

use std::{borrow::Cow, iter, sync::Arc};

use crate::{
    Value,
    base::journal::{Cause, message_type, summary},
    harness::{
        network::{Address, InFlight, Network, Outgoing},
        reply::body_of,
        route::{Leg, Route},
    },
};

/// The number of messages that are remembered, so that a long run takes little memory.
const WINDOW: u64 = 1 << 20;
/// The number of types that are told apart. A node that sends more generates their names.
const MAX_KINDS: usize = 100;
/// The maximum number of hops in a cycle.
const MAX_CYCLE: usize = 256;

/// The number of hops from which on a chain is long.
pub(super) const LONG_CHAIN: u32 = 100;
/// The depth from which the hops of a chain are checked for a countdown, such as a time to live. All hops from this depth until
/// the chain is long have to count down, since a single hop may do so by chance.
const COUNTDOWN_FROM: u32 = 90;

#[derive(Default)]
pub(super) struct Chains {
    /// The latest messages, indexed by their id modulo `WINDOW`.
    hops: Vec<Hop>,
    kinds: Vec<Box<str>>,
    /// The id and the line of the last message that a node got.
    last_delivered: Option<(u64, Arc<str>)>,
    /// The number of clients' messages so far.
    pub(super) requests: u32,
}

/// A message as a part of its chain.
#[derive(Clone, Copy)]
pub(super) struct Hop {
    pub(super) id: u64,
    /// The id of the message whose handler has sent this one, or this message's own id if it begins a chain.
    parent: u64,
    pub(super) origin: Origin,
    /// The number of hops before it.
    pub(super) depth: u32,
    link: [u32; 2],
    /// The position of its type, if it is from a node and not for a client.
    pub(super) kind: Option<u8>,
    pub(super) is_delivered: bool,
    /// Whether its handler has waited for a timer.
    is_paced: bool,
    pub(super) counts_down: bool,
}

/// The beginning of a chain.
#[derive(Clone, Copy)]
pub(super) struct Origin {
    /// The id of the first message.
    pub(super) id: u64,
    /// The index of the invocation, if that message is the request of an operation.
    pub(super) operation: Option<u32>,
    /// The number of clients' messages by then.
    pub(super) requests: u32,
}

impl Chains {
    /// Records a message that is being sent, with its `type` if that has been read already.
    #[inline]
    pub(super) fn add(&mut self, message: &Outgoing, known_type: Option<&str>, network: &Network) -> Hop {
        let [src, dest] = message.link;
        let is_from_node = network.is_node(src);
        self.requests = self.requests.saturating_add(u32::from(network.is_client(src)));

        let operation = match message.trigger.map(|trigger| trigger.cause) {
            Some(Cause::Operation(index)) => u32::try_from(index).ok(),
            _ => None,
        };
        let mut hop = Hop {
            id: message.id,
            parent: message.id,
            origin: Origin { id: message.id, operation, requests: self.requests },
            depth: 0,
            link: message.link.map(|end| u32::try_from(end.0).unwrap_or(u32::MAX)),
            kind: if is_from_node && !network.is_client(dest) {
                self.kind_of(&message.line, known_type)
            } else {
                None
            },
            is_delivered: false,
            is_paced: false,
            counts_down: false,
        };

        if let Some(parent) = self.parent_for(message) {
            hop = Hop {
                parent: parent.id,
                origin: parent.origin,
                depth: parent.depth.saturating_add(1),
                ..hop
            };
            hop.counts_down = parent.counts_down || hop.depth == COUNTDOWN_FROM;

            if hop.counts_down && hop.depth < LONG_CHAIN {
                hop.counts_down = self.is_counted_down(&hop, &message.line);
            }
        }

        match self.hops.get_mut(slot(hop.id)) {
            Some(old) => *old = hop,
            None => self.hops.resize(slot(hop.id) + 1, hop),
        }
        hop
    }

    /// Records that a node gets a message.
    #[inline]
    pub(super) fn deliver(&mut self, message: &InFlight) {
        if let Some(hop) = self.get_mut(message.id) {
            hop.is_delivered = true;
        }
        self.last_delivered = Some((message.id, Arc::clone(&message.line)));
    }

    #[inline]
    pub(super) fn get(&self, id: u64) -> Option<&Hop> {
        self.hops.get(slot(id)).filter(|hop| hop.id == id)
    }

    pub(super) fn parent(&self, hop: &Hop) -> Option<&Hop> {
        self.get(hop.parent).filter(|_| hop.depth > 0)
    }

    /// Returns the hops that lead to this one since its sender last sent its type, oldest first.
    pub(super) fn cycle_before(&self, hop: &Hop) -> Option<Vec<&Hop>> {
        hop.kind?;
        let ancestors = || iter::successors(self.parent(hop), |hop| self.parent(hop)).take(MAX_CYCLE);
        let start =
            ancestors().position(|earlier| earlier.link[0] == hop.link[0] && earlier.kind == hop.kind)?;

        let mut cycle: Vec<&Hop> = ancestors().take(start + 1).collect();
        cycle.reverse();
        Some(cycle)
    }

    /// Like [`cycle_before`](Self::cycle_before), also for a call that a handler of the cycle makes, and for the reply to that.
    pub(super) fn cycle_near(&self, hop: &Hop) -> Option<Vec<&Hop>> {
        let mut ancestors = iter::successors(self.parent(hop), |hop| self.parent(hop)).take(2);
        self.cycle_before(hop).or_else(|| ancestors.find_map(|hop| self.cycle_before(hop)))
    }

    /// Returns the route of a cycle. `line` is a message of its chain, and may tell what its type wraps.
    pub(super) fn route(&self, cycle: &[&Hop], line: &str, network: &Network) -> Route {
        let [name, ..] = summary(line);
        let own_type = message_type(line);

        let named = cycle.iter().filter_map(|hop| {
            let [kind, src, dest] = self.leg(hop, network)?;
            Some([if kind == own_type { &name } else { kind }, src, dest])
        });
        Route::along(&named.collect::<Vec<_>>())
    }

    /// Whether a message that was just sent has a field that is lower by one than in its parent, as a time to live is.
    #[cold]
    pub(super) fn is_counted_down(&self, hop: &Hop, line: &str) -> bool {
        let Some((_, earlier)) = self.last_delivered.as_ref().filter(|(id, _)| *id == hop.parent) else {
            return false;
        };
        body_of(earlier).zip(body_of(line)).is_some_and(|(earlier, later)| has_lower_field(&earlier, &later))
    }

    #[inline]
    fn get_mut(&mut self, id: u64) -> Option<&mut Hop> {
        self.hops.get_mut(slot(id)).filter(|hop| hop.id == id)
    }

    /// Returns the message whose chain this one continues.
    #[inline]
    fn parent_for(&mut self, message: &Outgoing) -> Option<Hop> {
        let trigger = message.trigger?;

        match trigger.cause {
            Cause::Message(cause) => {
                self.get(trigger.handled.unwrap_or(cause)).filter(|hop| !hop.is_paced).copied()
            }
            Cause::Timer => {
                self.get_mut(trigger.handled?)?.is_paced = true;
                None
            }
            Cause::Operation(_) => None,
        }
    }

    #[inline]
    fn kind_of(&mut self, line: &str, known_type: Option<&str>) -> Option<u8> {
        let name = known_type.map_or_else(|| message_type(line), Cow::Borrowed);

        let position = match self.kinds.iter().position(|known| **known == *name) {
            Some(position) => position,
            None if self.kinds.len() == MAX_KINDS => return None,
            None => {
                self.kinds.push(name.into());
                self.kinds.len() - 1
            }
        };
        u8::try_from(position).ok()
    }

    fn leg<'c>(&'c self, hop: &Hop, network: &'c Network) -> Option<Leg<'c>> {
        let kind = &*self.kinds[usize::from(hop.kind?)];
        let [src, dest] = hop.link.map(|end| &**network.name(Address(end as usize)));
        Some([kind, src, dest])
    }
}

#[inline]
fn slot(id: u64) -> usize {
    usize::try_from(id % WINDOW).expect("the window is small")
}

fn has_lower_field(earlier: &Value, later: &Value) -> bool {
    match (earlier, later) {
        (Value::Object(earlier), Value::Object(later)) => earlier
            .iter()
            .filter(|(name, _)| *name != "msg_id")
            .any(|(name, earlier)| later.get(name).is_some_and(|later| has_lower_field(earlier, later))),
        _ => earlier
            .as_i64()
            .zip(later.as_i64())
            .is_some_and(|(earlier, later)| earlier > 0 && later == earlier - 1),
    }
}
