//! Searches all states of the same protocols with `every_order` and with Stateright, and prints how they compare. Each search
//! runs in a process of its own, on one thread. The argument `--tiny` leaves out the largest.

mod actors;

use std::{env, process::Command, time::Duration};

use maelstrom_workbench::{__private::like_stateright, Exploration};
use nix::sys::resource::{UsageWho, getrusage};
use test_support::{
    measure::cpu_time,
    protocols::{abd::Abd, bounds, paxos::Paxos, put_then_get},
};

/// How often each search is repeated. The fastest counts.
const REPETITIONS: usize = 3;

/// Protocol, servers, clients, and the number of states.
const SEARCHES: [(&str, usize, usize, usize); 4] =
    [("Paxos", 3, 2, 16_668), ("Paxos", 3, 3, 1_194_428), ("ABD", 2, 2, 544), ("ABD", 3, 1, 1_449)];

fn main() {
    let arguments: Vec<String> = env::args().skip(1).collect();
    if let [tool, search] = &arguments[..] {
        return search_once(tool, search.parse().expect("the index of a search"));
    }
    println!("| protocol | servers | clients | states | Stateright | ratio | ratio without reductions | memory per state |");
    println!("| --- | --- | --- | --- | --- | --- | --- | --- |");

    for (index, (protocol, servers, clients, states)) in SEARCHES.into_iter().enumerate() {
        if arguments == ["--tiny"] && states > 100_000 {
            continue;
        }

        let (time, _) = measure("every_order", index);
        let (unreduced, memory) = measure("unreduced", index);
        let (stateright, _) = measure("stateright", index);

        println!(
            "| {protocol} | {servers} | {clients} | {states} | {stateright:.3} s | {:.1} | {:.1} | {:.0} bytes |",
            stateright / time,
            stateright / unreduced,
            memory / states as f64
        );
    }
}

/// Runs a search in other processes. Returns the CPU time in seconds, and the peak memory in bytes.
fn measure(tool: &str, search: usize) -> (f64, f64) {
    let run = |_| {
        let program = env::current_exe().expect("this program has a path");
        let output = Command::new(program).args([tool, &search.to_string()]).output().expect("it starts");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let output = String::from_utf8_lossy(&output.stdout);
        let (time, memory) = output.trim().split_once(' ').expect("two numbers");
        (time.parse().expect("seconds"), memory.parse().expect("bytes"))
    };
    let least = |a: (f64, f64), b: (f64, f64)| (a.0.min(b.0), a.1.min(b.1));
    (0..REPETITIONS).map(run).reduce(least).expect("there are repetitions")
}

/// Searches in this process.
fn search_once(tool: &str, search: usize) {
    let (protocol, servers, clients, all_states) = SEARCHES[search];
    // Only CPU time counts, however busy the machine is.
    let bounds = bounds().time(Duration::from_secs(3_600));
    let bounds = if tool == "unreduced" { like_stateright(bounds) } else { bounds };

    let states = match (tool, protocol) {
        ("stateright", "Paxos") => actors::states(servers, clients, actors::Paxos),
        ("stateright", _) => actors::states(servers, clients, actors::Abd),
        (_, "Paxos") => valid_states(&put_then_get::<Paxos>(servers, clients).every_order(bounds)),
        _ => valid_states(&put_then_get::<Abd>(servers, clients).every_order(bounds)),
    };
    assert!(states == all_states || tool == "every_order", "{states} states in {:?}", SEARCHES[search]);
    report();
}

fn valid_states(result: &Exploration) -> usize {
    result.assert_valid();
    result.states
}

/// Prints the CPU time and the peak memory of this process.
fn report() {
    let usage = getrusage(UsageWho::RUSAGE_SELF).expect("the system counts");
    let kib = if cfg!(target_os = "macos") { 1 } else { 1_024 };
    println!("{} {}", cpu_time().as_secs_f64(), usage.max_rss() * kib);
}
