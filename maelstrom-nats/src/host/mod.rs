//! The NATS transport for a host. `mailboxes` has its connections, and `incoming.rs` reads their messages.

mod client_connection;
mod incoming;
mod mailboxes;
mod reach;
pub(crate) mod secrets;
mod service_api;

use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use maelstrom::{Error, NodeId, Result};
use maelstrom_host::__private::{HostTransport, Mail, RateLimitedLog, Servers, ToNode};

use self::mailboxes::{Mailbox, Mailboxes};
use crate::{
    connection::{Connection, Outgoing},
    options::Options,
    pieces::{Reassembler, SMALL_PIECE_BYTES},
    subjects::Subjects,
};

pub(crate) struct Transport {
    options: Options,
    subjects: Subjects,
    node: NodeId,
    /// Names this run of the host.
    host: String,
    mailboxes: Mailboxes,
    joiner: Reassembler,
    failures: Arc<Mutex<RateLimitedLog>>,
}

impl Transport {
    /// Returns at once, and connects in the background.
    pub(crate) async fn open(options: Options, node: &NodeId, host: &str) -> Result<Self> {
        Ok(Self {
            subjects: options.subjects()?,
            node: node.clone(),
            host: host.to_owned(),
            mailboxes: Mailboxes::open(&options, node, host).await?,
            joiner: Reassembler::default(),
            failures: Arc::default(),
            options,
        })
    }
}

impl HostTransport for Transport {
    async fn next(&mut self, includes_clients: bool) -> Option<Mail> {
        loop {
            match self.mailboxes.next(includes_clients).await? {
                (Mailbox::Client(mail), message) => {
                    return Some(Mail::Client(self.read_client(mail, message)));
                }
                (Mailbox::Member(mail), message) => {
                    if let Some(mail) = self.read_member(mail, &message).transpose() {
                        return Some(Mail::Member(mail));
                    }
                }
            }
        }
    }

    fn tick(&mut self) {
        self.mailboxes.tend_connections();
    }

    async fn reopen(&mut self) -> Result<()> {
        let (options, failures) = (self.options.clone(), Arc::clone(&self.failures));

        // Only an attempt in the foreground says why it fails.
        tokio::spawn(async move {
            if let Err(error) = Connection::open(&options, mailboxes::USER).await {
                failures.lock().unwrap_or_else(PoisonError::into_inner).log(error.text());
            }
        });

        self.mailboxes = Mailboxes::open(&self.options, &self.node, &self.host).await?;
        Ok(())
    }

    async fn close(self) {
        self.mailboxes.close().await;
    }

    fn is_up(&self) -> bool {
        self.mailboxes.members.is_up()
    }

    fn servers(&self) -> Option<Servers> {
        self.mailboxes.servers()
    }

    async fn send_to_node(&self, ToNode { receiver, line, number, is_replicated }: ToNode<'_>) -> Result<()> {
        let mut message = Outgoing::new(self.subjects.node(receiver), line);
        if let Some(number) = number {
            message = message.reply_to(self.mailboxes.notice_subject(&format!("{number}.{receiver}")));
        }

        let piece_bytes = if is_replicated { SMALL_PIECE_BYTES } else { usize::MAX };
        self.mailboxes.publish(message, piece_bytes).await
    }

    async fn poll_status(&self) -> Result<()> {
        self.mailboxes.poll_status().await
    }

    async fn answer_status_poll(&self, inbox: &str, report: Bytes) -> Result<()> {
        self.mailboxes.members.publish(Outgoing::new(inbox, report)).await
    }

    async fn reply_to_operator(&self, inbox: &str, body: Bytes) -> Result<()> {
        self.mailboxes.publish(Outgoing::new(inbox, body), usize::MAX).await
    }

    fn take_requests(&mut self, is_wanted: bool) {
        self.mailboxes.clients.take_requests(is_wanted);
    }

    fn takes_requests(&self) -> bool {
        self.mailboxes.clients.takes_requests()
    }

    fn reply_to_client(&self, inbox: &str, body: &[u8], error: Option<&Error>) -> Result<()> {
        self.mailboxes.clients.reply(inbox, body, error)
    }

    /// Returns the server's `max_payload`, but at least the usual 8 MiB, since a lower limit may be raised while the node runs.
    fn max_reply_bytes(&self) -> usize {
        self.mailboxes.clients.max_payload().max(8 << 20)
    }

    fn session(&self) -> Option<u32> {
        self.mailboxes.clients.session()
    }

    fn send_probe(&mut self) {
        self.mailboxes.clients.send_probe();
    }

    fn take_returned_probe(&mut self) -> bool {
        self.mailboxes.clients.take_returned_probe()
    }

    fn refusal(&self) -> Option<String> {
        self.mailboxes.clients.refusal()
    }
}
