//! A service with a million entries, beside a release and etcd: `cargo bench -p host-tests --bench large [current|COMMIT|etcd]…`.
//!
//! `ENTRIES` sets another number. It needs Linux, the repository's history, and `etcd` in the `PATH`. As a test, it only shows that it runs.

#![allow(clippy::unwrap_used)]

mod etcd;
mod hosts;
mod processes;
#[allow(dead_code, reason = "the tests use the rest")]
#[path = "../../tests/hosts/support.rs"]
mod support;

use std::{
    env, thread,
    time::{Duration, Instant},
};

use crate::{
    processes::{cpu_seconds, megabytes, until, until_idle},
    support::Program,
};

const BASELINE: &str = "cd1ec5b1";
const MEMBERS: [usize; 3] = [0, 1, 2];
const ENTRIES_PER_WRITE: usize = 500;
/// With its key, an entry has about 130 bytes.
const VALUE_BYTES: usize = 116;

type Entry = (String, String);
type Figures = Vec<(&'static str, f64)>;

/// Three members on loopback.
trait System: Sync {
    fn start(&self, member: usize) -> Program;

    fn init(&self) {}

    /// Returns the id of the process that holds a member's data.
    fn process(&self, member: &Program) -> String;

    /// Returns the leader and its term.
    fn leader(&self) -> Option<(usize, u64)>;

    fn put(&self, member: usize, entries: &[Entry]) -> Option<()>;

    /// Returns once all members have dropped outdated values.
    fn compact(&self, leader: usize);

    fn back_up(&self, leader: usize);

    /// Starts a stopped follower, and returns once it has caught up.
    fn rejoin(&self, member: usize) -> Program;
}

fn main() {
    // Cargo passes `--bench` for a measurement.
    let is_tiny = !env::args().any(|argument| argument == "--bench");
    let (usual, profile) = if is_tiny { (5_000, "dev") } else { (1_000_000, "release") };
    let entries = env::var("ENTRIES").map_or(usual, |entries| entries.parse().unwrap());

    let mut names: Vec<String> = env::args().skip(1).filter(|argument| !argument.starts_with('-')).collect();
    if names.is_empty() {
        names = [BASELINE, "current", "etcd"].map(str::to_owned).into();
    }

    let mut first = None;
    for name in names.iter().map(String::as_str) {
        let figures = match name {
            "etcd" => measure(&etcd::Cluster::new(), entries),
            _ => measure(&hosts::Cluster::new(name, profile), entries),
        };
        let (baseline, bases) = first.get_or_insert((name, figures.clone()));

        println!("{name}, {entries} entries");
        for ((what, value), (_, base)) in figures.iter().zip(bases) {
            let ratio = (*base > 0.0).then(|| format!(", {:.2} times {baseline}", value / *base));
            println!("  {what:45} {value:8.2}{}", ratio.unwrap_or_default());
        }
    }
}

fn measure(system: &impl System, entries: usize) -> Figures {
    let mut members = MEMBERS.map(|member| Some(system.start(member)));
    system.init();

    let (leader, _) = until(|| system.leader());
    for first in (0..entries).step_by(ENTRIES_PER_WRITE) {
        let entry = |number| (format!("key-{number:010}"), format!("{number:>VALUE_BYTES$}"));
        let batch: Vec<Entry> = (first..first + ENTRIES_PER_WRITE).map(entry).collect();

        until(|| system.put(leader, &batch));
    }

    [restart(system, &mut members), upkeep(system, &mut members), failover(system, &mut members)].concat()
}

fn restart(system: &impl System, members: &mut [Option<Program>; 3]) -> Figures {
    until_idle(&processes(system, members));
    for member in &mut *members {
        kill(system, member);
    }

    *members = MEMBERS.map(|member| Some(system.start(member)));
    let outage = time_write(system, 0);

    let processes = processes(system, members);
    until_idle(&processes);
    let cpu = processes.iter().map(|process| cpu_seconds(process)).sum();
    let memory = processes.each_ref().map(|process| megabytes(process));
    let (leader, _) = until(|| system.leader());

    vec![
        ("restart of all: seconds until a write", outage),
        ("restart of all: CPU seconds", cpu),
        ("restart of all: MB of the leader", memory[leader]),
        ("restart of all: MB of a follower", memory[(leader + 1) % 3]),
    ]
}

fn upkeep(system: &impl System, members: &mut [Option<Program>; 3]) -> Figures {
    let (leader, first_term) = until(|| system.leader());
    until_idle(&processes(system, members));

    let compaction = longest_write_during(system, leader, || system.compact(leader));
    let backup = longest_write_during(system, leader, || system.back_up(leader));

    let (leader, _) = until(|| system.leader());
    let follower = (leader + 1) % 3;
    kill(system, &mut members[follower]);
    let rejoin = longest_write_during(system, leader, || members[follower] = Some(system.rejoin(follower)));

    let (_, last_term) = until(|| system.leader());
    vec![
        ("compaction: seconds of the longest write", compaction),
        ("backup: seconds of the longest write", backup),
        ("rejoin: seconds of the longest write", rejoin),
        ("all three: seconds of the longest write", compaction.max(backup).max(rejoin)),
        ("all three: elections", u32::try_from(last_term - first_term).unwrap().into()),
    ]
}

fn failover(system: &impl System, members: &mut [Option<Program>; 3]) -> Figures {
    let (old, _) = until(|| system.leader());
    let processes = processes(system, members);
    until_idle(&processes);

    let others = [(old + 1) % 3, (old + 2) % 3];
    let cpu = || others.iter().map(|member| cpu_seconds(&processes[*member])).sum::<f64>();
    let before = cpu();

    kill(system, &mut members[old]);
    let outage = time_write(system, others[0]);
    let figures =
        vec![("failover: seconds until a write", outage), ("failover: CPU seconds", cpu() - before)];

    for member in others {
        kill(system, &mut members[member]);
    }
    figures
}

fn longest_write_during(system: &impl System, member: usize, work: impl FnOnce() + Send) -> f64 {
    thread::scope(|scope| {
        let work = scope.spawn(work);
        let mut longest = time_write(system, member);

        while !work.is_finished() {
            thread::sleep(Duration::from_millis(10));
            longest = longest.max(time_write(system, member));
        }
        longest
    })
}

/// Returns the seconds until a small write has succeeded, with all its attempts.
fn time_write(system: &impl System, member: usize) -> f64 {
    let began = Instant::now();

    until(|| system.put(member, &[("time".to_owned(), format!("{began:?}"))]));
    began.elapsed().as_secs_f64()
}

/// Replaces a large value, which adds outdated data.
fn write_padding(system: &impl System, member: usize) {
    let value = format!("{:?}{}", Instant::now(), " ".repeat(200_000));
    let entries = [("padding".to_owned(), value)];

    until(|| system.put(member, &entries));
}

fn processes(system: &impl System, members: &[Option<Program>; 3]) -> [String; 3] {
    members.each_ref().map(|member| system.process(member.as_ref().unwrap()))
}

fn kill(system: &impl System, member: &mut Option<Program>) {
    let program = member.take().unwrap();
    support::signal_process(&system.process(&program), "KILL");
}
