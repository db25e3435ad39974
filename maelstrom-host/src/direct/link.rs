//! A *link* maintains a connection to one member. Each connection attempt reads the member's address again,
//! and resolves its name again.
//!
//! After a change of that address or of the own certificate, the old connection serves until the new one is up, however long that takes.
//! It ends earlier only if it breaks, or the other side is no longer trusted.

use std::{future::pending, io::ErrorKind, net::SocketAddr, sync::Arc, time::Duration};

use maelstrom::{Error, ErrorCode, NodeId, Result};
use tokio::{
    io::duplex,
    net::{TcpStream, lookup_host},
    select,
    sync::watch,
    time::{sleep, timeout},
};
use tokio_rustls::TlsConnector;

use super::{
    certificate::{Certificate, Holder, MEMBER_NAME, Role},
    connection::{Connection, Queue, SHORT_BYTES, buffered},
    folder::{Contents, Folder, READ_INTERVAL},
    frame::{Frame, Kind},
    handshake::{Hello, Purpose, explain, within_handshake_time},
    links::{Routes, State},
    members::Address,
};

/// The timeout for connecting. TCP's own retries become rare, so they would be slow to notice that a partition has ended.
const CONNECT_TIME: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_millis(100);
/// The number of failed attempts in a row after which a client pauses longer. There may be thousands of clients, and each attempt
/// can cost a host a signature.
const QUICK_ATTEMPTS: u32 = 50;
/// The pause between a client's attempts to connect after `QUICK_ATTEMPTS` failures, and the pause after any failure that an
/// operator has to fix.
const LONG_PAUSE: Duration = Duration::from_secs(1);
/// The timeout of a DNS lookup. It is long enough for a resolver to give up on two name servers, and to ask a third.
const LOOKUP_TIME: Duration = Duration::from_secs(30);
/// The pause after a failed look-up doubles up to this, since each costs a query for every search domain.
const MAX_LOOKUP_PAUSE: Duration = Duration::from_secs(5);
/// How long a connection that was replaced stays open for its replies.
const DRAIN_TIME: Duration = Duration::from_secs(3);

pub(super) struct Link {
    pub(super) member: NodeId,
    pub(super) routes: Routes,
    pub(super) hello: Hello,
    pub(super) replies: Arc<Queue<(NodeId, u32)>>,
    pub(super) state: watch::Sender<State>,
}

/// A connection after both hellos.
struct Established {
    connection: Connection,
    run: String,
    /// The details of a network connection. `None` for a connection within this process.
    remote: Option<Remote>,
}

/// The address and the certificates with which a network connection was made.
struct Remote {
    address: Address,
    own: Certificate,
    peer: Certificate,
}

/// Why an attempt to connect has failed.
struct Failure {
    error: Error,
    is_of_lookup: bool,
}

impl Link {
    /// Keeps the link connected, until nobody watches its state any more.
    pub(super) async fn run(self) {
        select! {
            () = self.state.closed() => {}
            () = self.keep_connecting() => {}
        }
    }

    async fn keep_connecting(&self) {
        let set_down = |error| _ = self.state.send_replace(State::Down(error));
        let mut established = self.keep_trying(set_down).await;

        loop {
            established = match self.carry(established).await {
                Ok(successor) => successor,
                Err(error) => {
                    set_down(error);
                    sleep(PAUSE).await;
                    self.keep_trying(set_down).await
                }
            };
        }
    }

    async fn keep_trying(&self, report: impl Fn(Error)) -> Established {
        let mut failures = 0_u32;

        loop {
            let failure = match self.establish().await {
                Ok(established) => return established,
                Err(failure) => failure,
            };

            failures = failures.saturating_add(1);
            let pause = failure.pause(self.hello.purpose, failures);

            report(failure.error);
            sleep(pause).await;
        }
    }

    async fn establish(&self) -> Result<Established, Failure> {
        if let Some((_, host)) = self.routes.own.as_ref().filter(|(id, _)| *id == self.member) {
            let (near, far) = duplex(SHORT_BYTES);
            host.send(far).ok();

            return self
                .greet(Connection::new(near), None)
                .await
                .map_err(|error| self.locate(error, None).into());
        }

        let contents = self.folder().contents();
        let Some(address) = contents.members.address_of(&self.member) else {
            return Err(self.locate(Error::temporarily_unavailable("it is no longer listed"), None).into());
        };

        let candidates = look_up(address)
            .await
            .map_err(|error| Failure { error: self.locate(error, Some(address)), is_of_lookup: true })?;
        self.state.send_modify(State::note_lookup);

        let handshake = async {
            let (connection, peer) = self.connect(&contents, &candidates).await?;
            self.greet(connection, Some(Remote { address: address.clone(), own: contents.own.clone(), peer }))
                .await
        };
        within_handshake_time(handshake).await.map_err(|error| self.locate(error, Some(address)).into())
    }

