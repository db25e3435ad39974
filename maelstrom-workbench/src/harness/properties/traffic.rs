//! The property that traffic stops: some time into a recovery, nodes send nothing any more.
//!
//! A scheduler shows a [`TrafficWatch`] what nodes send during a recovery, except to clients. It also says until when the
//! cluster is disturbed.

use std::{cmp::Reverse, collections::BTreeMap, time::Duration};

use maelstrom_check::__private::CompactSort;

use super::violation::{PropertyViolation, ViolationKind};
use crate::{
    base::journal::message_name,
    harness::{
        checker::format::{count, truncated},
        record::TRAFFIC_STOPS,
    },
};

/// The number of kinds and of links that a failure names, and the length of its example in characters.
const MAX_SHOWN: usize = 4;
const MAX_EXAMPLE: usize = 300;

/// The part of a recovery in which nodes have to be silent. Both times count from its beginning.
#[derive(Clone, Copy, Debug)]
pub(crate) struct QuietTime {
    pub(crate) from: Duration,
    pub(crate) until: Duration,
}

/// A message of a node to another node or to a service.
pub(crate) struct SentMessage<'m> {
    pub(crate) time: Duration,
    pub(crate) src: &'m str,
    pub(crate) dest: &'m str,
    /// Whether the receiver has left, or has not joined. No sender can tell that from a partition, so it may keep trying.
    pub(crate) is_for_outsider: bool,
    pub(crate) line: &'m str,
}

/// The messages that were sent in the quiet time of one recovery.
#[derive(Debug)]
pub(crate) struct TrafficWatch {
    quiet: QuietTime,
    /// The beginning of the recovery.
    calm_since: Duration,
    messages: usize,
    /// The messages of each [name](message_name). All traffic of a library is often of one type.
    kinds: BTreeMap<String, usize>,
    /// The messages from each sender to each receiver.
    links: BTreeMap<(String, String), usize>,
    /// The time and the text of the first message.
    example: Option<(Duration, String)>,
    /// The receiver of the first message that does not count, because that receiver has left or has not joined.
    outsider: Option<String>,
}

impl QuietTime {
    /// Returns the warnings that explain why passing this check proves little or nothing, if that is so.
    pub(crate) fn warnings(self, has_traffic: bool) -> impl Iterator<Item = String> {
        let length = self.until.saturating_sub(self.from);
        let is_short = length < self.from;

        let short =
            format!("\"{TRAFFIC_STOPS}\" has listened for only {length:?}, until the recovery time was over");
        let idle =
            format!("\"{TRAFFIC_STOPS}\" shows nothing: no node has ever sent a message, except to clients");
        is_short.then_some(short).into_iter().chain((!has_traffic).then_some(idle))
    }
}

impl TrafficWatch {
    pub(crate) fn new(quiet: QuietTime, calm_since: Duration) -> Self {
        Self {
            quiet,
            calm_since,
            messages: 0,
            kinds: BTreeMap::new(),
            links: BTreeMap::new(),
            example: None,
            outsider: None,
        }
    }

    /// Restarts the recovery at `time`, up to which a fault has an effect, unless the recovery begins later anyway.
    pub(crate) fn disturb_until(&mut self, time: Duration) {
        if time > self.calm_since {
            *self = Self::new(self.quiet, time);
        }
    }

    /// The time until which it has to watch.
    pub(crate) fn end(&self) -> Duration {
        self.calm_since + self.quiet.until
    }

    /// The number of messages that were too late.
    pub(crate) fn messages(&self) -> usize {
        self.messages
    }

    pub(crate) fn observe(&mut self, message: &SentMessage<'_>) {
        let SentMessage { time, src, dest, is_for_outsider, line } = *message;
        if time <= self.calm_since + self.quiet.from {
            return;
        }
        if is_for_outsider {
            self.outsider.get_or_insert_with(|| dest.to_owned());
            return;
        }

        self.messages += 1;
        *self.kinds.entry(message_name(line).into_owned()).or_default() += 1;
        *self.links.entry((src.to_owned(), dest.to_owned())).or_default() += 1;
        self.example.get_or_insert_with(|| (time, truncated(line, MAX_EXAMPLE)));
    }

    /// Returns the violation, with the time of its first message, if there is one.
    pub(crate) fn violation(&self) -> Option<(Duration, PropertyViolation)> {
        let (time, example) = self.example.as_ref()?;
        let QuietTime { from, until } = self.quiet;

        #[expect(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
        let rate = self.messages as f64 / until.saturating_sub(from).as_secs_f64();
        let messages = count(self.messages, "message");
        let delay = time.saturating_sub(self.calm_since).as_secs_f64();

        let lines = [
            format!(
                "{messages} from {from:?} to {until:?} after the last operation and fault, {rate:.1} per second"
            ),
            format!("types: {}", self.describe_kinds()),
            format!("links: {}", self.describe_links()),
            format!("the first, after {delay:.3}s: {example}"),
        ];
        let kind = ViolationKind::Traffic(lines.join("\n"));
        Some((*time, PropertyViolation { name: TRAFFIC_STOPS.into(), kind, after: None, values: None }))
    }

    /// Returns the warning that some messages went on and did not count, if any did.
    pub(crate) fn warning(&self) -> Option<String> {
        let node = self.outsider.as_ref()?;
        Some(format!(
            "\"{TRAFFIC_STOPS}\" does not count the messages that go on to {node}, which is no member"
        ))
    }

    fn describe_kinds(&self) -> String {
        let mut kinds: Vec<_> = self.kinds.iter().collect();
        kinds.compact_sort_by_key(|(_, messages)| Reverse(**messages));

        first_of(kinds.iter().map(|(kind, messages)| format!("{messages} `{}`", kind.escape_debug())))
    }

    fn describe_links(&self) -> String {
        let mut links: Vec<_> = self.links.iter().collect();
        links.compact_sort_by_key(|(_, messages)| Reverse(**messages));

        first_of(links.iter().map(|((src, dest), messages)| format!("{messages} {src} → {dest}")))
    }
}

fn first_of(texts: impl ExactSizeIterator<Item = String>) -> String {
    let more = texts.len().saturating_sub(MAX_SHOWN);

    let shown = texts.take(MAX_SHOWN).chain((more > 0).then(|| format!("and {more} more")));
    shown.collect::<Vec<_>>().join(", ")
}
