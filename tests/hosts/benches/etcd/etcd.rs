//! Three members of etcd with their default settings, and just enough gRPC to put and get a key.

use std::{
    io::{Read, Write},
    net::TcpStream,
};

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use futures_util::future::{LocalBoxFuture, join_all};
use h2::client::SendRequest;
use serde_json::{Value, json};

use crate::{
    System,
    disk::empty_directory,
    json_api,
    load::{Access, Figures, Load, Operation, VALUE_BYTES},
    programs::Syncs,
    support::{Program, append_to, free_port, until},
};

pub(crate) struct Cluster {
    members: Vec<Program>,
    /// The leader's, which saves etcd the forwarding.
    port: u16,
}

impl Cluster {
    pub(crate) async fn start(program: &str, syncs: Syncs) -> Self {
        let directory = empty_directory("etcd");
        let ports = [(); 3].map(|()| (free_port(), free_port()));
        let url = |port: u16| format!("http://127.0.0.1:{port}");
        let peers: Vec<String> = (0..3).map(|member| format!("m{member}={}", url(ports[member].1))).collect();

        let member = |member: usize| {
            let (for_clients, for_peers) = (url(ports[member].0), url(ports[member].1));
            let mut etcd = syncs.command(program);

            etcd.args(["--name", &format!("m{member}"), "--initial-cluster", &peers.join(",")]);
            etcd.args(["--listen-client-urls", &for_clients, "--advertise-client-urls", &for_clients]);
            etcd.args(["--listen-peer-urls", &for_peers, "--initial-advertise-peer-urls", &for_peers]);
            Program::start(etcd.current_dir(&directory).stderr(append_to(&directory.join("log"))))
        };
        let members = (0..3).map(member).collect();

        let (port, _) =
            until("etcd has a leader", async || ports.into_iter().find(|(port, _)| leads(*port))).await;
        Self { members, port }
    }

    async fn connect(&self) -> SendRequest<Bytes> {
        let (leader, connection) = h2::client::handshake(json_api::connect(self.port).await).await.unwrap();

        tokio::spawn(connection);
        leader
    }
}

impl System for Cluster {
    fn processes(&self) -> Vec<String> {
        self.members.iter().map(|member| member.0.id().to_string()).collect()
    }

    fn measure(&self, load: Load) -> LocalBoxFuture<'_, Option<Figures>> {
        Box::pin(async move {
            if load.access == Access::Http {
                return Some(json_api::measure(self.port, request, load).await);
            }

            let clients = join_all((0..load.clients()).map(|_| self.connect())).await;
            Some(
                load.measure(&clients, async |leader, key, value| {
                    call(leader, load.operation, key, value).await;
                })
                .await,
            )
        })
    }
}

/// A `Range` is linearizable by default.
async fn call(leader: &SendRequest<Bytes>, operation: Operation, key: String, value: String) {
    let (method, message) = match operation {
        Operation::Write => ("Put", [field(1, &key), field(2, &value)].concat()),
        Operation::Read => ("Range", field(1, &key)),
    };
    let frame = [&[0][..], &u32::try_from(message.len()).unwrap().to_be_bytes(), &message].concat();

    let request = http::Request::post(format!("http://127.0.0.1/etcdserverpb.KV/{method}"));
    let request =
        request.header("content-type", "application/grpc").header("te", "trailers").body(()).unwrap();
    let (response, mut stream) = leader.clone().ready().await.unwrap().send_request(request, false).unwrap();
    stream.send_data(frame.into(), true).unwrap();

    let (mut body, mut bytes) = (response.await.unwrap().into_body(), 0);
    while let Some(data) = body.data().await {
        let length = data.unwrap().len();

        body.flow_control().release_capacity(length).unwrap();
        bytes += length;
    }

    assert_eq!(body.trailers().await.unwrap().unwrap()["grpc-status"], "0");
    assert!(operation == Operation::Write || bytes > VALUE_BYTES);
}

fn request(operation: Operation, key: String, value: String) -> (&'static str, Value) {
    let key = BASE64_STANDARD.encode(key);

    match operation {
        Operation::Write => ("/v3/kv/put", json!({"key": key, "value": BASE64_STANDARD.encode(value)})),
        Operation::Read => ("/v3/kv/range", json!({"key": key})),
    }
}

/// Encodes a field of Protocol Buffers with less than 128 bytes.
fn field(number: u8, text: &str) -> Vec<u8> {
    [&[number << 3 | 2, u8::try_from(text.len()).unwrap()], text.as_bytes()].concat()
}

fn leads(port: u16) -> bool {
    let mut metrics = String::new();

    TcpStream::connect(("127.0.0.1", port)).is_ok_and(|mut socket| {
        socket.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").is_ok()
            && socket.read_to_string(&mut metrics).is_ok()
            && metrics.contains("\netcd_server_is_leader 1")
    })
}
