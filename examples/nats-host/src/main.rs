//! Runs a node as a service: carries its lines over NATS, and restarts it with its storage after a crash.
//!
//! `nats-host n1 n1,n2,n3 data/n1 target/release/lin-kv` runs the node `n1` of three. Start one for each node, on any
//! machines. `NATS_URL` is the address of the server, and `NATS_PASSWORD` the password of its user `node`.
//!
//! | subject | payload | who may publish |
//! | --- | --- | --- |
//! | `node.n1` | a message to the node `n1`, as in Maelstrom's protocol | nodes |
//! | `request.read` | the fields of a request of type `read`, for any node | clients |
//! | `_INBOX.…`, which hosts see as `_R_.…` | the body of the reply to a request | nodes |
//!
//! `nats.conf` has the accounts.

#![forbid(unsafe_code)]

mod messages;

use std::{
    env, fmt,
    io::{self, Write},
    process::{ExitStatus, Stdio},
    time::Duration,
};

use async_nats::{Client, ConnectOptions, Error, Message, client::PublishErrorKind};
use futures_util::StreamExt;
use serde_json::json;
use tokio::{
    io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    process::Command,
    select,
    time::sleep,
};

use self::messages::{
    CRASH, INBOX, MALFORMED_REQUEST, NOT_SUPPORTED, check_id, error_reply, is_inbox, request_line, route,
};

/// The longest line of a node, as in the workbench. No NATS server accepts a larger message.
const MAX_LINE_BYTES: u64 = 64 << 20;
/// The number of messages, and of requests, that wait for a busy node. Further ones are dropped, since each may have 8 MiB.
const MAX_WAITING: usize = 256;
const RESTART_DELAY: Duration = Duration::from_secs(1);

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Error> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [id, node_ids, data, program] = &arguments[..] else {
        return Err("usage: nats-host NODE-ID NODE-ID,… DATA-DIRECTORY PROGRAM".into());
    };
    let node_ids: Vec<&str> = node_ids.split(',').collect();
    node_ids.iter().try_for_each(|id| check_id(id))?;
    if !node_ids.contains(&id.as_str()) {
        return Err(format!("the node {id:?} is not among {node_ids:?}").into());
    }

    let url = env::var("NATS_URL").unwrap_or_else(|_| "nats://127.0.0.1:4222".to_owned());
    let password = env::var("NATS_PASSWORD").map_err(|_| "NATS_PASSWORD is not set")?;
    let client = ConnectOptions::with_user_and_password("node".to_owned(), password)
        .retry_on_initial_connect()
        .subscription_capacity(MAX_WAITING)
        .event_callback(async |event| log(format_args!("NATS: {event}")))
        .connect(url)
        .await?;

    let body = json!({"type": "init", "msg_id": 1, "node_id": id, "node_ids": node_ids});
    let init = json!({"src": "host", "dest": id, "body": body}).to_string();
    let mut program = Command::new(program);
    program.env("MAELSTROM_DATA", data).stdin(Stdio::piped()).stdout(Stdio::piped());
    loop {
        let status = run_node(&mut program, id, &init, &client).await?;
        log(format_args!("{id} ended ({status}), and is restarted with its storage"));
        sleep(RESTART_DELAY).await;
    }
}

