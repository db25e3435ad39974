//! Single messages to a host over either transport, without the retries and checks of a library or a gateway.

use std::net::TcpStream;

use serde_json::{Value, json};
use tokio::time::timeout;

use crate::{
    raw_client::{Publication, RawClient},
    service::Service,
    support::{CLIENT_PASSWORD, NODE_PASSWORD, OPERATOR_PASSWORD, WAIT_TIMEOUT, until},
    wire::{self, Wire},
};

/// A client's connection. Each request has a number, which its replies have too.
pub(crate) enum Connection {
    /// With what precedes the type in a subject, and the number in the subject of a reply.
    Nats {
        client: RawClient,
        prefix: String,
        inbox: String,
    },
    Direct(Wire),
}

/// The connection of a node that no host runs.
pub(crate) struct Peer {
    from: String,
    to: String,
    link: PeerLink,
}

enum PeerLink {
    Nats(RawClient),
    Direct(Wire),
}

impl Connection {
    /// Connects to a service whose only host is that of `n1`. Over NATS, its requests go to the queue group.
    pub(crate) async fn to_service(service: &Service) -> Self {
        match service.nats_url() {
            Some(url) => Self::over_nats(url, "request".to_owned()).await,
            None => Self::to_host(service, "n1").await,
        }
    }

    /// Over NATS, that host has to be running.
    pub(crate) async fn to_host(service: &Service, id: &str) -> Self {
        let Some(url) = service.nats_url() else {
            return Self::Direct(open_wire(service, "client", id, "requests").await);
        };

        let mut operator = RawClient::connect_to(url, "operator", OPERATOR_PASSWORD).await;
        operator.subscribe("_INBOX.reports").await;
        operator.publish(&Publication::new("operator.status", "_INBOX.reports", "")).await;

        loop {
            let report: Value = serde_json::from_slice(&operator.next().await.payload).unwrap();
            if report["node"] == id {
                return Self::over_nats(url, format!("direct.{}", report["host"].as_str().unwrap())).await;
            }
        }
    }

    pub(crate) async fn send(&mut self, number: u64, kind: &str, payload: impl AsRef<[u8]>) {
        match self {
            Self::Nats { client, prefix, inbox } => {
                let head = Publication::new(&format!("{prefix}.{kind}"), &format!("{inbox}.{number}"), "");
                client.publish(&Publication { payload: payload.as_ref().to_vec(), ..head }).await;
            }
            Self::Direct(wire) => {
                wire.write(&wire::frame(wire::REQUEST, number, kind, payload.as_ref())).await;
            }
        }
    }

    /// Waits until the sent messages depend only on their host. Over NATS, it skips all replies.
    pub(crate) async fn flush(&mut self) {
        if let Self::Nats { client, .. } = self {
            client.flush().await;
        }
    }

    /// Waits until the host has answered a question for its status. Skips all replies.
    pub(crate) async fn round_trip(&mut self) {
        match self {
            Self::Nats { client, .. } => _ = client.request("hosts", "").await,
            Self::Direct(wire) => _ = wire.ask(wire::DISCOVERY, "", "").await.unwrap(),
        }
    }

    /// Returns the number and the text of the next reply.
    pub(crate) async fn next(&mut self) -> (u64, String) {
        let (number, body) = match self {
            Self::Nats { client, .. } => {
                let Publication { subject, payload, .. } = client.next().await;
                (String::from_utf8(subject).unwrap().rsplit('.').next().unwrap().parse().unwrap(), payload)
            }
            Self::Direct(wire) => timeout(WAIT_TIMEOUT, next_reply(wire)).await.unwrap(),
        };
        (number, String::from_utf8(body).unwrap())
    }

    /// Returns the text of the reply. Skips all others.
    pub(crate) async fn request_text(&mut self, kind: &str, payload: impl AsRef<[u8]>) -> String {
        let number = fastrand::u64(..);
        self.send(number, kind, payload).await;

        loop {
            let (replied, text) = self.next().await;
            if replied == number {
                return text;
            }
        }
    }

    pub(crate) async fn request(&mut self, kind: &str, payload: &str) -> Value {
        self.request_text(kind, payload).await.parse().unwrap()
    }

    async fn over_nats(url: &str, prefix: String) -> Self {
        let mut client = RawClient::connect_to(url, "client", CLIENT_PASSWORD).await;
        let inbox = format!("_INBOX.{}", fastrand::u64(..));

        client.subscribe(&format!("{inbox}.*")).await;
        Self::Nats { client, prefix, inbox }
    }
}

impl Peer {
    /// The host of `to` has to list both ids.
    pub(crate) async fn connect(service: &Service, from: &str, to: &str) -> Self {
        let link = match service.nats_url() {
            Some(url) => PeerLink::Nats(RawClient::connect_to(url, "node", NODE_PASSWORD).await),
            None => PeerLink::Direct(open_wire(service, from, to, "lines").await),
        };
        Self { from: from.to_owned(), to: to.to_owned(), link }
    }

    pub(crate) async fn send(&mut self, text: &str) {
        let line =
            format!(r#"{{"src":"{}","dest":"{}","body":{}}}"#, self.from, self.to, json!({"type": text}));

        match &mut self.link {
            PeerLink::Nats(client) => {
                client.publish(&Publication::new(&format!("node.{}", self.to), "", &line)).await;
            }
            PeerLink::Direct(wire) => wire.send(wire::LINE, 0, "", &line).await,
        }
    }

    /// Waits until the host has answered a status poll.
    pub(crate) async fn round_trip(&mut self) {
        match &mut self.link {
            PeerLink::Nats(client) => _ = client.request("operator.status", "").await,
            PeerLink::Direct(wire) => _ = wire.ask(wire::STATUS_POLL, "", "").await.unwrap(),
        }
    }
}

async fn open_wire(service: &Service, holder: &str, host: &str, purpose: &str) -> Wire {
    let (address, folder) = (service.address(host).unwrap(), service.folder(holder).unwrap());
    until("the host listens", async || TcpStream::connect(address).ok()).await;

    Wire::connect(address.port(), &folder, Some(&folder)).await.greet(1, purpose).await.unwrap()
}

async fn next_reply(wire: &mut Wire) -> (u64, Vec<u8>) {
    loop {
        let head = wire.head().await.unwrap();
        let body = wire.read(head.payload_bytes).await.unwrap();

        if head.kind == wire::REPLY {
            return (head.id, body);
        }
    }
}
