//! The cost of gossip by annotation: the example `gossip-broadcast`, beside two handwritten nodes.
//!
//! `cargo bench -p examples --bench gossip`; with `-- faults`, only the cost of faults

use std::{collections::BTreeMap, env, ops::Range, process::Command, time::Duration};

use maelstrom::{
    Node, NodeId,
    gossip::{AwMap, Edit, Register, Replica},
};
use maelstrom_workbench::{
    Report, Run, ScenarioError, Simulation, TestCluster,
    journal::{Event, EventKind},
    workload,
};
use nix::sys::resource::{UsageWho, getrusage};
use test_support::{measure, time::secs};

#[allow(dead_code, unused_imports, reason = "its `main` and its tests are not called")]
#[path = "../../src/workloads/gossip-broadcast.rs"]
mod annotated;
#[allow(dead_code, unused_imports, reason = "its `main` and its tests are not called")]
#[path = "../../src/bin/3e-batched-broadcast.rs"]
mod batched;
#[allow(dead_code, unused_imports, reason = "its `main` and its tests are not called")]
#[path = "../../src/hardened/broadcast-fast.rs"]
mod fast;
mod faults;

type Annotated = annotated::Broadcast;

const LATENCY: Duration = Duration::from_millis(100);
/// Values per second. The challenges 3d and 3e have as many reads beside them.
const RATE: u32 = 50;
/// The argument with which this program measures one run, since a process has only one peak of memory.
const ONE_RUN: &str = "--values";

fn main() {
    let values = measure::option(ONE_RUN, 0);
    if values > 0 {
        return print_resources(values as u64);
    }

    // `cargo test` only checks that it runs.
    let scale = if measure::is_smoke_run() { 10 } else { 1 };

    if env::args().any(|argument| argument == "faults") {
        return faults::print(1);
    }

    // First, since a child inherits this process's peak of memory.
    resources(scale);
    memory_of_a_key(100_000 / scale);

    bytes_per_value(scale);
    silence();
    after_a_partition(scale);
    large_cluster(scale);
    faults::print(usize::try_from(scale).expect("it is small"));
}

/// Measures how far this process's peak of memory rises, so nothing large may run before it.
fn memory_of_a_key(keys: u64) {
    let peak = || getrusage(UsageWho::RUSAGE_SELF).expect("the system counts").max_rss().unsigned_abs();
    let bytes_per_unit = if cfg!(target_os = "macos") { 1 } else { 1_024 };
    let before = peak();

    let mut map = AwMap::<u64, Register<u64>>::default();
    for key in 0..keys {
        Edit::recording(&mut map, Replica::new("n1", 0), Duration::ZERO, &mut Vec::new()).entry(key).set(key);
    }

    println!("a key of an AwMap of registers takes {} bytes", (peak() - before) * bytes_per_unit / keys);
}

fn bytes_per_value(scale: u64) {
    let lengths = [20 / scale, 200 / scale];
    let of_annotated =
        lengths.map(|length| bytes_in_3e(Simulation::<Annotated>::new(workload::Broadcast), length));
    let of_batched =
        lengths.map(|length| bytes_in_3e(Simulation::<batched::Broadcast>::new(workload::Broadcast), length));
    let of_fast = lengths.map(|length| {
        let collect = Duration::from_millis(280);
        bytes_in_3e(Simulation::<fast::Broadcast>::new(workload::Broadcast).config(move |_| collect), length)
    });

    println!("bytes per value with 25 nodes, rate 100 and latency 100 ms, in runs of {lengths:?} s");
    for (name, bytes) in [("gossip-broadcast", of_annotated), ("3e", of_batched), ("broadcast-fast", of_fast)]
    {
        let ratios = [0, 1].map(|index| bytes[index] / of_fast[index]);
        println!("  {name}: {bytes:.0?}, which is {ratios:.1?} times broadcast-fast");
    }
}

fn bytes_in_3e<N: Node>(simulation: Simulation<N>, length: u64) -> f64 {
    let report = valid(simulation.nodes(25).rate(2.0 * f64::from(RATE)).time_limit(secs(length)));
    bytes_per_broadcast(&report)
}

