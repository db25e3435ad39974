//! A host's two connections, and all that it subscribes to.
//!
//! One carries the messages of members and operators, and the other those of clients. A message's connection and its subject decide what
//! it is. The subscription on which it arrives does not: a sender can make the library mistake that.

mod members;

use std::{
    future::pending,
    sync::Arc,
    time::{Duration, Instant},
};

use async_nats::{Event, Message};
use futures_util::stream::SelectAll;
use maelstrom::{Error, Result};
use tokio::{
    select,
    sync::{Notify, mpsc},
    time::timeout,
};

use super::{
    client_connection::{CLOSE_TIMEOUT, ClientConnection, Handshake},
    lines::error_body,
    log::Rare,
    service_api,
};
use crate::{
    budget::{Budget, Reservation},
    connection::{Connection, Outgoing},
    options::Options,
    pieces,
    subjects::{DISCOVERY, Subjects, is_client_inbox, matches, new_reserved_inbox},
};

pub(super) const USER: &str = "node";
/// NATS gives each request to one host of this group.
pub(super) const QUEUE_GROUP: &str = "nodes";
/// A task empties the subscriptions at once, so these are only for a burst.
const CAPACITY: usize = 16_384;
/// The host waits while its queue is full, so this has room for the pieces and pings of the longest line to four members.
const QUEUE_CAPACITY: usize = 8_192;
/// Further messages to nodes are dropped. The largest batch fits in once for each of four members.
const MAX_UNSENT_BYTES: usize = 200 << 20;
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
    /// The server's notice that a message has no receiver.
    NoReceiver,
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
    /// This ends only when that connection gives up.
    from_members: mpsc::UnboundedReceiver<(Message, Reservation)>,
    unsent: Budget,
    member_subjects: [(MemberMail, String); 5],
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
        let subjects = options.subjects()?;
        options.addresses()?;

        // Unlike a wrong name or URL, a file may be unreadable only for a moment, while it is renewed.
        let may_pass = |error: Error| Error::temporarily_unavailable(error.text());
        let login = options.login(USER).map_err(may_pass)?;
        let settings = options.identity(USER).map_err(may_pass)?;

        let lame_duck = Arc::new(Notify::new());
        let notice = Arc::clone(&lame_duck);
        let settings = settings.name(id).client_capacity(QUEUE_CAPACITY).subscription_capacity(CAPACITY);
        let settings = settings.event_callback(move |event| {
            members::log_event(&event);
            if event == Event::LameDuckMode {
                notice.notify_one();
            }
            async {}
        });

        let members = Connection::begin(options, settings).await?;
        let inbox = new_reserved_inbox();

        let member_subjects = [
            (MemberMail::FromPeer, subjects.node(id)),
            (MemberMail::Operation, subjects.operation("*", id)),
            (MemberMail::RollCall, subjects.roll_call()),
            (MemberMail::Report, inbox.clone()),
            (MemberMail::NoReceiver, format!("{inbox}.>")),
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

        let (messages, from_members) = mpsc::unbounded_channel();
        tokio::spawn(members::read(members.clone(), subscribers, lame_duck, messages));

        let handshake = Handshake {
            members: members.clone(),
            options: options.clone(),
            login,
            name: format!("{id} for clients"),
        };
        Ok(Self {
            members,
            from_members,
            unsent: Budget::new(MAX_UNSENT_BYTES),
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
                message = self.from_members.recv() => {
                    let (message, _) = message?;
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

    /// Publishes a message of the node to a node or an operator.
    pub(super) async fn publish(&self, message: Outgoing, piece_bytes: usize) -> Result<()> {
        let Some(payload) = self.unsent.admit(message.payload) else {
            return Err(Error::temporarily_unavailable(format_args!(
                "{} MiB of messages wait for the network",
                MAX_UNSENT_BYTES >> 20
            )));
        };
        pieces::publish_within(&self.members, Outgoing { payload, ..message }, piece_bytes).await
    }

    /// Returns the reply subject that brings [`MemberMail::NoReceiver`] for a valid id.
    pub(super) fn notice_subject(&self, receiver: &str) -> String {
        format!("{}.{receiver}", self.inbox)
    }

    /// A client may use any library, so it gets no pieces. The errors are indefinite, because the node may have handled the request.
    pub(super) fn reply_to_client(&self, inbox: &str, payload: &[u8], error: Option<&Error>) -> Result<()> {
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

        // The server would close the connection over headers that it can't take.
        let headers = error
            .map(service_api::error_headers)
            .filter(|headers| bytes + headers.len() <= limit && self.members.supports_headers());

        let clients =
            self.clients.as_ref().ok_or_else(|| Error::timeout("there is no connection to NATS"))?;
        clients.connection.publish(inbox, &headers.unwrap_or_default(), payload)
    }

    pub(super) async fn call_the_roll(&self) -> Result<()> {
        self.members.publish(Outgoing::new(self.subjects.roll_call(), "").reply_to(self.inbox.as_str())).await
    }

    /// Refuses the requests that are still on their way, and waits a while for the published messages to leave.
    pub(super) async fn close(mut self) {
        self.members.flush().await;
        timeout(CLOSE_TIMEOUT, self.refuse_last_requests()).await.ok();

        if let Some(clients) = self.clients {
            clients.connection.close().await;
        }
    }

    async fn refuse_last_requests(&mut self) {
        let Some(clients) = &self.clients else { return };
        clients.connection.drain(self.client_subjects.iter().map(|(mail, _)| *mail as usize));

        let error = Error::temporarily_unavailable("this host is stopping");
        while let Some(clients) = &mut self.clients
            && let Some(message) = clients.connection.next_until_drained().await
        {
            // A client would take any answer to its discovery for that of a plain node.
            if let Ok(Message { subject, reply: Some(inbox), .. }) = message
                && self.subjects.type_of(&subject).is_some_and(|kind| kind != DISCOVERY)
                && let Err(failure) =
                    self.reply_to_client(&inbox, error_body(&error).as_bytes(), Some(&error))
            {
                self.failures.log(format_args!("a message was dropped: {}", failure.text()));
            }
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
