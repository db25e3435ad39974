//! The anomalies of transactions.
//!
//! Source: Adya, "Weak Consistency" (1999), for most; Elle 0.2.2 for the names, and for which implies which.

use std::{collections::BTreeSet, fmt};

macro_rules! anomalies {
    ($($anomaly:ident $name:literal [$($implied:ident)*])+) => {
        /// An anomaly in a history of transactions.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
        pub(crate) enum Anomaly {
            $($anomaly,)+
        }

        impl Anomaly {
            /// All anomalies, in the order of their declaration.
            pub(crate) const ALL: &[Self] = &[$(Self::$anomaly,)+];

            /// The name in results.
            pub(crate) fn name(self) -> &'static str {
                match self {
                    $(Self::$anomaly => $name,)+
                }
            }

            /// Returns the anomalies that it implies directly.
            fn implies(self) -> &'static [Self] {
                match self {
                    $(Self::$anomaly => &[$(Self::$implied,)*],)+
                }
            }
        }
    };
}

// A cycle without edges of processes or real time is a special case of the one with them.
anomalies! {
    G0 "G0" [G1c G0Process]
    G0Process "G0-process" [G1cProcess G0Realtime]
    G0Realtime "G0-realtime" [G1cRealtime]
    G1a "G1a" []
    G1b "G1b" []
    G1c "G1c" [G1cProcess]
    G1cProcess "G1c-process" [G1cRealtime]
    G1cRealtime "G1c-realtime" []
    GSingleItem "G-single-item" [GSingle GSingleItemProcess GNonadjacentItem]
    GSingleItemProcess "G-single-item-process" [GSingleProcess GSingleItemRealtime GNonadjacentItemProcess]
    GSingleItemRealtime "G-single-item-realtime" [GSingleRealtime GNonadjacentItemRealtime]
    GSingle "G-single" [GNonadjacent GSingleProcess]
    GSingleProcess "G-single-process" [GNonadjacentProcess GSingleRealtime]
    GSingleRealtime "G-single-realtime" [GNonadjacentRealtime]
    GNonadjacentItem "G-nonadjacent-item" [GNonadjacent G2Item GNonadjacentItemProcess]
    GNonadjacentItemProcess "G-nonadjacent-item-process" [GNonadjacentProcess G2ItemProcess GNonadjacentItemRealtime]
    GNonadjacentItemRealtime "G-nonadjacent-item-realtime" [G2ItemRealtime GNonadjacentRealtime]
    GNonadjacent "G-nonadjacent" [G2 GNonadjacentProcess]
    GNonadjacentProcess "G-nonadjacent-process" [G2Process GNonadjacentRealtime]
    GNonadjacentRealtime "G-nonadjacent-realtime" [G2Realtime]
    G2Item "G2-item" [G2 G2ItemProcess]
    G2ItemProcess "G2-item-process" [G2Process G2ItemRealtime]
    G2ItemRealtime "G2-item-realtime" [G2Realtime]
    G2 "G2" [G2Process]
    G2Process "G2-process" [G2Realtime]
    G2Realtime "G2-realtime" []
    Internal "internal" []
    FutureRead "future-read" [G1c]
    DirtyUpdate "dirty-update" [G1a]
    IncompatibleOrder "incompatible-order" [G1a]
    LostUpdate "lost-update" [G2Item]
    DuplicateElements "duplicate-elements" []
    CyclicVersions "cyclic-versions" []
    EmptyTransactionGraph "empty-transaction-graph" []
    CycleSearchTimeout "cycle-search-timeout" []
    Pl1CycleExists "PL-1-cycle-exists" []
    Pl2CycleExists "PL-2-cycle-exists" []
    PlSiCycleExists "PL-SI-cycle-exists" []
    Pl299CycleExists "PL-2.99-cycle-exists" []
    Pl3CycleExists "PL-3-cycle-exists" []
    StrongSessionPl1CycleExists "strong-session-PL-1-cycle-exists" []
    StrongSessionPl2CycleExists "strong-session-PL-2-cycle-exists" []
    StrongSessionSiCycleExists "strong-session-snapshot-isolation-cycle-exists" []
    StrongSessionSerializableCycleExists "strong-session-serializable-cycle-exists" []
    StrongPl1CycleExists "strong-PL-1-cycle-exists" []
    StrongPl2CycleExists "strong-PL-2-cycle-exists" []
    StrongSiCycleExists "strong-snapshot-isolation-cycle-exists" []
    PlSsCycleExists "PL-SS-cycle-exists" []
    // Elle does not have these two.
    PhantomRead "phantom-read" []
    ResponseMismatch "response-mismatch" []
}

impl Anomaly {
    /// Whether this anomaly comes from the search for cycles: a kind of cycle, the existence of one, or a timeout of the search.
    pub(crate) fn is_of_cycles(self) -> bool {
        self <= Self::G2Realtime && !matches!(self, Self::G1a | Self::G1b)
            || (Self::CycleSearchTimeout..=Self::PlSsCycleExists).contains(&self)
    }

    /// Returns the name of the model that a `…-cycle-exists` anomaly violates.
    pub(crate) fn model(self) -> &'static str {
        self.name().trim_end_matches("-cycle-exists")
    }

    /// Returns this anomaly and all that it implies, directly or indirectly.
    pub(crate) fn implied(self) -> Anomalies {
        let mut all = Anomalies::from([self]);
        let mut open = vec![self];
        while let Some(anomaly) = open.pop() {
            open.extend(anomaly.implies().iter().filter(|implied| all.insert(**implied)));
        }
        all
    }
}

impl fmt::Display for Anomaly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

pub(crate) type Anomalies = BTreeSet<Anomaly>;
