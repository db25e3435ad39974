//! Runs the handlers of a protocol in a node.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeSet, VecDeque},
    fmt,
    hash::{Hash, Hasher},
    sync::Arc,
    time::Duration,
};

use maelstrom::{
    Call, Context, ErrorCode, Gossip, Later, Node, NodeId, Reply, Result, Task,
    future::FutureExt,
    lock::{Mutex, MutexGuard},
    reply::Field,
};

use crate::differential::{
    coverage::Feature,
    durable::DurableFields,
    nodes::{AnyNode, Misspelling},
    observation::NodeView,
    protocol::{
        Clock, Grains, HandlerId, Instruction, KeyOperation, Keys, Peer, Place, Protocol, Request,
        StampPlace, Store, VALUES, Visibility, duration, grains,
    },
    witness::{SharedFindings, Witness},
};

/// The Unix time at which clusters start.
pub(crate) const EPOCH: Duration = Duration::from_secs(1_704_067_200);

const CALL_TIMEOUT: Grains = 11;

/// The field that gossips.
pub(crate) type Spread = RefCell<Gossip<BTreeSet<u8>>>;

/// A node type that interprets protocols.
pub(crate) trait Interpreter: Node<Config = Config> {
    type Hidden: Register;

    fn state(&self) -> &State<Self::Hidden>;

    fn spread(&self) -> &Spread {
        unreachable!("only the protocols of nodes that gossip use it")
    }

    fn durable(&self) -> Option<DurableFields<'_>> {
        None
    }

    fn spawn(_: &Context<Self>, _: HandlerId, _: Locals) -> Task<u8> {
        unreachable!("only the protocols of nodes with tasks use it")
    }

    /// Returns the event of a one-shot timer.
    fn alarm_event(delay: Grains, handler: HandlerId, locals: Locals) -> Self::Event;
}

/// Holds the value of [`Place::Hidden`].
pub(crate) trait Register: Default {
    fn get(&self) -> u8;
    fn set(&self, value: u8);
}

#[derive(Clone)]
pub(crate) struct Config {
    pub(crate) protocol: Arc<Protocol>,
    pub(crate) node: usize,
    pub(crate) findings: Option<SharedFindings>,
}

#[derive(Debug)]
pub(crate) struct State<H> {
    program: Program,
    field: Cell<u8>,
    hidden: H,
    stamp: Cell<Duration>,
    deferred: RefCell<VecDeque<Reply<u8>>>,
    task: RefCell<Option<Task<u8>>>,
    /// Only in nodes that have a mutex anyway, since it hides the order of its waiters.
    lock: Option<Mutex<()>>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Locals {
    pub(crate) value: u8,
    pub(crate) stamp: Duration,
}

/// The part of a node that is no state: it is constant, or has no effect.
struct Program {
    protocol: Arc<Protocol>,
    node: usize,
    witness: Witness,
    /// Whether this node has changed the gossiping set. Until then, each change comes from a peer or from the disk.
    has_spread: Cell<bool>,
}

/// A handler that is running.
struct Frame<'f, N: Interpreter> {
    node: &'f N,
    state: &'f State<N::Hidden>,
    ctx: &'f Context<N>,
    locals: Locals,
    /// The feature that an `.await` would cover now: where a local was last read from.
    origin: Option<Feature>,
    /// How far the stamp was ahead of the clock, if this handler has read it.
    lifetime: Option<Grains>,
    guard: Option<MutexGuard<'f, ()>>,
}

impl<H: Register> State<H> {
    pub(crate) fn new(Config { protocol, node, findings }: Config) -> Self {
        Self {
            lock: (protocol.node_type.visibility == Visibility::Locked).then(Mutex::default),
            program: Program {
                protocol,
                node,
                witness: Witness::new(findings),
                has_spread: Cell::new(false),
            },
            field: Cell::default(),
            hidden: H::default(),
            stamp: Cell::default(),
            deferred: RefCell::default(),
            task: RefCell::default(),
        }
    }

