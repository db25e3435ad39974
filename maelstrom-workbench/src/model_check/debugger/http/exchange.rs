//! Requests with bodies, several on one connection.

use std::{
    io::{self, BufRead, BufReader, Cursor, Read, Write},
    net::{Shutdown, TcpStream},
    time::Instant,
};

use super::{Input, JSON, MAX_HEADERS, Request, Response, Server, read_head};

/// The size of a request's body, in bytes.
pub const MAX_BODY: usize = 1 << 20;
/// The length of a line around a chunk, in bytes.
const MAX_LINE: u64 = 4 << 10;
/// How much of a refused request is skipped, in bytes.
const MAX_SKIPPED: u64 = 256 << 20;

/// A request with its body, or why there is none.
pub type Received<'r> = Result<(&'r Request, &'r [u8]), Unreceived>;

/// Why a request was not read to its end.
#[derive(Clone, Copy, Debug)]
pub enum Unreceived {
    /// It does not follow HTTP/1.1.
    Malformed,
    /// Its body is larger than [`MAX_BODY`].
    TooLarge,
}

struct Head {
    request: Request,
    framing: Result<Framing, Unreceived>,
    expects_continue: bool,
    keeps_alive: bool,
}

#[derive(Clone, Copy)]
enum Framing {
    Length(usize),
    Chunked,
}

/// Accepts connections for ever, and keeps them open for further requests.
pub fn run(server: &Server, respond: &(dyn Fn(Received<'_>) -> Response + Sync)) {
    server.accept(&|stream| {
        stream.set_nodelay(true)?;
        let mut input = Input::of(stream, server.timeout);

        while exchange(&mut input, stream, respond)? {}

        // Closing with unread input resets the connection, and the client might never see the response.
        stream.shutdown(Shutdown::Write)?;
        io::copy(&mut input.take(MAX_SKIPPED), &mut io::sink()).map(drop)
    });
}

/// Returns a response with this status and JSON.
pub fn json(status: &str, text: String) -> Response {
    Response::new(status, JSON, text.len() as u64, Cursor::new(text))
}

/// Answers one request. Returns whether another may follow.
fn exchange(
    input: &mut BufReader<Input<'_>>,
    mut stream: &TcpStream,
    respond: &dyn Fn(Received<'_>) -> Response,
) -> io::Result<bool> {
    // Waiting for a request takes none of its time.
    input.get_mut().begun = Instant::now();
    input.fill_buf()?;
    input.get_mut().begun = Instant::now();

    let Some(head) = read_head(input, Head::new)? else {
        return send(respond(Err(Unreceived::Malformed)), stream, false);
    };
    if head.expects_continue && head.framing.is_ok() {
        stream.write_all(b"HTTP/1.1 100 Continue\r\n\r\n")?;
    }

    let mut body = Vec::new();
    let read = match head.framing {
        Ok(Framing::Length(length)) => Ok(append(input, length, &mut body)?),
        Ok(Framing::Chunked) => read_chunks(input, &mut body)?,
        Err(reason) => Err(reason),
    };

    let mut response = respond(read.map(|()| (&head.request, &*body)));
    if head.request.method == "HEAD" {
        response.body = Box::new(io::empty());
    }
    send(response, stream, head.keeps_alive && read.is_ok())
}

/// Sends a response in one write, and returns `keeps_alive`.
fn send(response: Response, mut stream: &TcpStream, keeps_alive: bool) -> io::Result<bool> {
    let mut bytes = Vec::new();
    response.header("Connection", if keeps_alive { "keep-alive" } else { "close" }).send(&mut bytes)?;

    stream.write_all(&bytes)?;
    Ok(keeps_alive)
}

impl Head {
    fn new(request: &httparse::Request<'_, '_>) -> Self {
        let values = |name: &'static str| {
            let headers = request.headers.iter().filter(move |header| header.name.eq_ignore_ascii_case(name));
            headers.flat_map(|header| header.value.split(|byte| *byte == b',')).map(<[u8]>::trim_ascii)
        };
        let has = |name, word: &str| values(name).any(|value| value.eq_ignore_ascii_case(word.as_bytes()));

        let lengths: Vec<&[u8]> = values("Content-Length").collect();
        let framing = match (&*lengths, values("Transfer-Encoding").count()) {
            ([], 0) => Ok(Framing::Length(0)),
            ([], 1) if has("Transfer-Encoding", "chunked") => Ok(Framing::Chunked),
            ([digits], 0) => size(digits, 10, MAX_BODY).map(Framing::Length),
            _ => Err(Unreceived::Malformed),
        };

        let is_current = request.version == Some(1);
        Self {
            request: Request::new(request),
            framing,
            expects_continue: is_current && has("Expect", "100-continue"),
            keeps_alive: (is_current || has("Connection", "keep-alive")) && !has("Connection", "close"),
        }
    }
}

fn read_chunks(input: &mut impl BufRead, body: &mut Vec<u8>) -> io::Result<Result<(), Unreceived>> {
    loop {
        let line = read_line(input)?;
        let digits = line.split(|byte| *byte == b';').next().unwrap_or_default();

        match size(digits.trim_ascii(), 16, MAX_BODY - body.len()) {
            Ok(0) => break,
            Ok(length) => append(input, length, body)?,
            Err(reason) => return Ok(Err(reason)),
        }
        if read_line(input)? != b"\r\n" {
            return Ok(Err(Unreceived::Malformed));
        }
    }

    // Trailing headers are ignored.
    for _ in 0..MAX_HEADERS {
        if read_line(input)? == b"\r\n" {
            return Ok(Ok(()));
        }
    }
    Ok(Err(Unreceived::Malformed))
}

fn size(digits: &[u8], radix: u32, max: usize) -> Result<usize, Unreceived> {
    let digits = String::from_utf8_lossy(digits);
    if digits.is_empty() || !digits.chars().all(|digit| digit.is_digit(radix)) {
        return Err(Unreceived::Malformed);
    }

    usize::from_str_radix(&digits, radix).ok().filter(|size| *size <= max).ok_or(Unreceived::TooLarge)
}

fn append(input: &mut impl Read, length: usize, body: &mut Vec<u8>) -> io::Result<()> {
    let start = body.len();
    body.resize(start + length, 0);
    input.read_exact(&mut body[start..])
}

fn read_line(input: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let mut line = Vec::new();
    input.take(MAX_LINE).read_until(b'\n', &mut line)?;

    if line.ends_with(b"\n") { Ok(line) } else { Err(io::ErrorKind::InvalidData.into()) }
}
