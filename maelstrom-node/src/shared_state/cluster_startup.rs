//! Delays messages while the cluster is starting.
//!
//! Maelstrom starts nodes and services in parallel. A message to a participant that does not exist yet makes it stop
//! reading the sender's output, which fails the test with "no reply to `init`". Clients send requests only after every
//! node has answered `init`, so the first message other than `init` shows that the cluster is up. Some nodes receive
//! none, and an `async` `#[init]` may have to wait for a reply itself, so a time limit applies as well.

use std::{
    cell::{Cell, RefCell},
    time::Duration,
};

use super::output::Output;

/// The fixed part of the assumed duration of the cluster's startup, to which a time per node is added. With 25 nodes,
/// participants of Maelstrom appeared up to 230 ms after the first.
const BASE_STARTUP_TIME: Duration = Duration::from_millis(500);
const STARTUP_TIME_PER_NODE: Duration = Duration::from_millis(20);
/// The upper limit on the time for which messages are delayed at startup. Maelstrom waits 10 s for the reply to `init`, which may
/// depend on a delayed request.
const MAX_STARTUP_TIME: Duration = Duration::from_secs(5);
/// How much longer the startup may take on a busy machine.
const LATE_START: Duration = Duration::from_secs(3);

/// Messages to other participants that are delayed until the cluster is up.
#[derive(Default)]
pub(crate) struct ClusterStartup {
    pub(super) is_enabled: bool,
    /// When the cluster is assumed to be up; `None` if it is.
    end: Cell<Option<Duration>>,
    delayed: RefCell<Output>,
    /// Whether the node has a disk. Maelstrom gives its nodes none, so a node with a disk does not run under
    /// Maelstrom.
    has_disk: bool,
    /// The time until which another participant may still be starting, unless a message shows that the cluster is up.
    in_doubt_until: Cell<Duration>,
}

/// Returns how long after its `init` a node delays its messages, if it receives none.
pub fn startup_time(nodes: usize) -> Duration {
    let nodes = u32::try_from(nodes).unwrap_or(u32::MAX);
    BASE_STARTUP_TIME.saturating_add(STARTUP_TIME_PER_NODE.saturating_mul(nodes)).min(MAX_STARTUP_TIME)
}

impl ClusterStartup {
    pub(crate) fn new(is_enabled: bool, has_disk: bool) -> Self {
        Self { is_enabled, has_disk, ..Self::default() }
    }

    /// Starts to delay messages.
    pub(crate) fn begin(&self, now: Duration, nodes: usize) {
        let end = now + startup_time(nodes);
        self.end.set(Some(end));

        if !self.has_disk {
            self.in_doubt_until.set(end + LATE_START);
        }
    }

    pub(super) fn is_in_doubt(&self, now: Duration) -> bool {
        now < self.in_doubt_until.get()
    }

    /// Returns the output for messages that must be delayed, or `None` if the cluster is up.
    pub(crate) fn delayed(&self) -> Option<&RefCell<Output>> {
        self.end.get().map(|_| &self.delayed)
    }

    /// Returns when to send the delayed messages, if there are any.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.end.get().filter(|_| !self.delayed.borrow().lines.is_empty())
    }

    /// Returns how long a message that is sent now is delayed.
    pub(crate) fn send_delay(&self, now: Duration) -> Duration {
        self.end.get().map_or(Duration::ZERO, |end| end.saturating_sub(now))
    }

    /// Returns whether the startup delay has expired, while messages are still being delayed.
    #[inline]
    pub(crate) fn is_due(&self, now: Duration) -> bool {
        self.end.get().is_some_and(|end| end <= now)
    }

    /// Notes that the cluster is up.
    #[inline]
    pub(crate) fn finish(&self, output: &RefCell<Output>) {
        self.in_doubt_until.take();
        self.release(output);
    }

    /// Sends the delayed messages, and delays no further ones.
    #[inline]
    pub(crate) fn release(&self, output: &RefCell<Output>) {
        if self.end.get().is_some() {
            self.send_delayed(output);
        }
    }

    #[cold]
    fn send_delayed(&self, output: &RefCell<Output>) {
        self.end.set(None);
        output.borrow_mut().append(&self.delayed.take());
    }
}
