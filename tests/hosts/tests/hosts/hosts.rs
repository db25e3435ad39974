//! A host and its node: ids, starts, stops and crashes.

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use futures_util::future::try_join_all;
use tokio::time::sleep;

use crate::{
    connection::{Connection, Peer},
    network::{Network, Transport},
    service::{Service, THREE, increment},
    support::{Program, Server, until_logged},
};

trials![
    a_node_with_dots_in_its_id_gets_its_messages: both,
    the_messages_that_wait_for_a_busy_node_are_bounded: both,
    an_id_that_fits_no_subject_is_refused,
    a_repeated_id_gets_only_a_warning,
    a_missing_program_ends_the_host: both,
    a_crashing_node_is_restarted_with_a_growing_pause_and_a_dated_log: both,
    a_client_hears_at_once_that_its_node_has_crashed: both,
    a_second_host_with_the_same_id_ends: both,
    sigterm_answers_open_requests_and_stops_the_node_cleanly: both,
    a_slow_shutdown_is_not_cut_short: both,
    a_second_signal_kills_a_node_that_does_not_end: both,
    a_burst_of_requests_is_answered: both,
];

/// Starts the host of the first id, whose node is a shell script. Also returns the path of its log.
fn start(network: &Network, ids: &[&str], script: &str) -> (Service, Program, PathBuf) {
    let mut service = Service::from(network);
    service.node_program = network.script(script);

    let host = Program::start(&mut service.host(ids[0], &ids.join(","), ids[0]));
    let log = service.log(ids[0]);
    (service, host, log)
}

async fn client_once_it_takes_requests(service: &Service) -> Connection {
    service.until_status("it takes requests", |status| status["nodes"][0]["takes_requests"] == true).await;
    Connection::to_service(service).await
}

/// Sends a node 100 messages at a time, until its host's log has this text.
async fn send_until(mut peer: Peer, log: &Path, text: &str) {
    for _ in 0..300 {
        for _ in 0..100 {
            peer.send(&format!("{:20000}", "hello")).await;
        }
        sleep(Duration::from_millis(100)).await;

        if fs::read_to_string(log).unwrap().contains(text) {
            return;
        }
    }
    panic!("the log lacks {text:?}: {:.2000}", fs::read_to_string(log).unwrap());
}

async fn a_node_with_dots_in_its_id_gets_its_messages(transport: Transport) {
    let network = Network::start(transport, "dots");
    let ids @ [own, other] = ["db1.example.org", "db2.example.org"];
    let (service, _host, log) = start(&network, &ids, "exec cat 3>&1 >&2");

    send_until(Peer::connect(&service, other, own).await, &log, "hello").await;
}

async fn the_messages_that_wait_for_a_busy_node_are_bounded(transport: Transport) {
    let network = Network::start(transport, "busy");
    // The node reads nothing, and exits when its host does.
    let (service, _host, log) =
        start(&network, &["n1", "n2"], "while kill -0 $PPID 2>/dev/null; do sleep 1; done");

    send_until(Peer::connect(&service, "n2", "n1").await, &log, "slow consumer").await;
}

async fn an_id_that_fits_no_subject_is_refused() {
    let server = Server::start("ids");
    let error = |id, node_ids: &str| {
        let output = server.host_among(id, node_ids, Path::new("/none")).output().unwrap();
        assert!(!output.status.success());
        String::from_utf8(output.stderr).unwrap()
    };

    for id in ["", "a b", "*", "a.>", ".a", "a..b", "a.", "_INBOX.a", "_R_.a"] {
        assert!(error("n1", &format!("n1,{id},n2")).contains("can't be the id of a node"), "{id}");
    }
    assert!(error("n3", "n1,n2").contains("is not among"));
}

async fn a_repeated_id_gets_only_a_warning() {
    let server = Server::start("repeated-id");
    let mut service = Service::new(&server.url, &server.directory);
    for id in THREE {
        service.start(id, &format!("{id},n1,n2,n3"));
    }

    service.init().await;
    assert_eq!(increment(&service.client().await).await, 1);
    until_logged(&service.log("n1"), "n1 is listed twice").await;
}

async fn a_missing_program_ends_the_host(transport: Transport) {
    let network = Network::start(transport, "missing");
    let mut service = Service::from(&network);
    service.node_program = "/none".into();

    assert_eq!(Program::start(&mut service.host("n1", "n1,n2,n3", "n1")).exit().await.code(), Some(75));
    until_logged(&service.log("n1"), "error: starting /none: No such file").await;
}

