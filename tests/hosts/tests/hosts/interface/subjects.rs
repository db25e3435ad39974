//! The subjects, as a program without our library uses them, or a host or a client of the last release.

use async_nats::{Client, ConnectOptions, HeaderMap};
use futures_util::{FutureExt, StreamExt};
use serde_json::{Value, json};

use super::{kv_service, restored_member};
use crate::{
    json::{assert_has, assert_types},
    support::{CLIENT_PASSWORD, NODE_PASSWORD, OPERATOR_PASSWORD, Server, until},
};

trials![
    a_service_without_a_name_answers,
    a_service_with_a_name_answers,
    a_key_travels_on_the_subject_of_its_type,
    an_operator_gets_claims_checks_and_local_backups,
];

async fn a_service_without_a_name_answers() {
    assert_subjects(None, "").await;
}

async fn a_service_with_a_name_answers() {
    assert_subjects(Some("shop"), "service.shop.").await;
}

async fn a_key_travels_on_the_subject_of_its_type() {
    let server = Server::start("interface-keys");
    let _service = restored_member(&server).await;
    let client = connect(&server, "client", CLIENT_PASSWORD).await;
    let status = request(&client, "hosts", "").await;
    assert_has(&status, json!({"has_cluster": true}));

    // Each would fail if it ran again. The first key is in the backup.
    for payload in
        [r#"["order-17",{"key":1,"from":41,"to":42}]"#, r#"[["f3a9",12],{"key":1,"from":42,"to":43}]"#]
    {
        for subject in ["request.cas", &format!("direct.{}.cas", status["host"].as_str().unwrap())] {
            assert_has(&request(&client, subject, payload).await, json!({"type": "cas_ok"}));
        }
    }
}

async fn an_operator_gets_claims_checks_and_local_backups() {
    let server = Server::start("interface-operator");
    let service = restored_member(&server).await;
    let operator = connect(&server, "operator", OPERATOR_PASSWORD).await;

    let status = service.until_status("it is healthy", |status| status["is_healthy"] == true).await;
    let row = &status["nodes"][0];
    assert_types(&status, &["notes"], Value::is_array);
    assert_types(row, &["election_timeout_ms"], Value::is_u64);
    assert_types(row, &["program"], Value::is_string);
    assert_has(row, json!({"recovery": null, "program_version": 0, "data_version": 0}));

    let report = request(&operator, "operator.status", "").await;
    assert_has(&report, json!({"has_lost_directory": false}));
    assert_types(&report["claim"], &["is_verified", "has_served"], Value::is_boolean);
    assert_has(&report["claim"]["cluster"], json!({"origin": 1_798_772_948_156_u64, "is_restored": true}));

    assert_has(&request(&operator, "operator.check_data.n1", "{}").await, json!({"is_fit": true}));
    assert_has(&request(&operator, "operator.begin_local_backup.n1", "{}").await, json!({"chunks": 1}));
}

async fn assert_subjects(name: Option<&str>, prefix: &str) {
    let public_name = name.unwrap_or("maelstrom");
    let server = Server::start(&format!("interface-subjects-of-{public_name}"));
    let mut service = kv_service(&server);
    service.variables.extend(name.map(|name| ("MAELSTROM_SERVICE", name.to_owned())));

    // A single member stays the leader, also on a busy machine.
    service.start("n1", "n1");
    let operator = connect(&server, "operator", OPERATOR_PASSWORD).await;
    let charter = r#"{"charter":{"generation":7,"backup":null}}"#;
    let founded = request(&operator, &format!("{prefix}operator.found.n1"), charter).await;
    assert_ne!(founded["type"], "error", "{founded}");
    service.until_healthy().await;

    act_as_client(&connect(&server, "client", CLIENT_PASSWORD).await, prefix).await;
    act_as_peer(&connect(&server, "node", NODE_PASSWORD).await, prefix).await;
    act_as_operator(&operator, prefix).await;

    for verb in ["PING", "INFO", "STATS"] {
        let answer = request(&operator, &format!("$SRV.{verb}.{public_name}"), "").await;
        assert_eq!(answer["metadata"]["node"], "n1", "{answer}");
    }
}

async fn act_as_client(client: &Client, prefix: &str) {
    let ask =
        async |subject: &str, payload: &str| request(client, &format!("{prefix}{subject}"), payload).await;

    assert_has(&ask("request.read", r#"{"key":1}"#).await, json!({"type": "error", "code": 20}));
    assert_has(&ask("request.write", r#"{"key":1,"value":2}"#).await, json!({"type": "write_ok"}));

    for subject in ["hosts", "request.$service"] {
        let status = ask(subject, "").await;
        assert_has(&status, json!({"takes_requests": true, "is_replicated": true, "leads": true}));

        let host = status["host"].as_str().unwrap();
        let keyed = r#"{"key":"a","request":{"type":"cas","key":1,"from":2,"to":3}}"#;
        assert_has(&ask(&format!("direct.{host}.$once"), keyed).await, json!({"type": "cas_ok"}));
        assert_has(&ask(&format!("direct.{host}.read"), r#"{"key":1}"#).await, json!({"value": 3}));
    }
}

/// Sends a line whole, and then in pieces.
async fn act_as_peer(peer: &Client, prefix: &str) {
    let subject = format!("{prefix}node.n1");
    let line = |id: u64| {
        json!({"src": "n9", "dest": "n1", "body": {"type": "$replicated.status", "msg_id": id}}).to_string()
    };
    let mut lines = peer.subscribe(format!("{prefix}node.n9")).await.unwrap();

    peer.publish(subject.clone(), line(1).into()).await.unwrap();
    for (number, piece) in <[&str; 2]>::from(line(2).split_at(20)).into_iter().enumerate() {
        let mut headers = HeaderMap::new();
        headers.insert("Maelstrom-Piece", format!("_INBOX.message {number} 2"));
        peer.publish_with_headers(subject.clone(), headers, piece.to_owned().into()).await.unwrap();
    }

    for id in [1, 2] {
        let reply = until("n1 replies", async || lines.next().now_or_never().flatten()).await;
        let reply: Value = serde_json::from_slice(&reply.payload).unwrap();

        assert_has(&reply, json!({"src": "n1", "dest": "n9"}));
        assert_has(&reply["body"], json!({"in_reply_to": id, "role": "leader"}));
    }
}

async fn act_as_operator(operator: &Client, prefix: &str) {
    let ask = async |subject: &str, payload: &str| {
        request(operator, &format!("{prefix}operator.{subject}"), payload).await
    };

    let report = ask("status", "").await;
    assert_has(
        &report,
        json!({"node": "n1", "node_ids": ["n1"], "state": "running", "takes_requests": true}),
    );
    assert_types(&report, &["host"], Value::is_string);
    assert_types(&report, &["started", "restarts", "disk_bytes"], Value::is_u64);

    let member = &report["member"];
    assert_has(member, json!({"role": "leader", "has_leader": true, "is_fit": true}));
    assert_has(member, json!({"generation": 7, "is_restored": false, "awaited_backup": null}));
    assert_types(member, &["term", "lag", "data_bytes", "cluster"], Value::is_u64);
    assert_has(&member["members"]["n1"], json!({"is_voter": true}));

    for (subject, payload) in [
        ("members.n1", "{}"),
        ("add_member.n1", r#"{"node":"n1"}"#),
        ("remove_member.n1", r#"{"node":"n9"}"#),
    ] {
        assert_has(&ask(subject, payload).await, json!({"leader": "n1", "voters": ["n1"]}));
    }

    let backup = ask("begin_backup.n1", "{}").await;
    assert_has(&backup, json!({"chunks": 1, "generation": 7}));

    let chunk = ask("read_backup.n1", &json!({"backup": backup["backup"], "number": 0}).to_string()).await;
    assert!(
        chunk["records"].as_array().unwrap().contains(&json!(["put", "$map/\"values\"/1", 3])),
        "{chunk}"
    );
}

async fn connect(server: &Server, user: &str, password: &str) -> Client {
    let options = ConnectOptions::with_user_and_password(user.to_owned(), password.to_owned());
    options.connect(&server.url).await.unwrap()
}

/// Returns the first answer. The request is repeated while there is no leader.
async fn request(client: &Client, subject: &str, payload: &str) -> Value {
    until(&format!("{subject} is served"), async || {
        let answer = client.request(subject.to_owned(), payload.to_owned().into()).await.ok()?;
        let answer: Value = serde_json::from_slice(&answer.payload).unwrap();

        (!matches!(answer["code"].as_u64(), Some(0 | 11))).then_some(answer)
    })
    .await
}
