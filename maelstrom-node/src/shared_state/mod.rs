//! [`Runtime`]: the state that the contexts of a node share with its engine.
//!
//! Nothing here holds a node or runs a handler. Only `observed` has the names of handlers and parts, which it reports to tests. The layers
//! above queue their work here, and the engine takes it.
//! This layer may use `base`, `storage` and `delivery`.

pub(crate) mod backlog;
mod backoff;
pub(crate) mod clients;
pub(crate) mod cluster_startup;
pub(crate) mod dropped;
pub(crate) mod embedded;
pub(crate) mod held_start;
pub(crate) mod hints;
pub(crate) mod identity;
pub(crate) mod keys;
pub(crate) mod links;
pub(crate) mod log;
mod multiline;
pub(crate) mod observed;
mod open_requests;
pub(crate) mod output;
pub(crate) mod payload_check;
pub(crate) mod pending_calls;
mod reply_limit;
pub(crate) mod sending;
mod sleep;
pub(crate) mod supervision;
pub(crate) mod tasks;
mod time_jumps;
mod tokio_advice;
pub(crate) mod tokio_limitation;
mod transactions;
pub(crate) mod undelivered;
pub(crate) mod waiters;

use std::{
    cell::{Cell, OnceCell, RefCell},
    sync::Arc,
    time::Duration,
};

use rand::{SeedableRng, rngs::ChaCha8Rng};

use self::{
    backlog::Backlog, cluster_startup::ClusterStartup, embedded::Embedded, held_start::HeldStart,
    hints::Hints, identity::Identity, keys::Keys, links::Links, log::Log, multiline::OpenObject,
    observed::Observed, open_requests::OpenRequests, output::Output, pending_calls::PendingCalls,
    sending::Sending, sleep::Sleepers, supervision::Supervision, tasks::Tasks, time_jumps::TimeJumps,
    transactions::Transactions, waiters::Waiters,
};
pub use self::{backoff::Backoff, sleep::Sleep};
use crate::{
    base::wire::NodeId,
    storage::{Snapshot, Storage, Store},
};

/// Wakes the driver of an engine, from any thread.
pub(crate) type Waker = Arc<dyn Fn() + Send + Sync>;

/// The state that a node's contexts share with its engine. It owns neither the node's state nor its running
/// tasks, so a context that they keep does not keep the engine alive.
pub(crate) struct Runtime {
    // What the driver gives the node.
    identity: OnceCell<Identity>,
    pub(crate) clock: Clock,
    rng: RefCell<ChaCha8Rng>,
    pub(crate) input: Input,
    pub(crate) waker: Waker,

    // What the node gives the driver. The output lacks the writes, which `store` keeps until the output is taken.
    pub(crate) output: RefCell<Output>,
    sending: Sending,
    pub(crate) startup: ClusterStartup,
    log: Log,
    pub(crate) hints: Hints,

    // Tasks, and what they wait for.
    pub(crate) tasks: Tasks,
    pub(crate) waiters: Waiters,
    pub(crate) sleepers: Sleepers,
    pub(crate) calls: PendingCalls,

    // For `engine::persistence`.
    pub(crate) store: Store,
    pub(crate) held_start: HeldStart,
    pub(crate) transactions: Transactions,
    pub(crate) links: Links,
    pub(crate) keys: Keys,
    pub(crate) open_requests: OpenRequests,

    // For `engine::probes`.
    pub(crate) observed: Observed,
    pub(crate) time_jumps: TimeJumps,

    // For `engine::hosting`.
    pub(crate) supervision: Supervision,
    max_reply_of_wrapper: Option<usize>,
    pub(crate) has_secret_rng: bool,
}

pub(crate) struct Clock {
    now: Cell<Duration>,
    /// The Unix time at time zero by the node's clock, which may be wrong.
    pub(crate) unix_epoch: Cell<Duration>,
}

#[derive(Default)]
pub(crate) struct Input {
    /// The number of the input line that is being handled.
    pub(crate) line: Cell<Option<u64>>,
    /// The length of the last line that was passed to a handler.
    pub(crate) bytes: Cell<usize>,
    pub(crate) backlog: Backlog,
    open_object: OpenObject,
}

