//! The findings that a diagnosis adds to the report and the results of a failing run.

use std::{fmt, time::Duration};

use serde::{Deserialize, Serialize};

use crate::harness::checker::format;

/// The chance at which failure counts as inevitable, if no single event made it so.
const ALMOST_CERTAIN: f64 = 0.9;

/// How the chance of failure rose during a failing run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TurningPoint {
    /// The chance of failure at some times, from 0 to 1. Times are in ns by the history's clock.
    pub curve: Vec<(u64, f64)>,
    /// The event at which the chance rose by more than half of what it could, if there is one.
    pub event: Option<CriticalEvent>,
    /// The number of runs that the search took.
    pub runs: usize,
}

/// An event at which failure became inevitable.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CriticalEvent {
    /// When it happened, in ns by the history's clock.
    pub time: u64,
    /// What happened, such as `n2 was killed`.
    pub text: String,
    /// The chance of failure before and after it.
    pub chances: [f64; 2],
}

impl fmt::Display for TurningPoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let percent = |chance: f64| format!("{:.0} %", 100.0 * chance);
        let seconds = |time| Duration::from_nanos(time).as_secs_f64();
        match (&self.event, &*self.curve) {
            (Some(CriticalEvent { time, text, chances: [before, after] }), _) => write!(
                f,
                "at {:.3} s failure became inevitable: the chance of failure rose from {} to {} when {text}",
                seconds(*time),
                percent(*before),
                percent(*after),
            ),
            (None, curve) => {
                let first = curve.first().map_or(0.0, |(_, chance)| *chance);
                let begin = curve.iter().rposition(|(_, chance)| *chance <= first).unwrap_or_default();
                let end = curve[begin..].iter().find(|(_, chance)| *chance >= ALMOST_CERTAIN);
                let points = curve.get(begin).into_iter().chain(end);
                let points: Vec<_> = points
                    .map(|(time, chance)| (percent(*chance), format!("{:.3} s", seconds(*time))))
                    .collect();

                let rise = match &points[..] {
                    [(low, start), (high, end)] if start == end => format!("{low} to {high} at {end}"),
                    _ => {
                        let points: Vec<_> =
                            points.iter().map(|(chance, time)| format!("{chance} at {time}")).collect();
                        points.join(" to ")
                    }
                };
                write!(f, "failure became inevitable gradually: the chance of failure rose from {rise}")
            }
        }
    }
}

/// The size of a smaller run, compared with the original one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reduction {
    /// The number of runs that the search took.
    pub runs: usize,
    /// The size of the smaller run.
    pub left: Size,
    /// The size of the original run.
    pub original: Size,
}

/// The size of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Size {
    /// The number of nodes.
    pub nodes: usize,
    /// The number of concurrent clients.
    pub clients: usize,
    /// The number of operations, with the final ones.
    pub operations: usize,
    /// The number of faults.
    pub faults: usize,
}

/// `the same failure with 3 of 211 operations, …`.
impl fmt::Display for Reduction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { runs, left, original } = self;

        let faults = match (left.faults, original.faults) {
            // There may still be those of a scenario, which are not in its schedule.
            (0, 0) => String::new(),
            // One fault of all links, or none, can become several of single messages.
            (left, original) if left > original => format!(", {}", format::count(left, "fault")),
            (left, original) => format!(", {left} of {original} faults"),
        };
        write!(
            f,
            "the same failure with {} of {} operations{faults}, {} of {} nodes and {} of {} clients (found in {})",
            left.operations,
            original.operations,
            left.nodes,
            original.nodes,
            left.clients,
            original.clients,
            format::count(*runs, "run"),
        )
    }
}
