//! Slow links and handlers, and the times that an operator can set.

use std::{fs, time::Duration};

use crate::{
    network::{Network, Transport},
    nodes,
    service::{Service, increment, other_than},
    slow_link::Link,
    support::{Program, Server, WAIT_TIMEOUT, until, until_logged},
};

trials![
    a_service_starts_fails_over_and_serves_with_round_trips_of_a_second: both,
    a_member_joins_over_a_slow_link: both,
    a_large_write_completes_over_slow_links: both,
    a_handler_may_block_its_member_for_seconds: both,
    a_reply_may_take_seconds_to_arrive: both,
    a_host_leaves_a_silent_server,
    status_names_whom_a_restarted_member_waits_for: both,
    times_reach_the_node_only_if_they_are_given_and_valid: both,
];

const NARROW: Link = Link { bytes_per_s: 400_000, delay: Duration::ZERO };
const FAST_ETHERNET: Link = Link { bytes_per_s: 12_500_000, delay: Duration::ZERO };

async fn founded_behind(link: Link, network: &Network) -> Service {
    let mut service = Service::from(network);
    service.slow_down(link);

    service.start_three();
    service.init().await;
    service
}

async fn a_service_starts_fails_over_and_serves_with_round_trips_of_a_second(transport: Transport) {
    let network = Network::start(transport, "distant");
    // A round trip between two hosts passes four times through a link over NATS, and otherwise twice.
    let delay = Duration::from_millis(if transport == Transport::Nats { 250 } else { 500 });
    let mut service = founded_behind(Link { delay, ..FAST_ETHERNET }, &network).await;
    let client = service.client().await;
    assert_eq!(increment(&client).await, 1);
    assert_eq!(client.call(async |store| store.total().read_only().await).await.unwrap(), 1);

    service.kill(&service.until_healthy().await);
    service.operate(&["backup", "file"]).await.unwrap();
    assert_eq!(increment(&client).await, 2);
}

async fn a_member_joins_over_a_slow_link(transport: Transport) {
    let network = Network::start(transport, "narrow");
    let mut service = Service::founded(&network).await;
    service.client().await.call(async |store| store.fill(1, 3_000_000).await).await.unwrap();

    service.slow_down(NARROW);
    service.start("n4", "n1,n4");
    service.set_addresses("n1,n2,n3,n4");
    assert_eq!(service.operate(&["add-member", "n4"]).await.unwrap(), "The members are n1, n2, n3, n4.\n");
}

async fn a_large_write_completes_over_slow_links(transport: Transport) {
    let network = Network::start(transport, "large-write");
    let service = founded_behind(FAST_ETHERNET, &network).await;
    let client = service.client().await;

    // Unoptimised members on a busy machine may need longer than one call waits.
    until("it is written", async || {
        client.call(async |store| store.fill(1, 12_000_000).idempotency_key("large").await).await.ok()
    })
    .await;
    service.until_healthy().await;
    assert_eq!(client.call(async |store| store.filled().await).await.unwrap(), 12_000_000);
}

async fn a_handler_may_block_its_member_for_seconds(transport: Transport) {
    let network = Network::start(transport, "blocking");
    let service = Service::founded(&network).await;
    let client = service.client().await;

    assert_eq!(client.call(async |store| store.increment_busily(3_000).await).await.unwrap(), 1);
    assert_eq!(increment(&client).await, 2);
}

async fn a_reply_may_take_seconds_to_arrive(transport: Transport) {
    let network = Network::start(transport, "long-reply");
    let mut service = Service::from(&network);
    service.variables.insert(nodes::VARIABLE, "bare".to_owned());

    // Only the client is behind the link.
    let link = Link { delay: Duration::from_millis(500), ..NARROW };
    if transport == Transport::Nats {
        service.start("n1", "n1");
        service.slow_down(link);
    } else {
        service.slow_down(link);
        service.start("n1", "n1");
    }

    let client = service.client().await;
    let text = client.call(async |store| {
        store.fill(1, 2_500_000).timeout(WAIT_TIMEOUT).await?;
        store.text(1).timeout(WAIT_TIMEOUT).await
    });
    assert_eq!(text.await.unwrap().unwrap().len(), 2_500_000);
}

async fn a_host_leaves_a_silent_server() {
    let server = Server::start("silent-server");
    let service = Service::founded(&server).await;
    let program = server.program.as_ref().unwrap();

    program.signal("STOP");
    until_logged(&service.log("n1"), "NATS: disconnected").await;
    program.signal("CONT");
    service.until_healthy().await;
}

async fn status_names_whom_a_restarted_member_waits_for(transport: Transport) {
    let network = Network::start(transport, "startup-wait");
    let mut service = Service::founded(&network).await;
    let leader = service.until_healthy().await;
    let silent = other_than(&leader);

    service.kill(silent);
    service.kill(&leader);
    service.start(&leader, "n1,n2,n3");

    let problem = format!("{leader} has restarted, and waits to hear from {silent}");
    service.until_status("it waits", |status| status["problems"].to_string().contains(&problem)).await;
    service.operate(&["backup", "file"]).await.unwrap();
}

async fn times_reach_the_node_only_if_they_are_given_and_valid(transport: Transport) {
    let network = Network::start(transport, "times");
    let mut service = Service::from(&network);
    service.node_program = network.script("exec cat 3>&1 >&2");

    for (flags, variable, expected) in [
        (
            "",
            "",
            r#""$deployment":{"is_copy":false,"max_reply_bytes":8388608,"wants_openapi":true,"wants_types":true}"#,
        ),
        (
            "--election-timeout 2s",
            "3s",
            r#"{"election_timeout_ms":2000,"is_copy":false,"max_reply_bytes":8388608,"startup_wait_ms":3000,"wants_openapi":true,"wants_types":true}"#,
        ),
        (
            "--startup-wait 500ms",
            "3s",
            r#"{"is_copy":false,"max_reply_bytes":8388608,"startup_wait_ms":500,"wants_openapi":true,"wants_types":true}"#,
        ),
        ("--election-timeout 699ms", "", "from 700ms to 89s"),
        ("--election-timeout 90s", "", "from 700ms to 89s"),
        ("--startup-wait 15", "", "unit"),
        ("", "30s", "`MAELSTROM_STARTUP_WAIT`: it must be under 30s"),
    ] {
        let mut command = service.host("n1", "n1", "n1");
        let _host =
            Program::start(command.args(flags.split_whitespace()).env("MAELSTROM_STARTUP_WAIT", variable));

        until_logged(&service.log("n1"), expected).await;
        fs::remove_file(service.log("n1")).unwrap();
    }
}
