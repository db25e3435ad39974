//! Faults of single messages, in schedules and in histories.

use std::{fmt, time::Duration};

use maelstrom_check::__private::format;
use smol_str::SmolStr;

use super::LinkFaultKind;
use crate::{Value, base::history::nanos::nanos};

/// How many faults a summary lists; earlier ones are counted.
const MAX_LISTED: usize = 4;

/// The maximum time by which a fault begins to wait before its message was originally sent. In a shrunk run the message may come
/// earlier.
const MAX_LEAD: Duration = Duration::from_millis(50);

/// A fault of one message between nodes, or between a node and a service.
///
/// It finds its message by link, kind and time. Unlike the message's id, these hardly change when other steps of a
/// schedule are removed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[non_exhaustive]
pub struct MessageFault {
    /// The sender.
    pub from: SmolStr,
    /// The receiver.
    pub to: SmolStr,
    /// The message's [kind](crate::journal::message_kind).
    pub kind: SmolStr,
    /// The number of matching messages that are skipped first. This distinguishes messages that are sent at the same time.
    pub skip: u32,
    /// What happens to it.
    pub fate: Fate,
}

/// What a [`MessageFault`](crate::nemesis::MessageFault) does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Fate {
    /// The next such message is lost.
    Drop,
    /// The next such message has this latency.
    Delay(Duration),
    /// The message that arrived about this long ago arrives again now, also through a partition.
    Copy(Duration),
    /// The next such message has at least this latency, and is not overtaken: the later messages of its link wait for it.
    #[non_exhaustive]
    Hold {
        /// The time from its sending to its arrival.
        latency: Duration,
    },
}

/// A fault that has hit a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageEvent {
    /// When the message was sent, or when its copy arrived, in ns by the history's clock.
    pub time: u64,
    /// The message's id in the journal.
    pub id: u64,
    /// The fault. That of a copy has the exact age of the message.
    pub fault: MessageFault,
    /// The types in the message, if it is a batch of reliable ones.
    pub(crate) carries: Option<String>,
}

impl MessageFault {
    /// The names in histories and schedules.
    pub(crate) const NAMES: [&'static str; 4] =
        ["drop-message", "delay-message", "copy-message", "hold-message"];

    /// Creates the fault of the first message that fits.
    pub fn new(from: &str, to: &str, kind: &str, fate: Fate) -> Self {
        Self { from: from.into(), to: to.into(), kind: kind.into(), skip: 0, fate }
    }

    /// Returns the time at which a fault begins to wait for a message that was `sent`. That is midway since the `previous`
    /// message of the same link and kind, which tolerates the most change in the times of both, but at most `MAX_LEAD` early.
    pub(crate) fn start_of_wait(sent: Duration, previous: Duration) -> Duration {
        sent.saturating_sub(MAX_LEAD.min(sent.saturating_sub(previous) / 2))
    }

    /// Returns its value in a schedule, or with the `id` of its message the value in a history.
    pub(crate) fn details(&self, id: Option<u64>) -> Value {
        let mut members: Vec<(&str, Value)> = vec![
            ("from", self.from.as_str().into()),
            ("to", self.to.as_str().into()),
            ("type", self.kind.as_str().into()),
        ];

        match self.fate {
            Fate::Drop => {}
            Fate::Delay(latency) | Fate::Hold { latency } => members.push(("latency", nanos(latency).into())),
            Fate::Copy(age) => members.push(("age", nanos(age).into())),
        }
        match id {
            Some(id) => members.push(("id", id.into())),
            None if self.skip > 0 => members.push(("skip", u64::from(self.skip).into())),
            None => {}
        }
        Value::object(members)
    }

    /// Reads a fault that has one of the [names](Self::NAMES). The error is what the value lacks.
    pub(crate) fn from_details(name: &str, details: &Value) -> Result<Self, String> {
        let text = |member: &str| {
            let text = details.get(member).and_then(Value::as_str);
            text.ok_or_else(|| format!("a `{member}`, which is a string"))
        };
        let number = |member: &str| details.get(member)?.as_i64().and_then(|it| u64::try_from(it).ok());
        let time = |member: &str| {
            number(member).map(Duration::from_nanos).ok_or_else(|| format!("its `{member}` in nanoseconds"))
        };

        let [_, delay, copy, hold] = Self::NAMES;
        let fate = match name {
            _ if name == delay => Fate::Delay(time("latency")?),
            _ if name == hold => Fate::Hold { latency: time("latency")? },
            _ if name == copy => Fate::Copy(time("age")?),
            _ => Fate::Drop,
        };
        let skip = match details.get("skip") {
            Some(_) => number("skip").and_then(|it| it.try_into().ok()).ok_or("a count as its `skip`")?,
            None => 0,
        };
        Ok(Self { skip, ..Self::new(text("from")?, text("to")?, text("type")?, fate) })
    }
}

impl Fate {
    /// The name in histories and schedules.
    pub(crate) fn name(self) -> &'static str {
        let [drop, delay, copy, hold] = MessageFault::NAMES;

