//! A host's connection, and all that it subscribes to.

use std::{
    pin::Pin,
    task::{Context, Poll},
};

use async_nats::{Event, Message, Subscriber};
use futures_util::{Stream, StreamExt};
use maelstrom::{Error, Result};

use super::{log::log, service_api};
use crate::{
    connection::{Connection, Outgoing},
    options::Options,
    subjects::Subjects,
};

pub(super) const USER: &str = "node";
/// NATS gives each request to one host of this group.
pub(super) const QUEUE_GROUP: &str = "nodes";
/// The host empties its subscriptions at once, so these are only for a burst.
const CAPACITY: usize = 16_384;

#[derive(Clone, Copy)]
pub(super) enum Mail {
    FromPeer,
    /// From the queue group.
    Request,
    DirectRequest,
    CallForOffers,
    Operation,
    RollCall,
    /// The answer to this host's roll call.
    Report,
    ServiceApi,
}

pub(super) struct Mailboxes {
    pub(super) connection: Connection,
    subjects: Subjects,
    inbox: String,
    /// These end only when the connection gives up.
    lasting: Vec<(Mail, Subscriber)>,
    requests: Option<Subscriber>,
    /// If this is false, `requests` only gives out what has arrived.
    takes_requests: bool,
    /// Rotates, so that no subscription starves another.
    first_polled: usize,
}

impl Mailboxes {
    /// Returns at once, and connects in the background.
    pub(super) async fn open(options: &Options, id: &str, host: &str) -> Result<Self> {
        let settings =
            options.identity(USER)?.name(id).subscription_capacity(CAPACITY).event_callback(async |event| {
                // A failed attempt has no useful text, and a full subscription would get a line for each message.
                if !matches!(event, Event::ClientError(_) | Event::SlowConsumer(_) | Event::Closed) {
                    log(format_args!("NATS: {event}"));
                }
            });

        let connection = Connection::begin(options, settings).await?;
        let subjects = options.subjects()?;
        let inbox = connection.0.new_inbox();

        let mut lasting = Vec::new();
        for (mail, subject) in [
            (Mail::FromPeer, subjects.node(id)),
            (Mail::DirectRequest, subjects.direct(host, ">")),
            (Mail::CallForOffers, subjects.hosts()),
            (Mail::Operation, subjects.operation("*", id)),
            (Mail::RollCall, subjects.roll_call()),
            (Mail::Report, inbox.clone()),
            (Mail::ServiceApi, service_api::SUBJECTS.to_owned()),
        ] {
            lasting.push((mail, connection.subscribe(subject).await?));
        }
        Ok(Self {
            connection,
            subjects,
            inbox,
            lasting,
            requests: None,
            takes_requests: false,
            first_polled: 0,
        })
    }

    pub(super) fn takes_requests(&self) -> bool {
        self.takes_requests
    }

    /// Joins or leaves the queue group.
    pub(super) async fn take_requests(&mut self, is_wanted: bool) -> Result<()> {
        // Without a server, the command could wait for long.
        if is_wanted == self.takes_requests || !self.connection.is_up() {
            return Ok(());
        }

        if is_wanted {
            let joining =
                self.connection.0.queue_subscribe(self.subjects.request(">"), QUEUE_GROUP.to_owned());
            self.requests = Some(joining.await.map_err(Error::crash)?);
        } else if let Some(requests) = &mut self.requests {
            requests.drain().await.map_err(Error::crash)?;
        }

        self.takes_requests = is_wanted;
        Ok(())
    }

    pub(super) async fn call_the_roll(&self) -> Result<()> {
        self.connection
            .publish(Outgoing::new(self.subjects.roll_call(), "").reply_to(self.inbox.as_str()))
            .await
    }

    fn poll_requests(&mut self, cx: &mut Context<'_>) -> Option<Message> {
        let Poll::Ready(request) = self.requests.as_mut()?.poll_next_unpin(cx) else { return None };

        if request.is_none() {
            self.requests = None;
        }
        request
    }
}

/// It ends when the connection gives up.
impl Stream for Mailboxes {
    type Item = (Mail, Message);

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let count = self.lasting.len() + 1;
        self.first_polled = (self.first_polled + 1) % count;

        for offset in 0..count {
            let position = (self.first_polled + offset) % count;

            if let Some((mail, subscriber)) = self.lasting.get_mut(position) {
                if let Poll::Ready(message) = subscriber.poll_next_unpin(cx) {
                    return Poll::Ready(message.map(|message| (*mail, message)));
                }
            } else if let Some(request) = self.poll_requests(cx) {
                return Poll::Ready(Some((Mail::Request, request)));
            }
        }
        Poll::Pending
    }
}
