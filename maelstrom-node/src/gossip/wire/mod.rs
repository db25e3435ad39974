//! The wire format of the gossip protocol, which has a single message type.
//!
//! Its type begins with the name of the gossiped field:
//!
//! ```text
//! {"type":"seen.gossip","$optional":true,"link":[81723,50961,12,0,"b2"],"acks":[7,8],"merged":9,"batch":[31,[4,15]],"group":[10,12]}
//! ```
//!
//! A node draws a random *incarnation* number at each start. The *id* of a delta is the
//! SipHash-2-4 of its text, with a key of zero.
//!
//! - `link` has the sender's incarnation, the receiver's incarnation or `null`, the sender's *position* (the number of
//!   changes to its state), a 0, and flags.
//! - `acks` has the numbers of batches that have arrived. They count only for that incarnation of the receiver.
//! - `merged` comes with `acks`. It is the receiver's latest position whose whole state the sender is known to have.
//! - `batch` has a number and deltas. A batch without deltas is a probe, and is acknowledged at once.
//! - `group` comes with deltas, as `[after, end]`. They may be merged once the sender's position `after` is, and bring
//!   the receiver to the position `end`. A group of several batches adds its number, the index of this batch, and
//!   their count. It is merged when all have arrived. A group for another incarnation of the receiver is ignored.
//!   A receiver may drop batches that it has acknowledged but not merged. The sender sees that in `merged`, and begins again.
//! - `question` comes with a probe. It has the first and last id of a range, and the sum of the sender's ids in that
//!   range, modulo 2⁶⁴.
//! - `answer` comes with the probe's acknowledgement. It has the number of ids in the range, and a sketch of them as in
//!   `repair/sketch.rs`. The sketch is `null` if there are no ids, or if the sums are equal. `[0, ""]` means "ask later".
//! - `roster` is a checksum of the sender's `node_ids`, sent until the first acknowledgement. A receiver with another
//!   checksum reports all its nodes.
//! - `reports` comes with a probe, and has entries `[node, [term, version, suspected, detours]]`. The greater entry for a
//!   node wins. A forgotten node has an odd term.
//!
//! | Flag | The sender |
//! | --- | --- |
//! | `b` | asks the receiver to watch whether it fails, for example because it has deltas to pass on |
//! | `d` | wants this link only temporarily |
//! | `g` | does not want this link; if neither end does, both drop it |
//! | `gw` | keeps this link only for changes that its handlers wait for |
//! | `u` | wants its acknowledgement at once |
//! | `0`, `1`, `2` | has delivered a part of its state, all of it, or the states of all nodes that it reaches |
//! | `+` | with `1`: has also delivered the states of the nodes one hop further, for each such sign |
//!
//! A message is refused as too old if it has none of the flags `0` to `2`, `acks` without `merged`, or deltas without `group`.

pub(crate) mod header;

use maelstrom::{Bytes, NodeId};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _};

use self::header::Header;
use crate::gossip::{merge::delta::Delta, routing::roster::Report, state::log::Position};

/// The number of a batch or a group. A replica uses each once, whichever peer gets it.
pub(crate) type Number = u64;

/// The batch number that marks a batch whose acknowledgement nobody waits for.
pub(crate) const UNTRACKED: Number = 0;

/// The error text for a peer whose protocol version has no groups. Its changes would be merged piece by
/// piece.
pub(crate) const TOO_OLD: &str = "the sender's release of gossip is too old for this node: upgrade all nodes to the release \
                                  that the changelog names first, or stop the whole service to upgrade it";

pub(crate) type Reports = Vec<(NodeId, Report)>;

/// A whole message.
pub(crate) struct Packet {
    pub(crate) header: Header,
    pub(crate) receipt: Receipt,
    pub(crate) roster: Option<u64>,
    pub(crate) content: Content,
}

/// The acknowledgements in a message: what its sender has received from its receiver.
#[derive(Default)]
pub(crate) struct Receipt {
    pub(crate) acks: Vec<Number>,
    pub(crate) merged: Option<Position>,
}

/// What a message carries over its link.
#[derive(Default)]
pub(crate) struct Content {
    pub(crate) batch: Option<Batch>,
    pub(crate) group: Option<PlaceInGroup>,
    pub(crate) reports: Reports,
    pub(crate) question: Option<Question>,
    pub(crate) answer: Option<Answer>,
}

