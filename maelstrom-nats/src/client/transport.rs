//! The client's [`ClientTransport`] over NATS. It sends each attempt; `client/attempts.rs` of `maelstrom-host` follows it from there.
//!
//! # The subjects of an attempt
//! The queue group would do, except that a server keeps a silent host in it for seconds, and `nats-server` 2.9 for as long as it has
//! something to send there. It also knows no leader, to which a follower has to forward each request.
//!
//! So an attempt takes the first of these that the server permits, without the `direct` ones if the client has chosen no host:
//!
//! 1. `direct.HOST.$once`, then `request.$once`, if it has a key.
//! 2. `direct.HOST.TYPE`, then `request.TYPE`. `$once` carries any type, so not every user may send it. A key then goes into the payload.
//!
//! # Why that runs no request twice
//! A server delivers no message that it refuses, and an attempt goes on to the next subject only after a refusal. Each subject has one
//! of three [states](Permission):
//!
//! - **Unknown:** the attempt is published, and then waits for its refusal. That names only the subject, so no other attempt may leave
//!   meanwhile, which the `&mut self` of `send` ensures. Without a refusal, the attempt counts as sent, and the subject as assumed.
//! - **Assumed:** the attempt is published, and counts as sent. If a refusal comes after all, the attempt is lost, and is not repeated here.
//! - **Refused:** the subject is skipped. After a while it is unknown again, since permissions can change.

use std::{mem::replace, sync::Arc, time::Duration};

use async_nats::{Message, ServerError, StatusCode, Subscriber};
use futures_util::{FutureExt, StreamExt, future::LocalBoxFuture};
use maelstrom::{Error, RawPayload, Result, driver_api::once::KEYED};
use maelstrom_host::__private::{ClientTransport, Event, HostStatus, INBOX};
use serde::Serialize;
use serde_json::Value;
use tokio::{
    select,
    sync::Notify,
    task::yield_now,
    time::{sleep, timeout},
};
use tracing::warn;

use super::permissions::{Permission, Permissions};
use crate::{
    connection::{Connection, Outgoing},
    options::Options,
    subjects::Subjects,
};

const USER: &str = "client";
/// How long the first message on a subject waits for its refusal, if no host answers.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(1);
const CONNECT_PAUSE: Duration = Duration::from_millis(250);
/// The number of received bytes between two checks that can indicate congestion. It is more than the pings of one round take.
const CONGESTION_BYTES: u64 = 1_024;

// The last word of a reply's subject is one of these, or the `msg_id` of its attempt.
const OF_STATUS: &str = "offer";
const OF_ONE_WAY: &str = "none";

pub(crate) struct Transport {
    options: Options,
    subjects: Subjects,
    link: Link,
    /// The replacement of a link that has been given up.
    next_link: Option<LocalBoxFuture<'static, Result<Link>>>,
    /// Why the last replacement has failed.
    failure: Option<Error>,
    /// The number of bytes that had arrived at the last check for congestion. The next field says whether a whole message has
    /// arrived since.
    received_bytes: u64,
    has_received: bool,
}

/// A connection to NATS, with the state that has to be replaced when the connection gives up reconnecting.
struct Link {
    connection: Connection,
    /// Distinguishes this link's sessions from those of other links.
    id: u64,
    permissions: Permissions,
    lame_duck: Arc<Notify>,
    inbox: String,
    replies: Subscriber,
}

impl Link {
    async fn open(options: Options) -> Result<Self> {
        let permissions = Permissions::new(options.subjects()?);
        let lame_duck = Arc::new(Notify::new());

        let (refusals, notice) = (permissions.clone(), Arc::clone(&lame_duck));
        let settings = options.identity(USER)?.event_callback(move |event| {
            match event {
                async_nats::Event::ServerError(ServerError::Other(error)) => refusals.note_error(&error),
                async_nats::Event::LameDuckMode => notice.notify_one(),
                _ => {}
            }
            async {}
        });

        let connection = Connection::connect(&options, settings).await?;
        let inbox = connection.new_inbox();
        let replies = connection.subscribe(format!("{inbox}.*")).await?;

        Ok(Self { connection, id: rand::random(), permissions, lame_duck, inbox, replies })
    }
}

