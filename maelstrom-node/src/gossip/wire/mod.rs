//! What the one message of the protocol consists of.
//!
//! Its type begins with the name of the gossiped field:
//!
//! ```text
//! {"type":"seen.gossip","$optional":true,"link":[81723,50961,12,0,"b2"],"acks":[7,8],"batch":[31,[4,15]]}
//! ```
//!
//! A node draws a random *incarnation* number at each start (`life` in the code). The *id* of a delta is the
//! SipHash-2-4 of its text, with a key of zero.
//!
//! - `link` has the sender's incarnation, the receiver's incarnation or `null`, the number of changes to the sender's
//!   state, a 0, and flags.
//! - `acks` has the numbers of batches that have arrived. They count only for that incarnation of the receiver.
//! - `batch` has a number and deltas. A batch without deltas is a probe, and is acknowledged at once.
//! - `question` comes with a probe. It has the first and last id of a range, and the sum of the sender's ids in that
//!   range, modulo 2⁶⁴.
//! - `answer` comes with the probe's acknowledgement. It has the number of ids in the range, and a sketch of them as in
//!   `sketch.rs`. The sketch is `null` if there are no ids, or if the sums are equal.
//! - `roster` is a checksum of the sender's `node_ids`, sent until the first acknowledgement. A receiver with another
//!   checksum reports all its nodes.
//! - `reports` comes with a probe, and has entries `[node, [term, version, away, detours]]`. The greater entry for a
//!   node wins. A forgotten node has an odd term.
//!
//! | Flag | The sender |
//! | --- | --- |
//! | `b` | asks the receiver to watch whether it fails, for example because it has deltas to pass on |
//! | `d` | wants this link only temporarily |
//! | `g` | does not want this link; if neither end does, both drop it |
//! | `u` | wants its acknowledgement at once |
//! | `0`, `1`, `2` | has delivered a part of its state, all of it, or also the states of its other peers |
//!
//! An earlier release sends no `answer`, and therefore gets the whole state. Its flag `a` is answered with `"has": []`,
//! which makes it send its own state. Its fourth number in `link` tells how many of its changes have arrived.

use maelstrom::{Bytes, NodeId};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::gossip::{merge::delta::Delta, routing::roster::Report, state::log::Position};

/// The number of a batch. A replica uses each once, whichever peer gets it.
pub(crate) type Number = u64;

/// The number of batches whose acknowledgement nothing waits for.
pub(crate) const UNTRACKED: Number = 0;

/// Deltas that the receiver acknowledges by their number. A batch without deltas is a *probe*.
pub(crate) type Batch = (Number, Vec<Delta>);

/// The first and the last id of some deltas, and a checksum of the sender's ids in that range.
pub(crate) type Question = (u64, u64, u64);

/// The number of ids in the range of a question. Unless there are none or the checksum fits, a sketch of them follows.
pub(crate) type Answer = (usize, Option<Bytes>);

pub(crate) type Reports = Vec<(NodeId, Report)>;

/// What a message has besides its header and its acknowledgements.
#[derive(Default)]
pub(crate) struct Content {
    pub(crate) batch: Option<Batch>,
    pub(crate) reports: Reports,
    pub(crate) question: Option<Question>,
    pub(crate) answer: Option<Answer>,
    /// Tells a peer of an earlier release, which [asks](Header::asks), to send its whole state.
    pub(crate) wants_all: bool,
}

/// Why one end has a link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum Tie {
    /// It always wants the link, and so greets the other end after a restart.
    Neighbour,
    /// It wants the link for now: as a detour, or to count replicas.
    Extra,
    /// It only serves the other end.
    #[default]
    Guest,
}

/// How much of the sender's state the receiver has got since they met.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Transfer {
    Partial,
    /// All that the sender had then. The sender may have just started too.
    Own,
    /// Also what the sender's other peers had.
    Complete,
}

/// What every message says about its link.
#[derive(Clone, Copy, Debug, Default)]
pub struct Header {
    /// The [life](crate::gossip::Replica) of the sender.
    pub(crate) life: u64,
    /// The life of the receiver that `transfer` and the acknowledgements are meant for.
    pub(crate) your_life: Option<u64>,
    /// The position of the sender's state.
    pub(crate) head: Position,
    pub(crate) tie: Tie,
    pub(crate) transfer: Option<Transfer>,
    /// Whether the receiver has to notice if the sender fails, since others depend on that.
    pub(crate) needs_watching: bool,
    /// Whether a handler waits for the acknowledgement.
    pub(crate) is_urgent: bool,
    /// Only from an earlier release, in place of `transfer`: the position up to which the receiver has the sender's state.
    pub(crate) known: Position,
    /// Only from an earlier release: whether the sender waits to be told what the receiver has.
    pub(crate) asks: bool,
}

const TIES: [(Tie, char); 2] = [(Tie::Extra, 'd'), (Tie::Guest, 'g')];
const TRANSFERS: [(Transfer, char); 3] =
    [(Transfer::Partial, '0'), (Transfer::Own, '1'), (Transfer::Complete, '2')];

impl Content {
    pub(crate) fn batch(number: Number, deltas: Vec<Delta>) -> Self {
        Self { batch: Some((number, deltas)), ..Self::default() }
    }
}

/// It is most of a typical message, so it is a list, and its flags are letters.
impl Serialize for Header {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let flags = [(self.needs_watching, 'b'), (self.is_urgent, 'u')]
            .into_iter()
            .chain(TIES.map(|(tie, letter)| (self.tie == tie, letter)))
            .chain(TRANSFERS.map(|(transfer, letter)| (self.transfer == Some(transfer), letter)));
        let flags: String = flags.filter_map(|(is_set, letter)| is_set.then_some(letter)).collect();

        (self.life, self.your_life, self.head, self.known, flags).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Header {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (life, your_life, head, known, flags): (_, _, _, _, String) =
            Deserialize::deserialize(deserializer)?;

        Ok(Self {
            life,
            your_life,
            head,
            tie: find_flag(&TIES, &flags).unwrap_or(Tie::Neighbour),
            transfer: find_flag(&TRANSFERS, &flags),
            needs_watching: flags.contains('b'),
            is_urgent: flags.contains('u'),
            known,
            asks: flags.contains('a'),
        })
    }
}

fn find_flag<T: Copy>(meanings: &[(T, char)], flags: &str) -> Option<T> {
    meanings.iter().find(|(_, letter)| flags.contains(*letter)).map(|(meaning, _)| *meaning)
}