/// Deltas that the receiver acknowledges by their number. A batch without deltas is a *probe*.
#[derive(Clone, Debug)]
pub struct Batch {
    pub(crate) number: Number,
    pub(crate) deltas: Vec<Delta>,
}

/// Deltas that are merged together: the changes of an interval, or all that a repair has found.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Group {
    /// The position in the sender's log up to which the receiver must have merged before this group. It is 0 if the sender knows
    /// that the receiver is ready.
    pub(crate) after: Position,
    /// The position in the sender's log up to which the receiver has the whole state after merging this group.
    pub(crate) end: Position,
    /// Distinguishes this group from another with the same positions, if it has several batches.
    pub(crate) number: Number,
    pub(crate) batches: u64,
}

/// The position of a batch within its group.
#[derive(Clone, Copy, Debug, Hash)]
pub struct PlaceInGroup {
    pub(crate) group: Group,
    pub(crate) index: u64,
}

/// Asks which deltas the receiver has in a range of ids.
#[derive(Clone, Copy, Debug, Hash)]
pub struct Question {
    pub(crate) first: u64,
    pub(crate) last: u64,
    /// The sum of the sender's ids in that range.
    pub(crate) checksum: u64,
}

/// The answer to a question: how the receiver's deltas in the range of ids compare with the sender's.
#[derive(Clone, Debug)]
pub enum Answer {
    Empty,
    Equal {
        count: usize,
    },
    Differs {
        count: usize,
        sketch: Bytes,
    },
    /// The receiver is just getting the state from another peer.
    Later,
}

impl Packet {
    /// Whether the sender's protocol version has no groups.
    pub(crate) fn is_too_old(&self) -> bool {
        let Self { receipt, content, .. } = self;
        let has_deltas = content.batch.as_ref().is_some_and(|batch| !batch.deltas.is_empty());

        has_deltas && content.group.is_none() || !receipt.acks.is_empty() && receipt.merged.is_none()
    }

    /// Returns the peer's answer to the question that this packet acknowledges. A missing answer counts as `Empty`, so such a
    /// peer is sent the whole state.
    pub(crate) fn answer(&self) -> &Answer {
        self.content.answer.as_ref().unwrap_or(&Answer::Empty)
    }
}

impl Group {
    /// Whether the group contains everything that the receiver lacks up to its end position, and so waits for
    /// no other group.
    pub(crate) fn is_independent(self) -> bool {
        self.after == 0
    }
}

impl Content {
    pub(crate) fn probe(number: Number) -> Self {
        Self { batch: Some(Batch { number, deltas: Vec::new() }), ..Self::default() }
    }
}

impl Serialize for Batch {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.number, &self.deltas).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Batch {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (number, deltas) = Deserialize::deserialize(deserializer)?;
        Ok(Self { number, deltas })
    }
}

impl Serialize for PlaceInGroup {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Group { after, end, number, batches } = self.group;

        if batches == 1 {
            [after, end].serialize(serializer)
        } else {
            [after, end, number, self.index, batches].serialize(serializer)
        }
    }
}

impl<'de> Deserialize<'de> for PlaceInGroup {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Vec::deserialize(deserializer)?[..] {
            [after, end] => Ok(Self { group: Group { after, end, number: UNTRACKED, batches: 1 }, index: 0 }),
            [after, end, number, index, batches] if index < batches => {
                Ok(Self { group: Group { after, end, number, batches }, index })
            }
            _ => Err(D::Error::custom(
                "expected `[after, end]`, or `[after, end, number, index, count]` with an index below the count",
            )),
        }
    }
}

impl Serialize for Question {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        [self.first, self.last, self.checksum].serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Question {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let [first, last, checksum] = Deserialize::deserialize(deserializer)?;
        Ok(Self { first, last, checksum })
    }
}

impl Serialize for Answer {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let no_sketch = Bytes::default();
        let count_and_sketch = match self {
            Self::Empty => (0, None),
            Self::Equal { count } => (*count, None),
            Self::Differs { count, sketch } => (*count, Some(sketch)),
            Self::Later => (0, Some(&no_sketch)),
        };
        count_and_sketch.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Answer {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(match Deserialize::deserialize(deserializer)? {
            (0, None) => Self::Empty,
            (0, Some(_)) => Self::Later,
            (count, None) => Self::Equal { count },
            (count, Some(sketch)) => Self::Differs { count, sketch },
        })
    }
}
