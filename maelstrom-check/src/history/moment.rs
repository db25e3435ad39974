//! When an entry happened, in histories with and without times.

/// What explanations say for the time of an entry.
///
/// Many files have no times, and "between 0 ms and 0 ms" helps nobody to find an operation. So while such a file is checked,
/// the `time` of each entry holds its place instead, in a range that is 292 years from the start of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Moment {
    Nanoseconds(u64),
    Line(u64),
    /// For files with several entries on a line.
    Index(u64),
}

const LINES: u64 = 0b10 << 62;
const INDICES: u64 = 0b11 << 62;

impl Moment {
    pub(crate) fn from_time(time: u64) -> Self {
        match time {
            ..LINES => Self::Nanoseconds(time),
            LINES..INDICES => Self::Line(time - LINES),
            INDICES.. => Self::Index(time - INDICES),
        }
    }

    #[cfg(feature = "edn")]
    pub(crate) fn to_time(self) -> u64 {
        match self {
            Self::Nanoseconds(ns) => ns,
            Self::Line(line) => LINES | line,
            Self::Index(index) => INDICES | index,
        }
    }
}
