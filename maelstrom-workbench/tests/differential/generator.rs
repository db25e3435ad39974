//! Draws protocols from a table of idioms.
//!
//! Each protocol uses only a few themes, as in swarm testing: it stays small, and its handlers interact.

use maelstrom_workbench::random::Stream;

use crate::differential::{
    atomic,
    coverage::Feature,
    nodes::SUBJECTS,
    protocol::{
        Budget, ClientCall, Clock, Grains, Handler, HandlerId, Instruction, Instruction::*, KEYS,
        KeyOperation, Keys, NodeType, Peer, Place, Protocol, Request, StampPlace, Store, VALUES, Visibility,
    },
};

const HANDLERS: usize = 3;

// No two kinds of timers have the same duration. Protocols in which sums of them tie are replaced.
const TIMER_DELAYS: [Grains; 5] = [0, 3, 3, 3, 13];
const DURABLE_DELAYS: [Grains; 3] = [3, 3, 17];
const SLEEPS: [Grains; 4] = [0, 7, 7, 7];
const SHORT_INTERVAL: Grains = 4;
const LONG_INTERVAL: Grains = 23;

/// Ages and lifetimes that one timer exceeds, or only several, or only a recovery.
const AGES: [Grains; 5] = [2, 2, 5, 10, 50];

/// The idioms, with what they need.
const IDIOMS: [Idiom; 24] = [
    Idiom { theme: None, waits: false, triggers: false, draw: update },
    Idiom { theme: None, waits: false, triggers: false, draw: read },
    Idiom { theme: None, waits: false, triggers: false, draw: guard },
    Idiom { theme: Some(Theme::Messages), waits: false, triggers: true, draw: send },
    Idiom { theme: Some(Theme::Gossip), waits: false, triggers: false, draw: use_gossip },
    Idiom { theme: Some(Theme::Gossip), waits: true, triggers: false, draw: await_gossip },
    Idiom { theme: Some(Theme::Timers), waits: false, triggers: true, draw: set_timer },
    Idiom { theme: Some(Theme::Callbacks), waits: false, triggers: true, draw: call_back },
    Idiom { theme: Some(Theme::Failures), waits: false, triggers: false, draw: fail },
    Idiom { theme: Some(Theme::DurableTimers), waits: false, triggers: true, draw: use_durable_timer },
    Idiom { theme: Some(Theme::Waits), waits: true, triggers: false, draw: wait },
    Idiom { theme: Some(Theme::Deferral), waits: false, triggers: false, draw: release },
    Idiom { theme: Some(Theme::Clocks), waits: false, triggers: false, draw: keep_time },
    Idiom { theme: Some(Theme::Clocks), waits: false, triggers: false, draw: check_kept_time },
    Idiom { theme: Some(Theme::Clocks), waits: false, triggers: false, draw: check_received_time },
    Idiom { theme: Some(Theme::Calls), waits: true, triggers: true, draw: call },
    Idiom { theme: Some(Theme::Sleeps), waits: true, triggers: false, draw: sleep },
    Idiom { theme: Some(Theme::Tasks), waits: false, triggers: true, draw: spawn },
    Idiom { theme: Some(Theme::Tasks), waits: true, triggers: false, draw: join },
    Idiom { theme: Some(Theme::Tasks), waits: false, triggers: false, draw: cancel },
    Idiom { theme: Some(Theme::LinKv), waits: true, triggers: false, draw: use_lin_kv },
    Idiom { theme: Some(Theme::SeqKv), waits: true, triggers: false, draw: use_seq_kv },
    Idiom { theme: Some(Theme::SeqKv), waits: true, triggers: false, draw: use_seq_kv },
    Idiom { theme: Some(Theme::LinTso), waits: true, triggers: false, draw: use_lin_tso },
];

