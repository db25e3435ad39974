//! The protocols as tasks on datagram sockets, for turmoil and madsim.
//!
//! A node has two tasks, so that receiving needs no `select!`. A message has no envelope, since its socket knows the sender.

use std::{
    collections::BTreeSet,
    net::{IpAddr, Ipv4Addr, SocketAddr},
    time::Duration,
};

use serde::{Deserialize, Serialize};

use crate::protocols::{self, CALL_TIMEOUT, PERIOD, Protocol, SERVER, SPREADING_TIME};

pub const PORT: u16 = 9_000;
/// More than any message has as JSON.
pub const MAX_BYTES: usize = 128;

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Message {
    Add { amount: u64, msg_id: u32 },
    AddOk { total: u64, in_reply_to: u32 },
    Gossip { value: usize },
}

/// A node's socket and clock in one of the simulators.
pub trait Socket {
    async fn send(&self, to: SocketAddr, message: Message);

    async fn receive(&self) -> (Message, SocketAddr);

    async fn sleep(time: Duration);

    /// Returns `None` after the time-out.
    async fn within<T>(timeout: Duration, work: impl Future<Output = T>) -> Option<T>;

    /// The virtual time since some start.
    fn now() -> Duration;
}

pub fn address_of(node: usize) -> SocketAddr {
    let host = u8::try_from(node + 1).expect("there are few nodes");
    SocketAddr::new(IpAddr::V4(Ipv4Addr::new(10, 0, 0, host)), PORT)
}

/// The task that handles a node's messages. It is dropped with the simulation.
pub async fn listen(protocol: Protocol, node: usize, socket: &impl Socket) {
    match protocol {
        Protocol::RequestReply if node == SERVER => serve(socket).await,
        Protocol::RequestReply => {}
        Protocol::Gossip => pass_on(node, socket).await,
    }
}

/// The task that does a node's own work. The simulation ends with the last of them.
pub async fn act(protocol: Protocol, node: usize, socket: &impl Socket) {
    match protocol {
        Protocol::RequestReply if node == SERVER => {}
        Protocol::RequestReply => call(socket).await,
        Protocol::Gossip => publish(node, socket).await,
    }
}

async fn serve(socket: &impl Socket) {
    let mut total = 0;

    while let (Message::Add { amount, msg_id }, from) = socket.receive().await {
        protocols::count_message();
        total += amount;
        socket.send(from, Message::AddOk { total, in_reply_to: msg_id }).await;
    }
}

async fn call<S: Socket>(socket: &S) {
    // The server has to be bound first.
    S::sleep(Duration::from_millis(100)).await;

    let start = S::now();
    for msg_id in 0..protocols::calls() {
        socket.send(address_of(SERVER), Message::Add { amount: 1, msg_id }).await;

        let (reply, _) = S::within(CALL_TIMEOUT, socket.receive()).await.expect("no message is lost");
        assert!(matches!(reply, Message::AddOk { in_reply_to, .. } if in_reply_to == msg_id));
        protocols::count_message();
    }
    protocols::check_latency(S::now() - start);
}

async fn publish<S: Socket>(node: usize, socket: &S) {
    S::sleep(protocols::first_delay(node)).await;

    for value in protocols::values_of(node) {
        for neighbour in protocols::neighbours(node) {
            socket.send(address_of(neighbour), Message::Gossip { value }).await;
        }
        S::sleep(PERIOD).await;
    }
    S::sleep(SPREADING_TIME).await;
}

async fn pass_on(node: usize, socket: &impl Socket) {
    let neighbours: Vec<SocketAddr> = protocols::neighbours(node).map(address_of).collect();
    let mut seen = BTreeSet::new();

    while let (Message::Gossip { value }, from) = socket.receive().await {
        protocols::count_message();
        if protocols::publisher_of(value) == node || !seen.insert(value) {
            continue;
        }

        for &neighbour in &neighbours {
            if neighbour != from {
                socket.send(neighbour, Message::Gossip { value }).await;
            }
        }
    }
}