impl ClientTransport for Transport {
    async fn send(
        &mut self,
        host: Option<&str>,
        msg_id: Option<u64>,
        payload: &RawPayload<'_>,
    ) -> Result<bool> {
        // Without an inbox, the request would take effect and get no reply.
        if self.session().is_none() || self.link.permissions.is_inbox_refused() {
            return Err(Error::temporarily_unavailable(self.why_silent().text()));
        }

        // A host wants a subject for the reply even of a one-way message, since that is the sender's name.
        let inbox = msg_id.map_or_else(|| self.inbox_for(OF_ONE_WAY), |id| self.inbox_for(id));

        if let Some(is_direct) = self.send_if_permitted(host, payload.kind(), payload, &inbox).await? {
            return Ok(is_direct);
        }
        if payload.kind() != KEYED {
            return Err(self.refusal(payload.kind()));
        }

        // The server refuses `$once`, but may permit the type within.
        let (key, request): (Value, RawPayload<'_>) = (payload.field("key")?, payload.field("request")?);
        let sent = self.send_if_permitted(host, request.kind(), &(key, &request), &inbox).await?;
        sent.ok_or_else(|| self.refusal(request.kind()))
    }

    async fn ask_for_statuses(&mut self) {
        let subject = self.subjects.hosts();

        // A question that is lost is asked again soon.
        if !self.is_refused(&subject) {
            let question = Outgoing::new(subject, "{}").reply_to(self.inbox_for(OF_STATUS));
            self.link.connection.publish(question).await.ok();
        }
    }

    async fn next(&mut self) -> Event {
        loop {
            self.await_link().await;

            let message = select! {
                message = self.link.replies.next() => message,
                () = self.link.lame_duck.notified() => return Event::Closing,
            };

            match message.map(|message| self.event_of(message)) {
                Some(Some(event)) => return event,
                Some(None) => {}
                None => self.replace_link(Duration::ZERO),
            }
        }
    }

    fn session(&self) -> Option<u64> {
        let session = self.link.connection.session().filter(|_| self.next_link.is_none())?;
        Some(self.link.id.wrapping_add(session))
    }

    fn is_congested(&mut self) -> bool {
        let bytes = self.link.connection.received_bytes();
        let is_receiving = bytes > replace(&mut self.received_bytes, bytes) + CONGESTION_BYTES;
        let has_whole_message = replace(&mut self.has_received, false);

        !has_whole_message && (is_receiving || self.link.connection.is_sending())
    }

    fn why_silent(&self) -> Error {
        if self.session().is_none() {
            return self
                .failure
                .clone()
                .unwrap_or_else(|| Error::temporarily_unavailable("there is no connection to NATS"));
        }

        self.missing_permission().unwrap_or_else(|| Error::temporarily_unavailable(format_args!(
            "no host of the service `{}` answers on `{}`: check that one runs, and that this user may publish there",
            self.subjects.service(),
            self.subjects.hosts(),
        )))
    }

    async fn has_other_way(&self) -> bool {
        self.session().is_some()
            && (self.missing_permission().is_some() || self.link.connection.knows_other_server().await)
    }

    async fn reconnect(&mut self) {
        // A server does not restore a subscription when its permission returns.
        if self.missing_permission().is_some() {
            self.replace_link(Duration::ZERO);
        } else {
            self.link.connection.reconnect().await;
        }
    }

    async fn flush(&self) {
        self.link.connection.flush().await;
    }
}

impl Transport {
    pub(crate) async fn connect(options: Options) -> Result<Self> {
        Ok(Self {
            subjects: options.subjects()?,
            link: Link::open(options.clone()).await?,
            options,
            next_link: None,
            failure: None,
            received_bytes: 0,
            has_received: false,
        })
    }

    fn replace_link(&mut self, pause: Duration) {
        let options = self.options.clone();
        self.next_link = Some(sleep(pause).then(|()| Link::open(options)).boxed_local());
    }

    /// Waits until the replacement link is up, and retries after each failure. Even a refusal may pass, as when a credentials file
    /// is renewed. This is cancel safe.
    async fn await_link(&mut self) {
        while let Some(next_link) = &mut self.next_link {
            match next_link.await {
                Ok(link) => {
                    self.link = link;
                    self.next_link = None;
                    self.failure = None;
                }
                Err(error) => {
                    self.failure = Some(error);
                    self.replace_link(CONNECT_PAUSE);
                }
            }
        }
    }

