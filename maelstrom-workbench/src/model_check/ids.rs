//! The interned ids of which a state consists. Each is an index into one table.

macro_rules! ids {
    ($($(#[$doc:meta])* $name:ident,)*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub(crate) struct $name(u32);

        impl $name {
            #[inline]
            pub(crate) fn new(index: usize) -> Self {
                Self(u32::try_from(index).expect("a table has fewer than 2³² entries"))
            }

            #[inline]
            pub(crate) fn index(self) -> usize {
                self.0 as usize
            }
        }
    )*};
}

ids! {
    /// A node, by its position in the test's list of names.
    NodeIndex,
    /// A client, by the position of its script.
    ClientIndex,
    /// A message. Equal messages have the same id.
    MessageId,
    /// The `init` of a node that joins.
    InitId,
    /// The nodes' membership and versions, with the remaining budget for changing them.
    RosterId,
    /// The messages and calls that are for a node which has stopped since they were sent.
    StrandedId,
    /// A state of one participant.
    LocalStateId,
    /// The states of a node that differ only in its tasks and timers.
    ViewId,
    /// What all clients have done and seen.
    HistoryId,
    /// The memory of the test's properties, and their findings so far.
    PastId,
    /// The in-flight messages that timers have to wait for when delays are bounded.
    DelaysId,
    /// A state of the cluster, in the order in which the search found them.
    StateId,
}

impl LocalStateId {
    pub(super) const NOT_STARTED: Self = Self(0);
}

impl RosterId {
    pub(super) const INITIAL: Self = Self(0);
}

impl StrandedId {
    pub(super) const NONE: Self = Self(0);
}

impl DelaysId {
    /// Delays are not bounded.
    pub(super) const NONE: Self = Self(0);
    /// A timer has overtaken a message by more than the bound, so no run gets to this state.
    pub(super) const EXCEEDED: Self = Self(1);
}

impl StateId {
    pub(super) const INITIAL: Self = Self(0);
}

/// The sender or the receiver of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Address {
    Node(NodeIndex),
    /// All of Maelstrom's services are one participant.
    Services,
    Client(ClientIndex),
}

impl Address {
    #[inline]
    pub(super) fn is_node(self) -> bool {
        matches!(self, Self::Node(_))
    }

    #[inline]
    pub(super) fn is_client(self) -> bool {
        matches!(self, Self::Client(_))
    }
}
