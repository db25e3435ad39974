//! Jumps of time: how long and how frequent they are, and how reports name them.
//!
//! A jump is an instant. It has no window, and does not justify a missing reply.

use std::time::Duration;

use maelstrom_check::__private::format;

use crate::{Value, base::random::Stream};

const SECOND: u64 = 1;
const MINUTE: u64 = 60;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;
const YEAR: u64 = 365 * DAY;

/// The choices for the longest jump of a run, in seconds. Each run draws one, since under jumps of years no lease would be alive
/// for the next call.
const LONGEST_JUMPS: [u64; 4] = [100, 10_000, 1_000_000, 100_000_000];
/// The longest jump of a run is halved up to this many times.
const MAX_HALVINGS: u64 = 8;
/// The choices for a run's factor of the interval between jumps. With `None`, the run has only the final jumps.
const INTERVAL_FACTORS: [Option<u32>; 4] = [None, Some(6), Some(2), Some(1)];
/// No jump is drawn after this many seconds of them, so that a Unix time still fits a `u32`.
const MAX_DRAWN: u64 = 50 * YEAR;

/// A jump that has happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TimeJump {
    /// In ns by the history's clock.
    pub(crate) time: u64,
    pub(crate) length: Duration,
}

/// The jumps of one run's main phase.
#[derive(Debug)]
pub(super) struct DrawnJumps {
    interval_factor: Option<u32>,
    longest_s: u64,
    total_s: u64,
}

impl TimeJump {
    /// The year with which a run ends. It has several jumps, since the event of one timer may set the next.
    pub(crate) const FINAL_YEAR: [Duration; 8] = [Duration::from_secs(YEAR / 8); 8];
    /// The limit for all jumps of a schedule. A durable timer can't be stored after the year 2554.
    pub(crate) const MAX_TOTAL: Duration = Duration::from_secs(100 * YEAR);
    /// The lengths that shrinking prefers, in seconds.
    pub(crate) const ROUND_LENGTHS_S: [u64; 20] = [
        SECOND,
        10,
        30,
        MINUTE,
        5 * MINUTE,
        10 * MINUTE,
        30 * MINUTE,
        HOUR,
        6 * HOUR,
        12 * HOUR,
        DAY,
        2 * DAY,
        3 * DAY,
        7 * DAY,
        14 * DAY,
        30 * DAY,
        60 * DAY,
        90 * DAY,
        YEAR,
        2 * YEAR,
    ];
    pub(crate) const NOT_FOR_PROGRAMS: &str =
        "the fault `time-jump` does not work on programs: use `pause`, or test the node in a `Simulation`";

    /// Describes it without its time: `7 days passed`.
    pub(crate) fn what(&self) -> String {
        const UNITS: [(u64, &str); 5] =
            [(YEAR, "year"), (DAY, "day"), (HOUR, "hour"), (MINUTE, "minute"), (SECOND, "second")];

        let seconds = self.length.as_secs();
        let (unit, name) = UNITS.into_iter().find(|(unit, _)| *unit <= seconds).unwrap_or((SECOND, "second"));

        match usize::try_from(seconds / unit) {
            Ok(count) if seconds.is_multiple_of(unit) => format!("{} passed", format::count(count, name)),
            _ => format!("{:.1} {name}s passed", self.length.div_duration_f64(Duration::from_secs(unit))),
        }
    }

    /// Returns a length as schedules and histories have it.
    pub(crate) fn details(length: Duration) -> Value {
        Value::object([("seconds", Value::from(length.as_secs()))])
    }

    pub(crate) fn length_from(details: &Value) -> Option<Duration> {
        let seconds = details.get("seconds")?.as_i64()?;
        Some(Duration::from_secs(seconds.try_into().ok()?))
    }
}

impl DrawnJumps {
    pub(super) fn new(random: &mut Stream) -> Self {
        Self {
            interval_factor: random.one_of(&INTERVAL_FACTORS),
            longest_s: random.one_of(&LONGEST_JUMPS),
            total_s: 0,
        }
    }

    pub(super) fn interval_factor(&self) -> u32 {
        self.interval_factor.unwrap_or(1)
    }

    pub(super) fn are_over(&self) -> bool {
        self.interval_factor.is_none() || self.total_s >= MAX_DRAWN
    }

    /// Draws a length, with each order of magnitude equally likely. It uses no logarithm, since those differ between platforms.
    pub(super) fn draw(&mut self, random: &mut Stream) -> Duration {
        let least = (self.longest_s >> (1 + random.below(MAX_HALVINGS))).max(SECOND);
        let seconds = least + random.below(least);

        self.total_s += seconds;
        Duration::from_secs(seconds)
    }
}
