//! Options of an [`Engine`](super::Engine).

use std::{fmt, sync::Arc, time::Duration};

use super::{Interception, LogLine, UnrunHandlers};
use crate::{
    logging::Scope,
    storage::{Owner, Snapshot},
};

/// Wakes the host of an engine, from any thread.
pub(crate) type Waker = Arc<dyn Fn() + Send + Sync>;

/// Receives log lines immediately, instead of with the rest of the output.
pub(super) type LogSink = Box<dyn FnMut(&LogLine)>;

/// Receives the name of each handler after it has run.
pub(super) type HandlerObserver = Box<dyn FnMut(&dyn fmt::Display)>;

/// The seed, the clock, the stored data and the callbacks of an [`Engine`](super::Engine).
pub struct EngineOptions {
    pub(super) seed: u64,
    pub(super) unix_epoch: Duration,
    pub(super) waker: Waker,
    pub(super) stored: Snapshot,
    /// Whether the host keeps what the node stores.
    pub(super) has_disk: bool,
    pub(super) storage_owner: Option<Owner>,
    pub(super) storage_file: Option<String>,
    pub(super) log: Option<LogSink>,
    pub(super) starts_with_cluster: bool,
    pub(super) call_timeout: Duration,
    /// Whether there are fingerprints, and whether replies can be duplicated.
    pub(super) fingerprints: Option<bool>,
    pub(super) after_handler: Option<HandlerObserver>,
    /// With the time of the run at which the node starts.
    pub(super) interception: Option<(Interception, Duration)>,
    pub(super) unrun_handlers: Option<UnrunHandlers>,
}

impl EngineOptions {
    /// Returns default options with this seed for the node's random generator.
    ///
    /// Give each start of a node another seed. Its peers tell its lives apart by ids that come from it.
    pub fn new(seed: u64) -> Self {
        Self {
            seed,
            // 2024-01-01, so that ULIDs are reproducible.
            unix_epoch: Duration::from_secs(1_704_067_200),
            waker: Arc::new(|| {}),
            stored: Snapshot::default(),
            has_disk: false,
            storage_owner: None,
            storage_file: None,
            log: None,
            starts_with_cluster: false,
            call_timeout: Duration::from_secs(1),
            fingerprints: None,
            after_handler: None,
            interception: None,
            unrun_handlers: None,
        }
    }

    /// Sets the Unix time at the engine's time zero.
    #[must_use]
    pub fn unix_epoch(mut self, unix_epoch: Duration) -> Self {
        self.unix_epoch = unix_epoch;
        self
    }

    /// Sets what the node finds in its [`Storage`](crate::storage::Storage), by default nothing.
    #[must_use]
    pub fn stored(mut self, stored: Snapshot) -> Self {
        self.stored = stored;
        self.has_disk = true;
        self
    }

    /// Makes `init` fail for any node but the one that wrote the stored data.
    pub(crate) fn storage_owner(mut self, owner: Option<Owner>) -> Self {
        self.storage_owner = owner;
        self
    }

    /// Sets the file that errors about stored values name.
    pub(crate) fn storage_file(mut self, path: Option<String>) -> Self {
        self.storage_file = path;
        self
    }

    /// Sets a function that is called, from any thread, when the host must call
    /// [`Engine::advance`](super::Engine::advance) because of an injected event.
    #[must_use]
    pub fn waker(mut self, waker: impl Fn() + Send + Sync + 'static) -> Self {
        self.waker = Arc::new(waker);
        self
    }

    /// Sets a function that receives each log line immediately, even if the handler then hangs. By default they are
    /// part of the [`Output`](super::Output).
    #[must_use]
    pub fn log(mut self, mut sink: impl FnMut(&LogLine) + 'static) -> Self {
        self.log = Some(Box::new(move |line| {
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
        self.starts_with_cluster = true;
        self
    }

    /// Sets the default time-out of [calls](crate::Call) to other nodes. It is 1 s.
    #[must_use]
    pub fn call_timeout(mut self, time: Duration) -> Self {
        self.call_timeout = time;
        self
    }

    /// Makes equal states recognisable by [`Engine::fingerprint`](super::Engine::fingerprint). Nodes in equal states then
    /// send equal messages: requests have ids that follow from their content, and replies have none of their own. An equal
    /// request has the same id again once there was a reply, unless replies can be duplicated.
    #[must_use]
    pub fn fingerprints(mut self, are_replies_duplicated: bool) -> Self {
        self.fingerprints = Some(are_replies_duplicated);
        self
    }

    /// Sets a function that is called with a handler's name when the handler has returned or is pending. A host can use
    /// it to find blocking handlers: see [`Stopwatch`](super::Stopwatch).
    #[must_use]
    pub fn after_handler(mut self, observer: impl FnMut(&dyn fmt::Display) + 'static) -> Self {
        self.after_handler = Some(Box::new(observer));
        self
    }

    /// Sets a list from which each handler is crossed off when it runs.
    #[doc(hidden)]
    #[must_use]
    pub fn unrun_handlers(mut self, handlers: Option<UnrunHandlers>) -> Self {
        self.unrun_handlers = handlers;
        self
    }
}

impl fmt::Debug for EngineOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EngineOptions")
            .field("seed", &self.seed)
            .field("unix_epoch", &self.unix_epoch)
            .finish_non_exhaustive()
    }
}
