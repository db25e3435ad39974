//! Carries messages between NATS and the node. Who has sent one follows from its [subject](crate::subjects).

use async_nats::{Message, StatusCode};
use bytes::Bytes;
use maelstrom::{__private::wrapper::mark_handler_error, Error, Result};
use maelstrom_admin::{Operation, PREFIX, Role};

use super::{
    Host,
    conversion::Converted,
    lines::{Line, OPERATOR, Receiver, STARTER, error_body, error_of, is_reply, request_line},
    mailboxes::{ClientMail, Mail, MemberMail},
    node::Kind,
    process::Activity,
    service_api,
};
use crate::{
    connection::Outgoing,
    offer::{Offer, PROBE, SingleNode},
    pieces::{MAX_LINE_BYTES, SMALL_PIECE_BYTES},
    report::Report,
    subjects::{DISCOVERY, FOREIGN_INBOX, INBOX, check_id, is_client_inbox, is_inbox, is_printable},
};

impl Host {
    pub(super) async fn receive(&mut self, mail: Mail, message: Message) {
        let (outcome, complaints) = match mail {
            Mail::Member(mail) => (self.receive_from_member(mail, &message).await, &mut self.complaints),
            Mail::Client(mail) => {
                (self.receive_from_client(mail, &message), &mut self.complaints_about_clients)
            }
        };

        if let Err(error) = outcome {
            complaints.log(format_args!("{}: {}", self.hosting.id, error.text()));
        }
    }

    /// Takes a line of the node.
    pub(super) async fn send(&mut self, line: Bytes) {
        // Without a connection everything is dropped, which its own line of the log says.
        if let Err(error) = self.route(&line).await
            && self.mailboxes.members.is_up()
        {
            self.complaints.log(format_args!("{}: a message was dropped: {}", self.hosting.id, error.text()));
        }
    }

    /// Answers the request that has ended the node, with an error that no client retries. Another host may have taken that request.
    pub(super) fn give_up(&mut self, Activity { work, sender }: Activity) {
        let Some(inbox) = sender.filter(|sender| is_inbox(sender)) else { return };
        let error = Error::crash(format_args!(
            "this `{}` has ended the node's process, and may have taken effect",
            work.name
        ));

        self.answer_client(&inbox, &error_body(&error), Some(error));
    }

    /// Answers the requests of a node that has ended, so that their clients need not wait.
    pub(super) fn fail_open_requests(&mut self) {
        let error = Error::timeout("the node has ended, and the request may have taken effect");
        self.converter.cancel();

        for inbox in self.requests.open_inboxes() {
            self.answer_client(&inbox, &error_body(&error), Some(error.clone()));
        }
    }

    async fn receive_from_member(&mut self, mail: MemberMail, message: &Message) -> Result<()> {
        match mail {
            MemberMail::FromPeer => self.receive_from_peer(message),
            MemberMail::Operation => self.receive_operation(message).await,
            MemberMail::RollCall => self.answer(message, serde_json::to_vec(&self.report())?).await,
            MemberMail::NoReceiver => self.receive_notice(message),
            MemberMail::Report => {
                // The server answers too, if nobody else does.
                if let Ok(report) = serde_json::from_slice::<Report>(&message.payload)
                    && report.host != self.id
                {
                    self.outsiders.add_insiders(&report.node_ids);
                    self.neighbours.add(report, self.listening_time());
                }
                Ok(())
            }
        }
    }

    fn receive_from_client(&mut self, mail: ClientMail, message: &Message) -> Result<()> {
        let kind = self.subjects.type_of(&message.subject).unwrap_or(&message.subject);
        let inbox = inbox_of(message, kind)?;
        if !is_client_inbox(inbox) {
            return Err(Error::malformed_request(format_args!(
                "ignored a `{kind:.100}` whose reply subject is reserved, or not printable"
            )));
        }

        match mail {
            ClientMail::Request => self.receive_request(inbox, kind, &message.payload, true),
            ClientMail::DirectRequest => {
                let is_retiring = self.stopping.as_ref().is_some_and(|stopping| stopping.outcome.is_ok());
                self.receive_request(
                    inbox,
                    kind,
                    &message.payload,
                    self.mailboxes.takes_requests() || is_retiring,
                )
            }
            ClientMail::CallForOffers => self.make_offer(inbox),
            ClientMail::ServiceApi => {
                match service_api::answer(&message.subject, &self.subjects, &self.report(), &self.requests) {
                    Some(answer) => {
                        self.mailboxes.reply_to_client(inbox, answer.to_string().as_bytes(), None)
                    }
                    None => Ok(()),
                }
            }
        }
    }

