//! Detection of handlers that block their node's thread.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    fmt,
    rc::Rc,
    time::{Duration, Instant},
};

use crate::{base::own_time::Lap, shared_state::payload_check::REPLICATION_PREFIX};

/// A reading of the coarse clock, which only Linux has.
#[cfg(target_os = "linux")]
type Tick = rustix::time::Timespec;
#[cfg(not(target_os = "linux"))]
type Tick = std::convert::Infallible;

/// A handler that takes longer than this twice is reported.
const MAX_HANDLER_TIME: Duration = Duration::from_millis(100);

/// Measures the real time of handlers for a driver, and finds those that block their node for over 100 ms.
///
/// The time in which a busy machine keeps the thread from running does not count. A pause of the process or of its virtual machine
/// can't always be distinguished from a slow handler, so a handler is only reported when it exceeds the limit for the second time.
///
/// An [`Engine`](crate::engine::Engine) does not read a clock: it only calls
/// [`EngineOptions::after_handler`](crate::engine::EngineOptions::after_handler) when a handler has returned.
///
/// ```
/// use std::{thread, time::Duration};
/// use maelstrom::{driver_api::Stopwatch, engine::{Engine, EngineOptions}};
///
/// #[derive(Default)]
/// struct Sleeper;
///
/// #[maelstrom::node]
/// impl Sleeper {
///     #[rpc]
///     fn rest(&self) { thread::sleep(Duration::from_millis(120)); }
/// }
///
/// let stopwatch = Stopwatch::new();
/// let mut engine = Engine::<Sleeper>::new((), EngineOptions::new(7).after_handler(stopwatch.observer()));
/// let init = r#"{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}"#;
/// for body in [init, r#"{"type":"rest","msg_id":2}"#, r#"{"type":"rest","msg_id":3}"#] {
///     engine.receive(Duration::ZERO, format!(r#"{{"src":"c1","dest":"n1","body":{body}}}"#).as_bytes());
/// }
/// assert_eq!(stopwatch.take()[0].handler, "`rest`");
/// ```
#[derive(Clone, Debug)]
pub struct Stopwatch {
    start: Instant,
    measurements: Rc<RefCell<Measurements>>,
}

#[derive(Debug)]
struct Measurements {
    /// When the current handler started, or the last one returned.
    since: Instant,
    /// The reading of the coarse clock at the time when a handler last read the exact clock.
    tick: Option<Tick>,
    /// The handlers that have exceeded [`MAX_HANDLER_TIME`], by name.
    slow: BTreeMap<String, SlowCalls>,
    blocking: Vec<BlockingHandler>,
}

/// How often a handler has exceeded [`MAX_HANDLER_TIME`].
#[derive(Debug)]
enum SlowCalls {
    /// One call took this long, perhaps because of a pause.
    One(Duration),
    /// The handler has been reported.
    Several,
}

/// A handler that has blocked its node's thread. Its `Display` says what to do about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockingHandler {
    /// The name: `` `echo` `` for a message, `` the timer `Tick` ``, `` the event `Expire` ``, `` `init` ``.
    pub handler: String,
    /// The real time for which the handler computed or waited, in the shorter of its first two slow calls. Up to 10 ms before that
    /// call may be included.
    pub time: Duration,
}

impl Stopwatch {
    /// Returns a running stopwatch.
    #[expect(clippy::new_without_default, reason = "a default value should not depend on the time")]
    pub fn new() -> Self {
        let start = Instant::now();
        Lap::begin(start);

        let measurements =
            Measurements { since: start, tick: None, slow: BTreeMap::new(), blocking: Vec::new() };
        Self { start, measurements: Rc::new(RefCell::new(measurements)) }
    }

