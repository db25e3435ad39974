//! A host and its node: ids, starts, stops and crashes.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    time::Duration,
};

use async_nats::ConnectOptions;
use futures_util::future::try_join_all;
use tokio::time::sleep;

use crate::{
    network::{Network, Transport},
    service::{Service, THREE, increment},
    support::{NODE_PASSWORD, Program, Server, client_options, until, until_logged},
};

trials![
    a_node_with_dots_in_its_id_gets_its_messages,
    the_messages_that_wait_for_a_busy_node_are_bounded,
    an_id_that_fits_no_subject_is_refused,
    a_repeated_id_gets_only_a_warning,
    a_missing_program_ends_the_host,
    a_crashing_node_is_restarted_with_a_growing_pause_and_a_dated_log,
    a_client_hears_at_once_that_its_node_has_crashed,
    a_second_host_with_the_same_id_ends: both,
    sigterm_answers_open_requests_and_stops_the_node_cleanly,
    a_slow_shutdown_is_not_cut_short,
    a_second_signal_kills_a_node_that_does_not_end,
    a_burst_of_requests_is_answered: both,
];

/// Starts the host of a single node that is a shell script. Returns it with the path of its log.
fn start(server: &Server, id: &str, script: &str) -> (Program, PathBuf) {
    let (node, log) = (server.script(script), server.directory.join("log"));

    (Program::start(server.host_among(id, id, &node).stderr(File::create(&log).unwrap())), log)
}

/// Sends a node 100 messages at a time, until its host's log has this text.
async fn send_until(server: &Server, id: &str, log: &Path, text: &str) {
    let options = ConnectOptions::with_user_and_password("node".to_owned(), NODE_PASSWORD.to_owned());
    let client = options.retry_on_initial_connect().connect(&server.url).await.unwrap();

    for _ in 0..300 {
        for _ in 0..100 {
            client.publish(format!("node.{id}"), format!("{:20000}", "hello").into()).await.unwrap();
        }
        sleep(Duration::from_millis(100)).await;

        if fs::read_to_string(log).unwrap().contains(text) {
            return;
        }
    }
    panic!("the log lacks {text:?}: {:.2000}", fs::read_to_string(log).unwrap());
}

async fn a_node_with_dots_in_its_id_gets_its_messages() {
    let server = Server::start("dots");
    let (_host, log) = start(&server, "db1.example.org", "exec cat 3>&1 >&2");

    send_until(&server, "db1.example.org", &log, "hello").await;
}

async fn the_messages_that_wait_for_a_busy_node_are_bounded() {
    let server = Server::start("busy");
    // It ends with its host, and reads nothing.
    let (_host, log) = start(&server, "n1", "while kill -0 $PPID 2>/dev/null; do sleep 1; done");

    send_until(&server, "n1", &log, "slow consumer").await;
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

async fn a_missing_program_ends_the_host() {
    let server = Server::start("missing");
    let output = server.host("n1", Path::new("/none")).output().unwrap();

    assert!(!output.status.success());
    assert!(String::from_utf8(output.stderr).unwrap().contains("error: starting /none: No such file"));
}

async fn a_crashing_node_is_restarted_with_a_growing_pause_and_a_dated_log() {
    let server = Server::start("crashing");
    let (_host, log) = start(&server, "n1", "echo 'last words' >&2; exit 3");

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

async fn a_client_hears_at_once_that_its_node_has_crashed() {
    let server = Server::start("crash");
    let (_host, _) = start(&server, "n1", "read -r init; read -r request");
    let client =
        client_options().request_timeout(Some(Duration::from_secs(1))).connect(&server.url).await.unwrap();

    let reply =
        until("it is answered", async || client.request("request.read", "{}".into()).await.ok()).await;
    assert_eq!(serde_json::from_slice::<serde_json::Value>(&reply.payload).unwrap()["code"], 0);
}

async fn a_second_host_with_the_same_id_ends(transport: Transport) {
    let network = Network::start(transport, "twins");
    let service = Service::founded(&network).await;

    assert!(!Program::start(&mut service.host("n1", "n1,n2,n3", "twin")).exit().await.success());
    until_logged(&service.log("twin"), "another host already runs n1").await;

    service.until_healthy().await;
    assert!(!fs::read_to_string(service.log("n1")).unwrap().contains("another host"));
}

async fn sigterm_answers_open_requests_and_stops_the_node_cleanly() {
    let server = Server::start("sigterm");
    // It replies only when its input has ended.
    let script = r#"read -r init; read -r line; echo asked >&2; cat >/dev/null; client=${line#'{"src":'}
        printf '{"src":"n1","dest":%s,"body":{"type":"read_ok"}}\n' "${client%%,*}""#;
    let (mut host, log) = start(&server, "n1", script);
    let client =
        client_options().request_timeout(Some(Duration::from_secs(60))).connect(&server.url).await.unwrap();

    let service = Service::new(&server.url, &server.directory);
    service.until_status("it takes requests", |status| status["nodes"][0]["takes_requests"] == true).await;
    let stop = async {
        until_logged(&log, "asked").await;
        host.signal("TERM");
    };

    let (reply, ()) = tokio::join!(client.request("request.read", "{}".into()), stop);
    assert_eq!(reply.unwrap().payload, r#"{"type":"read_ok"}"#);
    assert!(host.exit().await.success());
    until_logged(&log, "n1 has stopped (exit status: 0)").await;
}

async fn a_slow_shutdown_is_not_cut_short() {
    let server = Server::start("slow-shutdown");
    // Its last output fills more than a pipe.
    let (mut host, log) = start(&server, "n1", "cat >/dev/null; sleep 10; seq 50000 && echo stored >&2");

    until_logged(&log, "started n1").await;
    host.signal("TERM");
    assert!(host.exit().await.success());

    let log = fs::read_to_string(log).unwrap();
    assert!(log.contains("stored\n") && log.contains("n1 has stopped (exit status: 0)"), "{log}");
}

async fn a_second_signal_kills_a_node_that_does_not_end() {
    let server = Server::start("no-shutdown");
    let (mut host, log) = start(&server, "n1", "while kill -0 $PPID 2>/dev/null; do sleep 1; done");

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
