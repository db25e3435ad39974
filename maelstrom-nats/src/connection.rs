//! A connection to NATS that quickly detects a silent server, and never delivers a message long after it was
//! published.
//!
//! A late copy of a request could outlast its idempotency key, and run a second time. The library queues messages for as long as
//! it reconnects. So a connection gives up after a few attempts, which drops its queue, and its owner opens another.

use std::{
    future::ready,
    net::IpAddr,
    sync::{Arc, Mutex, PoisonError, atomic::Ordering},
    time::Duration,
};

use async_nats::{
    ConnectError, ConnectErrorKind, ConnectOptions, HeaderMap, ReconnectToServer, Server, ServerAddr,
    Subject, Subscriber, client::PublishErrorKind, connection::State,
};
use bytes::Bytes;
use maelstrom::{Error, Result};
use tokio::time::{sleep, timeout};

use crate::{keepalive::Keepalive, options::Options};

/// The ping interval of the NATS library, which reconnects after three intervals without a whole message. [`Keepalive`] notices a
/// silent server sooner.
const LIBRARY_PING_INTERVAL: Duration = Duration::from_secs(5);
/// The time for the handshake with one server, which takes four round trips with TLS.
pub(crate) const CONNECTION_TIMEOUT: Duration = Duration::from_secs(5);
const RECONNECT_PAUSE: Duration = Duration::from_millis(200);
/// The maximum number of attempts to reconnect. With the timeouts above, they end well within the minute that an idempotency key
/// allows for the transit to its node.
const RECONNECTS: usize = 6;
/// How long a message waits for free space in the queue.
const PUBLISH_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone)]
pub(crate) struct Connection {
    client: async_nats::Client,
    keepalive: Arc<Keepalive>,
    /// The server of the latest attempt, unless the library has chosen that.
    chosen: Arc<Mutex<Option<ServerAddr>>>,
}

/// The server that a connection uses.
pub(crate) struct Endpoint {
    pub(crate) address: ServerAddr,
    /// The name that its certificate must have.
    pub(crate) tls_name: String,
}

/// A message to publish.
pub(crate) struct Outgoing {
    pub(crate) subject: Subject,
    pub(crate) reply: Option<Subject>,
    pub(crate) headers: Option<HeaderMap>,
    pub(crate) payload: Bytes,
}

impl Outgoing {
    pub(crate) fn new(subject: impl Into<Subject>, payload: impl Into<Bytes>) -> Self {
        Self { subject: subject.into(), reply: None, headers: None, payload: payload.into() }
    }

    pub(crate) fn reply_to(self, inbox: impl Into<Subject>) -> Self {
        Self { reply: Some(inbox.into()), ..self }
    }
}

impl Connection {
    /// Connects to NATS. Fails if no server accepts the connection now.
    pub(crate) async fn open(options: &Options, default_user: &str) -> Result<Self> {
        Self::connect(options, options.identity(default_user)?).await
    }

    /// Returns at once, and connects in the background. `settings` are the [identity](Options::identity), and any others.
    pub(crate) async fn begin(options: &Options, settings: ConnectOptions) -> Result<Self> {
        Self::connect(options, settings.retry_on_initial_connect()).await
    }

    /// Like [`open`](Self::open), with the settings of [`begin`](Self::begin).
    pub(crate) async fn connect(options: &Options, settings: ConnectOptions) -> Result<Self> {
        let last = Mutex::new(None);
        let chosen = Arc::new(Mutex::new(None));
        let choice = Arc::clone(&chosen);
        let choose = move |servers: Vec<Server>, _| {
            let next = next_server(&servers, &last);

            *choice.lock().unwrap_or_else(PoisonError::into_inner) =
                next.as_ref().map(|next| next.addr.clone());
            ready(next)
        };

        let settings = settings
            .ping_interval(LIBRARY_PING_INTERVAL)
            .connection_timeout(CONNECTION_TIMEOUT)
            .reconnect_delay_callback(|attempt| if attempt <= 2 { Duration::ZERO } else { RECONNECT_PAUSE })
            .reconnect_to_server_callback(choose)
            .max_reconnects(RECONNECTS);

        let client = log_in(settings, &options.addresses()?).await?;
        let keepalive = Keepalive::start(client.clone()).await?;

        Ok(Self { client, keepalive, chosen })
    }

    pub(crate) fn is_up(&self) -> bool {
        self.client.connection_state() == State::Connected
    }

    /// Returns a number that changes with each reconnection, or `None` while it is down.
    pub(crate) fn session(&self) -> Option<u64> {
        self.is_up().then(|| self.client.statistics().connects.load(Ordering::Relaxed))
    }

    /// Waits until it is up. Returns `None` if it gives up.
    pub(crate) async fn endpoint(&self) -> Option<Endpoint> {
        let servers = self.client.server_pool().await.ok()?;
        let chosen = self.chosen.lock().unwrap_or_else(PoisonError::into_inner).clone();

        let used = || servers.iter().filter(|server| server.did_connect);
        let server = used().find(|server| Some(&server.addr) == chosen.as_ref()).or_else(|| used().next())?;

        // As in the library, an advertised IP address stands for the name that was given.
        let is_nameless = server.is_discovered && server.addr.host().parse::<IpAddr>().is_ok();
        let named = if is_nameless { servers.iter().find(|server| !server.is_discovered)? } else { server };

        Some(Endpoint { address: server.addr.clone(), tls_name: named.addr.host().to_owned() })
    }

    pub(crate) fn new_inbox(&self) -> String {
        self.client.new_inbox()
    }

    pub(crate) fn max_payload(&self) -> usize {
        self.client.max_payload()
    }

    pub(crate) fn supports_headers(&self) -> bool {
        self.client.server_info().headers
    }

