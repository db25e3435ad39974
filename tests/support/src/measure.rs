//! Shared code of the benchmarks: command line, CPU time, and medians.

use std::{env, io, time::Duration};

use nix::sys::{
    resource::{UsageWho, getrusage},
    time::TimeVal,
};

/// Returns whether this is a test run, which only checks that the benchmark works. `cargo bench` passes `--bench`.
pub fn is_smoke_run() -> bool {
    let has = |flag| env::args().any(|argument| argument == flag);

    has("--test") || !has("--bench")
}

/// Returns the first value for a measurement, and the second for a test run.
pub fn full_or_tiny<T>(full: T, tiny: T) -> T {
    if is_smoke_run() { tiny } else { full }
}

/// Returns the text that follows `name` on the command line. Other arguments are cargo's, and ignored.
pub fn text_option(name: &str) -> Option<String> {
    env::args().skip_while(|arg| arg != name).nth(1)
}

/// Returns the number that follows `name` on the command line.
pub fn option(name: &str, default: usize) -> usize {
    text_option(name).map_or(default, |value| {
        value.parse().unwrap_or_else(|_| panic!("`{name}` takes a number, not `{value}`"))
    })
}

/// Returns the user and system time of the child processes that `run` waits for, and the result of `run`.
pub fn children_cpu<T>(run: impl FnOnce() -> io::Result<T>) -> io::Result<(Duration, T)> {
    let before = cpu_so_far(UsageWho::RUSAGE_CHILDREN)?;
    let value = run()?;
    Ok((cpu_so_far(UsageWho::RUSAGE_CHILDREN)?.saturating_sub(before), value))
}

/// Returns the user and system time of this process during `run`, and the result of `run`.
pub fn own_cpu<T>(run: impl FnOnce() -> T) -> (Duration, T) {
    let before = cpu_time();
    let value = run();
    (cpu_time().saturating_sub(before), value)
}

/// Returns the user and system time of this process so far.
pub fn cpu_time() -> Duration {
    cpu_so_far(UsageWho::RUSAGE_SELF).expect("a process knows its own usage")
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

pub fn median(values: impl IntoIterator<Item = f64>) -> f64 {
    let mut values = Vec::from_iter(values);
    values.sort_by(f64::total_cmp);
    let middle = values.len() / 2;
    if values.len() % 2 == 1 { values[middle] } else { f64::midpoint(values[middle - 1], values[middle]) }
}
