//! A cluster's JSON API, with just enough HTTP/1.1. Each client has a connection to the leader.

use futures_util::future::join_all;
use serde_json::Value;
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::TcpStream,
    sync::Mutex,
};

use crate::load::{Figures, Load, Operation, VALUE_BYTES};

type Connection = BufReader<TcpStream>;

/// Takes a key and a value, and returns the path and the body.
type Request = fn(Operation, String, String) -> (&'static str, Value);

pub(crate) async fn connect(port: u16) -> TcpStream {
    let socket = TcpStream::connect(("127.0.0.1", port)).await.unwrap();

    socket.set_nodelay(true).unwrap();
    socket
}

pub(crate) async fn measure(port: u16, request: Request, load: Load) -> Figures {
    let clients = (0..load.clients()).map(async |_| Mutex::new(BufReader::new(connect(port).await)));

    load.measure(&join_all(clients).await, async |connection, key, value| {
        let (path, body) = request(load.operation, key, value);
        let body = body.to_string();
        let length = body.len();
        let request =
            format!("POST {path} HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-length: {length}\r\n\r\n{body}");

        let mut connection = connection.lock().await;
        connection.write_all(request.as_bytes()).await.unwrap();

        let reply = read_body(&mut connection).await;
        assert!(load.operation == Operation::Write || reply.len() > VALUE_BYTES);
    })
    .await
}

async fn read_body(connection: &mut Connection) -> Vec<u8> {
    let mut head = String::new();
    while connection.read_line(&mut head).await.unwrap() > "\r\n".len() {}
    assert!(head.starts_with("HTTP/1.1 200"), "{head}");

    head.make_ascii_lowercase();
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")).expect(&head);

    let mut body = vec![0; length.parse().unwrap()];
    connection.read_exact(&mut body).await.unwrap();
    body
}