async fn a_crashing_node_is_restarted_with_a_growing_pause_and_a_dated_log(transport: Transport) {
    let network = Network::start(transport, "crashing");
    let (_, _host, log) = start(&network, &["n1"], "echo 'last words' >&2; exit 3");

    let log = until_logged(&log, "in 2s\n").await;
    let pauses: Vec<&str> = log
        .lines()
        .filter_map(|line| {
            Some(line.split_once("ended (exit status: 3), and is restarted with its storage in ")?.1)
        })
        .collect();
    assert_eq!(pauses[..4], ["250ms", "500ms", "1s", "2s"]);

    assert!(log.contains("Z node: last words\n"));
    assert_eq!(log.matches("let it ignore `$deployment`").count(), 1);
    assert!(
        log.lines().all(|line| humantime::parse_rfc3339(line.split(' ').next().unwrap()).is_ok()),
        "{log}"
    );
}

async fn a_client_hears_at_once_that_its_node_has_crashed(transport: Transport) {
    let network = Network::start(transport, "crash");
    let (service, _host, _) = start(&network, &["n1"], "read -r init; read -r request");

    let reply = client_once_it_takes_requests(&service).await.request("read", "{}").await;
    assert_eq!(reply["code"], 0, "{reply}");
}

async fn a_second_host_with_the_same_id_ends(transport: Transport) {
    let network = Network::start(transport, "twins");
    let service = Service::founded(&network).await;

    assert!(!Program::start(&mut service.host("n1", "n1,n2,n3", "twin")).exit().await.success());
    until_logged(&service.log("twin"), "another host already runs n1").await;

    service.until_healthy().await;
    assert!(!fs::read_to_string(service.log("n1")).unwrap().contains("another host"));
}

async fn sigterm_answers_open_requests_and_stops_the_node_cleanly(transport: Transport) {
    let network = Network::start(transport, "sigterm");
    // The node replies only when its input has ended.
    let script = r#"read -r init; read -r line; echo asked >&2; cat >/dev/null; client=${line#'{"src":'}
        printf '{"src":"n1","dest":%s,"body":{"type":"read_ok"}}\n' "${client%%,*}""#;
    let (service, mut host, log) = start(&network, &["n1"], script);
    let mut client = client_once_it_takes_requests(&service).await;

    let stop = async {
        until_logged(&log, "asked").await;
        host.signal("TERM");
    };

    let (reply, ()) = tokio::join!(client.request_text("read", "{}"), stop);
    assert_eq!(reply, r#"{"type":"read_ok"}"#);
    assert!(host.exit().await.success());
    until_logged(&log, "n1 has stopped (exit status: 0)").await;
}

async fn a_slow_shutdown_is_not_cut_short(transport: Transport) {
    let network = Network::start(transport, "slow-shutdown");
    // The node's final output is larger than a pipe's buffer.
    let (_, mut host, log) =
        start(&network, &["n1"], "cat >/dev/null; sleep 10; seq 50000 && echo stored >&2");

    until_logged(&log, "started n1").await;
    host.signal("TERM");
    assert!(host.exit().await.success());

    let log = fs::read_to_string(log).unwrap();
    assert!(log.contains("stored\n") && log.contains("n1 has stopped (exit status: 0)"), "{log}");
}

async fn a_second_signal_kills_a_node_that_does_not_end(transport: Transport) {
    let network = Network::start(transport, "no-shutdown");
    let (_, mut host, log) = start(&network, &["n1"], "while kill -0 $PPID 2>/dev/null; do sleep 1; done");

    for line in ["started n1", "waiting for n1 to end"] {
        until_logged(&log, line).await;
        host.signal("TERM");
    }

    host.exit().await;
    until_logged(&log, "n1 has stopped (signal: 9").await;
}

async fn a_burst_of_requests_is_answered(transport: Transport) {
    let network = Network::start(transport, "burst");
    let mut service = Service::founded(&network).await;
    let client = service.client().await;

    let call = || client.call(async |store| store.increment().timeout(Duration::from_secs(20)).await);
    try_join_all((0..2_000).map(|_| call())).await.unwrap();

    // The data survives a stop of all members.
    for id in THREE {
        service.stop(id).await;
    }
    service.start_three();
    service.until_healthy().await;
    assert_eq!(increment(&client).await, 2_001);
}
