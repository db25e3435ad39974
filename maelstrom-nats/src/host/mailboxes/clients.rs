//! Keeps the clients' connection open, subscribed, and on the same server as the members' connection.
//!
//! When the host leaves a server that still runs, the old connection serves until the new one has been up for
//! a while, and is then drained.

use std::{
    cell::Cell,
    future::pending,
    mem::take,
    time::{Duration, Instant},
};

use async_nats::Message;
use maelstrom::{Error, Result};
use maelstrom_host::__private::{PROBE, RateLimitedLog, error_body};
use tokio::{select, time::timeout};

use super::{ClientMail, QUEUE_GROUP, access::Access, classify};
use crate::{
    host::{
        client_connection::{CLOSE_TIMEOUT, ClientConnection, Handshake, Incoming, Mark, Violation},
        service_api,
    },
    subjects::{DISCOVERY, Subjects, is_client_inbox},
};

/// The least time between two attempts to connect, or to learn the server's `max_payload`.
const ATTEMPT_INTERVAL: Duration = Duration::from_millis(500);
/// How long the old and the new connection are both in the queue group. No server confirms that the other servers have heard of a
/// subscription.
const OVERLAP_TIME: Duration = Duration::from_secs(1);
/// The timeout for draining an old connection.
const DRAIN_TIME: Duration = Duration::from_secs(2);

pub(in crate::host) struct Clients {
    current: Option<Link>,
    former: Option<Link>,
    handshake: Handshake,
    subjects: Subjects,
    patterns: [(ClientMail, String); 4],
    probe_subject: String,
    has_probe_returned: bool,
    last_attempt: Option<Instant>,
    last_limit_check: Cell<Option<Instant>>,
    failures: RateLimitedLog,
}

struct Link {
    connection: ClientConnection,
    /// The [session](crate::connection::Connection::session) of the members' connection that this one follows.
    session: u64,
    subscriptions: Vec<ClientMail>,
    access: Access,
    is_leaving: bool,
    /// Since when the connection that replaces this one is up.
    overlapping_since: Option<Instant>,
    draining_since: Option<Instant>,
}

impl Clients {
    pub(super) fn new(handshake: Handshake, subjects: Subjects, host: &str) -> Self {
        Self {
            current: None,
            former: None,
            handshake,
            patterns: [
                (ClientMail::Request, subjects.request(">")),
                (ClientMail::DirectRequest, subjects.direct(host, ">")),
                (ClientMail::Discovery, subjects.hosts()),
                (ClientMail::ServiceApi, service_api::SUBJECTS.to_owned()),
            ],
            probe_subject: subjects.direct(host, PROBE),
            subjects,
            has_probe_returned: false,
            last_attempt: None,
            last_limit_check: Cell::new(None),
            failures: RateLimitedLog::default(),
        }
    }

    /// Waits for the next message from a client, on the current connection or the one that it replaces. This is cancel safe.
    pub(super) async fn next(&mut self) -> (ClientMail, Message) {
        loop {
            let (incoming, is_of_former) = select! {
                incoming = next_of(self.current.as_mut()) => (incoming, false),
                incoming = next_of(self.former.as_mut()) => (incoming, true),
            };

            if let Some(message) = self.receive(incoming, is_of_former)
                && let Some(mail) = classify(&self.patterns, &message)
            {
                return (mail, message);
            }
        }
    }

    pub(super) fn connect_if_due(&mut self) {
        let session = self.handshake.members.session();
        if let Some(link) = self.current.take_if(|link| Some(link.session) != session)
            && link.is_leaving
        {
            self.former.get_or_insert(link);
        }
        self.drain_former_if_due();

        let Some(session) = session.filter(|_| self.current.is_none() && is_due(self.last_attempt)) else {
            return;
        };
        self.last_attempt = Some(Instant::now());
        self.current = Some(Link {
            connection: ClientConnection::begin(self.handshake.clone()),
            session,
            subscriptions: Vec::new(),
            access: Access::new(self.probe_subject.clone()),
            is_leaving: false,
            overlapping_since: None,
            draining_since: None,
        });

        if self.former.is_none() {
            self.take_over();
        }
    }

    /// Marks the current connection as leaving, so that it is kept for draining when the members' session ends.
    pub(super) fn prepare_to_leave(&mut self) {
        if let Some(link) = &mut self.current {
            link.is_leaving = true;
        }
    }

