//! Measures `run`: its requests per second beside those of the same node on pipes, and its memory over a million requests.
//!
//! `cargo bench -p maelstrom-cli --bench live`

#![allow(clippy::unwrap_used)]

use std::{
    env,
    io::{BufRead, BufReader, Write},
    process::{Command, Stdio},
    thread,
    time::Instant,
};

use rustix::process::Signal;
use test_support::{live::Live, measure::full_or_tiny, sandbox};

#[derive(Default)]
struct Echo;

#[maelstrom::node]
impl Echo {
    #[rpc(reply(echo))]
    fn echo(echo: String) -> String {
        echo
    }
}

fn main() {
    if env::args().any(|argument| argument == "--node") {
        return maelstrom::run::<Echo>().unwrap();
    }

    let per_round = full_or_tiny(100_000, 32);

    let sandbox = sandbox!();
    let mut command = sandbox.command("run --port 0 --node-count 1 --bin".split(' '));
    let live =
        Live::start(command.arg(env::current_exe().unwrap()).args(["--", "--node"]).stdin(Stdio::null()));

    println!("| requests so far | at a time | per s by HTTP | per s on pipes | ratio | memory of `run` |");
    println!("| --- | --- | --- | --- | --- | --- |");
    for (round, clients) in (1..=10).zip([16, 1].into_iter().cycle()) {
        let (by_http, on_pipes) = (http_rate(&live, per_round, clients), pipe_rate(per_round, clients));
        let memory = live.memory_kb().map_or_else(|| "unknown".to_owned(), |kb| format!("{kb} kB"));

        let (total, ratio) = (round * per_round, by_http / on_pipes);
        println!("| {total} | {clients} | {by_http:.0} | {on_pipes:.0} | {ratio:.2} | {memory} |");
    }
    assert_eq!(live.stop(Signal::TERM).0, Some(143));
}

fn http_rate(live: &Live, requests: u32, clients: u32) -> f64 {
    let start = Instant::now();

    thread::scope(|scope| {
        for mut connection in (0..clients).map(|_| live.connect()) {
            scope.spawn(move || {
                for _ in 0..requests / clients {
                    assert_eq!(connection.post("/n0/echo", r#"{"echo":"hello"}"#).0, 200);
                }
            });
        }
    });
    f64::from(requests) / start.elapsed().as_secs_f64()
}

fn pipe_rate(requests: u32, clients: u32) -> f64 {
    let mut command = Command::new(env::current_exe().unwrap());
    let mut node = command.arg("--node").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut replies = BufReader::new(node.stdout.take().unwrap()).lines();
    let mut send = |fields: &str, id: u32| {
        let line = format!(r#"{{"src":"c1","dest":"n0","body":{{{fields},"msg_id":{id}}}}}"#) + "\n";
        node.stdin.as_mut().unwrap().write_all(line.as_bytes()).unwrap();
    };

    send(r#""type":"init","node_id":"n0","node_ids":["n0"]"#, 0);
    replies.next();

    let start = Instant::now();
    for id in 0..requests + clients {
        if id >= clients {
            assert!(replies.next().unwrap().unwrap().contains("echo_ok"));
        }
        if id < requests {
            send(r#""type":"echo","echo":"hello""#, id + 1);
        }
    }
    let rate = f64::from(requests) / start.elapsed().as_secs_f64();

    node.wait().unwrap();
    rate
}
