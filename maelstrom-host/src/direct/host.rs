//! The direct transport for a host.
//!
//! It has two links to each other member. One carries the node's lines, in their order: a member considers a
//! message lost once a later one is answered, and on a slow network would send it again for ever. The other
//! carries status polls, which must not wait behind those.
//!
//! It also has links to its own listed address, so that its status poll finds another host there. Their failure means nothing, since not
//! every machine can reach its public address.

use std::{
    cell::Cell,
    collections::BTreeMap,
    mem::take,
    sync::Arc,
    time::{Duration, Instant},
};

use bytes::Bytes;
use futures_util::future::join_all;
use maelstrom::{Error, NodeId, Result};
use tokio::{join, select, sync::mpsc, time::timeout};
use tracing::{info, warn};

use super::{
    backpressure::Backpressure,
    connection::{Received, Sender},
    folder::Folder,
    frame::{Frame, Kind},
    handshake::{Hello, Purpose},
    links::{Links, Routes, State},
    listener::{Listener, Port},
};
use crate::{
    host::error_body,
    rules::report::{Network, Report},
    transport::{
        FromClient, FromMember, HostTransport, MAX_LINE_BYTES, Mail, ToNode,
        budget::{Budget, Reservation},
        names::INBOX,
    },
};

/// How long the first status poll waits for the links, since its answers decide whether the node may start.
const FIRST_CONTACT_TIME: Duration = Duration::from_secs(1);
/// How long a stopping host refuses the requests that are still on their way.
const LAST_REQUESTS_TIME: Duration = Duration::from_millis(100);
/// The maximum number of different causes that are logged during one outage of a link.
const MAX_LOGGED_CAUSES: usize = 8;
/// The number of reply bytes after which the backlog is measured again. Measuring is costly, since it visits every connection.
const BYTES_PER_MEASUREMENT: usize = 1 << 20;

pub(crate) struct Transport {
    port: Arc<Port>,
    node: NodeId,
    run: String,
    opened: Instant,
    listener: Listener,
    for_status_polls: Links,
    for_lines: Links,
    reports: Received<(NodeId, u32)>,
    /// The node's lines to itself, and the notices of lines without a receiver.
    to_self: mpsc::UnboundedSender<(FromMember, Reservation)>,
    from_self: mpsc::UnboundedReceiver<(FromMember, Reservation)>,
    budget_for_self: Budget,
    /// For each link that is down, the causes that have already been logged.
    logged: BTreeMap<NodeId, Vec<String>>,
    backpressure: Backpressure,
    unmeasured_bytes: Cell<usize>,
    takes_requests: bool,
    has_probe: bool,
}

impl Transport {
    pub(crate) fn open(port: Arc<Port>, node: &NodeId, run: &str) -> Self {
        let routes = Routes { folder: port.network.as_ref().map(|(_, folder)| folder.clone()), own: None };
        let hello = Hello { purpose: Purpose::Lines, run: run.to_owned() };

        let (for_status_polls, reports) = Links::open(routes.clone(), hello.clone());
        let (for_lines, _) = Links::open(routes, hello);
        let (to_self, from_self) = mpsc::unbounded_channel();

        Self {
            listener: Listener::open(Arc::clone(&port), run),
            port,
            node: node.clone(),
            run: run.to_owned(),
            opened: Instant::now(),
            for_status_polls,
            for_lines,
            reports,
            to_self,
            from_self,
            budget_for_self: Budget::new(MAX_LINE_BYTES),
            logged: BTreeMap::new(),
            backpressure: Backpressure::default(),
            unmeasured_bytes: Cell::new(0),
            takes_requests: false,
            has_probe: false,
        }
    }

    fn folder(&self) -> Option<&Folder> {
        self.port.network.as_ref().map(|(_, folder)| folder)
    }

    /// Converts an incoming frame to `Mail`, or forwards a relayed reply. The listener has already checked that the connection may
    /// carry this kind of frame.
    fn read(&self, connection: u64, Frame { kind, id, name, payload }: Frame) -> Option<Mail> {
        let inbox = || inbox_of(connection, id);

        Some(match kind {
            Kind::Line => Mail::Member(Ok(FromMember::Line(payload))),
            Kind::StatusPoll => Mail::Member(Ok(FromMember::StatusPoll { inbox: inbox() })),
            Kind::Operation => Mail::Member(Ok(FromMember::Operation { inbox: inbox(), name, payload })),
            Kind::Request => {
                Mail::Client(Ok(FromClient::Request { inbox: inbox(), kind: name, payload, is_direct: true }))
            }
            Kind::Discovery => Mail::Client(Ok(FromClient::Discovery { inbox: inbox() })),
            Kind::Relay => {
                Mail::Client(Err(self.reply(&name, payload, true).err()?.context("a reply was dropped")))
            }
            Kind::Hello | Kind::Refusal | Kind::Ping | Kind::Reply => return None,
        })
    }