    /// Whether the current connection's server is in lame duck mode, and the host is not leaving it yet. Behind a load balancer,
    /// the members' connection may be at another server, and not be told.
    pub(super) fn has_lame_duck(&self) -> bool {
        self.current.as_ref().is_some_and(|link| !link.is_leaving && link.connection.is_lame_duck())
    }

    /// Returns the id of the connection that is used for replies.
    pub(in crate::host) fn session(&self) -> Option<u32> {
        self.active().map(|link| link.connection.id)
    }

    pub(in crate::host) fn takes_requests(&self) -> bool {
        self.active()
            .is_some_and(|link| link.connection.is_up() && link.subscriptions.contains(&ClientMail::Request))
    }

    /// Joins or leaves the queue group.
    pub(in crate::host) fn take_requests(&mut self, is_wanted: bool) {
        for link in
            self.current.iter_mut().chain(&mut self.former).filter(|link| link.draining_since.is_none())
        {
            link.set_subscription(&self.patterns[ClientMail::Request as usize], is_wanted);
        }
    }

    /// Publishes a probe, which tests the permissions that serving clients needs. If a subscription was refused, it also repeats
    /// all subscriptions. The server ignores those that it already has, so no call is harmed.
    pub(in crate::host) fn send_probe(&mut self) {
        let Some(link) = self.current.as_mut().filter(|_| self.former.is_none()) else { return };
        let Some(subjects) = link.access.begin_probe() else { return };

        if link.access.lacks_subscription() {
            for mail in &link.subscriptions {
                link.subscribe(&self.patterns[*mail as usize]);
            }
        }

        for subject in subjects {
            link.connection.publish_empty(&subject);
        }
        link.connection.mark(Mark::Probe);
    }

    /// Returns whether a probe has come back from the server since the last call.
    pub(in crate::host) fn take_returned_probe(&mut self) -> bool {
        take(&mut self.has_probe_returned)
    }

    /// Returns what the server refuses although clients need it, and the next step.
    pub(in crate::host) fn refusal(&self) -> Option<String> {
        self.active()?.access.refusal()
    }

    /// Publishes a reply to a client. A reply is never split into pieces, since a client may use any NATS library.
    pub(in crate::host) fn reply(&self, inbox: &str, payload: &[u8], error: Option<&Error>) -> Result<()> {
        // A node may have taken the name from a payload.
        if !is_client_inbox(inbox) {
            return Err(Error::crash("its receiver is no client's inbox"));
        }

        let members = &self.handshake.members;
        let link = self.active().ok_or_else(|| Error::timeout("there is no connection to NATS"))?;

        let bytes = payload.len();
        let limit = self.max_payload();
        if bytes > limit {
            if is_due(self.last_limit_check.get()) {
                self.last_limit_check.set(Some(Instant::now()));
                link.connection.update_max_payload(self.handshake.clone());
            }
            return Err(Error::crash(format_args!(
                "the reply has {bytes} bytes, but the server's max_payload is {limit}"
            )));
        }

        // The server would close the connection over headers that it can't take.
        let headers = error
            .map(service_api::error_headers)
            .filter(|headers| bytes + headers.len() <= limit && members.supports_headers());

        link.connection.publish(inbox, &headers.unwrap_or_default(), payload)?;
        link.access.note_reply(inbox);
        Ok(())
    }

    pub(in crate::host) fn max_payload(&self) -> usize {
        let of_clients = self.active().and_then(|link| link.connection.max_payload());
        of_clients.unwrap_or_else(|| self.handshake.members.max_payload())
    }

    /// Refuses the requests that are still on their way, and waits a while for the replies to leave.
    pub(super) async fn close(mut self) {
        for link in [self.former.take(), self.current.take()] {
            self.current = link;
            timeout(CLOSE_TIMEOUT, self.refuse_last_requests()).await.ok();

            if let Some(link) = self.current.take() {
                link.connection.close().await;
            }
        }
    }

    /// Returns the connection for replies.
    fn active(&self) -> Option<&Link> {
        let is_usable = |link: &&Link| link.connection.is_up() || self.former.is_none();
        self.current.as_ref().filter(is_usable).or(self.former.as_ref())
    }