    pub(crate) fn view(&self) -> NodeView {
        NodeView {
            field: self.field.get(),
            hidden: self.hidden.get(),
            stamp: grains(self.stamp.get()),
            deferred: self.deferred.borrow().len(),
        }
    }

    pub(crate) fn protocol(&self) -> Arc<Protocol> {
        Arc::clone(&self.program.protocol)
    }

    pub(crate) fn witness(&self) -> &Witness {
        &self.program.witness
    }

    pub(crate) fn interval(&self) -> Grains {
        self.program.protocol.interval_of(self.program.node)
    }

    pub(crate) fn is_gossip_durable(&self) -> bool {
        self.program.protocol.is_gossip_durable
    }
}

impl<H: Register> Hash for State<H> {
    fn hash<S: Hasher>(&self, hasher: &mut S) {
        self.view().hash(hasher);
        self.stamp.get().hash(hasher);
    }
}

impl fmt::Debug for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Program")
    }
}

pub(crate) fn init<N: Interpreter>(node: &N, ctx: &Context<N>) {
    let state = node.state();
    let Program { protocol, witness, .. } = &state.program;

    if protocol.node_type.ticks {
        witness.event_set(|| ctx.now(), state.interval());
    }
    if protocol.node_type.gossips {
        witness.runtime_timer_used();
    }
    if node.durable().is_some_and(|fields| fields.get() > 0) {
        witness.note(Feature::LoadedField);
    }
    without_waiting(run(node, ctx, &protocol.on_init, Locals::default()));
}

pub(crate) async fn handle<N: Interpreter>(
    node: &N,
    ctx: &Context<N>,
    handler: HandlerId,
    locals: Locals,
) -> u8 {
    run(node, ctx, &node.state().program.protocol.handlers[handler], locals).await
}

pub(crate) fn defer<N: Interpreter>(node: &N, ctx: &Context<N>, locals: Locals) -> Later<u8> {
    let state = node.state();
    let protocol = &state.program.protocol;

    // A `Hash` cannot tell replies apart, so it is exact only if there is at most one.
    if protocol.node_type.visibility == Visibility::Hashed {
        state.deferred.take().into_iter().for_each(|reply| reply.send(locals.value));
    }

    let (reply, later) = ctx.later();
    state.deferred.borrow_mut().push_back(reply);

    without_waiting(run(node, ctx, &protocol.on_defer, locals));
    later
}

pub(crate) async fn alarm<N: Interpreter>(
    node: &N,
    ctx: &Context<N>,
    delay: Grains,
    handler: HandlerId,
    locals: Locals,
) {
    let witness = &node.state().program.witness;
    witness.note(Feature::OneShotTimer);
    witness.event_fired(delay);

    handle(node, ctx, handler, locals).await;
}

pub(crate) fn changed<N: Interpreter>(node: &N, ctx: &Context<N>, elements: &[u8]) {
    let state = node.state();
    let Program { protocol, witness, .. } = &state.program;
    let value = *elements.iter().max().expect("something has changed");

    if !state.program.has_spread.get() {
        witness.note(Feature::Gossip);
    }
    without_waiting(run(node, ctx, &protocol.on_change, Locals { value, stamp: Duration::ZERO }));
}

pub(crate) async fn tick<N: Interpreter>(node: &N, ctx: &Context<N>) {
    let state = node.state();
    let Program { protocol, witness, .. } = &state.program;

    witness.note(Feature::RecurringTimer);
    witness.event_fired(state.interval());
    witness.event_set(|| ctx.now(), state.interval());

    run(node, ctx, &protocol.on_tick, Locals::default()).await;
}

/// Runs a handler in a sync method.
pub(crate) fn without_waiting<T>(handler: impl Future<Output = T>) -> T {
    handler.now_or_never().expect("the generator puts no `.await` into sync handlers")
}

