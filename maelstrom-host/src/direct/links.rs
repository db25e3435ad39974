//! A *link* keeps a connection to one member. Each attempt reads the member's address, and looks up its name, anew.

use std::{collections::BTreeMap, future::pending, sync::Arc, time::Duration};

use futures_util::future::join_all;
use maelstrom::{Error, ErrorCode, NodeId, Result};
use tokio::{
    io::{DuplexStream, duplex},
    net::{TcpStream, lookup_host},
    select,
    sync::{mpsc, watch},
    time::{sleep, timeout},
};
use tokio_rustls::TlsConnector;

use super::{
    certificate::{Certificate, Holder, MEMBER_NAME, Role},
    connection::{Connection, Queue, Received, SHORT_BYTES, Sender},
    folder::{Contents, Folder},
    frame::{Frame, Kind},
    handshake::{HANDSHAKE_TIME, Hello, explain},
    members::Address,
};

/// TCP's own retries become rare, so it would be slow to notice that a partition has ended.
const CONNECT_TIME: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_millis(100);
/// The pause after a failure that somebody has to mend.
const LONG_PAUSE: Duration = Duration::from_secs(1);
const MAX_UNREAD_BYTES: usize = 32 << 20;

/// How a program reaches the members.
#[derive(Clone)]
pub(crate) struct Routes {
    pub(crate) folder: Option<Folder>,
    /// The member in this process, and where its host accepts streams. They need no TLS.
    pub(crate) own: Option<(NodeId, mpsc::UnboundedSender<DuplexStream>)>,
}

/// A link to each member. They end when this is dropped.
pub(super) struct Links {
    links: BTreeMap<NodeId, watch::Receiver<State>>,
    routes: Routes,
    hello: Hello,
    /// With the number of each reply's connection.
    replies: Arc<Queue<(NodeId, u32)>>,
}

#[derive(Clone)]
pub(super) enum State {
    /// The first attempt has not ended.
    New,
    Up {
        sender: Arc<Sender>,
        run: String,
    },
    Down(Error),
}

struct Link {
    member: NodeId,
    routes: Routes,
    hello: Hello,
    replies: Arc<Queue<(NodeId, u32)>>,
    state: watch::Sender<State>,
}

impl Routes {
    pub(crate) fn of(folder: Folder) -> Self {
        Self { folder: Some(folder), own: None }
    }

    /// A host needs no link to itself, so a member's own name counts only with a way to it.
    fn members(&self) -> Vec<NodeId> {
        let mut members: Vec<NodeId> = self.own.iter().map(|(id, _)| id.clone()).collect();

        if let Some(contents) = self.folder.as_ref().map(Folder::contents) {
            let Holder { role, name, .. } = &contents.own.holder;
            members.extend(
                contents.members.ids().filter(|id| *role != Role::Member || id.as_str() != name).cloned(),
            );
        }
        members
    }
}

impl Links {
    /// Connects in the background.
    pub(super) fn open(routes: Routes, hello: Hello) -> (Self, Received<(NodeId, u32)>) {
        let (replies, received) = Queue::new(MAX_UNREAD_BYTES);
        let mut links = Self { links: BTreeMap::new(), routes, hello, replies };

        links.follow_folder();
        (links, received)
    }

    /// Adds and drops links, if the list of members has changed.
    pub(super) fn follow_folder(&mut self) {
        let members = self.routes.members();
        self.links.retain(|id, _| members.contains(id));

        for member in members {
            self.links.entry(member.clone()).or_insert_with(|| {
                let (state, watched) = watch::channel(State::New);
                let (routes, hello, replies) =
                    (self.routes.clone(), self.hello.clone(), Arc::clone(&self.replies));

                tokio::spawn(Link { member, routes, hello, replies, state }.run());
                watched
            });
        }
    }

    pub(super) fn get(&self, member: &str) -> Option<&watch::Receiver<State>> {
        self.links.get(member)
    }

    pub(super) fn states(&self) -> impl Iterator<Item = (&NodeId, watch::Ref<'_, State>)> {
        self.links.iter().map(|(member, state)| (member, state.borrow()))
    }

    /// Returns the senders of the links that are up.
    pub(super) fn senders(&self) -> impl Iterator<Item = Arc<Sender>> {
        self.states().filter_map(|(_, state)| state.sender())
    }

    /// The frame is lost for each member that can't take it now.
    pub(super) fn send_to_all(&self, frame: &Frame) {
        for sender in self.senders() {
            sender.send(frame.clone()).ok();
        }
    }

    /// Waits until a link is up. Fails once all have failed.
    pub(super) async fn until_any_is_up(&self) -> Result<()> {
        while self.senders().next().is_none() {
            if self.states().all(|(_, state)| matches!(*state, State::Down(_))) {
                return Err(self.why_silent());
            }
            sleep(PAUSE / 20).await;
        }
        Ok(())
    }

