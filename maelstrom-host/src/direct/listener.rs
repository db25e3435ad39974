//! Accepts a host's connections, and queues their frames. Clients have their own queue and their own limit,
//! so they can't lock out a member.

use std::{
    collections::BTreeMap,
    future::pending,
    net::{IpAddr, SocketAddr},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use maelstrom::{Error, ErrorCode, NodeId, Result};
use tokio::{
    io::DuplexStream,
    net::{TcpListener, TcpStream},
    select,
    sync::{self, mpsc, oneshot, watch},
    task::{JoinSet, yield_now},
    time::sleep,
};
use tokio_rustls::TlsAcceptor;

use super::{
    access::{check_connection, check_kind, check_line, check_listed},
    backpressure::Backlog,
    certificate::{Certificate, Holder, Role},
    connection::{Connection, Queue, Received, Sender, buffered},
    connection_table::{Accepted, ConnectionTable, Handshakes},
    folder::{Contents, Folder},
    frame::{Frame, Kind},
    handshake::{Hello, Purpose, explain, within_handshake_time},
    links,
};
use crate::host::RateLimitedLog;

const MAX_UNREAD_BYTES_OF_MEMBERS: usize = 128 << 20;
/// The capacity of the queue of frames from clients. It is small, because during a flood a new request waits
/// behind everything in the queue.
const MAX_UNREAD_BYTES_OF_CLIENTS: usize = 1 << 20;
/// The pause after a failed `accept`. An error such as a lack of file descriptors would otherwise repeat at once.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Where a host's connections come from. It outlasts a [`Listener`].
pub(crate) struct Port {
    /// The TCP listener and its credentials. `None` for a single node.
    pub(crate) network: Option<(TcpListener, Folder)>,
    /// The streams from this process.
    pub(crate) own: sync::Mutex<mpsc::UnboundedReceiver<DuplexStream>>,
}

/// Accepts connections, and delivers each incoming frame with the number of its connection. Dropping the
/// listener closes all its connections.
pub(super) struct Listener {
    pub(super) from_members: Received<u64>,
    pub(super) from_clients: Received<u64>,
    shared: Arc<Shared>,
    _task: JoinSet<()>,
}

struct Shared {
    run: String,
    /// The number of the first connection. It is random, because connection numbers are part of inbox names,
    /// which must not collide with those of another host or of an earlier run.
    first_number: u64,
    members: Arc<Queue<u64>>,
    clients: Arc<Queue<u64>>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    connections: ConnectionTable,
    /// The number of connections so far.
    count: u64,
    /// The states of this host's links to the other members. They show which run of a host answers at each member's address.
    links: BTreeMap<NodeId, watch::Receiver<links::State>>,
    complaints: RateLimitedLog,
    /// The log of refused connections. It has its own rate limit, so that anyone who can reach the port can't crowd other
    /// complaints out of the log.
    refusals: RateLimitedLog,
}

impl Listener {
    pub(super) fn open(port: Arc<Port>, run: &str) -> Self {
        let (members, from_members) = Queue::new(MAX_UNREAD_BYTES_OF_MEMBERS);
        let (clients, from_clients) = Queue::new(MAX_UNREAD_BYTES_OF_CLIENTS);
        let shared = Arc::new(Shared {
            run: run.to_owned(),
            first_number: rand::random(),
            members,
            clients,
            state: Mutex::default(),
        });

        let mut task = JoinSet::new();
        task.spawn(Arc::clone(&shared).listen(port));
        Self { from_members, from_clients, shared, _task: task }
    }

    /// Returns the sender of an open connection, and what that is for.
    pub(super) fn sender(&self, connection: u64) -> Option<(Arc<Sender>, Purpose)> {
        self.shared
            .state()
            .connections
            .0
            .get(&connection)
            .map(|accepted| (Arc::clone(&accepted.sender), accepted.purpose))
    }

    /// Whether this listener has accepted the connection with this number, even if that has since closed.
    pub(super) fn has_accepted(&self, connection: u64) -> bool {
        connection.wrapping_sub(self.shared.first_number) < self.shared.state().count
    }

    pub(super) fn senders(&self) -> Vec<Arc<Sender>> {
        self.shared.state().connections.0.values().map(|accepted| Arc::clone(&accepted.sender)).collect()
    }

    /// Returns the seconds until the certificate of each connected client and operator expires.
    pub(super) fn certificates(&self) -> BTreeMap<String, u64> {
        let mut remaining = BTreeMap::new();

        for peer in self.shared.state().connections.peers().filter(|peer| peer.holder.role != Role::Member) {
            let least = remaining.entry(peer.holder.name.clone()).or_insert(u64::MAX);
            *least = peer.remaining().as_secs().min(*least);
        }
        remaining
    }

    pub(super) fn backlog(&self) -> Backlog {
        self.shared.state().connections.backlog()
    }

    /// Stores the current links to the other members, and enforces the memory limit of the connections.
    pub(super) fn tick(&self, links: BTreeMap<NodeId, watch::Receiver<links::State>>) {
        let mut state = self.shared.state();

        state.links = links;
        state.connections.limit_memory();
    }
}

impl Port {
    async fn accept(&self) -> (TcpStream, SocketAddr, Folder) {
        let Some((listener, folder)) = &self.network else { return pending().await };

        loop {
            match listener.accept().await {
                Ok((socket, address)) => return (socket, address, folder.clone()),
                Err(_) => sleep(ACCEPT_PAUSE).await,
            }
        }
    }
}

impl Shared {
    async fn listen(self: Arc<Self>, port: Arc<Port>) {
        let mut own = port.own.lock().await;
        let mut connections = JoinSet::new();
        let mut handshakes = Handshakes::default();

        loop {
            let shared = Arc::clone(&self);

            select! {
                Some(stream) = own.recv() => drop(connections.spawn(shared.serve_own(stream))),
                (socket, address, folder) = port.accept() => {
                    let ip = address.ip().to_canonical();
                    connections.spawn(shared.serve(socket, ip, folder, handshakes.begin(ip)));
                }
                Some(_) = connections.join_next() => continue,
            }

            // Each handshake costs a signature, and the host's other work has to get its turn between those.
            yield_now().await;
        }
    }

    async fn serve_own(self: Arc<Self>, stream: DuplexStream) {
        let mut connection = Connection::new(stream);

        if let Ok(hello) = self.greet(&mut connection, |_| Ok(())).await {
            self.carry(connection, hello.purpose, None, |_| true, pending()).await;
        }
    }

    async fn serve(
        self: Arc<Self>,
        socket: TcpStream,
        ip: IpAddr,
        folder: Folder,
        displaced: oneshot::Receiver<()>,
    ) {
        let handshake = select! {
            outcome = within_handshake_time(self.shake_hands(socket, &folder)) => outcome,
            _ = displaced => Err(Error::temporarily_unavailable("too many handshakes are under way")),
        };
        let (connection, hello, peer) = match handshake {
            Ok(accepted) => accepted,
            Err(error) => {
                return self
                    .state()
                    .refusals
                    .log(format_args!("refused a connection from {ip}: {}", error.text()));
            }
        };

        let refusal = folder.until_refused(&peer, |contents| self.admit(contents, &peer, &hello));
        let keeps = |frame: &Frame| self.screen(&folder, &peer.holder, frame);
        let error = self.carry(connection, hello.purpose, Some(&peer), keeps, refusal).await;

        // Clients come and go, and this host's own links tell of the members.
        if error.code() != ErrorCode::TemporarilyUnavailable {
            self.state().complaints.log(format_args!(
                "closed the connection of {} at {ip}: {}",
                peer.holder,
                error.text()
            ));
        }
    }

    async fn shake_hands(
        &self,
        socket: TcpStream,
        folder: &Folder,
    ) -> Result<(Connection, Hello, Certificate)> {
        socket.set_nodelay(true).map_err(explain)?;

        let contents = folder.contents();
        let stream = TlsAcceptor::from(Arc::clone(&contents.accepting))
            .accept(buffered(socket))
            .await
            .map_err(explain)?;
        let peer = Certificate::of_peer(stream.get_ref().1.peer_certificates())?;

        let mut connection = Connection::new(stream);
        let admit = |hello: &Hello| {
            self.admit(&contents, &peer, hello).and_then(|()| self.state().connections.make_for(&peer.holder))
        };
        let hello = self.greet(&mut connection, admit).await?;

        Ok((connection, hello, peer))
    }

    /// Answers a hello with this host's own, or with the reason for a refusal.
    async fn greet(
        &self,
        connection: &mut Connection,
        admit: impl Fn(&Hello) -> Result<()>,
    ) -> Result<Hello> {
        let outcome =
            Hello::read(&connection.input.next().await?).and_then(|hello| admit(&hello).map(|()| hello));

        let answer = match &outcome {
            Ok(hello) => Hello { purpose: hello.purpose, run: self.run.clone() }.to_frame()?,
            Err(error) => Frame::new(Kind::Refusal, 0, serde_json::to_vec(error)?),
        };
        connection.output.write(&answer).await?;
        outcome
    }

    fn admit(&self, contents: &Contents, peer: &Certificate, hello: &Hello) -> Result<()> {
        check_connection(&contents.own.holder, &contents.members, &peer.holder, hello.purpose)?;

        // Two hosts with one folder would vote as one member.
        let name = peer.holder.name.as_str();
        let has_other_run = |link: &watch::Receiver<links::State>| matches!(&*link.borrow(), links::State::Up { run, .. } if *run != hello.run);

        if hello.purpose == Purpose::Lines && self.state().links.get(name).is_some_and(has_other_run) {
            return Err(Error::temporarily_unavailable(format_args!(
                "another host runs {name} at its listed address: stop the one that does not belong here"
            )));
        }
        Ok(())
    }

    async fn carry(
        &self,
        connection: Connection,
        purpose: Purpose,
        peer: Option<&Certificate>,
        keeps: impl Fn(&Frame) -> bool,
        refusal: impl Future<Output = Error>,
    ) -> Error {
        let number = self.next_number();
        let queue = Arc::clone(if purpose == Purpose::Requests { &self.clients } else { &self.members });
        let check = |frame: &Frame| check_kind(purpose, frame.kind).map(|()| keeps(frame));

        let (sender, work) = connection.open(purpose.max_payload(), queue, number, check);
        let (eviction, evicted) = oneshot::channel();
        self.state()
            .connections
            .0
            .insert(number, Accepted { sender, purpose, peer: peer.cloned(), eviction });

        let error = select! {
            error = work => error,
            error = refusal => error,
            Ok(error) = evicted => error,
        };
        self.state().connections.0.remove(&number);
        error
    }

    /// Returns whether to keep an incoming frame, and logs why if not. An invalid line may be a node's mistake, so only that line
    /// is dropped, and the node's other lines still arrive.
    fn screen(&self, folder: &Folder, sender: &Holder, frame: &Frame) -> bool {
        let check_sender = || {
            let contents = folder.contents();
            check_listed(&contents.own.holder, &contents.members, sender)
        };
        let outcome = match frame.kind {
            Kind::Line => check_sender().and_then(|()| check_line(&sender.name, &frame.payload)),
            Kind::Relay => check_sender(),
            _ => Ok(()),
        };

        if let Err(error) = &outcome {
            self.state().complaints.log(format_args!(
                "a message of {} was dropped: {}",
                sender.name,
                error.text()
            ));
        }
        outcome.is_ok()
    }

    fn next_number(&self) -> u64 {
        let mut state = self.state();
        let number = self.first_number.wrapping_add(state.count);

        state.count += 1;
        number
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
