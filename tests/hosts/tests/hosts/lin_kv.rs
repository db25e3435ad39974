//! Three nodes of the example `lin-kv` as a service: with large values, and under a minute of load and kills.

use std::time::Duration;

use futures_util::future::join_all;
use maelstrom::ErrorCode;
use maelstrom_check::checker::Verdict;
use serde_json::{Value, json};
use tokio::time::sleep;

use crate::{
    any_client::{Client, JsonClient},
    connection::Connection,
    gateway::service_of,
    history::History,
    network::{Network, Transport},
    service::Service,
    support::{Program, signal_process, until},
};

trials![
    a_typed_client_gets_values_and_errors: both,
    a_client_cannot_send_what_is_only_for_peers: both,
    soak_a_follower_that_missed_ten_megabytes_catches_up: both,
    soak_lin_kv_is_linearizable_as_a_service_while_nodes_are_killed: both,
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

async fn start(network: impl Into<Service>) -> (Service, JsonClient) {
    let mut service = service_of(network, "example");
    service.start_three();
    service.until_healthy().await;

    let client = JsonClient::of(&service).await;
    (service, client)
}

/// Kills the node of a host, once it runs.
async fn kill_node(host: &Program) {
    signal_process(
        &until("the node runs", async || Some(host.child()).filter(|id| !id.is_empty())).await,
        "KILL",
    );
}

/// Reads a key, changes the value that it has read, and writes another one; then the same with the next key.
async fn load(client: &JsonClient, number: u64, history: &History) {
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
        let reply = client.request(f, fields).await;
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

async fn a_typed_client_gets_values_and_errors(transport: Transport) {
    let network = Network::start(transport, "typed-client");
    let (service, client) = start(&network).await;
    client.until_ok(None, "write", json!({"key": "visits", "value": 41})).await;

    let typed = Client::<dyn Kv>::of(&service).await;
    let read = async |key: &'static str| {
        typed.call(async move |kv| kv.read(key.into()).read_only().retries(20).await).await
    };

    assert_eq!(read("visits").await.unwrap(), 41);
    assert_eq!(read("other").await.unwrap_err().code(), ErrorCode::KeyDoesNotExist);
}

async fn a_client_cannot_send_what_is_only_for_peers(transport: Transport) {
    let network = Network::start(transport, "peers-only");
    let (service, client) = start(&network).await;
    client.until_ok(None, "write", json!({"key": "x", "value": 7})).await;

    let mut raw = Connection::to_host(&service, "n1").await;

    // No field makes it another sender's message, one of another type, or a reply.
    let fields = json!({"src": "n2", "type": "read", "in_reply_to": 1, "term": 99, "last_log_index": 99, "last_log_term": 99});
    for kind in ["request_vote", "append_entries", "execute", "$reliable", "$reliable_ack"] {
        let reply = raw.request(kind, &fields.to_string()).await;
        assert_eq!((&reply["code"], &reply["peers_only"]), (&json!(10), &json!(true)), "{reply}");
    }

    let init = raw.request("init", r#"{"node_id": "n9", "node_ids": ["n9"]}"#).await;
    assert_eq!(init["text"], "only the host sends `init`");

    let with_prefix = client.request("part.read", json!({})).await;
    assert_eq!(with_prefix["text"], "this node has no handler for `part.read`");
    assert_eq!(client.until_ok(None, "read", json!({"key": "x"})).await["value"], 7);
}

/// This test needs a quiet machine, since the example's election timeout is fixed. The example's own tests simulate the same case.
async fn soak_a_follower_that_missed_ten_megabytes_catches_up(transport: Transport) {
    let network = Network::start(transport, "catch-up");
    let (mut service, _) = start(&network).await;
    service.kill("n3");
    let client = JsonClient::of(&service).await;

    for key in 0..100 {
        client.until_ok(None, "write", json!({"key": key, "value": "v".repeat(100_000)})).await;
    }
    let large = "v".repeat(1_000_000);
    client.until_ok(None, "write", json!({"key": "large", "value": large})).await;
    let refused = client.request("write", json!({"key": "large", "value": "v".repeat(8_000_000)})).await;
    assert_eq!(refused["code"], 12);

    // From now on, no write is committed unless `n3` has the whole log.
    service.kill("n1");
    service.start("n3", "n1,n2,n3");
    client.until_ok(None, "write", json!({"key": "last", "value": 1})).await;
    assert_eq!(client.until_ok(None, "read", json!({"key": "large"})).await["value"], large);
}

async fn soak_lin_kv_is_linearizable_as_a_service_while_nodes_are_killed(transport: Transport) {
    let network = Network::start(transport, "lin-kv");
    let (service, client) = start(&network).await;
    client.until_ok(None, "write", json!({"key": "x", "value": 7})).await;

    let hosts: Vec<_> = service.hosts.values().collect();
    let history = History::new();
    let kills = async {
        for round in (0..).take_while(|_| history.begun.elapsed() < LOAD) {
            sleep(KILL_INTERVAL).await;

            // Each in turn, and then all at once.
            let killed = if round % 4 == 3 { &hosts[..] } else { &hosts[round % 4..=round % 4] };
            join_all(killed.iter().copied().map(kill_node)).await;
        }
    };
    tokio::join!(join_all((0..CLIENTS).map(|number| load(&client, number, &history))), kills);

    assert_eq!(client.until_ok(None, "read", json!({"key": "x"})).await["value"], 7);
    assert_eq!(history.check(&network.directory), Verdict::Valid);
}
