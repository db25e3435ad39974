//! Latencies of messages.

use std::{str::FromStr, time::Duration};

use crate::{UnknownName, base::random::Stream};

/// The mean time that a hop takes in a simulation, in addition to its latency.
pub const SIMULATED_HOP: Duration = Duration::from_micros(500);

/// The distribution of latencies between nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Distribution {
    /// Always the mean.
    #[default]
    Constant,
    /// Uniform between zero and twice the mean.
    Uniform,
    /// Exponential: most are short, and a few long.
    Exponential,
}

impl Distribution {
    /// All distributions by their names on the command line.
    pub const NAMES: [(&'static str, Self); 3] =
        [("constant", Self::Constant), ("uniform", Self::Uniform), ("exponential", Self::Exponential)];
}

impl FromStr for Distribution {
    type Err = UnknownName;

    fn from_str(name: &str) -> Result<Self, UnknownName> {
        let found = Self::NAMES.into_iter().find(|(known, _)| *known == name).map(|(_, found)| found);
        found.ok_or_else(|| {
            UnknownName::new("latency distribution", name, Self::NAMES.map(|(known, _)| known))
        })
    }
}

/// Latencies of messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Latency {
    /// The mean latency between nodes, and between nodes and services.
    pub mean: Duration,
    /// The distribution around the mean.
    pub distribution: Distribution,
    /// The mean time that every hop takes in addition, including those of clients. It is zero with processes, whose
    /// hops take real time. A simulation needs it, since otherwise no operations would overlap.
    pub hop: Duration,
}

impl Latency {
    /// Returns the latencies from and to clients, whose messages only take the time of a hop.
    pub(super) fn of_clients(self) -> Self {
        Self { hop: self.hop, ..Self::default() }
    }

    /// Draws the latency of a message, including its hop. `whole_ms` rounds the part without the hop down (`Quirk::WholeMilliseconds`).
    #[inline]
    pub(super) fn draw(&self, whole_ms: bool, fate: &mut Stream) -> Duration {
        let Self { mean, distribution, hop } = *self;
        let drawn = match distribution {
            Distribution::Constant => mean,
            // Maelstrom draws whole numbers below twice the mean; rounding down is equivalent.
            Distribution::Uniform => fate.uniform(mean * 2),
            Distribution::Exponential => fate.exponential(mean),
        };
        let drawn = if whole_ms { floor_to_ms(drawn) } else { drawn };

        if hop.is_zero() { drawn } else { drawn + fate.exponential(hop) }
    }
}

pub(super) fn floor_to_ms(time: Duration) -> Duration {
    Duration::from_millis(u64::try_from(time.as_millis()).unwrap_or(u64::MAX))
}
