//! The HTTP interface of `run`: `POST /NODE/TYPE` or `POST /TYPE` sends a request, and `GET /` explains that.

use std::{net::TcpListener, time::Duration};

use maelstrom::{
    ErrorCode,
    driver_api::http::{Answer, OPENAPI_PATH, idempotency_key, split_target},
};
use maelstrom_workbench::__private::{
    http::{Request, Response, Server, TEXT},
    live::{self, Content, Received, Unreceived},
};

use super::{gateway::Gateway, status};
use crate::{arguments::command_line::quoted, style::warn};

/// The maximum number of concurrent connections, and so of requests that wait for replies. It is high, since long polls have to
/// leave a connection for the write that they wait for.
const MAX_CONNECTIONS: usize = 8_192;
/// How long a connection may be idle, and how long a request may take to arrive.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum length of a logged error. The text of a crash has no limit of its own.
const MAX_LOGGED_CHARS: usize = 4_000;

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
        Ok(_) => response(Answer::forbidden(
            "requests for other hosts than localhost, and from pages of other origins, are refused",
        )),
        Err(Unreceived::Malformed) => {
            response(Answer::error(ErrorCode::MalformedRequest, "this is not valid HTTP/1.1"))
        }
        Err(Unreceived::TooLarge) => response(Answer::too_large()),
    }
}

fn route(request: &Request, content: Content<'_>, gateway: &Gateway) -> Response {
    let (path, query) = split_target(&request.target);
    let misuse = |status| response(Answer::error(ErrorCode::MalformedRequest, USAGE).with_status(status));

    let receiver = path.strip_prefix('/').and_then(|path| node_and_type(path, gateway));
    match (&*request.method, receiver) {
        ("GET" | "HEAD", _) if path == "/" => Response::text(TEXT, overview(gateway)),
        ("GET" | "HEAD", _) if path == OPENAPI_PATH => response(gateway.openapi()),
        (_, None | Some((_, ""))) => misuse("404 Not Found"),
        // Fields in a query would be dropped in silence.
        ("POST", _) if !query.is_empty() => misuse("400 Bad Request"),
        ("POST", Some((node, kind))) => match idempotency_key(content.idempotency_keys) {
            Ok(key) => response(gateway.call(node, kind, content.body, key)),
            Err(text) => response(Answer::error(ErrorCode::MalformedRequest, text)),
        },
        _ => misuse("405 Method Not Allowed").header("Allow", "POST"),
    }
}

/// Splits a request's path into a node and a message type. The type of a part's message can contain slashes, so only the nodes'
/// declarations distinguish it from an unknown node followed by a type.
fn node_and_type<'p>(path: &'p str, gateway: &'p Gateway) -> Option<(&'p str, &'p str)> {
    let declares = |node: &str| gateway.requests.declares(node, path);
    let is_declared = || gateway.nodes.iter().any(|node| declares(node));

    match path.split_once('/') {
        Some((node, kind)) if gateway.node(node).is_ok() || !is_declared() => Some((node, kind)),
        None if gateway.node(path).is_ok() && !is_declared() => None,
        _ => Some((gateway.any_node(declares), path)),
    }
}

fn overview(gateway: &Gateway) -> String {
    format!(
        "{USAGE}. {}\n{}{}",
        suggestion(gateway),
        status::describe(gateway),
        gateway.requests.list(&gateway.nodes)
    )
}

fn response(answer: Answer) -> Response {
    let log = |cause: &str| warn(format_args!("a request has failed: {cause:.MAX_LOGGED_CHARS$}"));
    let Answer { status, json, .. } = answer.for_caller(log);

    live::json(status, json + "\n")
}
