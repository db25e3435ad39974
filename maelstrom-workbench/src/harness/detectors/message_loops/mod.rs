//! Detects message loops, in which messages are passed on for ever, and reports their types and their route.
//!
//! A *chain* is a sequence of messages, each sent by the handler of the one before. A client's request or a
//! timer begins a new chain. A reply continues the handler that awaits it, so a loop of calls is not a chain,
//! however long it is. A chain *loops* if a node sends a type that it has sent before in that chain.
//!
//! Correct nodes have such chains too, when they pass a token around. So the rule is that **the number of
//! looping chains must not keep growing**. It grows in two ways:
//!
//! - A chain *multiplies*: most of its messages are passed on, and on average more than once.
//! - Chains *pile up*: operations or timers keep beginning new ones, while the old ones go on.
//!
//! No finite run proves that a chain would never end. So growth only gives a warning, until it gets costly:
//! when too many messages are in flight, or when the run would exceed its limit of messages anyway. An
//! operation may begin a long job, but timers have no reason to begin ever more of them, so their chains end
//! a run much sooner. Payloads matter only to rule out a loop: a chain whose messages count a field down is
//! going to end.
//!
//! Processes in real time don't tell why they send a message. For them, `message_volume.rs` counts the messages per operation.

mod chains;

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use self::chains::{Chains, Hop, LONG_CHAIN};
use crate::{
    base::history::Kind,
    harness::{
        checker::format,
        network::{InFlight, Network, Outgoing},
        record::Run,
        route::Route,
    },
};

/// The run's message limit, divided by this, is the number of messages in flight that the run can afford: 400,000 by default.
const MESSAGES_PER_IN_FLIGHT: u64 = 25;
/// The run's message limit, divided by this, is the number of messages that it may send before its message
/// rate is judged: a million by default.
const MESSAGES_PER_SAMPLED: u64 = 10;
/// The run's message limit, divided by this, is the number of messages after which the chains that timers
/// start may not pile up: 200,000 by default.
const MESSAGES_PER_SAMPLED_OF_TIMERS: u64 = 50;
/// The number of messages between two counts of the chains.
const COUNT_INTERVAL: u64 = 20_000;
/// The number of endless chains that circulating tokens can explain. The limit is two for each node if that is more.
const MAX_TOKENS: usize = 8;
/// An exchange between two nodes can go on for as long as clients bring it work, with up to this many hops for each request.
const HOPS_PER_REQUEST: u32 = 4;

const ADVICE: &str =
    "pass on only what is new to a node, and check that two nodes can't forward a request to each other";

/// The options of a run that decide which growth is suspicious.
pub(crate) struct LoopOptions {
    pub(crate) nodes: usize,
    /// The run's limit of messages. `None` if the test has lowered it, and so expects to end there.
    pub(crate) max_messages: Option<u64>,
    pub(crate) time_limit: Duration,
    pub(crate) has_scenario: bool,
    /// Whether it has a scenario or a setup.
    pub(crate) has_scripts: bool,
}

pub(crate) struct LoopDetector {
    options: LoopOptions,
    chains: Chains,
    /// The ids of the messages from which on each kind of growth is checked again.
    next_multiplying_check: u64,
    next_count: u64,
}

/// The looping chains that have a message in flight, oldest first. Chains with the same origin count as one.
struct Survivors<'w> {
    /// The deepest message of each chain, with its line.
    heads: Vec<(&'w Hop, &'w str)>,
    network: &'w Network,
    chains: &'w Chains,
}

impl LoopDetector {
    pub(crate) fn new(options: LoopOptions) -> Self {
        Self { options, chains: Chains::default(), next_multiplying_check: 0, next_count: 0 }
    }

