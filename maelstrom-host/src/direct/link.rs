//! A *link* keeps a connection to one member. Each attempt reads the member's address, and looks up its name, anew.
//!
//! After a change of that address or of the own certificate, the old connection serves until the new one is up. A gap could cost an election.

use std::{future::pending, sync::Arc, time::Duration};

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
    connection::{Connection, Queue, SHORT_BYTES},
    folder::{Contents, Folder, READ_INTERVAL},
    frame::{Frame, Kind},
    handshake::{Hello, Purpose, explain, within_handshake_time},
    links::{Routes, State},
    members::Address,
};

/// TCP's own retries become rare, so it would be slow to notice that a partition has ended.
const CONNECT_TIME: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_millis(100);
/// A client pauses longer after this many failures in a row. There may be thousands, and each attempt can cost a host a signature.
const QUICK_ATTEMPTS: u64 = 50;
/// That pause, and the one after a failure that somebody has to mend.
const LONG_PAUSE: Duration = Duration::from_secs(1);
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
    /// `None` within this process.
    remote: Option<Remote>,
}

/// What a connection over the network was made with.
struct Remote {
    address: Address,
    own: Certificate,
    peer: Certificate,
}

impl Link {
    /// Runs until nobody watches its state.
    pub(super) async fn run(self) {
        select! {
            () = self.state.closed() => {}
            () = self.keep_connecting() => {}
        }
    }

    async fn keep_connecting(&self) {
        let mut next = self.establish().await;
        let mut failures = 0;

        loop {
            failures = if next.is_ok() { 0 } else { failures + 1 };
            let is_urgent = self.hello.purpose != Purpose::Requests || failures <= QUICK_ATTEMPTS;

            next = match next {
                Ok(established) => self.carry(established).await,
                Err(error) => {
                    let may_pass = error.code() == ErrorCode::TemporarilyUnavailable;
                    let was_up = self.state.send_replace(State::Down(error)).sender().is_some();

                    sleep(if was_up || may_pass && is_urgent { PAUSE } else { LONG_PAUSE }).await;
                    self.establish().await
                }
            };
        }
    }

    async fn establish(&self) -> Result<Established> {
        if let Some((_, host)) = self.routes.own.as_ref().filter(|(id, _)| *id == self.member) {
            let (near, far) = duplex(SHORT_BYTES);
            host.send(far).ok();

            return self.greet(Connection::new(near), None).await.map_err(|error| self.locate(error, None));
        }

        let contents = self.folder().contents();
        let Some(address) = contents.members.address_of(&self.member) else {
            return Err(self.locate(Error::temporarily_unavailable("it is no longer listed"), None));
        };

        let handshake = async {
            let (connection, peer) = self.connect(&contents, address).await?;
            self.greet(connection, Some(Remote { address: address.clone(), own: contents.own.clone(), peer }))
                .await
        };
        within_handshake_time(handshake).await.map_err(|error| self.locate(error, Some(address)))
    }

    async fn connect(&self, contents: &Contents, address: &Address) -> Result<(Connection, Certificate)> {
        let socket = open_socket(address).await?;
        socket.set_nodelay(true).map_err(explain)?;

        let name = MEMBER_NAME.try_into().expect("it is a DNS name");
        let stream = TlsConnector::from(Arc::clone(&contents.connecting))
            .connect(name, socket)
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
                "{} of `{}` answers there: correct the address, or that host's folder",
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
        self.state.send_replace(State::Up { sender, run });

        let next = select! {
            error = &mut work => Err(self.locate(error, remote.as_ref().map(|remote| &remote.address))),
            next = self.successor(remote.as_ref()) => next,
        }?;

        tokio::spawn(timeout(DRAIN_TIME, work));
        Ok(next)
    }

    /// Connects again once the folder has changed, or the other side's certificate is no longer valid.
    async fn successor(&self, remote: Option<&Remote>) -> Result<Established> {
        let Some(Remote { address, own, peer }) = remote else { return pending().await };
        let is_current =
            |now: Arc<Contents>| now.own == *own && now.members.address_of(&self.member) == Some(address);

        let change = async {
            while is_current(self.folder().contents()) {
                sleep(READ_INTERVAL).await;
            }
        };

        // The other side has usually renewed its certificate, which only a new handshake shows.
        select! {
            () = change => {}
            _ = self.folder().until_refused(peer, |_| Ok(())) => {}
        }
        self.establish().await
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

fn require_reply(frame: &Frame) -> Result<bool> {
    match frame.kind {
        Kind::Reply => Ok(true),
        kind => Err(Error::malformed_request(format_args!("it has sent a frame of the kind {kind:?}"))),
    }
}

async fn open_socket(address: &Address) -> Result<TcpStream> {
    let mut failure = Error::temporarily_unavailable("the name has no address");

    for candidate in lookup_host((address.host.as_str(), address.port)).await.map_err(explain)? {
        failure = match timeout(CONNECT_TIME, TcpStream::connect(candidate)).await {
            Ok(Ok(socket)) => return Ok(socket),
            Ok(Err(error)) => explain(error),
            Err(_) => Error::temporarily_unavailable("nothing answers: check the address and the firewall"),
        };
    }
    Err(failure)
}
