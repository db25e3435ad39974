//! How the warm-up and the recovery of a replay depend on time. There, all messages arrive before the next timer fires.

use std::time::Duration;

#[derive(Debug, Default)]
pub(crate) struct FairTiming {
    /// The hops of the trace, which have used up some time of the timers with which the recovery begins.
    pub(crate) hops_of_trace: u32,
    /// The least latency with which a timer would overtake a message.
    pub(crate) critical_latency: Option<Duration>,
}

impl FairTiming {
    /// Notes a message that arrives so many hops after the last timer.
    pub(super) fn add_arrival(&mut self, hops: u32, time_to_next_timer: Duration) {
        let latency = time_to_next_timer / hops;
        self.critical_latency = Some(self.critical_latency.map_or(latency, |least| least.min(latency)));
    }
}