pub(crate) async fn run<N: Interpreter>(
    node: &N,
    ctx: &Context<N>,
    handler: &[Instruction],
    locals: Locals,
) -> u8 {
    let mut frame =
        Frame { node, state: node.state(), ctx, locals, origin: None, lifetime: None, guard: None };

    for instruction in handler {
        if matches!(instruction, Instruction::ReturnIf(value) if *value == frame.locals.value) {
            break;
        }
        frame.execute(*instruction).await;
    }
    frame.locals.value
}

impl<'f, N: Interpreter> Frame<'f, N> {
    async fn execute(&mut self, instruction: Instruction) {
        let ctx = self.ctx;
        let Locals { value, stamp } = self.locals;

        match instruction {
            Instruction::Set(constant) => self.locals.value = constant,
            Instruction::Load(place) => {
                self.locals.value = self.load(place);
                let is_stored = place == Place::Storage;
                self.origin =
                    Some(if is_stored { Feature::StorageAcrossAwait } else { Feature::FieldAcrossAwait });
            }
            Instruction::Add(place) => self.locals.value = (value + self.load(place)) % VALUES,
            Instruction::Store(place) => self.store(place, value),
            Instruction::Increment(place) => self.store(place, (self.load(place) + 1) % VALUES),
            Instruction::ReturnIf(_) => {}
            Instruction::Send(peer, handler) => {
                self.note_sent(Feature::Message);
                ctx.peer_as::<AnyNode>(self.peer(peer)).tell(handler, value, stamp);
            }
            Instruction::SendReliably(handler) => {
                self.witness().reliably_sent();
                let sent = ctx.peer_as::<AnyNode>(self.peer(Peer::Next)).insist(handler, value, stamp);
                sent.expect("the queue has room");
            }
            Instruction::SendDetached(peer, handler) => self.send_detached(peer, handler),
            Instruction::Broadcast(handler) => {
                self.note_sent(Feature::Message);
                for other in ctx.others() {
                    ctx.peer_as::<AnyNode>(other.clone()).tell(handler, value, stamp);
                }
            }
            Instruction::Spread => {
                self.state.program.has_spread.set(true);
                self.node.spread().borrow_mut().insert(value);
            }
            Instruction::CountSpread => {
                let count = self.node.spread().borrow().len();
                self.locals.value = u8::try_from(count).expect("there are few values") % VALUES;
            }
            Instruction::InspectSpread => {
                let spread = self.node.spread().borrow();
                self.locals.value = u8::from(spread.is_caught_up() && spread.away_peers().is_empty());
            }
            Instruction::AwaitSpread => {
                let replicated = self.node.spread().borrow().wait_for_replicas(2);
                replicated.await.expect("there are two nodes");
            }
            Instruction::After(delay, handler) => {
                self.witness().event_set(|| ctx.now(), delay);
                ctx.after(duration(delay), N::alarm_event(delay, handler, self.locals));
            }
            Instruction::Callback(handler) => {
                self.witness().note(Feature::Callback);
                ctx.callback(move |locals| N::alarm_event(0, handler, locals))(self.locals);
            }
            Instruction::FailUnless(_)
            | Instruction::AfterDurably(..)
            | Instruction::CancelDurably(_)
            | Instruction::Until(_)
            | Instruction::UntilEntry => unreachable!("the atomic node executes these itself"),
            Instruction::Release => self.release(),
            Instruction::ReadClock(lifetime) => {
                self.locals.stamp = self.read_clock() + duration(lifetime);
                self.origin = Some(Feature::ClockAcrossAwait);
                self.lifetime = Some(lifetime);
            }
            Instruction::StoreStamp(place) => self.store_stamp(place),
            Instruction::LoadStamp(place) => self.load_stamp(place),
            Instruction::HasElapsed(age) => {
                self.locals.value = u8::from(grains(self.read_clock()) >= grains(stamp) + age);
            }
            Instruction::Call(peer, request) => self.call(peer, request).await,
            Instruction::Sleep(time) => self.sleep(time).await,
            Instruction::Spawn(handler) => {
                drop(self.state.task.replace(Some(N::spawn(ctx, handler, self.locals))));
            }
            Instruction::Join => self.join().await,
            Instruction::Cancel => self.cancel(),
            Instruction::Lock => self.lock().await,
            Instruction::KeyValue(store, operation, key) => self.use_store(store, operation, key).await,
            Instruction::Timestamp => {
                self.witness().note(Feature::LinTso);
                let call = ctx.lin_tso().ts().timeout(duration(CALL_TIMEOUT));
                self.add_result(async { Ok(call.await?.to_le_bytes()[0]) }).await;
            }
        }
    }

