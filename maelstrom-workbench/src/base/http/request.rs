//! Parses the head of an HTTP request, and checks that the request comes from this server's own user.

use std::{
    io::{self, BufRead},
    net::IpAddr,
};

use maelstrom::driver_api::http::Source;

use super::body::{Framing, Unreceived};

/// The maximum size of a request's head, in bytes.
pub(super) const MAX_HEAD: usize = 64 << 10;
const MAX_HEADERS: usize = 100;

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

/// A request, and what it says about its connection.
pub(super) struct Head {
    pub(super) request: Request,
    pub(super) idempotency_keys: Vec<Vec<u8>>,
    pub(super) framing: Result<Framing, Unreceived>,
    pub(super) expects_continue: bool,
    pub(super) keeps_alive: bool,
}

impl Request {
    fn new(request: &httparse::Request<'_, '_>) -> Self {
        let header =
            |name| String::from_utf8_lossy(headers(request, name).next().unwrap_or_default()).into_owned();

        let target = request.path.unwrap_or_default();
        let (host, target) = split_absolute(target).unwrap_or_else(|| (header("Host"), target.to_owned()));

        Self {
            method: request.method.unwrap_or_default().to_owned(),
            target,
            host,
            origin: header("Origin"),
            site: header("Sec-Fetch-Site"),
        }
    }

    /// Whether a request comes from a page of this server, which is bound to the address `bind`, or from a user who typed the
    /// address. Pages from elsewhere must not read anything.
    pub fn is_own(&self, bind: IpAddr) -> bool {
        let Self { host, origin, site, .. } = self;
        Source { host, origin, site }.is_own(bind)
    }
}

impl Head {
    /// Reads the head of a request, and no more. Returns `None` if it is malformed.
    pub(super) fn read(input: &mut impl BufRead) -> io::Result<Option<Self>> {
        let mut head = Vec::new();
        while head.len() < MAX_HEAD {
            let before = head.len();
            head.extend_from_slice(input.fill_buf()?);

            let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
            let mut request = httparse::Request::new(&mut headers);
            match request.parse(&head) {
                Ok(httparse::Status::Complete(length)) => {
                    input.consume(length - before);
                    return Ok(Self::new(&request));
                }
                Ok(httparse::Status::Partial) => input.consume(head.len() - before),
                Err(_) => break,
            }
        }
        Ok(None)
    }

    fn new(request: &httparse::Request<'_, '_>) -> Option<Self> {
        let is_current = request.version == Some(1);

        // RFC 9112, 3.2.
        let hosts = headers(request, "Host").count();
        if hosts > 1 || (hosts == 0 && is_current) {
            return None;
        }

        let values = |name| -> Vec<&[u8]> {
            let values = headers(request, name).flat_map(|list| list.split(|byte| *byte == b','));
            values.map(<[u8]>::trim_ascii).collect()
        };
        let has =
            |name, word: &str| values(name).iter().any(|value| value.eq_ignore_ascii_case(word.as_bytes()));

        Some(Self {
            request: Request::new(request),
            idempotency_keys: headers(request, "Idempotency-Key").map(<[u8]>::to_vec).collect(),
            framing: Framing::new(&values("Content-Length"), &values("Transfer-Encoding")),
            expects_continue: is_current && has("Expect", "100-continue"),
            keeps_alive: (is_current || has("Connection", "keep-alive")) && !has("Connection", "close"),
        })
    }
}

/// Decodes `%41` to `A`, once.
pub fn percent_decoded(text: &str) -> Option<Vec<u8>> {
    maelstrom::driver_api::http::percent_decoded(text)
}

fn headers<'r>(request: &'r httparse::Request<'_, '_>, name: &'static str) -> impl Iterator<Item = &'r [u8]> {
    let named = request.headers.iter().filter(move |header| header.name.eq_ignore_ascii_case(name));
    named.map(|header| header.value)
}

/// Returns the host and the rest of a target like `http://host/path`. Its host overrides the header (RFC 9112, 3.2.2).
fn split_absolute(target: &str) -> Option<(String, String)> {
    let (_, address) = target.split_once("://").filter(|(scheme, _)| scheme.eq_ignore_ascii_case("http"))?;
    let (host, rest) = address.split_at(address.find(['/', '?']).unwrap_or(address.len()));

    let root = if rest.starts_with('/') { "" } else { "/" };
    Some((host.to_owned(), format!("{root}{rest}")))
}
