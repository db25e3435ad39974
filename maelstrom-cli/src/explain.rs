//! `explain`: the verdict of a stored run or of a history, with its reasons and key figures, or one of its operations.

mod history;
mod operation;
mod propagation;
mod run;

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use clap::Args;

use super::{
    Failure, Status,
    check::{HistoryOptions, OpenHistory, Source},
    stored::Stored,
};

#[derive(Debug, Args)]
#[command(allow_negative_numbers = true)]
pub(super) struct Explain {
    /// A stored run, or a history file.
    ///
    /// Give a name in the store, such as `broadcast/latest`, or anything else that `check` takes.
    #[arg(value_name = "RUN", default_value = "latest")]
    pub(super) run: PathBuf,

    /// Directory of stored runs
    #[arg(long, value_name = "DIR", default_value = "store")]
    pub(super) store: PathBuf,

    /// An operation, by its index or a time: 17, 2.31s or 410ms.
    ///
    /// A time selects the last operation that had begun by then. In a history file, give the number of its line. Without
    /// RUN, the latest run is used.
    #[arg(value_name = "OP")]
    pub(super) op: Option<String>,

    #[command(flatten)]
    pub(super) options: HistoryOptions,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Target {
    Index(usize),
    /// The last operation that had begun by this time, in ns.
    Time(u64),
}

pub(super) fn run(explain: &Explain) -> Result<Status, Failure> {
    let Explain { run, store, op, options } = explain;
    let find = |name| Source::find(name, store, options);

    // `explain 17` means an operation of the latest run, unless there is a run with that name.
    let only = run.to_str().filter(|_| op.is_none()).and_then(target);
    let (run, target) = match op {
        None if only.is_some() && find(run).is_err() => (Path::new("latest"), only),
        None => (&**run, None),
        Some(op) => {
            let wrong = || format!("`{op}` is neither an index, such as 17, nor a time, such as 2.31s");
            (&**run, Some(target(op).ok_or_else(wrong)?))
        }
    };

    let stored = match find(run)? {
        Source::History(path) => return history::explain(OpenHistory::read(&path, options)?, target),
        Source::Stored(folder) => Stored::read(&folder)?,
    };
    let text = match target {
        Some(target) => operation::describe(&stored, target)?,
        None => run::describe(&stored)?,
    };
    print!("{text}");
    Ok(Status::Judged(stored.verdict()))
}

fn target(text: &str) -> Option<Target> {
    if let Ok(index) = text.parse() {
        return Some(Target::Index(index));
    }
    let (number, unit) = match text.strip_suffix("ms") {
        Some(number) => (number, 1e-3),
        None => (text.strip_suffix('s')?, 1.0),
    };
    let time = Duration::try_from_secs_f64(number.parse::<f64>().ok()? * unit).ok()?;
    time.as_nanos().try_into().ok().map(Target::Time)
}

/// Formats ns as `12.3 ms`.
#[expect(clippy::cast_precision_loss, reason = "runs are far shorter than 2^52 ns")]
fn ms(ns: u64) -> String {
    format!("{:.1} ms", ns as f64 / 1e6)
}

/// Formats µs as `12.3 ms`.
fn ms_of_us(us: i64) -> String {
    ms(u64::try_from(us).unwrap_or_default().saturating_mul(1_000))
}

#[cfg(test)]
mod tests {
    use super::{Target, target};

    #[test]
    fn operations_are_given_by_index_or_time() {
        assert_eq!(target("17"), Some(Target::Index(17)));
        assert_eq!(target("2.5s"), Some(Target::Time(2_500_000_000)));
        assert_eq!(target("410ms"), Some(Target::Time(410_000_000)));
        for text in ["latest", "-1", "-1s", "1e999s", "s", "broadcast/17"] {
            assert_eq!(target(text), None, "{text}");
        }
    }
}
