//! The client's way to the service. It sends each attempt once, to the best host that has answered lately.
//!
//! The queue group would do, except that a server keeps a silent host in it for seconds, and `nats-server` 2.9 for as long as it has
//! something to send there. It also knows no leader, to which a follower has to forward each request.
//!
//! So a request has several possible subjects, and takes the first that the server permits.

use std::{
    collections::BTreeMap,
    future::pending,
    mem,
    time::{Duration, Instant},
};

use async_nats::{Message, StatusCode, Subscriber};
use futures_util::{FutureExt, StreamExt};
use maelstrom::{__private::once::KEYED, Error, RawPayload, Result};
use serde::Serialize;
use serde_json::Value;
use tokio::{select, task::yield_now, time::timeout};
use tracing::warn;

use super::permissions::{Permission, Permissions};
use crate::{
    connection::{Connection, Outgoing},
    offer::Offer,
    options::Options,
    subjects::{DISCOVERY, INBOX, Subjects},
};

const USER: &str = "client";
/// How often a busy client asks for the hosts' offers,
const OFFER_INTERVAL: Duration = Duration::from_millis(250);
/// and for how long one holds. Without any, requests go to the queue group.
const OFFER_LIFE: Duration = Duration::from_millis(550);
const DISCOVERY_TIME: Duration = Duration::from_secs(10);
/// How long the first message on a subject waits for its refusal, if no host answers.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(1);
/// The number of unanswered attempts whose host is remembered. Older ones can only time out.
pub(super) const MAX_OPEN_ATTEMPTS: usize = 1 << 16;

// The last word of a reply's subject is one of these, or the `msg_id` of its attempt.
const OF_OFFER: &str = "offer";
const OF_DISCOVERY: &str = "discovery";
const OF_ONE_WAY: &str = "none";

pub(super) struct Transport {
    options: Options,
    subjects: Subjects,
    connection: Connection,
    permissions: Permissions,
    inbox: String,
    replies: Subscriber,
    /// By host, with their times.
    offers: BTreeMap<String, (Offer, Instant)>,
    last_asked: Option<Instant>,
    /// Hosts and configurations of earlier releases make no offers.
    has_had_offers: bool,
    /// Spreads the attempts over equally good hosts.
    attempts: usize,
    /// The host of each attempt without a reply, by its `msg_id`. `None` stands for the queue group.
    open: BTreeMap<u64, Option<String>>,
    /// Those of them whose host has fallen silent while another leads.
    lost: Vec<u64>,
    /// The host that led when those were last looked for.
    leader: Option<String>,
    /// Those of the latest offer from a host that runs the handlers.
    one_way_types: Vec<String>,
}

pub(super) struct Reply {
    pub(super) msg_id: u64,
    message: Message,
}

impl Transport {
    pub(super) async fn connect(options: Options) -> Result<Self> {
        let permissions = Permissions::new(options.subjects()?);
        let connection = Connection::connect(&options, permissions.observe(options.identity(USER)?)).await?;

        Self::new(options, connection, permissions).await
    }

    pub(super) async fn reconnect(&mut self) -> Result<()> {
        let settings = self.permissions.observe(self.options.identity(USER)?);
        let connection = Connection::begin(&self.options, settings).await?;

        let new = Self::new(self.options.clone(), connection, self.permissions.clone()).await?;
        let (open, lost) = (mem::take(&mut self.open), mem::take(&mut self.lost));
        *self = Self {
            has_had_offers: self.has_had_offers,
            open,
            lost,
            leader: self.leader.take(),
            one_way_types: mem::take(&mut self.one_way_types),
            ..new
        };
        Ok(())
    }

    async fn new(options: Options, connection: Connection, permissions: Permissions) -> Result<Self> {
        let inbox = connection.new_inbox();
        let replies = connection.subscribe(format!("{inbox}.*")).await?;
        let subjects = options.subjects()?;

        Ok(Self {
            options,
            subjects,
            connection,
            permissions,
            inbox,
            replies,
            offers: BTreeMap::new(),
            last_asked: None,
            has_had_offers: false,
            attempts: 0,
            open: BTreeMap::new(),
            lost: Vec::new(),
            leader: None,
            one_way_types: Vec::new(),
        })
    }

