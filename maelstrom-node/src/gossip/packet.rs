//! What the one message of the protocol consists of. `docs/wire.md` shows its JSON.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{Replica, log::Position, replicated::Delta};

/// The number of a batch. A replica uses each once, whichever peer gets it.
pub(super) type Number = u64;

/// Deltas that the receiver acknowledges by their number. A batch without deltas is a *probe*.
pub(super) type Batch = (Number, Vec<Delta>);

/// The states of other replicas that a replica is known to include.
pub(super) type Summary = Vec<(Replica, Position)>;

/// Why one end has a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Tie {
    /// It always wants the link, and so greets the other end after a restart.
    Neighbour,
    /// It wants the link while some node is away.
    Detour,
    /// It only serves the other end.
    Guest,
}

/// What every message says about its link.
#[derive(Clone, Copy, Debug)]
pub struct Header {
    /// The [life](Replica) of the sender.
    pub(super) life: u64,
    /// The life of the receiver that `known` and the acknowledgements are meant for.
    pub(super) your_life: Option<u64>,
    /// The position of the sender's state.
    pub(super) head: Position,
    /// The position up to which the receiver has the sender's state.
    pub(super) known: Position,
    pub(super) tie: Tie,
    /// Whether the sender has deltas that another of its peers has not acknowledged.
    pub(super) is_busy: bool,
    /// Whether the sender needs a [`Summary`].
    pub(super) asks: bool,
}

/// It is most of a typical message, so it is a list, and its flags are letters.
impl Serialize for Header {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let flags = [
            (self.asks, 'a'),
            (self.is_busy, 'b'),
            (self.tie == Tie::Detour, 'd'),
            (self.tie == Tie::Guest, 'g'),
        ];
        let flags: String =
            flags.into_iter().filter_map(|(is_set, letter)| is_set.then_some(letter)).collect();

        (self.life, self.your_life, self.head, self.known, flags).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Header {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (life, your_life, head, known, flags): (_, _, _, _, String) =
            Deserialize::deserialize(deserializer)?;

        let tie = if flags.contains('d') {
            Tie::Detour
        } else if flags.contains('g') {
            Tie::Guest
        } else {
            Tie::Neighbour
        };
        Ok(Self {
            life,
            your_life,
            head,
            known,
            tie,
            is_busy: flags.contains('b'),
            asks: flags.contains('a'),
        })
    }
}
