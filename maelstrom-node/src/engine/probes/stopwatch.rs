//! Detection of handlers that block their node's thread.

use std::{
    cell::RefCell,
    collections::BTreeSet,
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

/// Handlers that take longer are reported.
const MAX_HANDLER_TIME: Duration = Duration::from_millis(100);

/// Measures the real time of handlers for a driver, and finds those that block their node for over 100 ms.
///
/// The time in which a busy machine keeps the thread from running does not count.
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
/// for body in [r#"{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}"#, r#"{"type":"rest","msg_id":2}"#] {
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
    /// The coarse clock when a handler last read the exact one.
    tick: Option<Tick>,
    reported: BTreeSet<String>,
    blocking: Vec<BlockingHandler>,
}

/// A handler that has blocked its node's thread. Its `Display` says what to do about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockingHandler {
    /// The name: `` `echo` `` for a message, `` the timer `Tick` ``, `` the event `Expire` ``, `` `init` ``.
    pub handler: String,
    /// How long it computed or waited, in real time. Up to 10 ms before it may be included.
    pub time: Duration,
}

impl Stopwatch {
    /// Returns a running stopwatch.
    #[expect(clippy::new_without_default, reason = "a default value should not depend on the time")]
    pub fn new() -> Self {
        let start = Instant::now();
        Lap::begin(start);

        let measurements =
            Measurements { since: start, tick: None, reported: BTreeSet::new(), blocking: Vec::new() };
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
        if self.reported.insert(handler.clone()) {
            self.blocking.push(BlockingHandler { handler, time });
        }
    }
}

/// Tells stopwatches that a thread which takes turns with theirs begins a step.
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
