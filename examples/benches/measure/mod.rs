//! Shared code of the benchmarks: command line, CPU time, and medians.

use std::{io, time::Duration};

use nix::sys::{
    resource::{UsageWho, getrusage},
    time::TimeVal,
};

/// Returns whether this is a test run, which only checks that the benchmark works. `cargo bench` passes `--bench`.
pub(crate) fn is_smoke_run() -> bool {
    let mut args = std::env::args();
    args.any(|arg| arg == "--test") || !std::env::args().any(|arg| arg == "--bench")
}

/// Returns the text that follows `name` on the command line. Other arguments are cargo's, and ignored.
pub(crate) fn text_option(name: &str) -> Option<String> {
    std::env::args().skip_while(|arg| arg != name).nth(1)
}

/// Returns the number that follows `name` on the command line.
pub(crate) fn option(name: &str, default: usize) -> usize {
    text_option(name).map_or(default, |value| {
        value.parse().unwrap_or_else(|_| panic!("`{name}` takes a number, not `{value}`"))
    })
}

/// Returns the user and system time of the child processes that `run` waits for, and the result of `run`.
pub(crate) fn children_cpu<T>(run: impl FnOnce() -> io::Result<T>) -> io::Result<(Duration, T)> {
    let before = cpu_so_far(UsageWho::RUSAGE_CHILDREN)?;
    let value = run()?;
    Ok((cpu_so_far(UsageWho::RUSAGE_CHILDREN)?.saturating_sub(before), value))
}

/// Returns the user and system time of this process during `run`, and the result of `run`.
#[allow(dead_code, reason = "some benchmarks measure only child processes")]
pub(crate) fn own_cpu<T>(run: impl FnOnce() -> T) -> (Duration, T) {
    let used = || cpu_so_far(UsageWho::RUSAGE_SELF).expect("a process knows its own usage");

    let before = used();
    let value = run();
    (used().saturating_sub(before), value)
}

fn cpu_so_far(who: UsageWho) -> io::Result<Duration> {
    let usage = getrusage(who)?;
    Ok(duration(usage.user_time()) + duration(usage.system_time()))
}

fn duration(time: TimeVal) -> Duration {
    let micros = u64::try_from(time.tv_usec()).expect("no time is negative");
    Duration::from_secs(u64::try_from(time.tv_sec()).expect("no time is negative"))
        + Duration::from_micros(micros)
}

pub(crate) fn median(values: impl IntoIterator<Item = f64>) -> f64 {
    let mut values = Vec::from_iter(values);
    values.sort_by(f64::total_cmp);
    let middle = values.len() / 2;
    if values.len() % 2 == 1 { values[middle] } else { f64::midpoint(values[middle - 1], values[middle]) }
}
