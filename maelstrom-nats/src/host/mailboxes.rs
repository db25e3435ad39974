//! A host's two connections, and all that it subscribes to.
//!
//! One carries the messages of members and operators, and the other those of clients. A message's connection and its subject decide what
//! it is. The subscription on which it arrives does not: a sender can make the library mistake that.

use std::{
    future::pending,
    time::{Duration, Instant},
};

use async_nats::{Event, Message, Subscriber};
use futures_util::{StreamExt, stream::SelectAll};
use maelstrom::{Error, Result};
use tokio::select;

use super::{
    client_connection::{ClientConnection, Handshake},
    log::{Rare, log},
    service_api,
};
use crate::{
    connection::{Connection, Outgoing},
    options::Options,
    subjects::{Subjects, is_client_inbox, matches, new_reserved_inbox},
};

pub(super) const USER: &str = "node";
/// NATS gives each request to one host of this group.
pub(super) const QUEUE_GROUP: &str = "nodes";
/// The host empties its subscriptions at once, so these are only for a burst.
const CAPACITY: usize = 16_384;
/// The host waits while its queue is full, so this has room for the pieces and pings of the longest line to four members.
const QUEUE_CAPACITY: usize = 8_192;
/// The least time between two attempts to open the clients' connection.
const ATTEMPT_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Clone, Copy)]
pub(super) enum Mail {
    Member(MemberMail),
    Client(ClientMail),
}

#[derive(Clone, Copy)]
pub(super) enum MemberMail {
    FromPeer,
    Operation,
    RollCall,
    /// The answer to this host's roll call.
    Report,
}

/// Its number is the id of its subscription.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ClientMail {
    /// From the queue group.
    Request,
    DirectRequest,
    CallForOffers,
    /// A server may let any tool ask for this.
    ServiceApi,
}

pub(super) struct Mailboxes {
    pub(super) members: Connection,
    /// These end only when that connection gives up.
    subscribers: SelectAll<Subscriber>,
    member_subjects: [(MemberMail, String); 4],
    clients: Option<Clients>,
    client_subjects: [(ClientMail, String); 4],
    handshake: Handshake,
    last_attempt: Option<Instant>,
    failures: Rare,
    subjects: Subjects,
    inbox: String,
}

struct Clients {
    connection: ClientConnection,
    /// The [session](Connection::session) of the members' connection that this one follows.
    session: u64,
    takes_requests: bool,
}

impl Mailboxes {
    /// Returns at once, and connects in the background.
    pub(super) async fn open(options: &Options, id: &str, host: &str) -> Result<Self> {
        let settings = options.identity(USER)?.name(id).client_capacity(QUEUE_CAPACITY);
        let settings = settings.subscription_capacity(CAPACITY).event_callback(async |event| {
            // A failed attempt has no useful text, and a full subscription would get a line for each message.
            if !matches!(event, Event::ClientError(_) | Event::SlowConsumer(_) | Event::Closed) {
                log(format_args!("NATS: {event}"));
            }
        });

        let members = Connection::begin(options, settings).await?;
        let subjects = options.subjects()?;
        let inbox = new_reserved_inbox();

        let member_subjects = [
            (MemberMail::FromPeer, subjects.node(id)),
            (MemberMail::Operation, subjects.operation("*", id)),
            (MemberMail::RollCall, subjects.roll_call()),
            (MemberMail::Report, inbox.clone()),
        ];
        let client_subjects = [
            (ClientMail::Request, subjects.request(">")),
            (ClientMail::DirectRequest, subjects.direct(host, ">")),
            (ClientMail::CallForOffers, subjects.hosts()),
            (ClientMail::ServiceApi, service_api::SUBJECTS.to_owned()),
        ];

        let mut subscribers = SelectAll::new();
        for (_, subject) in &member_subjects {
            subscribers.push(members.subscribe(subject.clone()).await?);
        }

        let handshake = Handshake {
            members: members.clone(),
            options: options.clone(),
            login: options.login(USER)?,
            name: format!("{id} for clients"),
        };
        Ok(Self {
            members,
            subscribers,
            member_subjects,
            clients: None,
            client_subjects,
            handshake,
            last_attempt: None,
            failures: Rare::default(),
            subjects,
            inbox,
        })
    }