    /// Sends a reply to an inbox. The reply is dropped if this host has no connection for the inbox. A reply for a client is never
    /// sent to a peer with another role.
    fn reply(&self, inbox: &str, body: Bytes, is_for_client: bool) -> Result<()> {
        let Some((connection, id)) = read_inbox(inbox) else { return Ok(()) };

        match self.listener.sender(connection) {
            Some((sender, Purpose::Requests)) if is_for_client => {
                self.unmeasured_bytes.update(|bytes| bytes + body.len());
                sender.send_to_client(Frame::new(Kind::Reply, id, body))
            }
            Some((sender, Purpose::Lines | Purpose::Operations)) if !is_for_client => {
                sender.send(Frame::new(Kind::Reply, id, body))
            }
            _ => Ok(()),
        }
    }

    fn send_to_self(&self, mail: FromMember, bytes: usize) -> Result<()> {
        let full = || Error::temporarily_unavailable("too many messages wait for this node");
        let reservation = self.budget_for_self.try_reserve(bytes).ok_or_else(full)?;

        self.to_self.send((mail, reservation)).ok();
        Ok(())
    }

    fn log_links(&mut self) {
        for (member, state) in self.for_status_polls.states().filter(|(member, _)| **member != self.node) {
            match state.failure(member) {
                _ if matches!(*state, State::New { .. }) => {}
                Some(failure) => {
                    let causes = self.logged.entry(member.clone()).or_default();

                    if causes.len() < MAX_LOGGED_CAUSES && !causes.contains(&failure) {
                        warn!("can't reach {failure}");
                        causes.push(failure);
                    }
                }
                None if self.logged.remove(member).is_some() => info!("connected to {member}"),
                None => {}
            }
        }
    }

    async fn refuse_requests(&mut self) {
        let body = Bytes::from(error_body(&Error::temporarily_unavailable("this host is stopping")));

        while let Some((connection, frame, _)) = self.listener.from_clients.recv().await {
            if frame.kind == Kind::Request {
                self.reply(&inbox_of(connection, frame.id), body.clone(), true).ok();
            }
        }
    }
}

impl HostTransport for Transport {
    async fn next(&mut self, includes_clients: bool) -> Option<Mail> {
        loop {
            let mail = select! {
                Some((connection, frame, _)) = self.listener.from_members.recv() => self.read(connection, frame),
                Some((connection, frame, _)) = self.listener.from_clients.recv(), if includes_clients => self.read(connection, frame),
                Some(((member, _), frame, _)) = self.reports.recv() => read_report(&member, &frame),
                Some((mail, _)) = self.from_self.recv() => Some(Mail::Member(Ok(mail))),
            };

            if mail.is_some() {
                return mail;
            }
        }
    }

    fn waiting(&mut self, includes_clients: bool) -> Option<Mail> {
        let (connection, frame, _) = match self.listener.from_members.try_recv() {
            Err(_) if includes_clients => self.listener.from_clients.try_recv().ok()?,
            of_member => of_member.ok()?,
        };
        self.read(connection, frame)
    }

    fn tick(&mut self) {
        self.for_status_polls.follow_folder();
        self.for_lines.follow_folder();
        self.log_links();

        let mut links = self.for_status_polls.watch();
        links.remove(&self.node);
        self.listener.tick(links);
    }

    async fn reopen(&mut self) -> Result<()> {
        *self = Self::open(Arc::clone(&self.port), &self.node, &self.run);
        Ok(())
    }

    async fn close(mut self) {
        timeout(LAST_REQUESTS_TIME, self.refuse_requests()).await.ok();

        let accepted = self.listener.senders();
        join!(
            self.for_status_polls.flush(),
            self.for_lines.flush(),
            join_all(accepted.iter().map(|sender| sender.flush()))
        );
    }

    fn has_room(&mut self) -> bool {
        if self.backpressure.is_on || self.unmeasured_bytes.get() >= BYTES_PER_MEASUREMENT {
            self.unmeasured_bytes.set(0);
            self.backpressure.update(self.opened.elapsed(), self.listener.backlog());
        }
        !self.backpressure.is_on
    }

    fn is_up(&self) -> bool {
        true
    }

    fn network(&self) -> Option<Network> {
        let folder = self.folder()?;

        let mut links = self.for_lines.failures();
        links.extend(self.for_status_polls.failures().into_iter().filter(|(_, failure)| failure.is_some()));
        links.remove(&self.node);

        let mut certificates = self.listener.certificates();
        certificates.insert(self.node.to_string(), folder.contents().own.remaining().as_secs());

        Some(Network { links, certificates, folder_failure: folder.failure(), trust: folder.trust() })
    }