    /// Records a message that was just sent. Returns the reason to end the run, if there is one.
    ///
    /// `elapsed` returns the time since the main phase began, while that phase lasts.
    #[inline]
    pub(crate) fn watch(
        &mut self,
        message: &Outgoing,
        known_type: Option<&str>,
        network: &Network,
        elapsed: impl FnOnce() -> Option<Duration>,
    ) -> Option<String> {
        let hop = self.chains.add(message, known_type, network);
        let limit = self.options.max_messages?;

        if network.in_flight as u64 >= limit / MESSAGES_PER_IN_FLIGHT && hop.id >= self.next_multiplying_check
        {
            return self.check_multiplying(&hop, &message.line, network);
        }

        // A scenario may start any number of tokens, at any time.
        if hop.id >= self.next_count.max(limit / MESSAGES_PER_SAMPLED_OF_TIMERS) && !self.options.has_scenario
        {
            return self.check_piling_up(network, limit, elapsed());
        }
        None
    }

    /// Records that a node gets a message.
    #[inline]
    pub(crate) fn deliver(&mut self, message: &InFlight) {
        self.chains.deliver(message);
    }

    /// Returns the route of a message in flight that is part of a loop, to explain why a run has reached a
    /// limit.
    pub(crate) fn route_in_flight(&self, network: &Network) -> Option<Route> {
        let in_flight = network.messages_in_flight();
        let mut hops = in_flight.filter_map(|message| Some((self.chains.get(message.id)?, &*message.line)));

        hops.find_map(|(hop, line)| Some(self.chains.route(&self.chains.cycle_before(hop)?, line, network)))
    }

    /// Returns a warning if a finished run has message loops that would not have stopped.
    pub(crate) fn warning(&self, run: &Run, network: &Network) -> Option<String> {
        let mut survivors = Survivors::of(&self.chains, network);
        if survivors.heads.is_empty() {
            return None;
        }

        let nodes = self.options.nodes;
        if survivors.are_piling_up(nodes) {
            return survivors.describe();
        }

        // Clients can keep a few exchanges busy, but not more and more of them.
        if !survivors.outnumber_tokens(nodes) {
            survivors.heads.retain(|(hop, _)| loops_by_itself(&self.chains, hop));
        }
        if self.options.has_scripts || !survivors.follow_operations(nodes) {
            // Even one chain is no token if its client has waited in vain.
            let failed = failed_operations(run);
            survivors.heads.retain(|(hop, _)| {
                hop.origin.operation.is_some_and(|index| failed.contains(&(index as usize)))
            });
        }
        survivors.describe()
    }

    #[cold]
    fn check_multiplying(&mut self, hop: &Hop, line: &str, network: &Network) -> Option<String> {
        let cycle = self.chains.cycle_before(hop)?;
        let in_flight = network.in_flight as u64;

        if self.chains.is_counted_down(hop, line) {
            self.next_multiplying_check = hop.id + in_flight / 100;
            return None;
        }
        self.next_multiplying_check = hop.id + in_flight / 8;

        let is_of_cycle = |other: &&Hop| cycle.iter().any(|hop| hop.kind == other.kind);
        let recent = hop.id.saturating_sub(2 * in_flight)..=hop.id;
        let (mut waiting, mut delivered, mut children) = (0_u64, 0_u64, 0_u64);
        let mut parents = Vec::new();

        for other in recent.clone().filter_map(|id| self.chains.get(id)).filter(is_of_cycle) {
            delivered += u64::from(other.is_delivered);
            waiting += u64::from(!other.is_delivered);

            if let Some(parent) =
                self.chains.parent(other).filter(is_of_cycle).filter(|it| recent.contains(&it.id))
            {
                children += 1;
                parents.push(parent.id);
            }
        }
        parents.sort_unstable();
        parents.dedup();

        // Gossip that skips what it knows, and rounds that wait for all answers, pass on few of their messages.
        let are_most_passed_on = parents.len() as u64 * 3 >= delivered * 2;
        let multiplies = waiting * 3 >= in_flight && are_most_passed_on && children * 10 > delivered * 11;

        multiplies.then(|| {
            let route = self.chains.route(&cycle, line, network);
            format!("messages never stop: {route} multiplies ({ADVICE})")
        })
    }