/// A few instructions that belong together.
struct Idiom {
    /// `None` if every protocol may use it.
    theme: Option<Theme>,
    /// Whether it has an `.await`.
    waits: bool,
    /// Whether it triggers another handler.
    triggers: bool,
    draw: fn(&mut Generator<'_>) -> Handler,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Theme {
    Storage,
    Timers,
    Callbacks,
    Failures,
    DurableTimers,
    Waits,
    Deferral,
    Clocks,
    Messages,
    /// With `Messages`, most of which it makes reliable.
    Reliability,
    Gossip,
    Keys,
    Calls,
    Sleeps,
    Tasks,
    LinKv,
    SeqKv,
    LinTso,
}

/// What all attempts for one seed have in common. Otherwise replacing large protocols would favour cheap themes.
pub(crate) struct Outline {
    node_type: NodeType,
    nodes: usize,
    themes: Vec<Theme>,
    recovers: bool,
    has_ordered_links: bool,
    /// A feature that would otherwise be rare. Protocols without it are replaced.
    pub(crate) goal: Option<Feature>,
}

struct Generator<'g> {
    outline: &'g Outline,
    random: &'g mut Stream,
    /// The first handler that the one being drawn may trigger.
    first_target: HandlerId,
}

impl Outline {
    pub(crate) fn draw(random: &mut Stream) -> Self {
        let node_type = draw_node_type(random, |node_type| !node_type.gossips);
        let nodes = [1, 1, 2, 2, 2, 3][random.index(6)];

        let mut themes = vec![Theme::Timers, Theme::Deferral, Theme::Callbacks];
        if node_type.is_async {
            themes.extend([Theme::Sleeps, Theme::LinKv, Theme::SeqKv, Theme::LinTso]);
        }
        random.shuffle(&mut themes);
        themes.truncate(1 + random.index(2));

        themes.extend(node_type.has_tasks.then_some(Theme::Tasks));

        // These two only add to what the others do.
        for theme in [Theme::Storage, Theme::Clocks] {
            if random.below(5) < 2 || theme == Theme::Storage && node_type.is_durable {
                themes.push(theme);
            }
        }

        // Stale answers need nodes that share the store, and have steps to spare for it.
        let shares_store = themes.contains(&Theme::SeqKv);
        let nodes = if shares_store { nodes.max(2) } else { nodes };

        if nodes > 1 && !shares_store {
            let has_calls = node_type.is_async && random.coin();
            themes.push(if has_calls { Theme::Calls } else { Theme::Messages });
        }

        let has_ordered_links = nodes > 1 && random.below(3) == 0;
        let has_timers = node_type.ticks || themes.contains(&Theme::Timers);
        let goal = if has_ordered_links {
            Some(Feature::QueuedMessage)
        } else if shares_store {
            Some(Feature::StaleAnswer)
        } else if node_type.visibility == Visibility::Locked {
            Some(Feature::ContendedLock)
        } else if node_type.has_tasks {
            Some(Feature::AwaitedTask)
        } else if has_timers && themes.contains(&Theme::Clocks) && random.coin() {
            Some(Feature::UnixTimeAcrossKill)
        } else {
            None
        };

        Self {
            node_type,
            nodes,
            themes,
            recovers: random.below(5) == 0,
            has_ordered_links,
            goal: goal.filter(|_| has_ordered_links || random.coin()),
        }
    }

    /// Draws two nodes that send reliable messages. They have no other timers, since the witness would not see a tie with
    /// those of the runtime.
    pub(crate) fn draw_reliable(random: &mut Stream) -> Self {
        let mut themes = vec![Theme::Messages, Theme::Reliability];
        themes.extend(random.coin().then_some(Theme::Storage));

        Self {
            node_type: draw_node_type(random, |node_type| {
                !node_type.ticks && !node_type.gossips && !node_type.has_tasks
            }),
            nodes: 2,
            themes,
            recovers: random.below(3) == 0,
            has_ordered_links: random.below(4) == 0,
            goal: Some(Feature::ReliableMessage),
        }
    }

    /// Draws two nodes with a set that gossips. They too have no other timers.
    pub(crate) fn draw_gossiping(random: &mut Stream) -> Self {
        let mut themes = vec![Theme::Gossip];
        themes.extend(random.coin().then_some(Theme::Storage));

        Self {
            node_type: draw_node_type(random, |node_type| node_type.gossips),
            nodes: 2,
            themes,
            recovers: random.below(3) == 0,
            has_ordered_links: random.below(4) == 0,
            goal: Some(Feature::Gossip),
        }
    }

