//! The deadline of a durable timer, and its stored form: `["running",3000000000]` or `["unix",…]`.

use std::time::Duration;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _};

const RUNNING: &str = "running";
const UNIX: &str = "unix";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Clock {
    Running,
    Wall,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Deadline {
    pub(super) clock: Clock,
    /// The deadline in nanoseconds. A coarser unit would need rounding, which would make the remaining time
    /// depend on a clock that the model checker leaves out.
    pub(super) nanos: u64,
}

impl Clock {
    pub(super) const BOTH: [Self; 2] = [Self::Running, Self::Wall];
}

impl Deadline {
    pub(super) fn new(clock: Clock, time: Duration) -> Self {
        Self { clock, nanos: u64::try_from(time.as_nanos()).unwrap_or(u64::MAX) }
    }

    pub(super) fn time(self) -> Duration {
        Duration::from_nanos(self.nanos)
    }

    /// Whether the time was beyond the 584 years that can be stored.
    pub(super) fn is_never(self) -> bool {
        self.nanos == u64::MAX
    }
}

impl Serialize for Deadline {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let clock = match self.clock {
            Clock::Running => RUNNING,
            Clock::Wall => UNIX,
        };
        (clock, self.nanos).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Deadline {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match <(&str, u64)>::deserialize(deserializer)? {
            (RUNNING, nanos) => Ok(Self { clock: Clock::Running, nanos }),
            (UNIX, nanos) => Ok(Self { clock: Clock::Wall, nanos }),
            (other, _) => Err(D::Error::unknown_variant(other, &[RUNNING, UNIX])),
        }
    }
}