    fn load(&self, place: Place) -> u8 {
        match place {
            Place::Field => self.state.field.get(),
            Place::Hidden => self.state.hidden.get(),
            Place::Storage => match self.node.durable() {
                Some(fields) => fields.get(),
                None => self.ctx.storage().get("value").expect("it is a number").unwrap_or_default(),
            },
        }
    }

    fn store(&self, place: Place, value: u8) {
        match place {
            Place::Field => self.state.field.set(value),
            Place::Hidden => self.state.hidden.set(value),
            Place::Storage => {
                if let Some(fields) = self.node.durable() {
                    self.witness().note(Feature::DurableField);
                    return fields.set(value);
                }

                self.witness().note(Feature::Storage);
                self.ctx.storage().put("value", &value).expect("numbers can be stored");
            }
        }
    }

    fn release(&self) {
        let oldest = self.state.deferred.borrow_mut().pop_front();
        if let Some(reply) = oldest {
            self.witness().note(Feature::DeferredReply);
            reply.send(self.locals.value);
        }
    }

    fn read_clock(&self) -> Duration {
        if self.state.program.protocol.clock == Clock::Monotonic {
            let now = self.ctx.now();
            self.witness().clock_read(grains(now));
            return now;
        }

        let unix_time = self.ctx.unix_time();
        let since_epoch = grains(unix_time.saturating_sub(EPOCH));
        self.witness().clock_read(since_epoch);
        if self.witness().is_watching() && since_epoch > grains(self.ctx.now()) {
            self.witness().note(Feature::UnixTimeAcrossKill);
        }
        unix_time
    }

    fn store_stamp(&self, place: StampPlace) {
        let stamp = self.locals.stamp;

        match self.lifetime {
            Some(0) => self.witness().note(Feature::StoredReading),
            Some(_) => self.witness().note(Feature::StoredDeadline),
            None => {}
        }

        match place {
            StampPlace::Field => {
                let old = self.state.stamp.replace(stamp);
                self.witness().stamp_replaced(old, stamp);
            }
            StampPlace::Storage => self.ctx.storage().put("stamp", &stamp).expect("times can be stored"),
        }
    }

    fn load_stamp(&mut self, place: StampPlace) {
        self.locals.stamp = match place {
            StampPlace::Field => self.state.stamp.get(),
            StampPlace::Storage => self.ctx.storage().get("stamp").expect("it is a time").unwrap_or_default(),
        };
    }

    async fn call(&mut self, peer: Peer, request: Request) {
        let is_marked = matches!(request, Request::Confide(_));
        self.note_sent(if is_marked { Feature::CallOnlyForPeers } else { Feature::Call });

        self.add_result(self.prepare(peer, request)).await;
    }

    fn send_detached(&self, peer: Peer, handler: HandlerId) {
        let is_atomic = self.state.program.protocol.node_type.is_atomic;
        self.note_sent(if is_atomic { Feature::DetachedCallInTransaction } else { Feature::DetachedCall });

        // Nobody sees the call end, so a timed run counts only until a later timer fires.
        self.witness().timer_set(|| self.ctx.now(), CALL_TIMEOUT);
        maelstrom::send_detached(self.prepare(peer, Request::Run(handler)));
    }