    /// Draws nodes that get the same idempotency key more than once. They read no clock, whose noise would tell requests apart.
    pub(crate) fn draw_keyed(random: &mut Stream) -> Self {
        let goals = [
            Feature::StoredReply,
            Feature::WaitingRetry,
            Feature::CutShortAttempt,
            Feature::RepeatedKeyOfNode,
        ];
        let goal = goals[random.index(goals.len())];
        let has_calls = matches!(goal, Feature::RepeatedKeyOfNode);

        let node_type = if has_calls {
            draw_node_type(random, |node_type| node_type.is_async && !node_type.gossips)
        } else {
            draw_node_type(random, |node_type| !node_type.gossips)
        };

        let mut themes = vec![Theme::Keys, if node_type.is_async { Theme::Sleeps } else { Theme::Deferral }];
        themes.extend(has_calls.then_some(Theme::Calls));
        themes.extend(random.coin().then_some(Theme::Storage));

        Self {
            node_type,
            nodes: 1 + usize::from(has_calls),
            themes,
            recovers: random.below(5) == 0,
            has_ordered_links: false,
            goal: Some(goal),
        }
    }

    /// Draws atomic nodes, with the theme of their goal and up to two more.
    pub(crate) fn draw_atomic(random: &mut Stream) -> Self {
        let goals = [
            (Feature::UndoneHandler, Theme::Failures),
            (Feature::DurableTimer, Theme::DurableTimers),
            (Feature::LoadedTimer, Theme::DurableTimers),
            (Feature::Conversion, Theme::Storage),
            (Feature::WokenWaiter, Theme::Waits),
            (Feature::WokenWatcher, Theme::Waits),
        ];
        let (goal, theme) = goals[random.index(goals.len())];

        let mut themes = vec![
            Theme::Failures,
            Theme::DurableTimers,
            Theme::Waits,
            Theme::Callbacks,
            Theme::Messages,
            Theme::Keys,
        ];
        random.shuffle(&mut themes);
        themes.truncate(random.index(3));
        themes.extend([theme, Theme::Storage]);

        Self {
            node_type: atomic::SUBJECT.node_type,
            nodes: 1 + usize::from(themes.contains(&Theme::Messages)),
            themes,
            recovers: random.below(3) == 0,
            has_ordered_links: false,
            goal: Some(goal),
        }
    }

    pub(crate) fn protocol(&self, random: &mut Stream) -> Protocol {
        Generator { outline: self, random, first_target: 0 }.protocol()
    }
}

