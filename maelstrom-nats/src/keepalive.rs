//! A keepalive that distinguishes a silent server from a slow link: a connection stays open as long as any
//! bytes arrive.
//!
//! The library counts only whole messages, so its short timeout would end every long transfer. These pings
//! also leave without waiting for their replies. So a long round trip does not count as silence, and the
//! server hears of a receiver that is far behind.

use std::{
    mem::replace,
    sync::{
        Arc, Weak,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::Duration,
};

use async_nats::{Client, Subscriber, connection::State};
use maelstrom::{Error, Result};
use tokio::{
    sync::Mutex,
    time::{sleep, timeout},
};

/// The interval between pings. Time is counted in these intervals, so that a stall of this process is not blamed on the server.
pub(crate) const PING_INTERVAL: Duration = Duration::from_millis(250);
/// The server counts as gone after this many intervals without a byte.
const MAX_SILENT_INTERVALS: usize = 6;
/// The further intervals that the first ping of a connection gets for its round trip.
const FIRST_PING_INTERVALS: usize = 8;
/// The number of bytes that the slowest supported link sends in one ping interval.
const BYTES_PER_INTERVAL: usize = 100_000;

pub(crate) struct Keepalive {
    client: Client,
    /// A subscription that exists only to be drained. The library has no method for a ping, but sends one whenever a subscription
    /// is drained.
    drained: Mutex<Subscriber>,
    /// The number of intervals from now in which no reply can be expected.
    grace: AtomicUsize,
}

impl Keepalive {
    /// Watches the connection until the result is dropped.
    pub(crate) async fn start(client: Client) -> Result<Arc<Self>> {
        let drained = client.subscribe(client.new_inbox()).await.map_err(Error::temporarily_unavailable)?;
        let keepalive = Arc::new(Self { client, drained: Mutex::new(drained), grace: AtomicUsize::new(0) });

        tokio::spawn(watch(Arc::downgrade(&keepalive)));
        Ok(keepalive)
    }

    /// Extends the grace period for a sent message of this size, since the next ping has to wait behind it.
    pub(crate) fn note_sent(&self, bytes: usize) {
        self.grace.fetch_max(bytes / BYTES_PER_INTERVAL, Relaxed);
    }

    /// Whether the server is not expected to answer yet.
    pub(crate) fn has_grace(&self) -> bool {
        self.grace.load(Relaxed) > 0
    }

    /// Queues a ping behind all that was published, unless the queue stays full.
    pub(crate) async fn ping(&self) {
        timeout(PING_INTERVAL, async { self.drained.lock().await.drain().await }).await.ok();
    }

    /// Uses up one interval of the grace period. Returns false if none was left.
    fn use_grace(&self) -> bool {
        self.grace.try_update(Relaxed, Relaxed, |intervals| intervals.checked_sub(1)).is_ok()
    }

    pub(crate) async fn reconnect(&self) {
        // The library would wait without a limit to close a socket that is full. Its own pings end such a connection.
        if timeout(PING_INTERVAL, self.client.flush()).await.is_ok() {
            self.client.force_reconnect().await.ok();
        }
    }
}

async fn watch(keepalive: Weak<Keepalive>) {
    let mut last_session = 0;
    let mut last_bytes = 0;
    let mut silent_intervals = 0;

    loop {
        sleep(PING_INTERVAL).await;
        let Some(keepalive) = keepalive.upgrade() else { return };
        if keepalive.client.connection_state() != State::Connected {
            continue;
        }

        let statistics = keepalive.client.statistics();
        let session = statistics.connects.load(Relaxed);
        if replace(&mut last_session, session) != session {
            keepalive.grace.fetch_max(FIRST_PING_INTERVALS, Relaxed);
        }

        let bytes = statistics.in_bytes.load(Relaxed);
        let has_received = replace(&mut last_bytes, bytes) != bytes;
        silent_intervals = if keepalive.use_grace() || has_received { 0 } else { silent_intervals + 1 };

        if silent_intervals < MAX_SILENT_INTERVALS {
            keepalive.ping().await;
        } else {
            keepalive.reconnect().await;
        }
    }
}
