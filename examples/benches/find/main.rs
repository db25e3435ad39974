//! Benchmarks how much faster `find` finds planted bugs than plain seeds do, and checks that the same nodes pass without the bugs.
//!
//! `cargo bench --bench find`, with `-- --tries 50` for more exact figures, `-- --only NAME` for some of the bugs,
//! `-- --plain-ms 500` to give up sooner on plain seeds, and `-- --turning-points` to look for those, too.
//! `-- --matrix-ms 500` measures each strategy by itself instead, and `-- --tuning` leaves out the bugs that are held out.

#![allow(clippy::unwrap_used)]

mod bug;
mod gossip;
mod matrix;

mod papers;
mod protocols;
mod reported;
mod small;
mod stores;

use std::time::Duration;

use bug::Bug;
use maelstrom_workbench::{Run, checker::Verdict};
use test_support::measure::{self, own_cpu};

/// How long plain seeds are tried each time, or `MAX_GAIN` times as long as the search took, up to `MAX_PLAIN`. If they find
/// nothing, the search is even better than the ratio says.
const MIN_PLAIN: Duration = Duration::from_secs(3);
const MAX_PLAIN: Duration = Duration::from_secs(30);
const MAX_GAIN: u32 = 10;
/// The time after which a search gives up.
const MAX_SEARCH: Duration = Duration::from_secs(20);
/// The CPU time within which a search should find each bug.
const GOAL: Duration = Duration::from_secs(10);
/// Bugs that cost plain seeds more than this are hard. For the others it matters little how long a search takes.
const HARD: Duration = Duration::from_millis(500);

/// The cost of finding a bug in one way, in all tries together.
#[derive(Default)]
struct Cost {
    time: Duration,
    slowest: Duration,
    finds: u32,
    finds_within_goal: u32,
}

impl Cost {
    fn add(&mut self, time: Duration, is_found: bool) {
        self.time += time;
        self.slowest = self.slowest.max(time);
        self.finds += u32::from(is_found);
        self.finds_within_goal += u32::from(is_found && time <= GOAL);
    }

    /// The time per find, which includes the tries that gave up. Without a find it is a lower bound.
    fn mean(&self) -> Duration {
        self.time / self.finds.max(1)
    }

    fn describe(&self) -> String {
        format!("{}{:.1?}", if self.finds == 0 { "> " } else { "" }, self.mean())
    }
}

#[derive(Default)]
struct Measurement {
    plain: Cost,
    search: Cost,
    failing_seeds: Vec<u64>,
}

impl Measurement {
    /// Searches from a seed on, with `find` and with plain seeds.
    fn add_try(&mut self, bug: &Bug, start: u64) {
        let (search_time, report) = own_cpu(|| (bug.find)(start, u64::MAX, MAX_SEARCH));
        self.search.add(search_time, shows_bug(&report.runs()[0]));

        let limit = (MAX_GAIN * search_time).clamp(MIN_PLAIN, MAX_PLAIN);
        let limit = limit.min(Duration::from_millis(measure::option("--plain-ms", usize::MAX) as u64));
        let mut time = Duration::ZERO;
        for seed in start.. {
            let (run_time, run) = own_cpu(|| (bug.run_seed)(seed));
            time += run_time;

            if shows_bug(&run) || time > limit {
                self.failing_seeds.extend(shows_bug(&run).then_some(seed));
                return self.plain.add(time, shows_bug(&run));
            }
        }
    }

    fn ratio(&self) -> f64 {
        self.search.mean().div_duration_f64(self.plain.mean())
    }
}

/// Whether a run fails its test: by an anomaly, or because the cluster does not serve again after the faults.
fn shows_bug(run: &Run) -> bool {
    let has_stopped = run
        .check_results
        .iter()
        .any(|(name, result)| name == "replies" && result.verdict() != Verdict::Valid);
    run.verdict() == Verdict::Invalid || has_stopped
}