impl Generator<'_> {
    fn protocol(mut self) -> Protocol {
        let Outline { node_type, nodes, recovers, has_ordered_links, .. } = *self.outline;
        let last = HANDLERS - 1;

        let handlers = self.handlers();
        let on_tick = if node_type.ticks { self.handler(last, node_type.is_async) } else { Vec::new() };
        let on_defer = if self.has(Theme::Deferral) { self.handler(last, false) } else { Vec::new() };

        let on_change = if node_type.gossips { update(&mut self) } else { Vec::new() };

        let mut protocol = Protocol {
            node_type,
            nodes,
            clock: self.pick(&[Clock::Monotonic, Clock::Unix, Clock::Unix]),
            on_init: self.init_handler(),
            interval: if recovers { LONG_INTERVAL } else { self.pick(&[SHORT_INTERVAL, LONG_INTERVAL]) },
            on_conversion: Vec::new(),
            on_tick,
            on_defer,
            on_change,
            is_gossip_durable: self.has(Theme::Storage),
            handlers,
            clients: (0..self.pick(&[1, 2, 2])).map(|client| self.client(client == 0)).collect(),
            budget: self.budget(),
            recovers,
            own_recovery_time: None,
            has_ordered_links,
            keys: self.has(Theme::Keys).then(|| self.pick(&[Keys::Made, Keys::Given])),
        };
        self.aim_at_goal(&mut protocol);

        protocol.own_recovery_time = self.pick(&[None, Some(30), Some(130)]);
        protocol
    }

    /// Makes the goal likely.
    fn aim_at_goal(&mut self, protocol: &mut Protocol) {
        match self.outline.goal {
            Some(Feature::StaleAnswer) => {
                let write =
                    KeyValue(Store::Sequential, self.pick(&[KeyOperation::Write, KeyOperation::Cas]), 0);
                protocol.handlers[0] = self.across(write);
                protocol.budget.kills = 0;
            }
            Some(Feature::ContendedLock) => {
                protocol.clients = vec![self.client(true), self.client(true)];
                protocol.clients[1][0].node = protocol.clients[0][0].node;
                protocol.budget.kills = 0;
            }
            Some(Feature::UnixTimeAcrossKill) => {
                protocol.clock = Clock::Unix;
                protocol.budget = Budget { timers: self.pick(&[1, 2]), kills: 1, ..Budget::default() };
            }
            Some(Feature::AwaitedTask) => {
                // The result waits in the node until a later request takes it.
                protocol.handlers[0].push(Spawn(HANDLERS - 1));
                protocol.handlers[1].splice(..0, join(self));
            }
            Some(goal @ (Feature::StoredReply | Feature::WaitingRetry | Feature::CutShortAttempt)) => {
                protocol.clients = vec![self.client(true), self.client(true)];
                protocol.clients[1][0] = protocol.clients[0][0];

                if matches!(goal, Feature::CutShortAttempt) {
                    protocol.budget.kills = 1;
                }
            }
            Some(Feature::RepeatedKeyOfNode) => protocol.budget.duplicates = 1,
            Some(Feature::LoadedTimer) => protocol.budget.kills = 1,
            Some(Feature::Conversion) => {
                protocol.budget.upgrades = 1;
                protocol.on_conversion = self.handler(HANDLERS - 1, false);
            }
            Some(Feature::Gossip) => {
                protocol.handlers[0].insert(0, Spread);

                // A field can only be read before its node has started.
                protocol.on_init.retain(|instruction| !matches!(instruction, Spread | InspectSpread));
            }
            _ => {}
        }
    }

    fn handlers(&mut self) -> Vec<Handler> {
        let may_wait = self.outline.node_type.is_async && !self.has(Theme::Reliability);

        // The events of an atomic node are synchronous, and may run any handler but the first.
        let waiting = if self.outline.node_type.is_atomic { 1 } else { HANDLERS };
        let mut handlers: Vec<Handler> =
            (0..HANDLERS).map(|id| self.handler(id + 1, may_wait && id < waiting)).collect();

        // Make the first handler send a message. Without this, most protocols that are small enough would
        // have nodes that never communicate.
        let talks = |instruction: &Instruction| {
            matches!(instruction, Send(..) | SendReliably(_) | SendDetached(..) | Broadcast(_) | Call(..))
        };
        if !handlers[0].iter().any(talks) {
            self.first_target = 1;
            if self.has(Theme::Calls) {
                handlers[0] = call(self);
            } else if self.has(Theme::Messages) {
                handlers[0].extend(send(self));
            }
        }
        handlers
    }

    fn handler(&mut self, first_target: HandlerId, may_wait: bool) -> Handler {
        self.first_target = first_target;

        let is_allowed = |idiom: &&Idiom| {
            idiom.theme.is_none_or(|theme| self.has(theme))
                && (may_wait || !idiom.waits)
                && (first_target < HANDLERS || !idiom.triggers)
        };
        let mut idioms: Vec<&Idiom> = IDIOMS.iter().filter(is_allowed).collect();

        // List the idioms that have a theme twice, so that they are drawn more often.
        let themed: Vec<&Idiom> = idioms.iter().copied().filter(|idiom| idiom.theme.is_some()).collect();
        idioms.extend(themed);

        let mut handler = Vec::new();
        if may_wait && self.outline.node_type.visibility == Visibility::Locked && self.random.below(4) > 0 {
            handler.push(Lock);
        }
        for _ in 0..self.pick(&[1, 2, 2, 3]) {
            let idiom = self.pick(&idioms);
            handler.extend((idiom.draw)(self));
        }
        handler
    }

    fn init_handler(&mut self) -> Handler {
        let mut handler = Vec::new();

        if self.has(Theme::Storage) && self.random.coin() {
            handler.extend([Load(Place::Storage), Store(self.pick(&[Place::Field, Place::Hidden]))]);
        }
        if self.random.below(4) == 0 {
            handler.extend(self.handler(HANDLERS - 1, false));
        }
        handler
    }

    /// The first handler is the one that is sure to talk to other nodes.
    fn client(&mut self, begins_with_first_handler: bool) -> Vec<ClientCall> {
        let call = |index| {
            let handler = if index == 0 && begins_with_first_handler { 0 } else { self.pick(&[0, 1, 1, 2]) };
            ClientCall {
                node: self.random.index(self.outline.nodes),
                request: self.request(handler),
                value: (index == 0 || self.random.coin()).then(|| self.value()),
            }
        };
        let mut calls: Vec<ClientCall> = (0..3).map(call).collect();

        calls.truncate(self.pick(&[1, 1, 2, 2, 3]));
        calls
    }

    fn budget(&mut self) -> Budget {
        let mut budget = Budget::default();

        let with_timers = [Theme::Timers, Theme::Sleeps, Theme::DurableTimers, Theme::Waits];
        let sets_timers =
            self.outline.node_type.ticks || with_timers.into_iter().any(|theme| self.has(theme));
        budget.timers = if sets_timers { self.pick(&[0, 1, 1, 2, 2, 3]) } else { self.pick(&[0, 1]) };

        let kills: &[u8] = if self.has(Theme::Storage) { &[0, 0, 1, 1, 2] } else { &[0, 0, 0, 1] };
        budget.kills = self.pick(kills);

        if self.has(Theme::Messages) || self.has(Theme::Calls) || self.has(Theme::Gossip) {
            budget.losses = self.pick(&[0, 0, 1]);
            budget.duplicates = self.pick(&[0, 0, 1, 1, 2]);
        }
        budget
    }

    /// Surrounds an `.await` with instructions that keep a local alive across it.
    fn across(&mut self, wait: Instruction) -> Handler {
        match self.random.below(4) {
            0 | 1 if self.has(Theme::Clocks) => {
                vec![ReadClock(0), wait, HasElapsed(self.pick(&AGES)), Store(self.place())]
            }
            0 => vec![wait, Store(self.place())],
            _ => vec![Load(self.place()), wait, Store(self.place())],
        }
    }

    fn use_store(&mut self, store: Store) -> Handler {
        let operation =
            self.pick(&[KeyOperation::Read, KeyOperation::Read, KeyOperation::Write, KeyOperation::Cas]);
        let key = self.pick(&[0, 0, 0, KEYS - 1]);
        self.across(KeyValue(store, operation, key))
    }

    /// Sometimes reads the clock first, so that a message or a timer carries a timestamp.
    fn stamped(&mut self, instruction: Instruction) -> Handler {
        let is_stamped = self.has(Theme::Clocks) && self.random.coin();
        if is_stamped { vec![ReadClock(0), instruction] } else { vec![instruction] }
    }

    fn request(&mut self, handler: HandlerId) -> Request {
        let is_deferred = self.has(Theme::Deferral) && self.random.below(3) == 0;
        if is_deferred {
            return Request::Defer;
        }

        // A protocol would do little if its first handler were refused.
        if handler == 0 {
            return Request::Run(handler);
        }

        match self.random.below(5) {
            0 => Request::Confide(handler),
            1 => Request::Misspelt(handler),
            _ => Request::Run(handler),
        }
    }

    fn place(&mut self) -> Place {
        let is_stored = self.has(Theme::Storage) && self.random.coin();
        if is_stored { Place::Storage } else { self.pick(&[Place::Field, Place::Hidden]) }
    }

    fn stamp_place(&mut self) -> StampPlace {
        let is_stored = self.has(Theme::Storage) && self.random.below(4) > 0;
        if is_stored { StampPlace::Storage } else { StampPlace::Field }
    }

    fn target(&mut self) -> HandlerId {
        self.first_target + self.random.index(HANDLERS - self.first_target)
    }

    fn peer(&mut self) -> Peer {
        self.pick(&[Peer::Next, Peer::Previous])
    }

    fn value(&mut self) -> u8 {
        u8::try_from(self.random.below(VALUES.into())).expect("it is below `VALUES`")
    }

    fn has(&self, theme: Theme) -> bool {
        self.outline.themes.contains(&theme)
    }

    fn pick<T: Copy>(&mut self, options: &[T]) -> T {
        options[self.random.index(options.len())]
    }
}