    /// Returns whether the service is replicated. If that ever changes, the hosts refuse the keys that are no longer safe.
    pub(super) async fn discover(&mut self) -> Result<bool> {
        let began = Instant::now();

        while began.elapsed() < DISCOVERY_TIME {
            self.look_for_hosts().await;
            if let Ok(is_replicated) = timeout(OFFER_INTERVAL, self.next_discovery()).await {
                return Ok(is_replicated);
            }

            if self.permissions.is_inbox_refused() {
                return Err(not_permitted("subscribe", &format!("{INBOX}>")));
            }
            if self.is_refused(&self.subjects.hosts()) && self.is_refused(&self.subjects.request(DISCOVERY)) {
                return Err(not_permitted("publish", &self.subjects.hosts()));
            }

            // An earlier configuration of the server lets a client publish only requests.
            self.ask(self.subjects.request(DISCOVERY), OF_DISCOVERY).await;
        }

        // Members that are slow or starting take no requests yet, but calls wait for them.
        if self.offers.values().any(|(offer, _)| offer.is_replicated) {
            return Ok(true);
        }

        Err(Error::temporarily_unavailable(format_args!(
            "no host of the service `{}` answers on `{}`: check that one runs, and that this user may publish there",
            self.subjects.service(),
            self.subjects.request(">"),
        )))
    }

    /// Fails if members have answered the discovery, and none of them has a cluster.
    pub(super) async fn require_cluster(&mut self) -> Result<()> {
        while self.offers.values().filter_map(|(offer, _)| offer.has_cluster).max() == Some(false) {
            // A member that has lost its disk may just be the first to answer.
            let Ok(Some(message)) = timeout(OFFER_INTERVAL, self.replies.next()).await else {
                return Err(Error::temporarily_unavailable(format_args!(
                    "the service `{}` has no cluster yet, and waits for its operator's `init` or `restore`",
                    self.subjects.service()
                )));
            };
            self.note_offer(&message);
        }
        Ok(())
    }

    /// Asks for offers, if that is due. Returns the time until it is due again.
    pub(super) async fn look_for_hosts(&mut self) -> Duration {
        if let Some(rest) = self.last_asked.and_then(|time| OFFER_INTERVAL.checked_sub(time.elapsed())) {
            return rest;
        }

        self.offers.retain(|_, (_, time)| time.elapsed() < OFFER_LIFE);
        self.find_lost_attempts();

        self.last_asked = Some(Instant::now());
        self.ask(self.subjects.hosts(), OF_OFFER).await;
        OFFER_INTERVAL
    }

    /// Returns the attempts to which no reply is to be expected. A long poll would otherwise notice a failover only at its timeout.
    pub(super) fn take_lost_attempts(&mut self) -> Vec<u64> {
        mem::take(&mut self.lost)
    }

    /// Whether the host of an open attempt has stopped making offers.
    pub(super) fn is_host_silent(&self, msg_id: u64) -> bool {
        match self.open.get(&msg_id) {
            Some(Some(host)) => !self.offers.contains_key(host),
            _ => self.has_had_offers && self.offers.is_empty(),
        }
    }

    pub(super) fn has_host(&self) -> bool {
        self.connection.is_up() && self.best_host().is_some()
    }

    pub(super) fn is_one_way(&self, kind: &str) -> bool {
        self.one_way_types.iter().any(|one_way| one_way == kind)
    }

    /// Waits briefly for an offer, if those of an idle client have expired. It drops replies, so no call may be waiting.
    pub(super) async fn renew_offers(&mut self) {
        if !self.has_had_offers || self.best_host().is_some() {
            return;
        }

        // The answers to an earlier question may have waited here for long.
        while self.replies.next().now_or_never().flatten().is_some() {}
        self.last_asked = None;

        self.look_for_hosts().await;
        timeout(OFFER_INTERVAL, self.next_discovery()).await.ok();
    }

