//! The tasks on madsim's endpoints, which carry bytes or values.

use std::{net::SocketAddr, time::Duration};

use madsim::{Config, net::Endpoint, runtime::Runtime, time::TimeHandle};

use crate::{
    protocols::{LATENCY, Protocol},
    sockets::{self, MAX_BYTES, Message, Socket},
};

/// An endpoint waits for 1 ms when it sends, and again when it has received.
const TIME_IN_ENDPOINTS: Duration = Duration::from_millis(2);
/// All messages go into the same mailbox.
const TAG: u64 = 0;

#[derive(Clone, Copy)]
pub enum Payload {
    Json,
    /// Boxed as it is, as madsim's own RPC does.
    Value,
}

#[derive(Clone)]
struct Mailbox {
    endpoint: Endpoint,
    payload: Payload,
}

impl Socket for Mailbox {
    async fn send(&self, to: SocketAddr, message: Message) {
        let sent = match self.payload {
            Payload::Json => {
                let bytes = serde_json::to_vec(&message).expect("a message is JSON");
                self.endpoint.send_to(to, TAG, &bytes).await
            }
            Payload::Value => self.endpoint.send_to_raw(to, TAG, Box::new(message)).await,
        };
        sent.expect("the receiver exists");
    }

    async fn receive(&self) -> (Message, SocketAddr) {
        match self.payload {
            Payload::Json => {
                let mut bytes = [0; MAX_BYTES];
                let (length, from) = self.endpoint.recv_from(TAG, &mut bytes).await.expect("it is open");
                (serde_json::from_slice(&bytes[..length]).expect("a message is JSON"), from)
            }
            Payload::Value => {
                let (message, from) = self.endpoint.recv_from_raw(TAG).await.expect("it is open");
                (*message.downcast().expect("it is a message"), from)
            }
        }
    }

    async fn sleep(time: Duration) {
        madsim::time::sleep(time).await;
    }

    async fn within<T>(timeout: Duration, work: impl Future<Output = T>) -> Option<T> {
        madsim::time::timeout(timeout, work).await.ok()
    }

    fn now() -> Duration {
        TimeHandle::current().elapsed()
    }
}

pub fn run(protocol: Protocol, payload: Payload) {
    let mut config = Config::default();
    let least = LATENCY - TIME_IN_ENDPOINTS;
    config.net.send_latency = least..least + Duration::from_millis(1);
    let runtime = Runtime::with_seed_and_config(0, config);

    let start = |node: usize| {
        let address = sockets::address_of(node);

        runtime.create_node().ip(address.ip()).build().spawn(async move {
            let endpoint = Endpoint::bind(address).await.expect("the address is free");
            let mailbox = Mailbox { endpoint, payload };
            let listening = mailbox.clone();

            madsim::task::spawn(async move { sockets::listen(protocol, node, &listening).await });
            sockets::act(protocol, node, &mailbox).await;
        })
    };
    let acting: Vec<_> = (0..protocol.nodes()).map(start).collect();

    runtime.block_on(async {
        for node in acting {
            node.await.expect("no node fails");
        }
    });
}