    /// Returns the function for [`EngineOptions::after_handler`](crate::engine::EngineOptions::after_handler).
    pub fn observer(&self) -> impl FnMut(&dyn fmt::Display) + 'static {
        let measurements = Rc::clone(&self.measurements);
        move |handler| measurements.borrow_mut().handler_returned(handler)
    }

    /// Excludes the time since the last handler, in which the node's thread was idle. Returns the
    /// [`elapsed`](Self::elapsed) time.
    pub fn resume(&self) -> Duration {
        let now = Instant::now();
        self.measurements.borrow_mut().since = now;
        Lap::begin(now);
        now - self.start
    }

    /// Like [`resume`](Self::resume), but cheap enough for each step of a simulation.
    pub fn begin_step(&self) {
        let tick = coarse_clock();
        let last_tick = std::mem::replace(&mut self.measurements.borrow_mut().tick, tick);

        if tick.is_none() || tick != last_tick {
            self.resume();
        }
    }

    /// Returns the time since the stopwatch was made.
    pub fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }

    /// Returns the blocking handlers that were found since the last call. Each is reported once.
    pub fn take(&self) -> Vec<BlockingHandler> {
        std::mem::take(&mut self.measurements.borrow_mut().blocking)
    }
}

impl Measurements {
    fn handler_returned(&mut self, handler: &dyn fmt::Display) {
        // The exact clock takes a tenth of a small handler's time. Within one tick nothing has blocked, and the next
        // measurement is at most that much too long.
        let tick = coarse_clock();
        if tick.is_some() && tick == self.tick {
            return;
        }
        self.tick = tick;

        let now = Instant::now();
        let real_time = now - std::mem::replace(&mut self.since, now);
        if real_time >= MAX_HANDLER_TIME {
            self.judge(handler, Lap::own_time(now).map_or(real_time, |own_time| own_time.min(real_time)));
        }
        Lap::begin(now);
    }

    #[cold]
    fn judge(&mut self, handler: &dyn fmt::Display, time: Duration) {
        if time < MAX_HANDLER_TIME {
            return;
        }

        let handler = handler.to_string();
        let calls = match self.slow.get(&handler) {
            None => SlowCalls::One(time),
            Some(&SlowCalls::One(first)) => {
                // The longer call may include a pause.
                self.blocking.push(BlockingHandler { handler: handler.clone(), time: time.min(first) });
                SlowCalls::Several
            }
            Some(SlowCalls::Several) => return,
        };
        self.slow.insert(handler, calls);
    }
}

/// Notifies stopwatches that a step begins on another thread, which runs alternately with the stopwatches' own thread.
pub(in crate::engine) fn take_turn() {
    Lap::begin(Instant::now());
}

/// Reads a clock that is cheap because it only changes every 1 to 10 ms, if the system has one.
#[allow(clippy::unnecessary_wraps, reason = "that depends on the system")]
fn coarse_clock() -> Option<Tick> {
    #[cfg(target_os = "linux")]
    return Some(rustix::time::clock_gettime(rustix::time::ClockId::MonotonicCoarse));
    #[cfg(not(target_os = "linux"))]
    None
}

impl fmt::Display for BlockingHandler {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (culprit, advice) = if self.handler.trim_start_matches('`').starts_with(REPLICATION_PREFIX) {
            (
                "replication",
                "no handler was running, and the usual cause is a large write or a restart with much data",
            )
        } else {
            (
                &*self.handler,
                "use `ctx.sleep(…).await` or `ctx.after(…)` to wait, and a thread with `ctx.injector()` for slow work",
            )
        };

        write!(f, "{culprit} blocked its node for {} ms: {advice}", self.time.as_millis())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the reports after calls that took these times, in ms.
    fn reports(calls: &[(&str, u64)]) -> Vec<(String, u128)> {
        let stopwatch = Stopwatch::new();
        let mut reports = Vec::new();

        for (handler, time) in calls {
            stopwatch.measurements.borrow_mut().judge(handler, Duration::from_millis(*time));
            reports.extend(stopwatch.take().into_iter().map(|it| (it.handler, it.time.as_millis())));
        }
        reports
    }

    #[test]
    fn one_slow_call_of_each_handler_is_not_reported() {
        assert_eq!(reports(&[("a", 60_000), ("a", 99), ("b", 60_000), ("b", 99), ("c", 100)]), []);
    }

    #[test]
    fn the_second_slow_call_is_reported_once_with_the_shorter_time() {
        let calls = [("a", 60_000), ("b", 100), ("a", 1), ("a", 150), ("a", 120), ("b", 60_000), ("a", 110)];
        assert_eq!(reports(&calls), [("a".to_owned(), 150), ("b".to_owned(), 100)]);
    }
}
