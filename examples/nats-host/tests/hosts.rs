//! The ids of nodes, and nodes that are too busy for their messages.

mod support;

use std::{
    fs::{self, File},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    time::Duration,
};

use async_nats::ConnectOptions;
use support::{NODE_PASSWORD, Program, Server};
use tokio::time::sleep;

/// Starts the host of a single node that is a shell script. Returns it with the path of its log.
fn start(server: &Server, id: &str, script: &str) -> (Program, PathBuf) {
    let (node, log) = (server.directory.join("node"), server.directory.join("log"));
    fs::write(&node, format!("#!/bin/sh\n{script}\n")).unwrap();
    fs::set_permissions(&node, PermissionsExt::from_mode(0o755)).unwrap();

    (Program::start(server.host_among(id, id, &node).stderr(File::create(&log).unwrap())), log)
}

/// Sends a node 100 messages at a time, until its host's log has this text.
async fn send_until(server: &Server, id: &str, log: &Path, text: &str) {
    let options = ConnectOptions::with_user_and_password("node".to_owned(), NODE_PASSWORD.to_owned());
    let client = options.retry_on_initial_connect().connect(&server.url).await.unwrap();

    for _ in 0..300 {
        for _ in 0..100 {
            client.publish(format!("node.{id}"), format!("{:1000}", "hello").into()).await.unwrap();
        }
        sleep(Duration::from_millis(100)).await;

        if fs::read_to_string(log).unwrap().contains(text) {
            return;
        }
    }
    panic!("the log lacks {text:?}: {:.2000}", fs::read_to_string(log).unwrap());
}

#[tokio::test]
async fn a_node_with_dots_in_its_id_gets_its_messages() {
    let server = Server::start("dots");
    let (_host, log) = start(&server, "db1.example.org", "exec cat 3>&1 >&2");

    send_until(&server, "db1.example.org", &log, "hello").await;
}

#[tokio::test]
async fn the_messages_that_wait_for_a_busy_node_are_bounded() {
    let server = Server::start("busy");
    // It ends with its host, and reads nothing.
    let (_host, log) = start(&server, "n1", "while kill -0 $PPID 2>/dev/null; do sleep 1; done");

    send_until(&server, "n1", &log, "slow consumer").await;
}

#[test]
fn an_id_that_fits_no_subject_is_refused() {
    let server = Server::start("ids");
    let error = |id, node_ids: &str| {
        let output = server.host_among(id, node_ids, Path::new("/none")).output().unwrap();
        assert!(!output.status.success());
        String::from_utf8(output.stderr).unwrap()
    };

    for id in ["", "a b", "*", "a.>", ".a", "a..b", "a.", "_INBOX.a", "_R_.a"] {
        assert!(error("n1", &format!("n1,{id}")).contains("can't be the id of a node"), "{id}");
    }
    assert!(error("n3", "n1,n2").contains("is not among"));
}