    #[cold]
    fn check_piling_up(
        &mut self,
        network: &Network,
        limit: u64,
        elapsed: Option<Duration>,
    ) -> Option<String> {
        self.next_count = network.next_id + COUNT_INTERVAL.max(network.in_flight as u64);

        // Chains that pile up only get faster, so a run that uses its messages sooner than its time can't finish.
        let delivered = network.next_id.saturating_sub(network.in_flight as u64);
        let is_affordable = network.next_id < limit / MESSAGES_PER_SAMPLED
            || elapsed.is_none_or(|elapsed| {
                u128::from(delivered).saturating_mul(self.options.time_limit.as_nanos())
                    < u128::from(limit).saturating_mul(elapsed.as_nanos())
            });

        let mut survivors = Survivors::of(&self.chains, network);
        if is_affordable {
            survivors.heads.retain(|(hop, _)| hop.origin.operation.is_none());
        }
        if survivors.are_piling_up(self.options.nodes) { survivors.describe() } else { None }
    }
}

impl<'w> Survivors<'w> {
    fn of(chains: &'w Chains, network: &'w Network) -> Self {
        let mut heads: BTreeMap<u64, (&Hop, &str)> = BTreeMap::new();

        for message in network.messages_in_flight() {
            let Some(hop) = chains.get(message.id).filter(|hop| hop.depth >= LONG_CHAIN && !hop.counts_down)
            else {
                continue;
            };
            let is_deepest = heads.get(&hop.origin.id).is_none_or(|(other, _)| other.depth < hop.depth);

            if is_deepest && chains.cycle_near(hop).is_some() {
                heads.insert(hop.origin.id, (hop, &*message.line));
            }
        }
        Self { heads: heads.into_values().collect(), network, chains }
    }

    /// Whether there are more looping chains than circulating tokens could explain, and new chains have kept starting.
    fn are_piling_up(&self, nodes: usize) -> bool {
        let Some(age) = self.age_if_lasting() else { return false };
        let young = self.heads.iter().filter(|(hop, _)| self.age(hop) * 4 < age * 3).count();

        self.outnumber_tokens(nodes) && young * 4 >= self.heads.len()
    }

    fn outnumber_tokens(&self, nodes: usize) -> bool {
        self.heads.len() > MAX_TOKENS.max(2 * nodes)
    }

    /// Whether client operations regularly start looping chains, rather than only the first operation at each node.
    fn follow_operations(&self, nodes: usize) -> bool {
        let count = self.heads.iter().filter(|(hop, _)| hop.origin.operation.is_some()).count();
        let is_usual = count > nodes || count * 20 >= self.chains.requests as usize;

        count >= 2 && is_usual && self.age_if_lasting().is_some()
    }

    /// Returns the age of the oldest chain, in messages, if it has lasted for half of the run. Otherwise earlier chains may have
    /// ended, and the current ones may end too.
    fn age_if_lasting(&self) -> Option<u64> {
        let (oldest, _) = self.heads.first()?;
        Some(self.age(oldest)).filter(|age| age * 2 >= self.network.next_id)
    }

    /// Returns the number of messages that the run has had since a chain began.
    fn age(&self, hop: &Hop) -> u64 {
        self.network.next_id - hop.origin.id
    }

    fn describe(&self) -> Option<String> {
        let (hop, line) = self.heads.iter().max_by_key(|(hop, _)| hop.depth)?;
        let route = self.chains.route(&self.chains.cycle_near(hop)?, line, self.network);

        let others = match self.heads.len() - 1 {
            0 => String::new(),
            others => format!(", like {}", format::count(others, "other message")),
        };
        Some(format!(
            "messages never stop: {route} is still looping after {} hops{others} ({ADVICE})",
            hop.depth
        ))
    }
}

/// Whether a chain loops by itself, rather than only because clients keep it busy, as they do with a leader and its follower.
fn loops_by_itself(chains: &Chains, hop: &Hop) -> bool {
    let requests = chains.requests - hop.origin.requests;
    chains.cycle_near(hop).is_some_and(|cycle| cycle.len() > 2 || hop.depth / HOPS_PER_REQUEST >= requests)
}

/// Returns the indices of the invocations that have ended without success.
fn failed_operations(run: &Run) -> BTreeSet<usize> {
    let invocations = run.history.outline().invocations();
    let failed = invocations.filter(|(_, completion)| completion.is_some_and(|end| end.kind != Kind::Ok));

    failed.map(|(invocation, _)| invocation.index).collect()
}