    /// Returns `None` when the members' connection gives up. Dropping the future loses nothing.
    pub(super) async fn next(&mut self, includes_clients: bool) -> Option<(Mail, Message)> {
        loop {
            let (mail, message) = select! {
                message = self.subscribers.next() => {
                    let message = message?;
                    (classify(&self.member_subjects, &message).map(Mail::Member), message)
                }
                message = next_of_clients(&mut self.clients, &mut self.failures), if includes_clients => {
                    (classify(&self.client_subjects, &message).map(Mail::Client), message)
                }
            };

            if let Some(mail) = mail {
                return Some((mail, message));
            }
        }
    }

    /// Keeps the clients' connection at the server of the members' one, and closed while that is down.
    pub(super) fn connect_clients_if_due(&mut self) {
        let session = self.members.session();
        self.clients.take_if(|clients| Some(clients.session) != session);

        let is_due =
            self.clients.is_none() && self.last_attempt.is_none_or(|time| time.elapsed() >= ATTEMPT_INTERVAL);
        let Some(session) = session.filter(|_| is_due) else { return };

        let connection = ClientConnection::begin(self.handshake.clone());
        for (mail, subject) in self.client_subjects.iter().filter(|(mail, _)| *mail != ClientMail::Request) {
            connection.subscribe(*mail as usize, subject, None);
        }

        self.clients = Some(Clients { connection, session, takes_requests: false });
        self.last_attempt = Some(Instant::now());
    }

    pub(super) fn takes_requests(&self) -> bool {
        self.clients.as_ref().is_some_and(|clients| clients.takes_requests && clients.connection.is_up())
    }

    /// Joins or leaves the queue group.
    pub(super) fn take_requests(&mut self, is_wanted: bool) {
        let Some(clients) = self.clients.as_mut().filter(|clients| clients.takes_requests != is_wanted)
        else {
            return;
        };

        let id = ClientMail::Request as usize;
        if is_wanted {
            clients.connection.subscribe(id, &self.subjects.request(">"), Some(QUEUE_GROUP));
        } else {
            clients.connection.unsubscribe(id);
        }
        clients.takes_requests = is_wanted;
    }

    /// A client may use any library, so it gets no pieces. The errors are indefinite, because the node may have handled the request.
    pub(super) fn reply_to_client(&self, inbox: &str, payload: &[u8]) -> Result<()> {
        // A node may have taken the name from a payload.
        if !is_client_inbox(inbox) {
            return Err(Error::crash("its receiver is no client's inbox"));
        }

        let (bytes, limit) = (payload.len(), self.members.max_payload());
        if bytes > limit {
            return Err(Error::crash(format_args!(
                "the reply has {bytes} bytes, but the server's max_payload is {limit}"
            )));
        }

        let clients =
            self.clients.as_ref().ok_or_else(|| Error::timeout("there is no connection to NATS"))?;
        clients.connection.publish(inbox, payload)
    }

    pub(super) async fn call_the_roll(&self) -> Result<()> {
        self.members.publish(Outgoing::new(self.subjects.roll_call(), "").reply_to(self.inbox.as_str())).await
    }

    /// Waits a while for the published messages to leave.
    pub(super) async fn close(self) {
        self.members.flush().await;

        if let Some(clients) = self.clients {
            clients.connection.close().await;
        }
    }
}

fn classify<M: Copy>(subjects: &[(M, String)], message: &Message) -> Option<M> {
    subjects.iter().find(|(_, pattern)| matches(pattern, &message.subject)).map(|(mail, _)| *mail)
}

/// Forgets a connection that has ended, and then waits for ever.
async fn next_of_clients(clients: &mut Option<Clients>, failures: &mut Rare) -> Message {
    while let Some(Clients { connection, .. }) = clients {
        match connection.next().await {
            Some(Ok(message)) => return message,
            Some(Err(error)) => {
                failures.log(format_args!("NATS: the connection for clients: {}", error.text()));
            }
            None => *clients = None,
        }
    }
    pending().await
}
