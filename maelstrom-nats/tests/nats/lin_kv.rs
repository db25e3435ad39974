//! Three nodes of the example `lin-kv` as a service: with large values, and under a minute of load and kills.

use std::{
    env,
    time::{Duration, Instant},
};

use async_nats::{Client, RequestErrorKind};
use futures_util::future::join_all;
use maelstrom::ErrorCode;
use maelstrom_check::checker::Verdict;
use serde_json::{Value, json};
use tokio::time::sleep;

use crate::{
    history::History,
    nodes,
    support::{Program, Server, append_to, client_options, signal_process, until},
};

trials![
    a_typed_client_gets_values_and_errors,
    a_client_cannot_send_what_is_only_for_peers,
    a_follower_that_missed_ten_megabytes_catches_up,
    soak_lin_kv_is_linearizable_as_a_service_while_nodes_are_killed,
];

const CLIENTS: u64 = 10;
const KEYS: u64 = 5;
const LOAD: Duration = Duration::from_secs(60);
const KILL_INTERVAL: Duration = Duration::from_secs(4);

#[maelstrom::protocol]
trait Kv {
    #[rpc(reply(value))]
    fn read(&self, key: String) -> maelstrom::Result<u64>;
}

fn start(server: &Server, id: &str) -> Program {
    let mut host = server.host(id, &env::current_exe().unwrap());
    Program::start(host.env(nodes::VARIABLE, "example").stderr(append_to(&server.directory.join("log"))))
}

/// Returns a client, once a host takes requests.
async fn connect(server: &Server) -> Client {
    let hasty = client_options()
        .request_timeout(Some(Duration::from_millis(500)))
        .connect(&server.url)
        .await
        .unwrap();
    until("a host answers", async || hasty.request("request.init", "{}".into()).await.ok()).await;

    client_options().connect(&server.url).await.unwrap()
}

/// Kills the node of a host, once it runs.
async fn kill_node(host: &Program) {
    signal_process(
        &until("the node runs", async || Some(host.child()).filter(|id| !id.is_empty())).await,
        "KILL",
    );
}

/// Sends a request, and returns the body of the reply. Without one it is an error with one of Maelstrom's codes.
async fn request(client: &Client, kind: &str, fields: Value) -> Value {
    match client.request(format!("request.{kind}"), fields.to_string().into()).await {
        Ok(reply) => serde_json::from_slice(&reply.payload).unwrap(),
        // No node is running, so the request was not delivered.
        Err(error) if error.kind() == RequestErrorKind::NoResponders => json!({"type": "error", "code": 11}),
        Err(_) => json!({"type": "error", "code": 0}),
    }
}

/// Repeats a request while nodes start, or elect a leader.
async fn request_until_ok(client: &Client, kind: &str, fields: Value) -> Value {
    let begun = Instant::now();
    loop {
        let reply = request(client, kind, fields.clone()).await;
        if reply["type"] != "error" {
            return reply;
        }
        assert!(begun.elapsed() < Duration::from_secs(120), "`{kind}` does not succeed: {reply}");
        sleep(Duration::from_millis(100)).await;
    }
}

/// Reads a key, changes the value that it has read, and writes another one; then the same with the next key.
async fn load(client: &Client, number: u64, history: &History) {
    let (mut process, mut known) = (number, Value::Null);
    for count in 0.. {
        if history.begun.elapsed() > LOAD {
            return;
        }
        let (key, new) = ((number + count / 3) % KEYS, count * CLIENTS + number);
        let (f, fields, value) = match count % 3 {
            0 => ("read", json!({"key": key}), json!([key, null])),
            1 => ("cas", json!({"key": key, "from": known, "to": new}), json!([key, [known, new]])),
            _ => ("write", json!({"key": key, "value": new}), json!([key, new])),
        };
        history.push(process, "invoke", f, &value);
        let reply = request(client, f, fields).await;
        match reply["code"].as_u64() {
            None if f == "read" => {
                known = reply["value"].clone();
                history.push(process, "ok", f, &json!([key, known]));
            }
            None => history.push(process, "ok", f, &value),
            // The operation may have happened, or may still happen. So its process never continues.
            Some(0 | 13) => {
                history.push(process, "info", f, &value);
                process += CLIENTS;
            }
            Some(_) => history.push(process, "fail", f, &value),
        }
        sleep(Duration::from_millis(20)).await;
    }
}

