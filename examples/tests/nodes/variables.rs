//! The environment variables through which the workbench talks to a node's program, and the one that opens the step debugger.

use std::{
    env,
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    path::Path,
    process::{Command, Stdio},
};

use test_support::sandbox::{self, Sandbox};

use crate::running::Running;

const BROADCAST: &str = env!("CARGO_BIN_EXE_3b-multi-node-broadcast");
const LIN_KV: &str = env!("CARGO_BIN_EXE_lin-kv");

const INIT: &str =
    r#"{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#;

#[test]
fn maelstrom_lockstep_alone_gives_the_basic_answers() {
    let commands = format!(
        "stored [[\"put\",\"k\",1]]\nfingerprints 0\nstart 1 0\nstep 1\nreceive 0 {INIT}\n\
         advance 1\nclock 5\nseed 2\nstate\nfingerprint\n"
    );
    let outcome = sandbox::run(Command::new(BROADCAST).env("MAELSTROM_LOCKSTEP", "1"), &commands);

    let answers: Vec<_> = outcome.stdout.lines().map(|line| line.split(' ').next().unwrap()).collect();
    let expected = "ready ready ready ready send ready ready ready ready state ready fingerprint ready";
    assert_eq!(answers.join(" "), expected, "{}", outcome.stderr);
}

#[test]
fn further_variables_of_the_lock_step_protocol_add_their_answers() {
    let observed = "fingerprints 0\nstart 1 0\nobserve 1 0\nhashes 0\n";
    let asked = format!("start 1 0\nreceive 0 {INIT}\nstate\n");

    for (variable, value, commands, expected) in [
        ("HANDLERS", "1", "start 1 0\n", "unrun ready"),
        ("IDLE", "1", "start 1 0\nidle 1\nadvance 2\n", "idles ready ready"),
        ("OBSERVE", "1", observed, "ready uses ready uses ready hashes uses ready"),
        ("STATUS", "changes", &asked, "ready status send ready state ready"),
        ("STATUS", "with-state", &asked, "ready send ready status state ready"),
    ] {
        let mut node = Command::new(LIN_KV);
        node.env("MAELSTROM_LOCKSTEP", "1").env(format!("MAELSTROM_LOCKSTEP_{variable}"), value);
        let outcome = sandbox::run(&mut node, commands);

        let answers: Vec<_> = outcome.stdout.lines().map(|line| line.split(' ').next().unwrap()).collect();
        assert_eq!(answers.join(" "), expected, "{variable}={value}: {}", outcome.stderr);
    }
}

#[test]
fn maelstrom_lockstep_jitter_adds_its_answer_to_observed_steps() {
    let mut node = Command::new(BROADCAST);
    node.env("MAELSTROM_LOCKSTEP", "1");
    node.env("MAELSTROM_LOCKSTEP_OBSERVE", "1").env("MAELSTROM_LOCKSTEP_JITTER", "1");

    let outcome = sandbox::run(&mut node, "start 1 0\n");

    assert_eq!(outcome.stdout, "uses false false\njitter false\nready -\n", "{}", outcome.stderr);
}

#[test]
fn maelstrom_requests_names_a_file_for_what_clients_can_send() {
    let folder = Sandbox::new(LIN_KV);

    sandbox::run(folder.command([]).env("MAELSTROM_REQUESTS", folder.path().join("requests")), "");

    let expected = [
        r#"{"type":"read","fields":[["key",V]],"is_one_way":false,"known":["key"]}"#,
        r#"{"type":"write","fields":[["key",V],["value",V]],"is_one_way":false,"known":["key","value"]}"#,
        r#"{"type":"cas","fields":[["key",V],["from",V],["to",V]],"is_one_way":false,"known":["key","from","to"]}"#,
    ];
    let listed = folder.read("requests").replace(r#""Value in its own encoding""#, "V");
    assert_eq!(listed.lines().collect::<Vec<_>>(), expected);
}

#[test]
fn a_node_refuses_a_newer_simulation() {
    let outcome = sandbox::run(Command::new(BROADCAST).env("MAELSTROM_LOCKSTEP", "2"), "start 1 0\n");

    assert_ne!(outcome.status, 0);
    assert_eq!(outcome.stdout, "version 1\n");
    assert!(outcome.stderr.contains("version 2 of the lock-step protocol is newer"), "{}", outcome.stderr);
}

#[test]
fn maelstrom_step_opens_the_step_debugger_with_its_routes() {
    let tour = Path::new(env!("CARGO_MANIFEST_DIR")).join("tours/commit_rule.txt");

    for (value, is_at_start) in [("1".into(), true), (tour, false)] {
        let mut command = Command::new(env::current_exe().unwrap());
        command.args(["broken_rafts::commit_rule", "--exact"]).env("MAELSTROM_STEP", value);
        let mut test = Running(command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap());

        let mut lines = BufReader::new(test.0.stderr.take().unwrap()).lines().map(Result::unwrap);
        let address = lines.find_map(|line| Some(line.split_once("http://")?.1.to_owned())).unwrap();
        assert_eq!(address.contains("?at=0&"), is_at_start, "{address}");

        // An action redirects to the point that it leads to.
        let request = "&node=n0&request=%7B%22type%22:%22read%22,%22key%22:0%7D";
        assert_eq!(status_of(&address), "200");
        for action in ["&step=0", "&connect=1", "&seed=1&steps=2", request] {
            assert_eq!(status_of(&format!("{address}{action}")), "303", "{action}");
        }
    }
}

fn status_of(address: &str) -> String {
    let (host, path) = address.split_once('/').unwrap();
    let mut stream = TcpStream::connect(host).unwrap();
    write!(stream, "GET /{path} HTTP/1.0\r\nHost: {host}\r\nConnection: close\r\n\r\n").unwrap();

    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    response.split(' ').nth(1).unwrap().to_owned()
}
