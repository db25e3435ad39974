//! An HTTP/1.1 server with a thread for each connection, for `serve`, `run` and the step debugger.
//!
//! `connection.rs` has the loop that answers requests. `request.rs` reads their heads, and `body.rs` the rest.
//!
//! The server is built directly on `httparse`. `tiny_http` does not limit the size of a head, and can drop a client that
//! never reads only through a socket timeout, which also stops an idle server. `oxhttp` binds its own socket, so it can't
//! serve that of a [`Server`]. `hyper` would bring an async runtime.
//!
//! Nothing else in the workbench or its program listens on a socket. Only `serve` can listen on an address other than loopback.

pub(crate) mod body;
pub(crate) mod connection;
mod request;
pub(crate) mod response;

use std::{
    net::TcpListener,
    sync::{Condvar, Mutex, PoisonError},
    thread,
    time::Duration,
};

use self::{
    body::Unreceived,
    connection::{Received, Respond, Reuse},
};
pub use self::{
    request::{Request, percent_decoded},
    response::{HTML, JSON, Response, TEXT},
};

/// Time until the next try when no connection can be accepted, as when too many files are open.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// A server on a socket.
#[derive(Debug)]
pub struct Server {
    /// The socket.
    pub listener: TcpListener,
    /// Connections that are served at the same time. Further ones wait to be accepted.
    pub max_connections: usize,
    /// How long a client may take for its request, and for each piece of the response, before it is disconnected.
    pub timeout: Duration,
}

impl Server {
    /// Accepts connections for ever, and answers one request on each.
    pub fn run(&self, respond: impl Fn(&Request) -> Response + Sync) {
        let respond = |received: Received<'_>| match received {
            Ok((request, _)) => respond(request),
            Err(Unreceived::Malformed) => Response::error("400 Bad Request", "malformed request"),
            Err(Unreceived::TooLarge) => Response::error("413 Content Too Large", "the body is too large"),
        };

        // The idle connections of browsers would use up a small limit.
        self.accept(Reuse::Close, &respond);
    }

    fn accept(&self, reuse: Reuse, respond: &Respond<'_>) {
        let connections = Connections::default();
        // The last eighth is for new clients, which those that poll would otherwise keep out.
        let max_reused = self.max_connections - self.max_connections / 8;
        let offer = || if connections.count() <= max_reused { reuse } else { Reuse::Close };

        thread::scope(|scope| {
            loop {
                let connection = connections.open(self.max_connections);
                let Ok((stream, _)) = self.listener.accept() else {
                    thread::sleep(ACCEPT_RETRY);
                    continue;
                };
                let serve = move || {
                    let _connection = connection;
                    // A client that has disconnected, or was too slow, gets no response.
                    let _ = connection::serve(&stream, self.timeout, &offer, respond);
                };
                // Without another thread the connection is closed.
                let _ = thread::Builder::new().spawn_scoped(scope, serve);
            }
        });
    }
}

/// Like [`Server::run`], but passes on the bodies of requests, and keeps connections open for further ones.
#[cfg(all(unix, feature = "programs"))]
pub fn serve(server: &Server, respond: &Respond<'_>) {
    server.accept(Reuse::KeepAlive, respond);
}

/// The number of open connections.
#[derive(Default)]
struct Connections {
    count: Mutex<usize>,
    closed: Condvar,
}

/// A guard that counts as one open connection until it is dropped.
struct Connection<'c>(&'c Connections);

impl Connections {
    fn count(&self) -> usize {
        *self.count.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits until there are fewer than `max`, and adds one.
    fn open(&self, max: usize) -> Connection<'_> {
        let count = self.count.lock().unwrap_or_else(PoisonError::into_inner);
        let is_full = |count: &mut usize| *count >= max;
        *self.closed.wait_while(count, is_full).unwrap_or_else(PoisonError::into_inner) += 1;
        Connection(self)
    }
}

impl Drop for Connection<'_> {
    fn drop(&mut self) {
        *self.0.count.lock().unwrap_or_else(PoisonError::into_inner) -= 1;
        self.0.closed.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use std::{
        io::{self, Read, Write},
        net::{SocketAddr, TcpStream},
    };

    use super::{request::MAX_HEAD, *};

    const TIMEOUT: Duration = Duration::from_millis(50);

    /// Starts a server whose responses are longer than what fits between it and a client that does not read.
    fn start(timeout: Duration) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let server = Server { listener, max_connections: 16, timeout };
        thread::spawn(move || {
            server.run(|_| Response::new("200 OK", TEXT, 1 << 30, io::repeat(b'x').take(1 << 30)));
        });
        address
    }

    /// Sends a request, and returns the first bytes of the response.
    fn ask(address: SocketAddr, request: &str) -> io::Result<String> {
        let mut stream = TcpStream::connect(address)?;
        stream.write_all(request.as_bytes())?;
        let mut status = [0; 12];
        stream.read_exact(&mut status)?;
        Ok(String::from_utf8(status.to_vec()).unwrap())
    }

    #[test]
    fn after_idle_time_and_200_clients_that_never_read_the_next_one_is_served() {
        let address = start(TIMEOUT);
        thread::sleep(3 * TIMEOUT);
        let stuck: Vec<TcpStream> = (0..200)
            .map(|k| {
                let mut stream = TcpStream::connect(address).unwrap();
                // Every other one does not even end its request.
                let end = if k % 2 == 0 { "\r\n" } else { "" };
                stream.write_all(format!("GET / HTTP/1.1\r\nHost: localhost\r\n{end}").as_bytes()).unwrap();
                stream
            })
            .collect();
        // A busy machine can make this client miss the short timeout, too.
        let answer = (0..20).find_map(|_| ask(address, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n").ok());
        assert_eq!(answer.unwrap(), "HTTP/1.1 200");
        drop(stuck);
    }

    #[test]
    fn a_malformed_or_endless_request_is_refused() {
        let address = start(Duration::from_secs(600));
        assert_eq!(ask(address, "GET\r\n\r\n").unwrap(), "HTTP/1.1 400");
        let endless = format!("GET /{}", "x".repeat(MAX_HEAD));
        assert_eq!(ask(address, &endless[..MAX_HEAD]).unwrap(), "HTTP/1.1 400");
    }
}
