//! An HTTP/1.1 server: a thread for each connection, and one request on each. `exchange` adds bodies and keep-alive.
//!
//! The server is built directly on `httparse`. `tiny_http` can drop a client that never reads only through a socket
//! timeout, which also stops an idle server. `hyper` would bring an async runtime just to serve a few files.

#[cfg(all(unix, feature = "programs"))]
pub(crate) mod exchange;

use std::{
    fmt,
    fs::File,
    io::{self, BufRead, BufReader, Cursor, Read, Write},
    net::{IpAddr, SocketAddr, TcpListener, TcpStream},
    sync::{Condvar, Mutex, PoisonError},
    thread,
    time::{Duration, Instant},
};

/// The size of a request's head, in bytes.
const MAX_HEAD: usize = 64 << 10;
const MAX_HEADERS: usize = 100;
/// Time until the next try when no connection can be accepted, as when too many files are open.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// A content type.
pub const HTML: &str = "text/html; charset=utf-8";
/// A content type.
pub const JSON: &str = "application/json";
/// A content type.
pub const TEXT: &str = "text/plain; charset=utf-8";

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

/// A request, without its body. Headers that it does not have are empty.
#[derive(Debug)]
pub struct Request {
    /// The method, such as `GET`.
    pub method: String,
    /// The path and what follows it: `/latest/results.json?raw`.
    pub target: String,
    /// The address that the client has asked.
    pub host: String,
    /// The address of the page that caused the request.
    pub origin: String,
    /// `Sec-Fetch-Site`: how the page that caused the request is related to this server.
    pub site: String,
}

/// A response. Its body is read while it is sent.
pub struct Response {
    head: String,
    body: Box<dyn Read + Send>,
}

impl Server {
    /// Accepts connections for ever.
    pub fn run(&self, respond: impl Fn(&Request) -> Response + Sync) {
        self.accept(&|stream| self.serve(stream, &respond));
    }

    fn accept(&self, serve: &(dyn Fn(&TcpStream) -> io::Result<()> + Sync)) {
        let connections = Connections::default();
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
                    let _ = self.limit(&stream).and_then(|()| serve(&stream));
                };
                // Without another thread the connection is closed.
                let _ = thread::Builder::new().spawn_scoped(scope, serve);
            }
        });
    }

    fn limit(&self, stream: &TcpStream) -> io::Result<()> {
        stream.set_read_timeout(Some(self.timeout))?;
        stream.set_write_timeout(Some(self.timeout))
    }

    fn serve(&self, mut stream: &TcpStream, respond: impl Fn(&Request) -> Response) -> io::Result<()> {
        let response = match read_head(&mut Input::of(stream, self.timeout), Request::new)? {
            Some(request) => respond(&request),
            None => Response::error("400 Bad Request", "malformed request"),
        };
        response.header("Connection", "close").send(&mut stream)
    }
}

/// What a client sends, until the time for its request is up.
struct Input<'s> {
    stream: &'s TcpStream,
    begun: Instant,
    timeout: Duration,
}

impl<'s> Input<'s> {
    fn of(stream: &'s TcpStream, timeout: Duration) -> BufReader<Self> {
        BufReader::new(Self { stream, begun: Instant::now(), timeout })
    }
}

impl Read for Input<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.stream.read(buffer)?;
        if length == 0 || self.begun.elapsed() > self.timeout {
            return Err(io::ErrorKind::TimedOut.into());
        }
        Ok(length)
    }
}

/// Reads the head of a request, and no more. Returns `None` if it is malformed.
fn read_head<T>(
    input: &mut BufReader<Input<'_>>,
    take: fn(&httparse::Request<'_, '_>) -> T,
) -> io::Result<Option<T>> {
    let mut head = Vec::new();
    while head.len() < MAX_HEAD {
        let before = head.len();
        head.extend_from_slice(input.fill_buf()?);

        let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
        let mut request = httparse::Request::new(&mut headers);
        match request.parse(&head) {
            Ok(httparse::Status::Complete(length)) => {
                input.consume(length - before);
                return Ok(Some(take(&request)));
            }
            Ok(httparse::Status::Partial) => input.consume(head.len() - before),
            Err(_) => break,
        }
    }
    Ok(None)
}