    fn prepare(&self, peer: Peer, request: Request) -> Call<u8, Field> {
        let Locals { value, stamp } = self.locals;
        let id = self.peer(peer);
        let peer = self.ctx.peer_as::<AnyNode>(id.clone());
        let call = match request {
            Request::Run(handler) => peer.run(handler, value, stamp),
            Request::Confide(handler) => peer.confide(handler, value, stamp),
            Request::Misspelt(handler) => {
                self.ctx.peer_as::<Misspelling>(id).run(handler, value, stamp, true)
            }
            Request::Defer => peer.defer(value, stamp),
        };
        let call = match self.state.program.protocol.keys {
            None => call,
            Some(Keys::Made) => call.at_most_once(),
            Some(Keys::Given) => call.idempotency_key(request.key(value)),
        };
        call.timeout(duration(CALL_TIMEOUT))
    }

    async fn sleep(&mut self, time: Grains) {
        self.note_wait();

        let timer = self.witness().timer_set(|| self.ctx.now(), time);
        self.ctx.sleep(duration(time)).await;

        self.witness().timer_fired(timer);
        self.witness().note(Feature::Sleep);
    }

    async fn join(&mut self) {
        let Some(task) = self.state.task.take() else { return };
        self.note_wait();

        let result = task.await.unwrap_or(VALUES - 1);
        self.witness().note(Feature::AwaitedTask);
        self.locals.value = (self.locals.value + result) % VALUES;
    }

    fn cancel(&self) {
        if let Some(task) = &*self.state.task.borrow() {
            self.witness().note(Feature::CancelledTask);
            task.cancel();
        }
    }

    async fn lock(&mut self) {
        let lock = self.state.lock.as_ref().expect("only nodes with a lock take it");

        self.guard = lock.try_lock();
        if self.guard.is_none() {
            self.witness().note(Feature::ContendedLock);
            self.guard = Some(lock.lock().await);
        }
    }

    async fn use_store(&mut self, store: Store, operation: KeyOperation, key: usize) {
        let (service, feature) = match store {
            Store::Linearizable => (self.ctx.lin_kv(), Feature::LinKv),
            Store::Sequential => (self.ctx.seq_kv(), Feature::SeqKv),
        };
        self.witness().note(feature);

        let service = service.timeout(duration(CALL_TIMEOUT));
        let value = self.locals.value;
        let call = async {
            match operation {
                KeyOperation::Read => service.read(key).await,
                KeyOperation::Write => service.write(key, value).await.map(|()| 0),
                KeyOperation::Cas => {
                    service.cas_or_create(key, value, (value + 1) % VALUES).await.map(|()| 0)
                }
            }
        };
        self.add_result(call).await;
    }

    /// Awaits a call, and adds its result to the value. An error is a result too, so that no client gets one.
    async fn add_result(&mut self, call: impl IntoFuture<Output = Result<u8>>) {
        self.note_wait();

        let timer = self.witness().timer_set(|| self.ctx.now(), CALL_TIMEOUT);
        let result = match call.await {
            Ok(result) => result % VALUES,
            Err(error) if error.code() == ErrorCode::Timeout => {
                self.witness().timer_fired(timer);
                self.witness().note(Feature::CallTimeout);
                VALUES - 1
            }
            Err(_) => VALUES - 2,
        };
        self.witness().timer_cancelled(timer);

        self.locals.value = (self.locals.value + result) % VALUES;
    }

    fn peer(&self, peer: Peer) -> NodeId {
        let nodes = self.ctx.node_ids();
        let distance = match peer {
            Peer::Next => 1,
            Peer::Previous => nodes.len() - 1,
        };
        nodes[(self.state.program.node + distance) % nodes.len()].clone()
    }

    fn note_sent(&self, feature: Feature) {
        self.witness().note(feature);
        if !self.locals.stamp.is_zero() {
            self.witness().note(Feature::SentTimestamp);
        }
    }

    fn note_wait(&self) {
        if let Some(origin) = self.origin {
            self.witness().note(origin);
        }
    }

    fn witness(&self) -> &'f Witness {
        &self.state.program.witness
    }
}
