//! Strategy specifications: the text that, together with a seed, identifies a run of a search.
//!
//! The text begins with the name of a strategy. The time scale follows unless it is 1, and then each branch point. So
//! `stragglers/x10/1520000000-2-4711` is a run of `stragglers` at ten times the usual durations. After 1.52 s it branches, with the
//! third node in focus and the seed 4711.

use std::{fmt, str::FromStr, time::Duration};

use super::{ALL, Named, PLAIN, named};

/// The largest factor by which a search stretches its durations.
pub(crate) const MAX_TIME_SCALE: u32 = 100_000;

/// All choices that a search makes for one run, apart from the seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StrategySpec {
    pub(crate) strategy: &'static Named,
    /// The factor by which the strategy multiplies its delays, its fault intervals and the length of a short run.
    pub(crate) time_scale: u32,
    /// The points at which the run leaves an earlier run, in the order of their times.
    pub(crate) branch_points: Vec<BranchPoint>,
}

/// The moment at which a branch takes over a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BranchPoint {
    /// The time since the main phase began.
    pub(crate) time: Duration,
    /// The index of the node whose step made a property true. The branch aims most of its faults at this node.
    pub(crate) node: usize,
    /// The seed from which the branch draws its faults and its operations.
    pub(crate) seed: u64,
}

impl StrategySpec {
    /// Whether the run has the test's own options.
    pub(crate) fn is_plain(&self) -> bool {
        self.strategy == PLAIN && !self.is_branch()
    }

    pub(crate) fn is_branch(&self) -> bool {
        !self.branch_points.is_empty()
    }

    /// Whether the run may end well before the test's time limit.
    pub(crate) fn is_short(&self) -> bool {
        self.strategy.is_short() || self.is_branch()
    }

    pub(crate) fn makes_messages_late(&self) -> bool {
        self.strategy.makes_messages_late() || self.is_branch()
    }
}

impl From<&'static Named> for StrategySpec {
    fn from(strategy: &'static Named) -> Self {
        Self { strategy, time_scale: 1, branch_points: Vec::new() }
    }
}

impl fmt::Display for StrategySpec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.strategy.name)?;
        if self.time_scale != 1 {
            write!(f, "/x{}", self.time_scale)?;
        }
        for BranchPoint { time, node, seed } in &self.branch_points {
            write!(f, "/{}-{node}-{seed}", time.as_nanos())?;
        }
        Ok(())
    }
}

impl FromStr for StrategySpec {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut parts = text.split('/').peekable();
        let name = parts.next().unwrap_or_default();
        let Some(strategy) = named(name) else {
            let known = ALL.map(|strategy| strategy.name).join(", ");
            return Err(format!("there is no strategy `{name}`; there are {known}"));
        };

        let time_scale = match parts.next_if(|part| part.starts_with('x')) {
            None => 1,
            Some(part) => {
                let scale = part[1..].parse().ok().filter(|scale| (1..=MAX_TIME_SCALE).contains(scale));
                scale.ok_or_else(|| {
                    format!(
                        "the time scale `{part}` of a strategy has to be between `x1` and `x{MAX_TIME_SCALE}`"
                    )
                })?
            }
        };

        let branch_point = |part| {
            BranchPoint::parse(part).ok_or_else(|| {
                format!("`{part}` in the strategy is neither a time scale nor a branch point; copy the whole text that the search printed")
            })
        };
        Ok(Self { strategy, time_scale, branch_points: parts.map(branch_point).collect::<Result<_, _>>()? })
    }
}

impl BranchPoint {
    fn parse(text: &str) -> Option<Self> {
        let (nanos, rest) = text.split_once('-')?;
        let (node, seed) = rest.split_once('-')?;

        let time = Duration::from_nanos(nanos.parse().ok()?);
        Some(Self { time, node: node.parse().ok()?, seed: seed.parse().ok()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_specification_is_read_back() {
        for text in
            ["plain", "after-ack/x30", "swarm/0-1-2", "time-scales/x10/1520000000-2-4711/1900000001-0-7"]
        {
            assert_eq!(text.parse::<StrategySpec>().unwrap().to_string(), text);
        }
    }

    #[test]
    fn an_error_names_the_wrong_part() {
        for (text, part) in [
            ("swarms/x10", "`swarms`"),
            ("swarm/x0", "`x0`"),
            ("swarm/x100001", "`x100001`"),
            ("swarm/1520-2", "`1520-2`"),
            ("swarm/1-2-3/x10", "`x10`"),
        ] {
            let error = text.parse::<StrategySpec>().unwrap_err();
            assert!(error.contains(part), "{error}");
        }
    }
}
