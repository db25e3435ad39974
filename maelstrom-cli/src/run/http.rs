//! `POST /NODE/TYPE` sends a request, and `GET /` says so.

use std::{net::TcpListener, time::Duration};

use maelstrom::ErrorCode;
use maelstrom_workbench::__private::{
    http::{Request, Response, Server, TEXT, percent_decoded},
    live::{self, Content, MAX_BODY, Received, Unreceived},
};

use super::{
    gateway::{Answer, Gateway},
    status,
};
use crate::arguments::command_line::quoted;

/// Connections that are served at the same time, and so requests that wait for replies.
const MAX_CONNECTIONS: usize = 1024;
/// How long a connection may be idle, and how long a request may take to arrive.
const TIMEOUT: Duration = Duration::from_secs(30);

const USAGE: &str = "POST /NODE/TYPE sends a request, whose fields are the JSON object in the body";

pub(super) fn serve(listener: TcpListener, gateway: &Gateway) {
    let server = Server { listener, max_connections: MAX_CONNECTIONS, timeout: TIMEOUT };
    live::serve(&server, &|received| respond(received, gateway));
}

/// Returns a sentence with a command to try, and what the nodes may need first.
pub(super) fn suggestion(gateway: &Gateway) -> String {
    let node = &gateway.nodes[0];
    // The name `localhost` may lead to another server, which has the same port on IPv6.
    let base = format!("{}/{node}", gateway.address);

    let (opening, url, fields) = match gateway.requests.example(node) {
        Some(example) => {
            let opening = if example.is_complete { "Try" } else { "Try this, with values of your protocol" };
            let url = format!("{base}/{}", example.kind);
            (opening, quoted(&url).into_owned(), example.fields)
        }
        // Without quotes, a shell refuses the command until it is filled in.
        None => ("Fill in a request of your protocol", format!("{base}/<TYPE>"), "{<FIELDS>}".to_owned()),
    };

    let command = format!("curl {url} -H 'content-type: application/json' -d {}", quoted(&fields));
    let topology = gateway.requests.note_on_topology(&gateway.nodes).unwrap_or_default();
    format!("{opening}:\n\n  {command}\n{topology}")
}

fn respond(received: Received<'_>, gateway: &Gateway) -> Response {
    match received {
        Ok((request, content)) if request.is_own(gateway.address.ip()) => route(request, content, gateway),
        Ok(_) => Answer::forbidden(
            "requests for other hosts than localhost, and from pages of other origins, are refused",
        )
        .into(),
        Err(Unreceived::Malformed) => {
            Answer::error(ErrorCode::MalformedRequest, "this is not valid HTTP/1.1").into()
        }
        Err(Unreceived::TooLarge) => {
            let text = format!("the body is larger than the limit of {} MiB", MAX_BODY >> 20);
            Answer::error(ErrorCode::MalformedRequest, text).with_status("413 Content Too Large").into()
        }
    }
}

fn route(request: &Request, content: Content<'_>, gateway: &Gateway) -> Response {
    let (path, query) = request.target.split_once('?').unwrap_or((&request.target, ""));
    let path = percent_decoded(path).and_then(|path| String::from_utf8(path).ok()).unwrap_or_default();
    let misuse =
        |status| Response::from(Answer::error(ErrorCode::MalformedRequest, USAGE).with_status(status));

    // The type of a part's message can have slashes.
    let receiver = path.strip_prefix('/').and_then(|path| path.split_once('/'));
    match (&*request.method, receiver) {
        ("GET" | "HEAD", _) if path == "/" => Response::text(TEXT, overview(gateway)),
        (_, None | Some((_, ""))) => misuse("404 Not Found"),
        // Fields in a query would be dropped in silence.
        ("POST", _) if !query.is_empty() => misuse("400 Bad Request"),
        ("POST", Some((node, kind))) => match idempotency_key(content.idempotency_keys) {
            Ok(key) => gateway.call(node, kind, content.body, key).into(),
            Err(text) => Answer::error(ErrorCode::MalformedRequest, text).into(),
        },
        _ => misuse("405 Method Not Allowed").header("Allow", "POST"),
    }
}

/// Returns the key in the values of the header `Idempotency-Key`. Some clients put it in quotes, and some do not.
fn idempotency_key(values: &[Vec<u8>]) -> Result<Option<&str>, &'static str> {
    let text = match values {
        [] => return Ok(None),
        [value] => str::from_utf8(value).map_err(|_| "the header `Idempotency-Key` is not UTF-8")?,
        _ => return Err("a request can have only one header `Idempotency-Key`"),
    };

    let unquoted = text.strip_prefix('"').and_then(|text| text.strip_suffix('"'));
    Ok(Some(unquoted.unwrap_or(text)))
}

fn overview(gateway: &Gateway) -> String {
    format!(
        "{USAGE}. {}\n{}{}",
        suggestion(gateway),
        status::describe(gateway),
        gateway.requests.list(&gateway.nodes)
    )
}

impl From<Answer> for Response {
    fn from(Answer { status, json }: Answer) -> Self {
        live::json(status, json + "\n")
    }
}