async fn a_typed_client_gets_values_and_errors() {
    let server = Server::start("typed-client");
    let _hosts = ["n1", "n2", "n3"].map(|id| start(&server, id));
    let client = connect(&server).await;
    request_until_ok(&client, "write", json!({"key": "visits", "value": 41})).await;

    let typed = maelstrom_nats::Client::<dyn Kv>::connect(server.client_options()).await.unwrap();
    let read = async |key: &'static str| {
        typed.call(async move |kv| kv.read(key.into()).read_only().retries(20).await).await
    };

    assert_eq!(read("visits").await.unwrap(), 41);
    assert_eq!(read("other").await.unwrap_err().code(), ErrorCode::KeyDoesNotExist);
}

async fn a_client_cannot_send_what_is_only_for_peers() {
    let server = Server::start("peers-only");
    let _hosts = ["n1", "n2", "n3"].map(|id| start(&server, id));
    let client = connect(&server).await;
    request_until_ok(&client, "write", json!({"key": "x", "value": 7})).await;

    // No field makes it another sender's message, one of another type, or a reply.
    let fields = json!({"src": "n2", "type": "read", "in_reply_to": 1, "term": 99, "last_log_index": 99, "last_log_term": 99});
    for kind in ["request_vote", "append_entries", "execute", "$reliable", "$reliable_ack"] {
        let reply = request(&client, kind, fields.clone()).await;
        assert_eq!((&reply["code"], &reply["peers_only"]), (&json!(10), &json!(true)), "{reply}");
    }

    let init = request(&client, "init", json!({"node_id": "n9", "node_ids": ["n9"]})).await;
    assert_eq!(init["text"], "only the host sends `init`");

    let with_prefix = request(&client, "part.read", json!({})).await;
    assert_eq!(with_prefix["text"], "this node has no handler for `part.read`");
    assert_eq!(request_until_ok(&client, "read", json!({"key": "x"})).await["value"], 7);
}

async fn a_follower_that_missed_ten_megabytes_catches_up() {
    let server = Server::start("catch-up");
    let (n1, _n2) = (start(&server, "n1"), start(&server, "n2"));
    let client = connect(&server).await;

    for key in 0..100 {
        request_until_ok(&client, "write", json!({"key": key, "value": "v".repeat(100_000)})).await;
    }
    let large = "v".repeat(1_000_000);
    request_until_ok(&client, "write", json!({"key": "large", "value": large})).await;
    let refused = request(&client, "write", json!({"key": "large", "value": "v".repeat(8_000_000)})).await;
    assert_eq!(refused["code"], 12);

    // From now on, no write is committed unless `n3` has the whole log.
    drop(n1);
    let _n3 = start(&server, "n3");
    request_until_ok(&client, "write", json!({"key": "last", "value": 1})).await;
    assert!(request_until_ok(&client, "read", json!({"key": "large"})).await["value"] == large);
}

async fn soak_lin_kv_is_linearizable_as_a_service_while_nodes_are_killed() {
    let server = Server::start("lin-kv");
    let hosts = ["n1", "n2", "n3"].map(|id| start(&server, id));
    let client = connect(&server).await;
    request_until_ok(&client, "write", json!({"key": "x", "value": 7})).await;

    let history = History::new();
    let kills = async {
        for round in (0..).take_while(|_| history.begun.elapsed() < LOAD) {
            sleep(KILL_INTERVAL).await;

            // Each in turn, and then all at once.
            let killed = if round % 4 == 3 { &hosts[..] } else { &hosts[round % 4..=round % 4] };
            join_all(killed.iter().map(kill_node)).await;
        }
    };
    tokio::join!(join_all((0..CLIENTS).map(|number| load(&client, number, &history))), kills);

    assert_eq!(request_until_ok(&client, "read", json!({"key": "x"})).await["value"], 7);
    assert_eq!(history.check(&server.directory), Verdict::Valid);
}
