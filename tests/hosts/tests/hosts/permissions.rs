//! Users who may send only some types.

use futures_util::future::try_join_all;
use maelstrom::ErrorCode;
use maelstrom_nats::Client;

use crate::{
    connection::Connection,
    network::{Network, Transport},
    nodes::{self, Store},
    service::{Service, increment},
    support::{CONFIGURATION, Server, WAIT_TIMEOUT},
};

trials![
    the_typed_client_has_keys_on_whichever_subject_is_permitted,
    calls_without_retries_find_their_subject_and_run_once,
    a_key_carries_no_other_type_than_that_of_its_subject: both,
    a_key_is_the_same_in_both_of_its_forms: both,
    a_user_who_cannot_find_the_hosts_is_told_why,
];

pub(crate) fn server_with(test: &str, publish: &str, subscribe: &str) -> Server {
    Server::with_configuration(test, &configuration_with(publish, subscribe))
}

fn configuration_with(publish: &str, subscribe: &str) -> String {
    let (before, rest) = CONFIGURATION.split_once("MAY_CALL: {").unwrap();
    let (_, after) = rest.split_once('}').unwrap();

    let configuration =
        format!("{before}MAY_CALL: {{ publish: {publish}, subscribe: {subscribe:?} }}{after}");
    configuration.replace("\"1s\"", "\"1h\"")
}

async fn single(network: impl Into<Service>, node: &str) -> Service {
    let mut service = network.into();
    service.variables.insert(nodes::VARIABLE, node.to_owned());
    service.start("n1", "n1");

    if node == "replicated" {
        service.operate(&["init"]).await.unwrap();
    }
    service.until_healthy().await;
    service
}

async fn the_typed_client_has_keys_on_whichever_subject_is_permitted() {
    for publish in [
        r#"["hosts", "request.increment", "direct.*.increment"]"#,
        r#"["hosts", "request.increment"]"#,
        r#"["hosts", "direct.*.increment"]"#,
        r#"{ deny: ["request.write", "direct.*.write", "request.$once", "direct.*.$once"] }"#,
    ] {
        let server = server_with("permitted", publish, "_INBOX.>");
        let service = single(&server, "replicated").await;
        let client = service.client().await;

        let keyed =
            async || client.call(async |store| store.increment().idempotency_key("order").await).await;
        assert_eq!([keyed().await.unwrap(), keyed().await.unwrap()], [1, 1], "{publish}");

        let refused = client.call(async |store| store.write(1, 2).await).await.unwrap_err();
        assert!(
            refused.text().contains("does not permit this user to publish to `request.write`"),
            "{refused}"
        );
        assert_eq!(refused.code(), ErrorCode::NotSupported);

        assert_eq!(increment(&client).await, 2);
    }
}

async fn calls_without_retries_find_their_subject_and_run_once() {
    let publish = r#"["hosts", "request.increment", "request.increment_silently"]"#;
    let server = server_with("permitted-plain", publish, "_INBOX.>");
    let service = single(&server, "bare").await;
    let client = service.client().await;

    let calls = client.call(async |store| {
        store.increment_silently();
        try_join_all((0..300).map(|_| store.increment().timeout(WAIT_TIMEOUT))).await
    });
    assert_eq!(calls.await.unwrap(), (2..302).collect::<Vec<_>>());
}

async fn a_key_carries_no_other_type_than_that_of_its_subject(transport: Transport) {
    let configuration = configuration_with(r#"["request.total"]"#, "_INBOX.>");
    let network = Network::with_configuration(transport, "keyed-type", &configuration);
    let service = single(&network, "bare").await;
    let mut client = Connection::to_service(&service).await;

    for payload in [
        r#"["a", {"type": "increment"}]"#,
        r#"["b", {"typ\u0065": "$once", "key": "c", "request": {"type": "increment"}}]"#,
        r#"["d\",\"request\":{\"type\":\"increment\"},\"e\":\"", {}]"#,
        r#"{"type": "$once", "key": "f", "request": {"type": "increment"}}"#,
    ] {
        let reply = client.request("total", payload).await;
        assert_eq!((&reply["type"], &reply["total"]), (&"total_ok".into(), &0.into()), "{payload}");
    }

    for payload in [r#"["", {}]"#, r#"["a"]"#, r#"["a", 1]"#, r#"["a", {}, {}]"#, "[1, {}]"] {
        assert_eq!(client.request("total", payload).await["code"], 12, "{payload}");
    }
}

async fn a_key_is_the_same_in_both_of_its_forms(transport: Transport) {
    let network = Network::with_rare_pings(transport, "keyed-forms");
    let mut service = single(&network, "bare").await;
    let mut client = Connection::to_service(&service).await;

    let wrapped = r#"{"key": "a", "request": {"type": "increment_slowly", "millis": 1}}"#;
    assert_eq!(client.request("$once", wrapped).await["total"], 1);
    assert_eq!(client.request("increment_slowly", r#"["a", {"millis": 1}]"#).await["total"], 1);

    // Several nodes that are not replicated share no keys.
    service.stop("n1").await;
    service.start("n1", "n1,n2");
    service.start("n2", "n1,n2");
    service.until_healthy().await;

    let mut client = Connection::to_host(&service, "n1").await;
    assert_eq!(client.request("increment", r#"["b", {}]"#).await["code"], 10);
}

async fn a_user_who_cannot_find_the_hosts_is_told_why() {
    for (publish, subscribe, action) in [
        (r#""request.total""#, "_INBOX.>", "publish to `hosts`"),
        (r#""request.>""#, "_INBOX.>", "publish to `hosts`"),
        (r#"">""#, "other", "subscribe to `_INBOX.>`"),
    ] {
        let server = server_with("unpermitted", publish, subscribe);
        let error = Client::<Store>::connect(server.client_options()).await.unwrap_err();

        assert_eq!(error.text(), format!("the NATS server does not permit this user to {action}"));
    }
}
