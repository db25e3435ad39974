//! Tests that a host or a node's program that is older than the last release is refused, with advice.

use futures_util::StreamExt;
use serde_json::{Value, json};
use tokio::{join, net::TcpListener};

use crate::{
    network::{Network, Transport},
    nodes::Store,
    service::{Service, increment},
    support::{NODE_PASSWORD, Program, until_logged},
    wire::{self, Wire},
};

trials![
    a_program_that_is_too_old_ends_its_host: both,
    a_host_that_is_too_old_is_refused_by_hosts_operators_and_clients: both,
    a_host_that_is_too_old_stops_no_running_service: both,
];

const ADVICE: &str = "to the release that the changelog names first, or stop the whole service";
/// What the hosts of the first release with replication said to each other, and to clients.
const REPORT: &str = r#"{"node":"n2","node_ids":["n1","n2"],"host":"old","started":1,"state":"running","restarts":0,
    "disk_bytes":0,"takes_requests":true,"member":null}"#;
const STATUS: &str = r#"{"host":"old","takes_requests":true,"is_replicated":true,"leads":true}"#;

async fn a_program_that_is_too_old_ends_its_host(transport: Transport) {
    let network = Network::start(transport, "old-program");
    let mut service = Service::from(&network);
    service.node_program =
        network.script(&format!("'{}' | sed -u s/votes/unknown/", service.node_program.display()));

    let mut host = Program::start(&mut service.host("n1", "n1", "n1"));

    assert_eq!(host.exit().await.code(), Some(1));
    assert!(
        until_logged(&service.log("n1"), ADVICE).await.contains("script is of a release that is too old")
    );
}

async fn a_host_that_is_too_old_is_refused_by_hosts_operators_and_clients(transport: Transport) {
    let network = Network::start(transport, "old-host");
    let service = Service::from(&network);
    let mut host = service.host("n1", "n1,n2", "n1");
    start_old_host(&service).await;

    assert_eq!(Program::start(&mut host).exit().await.code(), Some(1));
    assert!(until_logged(&service.log("n1"), ADVICE).await.contains("n2 is of a release that is too old"));

    let connect = async {
        match service.folder("client") {
            Some(folder) => maelstrom_host::Client::<Store>::connect(folder).await.unwrap_err(),
            None => maelstrom_nats::Client::<Store>::connect(service.options()).await.unwrap_err(),
        }
    };
    let (status, error) = join!(service.operate(&["status"]), connect);

    assert!(status.unwrap_err().contains(ADVICE));
    assert!(error.text().contains(ADVICE), "{error}");
}

async fn a_host_that_is_too_old_stops_no_running_service(transport: Transport) {
    let network = Network::start(transport, "stray-old-host");
    let mut service = Service::from(&network);
    service.start("n1", "n1");
    service.operate(&["init"]).await.unwrap();
    service.until_healthy().await;

    service.set_addresses("n1,n2");
    start_old_host(&service).await;

    until_logged(&service.log("n1"), ADVICE).await;
    assert_eq!(increment(&service.client().await).await, 1);
}

/// Answers for `n2` until the test ends.
async fn start_old_host(service: &Service) {
    let Some(url) = service.nats_url() else {
        let listener = TcpListener::bind(service.address("n2").unwrap()).await.unwrap();
        let folder = service.folder("n2").unwrap();

        tokio::spawn(async move {
            loop {
                if let Ok(wire) = Wire::accept(&listener, &folder).await {
                    tokio::spawn(answer_frames(wire));
                }
            }
        });
        return;
    };

    let login =
        async_nats::ConnectOptions::with_user_and_password("node".to_owned(), NODE_PASSWORD.to_owned());
    let nats = login.connect(url).await.unwrap();

    for (subject, answer) in [("operator.status", REPORT), ("hosts", STATUS)] {
        let mut questions = nats.subscribe(subject).await.unwrap();
        let nats = nats.clone();

        tokio::spawn(async move {
            while let Some(question) = questions.next().await {
                nats.publish(question.reply.unwrap(), answer.into()).await.unwrap();
            }
        });
    }
    nats.flush().await.unwrap();
}

async fn answer_frames(mut wire: Wire) {
    let hello = |theirs: &Value| json!({"purpose": theirs["purpose"], "run": "old"}).to_string();

    while let Ok((head, payload)) = wire.next().await {
        match head.kind {
            wire::HELLO => wire.send(wire::HELLO, head.id, "", &hello(&payload)).await,
            wire::STATUS_POLL => wire.send(wire::REPLY, head.id, "", REPORT).await,
            wire::DISCOVERY => wire.send(wire::REPLY, head.id, "", STATUS).await,
            _ => wire.send(wire::PING, 0, "", "").await,
        }
    }
}