impl Request {
    fn new(request: &httparse::Request<'_, '_>) -> Self {
        let header = |name: &str| {
            let header = request.headers.iter().find(|header| header.name.eq_ignore_ascii_case(name));
            header.map(|header| String::from_utf8_lossy(header.value).into_owned()).unwrap_or_default()
        };
        Self {
            method: request.method.unwrap_or_default().to_owned(),
            target: request.path.unwrap_or_default().to_owned(),
            host: header("Host"),
            origin: header("Origin"),
            site: header("Sec-Fetch-Site"),
        }
    }

    /// Whether a request comes from a page of this server, which is bound to the address `bind`, or from a user who typed the
    /// address. Pages from elsewhere must not read anything.
    pub fn is_own(&self, bind: IpAddr) -> bool {
        let Self { host, origin, site, .. } = self;
        // Another name may lead to this address, too: DNS rebinding.
        (!bind.is_loopback() || is_for_loopback(host))
            && (origin.is_empty() || *origin == format!("http://{host}"))
            && matches!(&**site, "" | "none" | "same-origin")
    }
}

impl fmt::Debug for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Response").field("head", &self.head).finish_non_exhaustive()
    }
}

impl Response {
    /// A response with this status, such as `404 Not Found`.
    pub fn error(status: &str, text: &'static str) -> Self {
        Self::new(status, TEXT, text.len() as u64, text.as_bytes())
    }

    /// Like [`error`](Self::error), with a text that is made for the request.
    pub fn failure(status: &str, text: String) -> Self {
        Self::new(status, TEXT, text.len() as u64, Cursor::new(text))
    }

    /// A response with this text.
    pub fn text(content_type: &str, text: String) -> Self {
        Self::new("200 OK", content_type, text.len() as u64, Cursor::new(text))
    }

    /// A response that leads to another address.
    pub fn redirect(address: &str) -> Self {
        Self::new("303 See Other", TEXT, 0, io::empty()).header("Location", address)
    }

    /// A response with the content that a file has now.
    ///
    /// # Errors
    /// If its size can't be read.
    pub fn file(content_type: &str, file: File) -> io::Result<Self> {
        let length = file.metadata()?.len();
        Ok(Self::new("200 OK", content_type, length, file.take(length)))
    }

    fn new(status: &str, content_type: &str, length: u64, body: impl Read + Send + 'static) -> Self {
        let head = format!("HTTP/1.1 {status}\r\nContent-Length: {length}\r\n");
        let response = Self { head, body: Box::new(body) };
        response.header("Content-Type", content_type).header("X-Content-Type-Options", "nosniff")
    }

    /// Adds a header.
    #[must_use]
    pub fn header(mut self, name: &str, value: &str) -> Self {
        self.head.extend([name, ": ", value, "\r\n"]);
        self
    }

    fn send(mut self, stream: &mut impl Write) -> io::Result<()> {
        self.head.push_str("\r\n");
        stream.write_all(self.head.as_bytes())?;
        io::copy(&mut self.body, stream).map(drop)
    }
}

/// Decodes `%41` to `A`, once.
pub fn percent_decoded(text: &str) -> Option<Vec<u8>> {
    let mut out = Vec::with_capacity(text.len());
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.next() {
        if byte == b'%' {
            let mut digit =
                || char::from(bytes.next()?).to_digit(16).and_then(|digit| u8::try_from(digit).ok());
            out.push(digit()? * 16 + digit()?);
        } else {
            out.push(byte);
        }
    }
    Some(out)
}

/// Whether the host of a request is a loopback address or `localhost`.
fn is_for_loopback(host: &str) -> bool {
    let name = host.rsplit_once(':').map_or(host, |(name, _)| name);
    let ip = host.parse::<SocketAddr>().map(|address| address.ip()).or_else(|_| host.parse::<IpAddr>());
    name == "localhost" || ip.is_ok_and(|ip| ip.is_loopback())
}

/// The number of open connections.
#[derive(Default)]
struct Connections {
    count: Mutex<usize>,
    closed: Condvar,
}

/// One of them, until it is dropped.
struct Connection<'c>(&'c Connections);

impl Connections {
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
    use super::*;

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
                stream.write_all(format!("GET / HTTP/1.1\r\n{end}").as_bytes()).unwrap();
                stream
            })
            .collect();
        // A busy machine can make this client miss the short timeout, too.
        let answer = (0..20).find_map(|_| ask(address, "GET / HTTP/1.1\r\n\r\n").ok());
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