    fn receive_from_peer(&mut self, message: &Message) -> Result<()> {
        let Some(line) = self.joiner.add(message) else { return Ok(()) };

        // As in Maelstrom, the messages to a node that is down are lost.
        if !self.node.is_up() {
            return Ok(());
        }
        self.node.send(line).map_err(|error| error.context("a message to it was dropped"))
    }

    fn receive_request(&mut self, inbox: &str, kind: &str, payload: &Bytes, is_welcome: bool) -> Result<()> {
        if kind == DISCOVERY {
            return self.make_offer(inbox);
        }
        if kind == PROBE {
            return self.answer_probe(inbox);
        }

        self.requests.begin(inbox, kind, payload);
        let request = match self.admit(kind, is_welcome) {
            Ok(()) => self.converter.begin(inbox, &self.hosting.id, kind, payload),
            Err(error) => Some(Err(error)),
        };

        if let Some(request) = request {
            self.receive_converted(inbox, request);
        }
        Ok(())
    }

    pub(super) fn receive_converted(&mut self, inbox: &str, request: Result<Converted>) {
        let outcome = request.and_then(|Converted { line, has_key }| {
            if has_key {
                self.admit_key()?;
            }
            self.node.send(line)
        });

        if let Err(error) = outcome {
            self.answer_client(inbox, &error_body(&error), Some(error));
        }
    }

    fn admit(&self, kind: &str, is_welcome: bool) -> Result<()> {
        match kind {
            _ if !is_welcome => Err(Error::temporarily_unavailable("this host takes no requests now")),
            _ if !is_printable(kind) => {
                Err(Error::malformed_request("a type must be UTF-8 without control characters"))
            }
            // A node on another runtime might take a second one.
            "init" => Err(Error::not_supported("only the host sends `init`")),
            _ => self.node.check_room_for_client(),
        }
    }

    fn admit_key(&self) -> Result<()> {
        match self.node.kind() {
            Kind::Unknown => Err(Error::temporarily_unavailable("the node is starting")),
            Kind::Plain if self.hosting.node_ids.len() > 1 => Err(Error::not_supported(
                "an idempotency key needs a replicated service or a single node: a retry could reach another node, and run again",
            )),
            _ => Ok(()),
        }
    }

    fn make_offer(&self, inbox: &str) -> Result<()> {
        // A client must not take a member that is starting for a plain node.
        if self.node.kind() == Kind::Unknown {
            return Ok(());
        }

        let offer = Offer {
            host: self.id.clone(),
            takes_requests: self.mailboxes.takes_requests(),
            is_replicated: self.node.kind() == Kind::Replicated,
            leads: self.node.status().is_some_and(|status| status.role == Role::Leader && status.has_leader),
            answers_probes: true,
            has_cluster: self.node.status().map(|status| status.cluster.is_some()),
            one_way_types: self.node.one_way_types(),
            has_leader: self.node.status().map(|status| status.has_leader),
            session: self.mailboxes.clients.session(),
            single_node: self.single_node(),
        };
        self.mailboxes.reply_to_client(inbox, &serde_json::to_vec(&offer)?, None)
    }

    /// A program that takes probes knows keys and follow-ups, and names a request that ends it. Retries could keep any other crashing.
    fn single_node(&self) -> Option<SingleNode> {
        let is_single = self.node.kind() == Kind::Plain && self.hosting.node_ids.len() == 1;
        (is_single && self.node.takes_probes).then_some(SingleNode { is_atomic: self.node.is_atomic })
    }

    async fn receive_operation(&mut self, request: &Message) -> Result<()> {
        let operation = self.subjects.operation_of(&request.subject).unwrap_or_default();
        let inbox = inbox_of(request, operation)?;
        let Some(payload) = self.joiner.add(request) else { return Ok(()) };

        let line = match self.node.kind() {
            // The other types with this prefix are for the member's peers.
            _ if !Operation::NAMES.contains(&operation) => {
                Err(Error::not_supported("this host knows no such operation"))
            }
            Kind::Plain => Err(Error::not_supported("the node is not replicated")),
            Kind::Unknown => Err(Error::temporarily_unavailable("the node is not running")),
            Kind::Replicated => request_line(
                &format!("{OPERATOR}{inbox}"),
                &self.hosting.id,
                &format!("{PREFIX}{operation}"),
                &payload,
            ),
        };

        match line.and_then(|line| self.node.send(line)) {
            Ok(()) => Ok(()),
            Err(error) => self.answer(request, error_body(&error)).await,
        }
    }

