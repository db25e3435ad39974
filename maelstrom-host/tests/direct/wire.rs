//! A second, independent implementation of the wire protocol. So it can break any rule, and it pins the format.

#![allow(deprecated, reason = "the short builders of rustls are enough with one provider")]

use std::{io, path::Path, sync::Arc, time::Duration};

use serde_json::{Value, json};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf, split},
    net::{TcpListener, TcpStream},
    sync::Mutex,
    task::JoinSet,
    time::sleep,
};
use tokio_rustls::{
    TlsAcceptor, TlsConnector, TlsStream,
    rustls::{
        ClientConfig, RootCertStore, ServerConfig,
        pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
    },
};

pub(crate) const HELLO: u8 = 0;
pub(crate) const PING: u8 = 2;
pub(crate) const REPLY: u8 = 3;
pub(crate) const REQUEST: u8 = 4;
pub(crate) const DISCOVERY: u8 = 5;
pub(crate) const STATUS_POLL: u8 = 6;
pub(crate) const OPERATION: u8 = 7;
pub(crate) const LINE: u8 = 8;
pub(crate) const RELAY: u8 = 9;

#[derive(Debug)]
pub(crate) struct Wire {
    input: ReadHalf<TlsStream<TcpStream>>,
    output: Arc<Mutex<WriteHalf<TlsStream<TcpStream>>>>,
    pings: JoinSet<()>,
}

pub(crate) struct Head {
    pub(crate) kind: u8,
    pub(crate) id: u64,
    pub(crate) payload_bytes: usize,
}

impl Wire {
    /// Both paths are folders. In TLS 1.3, a refusal of the own certificate shows only at the first read.
    pub(crate) async fn connect(port: u16, trusted: &Path, own: Option<&Path>) -> Self {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(certificates(&trusted.join("authorities.pem")));

        let builder = ClientConfig::builder().with_root_certificates(roots);
        let settings = match own.map(identity) {
            Some((chain, key)) => builder.with_client_auth_cert(chain, key).unwrap(),
            None => builder.with_no_client_auth(),
        };

        let socket = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        socket.set_nodelay(true).unwrap();

        let name = "member.maelstrom.invalid".try_into().unwrap();
        Self::new(TlsConnector::from(Arc::new(settings)).connect(name, socket).await.unwrap().into())
    }

    /// Returns the next connection on which a host sends its lines.
    pub(crate) async fn accept_lines(listener: &TcpListener, own: &Path) -> Self {
        loop {
            if let Ok(wire) = Self::accept(listener, own).await
                && let Ok(wire) = wire.greet(1, "lines").await
            {
                return wire;
            }
        }
    }

    pub(crate) async fn accept(listener: &TcpListener, own: &Path) -> io::Result<Self> {
        let (chain, key) = identity(own);
        let settings = ServerConfig::builder().with_no_client_auth().with_single_cert(chain, key).unwrap();

        let socket = listener.accept().await?.0;
        Ok(Self::new(TlsAcceptor::from(Arc::new(settings)).accept(socket).await?.into()))
    }

    /// Exchanges the hellos, and then keeps sending pings.
    pub(crate) async fn greet(mut self, version: u64, purpose: &str) -> Result<Self, String> {
        self.send(HELLO, version, "", &json!({"purpose": purpose, "run": "test"}).to_string()).await;

        let (head, payload) = self.next().await.map_err(|error| error.to_string())?;
        if head.kind != HELLO || payload["purpose"] != purpose {
            return Err(payload.to_string());
        }

        let output = Arc::clone(&self.output);
        self.pings.spawn(async move {
            while output.lock().await.write_all(&frame(PING, 0, "", b"")).await.is_ok() {
                sleep(Duration::from_secs(1)).await;
            }
        });
        Ok(self)
    }

    pub(crate) fn fall_silent(&mut self) {
        self.pings.abort_all();
    }

    /// The other side may have closed the connection.
    pub(crate) async fn write(&self, bytes: &[u8]) {
        let mut output = self.output.lock().await;

        output.write_all(bytes).await.ok();
        output.flush().await.ok();
    }

    pub(crate) async fn send(&self, kind: u8, id: u64, name: &str, payload: &str) {
        self.write(&frame(kind, id, name, payload.as_bytes())).await;
    }

    /// Returns `None` if the connection ends before the reply.
    pub(crate) async fn ask(&mut self, kind: u8, name: &str, payload: &str) -> Option<Value> {
        let id = fastrand::u64(..);
        self.send(kind, id, name, payload).await;
        self.reply_to(id).await
    }

    pub(crate) async fn reply_to(&mut self, id: u64) -> Option<Value> {
        loop {
            let (head, payload) = self.next().await.ok()?;
            if (head.kind, head.id) == (REPLY, id) {
                return Some(payload);
            }
        }
    }

    pub(crate) async fn until_closed(&mut self) {
        tokio::io::copy(&mut self.input, &mut tokio::io::sink()).await.ok();
    }

    /// Returns the length of the next line, and leaves that unread.
    pub(crate) async fn until_line(&mut self) -> io::Result<usize> {
        loop {
            let head = self.head().await?;
            if head.kind == LINE {
                return Ok(head.payload_bytes);
            }
            self.read(head.payload_bytes).await?;
        }
    }

    pub(crate) async fn next(&mut self) -> io::Result<(Head, Value)> {
        let head = self.head().await?;
        let payload = self.read(head.payload_bytes).await?;

        Ok((head, serde_json::from_slice(&payload).unwrap_or_default()))
    }

    fn new(stream: TlsStream<TcpStream>) -> Self {
        let (input, output) = split(stream);
        Self { input, output: Arc::new(Mutex::new(output)), pings: JoinSet::new() }
    }

    pub(crate) async fn head(&mut self) -> io::Result<Head> {
        let length = self.input.read_u32().await? as usize;
        let kind = self.input.read_u8().await?;
        let id = self.input.read_u64().await?;
        let name_bytes = usize::from(self.input.read_u8().await?);

        self.read(name_bytes).await?;
        Ok(Head { kind, id, payload_bytes: length - 10 - name_bytes })
    }

    pub(crate) async fn read(&mut self, length: usize) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; length];

        self.input.read_exact(&mut bytes).await?;
        Ok(bytes)
    }
}

pub(crate) fn frame(kind: u8, id: u64, name: &str, payload: &[u8]) -> Vec<u8> {
    let length = u32::try_from(10 + name.len() + payload.len()).unwrap().to_be_bytes();
    [&length[..], &[kind], &id.to_be_bytes(), &[name.len().try_into().unwrap()], name.as_bytes(), payload]
        .concat()
}

fn certificates(file: &Path) -> Vec<CertificateDer<'static>> {
    CertificateDer::pem_file_iter(file).unwrap().map(Result::unwrap).collect()
}

fn identity(folder: &Path) -> (Vec<CertificateDer<'static>>, PrivateKeyDer<'static>) {
    let file = folder.join("identity.pem");
    (certificates(&file), PrivateKeyDer::from_pem_file(&file).unwrap())
}
