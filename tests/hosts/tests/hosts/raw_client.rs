//! A client of NATS that can publish what libraries refuse.

use serde_json::{Value, json};
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::TcpStream,
    time::timeout,
};

use crate::support::{Server, WAIT_TIMEOUT};

pub(crate) struct RawClient {
    stream: BufReader<TcpStream>,
    inbox: String,
}

/// An empty part is left out.
pub(crate) struct Publication {
    pub(crate) subject: Vec<u8>,
    pub(crate) reply: Vec<u8>,
    pub(crate) headers: Vec<u8>,
    pub(crate) payload: Vec<u8>,
}

impl Publication {
    pub(crate) fn new(subject: &str, reply: &str, payload: &str) -> Self {
        Self { subject: subject.into(), reply: reply.into(), headers: Vec::new(), payload: payload.into() }
    }
}

impl RawClient {
    pub(crate) async fn connect(server: &Server, user: &str, password: &str) -> Self {
        Self::connect_to(&server.url, user, password).await
    }

    pub(crate) async fn connect_to(url: &str, user: &str, password: &str) -> Self {
        let stream = TcpStream::connect(url.trim_start_matches("nats://")).await.unwrap();
        stream.set_nodelay(true).unwrap();

        let inbox = format!("_INBOX.{}", fastrand::u64(..));
        let mut client = Self { stream: BufReader::new(stream), inbox: inbox.clone() };
        let login =
            json!({"user": user, "pass": password, "verbose": false, "pedantic": false, "headers": true});

        client.write(format!("CONNECT {login}\r\n")).await;
        client.subscribe(&format!("{inbox}.*")).await;
        client
    }

    pub(crate) async fn subscribe(&mut self, subject: &str) {
        self.write(format!("SUB {subject} {}\r\n", fastrand::u64(..))).await;
    }

    pub(crate) async fn publish(&mut self, Publication { subject, reply, headers, payload }: &Publication) {
        let (verb, sizes) = match headers.len() {
            0 => ("PUB ", format!(" {}\r\n", payload.len())),
            bytes => ("HPUB ", format!(" {bytes} {}\r\n", bytes + payload.len())),
        };
        self.write(
            [verb.as_bytes(), subject, b" ", reply, sizes.as_bytes(), headers, payload, b"\r\n"].concat(),
        )
        .await;
    }

    /// Skips all other messages.
    pub(crate) async fn request(&mut self, subject: &str, payload: &str) -> Value {
        let inbox = format!("{}.{}", self.inbox, fastrand::u64(..));
        self.publish(&Publication::new(subject, &inbox, payload)).await;

        loop {
            let reply = self.next().await;
            if reply.subject == inbox.as_bytes() {
                return serde_json::from_slice(&reply.payload).unwrap();
            }
        }
    }

    /// Waits until the server has handled all that was sent. Skips all messages.
    pub(crate) async fn flush(&mut self) {
        self.write("PING\r\n").await;

        let mut lines = (&mut self.stream).lines();
        while lines.next_line().await.unwrap().unwrap() != "PONG" {}
    }

    pub(crate) async fn next(&mut self) -> Publication {
        loop {
            let mut line = String::new();
            let bytes = timeout(WAIT_TIMEOUT, self.stream.read_line(&mut line)).await.unwrap().unwrap();
            assert_ne!(bytes, 0, "the server has closed the connection");

            match line.split_ascii_whitespace().collect::<Vec<_>>()[..] {
                ["MSG", subject, _, ref reply @ .., size] => {
                    let mut payload = vec![0; size.parse().unwrap()];

                    self.stream.read_exact(&mut payload).await.unwrap();
                    return Publication { payload, ..Publication::new(subject, &reply.concat(), "") };
                }
                ["HMSG", subject, _, header_bytes, size] => {
                    let mut headers = vec![0; size.parse().unwrap()];
                    self.stream.read_exact(&mut headers).await.unwrap();

                    let payload = headers.split_off(header_bytes.parse().unwrap());
                    return Publication { headers, payload, ..Publication::new(subject, "", "") };
                }
                ["PING"] => self.write("PONG\r\n").await,
                _ => {}
            }
        }
    }

    async fn write(&mut self, bytes: impl AsRef<[u8]>) {
        self.stream.write_all(bytes.as_ref()).await.unwrap();
    }
}