    /// Reconnects to the next server, unless the current server knows of no other that runs.
    pub(crate) async fn leave_server(&self) {
        if !self.client.server_info().connect_urls.is_empty() {
            self.keepalive.reconnect().await;
        }
    }

    /// Whether it was given another server, or has heard of one.
    pub(crate) async fn knows_other_server(&self) -> bool {
        matches!(timeout(RECONNECT_PAUSE, self.client.server_pool()).await, Ok(Ok(servers)) if servers.len() > 1)
    }

    /// Reconnects to the next server.
    pub(crate) async fn reconnect(&self) {
        self.keepalive.reconnect().await;
    }

    pub(crate) fn received_bytes(&self) -> u64 {
        self.client.statistics().in_bytes.load(Ordering::Relaxed)
    }

    /// Whether a long message, or the first one, may still be on its way to the server.
    pub(crate) fn is_sending(&self) -> bool {
        self.is_up() && self.keepalive.has_grace()
    }

    /// Subscribes to a subject. The subscription ends when the connection gives up reconnecting.
    pub(crate) async fn subscribe(&self, subject: String) -> Result<Subscriber> {
        self.client
            .subscribe(subject)
            .await
            .map_err(|error| Error::crash(format_args!("subscribing: {error}")))
    }

    /// Publishes a message. An error is definite: the message will never be sent.
    pub(crate) async fn publish(
        &self,
        Outgoing { subject, reply, headers, payload }: Outgoing,
    ) -> Result<()> {
        let unavailable = || Error::temporarily_unavailable("there is no connection to NATS");
        if !self.is_up() {
            return Err(unavailable());
        }

        let bytes = payload.len();
        self.keepalive.note_sent(bytes);

        let queued = async {
            match (reply, headers) {
                (None, None) => self.client.publish(subject, payload).await,
                (None, Some(headers)) => self.client.publish_with_headers(subject, headers, payload).await,
                (Some(reply), None) => self.client.publish_with_reply(subject, reply, payload).await,
                (Some(reply), Some(headers)) => {
                    self.client.publish_with_reply_and_headers(subject, reply, headers, payload).await
                }
            }
        };

        timeout(PUBLISH_TIMEOUT, queued).await.map_err(|_| unavailable())?.map_err(|error| {
            match error.kind() {
                PublishErrorKind::MaxPayloadExceeded => Error::malformed_request(format_args!(
                    "it has {bytes} bytes, but the server's max_payload is {}",
                    self.max_payload()
                )),
                PublishErrorKind::InvalidSubject => {
                    Error::malformed_request("its type or receiver fits no subject of NATS")
                }
                PublishErrorKind::Send => unavailable(),
            }
        })
    }

    /// Makes the server answer when it has read all that was published so far.
    pub(crate) async fn ping(&self) {
        self.keepalive.ping().await;
    }

    /// Waits a while for the published messages to leave the process.
    pub(crate) async fn flush(&self) {
        if self.is_up() {
            timeout(PUBLISH_TIMEOUT, self.client.flush()).await.ok();
        }
    }
}

async fn log_in(settings: ConnectOptions, addresses: &[ServerAddr]) -> Result<async_nats::Client> {
    let mut attempt = settings.clone().connect(addresses).await;

    // A reload of the server refuses whoever is logging in, and a refusal ends a gateway for good.
    if attempt.as_ref().is_err_and(is_refusal) {
        sleep(RECONNECT_PAUSE).await;
        attempt = settings.connect(addresses).await;
    }

    attempt.map_err(|error| {
        if is_refusal(&error) {
            return Error::abort(
                "NATS refuses the credentials: check `NATS_USER` and `NATS_PASSWORD`, or `NATS_CREDS`",
            );
        }

        // A whole URL may have a password.
        let names: Vec<String> =
            addresses.iter().map(|address| format!("{}:{}", address.host(), address.port())).collect();
        Error::temporarily_unavailable(format_args!("can't connect to NATS at {}: {error}", names.join(", ")))
    })
}

fn is_refusal(error: &ConnectError) -> bool {
    matches!(error.kind(), ConnectErrorKind::AuthorizationViolation | ConnectErrorKind::Authentication)
}

/// Goes through the servers in turn. The library would choose by chance, and lose time at the one that has just fallen silent.
/// Before the first connection it returns `None`, which leaves the choice to the library.
fn next_server(servers: &[Server], last: &Mutex<Option<usize>>) -> Option<ReconnectToServer> {
    // Servers advertise addresses, which may be other names of the silent server, and which a certificate may not cover.
    let given: Vec<&Server> = servers.iter().filter(|server| !server.is_discovered).collect();
    let servers = if given.len() > 1 { given } else { servers.iter().collect() };

    let mut last = last.lock().unwrap_or_else(PoisonError::into_inner);
    let next = (last.or_else(|| servers.iter().position(|server| server.did_connect))? + 1) % servers.len();

    *last = Some(next);
    Some(ReconnectToServer { addr: servers[next].addr.clone(), delay: None })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advertised_servers_are_tried_only_if_a_single_one_was_given() {
        let attempts = |given: &[&str]| {
            let server = |name: &&str| Server {
                addr: name.parse().expect("it is an address"),
                failed_attempts: 0,
                did_connect: *name == "m3",
                is_discovered: !given.contains(name),
                last_error: None,
            };
            let servers: Vec<Server> = given.iter().chain(&["10.0.0.3"]).map(server).collect();
            let last = Mutex::new(None);

            [(); 3].map(|()| next_server(&servers, &last).expect("one has connected").addr.host().to_owned())
        };

        assert_eq!(attempts(&["m1", "m2", "m3"]), ["m1", "m2", "m3"]);
        assert_eq!(attempts(&["m3"]), ["10.0.0.3", "m3", "10.0.0.3"]);
    }
}
