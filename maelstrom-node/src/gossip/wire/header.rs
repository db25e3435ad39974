//! [`Header`], the link metadata in every gossip message.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _};

use super::TOO_OLD;
use crate::gossip::state::log::Position;

/// The value of the fourth number in the field `link`. It has no meaning, but peers require it.
const UNUSED: u64 = 0;

/// The link metadata that every gossip message carries.
#[derive(Clone, Copy, Debug, Default)]
pub struct Header {
    /// The [incarnation](crate::gossip::Replica) of the sender.
    pub(crate) incarnation: u64,
    /// The incarnation of the receiver that `reach`, the group and the acknowledgements are meant for.
    pub(crate) your_incarnation: Option<u64>,
    /// The position of the sender's state.
    pub(crate) head: Position,
    pub(crate) role: LinkRole,
    pub(crate) reach: Reach,
    /// Whether the receiver has to notice if the sender fails, since others depend on that.
    pub(crate) needs_watching: bool,
    /// Whether a handler waits for the acknowledgement.
    pub(crate) is_urgent: bool,
}

/// The reason why one end of a link keeps that link open.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum LinkRole {
    /// This end always wants the link, and so greets the other after a restart.
    Neighbour,
    /// This end wants the link for now, as a way around a broken one.
    Detour,
    /// This end keeps the link to count replicas, and sends changes on it only while a handler waits for them.
    Standby,
    /// This end keeps the link only because the other end wants it.
    #[default]
    Guest,
}

/// The set of nodes whose states the receiver has got from the sender since the link was established.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Reach {
    #[default]
    Nobody,
    /// The nodes up to this many hops from the receiver. All of them may have just started too.
    Hops(usize),
    /// All nodes that the sender reaches without the receiver.
    All,
}

impl LinkRole {
    /// Whether this end wants all changes to flow on the link.
    pub(crate) fn is_route(self) -> bool {
        matches!(self, Self::Neighbour | Self::Detour)
    }

    fn flags(self) -> &'static str {
        match self {
            Self::Neighbour => "",
            Self::Detour => "d",
            Self::Standby => "gw",
            Self::Guest => "g",
        }
    }

    fn from_flags(flags: &str) -> Self {
        [Self::Detour, Self::Standby, Self::Guest]
            .into_iter()
            .find(|role| flags.contains(role.flags()))
            .unwrap_or(Self::Neighbour)
    }
}

impl Reach {
    pub(crate) const SENDER: Self = Self::Hops(1);

    /// Returns the reach that a node can forward after it has received this reach.
    pub(crate) fn passed_on(self) -> Self {
        match self {
            Self::Nobody => Self::SENDER,
            Self::Hops(hops) => Self::Hops(hops + 1),
            Self::All => Self::All,
        }
    }

    fn flags(self) -> String {
        match self {
            Self::Nobody => "0".to_owned(),
            Self::Hops(hops) => "1".to_owned() + &"+".repeat(hops - 1),
            Self::All => "2".to_owned(),
        }
    }

    fn from_flags(flags: &str) -> Option<Self> {
        flags.chars().find_map(|flag| match flag {
            '0' => Some(Self::Nobody),
            '1' => Some(Self::Hops(1 + flags.matches('+').count())),
            '2' => Some(Self::All),
            _ => None,
        })
    }
}

/// Serializes the header as a list, with its flags as letters, because it makes up most of a typical message.
impl Serialize for Header {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let watching = if self.needs_watching { "b" } else { "" };
        let urgency = if self.is_urgent { "u" } else { "" };
        let flags = [watching, urgency, self.role.flags(), &self.reach.flags()].concat();

        (self.incarnation, self.your_incarnation, self.head, UNUSED, flags).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Header {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (incarnation, your_incarnation, head, _, flags): (_, _, _, u64, String) =
            Deserialize::deserialize(deserializer)?;
        let reach = Reach::from_flags(&flags).ok_or_else(|| D::Error::custom(TOO_OLD))?;

        Ok(Self {
            incarnation,
            your_incarnation,
            head,
            role: LinkRole::from_flags(&flags),
            reach,
            needs_watching: flags.contains('b'),
            is_urgent: flags.contains('u'),
        })
    }
}