    /// A host wants a subject for the reply even of a one-way message, since that is the sender's name.
    pub(super) async fn send(&mut self, msg_id: Option<u64>, payload: &RawPayload<'_>) -> Result<()> {
        self.attempts = self.attempts.wrapping_add(1);
        let inbox = msg_id.map_or_else(|| self.inbox_for(OF_ONE_WAY), |id| self.inbox_for(id));

        self.open.extend(msg_id.map(|id| (id, self.best_host().map(str::to_owned))));
        if self.open.len() > MAX_OPEN_ATTEMPTS {
            self.open.pop_first();
        }

        if self.send_if_permitted(payload.kind(), payload, &inbox).await? {
            return Ok(());
        }
        if payload.kind() != KEYED {
            return Err(self.refusal(payload.kind()));
        }

        // `$once` comes first, because earlier hosts know only that. But it carries any type, so not every user may send it.
        let (key, request): (Value, RawPayload<'_>) = (payload.field("key")?, payload.field("request")?);
        if self.send_if_permitted(request.kind(), &(key, &request), &inbox).await? {
            return Ok(());
        }
        Err(self.refusal(request.kind()))
    }

    /// Returns `None` when the connection has given up. Dropping the future loses nothing.
    pub(super) async fn next_reply(&mut self) -> Option<Reply> {
        loop {
            let message = self.replies.next().await?;

            match purpose_of(&message).parse() {
                Ok(msg_id) => {
                    self.open.remove(&msg_id);
                    return Some(Reply { msg_id, message });
                }
                Err(_) if purpose_of(&message) == OF_ONE_WAY => {
                    let answer = String::from_utf8_lossy(&message.payload);
                    warn!(status = ?message.status, "dropped the answer to a one-way message: {answer:.200}");
                }
                Err(_) => _ = self.note_offer(&message),
            }
        }
    }

    pub(super) async fn flush(&self) {
        self.connection.flush().await;
    }

    /// Returns `false` if the server refuses the subjects of this type, so that no host gets the message.
    async fn send_if_permitted(&self, kind: &str, payload: &impl Serialize, inbox: &str) -> Result<bool> {
        let direct = self.best_host().map(|host| self.subjects.direct(host, kind));

        for subject in direct.into_iter().chain([self.subjects.request(kind)]) {
            let permission = self.permissions.of(&subject);
            if permission == Permission::Refused {
                continue;
            }

            let message = Outgoing::new(subject.as_str(), serde_json::to_vec(payload)?).reply_to(inbox);
            self.connection.publish(message).await?;

            if permission == Permission::Assumed || !self.wait_for_refusal(&subject).await {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns whether the server refuses the first message on a subject. A refusal names only the subject, so no other message may
    /// leave meanwhile. The server works in order: once a later question has its answer, no refusal comes any more.
    async fn wait_for_refusal(&self, subject: &str) -> bool {
        let round_trip = async {
            let question =
                if self.has_had_offers { self.subjects.hosts() } else { self.subjects.request(DISCOVERY) };
            let inbox = self.connection.new_inbox();
            let mut answers = self.connection.subscribe(inbox.clone()).await.ok()?;

            self.connection.publish(Outgoing::new(question, "{}").reply_to(inbox)).await.ok()?;
            answers.next().await
        };

        select! {
            () = self.permissions.until_refused(subject) => {}
            // The library reports a refusal from another task.
            _ = timeout(REFUSAL_TIMEOUT, round_trip) => yield_now().await,
        }

        let is_refused = self.is_refused(subject);
        if !is_refused {
            self.permissions.assume(subject);
        }
        is_refused
    }

    fn is_refused(&self, subject: &str) -> bool {
        self.permissions.of(subject) == Permission::Refused
    }

    /// Returns the error for a type that was not sent.
    fn refusal(&self, kind: &str) -> Error {
        let error = not_permitted("publish", &self.subjects.request(kind));

        // The user may be limited to `direct`, which needs an offer.
        if self.has_had_offers && !self.is_refused(&self.subjects.direct("*", kind)) {
            return Error::temporarily_unavailable(format_args!(
                "no host offers to take requests, and {}",
                error.text()
            ));
        }
        error
    }

    async fn next_discovery(&mut self) -> bool {
        while let Some(message) = self.replies.next().await {
            if let Some(offer) = self.note_offer(&message).filter(|offer| offer.takes_requests) {
                return offer.is_replicated;
            }

            // A host of an earlier release passes the question on to its node, which refuses it.
            if purpose_of(&message) == OF_DISCOVERY && message.status.is_none() {
                return serde_json::from_slice(&message.payload)
                    .is_ok_and(|offer: Offer| offer.is_replicated);
            }
        }

        // The connection has given up, so the caller's time runs out.
        pending().await
    }

    fn note_offer(&mut self, message: &Message) -> Option<&Offer> {
        let offer: Offer =
            serde_json::from_slice(&message.payload).ok().filter(|_| purpose_of(message) == OF_OFFER)?;
        let host = offer.host.clone();

        if offer.leads {
            self.leader.get_or_insert_with(|| host.clone());
        }

        // During an upgrade, a follower may have another program.
        if offer.leads || self.leader.is_none() {
            self.one_way_types.clone_from(&offer.one_way_types);
        }

        self.has_had_offers = true;
        self.offers.insert(host.clone(), (offer, Instant::now()));
        Some(&self.offers[&host].0)
    }

    /// Without a leader's offer, the silence may be that of this client's own link.
    fn find_lost_attempts(&mut self) {
        let Some((leader, _)) = self.offers.iter().find(|(_, (offer, _))| offer.leads) else { return };
        let is_same_leader = self.leader.replace(leader.clone()).as_ref() == Some(leader);

        self.open.retain(|msg_id, host| {
            // The queue group may have chosen the former leader.
            let is_alive = host.as_ref().map_or(is_same_leader, |host| self.offers.contains_key(host));
            if !is_alive {
                self.lost.push(*msg_id);
            }
            is_alive
        });
    }

    fn best_host(&self) -> Option<&str> {
        let open = || {
            self.offers.values().filter(|(offer, time)| offer.takes_requests && time.elapsed() < OFFER_LIFE)
        };
        let has_leader = open().any(|(offer, _)| offer.leads);
        let best = || open().filter(|(offer, _)| offer.leads == has_leader);

        let (offer, _) = best().nth(self.attempts.checked_rem(best().count())?)?;
        Some(&offer.host)
    }

    /// A question that is lost is asked again soon.
    async fn ask(&self, subject: String, purpose: &str) {
        if !self.is_refused(&subject) {
            self.connection
                .publish(Outgoing::new(subject, "{}").reply_to(self.inbox_for(purpose)))
                .await
                .ok();
        }
    }

    fn inbox_for(&self, purpose: impl std::fmt::Display) -> String {
        format!("{}.{purpose}", self.inbox)
    }
}

impl Reply {
    pub(super) fn payload(&self) -> Result<RawPayload<'_>> {
        if self.message.status == Some(StatusCode::NO_RESPONDERS) {
            return Err(Error::temporarily_unavailable("no host of the service takes requests"));
        }
        serde_json::from_slice(&self.message.payload)
            .map_err(|error| Error::crash(format_args!("the reply is unreadable: {error}")))
    }
}

/// Its code ends the retries, and says nothing about earlier attempts.
fn not_permitted(action: &str, subject: &str) -> Error {
    Error::not_supported(format_args!("the NATS server does not permit this user to {action} to `{subject}`"))
}

fn purpose_of(reply: &Message) -> &str {
    reply.subject.rsplit('.').next().unwrap_or_default()
}