fn silence() {
    let report = valid(only_broadcasts(25, 1_000).journal());
    let last = |is_wanted: fn(&Event) -> bool| {
        sent(&report.runs()[0]).filter(|it| is_wanted(it)).last().map(|it| it.time)
    };

    let last_change = last(|event| event.line.contains(r#""type":"broadcast""#)).expect("there are values");
    let last_message = last(is_gossip).expect("there is gossip");
    println!("the last message comes {:.1?} after the last change", last_message.saturating_sub(last_change));
}

/// Cuts the nodes in two halves for ten seconds, in which they get 500 values.
fn after_a_partition(scale: u64) {
    let bytes = [1_000 / scale, 10_000 / scale].map(|state| {
        let report = valid(cluster(25).journal().scenario(async move |cluster| {
            let nodes: Vec<&str> = cluster.nodes().iter().map(NodeId::as_str).collect();
            let (first, second) = nodes.split_at(12);

            broadcast(&cluster, 0..state).await?;
            cluster.partition([first, second]).await;
            broadcast(&cluster, state..state + 500).await?;
            cluster.heal().await;
            Ok(())
        }));

        let first_request = format!(r#""message":{state},"#);
        let since_cut = sent(&report.runs()[0]).skip_while(|event| !event.line.contains(&first_request));
        since_cut.filter(|event| is_gossip(event)).map(|event| event.line.len()).sum::<usize>()
    });

    let ratio = float(bytes[1]) / float(bytes[0]);
    println!(
        "bytes during and after a partition: {bytes:?}, or {ratio:.2} times as many for ten times the state"
    );
}

fn large_cluster(scale: u64) {
    let sizes = [25, usize::try_from(1_000 / scale).expect("it is small")];
    let costs = sizes.map(|nodes| {
        let report = valid(only_broadcasts(nodes, 1_000 / scale));
        bytes_per_broadcast(&report) / float(nodes)
    });
    println!(
        "bytes per node and value with {sizes:?} nodes: {costs:.1?}, or {:.2} times as many",
        costs[1] / costs[0]
    );

    for nodes in sizes {
        let mut delays = delays(nodes);
        delays.sort_unstable();

        let (median, maximum) = (delays[delays.len() / 2], delays[delays.len() - 1]);
        println!(
            "  until all of {nodes} nodes have a value: {median:.0?} in the median, {maximum:.0?} at most"
        );
    }
}

/// Returns the time from the request of each value until its last delivery.
fn delays(nodes: usize) -> Vec<Duration> {
    let report = valid(only_broadcasts(nodes, 200).journal());
    let mut times = BTreeMap::<u64, [Duration; 2]>::new();

    for event in &report.runs()[0].journal {
        let message: serde_json::Value = serde_json::from_str(&event.line).expect("the journal has messages");
        let deltas = message["body"]["batch"][1].as_array().into_iter().flatten();

        for value in deltas.chain([&message["body"]["message"]]).filter_map(serde_json::Value::as_u64) {
            times.entry(value).or_insert([event.time; 2])[1] = event.time;
        }
    }
    times.values().map(|[first, last]| last.saturating_sub(*first)).collect()
}

fn resources(scale: u64) {
    let counts = [1, 10_000 / scale, 100_000 / scale];
    let [empty, small, large] = counts.map(|values| {
        let runs = [(); 3].map(|()| resources_of(values));
        [0, 1].map(|index| runs.iter().map(|run| run[index]).fold(f64::INFINITY, f64::min))
    });

    let [cpu, memory] = [0, 1].map(|index| (large[index] - empty[index]) / (small[index] - empty[index]));
    println!(
        "{} values take {cpu:.1} times the CPU time and {memory:.1} times the memory of {}",
        counts[2], counts[1]
    );
}

fn resources_of(values: u64) -> [f64; 2] {
    let mut command = Command::new(env::current_exe().expect("this program has a path"));
    let output = command.args([ONE_RUN, &values.to_string()]).output().expect("it starts");

    let text = String::from_utf8_lossy(&output.stdout);
    let numbers = text.split_whitespace().map(|number| number.parse().expect("it prints numbers"));
    numbers.collect::<Vec<_>>().try_into().expect("the run is valid")
}

/// Prints the CPU time and the peak memory of a run.
fn print_resources(values: u64) {
    let (cpu, _) = measure::own_cpu(|| valid(only_broadcasts(25, values)));
    let usage = getrusage(UsageWho::RUSAGE_SELF).expect("the system counts");

    println!("{} {}", cpu.as_secs_f64(), usage.max_rss());
}

/// Returns a test without reads, whose replies would grow with the state.
fn only_broadcasts(nodes: usize, values: u64) -> Simulation<Annotated> {
    cluster(nodes).scenario(async move |cluster| broadcast(&cluster, 0..values).await)
}

fn cluster(nodes: usize) -> Simulation<Annotated> {
    Simulation::<Annotated>::without_model().nodes(nodes).time_limit(secs(10_000)).falls_silent(secs(5))
}

/// Gives these values to the nodes in turn.
async fn broadcast(cluster: &TestCluster<Annotated>, values: Range<u64>) -> Result<(), ScenarioError> {
    for (value, node) in values.zip(cluster.nodes().iter().cycle()) {
        cluster.client(node).broadcast(value).await?;
        cluster.sleep(secs(1) / RATE).await;
    }
    Ok(())
}

fn valid<N: Node>(simulation: Simulation<N>) -> Report {
    let report = simulation.latency(LATENCY).seeds(0..1).run();
    report.assert_valid();
    report
}

fn bytes_per_broadcast(report: &Report) -> f64 {
    let history = &report.runs()[0].history;
    let values =
        history.outline().invocations().filter(|(invocation, _)| invocation.f == "broadcast").count();

    float(usize::try_from(report.bytes().total()).expect("it is small")) / float(values)
}

fn sent(run: &Run) -> impl Iterator<Item = &Event> {
    run.journal.iter().filter(|event| event.kind == EventKind::Send)
}

fn is_gossip(event: &Event) -> bool {
    event.line.contains(r#""type":"seen.gossip""#)
}

#[expect(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
fn float(count: usize) -> f64 {
    count as f64
}