    /// Handles an event of a connection. Returns the message if it is one that the host has to handle.
    fn receive(&mut self, incoming: Option<Incoming>, is_of_former: bool) -> Option<Message> {
        let link = if is_of_former { self.former.as_mut() } else { self.current.as_mut() }?;

        match incoming {
            Some(Incoming::Message(message)) => {
                let is_probe = message.reply.is_none() && link.access.note_message(&message.subject);
                return (!is_probe).then_some(message);
            }
            Some(Incoming::Error(text)) => {
                match Violation::read(&text) {
                    Some(Violation::Publication(subject)) if link.access.note_refused_message(&subject) => {
                        return None;
                    }
                    Some(Violation::Subscription(subject)) if subject != service_api::SUBJECTS => {
                        link.access.note_refused_subscription(&subject);
                    }
                    // This one is made last.
                    Some(Violation::TooManySubscriptions) => {
                        link.access.note_refused_subscription(&self.subjects.request(">"));
                    }
                    _ => {}
                }
                self.failures.log(format_args!("NATS: the connection for clients: {text}"));
            }
            Some(Incoming::Mark(Mark::Probe)) => {
                link.access.end_probe();
                self.has_probe_returned = true;
            }
            Some(Incoming::Mark(Mark::Drain)) | None if is_of_former => self.take_over(),
            Some(Incoming::Mark(Mark::Drain)) | None => self.current = None,
        }
        None
    }

    fn drain_former_if_due(&mut self) {
        let Some(former) = &mut self.former else { return };

        let has_successor = self.current.as_ref().is_some_and(|link| link.connection.is_up());
        former.overlapping_since =
            has_successor.then(|| former.overlapping_since.unwrap_or_else(Instant::now));

        match former.draining_since {
            None if former.overlapping_since.is_some_and(|time| time.elapsed() > OVERLAP_TIME) => {
                former.drain();
            }
            Some(time) if time.elapsed() > DRAIN_TIME => self.take_over(),
            _ => {}
        }
    }

    /// Closes the replaced connection, and makes the subscriptions outside the queue group on the current one. If two connections
    /// had those subscriptions, a request would run twice.
    fn take_over(&mut self) {
        if let Some(former) = self.former.take() {
            tokio::spawn(former.connection.close());
        }

        let Some(link) = &mut self.current else { return };
        for pattern in self.patterns.iter().filter(|(mail, _)| *mail != ClientMail::Request) {
            link.set_subscription(pattern, true);
        }
    }

    async fn refuse_last_requests(&mut self) {
        let Some(link) = &mut self.current else { return };
        link.drain();

        let error = Error::temporarily_unavailable("this host is stopping");
        while let Some(incoming) = next_of(self.current.as_mut()).await
            && !matches!(incoming, Incoming::Mark(Mark::Drain))
        {
            // A client would take any answer to its discovery for that of a plain node.
            if let Incoming::Message(Message { subject, reply: Some(inbox), .. }) = incoming
                && self.subjects.type_of(&subject).is_some_and(|kind| kind != DISCOVERY)
                && let Err(failure) = self.reply(&inbox, error_body(&error).as_bytes(), Some(&error))
            {
                self.failures.log(format_args!("a message was dropped: {}", failure.text()));
            }
        }
    }
}

impl Link {
    fn set_subscription(&mut self, pattern @ (mail, _): &(ClientMail, String), is_wanted: bool) {
        if self.subscriptions.contains(mail) == is_wanted {
            return;
        }

        if is_wanted {
            self.subscribe(pattern);
            self.subscriptions.push(*mail);
        } else {
            self.connection.unsubscribe(*mail as usize);
            self.subscriptions.retain(|other| other != mail);
        }
    }

    fn subscribe(&self, (mail, subject): &(ClientMail, String)) {
        self.connection.subscribe(
            *mail as usize,
            subject,
            (*mail == ClientMail::Request).then_some(QUEUE_GROUP),
        );
    }

    fn drain(&mut self) {
        for mail in take(&mut self.subscriptions) {
            self.connection.unsubscribe(mail as usize);
        }

        self.connection.mark(Mark::Drain);
        self.draining_since = Some(Instant::now());
    }
}

fn is_due(last_attempt: Option<Instant>) -> bool {
    last_attempt.is_none_or(|time| time.elapsed() >= ATTEMPT_INTERVAL)
}

/// Returns the next event of a connection. Without a connection, it waits for ever.
async fn next_of(link: Option<&mut Link>) -> Option<Incoming> {
    match link {
        Some(link) => link.connection.next().await,
        None => pending().await,
    }
}