        match self {
            Self::Drop => drop,
            Self::Delay(_) => delay,
            Self::Copy(_) => copy,
            Self::Hold { .. } => hold,
        }
    }

    /// Returns the latency that it gives its message, if it makes that message late.
    pub(crate) fn latency(self) -> Option<Duration> {
        match self {
            Self::Delay(latency) | Self::Hold { latency } => Some(latency),
            Self::Drop | Self::Copy(_) => None,
        }
    }

    /// Returns the kind of link fault that has the same effect on random messages.
    pub(super) fn link_fault(self) -> LinkFaultKind {
        match self {
            Self::Drop => LinkFaultKind::Loss,
            Self::Delay(_) => LinkFaultKind::Reorder,
            Self::Copy(_) => LinkFaultKind::Duplicate,
            Self::Hold { .. } => LinkFaultKind::Slow,
        }
    }
}

impl MessageEvent {
    /// The field of its entry in a history that has what it [`carries`](Self::carries).
    pub(crate) const CARRIES: &str = "carries";

    /// Describes it without its own time: `` `vote` from n1 to n0 was dropped ``.
    pub fn what(&self) -> String {
        let message = self.message();

        match self.fault.fate {
            Fate::Drop => format!("{message} was dropped"),
            // The run may have ended before it arrived.
            Fate::Delay(latency) => format!("{message} was delayed by {}", format::time(nanos(latency))),
            Fate::Hold { latency } => {
                format!("{message} held up its link for {}", format::time(nanos(latency)))
            }
            Fate::Copy(age) => {
                let MessageFault { from, to, .. } = &self.fault;
                format!(
                    "a copy of `{}` from {from} reached {to} {} late",
                    self.kind(),
                    format::time(nanos(age))
                )
            }
        }
    }

    /// Describes the arrival of its message, at this time by the history's clock.
    pub(crate) fn arrival(&self, time: u64) -> String {
        format!("{} arrived after {}", self.message(), format::time(time.saturating_sub(self.time)))
    }

    /// Says that its message has not arrived in time to matter.
    pub(crate) fn absence(&self) -> String {
        format!("{} was sent, and had not arrived by the failure", self.message())
    }

    fn message(&self) -> String {
        format!("`{}` from {} to {}", self.kind(), self.fault.from, self.fault.to)
    }

    fn kind(&self) -> &str {
        self.carries.as_deref().unwrap_or(&self.fault.kind)
    }
}

/// ``at 2.20 s `vote` from n1 to n0 was dropped``.
impl fmt::Display for MessageEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "at {} {}", format::seconds(self.time), self.what())
    }
}

/// Describes faults of single messages in one sentence, if there are any.
pub(super) fn summary(events: Vec<&MessageEvent>) -> Option<String> {
    match events.len() {
        0 => None,
        1..=MAX_LISTED => Some(events.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")),
        count => Some(format!("faults hit {count} single messages; last, {}", events[count - 1])),
    }
}