    fn set_voters(&self, voters: Vec<NodeId>) {
        if let Some(folder) = self.folder() {
            folder.set_voters(voters);
        }
    }

    async fn send_to_node(&self, ToNode { receiver, line, number, is_replicated }: ToNode<'_>) -> Result<()> {
        let bytes = line.len();
        if receiver == self.node.as_str() {
            return self.send_to_self(FromMember::Line(line), bytes);
        }

        let Some(link) = self.for_lines.get(receiver) else {
            return self.send_to_self(
                FromMember::NoReceiver { receiver: receiver.to_owned(), number },
                receiver.len(),
            );
        };

        // A link that is down has its own line in the log.
        let Some(sender) = link.borrow().sender() else { return Ok(()) };

        // A member forwards requests that have already spent a part of their time.
        let send = if is_replicated { Sender::send_keyed } else { Sender::send };
        send(&sender, Frame::new(Kind::Line, 0, line))
            .map_err(|error| error.context(format_args!("to {receiver}")))
    }

    async fn poll_status(&self) -> Result<()> {
        let is_connecting =
            self.for_status_polls.states().any(|(_, state)| matches!(*state, State::New { .. }));
        if is_connecting && self.opened.elapsed() < FIRST_CONTACT_TIME {
            return Err(Error::temporarily_unavailable("the host is still connecting"));
        }

        self.for_status_polls.send_to_all(&Frame::new(Kind::StatusPoll, 0, ""));
        Ok(())
    }

    async fn answer_status_poll(&self, inbox: &str, report: Bytes) -> Result<()> {
        self.reply(inbox, report, false)
    }

    async fn reply_to_operator(&self, inbox: &str, body: Bytes) -> Result<()> {
        self.reply(inbox, body, false)
    }

    fn take_requests(&mut self, is_wanted: bool) {
        self.takes_requests = is_wanted;
    }

    fn takes_requests(&self) -> bool {
        self.takes_requests
    }

    fn reply_to_client(&self, inbox: &str, body: &[u8], _: Option<&Error>) -> Result<()> {
        let body = Bytes::copy_from_slice(body);

        // Another host has taken the request, and its node has passed that on. That host would drop a long reply without an answer.
        if read_inbox(inbox).is_some_and(|(connection, _)| !self.listener.has_accepted(connection)) {
            if body.len() > self.max_reply_bytes() {
                let (bytes, limit) = (body.len(), self.max_reply_bytes() >> 20);
                return Err(Error::crash(format_args!(
                    "the reply was not sent: it has {bytes} bytes, but the limit is {limit} MiB"
                )));
            }

            self.for_lines.send_to_all(&Frame::new(Kind::Relay, 0, body).named(inbox));
            return Ok(());
        }
        self.reply(inbox, body, true)
            .map_err(|error| Error::crash(format_args!("the reply was not sent: {}", error.text())))
    }

    fn max_reply_bytes(&self) -> usize {
        Purpose::Requests.max_payload()
    }

    /// Returns `None`, since each client numbers its own connections.
    fn session(&self) -> Option<u32> {
        None
    }

    /// Counts the probe as returned at once, since no server stands between this host and its clients. Its port is tested by
    /// `status` and by the other members.
    fn send_probe(&mut self) {
        self.has_probe = true;
    }

    fn take_returned_probe(&mut self) -> bool {
        take(&mut self.has_probe)
    }

    fn refusal(&self) -> Option<String> {
        let has_expired = self.folder()?.contents().own.remaining().is_zero();
        has_expired
            .then(|| "its certificate has expired: run `renew`, and copy the credentials again".to_owned())
    }
}

fn inbox_of(connection: u64, id: u64) -> String {
    format!("{INBOX}{connection:x}.{id}")
}

/// The inverse of [`inbox_of`].
fn read_inbox(inbox: &str) -> Option<(u64, u64)> {
    let (connection, id) = inbox.strip_prefix(INBOX)?.split_once('.')?;
    Some((u64::from_str_radix(connection, 16).ok()?, id.parse().ok()?))
}

/// Parses a member's answer to a status poll. Ignores a report about any other node.
fn read_report(member: &NodeId, frame: &Frame) -> Option<Mail> {
    let report = Report::read(&frame.payload)?.map(Box::new);
    let is_of_other = report.as_ref().is_ok_and(|report| report.node != *member);

    (!is_of_other).then_some(Mail::Member(Ok(FromMember::Report(report))))
}
