//! Options of an [`Engine`](super::Engine).

use std::{fmt, rc::Rc, sync::Arc, time::Duration};

use super::{LogLine, enter::interception::Interception, hosting::openapi::OpenApiSource};
use crate::{
    base::logging::Scope,
    shared_state::{
        Options,
        log::RanHandler,
        observed::{
            UnrunHandlers,
            evidence::{Collector, RunEvidence},
            fingerprint::Fingerprints,
            rules::CheckedRules,
        },
        supervision::Supervisor,
    },
    storage::{Owner, Snapshot},
};

/// The seed, the clock, the stored data and the callbacks of an [`Engine`](super::Engine).
pub struct EngineOptions {
    pub(super) runtime: Options,
    pub(super) storage_owner: Option<Owner>,
    /// The interception, with the time of the run at which the node starts.
    pub(super) interception: Option<(Interception, Duration)>,
    pub(super) has_time_jumped: bool,
    pub(super) openapi: Option<Box<dyn OpenApiSource>>,
}

impl EngineOptions {
    /// Returns default options with this seed for the node's random generator.
    ///
    /// Give each start of a node another seed. The node draws ids from it, by which its peers notice that it has restarted.
    pub fn new(seed: u64) -> Self {
        // 2024-01-01, so that ULIDs are reproducible.
        let unix_epoch = Duration::from_secs(1_704_067_200);
        let runtime =
            Options { seed, unix_epoch, call_timeout: Duration::from_secs(1), ..Options::default() };

        Self { runtime, storage_owner: None, interception: None, has_time_jumped: false, openapi: None }
    }

    pub(crate) fn supervisor(mut self, supervisor: Option<Rc<dyn Supervisor>>) -> Self {
        self.runtime.supervision.supervisor = supervisor;
        self
    }

    #[cfg(feature = "schemars")]
    pub(crate) fn openapi(mut self, source: impl OpenApiSource + 'static) -> Self {
        self.openapi = Some(Box::new(source));
        self
    }

    /// Limits the replies of an inner engine to what its wrapper can pass on to a client.
    pub(crate) fn max_reply_of_wrapper(mut self, bytes: usize) -> Self {
        self.runtime.max_reply_of_wrapper = Some(bytes);
        self
    }

    /// Sets the Unix time at the engine's time zero.
    #[must_use]
    pub fn unix_epoch(mut self, unix_epoch: Duration) -> Self {
        self.runtime.unix_epoch = unix_epoch;
        self
    }

    /// Sets the data that the node finds in its [`Storage`](crate::storage::Storage) at startup. By default
    /// the storage is empty.
    #[must_use]
    pub fn stored(mut self, stored: Snapshot) -> Self {
        self.runtime.stored = Some(stored);
        self
    }

    /// Makes `init` fail for any node but the one that wrote the stored data.
    pub(crate) fn storage_owner(mut self, owner: Option<Owner>) -> Self {
        self.storage_owner = owner;
        self
    }

    /// Sets the file that errors about stored values name.
    pub(crate) fn storage_file(mut self, path: Option<String>) -> Self {
        self.runtime.storage_file = path;
        self
    }

    /// Sets a function that is called, from any thread, when the driver must call
    /// [`Engine::advance`](super::Engine::advance) because of an injected event.
    #[must_use]
    pub fn waker(mut self, waker: impl Fn() + Send + Sync + 'static) -> Self {
        self.runtime.waker = Some(Arc::new(waker));
        self
    }

    /// Sets a function that receives each log line immediately, even if the handler then hangs. By default they are
    /// part of the [`Output`](super::Output).
    #[must_use]
    pub fn log(mut self, mut sink: impl FnMut(&LogLine) + 'static) -> Self {
        *self.runtime.log.sink.get_mut() = Some(Box::new(move |line| {
            // If the sink passes the line to `log` or `tracing`, it must not come back.
            let _logging = Scope::leave();
            sink(line);
        }));
        self
    }

    /// Delays the node's messages to others until the cluster is up, because in Maelstrom all participants start in
    /// parallel. It is up when the node has received any message other than `init`, or after 500 ms and 20 ms per node.
    #[must_use]
    pub fn starts_with_cluster(mut self) -> Self {
        self.runtime.starts_with_cluster = true;
        self
    }