    fn event_of(&mut self, message: Message) -> Option<Event> {
        self.has_received = true;

        match message.subject.rsplit('.').next()? {
            // The server answers if no host does.
            OF_STATUS => message.status.is_none().then(|| Event::Status(HostStatus::read(&message.payload))),
            OF_ONE_WAY => {
                let answer = String::from_utf8_lossy(&message.payload);
                warn!(status = ?message.status, "dropped the answer to a one-way message: {answer:.200}");
                None
            }
            msg_id => {
                let body = match message.status {
                    Some(StatusCode::NO_RESPONDERS) => {
                        Err(Error::temporarily_unavailable("no host of the service takes requests"))
                    }
                    _ => Ok(message.payload),
                };
                Some(Event::Reply { msg_id: msg_id.parse().ok()?, body })
            }
        }
    }

    /// Returns what keeps this user from finding any host.
    fn missing_permission(&self) -> Option<Error> {
        if self.link.permissions.is_inbox_refused() {
            return Some(not_permitted("subscribe", &format!("{INBOX}>")));
        }

        let hosts = self.subjects.hosts();
        self.is_refused(&hosts).then(|| not_permitted("publish", &hosts))
    }

    /// Returns whether the message went to that host, or `None` if the server refuses the subjects of this type.
    async fn send_if_permitted(
        &self,
        host: Option<&str>,
        kind: &str,
        payload: &impl Serialize,
        inbox: &str,
    ) -> Result<Option<bool>> {
        let direct = host.map(|host| (self.subjects.direct(host, kind), true));

        for (subject, is_direct) in direct.into_iter().chain([(self.subjects.request(kind), false)]) {
            let permission = self.link.permissions.of(&subject);
            if permission == Permission::Refused {
                continue;
            }

            let message = Outgoing::new(subject.as_str(), serde_json::to_vec(payload)?).reply_to(inbox);
            self.link.connection.publish(message).await?;

            if permission == Permission::Assumed || !self.wait_for_refusal(&subject).await {
                return Ok(Some(is_direct));
            }
        }
        Ok(None)
    }

    /// Returns whether the server refuses the first message on a subject.
    ///
    /// The server works in order: once a later question has its answer, no refusal comes any more.
    async fn wait_for_refusal(&self, subject: &str) -> bool {
        let round_trip = async {
            let question = self.subjects.hosts();
            let inbox = self.link.connection.new_inbox();
            let mut answers = self.link.connection.subscribe(inbox.clone()).await.ok()?;

            self.link.connection.publish(Outgoing::new(question, "{}").reply_to(inbox)).await.ok()?;
            answers.next().await
        };

        select! {
            () = self.link.permissions.until_refused(subject) => {}
            // The library reports a refusal from another task.
            _ = timeout(REFUSAL_TIMEOUT, round_trip) => yield_now().await,
        }

        let is_refused = self.is_refused(subject);
        if !is_refused {
            self.link.permissions.assume(subject);
        }
        is_refused
    }

    fn is_refused(&self, subject: &str) -> bool {
        self.link.permissions.of(subject) == Permission::Refused
    }

    /// Returns the error for a type that was not sent.
    fn refusal(&self, kind: &str) -> Error {
        let error = not_permitted("publish", &self.subjects.request(kind));

        // The user may be limited to `direct`, which needs a status.
        if !self.is_refused(&self.subjects.direct("*", kind)) {
            return Error::temporarily_unavailable(format_args!(
                "no host offers to take requests, and {}",
                error.text()
            ));
        }
        error
    }

    fn inbox_for(&self, purpose: impl std::fmt::Display) -> String {
        format!("{}.{purpose}", self.link.inbox)
    }
}

/// Returns the error for a subject that the server refuses. The error code ends the retries, and says nothing
/// about earlier attempts.
fn not_permitted(action: &str, subject: &str) -> Error {
    Error::not_supported(format_args!("the NATS server does not permit this user to {action} to `{subject}`"))
}
