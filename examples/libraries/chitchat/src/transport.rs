//! The library's socket, on the messages of the node.

use std::{net::SocketAddr, sync::Mutex};

use anyhow::Context as _;
use async_trait::async_trait;
use maelstrom::{Bytes, Error, NodeId, Result};
use maelstrom_tokio::Remote;
use tokio::sync::mpsc::{self, UnboundedReceiver, UnboundedSender};

use super::{
    Member,
    chitchat::{
        ChitchatMessage, Deserializable, Serializable,
        transport::{Socket, Transport},
    },
};

type Received = (SocketAddr, ChitchatMessage);

/// Where the node's handler puts datagrams.
pub(super) struct Inbox(UnboundedSender<Received>);

/// The transport for the library. Holds one socket, which the library takes when it starts.
pub(super) struct Network(Mutex<Option<NodeSocket>>);

struct NodeSocket {
    node: Remote<Member>,
    received: UnboundedReceiver<Received>,
}

pub(super) fn connect(node: Remote<Member>) -> (Inbox, Network) {
    let (sender, received) = mpsc::unbounded_channel();
    (Inbox(sender), Network(Mutex::new(Some(NodeSocket { node, received }))))
}

/// Returns the library's name for a node, whose port is the node's number. Nothing listens there.
pub(super) fn address_of(node: &NodeId) -> SocketAddr {
    let number = node.trim_start_matches('n').parse().expect("nodes are named n0, n1, …");
    SocketAddr::from(([127, 0, 0, 1], number))
}

impl Inbox {
    pub(super) fn deliver(&self, sender: &NodeId, mut datagram: &[u8]) -> Result<()> {
        let message = ChitchatMessage::deserialize(&mut datagram).map_err(Error::malformed_request)?;
        self.0.send((address_of(sender), message)).map_err(Error::crash)
    }
}

#[async_trait]
impl Transport for Network {
    async fn open(&self, _address: SocketAddr) -> anyhow::Result<Box<dyn Socket>> {
        let socket = self.0.lock().expect("nothing panics with the lock").take();
        Ok(Box::new(socket.context("the socket is open already")?))
    }
}

#[async_trait]
impl Socket for NodeSocket {
    async fn send(&mut self, to: SocketAddr, message: ChitchatMessage) -> anyhow::Result<()> {
        let datagram = Bytes::new(message.serialize_to_vec()).described(format_args!("{message:?}"));

        self.node.with(|ctx| ctx.peer(format!("n{}", to.port())).gossip(kind_of(&message), datagram));
        Ok(())
    }

    async fn recv(&mut self) -> anyhow::Result<Received> {
        self.received.recv().await.context("the node has ended")
    }
}

fn kind_of(message: &ChitchatMessage) -> &'static str {
    match message {
        ChitchatMessage::Syn { .. } => "Syn",
        ChitchatMessage::SynAck { .. } => "SynAck",
        ChitchatMessage::Ack { .. } => "Ack",
        ChitchatMessage::BadCluster => "BadCluster",
    }
}