/// Runs the node's program until it ends. Meanwhile messages to a node that is down are lost, as in Maelstrom, and
/// clients' requests go to the other nodes.
async fn run_node(program: &mut Command, id: &str, init: &str, client: &Client) -> Result<ExitStatus, Error> {
    let mut messages = client.subscribe(format!("node.{id}")).await?;
    let mut requests = client.queue_subscribe("request.>", "nodes".to_owned()).await?;
    let mut node = program.spawn().map_err(|error| format!("{program:?}: {error}"))?;
    let mut stdin = node.stdin.take().expect("it is piped");
    let mut stdout = BufReader::new(node.stdout.take().expect("it is piped"));

    let write_input = async {
        stdin.write_all(format!("{init}\n").as_bytes()).await?;
        loop {
            let mut line = select! {
                Some(message) = messages.next() => message.payload.to_vec(),
                Some(request) = requests.next() => match accept(client, id, &request).await {
                    Some(line) => line.into_bytes(),
                    None => continue,
                },
                else => return Ok(()),
            };
            line.push(b'\n');
            stdin.write_all(&line).await?;
        }
    };
    let read_output = async {
        while let Some(line) = read_line(&mut stdout).await? {
            if let Err(error) = publish(client, &line).await {
                log(format_args!("{id}: a message was dropped: {error}"));
            }
        }
        Ok(())
    };
    // Concurrently, because a node does not read its input while its output is blocked.
    let result: Result<(), Error> = select! {
        result = write_input => result,
        result = read_output => result,
    };
    if let Err(error) = result {
        log(format_args!("{id}: {error}"));
    }
    // Without input, a node that is still running ends.
    drop((stdin, stdout));
    Ok(node.wait().await?)
}

/// Returns the node's line for a client's request. Answers `init` and a malformed request itself.
async fn accept(client: &Client, id: &str, request: &Message) -> Option<String> {
    let kind = request.subject.strip_prefix("request.")?;
    let Some(inbox) = request.reply.as_deref().filter(|reply| is_inbox(reply)) else {
        log(format_args!("{id}: ignored a `{kind}` whose reply subject does not begin with `{INBOX}`"));
        return None;
    };

    let reply = match request_line(inbox, id, kind, &request.payload) {
        // A node on another runtime might take a second one.
        Ok(_) if kind == "init" => error_reply(NOT_SUPPORTED, "only the host sends `init`"),
        Ok(line) => return Some(line),
        Err(error) => error_reply(MALFORMED_REQUEST, &format!("the payload must be a JSON object: {error}")),
    };

    if let Err(error) = client.publish(inbox.to_owned(), reply.into()).await {
        log(format_args!("{id}: a refused `{kind}` was not answered: {error}"));
    }
    None
}

/// Returns the next line of a node, without its newline. Of a line beyond the limit it returns a byte more than that.
async fn read_line(stdout: &mut (impl AsyncBufRead + Unpin)) -> io::Result<Option<Vec<u8>>> {
    let mut line = Vec::new();
    if stdout.take(MAX_LINE_BYTES + 1).read_until(b'\n', &mut line).await? == 0 {
        return Ok(None);
    }

    let mut is_complete = line.pop_if(|last| *last == b'\n').is_some();
    while !is_complete {
        let mut skipped = Vec::new();
        stdout.take(1 << 20).read_until(b'\n', &mut skipped).await?;
        is_complete = skipped.last().is_none_or(|last| *last == b'\n');
    }
    Ok(Some(line))
}

/// Publishes a line of the node. A client whose reply is too large for the server gets an error instead.
async fn publish(client: &Client, line: &[u8]) -> Result<(), Error> {
    if line.len() as u64 > MAX_LINE_BYTES {
        return Err(format!("it is longer than {} MiB", MAX_LINE_BYTES >> 20).into());
    }

    let (subject, payload) = route(line)?;
    match client.publish(subject.clone(), payload.to_vec().into()).await {
        Err(error) if error.kind() == PublishErrorKind::MaxPayloadExceeded => {}
        result => return Ok(result?),
    }

    let excess =
        format!("has {} bytes, but the server's max_payload is {}", payload.len(), client.max_payload());
    if is_inbox(&subject) {
        // Indefinite, because the node has handled the request.
        let reply = error_reply(CRASH, &format!("the reply {excess}"));
        client.publish(subject.clone(), reply.into()).await?;
    }
    Err(format!("it is for {subject} and {excess}").into())
}

/// Writes a line to stderr. Unlike `eprintln!`, it does not panic if that is closed.
fn log(text: fmt::Arguments<'_>) {
    let _ = writeln!(io::stderr(), "{text}");
}