/// Prints a row for each bug, and the figures of all.
fn compare(title: &str, bugs: &[Bug], tries: u64) -> Vec<Measurement> {
    println!("\n{title}\n");
    println!(
        "| bug | CPU time of plain seeds | their finds | CPU time of `find` | its finds | within {GOAL:?} | its slowest | ratio |"
    );
    println!("| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |");

    let mut all = Vec::new();
    for bug in bugs {
        let mut measurement = Measurement::default();
        (0..tries).for_each(|number| measurement.add_try(bug, number * 1_000_000));

        let Measurement { plain, search, .. } = &measurement;
        println!(
            "| {} | {} | {} | {} | {} | {} | {:.1?} | {:.3} |",
            bug.name,
            plain.describe(),
            plain.finds,
            search.describe(),
            search.finds,
            search.finds_within_goal,
            search.slowest,
            measurement.ratio(),
        );
        all.push(measurement);
    }

    // If neither has found a bug, there is no ratio.
    let found = || all.iter().filter(|it| it.plain.finds + it.search.finds > 0);
    let ratios: Vec<f64> = found().map(Measurement::ratio).collect();
    let hard: Vec<f64> = found().filter(|it| it.plain.mean() > HARD).map(Measurement::ratio).collect();

    println!("\ngeometric mean of the ratios: {:.3} for {} bugs", geometric_mean(&ratios), ratios.len());
    println!("for the {} that cost plain seeds over {HARD:?}: {:.3}", hard.len(), geometric_mean(&hard));
    println!("the greatest: {:.2}", ratios.iter().copied().fold(0.0, f64::max));
    all
}

fn geometric_mean(ratios: &[f64]) -> f64 {
    let count = f64::from(u32::try_from(ratios.len()).unwrap());
    (ratios.iter().map(|ratio| ratio.ln()).sum::<f64>() / count).exp()
}

/// Prints how often the turning point of a failing seed is a cause that is listed with the bug.
fn find_turning_points(bugs: &[Bug], measurements: &[Measurement]) {
    let (mut sudden, mut at_cause) = (0, 0);

    for (bug, measurement) in bugs.iter().zip(measurements).filter(|(bug, _)| !bug.causes.is_empty()) {
        for event in measurement.failing_seeds.iter().filter_map(|seed| (bug.turning_point)(*seed)?.event) {
            // Only the event counts, and not a message that was in flight then.
            let named = event.text.split(", while ").next().unwrap_or_default();
            sudden += 1;
            at_cause += usize::from(bug.causes.iter().any(|cause| named.contains(cause)));
        }
    }
    println!("{sudden} runs were lost suddenly, {at_cause} of them at the bug's cause");
}

/// Returns whether the search finds nothing in the node without the bug.
fn right_node_passes(bug: &Bug, runs: u64) -> bool {
    let report = (bug.find_in_right_node)(0, runs);
    if let Some(run) = report.first_failure() {
        println!("{}: the right node fails with seed {}: {:#?}", bug.name, run.seed, run.explanations());
    }
    report.first_failure().is_none()
}

/// Returns the bugs for tuning, and those that are held out: every second one of each list. So new bugs belong at its end.
fn halves() -> [Vec<Bug>; 2] {
    let mut halves = [Vec::new(), Vec::new()];

    for list in [small::bugs(), reported::bugs(), papers::bugs()] {
        for (position, bug) in list.into_iter().enumerate() {
            halves[position % 2].push(bug);
        }
    }
    halves
}

fn main() {
    // A test only checks that the benchmark works.
    let (tries, right_runs) = if measure::is_smoke_run() {
        (0, 6)
    } else {
        (measure::option("--tries", 10), measure::option("--right-runs", 2_000))
    };
    let only = measure::text_option("--only").unwrap_or_default();
    let mut false_alarms = 0;

    let matrix_time = Duration::from_millis(measure::option("--matrix-ms", 0) as u64);

    let [tuning, mut held_out] = halves();
    if std::env::args().any(|arg| arg == "--tuning") {
        held_out.clear();
    }

    for (title, mut bugs) in [("Bugs for tuning", tuning), ("Held-out bugs", held_out)] {
        bugs.retain(|bug| bug.name.contains(&only));
        if bugs.is_empty() {
            continue;
        }

        if !matrix_time.is_zero() {
            matrix::print(title, &bugs, matrix_time);
        } else if tries > 0 {
            let measurements = compare(title, &bugs, tries as u64);
            if std::env::args().any(|arg| arg == "--turning-points") {
                find_turning_points(&bugs, &measurements);
            }
        }
        if right_runs > 0 {
            false_alarms += bugs.iter().filter(|bug| !right_node_passes(bug, right_runs as u64)).count();
        }
    }

    println!("\n{false_alarms} right nodes failed in {right_runs} runs each");
    assert_eq!(false_alarms, 0);
}