    /// A client and an operator get only the body, and another node the whole line.
    async fn route(&mut self, text: &Bytes) -> Result<()> {
        if text.len() > MAX_LINE_BYTES {
            return Err(Error::malformed_request(format_args!(
                "it is longer than {} MiB",
                MAX_LINE_BYTES >> 20
            )));
        }

        let line = Line::read(text)?;
        match line.receiver() {
            Receiver::Client => {
                self.send_to_client(&line.dest, line.body()?);
                Ok(())
            }
            Receiver::Prober => line.body().map(|body| self.take_probe_reply(body)),
            Receiver::Watcher => self.node.take_status(line.body()?),
            Receiver::Metrics => {
                self.metrics.as_ref().map_or(Ok(()), |metrics| metrics.add_sync_times(line.body()?))
            }
            Receiver::Operator { inbox } => {
                let body = text.slice_ref(line.body()?.as_bytes());
                self.mailboxes.publish(Outgoing::new(inbox, body), usize::MAX).await
            }
            Receiver::Node if line.dest == STARTER && self.node.take_init_reply(line.body()?) => {
                self.requests.declare(&self.node.types);
                Ok(())
            }
            Receiver::Node => self.send_to_node(&line.dest, text.clone()).await,
        }
    }

    async fn send_to_node(&mut self, id: &str, line: Bytes) -> Result<()> {
        let mut message = Outgoing::new(self.subjects.node(id), line);

        // Only the server can tell a node that has joined from a name such as `c1`, which reaches nobody here.
        if self.hosting.node_ids.iter().all(|listed| listed.as_str() != id) {
            self.outsiders.add_insiders(self.node.status().into_iter().flat_map(|it| it.members.keys()));
            let number = self.outsiders.note_sent(id, &message.payload);

            if let Err(error) = check_id(id) {
                self.refuse_call(number)?;
                return Err(error);
            }
            message = message.reply_to(self.mailboxes.notice_subject(&format!("{number}.{id}")));
        }

        let piece_bytes = if self.node.kind() == Kind::Replicated { SMALL_PIECE_BYTES } else { usize::MAX };
        self.mailboxes.publish(message, piece_bytes).await
    }

    /// Takes the server's notice that a line, or a piece of it, has reached nobody.
    fn receive_notice(&mut self, notice: &Message) -> Result<()> {
        let name = notice.subject.trim_start_matches(&self.mailboxes.notice_subject(""));
        let (number, receiver) = name.split_once('.').unwrap_or_default();

        if let (Ok(number), Some(StatusCode::NO_RESPONDERS)) = (number.parse(), notice.status) {
            self.refuse_call(number)?;
        }
        Err(Error::crash(format_args!(
            "a message was dropped: its receiver `{receiver}` is neither a running node of this service nor a client's inbox"
        )))
    }

    fn refuse_call(&mut self, number: u64) -> Result<()> {
        self.outsiders.refuse(number).map_or(Ok(()), |reply| self.node.send(reply))
    }

    fn send_to_client(&mut self, inbox: &str, body: &str) {
        // The server drops such a message without a notice. Only in the host's own account can a client use an inbox again.
        if !self.requests.is_open(inbox) && (inbox.starts_with(FOREIGN_INBOX) || !is_reply(body)) {
            self.complaints_about_clients.log(format_args!(
                "{}: a message to a client is probably dropped: a client gets one message for each request, and this one has no open request here",
                self.hosting.id
            ));
        }

        let error = error_of(body);
        if error.is_none() {
            self.probe.note_success();
        }

        // A member marks these errors itself, and requests to other nodes are not retried.
        let marked = self.single_node().and_then(|_| mark_handler_error(body));
        self.answer_client(inbox, marked.as_deref().unwrap_or(body), error);
    }

    /// If the reply can't be sent, the log and the client get the reason.
    fn answer_client(&mut self, inbox: &str, body: &str, error: Option<Error>) {
        let failure = self.mailboxes.reply_to_client(inbox, body.as_bytes(), error.as_ref()).err();

        if let Some(failure) = &failure {
            self.complaints_about_clients.log(format_args!(
                "{}: a message was dropped: {}",
                self.hosting.id,
                failure.text()
            ));
            self.mailboxes.reply_to_client(inbox, error_body(failure).as_bytes(), Some(failure)).ok();
        }
        self.requests.end(inbox, failure.or(error));
    }

    async fn answer(&self, request: &Message, payload: impl Into<Bytes>) -> Result<()> {
        let inbox = inbox_of(request, &request.subject)?;
        self.mailboxes.members.publish(Outgoing::new(inbox, payload)).await
    }
}

/// With any other subject for its reply, a sender could make the host write to a node, or pass for one.
fn inbox_of<'r>(request: &'r Message, what: &str) -> Result<&'r str> {
    request.reply.as_deref().filter(|reply| is_inbox(reply)).ok_or_else(|| {
        Error::malformed_request(format_args!(
            "ignored a `{what:.100}` whose reply subject does not begin with `{INBOX}`"
        ))
    })
}
