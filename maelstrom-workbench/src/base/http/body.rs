//! Reads the body of an HTTP request, by its `Content-Length` or with chunked encoding.

use std::io::{self, BufRead, Read};

use maelstrom::driver_api::http::MAX_BODY;

/// The maximum length of a framing line in a chunked body, in bytes.
const MAX_LINE: u64 = 4 << 10;
const MAX_TRAILERS: usize = 100;

/// Why a request was not read to its end.
#[derive(Clone, Copy, Debug)]
pub enum Unreceived {
    /// The request is not valid HTTP/1.1.
    Malformed,
    /// The request's body is larger than [`MAX_BODY`].
    TooLarge,
}

#[derive(Clone, Copy)]
pub(super) enum Framing {
    Length(usize),
    Chunked,
}

impl Framing {
    /// Determines how a body is delimited, from the values of the headers `Content-Length` and `Transfer-Encoding`.
    pub(super) fn new(lengths: &[&[u8]], encodings: &[&[u8]]) -> Result<Self, Unreceived> {
        match (lengths, encodings) {
            ([], []) => Ok(Self::Length(0)),
            ([], [encoding]) if encoding.eq_ignore_ascii_case(b"chunked") => Ok(Self::Chunked),
            ([digits], []) => size(digits, 10, MAX_BODY).map(Self::Length),
            _ => Err(Unreceived::Malformed),
        }
    }
}

pub(super) fn read(
    input: &mut impl BufRead,
    framing: Framing,
    body: &mut Vec<u8>,
) -> io::Result<Result<(), Unreceived>> {
    match framing {
        Framing::Length(length) => append(input, length, body).map(Ok),
        Framing::Chunked => read_chunks(input, body),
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
    for _ in 0..MAX_TRAILERS {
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