    /// Sets the default timeout of [calls](crate::Call) to other nodes, which is otherwise 1 s.
    #[must_use]
    pub fn call_timeout(mut self, time: Duration) -> Self {
        self.runtime.call_timeout = time;
        self
    }

    /// Makes equal states recognisable by [`Engine::fingerprint`](super::Engine::fingerprint). Nodes in equal states then send equal
    /// messages: a request's `msg_id` follows from its content, and a reply has no `msg_id`. Once a request has been answered, an equal
    /// request gets the same `msg_id` again, unless `are_replies_duplicated` is true.
    #[must_use]
    pub fn fingerprints(mut self, are_replies_duplicated: bool) -> Self {
        let fingerprints = Fingerprints::new(are_replies_duplicated, self.runtime.seed);
        self.runtime.observed.fingerprints = Some(Rc::new(fingerprints));
        self
    }

    /// Sets a function that is called with a handler's name when the handler has returned or is pending. A driver can use it to find blocking
    /// handlers.
    #[must_use]
    pub fn after_handler(self, mut observer: impl FnMut(&dyn fmt::Display) + 'static) -> Self {
        self.observe_handlers(move |handler| observer(&handler))
    }

    pub(crate) fn secret(mut self, secret: [u8; 32]) -> Self {
        self.runtime.secret = Some(secret);
        self
    }
}

impl fmt::Debug for EngineOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EngineOptions")
            .field("seed", &self.runtime.seed)
            .field("unix_epoch", &self.runtime.unix_epoch)
            .finish_non_exhaustive()
    }
}

/// The options that only this project's drivers of tests set.
pub trait TestOptions {
    /// Adds the notices for a test to the output.
    #[must_use]
    fn notices(self) -> Self;

    /// Sets what the engine checks after each handler. By default it checks nothing, not even invariants.
    #[must_use]
    fn checked_rules(self, rules: Option<CheckedRules>) -> Self;

    /// Sets where the engine of a derived test reports what its handlers have done.
    #[must_use]
    fn evidence(self, run: Option<Rc<RunEvidence>>) -> Self;

    /// Says whether a simulation has let time jump before this start, so that stored timers may be years behind.
    #[must_use]
    fn has_time_jumped(self, has_jumped: bool) -> Self;

    /// Sets the list of handlers that have not run yet. The engine removes each handler from it when that handler runs.
    #[must_use]
    fn unrun_handlers(self, handlers: Option<UnrunHandlers>) -> Self;

    /// Sets the interception of clocks and entropy, if any. `started_at` is the time within the run at which the node starts. The
    /// option takes effect in [`AnyEngine::configured_by`](super::AnyEngine::configured_by).
    #[must_use]
    fn interception(self, interception: Option<&Interception>, started_at: Duration) -> Self;

    /// Like [`EngineOptions::after_handler`], which it replaces, for an observer that depends on the kind of handler.
    #[must_use]
    fn observe_handlers(self, observer: impl FnMut(RanHandler<'_>) + 'static) -> Self;
}

impl TestOptions for EngineOptions {
    fn notices(mut self) -> Self {
        self.runtime.observed.has_notices = true;
        self
    }

    fn checked_rules(mut self, rules: Option<CheckedRules>) -> Self {
        self.runtime.observed.rules = rules;
        self
    }

    fn evidence(mut self, run: Option<Rc<RunEvidence>>) -> Self {
        self.runtime.observed.collector = run.map(|run| Box::new(Collector::new(run)));
        self
    }

    fn has_time_jumped(mut self, has_jumped: bool) -> Self {
        self.has_time_jumped = has_jumped;
        self
    }

    fn unrun_handlers(mut self, handlers: Option<UnrunHandlers>) -> Self {
        self.runtime.observed.unrun_handlers = handlers;
        self
    }

    fn interception(mut self, interception: Option<&Interception>, started_at: Duration) -> Self {
        self.interception = interception.map(|interception| (interception.clone(), started_at));
        self
    }

    fn observe_handlers(mut self, observer: impl FnMut(RanHandler<'_>) + 'static) -> Self {
        *self.runtime.log.after_handler.get_mut() = Some(Box::new(observer));
        self
    }
}