fn draw_node_type(random: &mut Stream, is_suitable: fn(&NodeType) -> bool) -> NodeType {
    let node_types = SUBJECTS.iter().map(|subject| subject.node_type());
    let node_types: Vec<NodeType> =
        node_types.filter(|node_type| !node_type.is_atomic).filter(is_suitable).collect();

    node_types[random.index(node_types.len())]
}

fn update(generator: &mut Generator<'_>) -> Handler {
    let place = generator.place();
    match generator.random.below(4) {
        0 => vec![Store(place)],
        1 => vec![Set(generator.value()), Store(place)],
        2 => vec![Add(generator.place()), Store(place)],
        _ => vec![Increment(place)],
    }
}

fn read(generator: &mut Generator<'_>) -> Handler {
    vec![Load(generator.place())]
}

/// Counts, and goes on only at some counts. A timer that does so may change nothing visible for a while.
fn guard(generator: &mut Generator<'_>) -> Handler {
    let place = generator.place();
    vec![Increment(place), Load(place), ReturnIf(generator.value())]
}

fn send(generator: &mut Generator<'_>) -> Handler {
    let target = generator.target();
    if generator.has(Theme::Reliability) && generator.random.below(4) > 0 {
        return generator.stamped(SendReliably(target));
    }

    let instruction = match generator.random.below(4) {
        0 => Broadcast(target),
        // The witness would not see a tie between its time-out and a timer that resends.
        1 if !generator.has(Theme::Reliability) => SendDetached(generator.peer(), target),
        _ => Send(generator.peer(), target),
    };
    generator.stamped(instruction)
}

