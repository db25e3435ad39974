//! Serves the requests of one HTTP connection, each with a timeout.

use std::{
    io::{self, BufRead, BufReader, Read, Write},
    net::{Shutdown, TcpStream},
    time::{Duration, Instant},
};

use super::{
    body::{self, Unreceived},
    request::{Head, Request},
    response::Response,
};

/// The maximum number of unread bytes, such as the rest of a refused request, that are discarded before a connection is closed.
const MAX_SKIPPED: u64 = 256 << 20;

/// A request with its content, or the reason why it could not be read.
pub type Received<'r> = Result<(&'r Request, Content<'r>), Unreceived>;

/// The parts of a request that are passed on to a node.
#[derive(Clone, Copy, Debug)]
pub struct Content<'r> {
    /// The body of the request.
    pub body: &'r [u8],
    /// The value of each header `Idempotency-Key`.
    pub idempotency_keys: &'r [Vec<u8>],
}

/// The function that answers requests.
pub(crate) type Respond<'f> = dyn Fn(Received<'_>) -> Response + Sync + 'f;

/// What becomes of a connection after a response.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reuse {
    KeepAlive,
    Close,
}

/// A reader of a client's connection that fails once the time limit for the request is up.
struct Input<'s> {
    stream: &'s TcpStream,
    begun: Instant,
    timeout: Duration,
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

/// Answers requests on a connection until it closes. `offer` is called after each request to decide whether the connection may
/// stay open.
pub(super) fn serve(
    stream: &TcpStream,
    timeout: Duration,
    offer: &dyn Fn() -> Reuse,
    respond: &Respond<'_>,
) -> io::Result<()> {
    stream.set_read_timeout(Some(timeout))?;
    stream.set_write_timeout(Some(timeout))?;
    stream.set_nodelay(true)?;

    let mut input = BufReader::new(Input { stream, begun: Instant::now(), timeout });
    while exchange(&mut input, offer, respond)? == Reuse::KeepAlive {}

    // Closing with unread input resets the connection, and the client might never see the response.
    stream.shutdown(Shutdown::Write)?;
    io::copy(&mut input.take(MAX_SKIPPED), &mut io::sink()).map(drop)
}

/// Answers one request.
fn exchange(
    input: &mut BufReader<Input<'_>>,
    offer: &dyn Fn() -> Reuse,
    respond: &Respond<'_>,
) -> io::Result<Reuse> {
    let mut stream = input.get_ref().stream;

    // Waiting for a request takes none of its time.
    input.get_mut().begun = Instant::now();
    input.fill_buf()?;
    input.get_mut().begun = Instant::now();

    let Some(head) = Head::read(input)? else {
        return send(respond(Err(Unreceived::Malformed)), stream, Reuse::Close);
    };
    if head.expects_continue && head.framing.is_ok() {
        stream.write_all(b"HTTP/1.1 100 Continue\r\n\r\n")?;
    }

    let mut body = Vec::new();
    let read = match head.framing {
        Ok(framing) => body::read(input, framing, &mut body)?,
        Err(reason) => Err(reason),
    };

    let content = Content { body: &body, idempotency_keys: &head.idempotency_keys };
    let mut response = respond(read.map(|()| (&head.request, content)));
    if head.request.method == "HEAD" {
        response.omit_body();
    }

    let reuse = if head.keeps_alive && read.is_ok() { offer() } else { Reuse::Close };
    send(response, stream, reuse)
}

fn send(response: Response, mut stream: &TcpStream, reuse: Reuse) -> io::Result<Reuse> {
    let connection = match reuse {
        Reuse::KeepAlive => "keep-alive",
        Reuse::Close => "close",
    };

    response.header("Connection", connection).send(&mut stream)?;
    Ok(reuse)
}
