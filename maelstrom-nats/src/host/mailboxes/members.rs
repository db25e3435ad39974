//! Reads the members' connection, even while the host's loop is busy.

use std::{
    collections::BTreeMap,
    mem::take,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use async_nats::{Event, Message, ServerError, Subscriber};
use futures_util::{
    StreamExt,
    stream::{AbortHandle, Abortable, SelectAll, abortable},
};
use maelstrom::Result;
use maelstrom_host::__private::{Budget, RateLimitedLog, Reservation};
use tokio::{select, sync::mpsc, time::interval};
use tracing::{info, warn};

use crate::{connection::Connection, host::client_connection::Violation};

/// How often a refused subscription is tried again.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);
/// The capacity for messages from nodes that the host has not handled yet. Further messages are dropped.
const MAX_UNREAD_BYTES: usize = 128 << 20;

/// What the server has said, and nobody has acted on yet.
#[derive(Clone, Default)]
pub(super) struct Notices(Arc<Mutex<Pending>>);

#[derive(Default)]
struct Pending {
    is_lame_duck: bool,
    refused_subjects: Vec<String>,
    errors: RateLimitedLog,
}

#[derive(Default)]
pub(super) struct Subscriptions {
    streams: SelectAll<Abortable<Subscriber>>,
    by_subject: BTreeMap<String, AbortHandle>,
}

impl Notices {
    pub(super) fn note(&self, event: &Event) {
        let mut pending = self.lock();
        pending.is_lame_duck |= *event == Event::LameDuckMode;

        match event {
            // A failed attempt has no useful text, and a full subscription would get a line for each message.
            Event::ClientError(_) | Event::SlowConsumer(_) | Event::Closed => {}
            Event::Connected => info!("NATS: {event}"),
            Event::ServerError(ServerError::Other(error)) => {
                if let Some(Violation::Subscription(subject)) = Violation::read(error) {
                    pending.refused_subjects.push(subject);
                }
                pending.errors.log(format_args!("NATS: {event}"));
            }
            _ => warn!("NATS: {event}"),
        }
    }

    pub(super) fn take_lame_duck(&self) -> bool {
        take(&mut self.lock().is_lame_duck)
    }

    fn lock(&self) -> MutexGuard<'_, Pending> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Subscriptions {
    /// Subscribes to a subject, replacing any earlier subscription to it.
    pub(super) async fn add(&mut self, connection: &Connection, subject: String) -> Result<()> {
        let (stream, handle) = abortable(connection.subscribe(subject.clone()).await?);
        self.streams.push(stream);

        if let Some(earlier) = self.by_subject.insert(subject, handle) {
            earlier.abort();
        }
        Ok(())
    }

    async fn renew_refused(&mut self, connection: &Connection, notices: &Notices) {
        let mut subjects = take(&mut notices.lock().refused_subjects);
        subjects.retain(|subject| self.by_subject.contains_key(subject));
        subjects.sort();
        subjects.dedup();

        for subject in subjects {
            // Subscribing fails only if the connection has given up, which ends all streams.
            self.add(connection, subject).await.ok();
        }
    }
}

/// Moves messages from the library's queues, which only count them, into one that is bounded in bytes.
pub(super) async fn read(
    connection: Connection,
    mut subscriptions: Subscriptions,
    notices: Notices,
    messages: mpsc::UnboundedSender<(Message, Reservation)>,
) {
    let unread = Budget::new(MAX_UNREAD_BYTES);
    let mut losses = RateLimitedLog::default();
    let mut retries = interval(RETRY_INTERVAL);

    loop {
        select! {
            () = messages.closed() => return,
            _ = retries.tick() => subscriptions.renew_refused(&connection, &notices).await,
            message = subscriptions.streams.next() => {
                let Some(message) = message else { return };

                match unread.try_reserve(message.length) {
                    Some(reservation) => _ = messages.send((message, reservation)),
                    None => losses.log("a message from a node was dropped, because the host is a slow consumer"),
                }
            }
        }
    }
}
