//! Measures the checker of `lin-kv` on one key with many clients and time-outs, in CPU time:
//! `cargo bench -p maelstrom-check --bench linearizability`.

use std::{hint::black_box, time::Duration};

use maelstrom_check::checker::{Options, Verdict, check_lin_kv};
use test_support::{
    histories::contended::{Bug, Shape},
    measure::{cpu_time, full_or_tiny},
};

const CLIENTS: [usize; 3] = [10, 20, 50];
const OPERATIONS: [u64; 2] = [500, 5_000];
const TIMEOUTS: [u64; 4] = [0, 5, 20, 50];
const VALUES: [Option<u64>; 4] = [Some(5), Some(30), Some(200), None];
const BUGS: [Option<Bug>; 6] = [
    None,
    Some(Bug::AncientRead),
    Some(Bug::StaleRead),
    Some(Bug::LostWrites),
    Some(Bug::DoubleCas),
    Some(Bug::LaggingReads),
];

struct Measurement {
    shape: Shape,
    verdict: Verdict,
    took: Duration,
}

impl Measurement {
    fn of(shape: Shape) -> Self {
        let history = shape.history();

        let start = cpu_time();
        let verdict = check_lin_kv(black_box(&history), &Options::default()).verdict();
        let took = cpu_time().saturating_sub(start);

        assert!(shape.bug.is_some() || verdict != Verdict::Invalid, "{shape:?}");
        assert!(shape.bug != Some(Bug::AncientRead) || verdict != Verdict::Valid, "{shape:?}");
        Self { shape, verdict, took }
    }

    fn is_in_time(&self) -> bool {
        self.verdict != Verdict::Unknown && self.took < Duration::from_secs(1)
    }
}

fn main() {
    let bug = Some(Bug::AncientRead);
    let stale =
        Measurement::of(Shape { clients: 20, operations: 500, timeouts: 0, values: None, bug, seed: 0 });
    println!("a stale read among 500 operations of 20 clients: {:?} in {:.1?}\n", stale.verdict, stale.took);

    let all: Vec<Measurement> = shapes().into_iter().map(Measurement::of).collect();
    println!("{:<12} histories invalid unknown within 1 s    median   slowest", "");
    for clients in CLIENTS {
        summarize(
            &format!("{clients} clients"),
            all.iter().filter(|it| it.shape.clients == clients).collect(),
        );
    }
    summarize("all", all.iter().collect());

    for Measurement { shape, verdict, took } in all.iter().filter(|it| !it.is_in_time()) {
        println!("{verdict:?} in {took:.1?}: {shape:?}");
    }
}

/// Returns all combinations of the parameters, each with a seed of its own.
fn shapes() -> Vec<Shape> {
    let mut shapes = Vec::new();

    for clients in CLIENTS {
        for operations in full_or_tiny(OPERATIONS.to_vec(), vec![500]) {
            for timeouts in full_or_tiny(TIMEOUTS.to_vec(), vec![5]) {
                for values in VALUES {
                    for bug in BUGS {
                        let seed = shapes.len() as u64;
                        shapes.push(Shape { clients, operations, timeouts, values, bug, seed });
                    }
                }
            }
        }
    }
    shapes
}

fn summarize(name: &str, mut measurements: Vec<&Measurement>) {
    measurements.sort_by_key(|it| it.took);

    let all = measurements.len();
    let with = |verdict| measurements.iter().filter(|it| it.verdict == verdict).count();
    let (invalid, unknown) = (with(Verdict::Invalid), with(Verdict::Unknown));
    let in_time = measurements.iter().filter(|it| it.is_in_time()).count();
    let (median, slowest) = (measurements[all / 2].took, measurements[all - 1].took);

    println!("{name:<12} {all:>9} {invalid:>7} {unknown:>7} {in_time:>10} {median:>9.1?} {slowest:>9.1?}");
}
