//! The subjects, as a program without our library uses them, or a host or a client of the release.

use async_nats::{Client, HeaderMap};
use futures_util::{FutureExt, StreamExt};
use serde_json::{Value, json};

use super::{assert_has, assert_types, connect, deployment, request};
use crate::support::{CLIENT_PASSWORD, NODE_PASSWORD, OPERATOR_PASSWORD, until};

trials![a_service_without_a_name_answers, a_service_with_a_name_answers];

async fn a_service_without_a_name_answers() {
    assert_subjects(None, "").await;
}

async fn a_service_with_a_name_answers() {
    assert_subjects(Some("shop"), "service.shop.").await;
}

async fn assert_subjects(name: Option<&str>, prefix: &str) {
    let public_name = name.unwrap_or("maelstrom");
    let (server, mut service) = deployment(&format!("subjects-of-{public_name}"));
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
