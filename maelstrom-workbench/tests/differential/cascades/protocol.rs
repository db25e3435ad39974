//! A cascade: a few events, each of which a message, a timer or a client causes once.

use std::time::Duration;

use maelstrom_workbench::random::Stream;

pub(super) const MAX_DELAY: Duration = Duration::from_secs(2);

/// From less than one hop to more than four. None is near a multiple of [`MAX_DELAY`], to which the workbench adds a little.
const TIMERS_MS: [u64; 7] = [500, 1_500, 2_500, 3_500, 4_500, 6_500, 8_500];

/// No sum of timers is near one of these.
const EXPIRIES_MS: [u64; 3] = [300, 2_300, 4_300];

/// The events that each node has handled, in their order.
pub(super) type Logs = Vec<Vec<Entry>>;

#[derive(Clone, Debug)]
pub(super) struct Cascade {
    pub(super) nodes: usize,
    pub(super) events: Vec<Event>,
    /// The assumption is that the second of these events does not happen before the first. So it can hold again later.
    pub(super) assumed_order: Option<[usize; 2]>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Event {
    pub(super) node: usize,
    /// The event that sends its message or sets its timer, unless that happens at the start.
    pub(super) parent: Option<usize>,
    pub(super) cause: Cause,
    /// The time with which its handler compares the clock, if that reads it.
    pub(super) expiry: Option<Duration>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    Client,
    Message,
    Timer(Duration),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Entry {
    pub(super) event: usize,
    pub(super) has_expired: bool,
}

impl Cascade {
    pub(super) fn draw(random: &mut Stream) -> Self {
        let nodes = 2 + random.index(2);
        let mut cascade = Self { nodes, events: Vec::new(), assumed_order: None };

        let has_timerless_node = random.coin();
        let has_readers = random.coin();
        let count = 5 + random.index(3);
        for _ in 0..count {
            let mut event = cascade.draw_event(random);
            if has_timerless_node && event.node == 0 && event.is_timer() {
                event = Event { cause: Cause::Message, parent: event.parent.or(Some(0)), ..event };
            }

            let expiry = Duration::from_millis(EXPIRIES_MS[random.index(EXPIRIES_MS.len())]);
            event.expiry = (has_readers && random.coin()).then_some(expiry);
            cascade.events.push(event);
        }

        // A later event never causes an earlier one, so this order is never impossible by its causes.
        let first = random.index(count - 1);
        let second = first + 1 + random.index(count - first - 1);
        cascade.assumed_order = random.coin().then_some([first, second]);
        cascade
    }

    /// Returns the messages and the timers that follow from an event, or from the start, with their numbers.
    pub(super) fn children(&self, parent: Option<usize>) -> impl Iterator<Item = (usize, Event)> {
        self.events.iter().copied().enumerate().filter(move |(_, event)| event.parent == parent)
    }

    pub(super) fn keeps_assumption(&self, logs: &Logs) -> bool {
        let has_happened = |event| logs.iter().flatten().any(|entry| entry.event == event);
        self.assumed_order.is_none_or(|[first, second]| has_happened(first) || !has_happened(second))
    }

    /// Whether an event is of a kind, or leads to one that is.
    pub(super) fn leads_to(&self, event: usize, is_of_kind: fn(Event) -> bool) -> bool {
        is_of_kind(self.events[event])
            || self.children(Some(event)).any(|(child, _)| self.leads_to(child, is_of_kind))
    }

    /// Whether a node reads its clock, and never has a timer.
    pub(super) fn has_mere_reader(&self) -> bool {
        let has_timer = |node| self.events.iter().any(|event| event.node == node && event.is_timer());
        self.events.iter().any(|event| event.expiry.is_some() && !has_timer(event.node))
    }

    /// The first event is a timer that the start sets, and the second may be a client's call.
    fn draw_event(&self, random: &mut Stream) -> Event {
        let number = self.events.len();
        let node = if number == 0 { 1 } else { random.index(self.nodes) };

        // Each timer has a bit of its own, so no two are ever due within a millisecond.
        let mark = Duration::from_millis(2 << number);
        let timer = Cause::Timer(Duration::from_millis(TIMERS_MS[random.index(TIMERS_MS.len())]) + mark);

        if number == 1 && random.coin() {
            return Event { node, parent: None, cause: Cause::Client, expiry: None };
        }
        if number == 0 || random.index(6) == 0 {
            return Event { node, parent: None, cause: timer, expiry: None };
        }

        let parent = random.index(number);
        if random.index(3) == 0 {
            Event { node: self.events[parent].node, parent: Some(parent), cause: timer, expiry: None }
        } else {
            Event { node, parent: Some(parent), cause: Cause::Message, expiry: None }
        }
    }
}

impl Event {
    pub(super) fn is_timer(self) -> bool {
        matches!(self.cause, Cause::Timer(_))
    }
}
