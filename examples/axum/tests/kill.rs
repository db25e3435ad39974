//! Kills the server while clients write, and lets its disk fail.

use std::{
    fs,
    io::{BufRead, BufReader},
    path::Path,
    process::{Child, Command, Stdio},
    sync::mpsc::{Sender, channel},
    thread,
};

const KILLS: usize = 20;
const WRITERS: usize = 4;
const MAX_WRITES: usize = 10_000;

/// Gets SIGKILL when it is dropped.
struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

/// Returns a server on a free port, and its URL.
fn start(data: &Path) -> (Server, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_axum-example"));
    let mut server = Server(command.arg(data).arg("0").stdout(Stdio::piped()).spawn().unwrap());

    let url = BufReader::new(server.0.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    (server, url)
}

fn write_until_killed(url: &str, prefix: &str, acknowledge: &Sender<String>) {
    for number in 0..MAX_WRITES {
        let key = format!("{prefix}-{number}");

        match minreq::put(format!("{url}/{key}")).with_body(key.repeat(50)).send() {
            Ok(response) if response.status_code == 200 => acknowledge.send(key).unwrap(),
            _ => return,
        }
    }
}

#[test]
fn no_acknowledged_write_is_lost_to_a_kill() {
    let data = tempfile::tempdir().unwrap();
    let mut keys = Vec::new();

    for round in 1..=KILLS {
        let (server, url) = start(data.path());
        let (acknowledge, acknowledged) = channel();
        for writer in 0..WRITERS {
            let (url, acknowledge) = (url.clone(), acknowledge.clone());
            thread::spawn(move || write_until_killed(&url, &format!("{round}-{writer}"), &acknowledge));
        }
        drop(acknowledge);

        keys.extend((0..5 * round).map(|_| acknowledged.recv().expect("the server takes writes")));
        drop(server);
        keys.extend(acknowledged);
    }

    let (_server, url) = start(data.path());
    let read = |key: &str| minreq::get(format!("{url}/{key}")).send().unwrap();
    for key in &keys {
        assert_eq!(read(key).as_str().unwrap(), key.repeat(50), "{key}");
    }

    assert_eq!(read("unwritten").status_code, 404);
    println!("{} writes survived {KILLS} kills", keys.len());
}

#[test]
fn the_server_exits_when_its_node_has_ended() {
    let data = tempfile::tempdir().unwrap();
    let (mut server, url) = start(data.path());

    // The first write creates a file of this name.
    fs::create_dir(data.path().join("storage.wal.new")).unwrap();
    let response = minreq::put(format!("{url}/key")).with_body("value").send();

    assert!(!response.is_ok_and(|response| response.status_code == 200));
    assert_eq!(server.0.wait().unwrap().code(), Some(1));
}
