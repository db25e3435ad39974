//! Typed rows over the columns of [`Messages`]. Only this file knows the codes that the columns store.

use super::Messages;
use crate::base::journal::{Cause, EventKind};

/// The code of a missing number.
const NONE: i64 = -1;

/// The codes of causes other than a message, whose code is its id.
const CAUSE_TIMER: i64 = -1;
const CAUSE_UNKNOWN: i64 = -2;
const CAUSE_OPERATION: i64 = -3;

/// The outcome of a message. Its discriminant is its code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// The message was delivered.
    Received = 0,
    /// The network dropped it.
    Lost = 1,
    /// A partition stopped it.
    Partitioned = 2,
    /// The message's receiver was down.
    ReceiverDown = 3,
    /// The message was still in flight when the run ended.
    InFlight = 4,
}

/// A message of a report. Times are in µs, by the history's clock.
#[derive(Clone, Copy, Debug)]
pub struct MessageRow<'m> {
    columns: &'m Messages,
    row: usize,
}

impl Delivery {
    /// The outcomes that are counted, in the order of their codes.
    pub(super) const ENDED: [Self; 4] = [Self::Received, Self::Lost, Self::Partitioned, Self::ReceiverDown];

    pub(super) fn after(event: EventKind) -> Self {
        match event {
            EventKind::Receive => Self::Received,
            EventKind::Lost => Self::Lost,
            EventKind::Partitioned => Self::Partitioned,
            EventKind::ReceiverDown => Self::ReceiverDown,
            EventKind::Send => Self::InFlight,
        }
    }

    /// Returns its name in `results.json`.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Received => "received",
            Self::Lost => "lost",
            Self::Partitioned => "partitioned",
            Self::ReceiverDown => "gone",
            Self::InFlight => "in flight",
        }
    }

    pub(super) fn code(self) -> u8 {
        self as u8
    }

    fn from_code(code: u8) -> Self {
        Self::ENDED.get(usize::from(code)).copied().unwrap_or(Self::InFlight)
    }
}

impl Messages {
    /// Returns the messages of the sample, in the order in which they were sent.
    #[doc(hidden)]
    pub fn rows(&self) -> impl DoubleEndedIterator<Item = MessageRow<'_>> {
        (0..self.len()).map(|row| MessageRow { columns: self, row })
    }

    /// Returns the message that a [`Propagation`](super::Propagation) refers to, if it is in the sample.
    #[doc(hidden)]
    pub fn row_with_id(&self, id: i64) -> Option<MessageRow<'_>> {
        Some(MessageRow { columns: self, row: self.position_of(id)? })
    }

    pub(super) fn position_of(&self, id: i64) -> Option<usize> {
        self.id.binary_search(&decode(id)?).ok()
    }
}

impl<'m> MessageRow<'m> {
    /// The network's number of the message.
    pub fn id(self) -> u64 {
        self.columns.id[self.row]
    }

    /// The sender.
    pub fn src(self) -> &'m str {
        &self.columns.words[self.columns.src[self.row]]
    }

    /// The receiver.
    pub fn dest(self) -> &'m str {
        &self.columns.words[self.columns.dest[self.row]]
    }

    /// The [kind](crate::journal::message_kind).
    pub fn kind(self) -> &'m str {
        &self.columns.words[self.columns.kind[self.row]]
    }

    /// The first fields of the body.
    pub fn text(self) -> &'m str {
        &self.columns.words[self.columns.text[self.row]]
    }

    /// The time at which it was sent.
    pub fn sent(self) -> i64 {
        self.columns.sent[self.row]
    }

    /// The time of its outcome, unless it is in flight.
    pub fn ended(self) -> Option<i64> {
        (self.delivery() != Delivery::InFlight).then(|| self.sent() + self.columns.took[self.row])
    }

    /// The outcome. A duplicated message was received if one of its copies was.
    pub fn delivery(self) -> Delivery {
        Delivery::from_code(self.columns.end[self.row])
    }

    /// The outcomes of its further copies, each with its time.
    pub fn duplicates(self) -> impl Iterator<Item = (Delivery, i64)> {
        let own = self.columns.further_ends.iter().filter(move |(id, ..)| *id == self.id());
        own.map(move |(_, end, took)| (Delivery::from_code(*end), self.sent() + took))
    }

    /// The event that made its sender send it, if that is known.
    pub fn cause(self) -> Option<Cause> {
        match self.columns.cause[self.row] {
            CAUSE_TIMER => Some(Cause::Timer),
            CAUSE_UNKNOWN => None,
            CAUSE_OPERATION => self.operation().map(Cause::Operation),
            id => decode(id).map(Cause::Message),
        }
    }

    /// The id of the request that it answers.
    pub fn answers(self) -> Option<u64> {
        decode(self.columns.answers[self.row])
    }

    /// The operation that led to it, by the index of its invocation.
    pub fn operation(self) -> Option<usize> {
        decode(self.columns.operation[self.row])
    }
}

pub(super) fn encode_cause(cause: Option<Cause>) -> i64 {
    match cause {
        Some(Cause::Message(id)) => encode(Some(id)),
        Some(Cause::Timer) => CAUSE_TIMER,
        Some(Cause::Operation(_)) => CAUSE_OPERATION,
        None => CAUSE_UNKNOWN,
    }
}

pub(super) fn encode<T: TryInto<i64>>(number: Option<T>) -> i64 {
    number.map_or(NONE, |number| number.try_into().unwrap_or(i64::MAX))
}

fn decode<T: TryFrom<i64>>(code: i64) -> Option<T> {
    if code == NONE { None } else { code.try_into().ok() }
}
