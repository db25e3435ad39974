//! Simulates the same protocols with `Simulation`, turmoil and madsim, and prints the CPU time per message. It fails if the number
//! of messages differs, or the latency of calls.
//!
//! For a profiler, `gossip workbench` as arguments makes one run of the rows whose names begin so. The argument `--tiny`
//! shortens the runs, to check that they work.

#[cfg(not(madsim))]
compile_error!("madsim only simulates with RUSTFLAGS=\"--cfg madsim\"");

mod in_madsim;
mod in_turmoil;
mod in_workbench;
mod protocols;
mod sockets;

use std::{env, time::Duration};

use test_support::measure::own_cpu;

use crate::{
    in_madsim::Payload,
    protocols::{HANDLED, LATENCY, Protocol},
};

/// How often each run is repeated. The fastest counts.
const REPETITIONS: usize = 5;

struct Simulator {
    name: &'static str,
    run: fn(Protocol),
}

/// The others are compared with the first.
const SIMULATORS: [Simulator; 5] = [
    Simulator { name: "workbench, JSON", run: in_workbench::run },
    Simulator { name: "madsim, JSON", run: |protocol| in_madsim::run(protocol, Payload::Json) },
    Simulator { name: "madsim, values", run: |protocol| in_madsim::run(protocol, Payload::Value) },
    Simulator {
        name: "turmoil, JSON, default tick of 1 ms",
        run: |protocol| in_turmoil::run(protocol, in_turmoil::DEFAULT_TICK),
    },
    Simulator { name: "turmoil, JSON, tick of 10 ms", run: |protocol| in_turmoil::run(protocol, LATENCY) },
];

fn main() {
    let arguments: Vec<String> = env::args().skip(1).collect();
    if let [protocol, simulator] = &arguments[..] {
        return run_once(protocol, simulator);
    }

    println!("| protocol | messages | simulator | CPU time per message | ours / theirs |");
    println!("| --- | ---: | --- | ---: | ---: |");
    for protocol in Protocol::ALL {
        let (name, messages) = (protocol.name(), protocol.messages());
        let times = fastest_times(protocol);

        for (simulator, time) in SIMULATORS.iter().zip(times) {
            let (nanos, ratio) = (time.as_nanos() / messages as u128, times[0].div_duration_f64(time));
            println!("| {name} | {messages} | {} | {nanos} ns | {ratio:.2} |", simulator.name);
        }
    }
}

fn run_once(protocol: &str, simulator: &str) {
    for protocol in Protocol::ALL.into_iter().filter(|it| it.name().starts_with(protocol)) {
        for simulator in SIMULATORS.iter().filter(|it| it.name.starts_with(simulator)) {
            println!("{}, {}: {:?}", protocol.name(), simulator.name, measure(protocol, simulator));
        }
    }
}

/// The simulators take turns, so that a busy moment of the machine does not hit only one.
fn fastest_times(protocol: Protocol) -> [Duration; SIMULATORS.len()] {
    let mut fastest = [Duration::MAX; SIMULATORS.len()];

    for _ in 0..REPETITIONS {
        for (simulator, time) in SIMULATORS.iter().zip(&mut fastest) {
            *time = measure(protocol, simulator).min(*time);
        }
    }
    fastest
}

/// Returns the CPU time of a run, with its set-up and its end.
fn measure(protocol: Protocol, simulator: &Simulator) -> Duration {
    let (time, ()) = own_cpu(|| (simulator.run)(protocol));

    assert_eq!(HANDLED.take(), protocol.messages(), "the messages of {protocol:?} in {}", simulator.name);
    time
}
