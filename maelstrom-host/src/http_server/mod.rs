//! The HTTP/1.1 server of the gateway and of a host's metrics. It limits the number of connections, the size
//! of request heads, and idle time.

mod health;
mod names;
mod socket;

use std::{convert::Infallible, net::SocketAddr, pin::pin, sync::Arc, time::Duration};

use bytes::Bytes;
use http_body_util::Full;
use hyper::{
    Method, StatusCode,
    body::Incoming,
    header::{CONNECTION, CONTENT_TYPE, HeaderValue, X_CONTENT_TYPE_OPTIONS},
    server::conn::http1,
    service::service_fn,
};
use hyper_util::rt::TokioIo;
use maelstrom::{ErrorCode, Result, driver_api::http::Answer};
use rustix::net::sockopt::set_socket_send_buffer_size;
use tokio::{
    io::{self, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    select,
    sync::{Semaphore, watch},
    time::{sleep, timeout},
};

pub(crate) use self::health::{
    HEALTH_PATHS, LIVENESS_PATH, Verdict, answer_health_check, response_to_health_check,
};
pub(crate) use self::names::{ListedName, OwnNames};
use self::socket::Socket;
use crate::cli::listen_address::ListenAddress;

pub(crate) const TEXT: &str = "text/plain; charset=utf-8";
pub(crate) const JSON: &str = "application/json";
/// The connections beyond the limit that stay open until they have read their refusal.
pub(crate) const MAX_REFUSALS: usize = 32;

/// The idle timeout: the time within which a client has to read more of a response, or to send the head of its next request.
const IDLE_TIME: Duration = Duration::from_secs(30);
/// The size of each socket's send buffer. The server notices that a client reads only when part of this buffer becomes free, and
/// the system would let it grow to megabytes.
const SEND_BUFFER_BYTES: usize = 256 << 10;
const MAX_HEAD_BYTES: usize = 16 << 10;
const LINGER_TIME: Duration = Duration::from_secs(1);
/// How long a connection beyond the limit has to show that it is a liveness check.
const FIRST_LINE_TIME: Duration = Duration::from_secs(1);
/// The pause when no connection can be accepted, as when too many files are open.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

pub(crate) type Request = hyper::Request<Incoming>;
pub(crate) type Response = hyper::Response<Full<Bytes>>;

pub(crate) trait Site: Send + Sync + 'static {
    /// Returns the response to a request. The future has to enforce its own timeout. It is dropped if the client disconnects.
    fn respond(&self, request: Request) -> impl Future<Output = Response> + Send;
}

pub(crate) struct Server {
    listener: TcpListener,
    pub(crate) address: SocketAddr,
    max_connections: usize,
    idle_time: Duration,
    /// Tells the connections to stop. Each connection holds a receiver, so this also counts them.
    stop: watch::Sender<()>,
}

impl Server {
    pub(crate) fn bind(address: &ListenAddress, max_connections: usize) -> Result<Self> {
        let listener = address.listen()?;
        set_socket_send_buffer_size(&listener, SEND_BUFFER_BYTES).map_err(io::Error::from)?;
        let address = listener.local_addr()?;

        Ok(Self { listener, address, max_connections, idle_time: IDLE_TIME, stop: watch::Sender::new(()) })
    }

    pub(crate) async fn serve(&self, site: Arc<impl Site>) -> Infallible {
        let refusals = Arc::new(Semaphore::new(MAX_REFUSALS));

        loop {
            let Ok((mut stream, _)) = self.listener.accept().await else {
                sleep(ACCEPT_PAUSE).await;
                continue;
            };

            if self.stop.receiver_count() < self.max_connections {
                self.spawn_connection(stream, Arc::clone(&site));
                continue;
            }

            let permit = Arc::clone(&refusals).try_acquire_owned();
            let site = Arc::clone(&site);
            tokio::spawn(async move {
                if permit.is_ok() {
                    answer_beyond_limit(stream, &*site).await;
                } else {
                    stream.write_all(refusal().as_bytes()).await.ok();
                }
            });
        }
    }

    /// Stops listening, and waits until the open requests have their responses.
    pub(crate) async fn drain(self) {
        drop(self.listener);

        self.stop.send_replace(());
        self.stop.closed().await;
    }

    fn spawn_connection(&self, mut stream: TcpStream, site: Arc<impl Site>) {
        // The last eighth is for new clients, which idle ones would otherwise keep out.
        let max_reused = self.max_connections - self.max_connections / 8;
        let connections = self.stop.clone();
        let mut stop = self.stop.subscribe();
        let idle_time = self.idle_time;

        tokio::spawn(async move {
            let (input, output) = stream.split();
            let socket = Socket::new(output.as_ref());
            let service = service_fn(|request| async {
                let mut response =
                    socket.while_connected(site.respond(request)).await.unwrap_or_else(given_up);

                if connections.receiver_count() > max_reused {
                    response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
                }
                Ok::<_, Infallible>(response)
            });

            let exchange = async {
                let mut connection =
                    pin!(settings().serve_connection(TokioIo::new(io::join(input, &socket)), service));

                select! {
                    _ = &mut connection => return,
                    Ok(()) = stop.changed() => connection.as_mut().graceful_shutdown(),
                }
                connection.await.ok();
            };

            select! {
                () = exchange => linger(stream).await,
                () = socket.until_idle(idle_time) => {}
            }
        });
    }
}