    /// Its code is 14 if each link needs a change of a file, and otherwise 11.
    pub(super) fn why_silent(&self) -> Error {
        let describe = |(member, state): (_, watch::Ref<'_, State>)| {
            state.failure(member).unwrap_or_else(|| format!("{member}: its node does not serve"))
        };
        let causes: Vec<String> = self.states().map(describe).collect();

        let is_lasting = self
            .states()
            .all(|(_, state)| matches!(&*state, State::Down(error) if error.code() == ErrorCode::Abort));
        let code = if is_lasting { ErrorCode::Abort } else { ErrorCode::TemporarilyUnavailable };

        Error::new(code, format_args!("no host of the service answers: {}", causes.join("; ")))
    }

    /// Returns what is wrong with each link.
    pub(super) fn failures(&self) -> BTreeMap<NodeId, Option<String>> {
        self.states().map(|(member, state)| (member.clone(), state.failure(member))).collect()
    }

    pub(super) async fn flush(&self) {
        join_all(self.senders().map(async |sender| sender.flush().await)).await;
    }
}

impl State {
    pub(super) fn sender(&self) -> Option<Arc<Sender>> {
        if let Self::Up { sender, .. } = self { Some(Arc::clone(sender)) } else { None }
    }

    /// The text begins with the member's name.
    fn failure(&self, member: &NodeId) -> Option<String> {
        match self {
            Self::New => Some(format!("{member}: it has not answered yet")),
            Self::Up { .. } => None,
            Self::Down(error) => Some(error.text().to_owned()),
        }
    }
}

impl Link {
    async fn run(self) {
        let attempts = async {
            loop {
                let error = self.attempt().await;
                let was_up = self.state.borrow().sender().is_some();
                let pause = if was_up || error.code() == ErrorCode::TemporarilyUnavailable {
                    PAUSE
                } else {
                    LONG_PAUSE
                };

                self.state.send_replace(State::Down(error));
                sleep(pause).await;
            }
        };

        select! {
            () = self.state.closed() => {}
            () = attempts => {}
        }
    }

    /// Returns why the connection has failed or ended.
    async fn attempt(&self) -> Error {
        let member = &self.member;

        if let Some((_, host)) = self.routes.own.as_ref().filter(|(id, _)| id == member) {
            let (near, far) = duplex(SHORT_BYTES);
            host.send(far).ok();
            return self.carry(Connection::new(near), pending()).await.context(member);
        }

        let folder = self.routes.folder.as_ref().expect("only a folder lists other members");
        let contents = folder.contents();
        let Some(address) = contents.members.address_of(member) else {
            return Error::temporarily_unavailable("it is no longer listed").context(member);
        };

        let is_current = |now: &Contents| {
            let is_same = now.own == contents.own && now.members.address_of(member) == Some(address);
            if is_same { Ok(()) } else { Err(Error::temporarily_unavailable("the folder has changed")) }
        };
        let error = match within_handshake_time(self.connect(&contents, address)).await {
            Ok((connection, peer)) => self.carry(connection, folder.until_refused(&peer, is_current)).await,
            Err(error) => error,
        };
        error.context(format_args!("{member} at {address}"))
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

    async fn carry(&self, mut connection: Connection, refusal: impl Future<Output = Error>) -> Error {
        let greeting = async {
            // If the other side has refused the certificate, only reading tells why.
            let written = connection.output.write(&self.hello.to_frame()?).await;
            let answer = Hello::read(&connection.input.next().await?)?;
            written.map(|()| answer)
        };
        let run = match within_handshake_time(greeting).await {
            Ok(hello) => hello.run,
            Err(error) => return error,
        };

        let only_replies = |frame: &Frame| match frame.kind {
            Kind::Reply => Ok(()),
            kind => Err(Error::malformed_request(format_args!("it has sent a frame of the kind {kind:?}"))),
        };
        let source = (self.member.clone(), rand::random());
        let (sender, work) = connection.open(
            self.hello.purpose.max_payload(),
            Arc::clone(&self.replies),
            source,
            only_replies,
        );
        self.state.send_replace(State::Up { sender, run });

        select! {
            error = work => error,
            error = refusal => error,
        }
    }
}

pub(super) async fn within_handshake_time<T>(step: impl Future<Output = Result<T>>) -> Result<T> {
    let late = |_| {
        Error::temporarily_unavailable(format_args!("the handshake has not ended within {HANDSHAKE_TIME:?}"))
    };
    timeout(HANDSHAKE_TIME, step).await.map_err(late)?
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
