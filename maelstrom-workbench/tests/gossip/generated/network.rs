//! [`Network`]: holds the messages in flight, and never reads their contents.

use std::{collections::BTreeMap, time::Duration};

use test_support::{random::Stream, time::ms};

use super::case::{Case, one_of};

pub(super) struct Network {
    /// Whether messages are lost, duplicated and reordered.
    pub(super) is_stormy: bool,
    pub(super) cut: Vec<Link>,
    /// When each link was last used.
    pub(super) last_sent: BTreeMap<Link, Duration>,
    latency: Duration,
    random: Stream,
    /// By the time of arrival, and then by the order of sending.
    under_way: BTreeMap<(Duration, u64), Message>,
    sent: u64,
}

/// One direction between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Link {
    pub(super) from: usize,
    pub(super) to: usize,
}

pub(super) struct Message {
    pub(super) link: Link,
    pub(super) text: String,
}

impl Network {
    pub(super) fn new(case: &Case) -> Self {
        Self {
            is_stormy: false,
            cut: Vec::new(),
            last_sent: BTreeMap::new(),
            latency: case.latency,
            random: Stream::new(case.seed, "network"),
            under_way: BTreeMap::new(),
            sent: 0,
        }
    }

    pub(super) fn send(&mut self, now: Duration, link: Link, text: &str) {
        self.last_sent.insert(link, now);
        if self.cut.contains(&link) {
            return;
        }

        let copies = if self.is_stormy { one_of(&mut self.random, &[0, 1, 1, 1, 1, 2]) } else { 1 };
        for _ in 0..copies {
            let arrival = now + self.delay();

            self.sent += 1;
            self.under_way.insert((arrival, self.sent), Message { link, text: text.to_owned() });
        }
    }

    pub(super) fn next_arrival(&self) -> Option<Duration> {
        self.under_way.first_key_value().map(|((arrival, _), _)| *arrival)
    }

    pub(super) fn take_next(&mut self) -> Option<Message> {
        self.under_way.pop_first().map(|(_, message)| message)
    }

    /// Loses about half of the messages that are under way from a node.
    pub(super) fn lose_some_from(&mut self, node: usize) {
        self.under_way.retain(|_, message| message.link.from != node || self.random.coin());
    }

    fn delay(&mut self) -> Duration {
        if !self.is_stormy {
            return self.latency;
        }

        // The longest outlasts restarts of both ends.
        let limit_ms = one_of(&mut self.random, &[1, 1, 20, 20, 20, 400, 400, 8_000]);
        self.latency + ms(self.random.below(limit_ms))
    }
}

impl Link {
    pub(super) fn reversed(self) -> Self {
        Self { from: self.to, to: self.from }
    }
}