    async fn connect(
        &self,
        contents: &Contents,
        candidates: &[SocketAddr],
    ) -> Result<(Connection, Certificate)> {
        let socket = open_socket(candidates).await?;
        socket.set_nodelay(true).map_err(explain)?;

        let name = MEMBER_NAME.try_into().expect("it is a DNS name");
        let stream = TlsConnector::from(Arc::clone(&contents.connecting))
            .connect(name, buffered(socket))
            .await
            .map_err(explain)?;
        let peer = Certificate::of_peer(stream.get_ref().1.peer_certificates())?;

        let expected = Holder {
            service: contents.own.holder.service.clone(),
            role: Role::Member,
            name: self.member.to_string(),
        };
        if peer.holder != expected {
            return Err(Error::abort(format_args!(
                "{} of `{}` answers there: correct the address, or that host's credentials",
                peer.holder, peer.holder.service
            )));
        }
        Ok((Connection::new(stream), peer))
    }

    async fn greet(&self, mut connection: Connection, remote: Option<Remote>) -> Result<Established> {
        // If the other side has refused the certificate, only reading tells why.
        let written = connection.output.write(&self.hello.to_frame()?).await;
        let Hello { run, .. } = Hello::read(&connection.input.next().await?)?;

        written.map(|()| Established { connection, run, remote })
    }

    /// Returns the connection that replaces this one, or why this one has ended.
    async fn carry(&self, Established { connection, run, remote }: Established) -> Result<Established> {
        let source = (self.member.clone(), rand::random());
        let (sender, work) = connection.open(
            self.hello.purpose.max_payload(),
            Arc::clone(&self.replies),
            source,
            require_reply,
        );
        let mut work = Box::pin(work);
        self.state.send_replace(State::Up { sender, run, successor_failure: None });

        let next = select! {
            error = &mut work => Err(self.locate(error, remote.as_ref().map(|remote| &remote.address))),
            next = self.successor(remote.as_ref()) => next,
        }?;

        tokio::spawn(timeout(DRAIN_TIME, work));
        Ok(next)
    }

    /// Returns a replacement connection, once the credentials have changed, or the peer's certificate is no longer valid.
    async fn successor(&self, remote: Option<&Remote>) -> Result<Established> {
        let Some(Remote { address, own, peer }) = remote else { return pending().await };
        let is_current =
            |now: Arc<Contents>| now.own == *own && now.members.address_of(&self.member) == Some(address);

        let after_change = async {
            while is_current(self.folder().contents()) {
                sleep(READ_INTERVAL).await;
            }
            self.keep_trying(|error| self.state.send_modify(|state| state.note_failed_successor(error))).await
        };

        let refusal = select! {
            successor = after_change => return Ok(successor),
            refusal = self.folder().until_refused(peer, |_| Ok(())) => refusal,
        };

        // The other side has usually renewed its certificate, which only a new handshake shows.
        match timeout(CONNECT_TIME, self.establish()).await {
            Ok(outcome) => outcome.map_err(|failure| failure.error),
            Err(_) => Err(self.locate(refusal, Some(address))),
        }
    }

    fn folder(&self) -> &Folder {
        self.routes.folder.as_ref().expect("only a folder lists other members")
    }

    fn locate(&self, error: Error, address: Option<&Address>) -> Error {
        match address {
            Some(address) => error.context(format_args!("{} at {address}", self.member)),
            None => error.context(&self.member),
        }
    }
}

impl Failure {
    /// Returns the pause before the next attempt to connect. `count` is the number of failures in a row.
    fn pause(&self, purpose: Purpose, count: u32) -> Duration {
        if self.is_of_lookup {
            return (PAUSE * 2_u32.saturating_pow(count)).min(MAX_LOOKUP_PAUSE);
        }

        let may_pass = self.error.code() == ErrorCode::TemporarilyUnavailable;
        let is_urgent = purpose != Purpose::Requests || count <= QUICK_ATTEMPTS;
        if may_pass && is_urgent { PAUSE } else { LONG_PAUSE }
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self { error, is_of_lookup: false }
    }
}

fn require_reply(frame: &Frame) -> Result<bool> {
    match frame.kind {
        Kind::Reply => Ok(true),
        kind => Err(Error::malformed_request(format_args!("it has sent a frame of the kind {kind:?}"))),
    }
}

async fn look_up(Address { host, port }: &Address) -> Result<Vec<SocketAddr>> {
    let cause = match timeout(LOOKUP_TIME, lookup_host((host.as_str(), *port))).await {
        Ok(Ok(candidates)) => return Ok(candidates.collect()),
        Ok(Err(error)) => error.to_string(),
        Err(_) => format!("no answer within {LOOKUP_TIME:?}"),
    };
    Err(Error::temporarily_unavailable(format_args!(
        "the look-up of its name has failed ({cause}): check the name and the name servers"
    )))
}

async fn open_socket(candidates: &[SocketAddr]) -> Result<TcpStream> {
    let mut failure = Error::temporarily_unavailable("the name has no address");

    for candidate in candidates {
        failure = match timeout(CONNECT_TIME, TcpStream::connect(candidate)).await {
            Ok(Ok(socket)) => return Ok(socket),
            Ok(Err(error)) if error.kind() == ErrorKind::ConnectionRefused => {
                Error::temporarily_unavailable(format_args!(
                    "{error}: start its host; if its address has changed, copy the latest credentials to all machines, and restart it for a new port"
                ))
            }
            Ok(Err(error)) => explain(error),
            Err(_) => Error::temporarily_unavailable("nothing answers: check the address and the firewall"),
        };
    }
    Err(failure)
}
