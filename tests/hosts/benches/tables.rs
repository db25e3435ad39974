//! `export` and `import` beside `restore` into three members: `cargo bench -p host-tests --bench tables`.
//!
//! It measures a million entries and a quarter of that, and `ENTRIES` sets another number. It needs Linux. As a test, it only shows that it runs.

#![allow(clippy::unwrap_used)]

#[allow(dead_code, reason = "the other benchmark uses the rest")]
#[path = "large/processes.rs"]
mod processes;
#[allow(dead_code, reason = "the tests use the rest")]
#[path = "../tests/hosts/support.rs"]
mod support;

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::Command,
    thread,
    time::{Duration, Instant},
};

use maelstrom::DurableMap;
use maelstrom_replicated::Replicated;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    processes::{cpu_seconds, post, until},
    support::{HOST_PROGRAM, Program, append_to, command, empty_directory, free_port},
};

/// With this variable, the benchmark's program is the node.
const NODE: &str = "BENCHMARK_NODE";
const MEMBERS: [&str; 3] = ["n1", "n2", "n3"];

/// With its key, an entry has about 130 bytes.
#[derive(PartialEq, Serialize, Deserialize)]
struct Line {
    item: u64,
    amount: f64,
    note: String,
}

#[derive(Default)]
struct Orders {
    lines: DurableMap<(u64, u64), Line>,
}

#[maelstrom::node(atomic, durable(lines))]
impl Orders {
    #[rpc(reply(count))]
    fn count(&self) -> usize {
        self.lines.len()
    }
}

struct Figures {
    seconds: f64,
    /// With the node's program, or with all members.
    cpu_seconds: f64,
    /// The peak of the command's own process.
    megabytes: f64,
}

struct Site(PathBuf);

fn main() -> maelstrom::Result<()> {
    if env::var_os(NODE).is_some() {
        return maelstrom::run::<Replicated<Orders>>();
    }

    // Cargo passes `--bench` for a measurement.
    let usual = if env::args().any(|argument| argument == "--bench") { 1_000_000 } else { 4_000 };
    let most: u64 = env::var("ENTRIES").map_or(usual, |entries| entries.parse().unwrap());

    for entries in [most / 4, most] {
        let figures = measure(entries);
        let (_, restore) = &figures[0];

        println!("{entries} entries");
        for (name, Figures { seconds, cpu_seconds, megabytes }) in &figures {
            println!(
                "  {name:24} {seconds:6.2} s, {:.2} times restore; {cpu_seconds:6.2} CPU s, {:.2} times; {megabytes:4.0} MB",
                seconds / restore.seconds,
                cpu_seconds / restore.cpu_seconds
            );
        }
    }
    Ok(())
}

fn measure(entries: u64) -> [(&'static str, Figures); 4] {
    let site = Site(empty_directory("tables"));
    let node = env::current_exe().unwrap();
    let node = node.to_str().unwrap();
    write_rows(&site.0.join("first"), entries);

    let first_load = site.time(&["import", "first", "first.backup", "--program", node]);
    let restore = site.restore("first.backup", node, entries);
    let export = site.time(&["export", "first.backup", "tables"]);
    let import = site.time(&["import", "tables", "second.backup", "--program", node]);

    let [first, second] = ["first.backup", "second.backup"].map(|name| fs::read(site.0.join(name)).unwrap());
    assert!(first == second);
    [
        ("restore", restore),
        ("export", export),
        ("import of that export", import),
        ("import of a first load", first_load),
    ]
}

/// The rows are in no order, as a query may leave them.
fn write_rows(directory: &Path, entries: u64) {
    let row = |number: u64| {
        let (order, line) = (number / 10, number % 10);
        format!(
            r#"{{"key":[{order},{line}],"value":{{"item":{number},"amount":{line}.25,"note":"{number:>80}"}}}}"#
        )
    };
    let mut rows: Vec<String> = (0..entries).map(row).collect();
    fastrand::Rng::with_seed(0).shuffle(&mut rows);

    fs::create_dir(directory).unwrap();
    fs::write(directory.join("lines.jsonl"), rows.join("\n")).unwrap();
}

impl Site {
    fn restore(&self, backup: &str, node: &str, entries: u64) -> Figures {
        let [n1, n2, n3] = MEMBERS.map(|member| format!("{member}=127.0.0.1:{}", free_port()));
        self.time(&["setup", "orders", &n1, &n2, &n3]);

        let start = |member| {
            let port = free_port();
            let arguments =
                ["run", &format!("orders/{member}"), node, "--http", &format!("127.0.0.1:{port}")];
            (Program::start(&mut self.command(&arguments)), port)
        };
        let hosts = MEMBERS.map(start);
        let has_started = |member| self.log().contains(&format!("started {member}"));
        until(|| MEMBERS.into_iter().all(has_started).then_some(()));

        let mut figures = self.time(&["--operator", "orders/operator", "restore", backup]);
        for (host, _) in &hosts {
            figures.cpu_seconds += cpu_seconds(&host.0.id().to_string()) + cpu_seconds(&host.child());
        }

        let reply = until(|| post(hosts[0].1, "/count", &json!({})));
        assert_eq!(reply.trim(), format!(r#"{{"type":"count_ok","count":{entries}}}"#));
        figures
    }

    fn time(&self, arguments: &[&str]) -> Figures {
        let (began, cpu_before) = (Instant::now(), cpu_seconds_of_children());
        let mut program = Program::start(&mut self.command(arguments));
        let mut megabytes = 0.0;

        let status = loop {
            megabytes = peak_megabytes(program.0.id()).unwrap_or(megabytes);
            match program.0.try_wait().unwrap() {
                Some(status) => break status,
                None => thread::sleep(Duration::from_millis(10)),
            }
        };

        assert!(status.success(), "{}", self.log());
        let seconds = began.elapsed().as_secs_f64();
        Figures { seconds, cpu_seconds: cpu_seconds_of_children() - cpu_before, megabytes }
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let log = || append_to(&self.0.join("log"));
        let mut host = command(HOST_PROGRAM);

        host.args(arguments).env(NODE, "1").current_dir(&self.0).stdout(log()).stderr(log());
        host
    }

    fn log(&self) -> String {
        fs::read_to_string(self.0.join("log")).unwrap()
    }
}

/// Returns the user and system time of the processes that have ended.
fn cpu_seconds_of_children() -> f64 {
    const TICKS_PER_SECOND: f64 = 100.0;

    let stat = fs::read_to_string("/proc/self/stat").unwrap();
    let ticks = stat.rsplit_once(") ").unwrap().1.split(' ').skip(13).take(2);
    ticks.map(|ticks| ticks.parse::<f64>().unwrap()).sum::<f64>() / TICKS_PER_SECOND
}

/// Returns `None` once the process has ended.
fn peak_megabytes(process: u32) -> Option<f64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let kibibytes = status.split_once("VmHWM:")?.1.split_whitespace().next()?;

    Some(kibibytes.parse::<f64>().ok()? * 1024.0 / 1e6)
}
