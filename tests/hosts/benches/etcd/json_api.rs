//! A cluster's JSON API, with just enough HTTP/1.1. Each client has a connection to the leader.

use std::cell::RefCell;

use serde_json::Value;
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::TcpStream,
};

use crate::{Operation, System, VALUE_BYTES};

type Connection = BufReader<TcpStream>;

pub(crate) trait ServesJson: System {
    fn http_port(&self) -> u16;

    /// Returns the path and the body.
    fn request(operation: Operation, key: String, value: String) -> (&'static str, Value);
}

pub(crate) struct JsonApi<S> {
    cluster: S,
    idle: RefCell<Vec<Connection>>,
}

impl<S: ServesJson> JsonApi<S> {
    pub(crate) fn of(cluster: S) -> Self {
        Self { cluster, idle: RefCell::default() }
    }

    async fn connection(&self) -> Connection {
        if let Some(connection) = self.idle.borrow_mut().pop() {
            return connection;
        }

        let socket = TcpStream::connect(("127.0.0.1", self.cluster.http_port())).await.unwrap();
        socket.set_nodelay(true).unwrap();
        BufReader::new(socket)
    }
}

impl<S: ServesJson> System for JsonApi<S> {
    fn name(&self) -> String {
        format!("{}, by HTTP", self.cluster.name())
    }

    fn processes(&self) -> Vec<String> {
        self.cluster.processes()
    }

    async fn call(&self, operation: Operation, key: String, value: String) {
        let (path, body) = S::request(operation, key, value);
        let body = body.to_string();
        let request = format!(
            "POST {path} HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        );

        let mut connection = self.connection().await;
        connection.write_all(request.as_bytes()).await.unwrap();

        let reply = read_body(&mut connection).await;
        assert!(operation == Operation::Write || reply.len() > VALUE_BYTES);
        self.idle.borrow_mut().push(connection);
    }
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
