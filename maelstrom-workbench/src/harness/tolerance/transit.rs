//! The longest time that a message takes, in a test that bounds its delays.

use std::time::Duration;

use crate::harness::{
    nemesis::{FaultKind, LinkFaultKind, Nemesis},
    network::{Distribution, Latency},
};

/// The multiples of the mean that stand for the maximum of an exponentially distributed latency or hop, which has no real
/// maximum. The mean of a hop is tiny.
const MEANS_PER_LATENCY: u32 = 10;
const MEANS_PER_HOP: u32 = 4;

/// Returns the sum of `max_delay`, the test's latency, and what its faults add. `None` if time may jump past any message.
///
/// `injected` are the test's own faults, and a search adds those that the nodes have `survived`.
pub(crate) fn max_transit(
    max_delay: Duration,
    latency: Latency,
    injected: &[Nemesis],
    survived: &[Nemesis],
) -> Option<Duration> {
    let faults = || injected.iter().chain(survived);
    let has = |kind| faults().any(|fault| fault.kind == kind);
    if has(FaultKind::TimeJump) {
        return None;
    }

    let is_slow = has(FaultKind::Messages(LinkFaultKind::Slow));
    let mean = if is_slow { LinkFaultKind::slow_mean(latency.mean) } else { latency.mean };
    let between = mean.saturating_mul(match latency.distribution {
        Distribution::Constant => 1,
        Distribution::Uniform => 2,
        Distribution::Exponential => MEANS_PER_LATENCY,
    });
    let reordering =
        has(FaultKind::Messages(LinkFaultKind::Reorder)).then(|| LinkFaultKind::max_reordering(mean));

    // The bound shortens only the holds that a search adds.
    let own_holds = injected.iter().filter(|fault| fault.kind == FaultKind::Hold);
    let hold = own_holds.map(Nemesis::max_length).fold(max_delay, Duration::max);
    let pause = faults().filter(|fault| fault.kind == FaultKind::Pause).map(Nemesis::max_length).max();

    let parts = [hold, between, latency.hop * MEANS_PER_HOP].into_iter().chain(reordering).chain(pause);
    Some(parts.fold(Duration::ZERO, Duration::saturating_add))
}
