//! Which reductions a search uses. They leave out states that no check could tell from others.
//!
//! Some rest on an assumption that the search verifies as it goes. If one turns out wrong, it begins again without that.

use std::collections::BTreeSet;

use super::{Bounds, messages::Message};

/// Each type costs a new beginning of the search. A node with more of them is unlikely to gain anything.
const MAX_REVIVING_TYPES: usize = 4;

/// The default has none.
#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Reductions {
    /// Whether histories with the same summary are one.
    pub(super) summarises_histories: bool,
    /// Whether nodes are taken not to tell clients apart, so that one stands for all that are idle.
    pub(super) has_anonymous_clients: bool,
    /// Whether no time is taken to pass, so that it makes no difference which call would time out first.
    pub(super) freezes_time: bool,
    /// Whether a reply that nobody awaits arrives at once.
    pub(super) settles_replies: bool,
    /// Whether a message that is inert now is taken to stay so, and arrives at once.
    settles_messages: bool,
    /// The types for which that was wrong.
    reviving_types: BTreeSet<String>,
    /// Whether liveness properties are taken to have no memory, and so see only the ends of traces.
    pub(super) defers_liveness: bool,
}

/// Why a reduction does not apply to a test.
#[derive(Clone)]
pub(super) enum Refutation {
    /// A message of this type has an effect in a state after one in which it has none.
    RevivingType(String),
    /// Verifying that messages stay inert takes longer than the search.
    CostlyVerification,
    LivenessRemembers,
    ClientsAreKnown,
    /// A node needs time to start or reads its clock, or a client waits for a node's timer.
    TimeMatters,
}

impl Reductions {
    /// Returns all that these bounds allow.
    pub(super) fn within(bounds: Bounds) -> Self {
        if !bounds.has_reductions {
            return Self::default();
        }

        Self {
            summarises_histories: true,
            has_anonymous_clients: true,
            freezes_time: bounds.timers == 0 && bounds.after.is_zero() && !bounds.has_synchronized_clocks,
            settles_replies: true,
            settles_messages: true,
            reviving_types: BTreeSet::new(),
            defers_liveness: true,
        }
    }

    #[inline]
    pub(super) fn may_settle(&self, message: &Message) -> bool {
        self.settles_messages
            && (self.reviving_types.is_empty() || !self.reviving_types.contains(&message.label().kind))
    }

    pub(super) fn withdraw(&mut self, refutation: Refutation) {
        match refutation {
            Refutation::RevivingType(kind) if self.reviving_types.len() < MAX_REVIVING_TYPES => {
                self.reviving_types.insert(kind);
            }
            Refutation::RevivingType(_) | Refutation::CostlyVerification => self.settles_messages = false,
            Refutation::LivenessRemembers => self.defers_liveness = false,
            Refutation::ClientsAreKnown => self.has_anonymous_clients = false,
            Refutation::TimeMatters => self.freezes_time = false,
        }
    }
}
