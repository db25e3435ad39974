//! Parses an HTTP request into a call, or refuses it.

use std::time::Duration;

use http_body_util::BodyExt;
use hyper::{
    Method, Version,
    body::{Body, Incoming},
    http::uri::PathAndQuery,
};
use maelstrom::{
    ErrorCode,
    driver_api::http::{Answer, MAX_BODY, Source, idempotency_key, request_members, split_target},
};
use tokio::time::timeout;

use super::request_limiter::{RequestLimiter, Share};
use crate::{
    client::raw::RawRequest,
    http_server::{Request, is_get},
    transport::names::is_literal,
};

pub(super) const USAGE: &str = "POST /TYPE sends a request, whose fields are the JSON object in the body";

/// The timeout for receiving a whole request body. Sending the body slowly does not extend it.
const BODY_TIME: Duration = Duration::from_secs(10);
/// The maximum length of a message type. A NATS server ends the connection of a client whose subject is too long.
const MAX_TYPE_BYTES: usize = 255;

pub(super) async fn read(request: Request, limiter: &RequestLimiter) -> Result<(RawRequest, Share), Answer> {
    let kind = type_of(&request)?;

    let keys: Vec<_> =
        request.headers().get_all("idempotency-key").iter().map(|key| key.as_bytes().to_vec()).collect();
    let key = idempotency_key(&keys).map_err(malformed)?.map(str::to_owned);

    let mut share = limiter.admit(&kind)?;
    let body = timeout(BODY_TIME, read_body(request.into_body(), &mut share)).await.map_err(|_| {
        malformed(&format!("the body has not arrived within {BODY_TIME:?}"))
            .with_status("408 Request Timeout")
    })??;

    let payload = format!("{{{}}}", request_members(&kind, &body)?);
    Ok((RawRequest { payload, key }, share))
}

/// Fails unless the request names one host, and comes from a program or from a page of this server.
pub(super) fn check_head(request: &Request) -> Result<(), Answer> {
    check_host(request)?;
    check_source(request)
}

/// Fails unless the request has exactly one `Host` header, which HTTP/1.0 may omit. RFC 9112, section 3.2 requires this check, and
/// hyper leaves it to its user.
fn check_host<B>(request: &hyper::Request<B>) -> Result<(), Answer> {
    match request.headers().get_all("host").iter().count() {
        0 if request.version() == Version::HTTP_10 => Ok(()),
        1 => Ok(()),
        _ => Err(malformed("a request needs exactly one `Host` header")),
    }
}

fn check_source(request: &Request) -> Result<(), Answer> {
    let [host, origin, site] = ["host", "origin", "sec-fetch-site"].map(|name| {
        request.headers().get(name).map_or_default(|value| String::from_utf8_lossy(value.as_bytes()))
    });
    let source = Source { host: &host, origin: &origin, site: &site };

    let is_allowed = if is_get(request) { source.may_get() } else { source.may_post() };
    if is_allowed {
        return Ok(());
    }
    Err(Answer::forbidden(
        "a web page may call the gateway only from the same origin, over HTTPS or on localhost",
    ))
}

fn type_of(request: &Request) -> Result<String, Answer> {
    let (path, query) = split_target(request.uri().path_and_query().map_or("", PathAndQuery::as_str));

    match path.strip_prefix('/').unwrap_or_default() {
        "" => Err(malformed(USAGE).with_status("404 Not Found")),
        _ if request.method() != Method::POST => Err(malformed(USAGE).with_status("405 Method Not Allowed")),
        // Fields in a query would be dropped in silence.
        _ if !query.is_empty() => Err(malformed(USAGE)),
        // `$once` would carry any type past a proxy that allows only some paths.
        kind if kind.starts_with('$') => {
            Err(Answer::forbidden("types that begin with `$` belong to the runtime"))
        }
        kind if kind.len() > MAX_TYPE_BYTES || !is_literal(kind) => Err(malformed(&format!(
            "a type has at most {MAX_TYPE_BYTES} bytes, no blanks, control characters, `*` or `>`, and no empty part between dots"
        ))),
        kind => Ok(kind.to_owned()),
    }
}

/// Reads a request's body, and charges it to `share`. Only the bytes that have arrived count against that limit, since a client
/// can announce any length at no cost.
async fn read_body(mut body: Incoming, share: &mut Share) -> Result<Vec<u8>, Answer> {
    let mut bytes = Vec::new();

    while body.size_hint().lower().saturating_add(bytes.len() as u64) <= MAX_BODY as u64 {
        let Some(frame) = body.frame().await else { return Ok(bytes) };
        let frame = frame.map_err(|error| malformed(&format!("the body is incomplete: {error}")))?;

        if let Some(data) = frame.data_ref() {
            share.grow_to(bytes.len() + data.len())?;
            bytes.extend_from_slice(data);
        }
    }
    Err(Answer::too_large())
}

fn malformed(text: &str) -> Answer {
    Answer::error(ErrorCode::MalformedRequest, text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_http_1_0_may_omit_the_host_and_none_may_repeat_it() {
        let passes = |version, hosts| {
            let head = (0..hosts).fold(hyper::Request::builder(), |head, _| head.header("Host", "localhost"));
            check_host(&head.version(version).body(()).expect("it is valid")).is_ok()
        };

        assert_eq!([0, 1, 2].map(|hosts| passes(Version::HTTP_10, hosts)), [true, true, false]);
        assert_eq!([0, 1, 2].map(|hosts| passes(Version::HTTP_11, hosts)), [false, true, false]);
    }
}
