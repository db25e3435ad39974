//! Output of the results as a table, one row after each measurement.

use std::time::Duration;

use test_support::measure::median;

/// The unit of a cost per request. Times are in microseconds.
#[derive(Clone, Copy)]
pub(crate) enum Unit {
    Instructions,
    Cpu,
    Wall,
}

/// The costs per request of a node and of its reference.
pub(crate) type Costs = [f64; 2];

/// Divides totals among `count` requests.
pub(crate) fn each(totals: [f64; 2], count: usize) -> Costs {
    let count = f64::from(u32::try_from(count).expect("so many messages take too long"));
    totals.map(|total| total / count)
}

/// Divides times among `count` requests.
pub(crate) fn micros_each(times: [Duration; 2], count: usize) -> Costs {
    each(times.map(|time| time.as_secs_f64() * 1e6), count)
}

pub(crate) fn print_header() {
    println!();
    print_line("workload", ["node", "reference"], ["cost", "cost"], "ratio", ("target", "met"));
    print_line("---", ["---"; 2], ["---:"; 2], "---:", ("---:", "---"));
}

/// Prints the medians of all rounds, and whether the ratio is at most `target`.
pub(crate) fn print(workload: &str, names: [&str; 2], unit: Unit, rounds: &[Costs], target: Option<f64>) {
    let [node, reference] = [0, 1].map(|side| {
        let cost = median(rounds.iter().map(|costs| costs[side]));
        match unit {
            Unit::Instructions => format!("{cost:.0} instr."),
            Unit::Cpu => format!("{cost:.3} µs CPU"),
            Unit::Wall => format!("{cost:.2} µs wall"),
        }
    });

    let mut ratios: Vec<f64> = rounds.iter().map(|[node, reference]| node / reference).collect();
    ratios.sort_by(f64::total_cmp);
    let ratio = median(ratios.iter().copied());
    let shown = match ratios[..] {
        [least, .., most] => format!("{ratio:.2} ({least:.2}–{most:.2})"),
        _ => format!("{ratio:.3}"),
    };

    let (target, met) =
        target.map_or_default(|target| (format!("≤ {target:.2}"), yes_or_no(ratio <= target)));
    print_line(workload, names, [&node, &reference], &shown, (&target, met));
}

/// Prints the memory of the node, and that of its reference, which shows the minimum of any process.
pub(crate) fn print_memory(workload: &str, names: [&str; 2], bytes: [u64; 2], target_mb: f64) {
    let sizes = bytes.map(|bytes| f64::from(u32::try_from(bytes / 1000).expect("below 4 TB")) / 1000.0);
    let [node, reference] = sizes.map(|size| format!("{size:.2} MB"));

    let target = format!("< {target_mb:.0} MB");
    print_line(workload, names, [&node, &reference], "", (&target, yes_or_no(sizes[0] < target_mb)));
}

fn yes_or_no(is_met: bool) -> &'static str {
    if is_met { "yes" } else { "no" }
}

fn print_line(workload: &str, names: [&str; 2], costs: [&str; 2], ratio: &str, (target, met): (&str, &str)) {
    let [node, reference] = [0, 1].map(|side| format!("{:15} | {:>14}", names[side], costs[side]));
    println!("| {workload:25} | {node} | {reference} | {ratio:>16} | {target:>7} | {met:3} |");
}