/// See the methods of [`EngineOptions`](crate::engine::EngineOptions).
#[derive(Default)]
pub(crate) struct Options {
    pub(crate) seed: u64,
    /// The seed of `ctx.rng()` in production. The other seed is too short for tokens, and the ids of messages
    /// leak information about it.
    pub(crate) secret: Option<[u8; 32]>,
    pub(crate) unix_epoch: Duration,
    pub(crate) waker: Option<Waker>,
    /// The stored data. `None` unless the driver keeps what the node stores.
    pub(crate) stored: Option<Snapshot>,
    pub(crate) storage_file: Option<String>,
    pub(crate) log: Log,
    pub(crate) supervision: Supervision,
    pub(crate) starts_with_cluster: bool,
    pub(crate) call_timeout: Duration,
    pub(crate) max_reply_of_wrapper: Option<usize>,
    pub(crate) observed: Observed,
}

impl Runtime {
    pub(crate) fn new(options: Options, embedded: Option<&'static Embedded>) -> Self {
        Self {
            identity: OnceCell::new(),
            clock: Clock { now: Cell::default(), unix_epoch: Cell::new(options.unix_epoch) },
            time_jumps: TimeJumps::default(),
            open_requests: OpenRequests::default(),
            rng: RefCell::new(
                options.secret.map_or_else(|| ChaCha8Rng::seed_from_u64(options.seed), ChaCha8Rng::from_seed),
            ),
            has_secret_rng: options.secret.is_some(),
            input: Input::default(),
            waker: options.waker.unwrap_or_else(|| Arc::new(|| {})),
            max_reply_of_wrapper: options.max_reply_of_wrapper,
            output: RefCell::default(),
            sending: Sending::default(),
            startup: ClusterStartup::new(options.starts_with_cluster, options.stored.is_some()),
            log: Log { host_epoch: options.unix_epoch, ..options.log },
            hints: Hints::default(),
            supervision: options.supervision,
            store: Store::new(options.stored.unwrap_or_default(), options.storage_file),
            held_start: HeldStart::default(),
            transactions: Transactions::default(),
            links: Links::new(options.seed),
            keys: Keys::new(options.seed),
            tasks: Tasks { embedded, ..Tasks::default() },
            waiters: Waiters::default(),
            sleepers: Sleepers::default(),
            calls: PendingCalls::new(options.seed, options.call_timeout),
            observed: options.observed,
        }
    }

    /// Sets the node's name and cluster, once.
    pub(crate) fn identify(&self, identity: Identity) {
        if self.startup.is_enabled {
            self.startup.begin(self.now(), identity.node_ids.len());
        }
        let is_first = self.identity.set(identity).is_ok();
        assert!(is_first, "`init` is handled once");
    }

    pub(crate) fn identity(&self) -> &Identity {
        self.identity.get().expect("handlers run after `init` has named the node")
    }

    pub(crate) fn id(&self) -> Option<&NodeId> {
        self.identity.get().map(|identity| &identity.id)
    }

    pub(crate) fn now(&self) -> Duration {
        self.clock.now.get()
    }

    /// Advances the clock, which never goes back.
    #[inline]
    pub(crate) fn set_now(&self, now: Duration) {
        self.clock.now.set(now.max(self.clock.now.get()));
        if self.startup.is_due(self.now()) {
            self.startup.release(&self.output);
        }
    }

    /// Notes that the cluster is up, and sends the messages that were delayed.
    #[inline]
    pub(crate) fn finish_startup(&self) {
        self.startup.finish(&self.output);
    }

    pub(crate) fn is_cluster_up(&self) -> bool {
        let may_be_early = self.identity().is_founder && self.startup.is_in_doubt(self.now());
        self.send_delay().is_zero() && !may_be_early
    }

    /// Returns how long a message that is sent now is delayed.
    pub(crate) fn send_delay(&self) -> Duration {
        self.startup.send_delay(self.now())
    }

    pub(crate) fn unix_time(&self) -> Duration {
        self.clock.unix_epoch.get() + self.clock.now.get()
    }

    pub(crate) fn rng(&self) -> &RefCell<ChaCha8Rng> {
        &self.rng
    }

    pub(crate) fn storage(&self) -> Storage<'_> {
        Storage::new(&self.store)
    }
}
