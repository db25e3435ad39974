//! The tasks on turmoil's UDP sockets, which carry bytes.

use std::{
    cell::Cell,
    net::{Ipv4Addr, SocketAddr},
    rc::Rc,
    time::Duration,
};

use turmoil::net::UdpSocket;

use crate::{
    protocols::{LATENCY, Protocol},
    sockets::{self, MAX_BYTES, Message, PORT, Socket},
};

/// turmoil's default.
pub const DEFAULT_TICK: Duration = Duration::from_millis(1);

impl Socket for UdpSocket {
    async fn send(&self, to: SocketAddr, message: Message) {
        let bytes = serde_json::to_vec(&message).expect("a message is JSON");
        self.send_to(&bytes, to).await.expect("the receiver exists");
    }

    async fn receive(&self) -> (Message, SocketAddr) {
        let mut bytes = [0; MAX_BYTES];
        let (length, from) = self.recv_from(&mut bytes).await.expect("the socket is open");
        (serde_json::from_slice(&bytes[..length]).expect("a message is JSON"), from)
    }

    async fn sleep(time: Duration) {
        tokio::time::sleep(time).await;
    }

    async fn within<T>(timeout: Duration, work: impl Future<Output = T>) -> Option<T> {
        tokio::time::timeout(timeout, work).await.ok()
    }

    fn now() -> Duration {
        turmoil::elapsed()
    }
}

/// turmoil runs each host once in every `tick`, whether it has work or not.
pub fn run(protocol: Protocol, tick: Duration) {
    let mut simulation = turmoil::Builder::new()
        .rng_seed(0)
        .tick_duration(tick)
        .min_message_latency(LATENCY)
        .max_message_latency(LATENCY)
        .build();
    let acting = Rc::new(Cell::new(protocol.nodes()));

    for node in 0..protocol.nodes() {
        let acting = Rc::clone(&acting);

        simulation.host(sockets::address_of(node).ip(), move || {
            let acting = Rc::clone(&acting);
            async move {
                let socket = Rc::new(UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?);
                let listening = Rc::clone(&socket);
                tokio::task::spawn_local(async move { sockets::listen(protocol, node, &*listening).await });

                sockets::act(protocol, node, &*socket).await;
                acting.set(acting.get() - 1);

                // A host that has returned no longer listens.
                std::future::pending().await
            }
        });
    }

    while acting.get() > 0 {
        simulation.step().expect("no host fails");
    }
}