pub(crate) fn response(status: StatusCode, content_type: &'static str, body: impl Into<Bytes>) -> Response {
    let head = hyper::Response::builder().status(status).header(CONTENT_TYPE, content_type);
    head.header(X_CONTENT_TYPE_OPTIONS, "nosniff")
        .body(Full::new(body.into()))
        .expect("the headers are valid")
}

/// Whether the method is GET, or HEAD, which the library answers without the body.
pub(crate) fn is_get(request: &Request) -> bool {
    matches!(*request.method(), Method::GET | Method::HEAD)
}

/// Refuses all but a liveness check, whose failure would make a supervisor restart a host that is only busy.
async fn answer_beyond_limit(mut stream: TcpStream, site: &impl Site) {
    if is_liveness_check(&stream).await {
        let service = service_fn(|request| async { Ok::<_, Infallible>(site.respond(request).await) });
        let exchange = settings().keep_alive(false).serve_connection(TokioIo::new(&mut stream), service);

        timeout(LINGER_TIME, exchange).await.ok();
    } else {
        stream.write_all(refusal().as_bytes()).await.ok();
    }
    linger(stream).await;
}

async fn is_liveness_check(stream: &TcpStream) -> bool {
    let mut start = [0; 16];
    timeout(FIRST_LINE_TIME, stream.peek(&mut start)).await.ok();

    let mut words = start.split(|byte| matches!(byte, b' ' | b'?'));
    matches!(words.next(), Some(b"GET" | b"HEAD")) && words.next() == Some(LIVENESS_PATH.as_bytes())
}

fn settings() -> http1::Builder {
    let mut settings = http1::Builder::new();

    settings.max_buf_size(MAX_HEAD_BYTES).header_read_timeout(None).half_close(true);
    settings
}

/// Returns the raw HTTP response for a connection beyond the limit. It is written by hand, since hyper would first wait for a
/// request.
fn refusal() -> String {
    let Answer { status, json, .. } =
        Answer::error(ErrorCode::TemporarilyUnavailable, "too many connections are open");
    let length = json.len();

    format!(
        "HTTP/1.1 {status}\r\ncontent-type: {JSON}\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n{json}"
    )
}

fn given_up() -> Response {
    let text = "the client has closed its side of the connection; the request may still take effect";
    response(StatusCode::GATEWAY_TIMEOUT, JSON, Answer::error(ErrorCode::Timeout, text).json)
}

/// Shuts down the sending side, and discards input for a while. Closing a socket with unread input resets the connection, and the
/// client would lose its response.
async fn linger(mut stream: TcpStream) {
    stream.shutdown().await.ok();
    timeout(LINGER_TIME, io::copy(&mut stream, &mut io::sink())).await.ok();
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncReadExt;

    use super::*;

    /// A site whose responses are too large for the socket buffers, so writing blocks if the client does not
    /// read.
    struct Large;

    impl Site for Large {
        async fn respond(&self, _: Request) -> Response {
            response(StatusCode::OK, TEXT, vec![0; 64 << 20])
        }
    }

    /// Responds after this time.
    struct Slow(Duration);

    impl Site for Slow {
        async fn respond(&self, _: Request) -> Response {
            sleep(self.0).await;
            response(StatusCode::OK, TEXT, "")
        }
    }

    /// Returns a client that has sent a request, and closed its sending side.
    async fn ask(server: &Server, site: impl Site) -> Result<TcpStream> {
        let mut client = TcpStream::connect(server.address).await?;
        client.write_all(b"GET / HTTP/1.1\r\n\r\n").await?;
        client.shutdown().await?;

        server.spawn_connection(server.listener.accept().await?.0, Arc::new(site));
        Ok(client)
    }

    #[tokio::test]
    async fn a_half_closed_client_gets_a_response_but_no_long_wait() -> Result<()> {
        let server = Server::bind(&ListenAddress::Ip(([127, 0, 0, 1], 0).into()), 8)?;

        for (millis, status) in [(50, "HTTP/1.1 200"), (120_000, "HTTP/1.1 504")] {
            let mut response = String::new();
            ask(&server, Slow(Duration::from_millis(millis))).await?.read_to_string(&mut response).await?;

            assert!(response.starts_with(status), "{response}");
        }
        Ok(())
    }

    #[tokio::test]
    async fn a_client_that_reads_slowly_is_not_idle() -> Result<()> {
        let server = Server {
            idle_time: Duration::from_secs(5),
            ..Server::bind(&ListenAddress::Ip(([127, 0, 0, 1], 0).into()), 8)?
        };
        let mut client = ask(&server, Large).await?;
        let mut piece = vec![0; 1 << 20];

        for _ in 0..64 {
            client.read_exact(&mut piece).await?;
            sleep(server.idle_time / 50).await;
        }
        Ok(())
    }

    #[tokio::test]
    async fn a_client_that_stops_writing_or_reading_loses_its_connection() -> Result<()> {
        let server = Server {
            idle_time: Duration::from_millis(50),
            ..Server::bind(&ListenAddress::Ip(([127, 0, 0, 1], 0).into()), 8)?
        };

        for request in ["", "GET / HT", "GET / HTTP/1.1\r\n\r\n"] {
            let mut client = TcpStream::connect(server.address).await?;
            client.write_all(request.as_bytes()).await?;

            server.spawn_connection(server.listener.accept().await?.0, Arc::new(Large));
            assert_eq!(server.stop.receiver_count(), 1);

            timeout(Duration::from_secs(120), server.stop.closed()).await.expect("the connection ends");
        }
        Ok(())
    }
}
