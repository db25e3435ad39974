//! A host's two connections, and all that it subscribes to.
//!
//! One carries the messages of members and operators, and the other those of clients. A message's connection and its subject decide what
//! it is. The subscription on which it arrives does not: a sender can make the library mistake that.

mod access;
mod clients;
mod members;
mod servers;

use async_nats::Message;
use maelstrom::{Error, Result};
use maelstrom_host::__private::{Budget, Reservation, Servers};
use tokio::{select, sync::mpsc};
use tracing::warn;

use self::{
    clients::Clients,
    members::{Notices, Subscriptions},
    servers::ServerWatch,
};
use super::client_connection::{Handshake, Surveyor};
use crate::{
    connection::{Connection, Outgoing},
    options::Options,
    pieces,
    subjects::{Subjects, matches, new_reserved_inbox},
};

pub(super) const USER: &str = "node";
/// NATS gives each request to one host of this group.
pub(super) const QUEUE_GROUP: &str = "nodes";
/// The capacity of each subscription, in messages. A task empties the subscriptions at once, so it is only needed for a burst.
const CAPACITY: usize = 16_384;
/// The capacity of the library's queue of outgoing messages. The host waits while the queue is full, so it is large enough for the
/// pieces and pings of the longest line to four members.
const QUEUE_CAPACITY: usize = 8_192;
/// The capacity for unsent messages to nodes, beyond which they are dropped. The largest batch fits in once for each of four
/// members.
const MAX_UNSENT_BYTES: usize = 200 << 20;

#[derive(Clone, Copy)]
pub(super) enum Mailbox {
    Member(MemberMail),
    Client(ClientMail),
}

#[derive(Clone, Copy)]
pub(super) enum MemberMail {
    FromPeer,
    Operation,
    StatusPoll,
    /// The answer to this host's status poll.
    Report,
    /// The server's notice that a message has no receiver.
    NoReceiver,
}

/// The kind of a message from a client. Each discriminant is the id of the corresponding subscription.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ClientMail {
    /// From the queue group.
    Request,
    DirectRequest,
    Discovery,
    /// A server may let any tool ask for this.
    ServiceApi,
}

pub(super) struct Mailboxes {
    pub(super) members: Connection,
    /// The messages from the members' connection. The channel closes only when that connection gives up reconnecting.
    from_members: mpsc::UnboundedReceiver<(Message, Reservation)>,
    unsent: Budget,
    member_subjects: [(MemberMail, String); 5],
    notices: Notices,
    pub(super) clients: Clients,
    watch: ServerWatch,
    subjects: Subjects,
    inbox: String,
}

impl Mailboxes {
    /// Returns at once, and connects in the background.
    pub(super) async fn open(options: &Options, id: &str, host: &str) -> Result<Self> {
        let subjects = options.subjects()?;
        let login = options.login(USER)?;
        let settings = options.identity(USER)?;

        let notices = Notices::default();
        let shared = notices.clone();
        let settings = settings.name(id).client_capacity(QUEUE_CAPACITY).subscription_capacity(CAPACITY);
        let settings = settings.event_callback(move |event| {
            shared.note(&event);
            async {}
        });

        let members = Connection::begin(options, settings).await?;
        let inbox = new_reserved_inbox();

        let member_subjects = [
            (MemberMail::FromPeer, subjects.node(id)),
            (MemberMail::Operation, subjects.operation("*", id)),
            (MemberMail::StatusPoll, subjects.status_poll()),
            (MemberMail::Report, inbox.clone()),
            (MemberMail::NoReceiver, format!("{inbox}.>")),
        ];

        let mut subscriptions = Subscriptions::default();
        for (_, subject) in &member_subjects {
            subscriptions.add(&members, subject.clone()).await?;
        }

        let (messages, from_members) = mpsc::unbounded_channel();
        tokio::spawn(members::read(members.clone(), subscriptions, notices.clone(), messages));

        let handshake = Handshake {
            members: members.clone(),
            options: options.clone(),
            login,
            name: format!("{id} for clients"),
        };
        let surveyor = Surveyor {
            handshake: Handshake { name: format!("{id} for a survey"), ..handshake.clone() },
            addresses: options.addresses()?,
            status_poll: subjects.status_poll(),
            node: id.into(),
        };

        Ok(Self {
            members,
            from_members,
            unsent: Budget::new(MAX_UNSENT_BYTES),
            member_subjects,
            notices,
            clients: Clients::new(handshake, subjects.clone(), host),
            watch: ServerWatch::new(surveyor),
            subjects,
            inbox,
        })
    }

    /// Returns `None` when the members' connection gives up. Dropping the future loses nothing.
    pub(super) async fn next(&mut self, includes_clients: bool) -> Option<(Mailbox, Message)> {
        loop {
            let (mail, message) = select! {
                message = self.from_members.recv() => {
                    let (message, _) = message?;
                    (classify(&self.member_subjects, &message).map(Mailbox::Member), message)
                }
                (mail, message) = self.clients.next(), if includes_clients => (Some(Mailbox::Client(mail)), message),
            };

            if let Some(mail) = mail {
                return Some((mail, message));
            }
        }
    }

    /// Leaves a server that is stopping or cut off, and lets the clients' connection follow.
    pub(super) fn tend_connections(&mut self) {
        let members = self.members.clone();

        if self.notices.take_lame_duck() || self.clients.has_lame_duck() {
            self.clients.prepare_to_leave();
            tokio::spawn(async move { members.leave_server().await });
        } else if self.watch.advance() {
            warn!("NATS: leaving a server that has lost its routes to the others");
            self.clients.prepare_to_leave();
            tokio::spawn(async move { members.reconnect().await });
        }

        self.clients.connect_if_due();
    }

    pub(super) fn servers(&self) -> Option<Servers> {
        self.watch.servers.clone()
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

    pub(super) async fn poll_status(&self) -> Result<()> {
        self.members
            .publish(Outgoing::new(self.subjects.status_poll(), "").reply_to(self.inbox.as_str()))
            .await
    }

    /// Refuses the requests that are still on their way, and waits a while for the published messages to leave.
    pub(super) async fn close(self) {
        self.members.flush().await;
        self.clients.close().await;
    }
}

fn classify<M: Copy>(subjects: &[(M, String)], message: &Message) -> Option<M> {
    subjects.iter().find(|(_, pattern)| matches(pattern, &message.subject)).map(|(mail, _)| *mail)
}
