//! Accepts a host's connections, and queues their frames. Clients have their own queue and their own limit, so they can't keep out a member.

use std::{
    collections::{BTreeMap, HashMap},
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
    sync::{self, mpsc, oneshot},
    task::{JoinSet, yield_now},
    time::sleep,
};
use tokio_rustls::TlsAcceptor;

use super::{
    access::{check_connection, check_frame},
    certificate::{Certificate, Role},
    connection::{Connection, Queue, Received, Sender},
    folder::{Contents, Folder},
    frame::{Frame, Kind},
    handshake::{Hello, Purpose, explain, within_handshake_time},
};
use crate::host::Rare;

/// A further handshake ends the oldest of the address that has most, so idle sockets can't keep anybody out.
const MAX_HANDSHAKES: usize = 256;
const MAX_CLIENTS: usize = 1_024;
/// The connections of each member and each operator.
const MAX_PER_HOLDER: usize = 32;
/// The sockets of a host in a cluster of usual size.
pub(crate) const MAX_FILES: usize = MAX_HANDSHAKES + MAX_CLIENTS + 8 * MAX_PER_HOLDER;
const MAX_UNREAD_BYTES_OF_MEMBERS: usize = 128 << 20;
const MAX_UNREAD_BYTES_OF_CLIENTS: usize = 16 << 20;
/// An error such as a lack of files would otherwise repeat at once.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Where a host's connections come from. It outlasts a [`Listener`].
pub(crate) struct Port {
    /// A single node has none.
    pub(crate) network: Option<(TcpListener, Folder)>,
    /// The streams from this process.
    pub(crate) own: sync::Mutex<mpsc::UnboundedReceiver<DuplexStream>>,
}

/// Its connections end when it is dropped. A frame comes with the number of its connection.
pub(super) struct Listener {
    pub(super) from_members: Received<u64>,
    pub(super) from_clients: Received<u64>,
    shared: Arc<Shared>,
    _task: JoinSet<()>,
}

struct Shared {
    run: String,
    members: Arc<Queue<u64>>,
    clients: Arc<Queue<u64>>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    open: HashMap<u64, Accepted>,
    /// The run of the host that answers at each member's address.
    runs: BTreeMap<NodeId, String>,
    complaints: Rare,
}

struct Accepted {
    sender: Arc<Sender>,
    /// `None` within this process.
    peer: Option<Certificate>,
}

/// The handshakes under way, oldest first. Dropping a sender ends one.
#[derive(Default)]
struct Handshakes(Vec<(IpAddr, oneshot::Sender<()>)>);

impl Listener {
    pub(super) fn open(port: Arc<Port>, run: &str) -> Self {
        let (members, from_members) = Queue::new(MAX_UNREAD_BYTES_OF_MEMBERS);
        let (clients, from_clients) = Queue::new(MAX_UNREAD_BYTES_OF_CLIENTS);
        let shared = Arc::new(Shared { run: run.to_owned(), members, clients, state: Mutex::default() });

        let mut task = JoinSet::new();
        task.spawn(Arc::clone(&shared).listen(port));
        Self { from_members, from_clients, shared, _task: task }
    }

    pub(super) fn sender(&self, connection: u64) -> Option<Arc<Sender>> {
        self.shared.state().open.get(&connection).map(|accepted| Arc::clone(&accepted.sender))
    }

    pub(super) fn senders(&self) -> Vec<Arc<Sender>> {
        self.shared.state().open.values().map(|accepted| Arc::clone(&accepted.sender)).collect()
    }

    /// Returns the seconds until the certificate of each connected client and operator expires.
    pub(super) fn certificates(&self) -> BTreeMap<String, u64> {
        let mut remaining = BTreeMap::new();

        for peer in self.shared.state().peers().filter(|peer| peer.holder.role != Role::Member) {
            let least = remaining.entry(peer.holder.name.clone()).or_insert(u64::MAX);
            *least = peer.remaining().as_secs().min(*least);
        }
        remaining
    }

    pub(super) fn set_runs(&self, runs: BTreeMap<NodeId, String>) {
        self.shared.state().runs = runs;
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
            self.carry(connection, hello.purpose, None, pending()).await;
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
                    .complaints
                    .log(format_args!("refused a connection from {ip}: {}", error.text()));
            }
        };

        let refusal = folder.until_refused(&peer, |contents| self.admit(contents, &peer, &hello));
        let error = self.carry(connection, hello.purpose, Some(&peer), refusal).await;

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
        let stream =
            TlsAcceptor::from(Arc::clone(&contents.accepting)).accept(socket).await.map_err(explain)?;
        let peer = Certificate::of_peer(stream.get_ref().1.peer_certificates())?;

        let mut connection = Connection::new(stream);
        let admit =
            |hello: &Hello| self.admit(&contents, &peer, hello).and_then(|()| self.state().check_room(&peer));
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
        if hello.purpose == Purpose::Lines && self.state().runs.get(name).is_some_and(|run| *run != hello.run)
        {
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
        refusal: impl Future<Output = Error>,
    ) -> Error {
        // The number is a part of each inbox, which must not be one of another host, or of an earlier run.
        let number = rand::random();
        let queue = Arc::clone(if purpose == Purpose::Requests { &self.clients } else { &self.members });
        let name = peer.map_or("", |peer| &peer.holder.name);

        let (sender, work) =
            connection.open(purpose.max_payload(), queue, number, |frame| check_frame(purpose, name, frame));
        self.state().open.insert(number, Accepted { sender, peer: peer.cloned() });

        let error = select! {
            error = work => error,
            error = refusal => error,
        };
        self.state().open.remove(&number);
        error
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn peers(&self) -> impl Iterator<Item = &Certificate> {
        self.open.values().filter_map(|accepted| accepted.peer.as_ref())
    }

    fn check_room(&self, Certificate { holder, .. }: &Certificate) -> Result<()> {
        let (count, limit) = match holder.role {
            Role::Client => {
                (self.peers().filter(|peer| peer.holder.role == Role::Client).count(), MAX_CLIENTS)
            }
            _ => (self.peers().filter(|peer| peer.holder == *holder).count(), MAX_PER_HOLDER),
        };

        if count >= limit {
            return Err(Error::temporarily_unavailable(format_args!(
                "all {limit} connections that {holder} could use are taken"
            )));
        }
        Ok(())
    }
}

impl Handshakes {
    /// Returns the notice that this handshake has to end.
    fn begin(&mut self, ip: IpAddr) -> oneshot::Receiver<()> {
        self.0.retain(|(_, notice)| !notice.is_closed());

        if self.0.len() >= MAX_HANDSHAKES {
            let mut counts = HashMap::<IpAddr, usize>::new();
            for (ip, _) in &self.0 {
                *counts.entry(*ip).or_default() += 1;
            }

            let oldest = (0..self.0.len()).rev().max_by_key(|position| counts[&self.0[*position].0]);
            self.0.remove(oldest.unwrap_or_default());
        }

        let (notice, displaced) = oneshot::channel();
        self.0.push((ip, notice));
        displaced
    }
}