fn use_gossip(generator: &mut Generator<'_>) -> Handler {
    vec![generator.pick(&[Spread, CountSpread, InspectSpread])]
}

fn await_gossip(generator: &mut Generator<'_>) -> Handler {
    generator.across(AwaitSpread)
}

fn set_timer(generator: &mut Generator<'_>) -> Handler {
    let instruction = After(generator.pick(&TIMER_DELAYS), generator.target());
    generator.stamped(instruction)
}

fn call_back(generator: &mut Generator<'_>) -> Handler {
    vec![Callback(generator.target())]
}

fn fail(generator: &mut Generator<'_>) -> Handler {
    vec![Increment(Place::Storage), Add(generator.place()), FailUnless(generator.value())]
}

fn use_durable_timer(generator: &mut Generator<'_>) -> Handler {
    let target = generator.target();
    let setting = AfterDurably(generator.pick(&DURABLE_DELAYS), target);
    vec![generator.pick(&[setting, setting, setting, CancelDurably(target)])]
}

fn wait(generator: &mut Generator<'_>) -> Handler {
    let place = generator.place();
    let is_for_entry = place == Place::Storage && generator.random.below(3) > 0;
    generator.across(if is_for_entry { UntilEntry } else { Until(place) })
}

fn release(_: &mut Generator<'_>) -> Handler {
    vec![Release]
}

fn keep_time(generator: &mut Generator<'_>) -> Handler {
    let lifetime = if generator.random.coin() { 0 } else { generator.pick(&AGES) };
    vec![ReadClock(lifetime), StoreStamp(generator.stamp_place())]
}

fn check_kept_time(generator: &mut Generator<'_>) -> Handler {
    let age = if generator.random.coin() { 0 } else { generator.pick(&AGES) };
    let consequence = if generator.random.coin() { ReturnIf(0) } else { Store(generator.place()) };
    vec![LoadStamp(generator.stamp_place()), HasElapsed(age), consequence]
}

fn check_received_time(generator: &mut Generator<'_>) -> Handler {
    if generator.random.coin() {
        vec![StoreStamp(generator.stamp_place())]
    } else {
        vec![HasElapsed(generator.pick(&AGES)), Store(generator.place())]
    }
}

fn call(generator: &mut Generator<'_>) -> Handler {
    let target = generator.target();
    let instruction = Call(generator.peer(), generator.request(target));
    generator.across(instruction)
}

fn sleep(generator: &mut Generator<'_>) -> Handler {
    let instruction = Sleep(generator.pick(&SLEEPS));
    generator.across(instruction)
}

fn spawn(generator: &mut Generator<'_>) -> Handler {
    vec![Spawn(generator.target())]
}

fn join(generator: &mut Generator<'_>) -> Handler {
    generator.across(Join)
}

fn cancel(_: &mut Generator<'_>) -> Handler {
    vec![Cancel]
}

fn use_lin_kv(generator: &mut Generator<'_>) -> Handler {
    generator.use_store(Store::Linearizable)
}

fn use_seq_kv(generator: &mut Generator<'_>) -> Handler {
    generator.use_store(Store::Sequential)
}

fn use_lin_tso(generator: &mut Generator<'_>) -> Handler {
    generator.across(Timestamp)
}
