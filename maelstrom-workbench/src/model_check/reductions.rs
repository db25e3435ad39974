//! State-space reductions, which skip states that no check could distinguish from others. A valid verdict
//! depends on each of them being sound.
//!
//! A search begins with all that its bounds allow, and checks their assumptions as it goes. After a [`Refutation`] it
//! begins again without the refuted one. [`Bounds::without_reductions`] turns all five off, and replays, walks and the
//! step debugger use none. So a wrong reduction can hide a counterexample, but can't invent one.
//!
//! Tests are named by their file below `tests/library`. Two deep tests cover the reductions together: `reductions.rs`
//! compares searches with and without them, and `tests/differential` compares a search with a naive enumeration.
//!
//! # Partial-order reduction
//! An *inert* message changes nothing, whenever it arrives. Its delivery commutes with every other step, so
//! `StateSpace::settle` makes it at once and tries no other order.
//!
//! - **Assumes** that a reply which nobody awaits is ignored, and that any other inert message stays inert in all later
//!   states of its receiver.
//! - **Checked** by `Pruning::verify_inert`, after each level of the search. Replies are not checked.
//! - **The runtime** must list every call that a reply can still complete in `awaited_replies`, and must deny
//!   `is_step_self_contained` for a step that uses more than its input, the node's fields and its storage.
//! - **Test:** `a_message_that_is_ignored_at_first_still_arrives_later` in `reductions.rs`.
//!
//! # Symmetry reduction
//! Of the idle clients that enumerate operations at a node, one stands for all. They also use the ids of answered
//! requests again.
//!
//! - **Assumes** that neither a node nor the model sees the name of a client, or the id of its request.
//! - **Checked** by `Pruning::refutation`, which reads the runtime's flag `may_know_clients`.
//! - **The runtime** must set that flag wherever user code can learn either, and nothing enforces that. `Context::sender`
//!   sets it for a client, and `AnyEngine::new` for a node with a fallback, which sees whole messages. A node that can't
//!   report the flag counts as knowing its clients.
//! - **Test:** `a_node_that_tells_clients_apart_gets_a_second_one` in `reductions.rs`.
//!
//! # History abstraction
//! Histories with the same summary are one: see `Histories::summary`.
//!
//! - **Assumes** that a completed operation matters only through the states that the model can be in.
//! - **Checked** before the search: `StateSpace::load_scripts` and `Clients::summarise_histories` keep whole histories
//!   for a property that sees the cluster, and for a workload's checker.
//! - **Test:** `states_that_differ_only_in_a_memory_or_in_the_order_of_replies_are_not_merged` in `properties.rs`.
//!
//! # Time abstraction
//! If the bounds let no timer fire, a node's fingerprint omits the order in which its sleeping tasks would wake.
//!
//! - **Assumes** that no time passes. A test whose every trace ends with a recovery never uses this reduction.
//! - **Checked** wherever [`Refutation::TimeMatters`] is raised: a node starts slowly or reads its clock, a client waits
//!   for a node's timer or ties with it, or the audit finds merged states that differ.
//! - **The runtime** must report each reading of the clock in `step_uses`.
//! - **Test:** `a_scenario_that_waits_for_a_timer_ends_in_the_recovery` in `clocks.rs`.
//!
//! # Lazy evaluation of liveness
//! Liveness properties see only the end of a trace, unless other properties need every state anyway.
//!
//! - **Assumes** that a liveness property has no memory of earlier states.
//! - **Checked** by `Properties::check_liveness`, after each evaluation.
//! - **Test:** the cases with `Check::Memory` of the deep test in `reductions.rs`.
//!
//! # What stays on
//! These savings are part of every search, so only `tests/differential` can compare a search with one that lacks them.
//!
//! | saving | argued in |
//! | --- | --- |
//! | state matching: nodes with equal fingerprints are in one state | `search/audit.rs`, `search::verify` |
//! | steps that only read, and late replies, are executed once | `local_steps/views.rs`, `LocalSteps::new_step` |
//! | stuttering steps, which change nothing, are skipped | `StateSpace::is_needless`, `is_needed_for_ends` |
//! | one client that has sent nothing stands for all such clients | `Clients::senders` |
//! | the messages of clients take no time | [`Bounds::remote_clients`] |

use std::collections::BTreeSet;

use super::{Bounds, messages::Message};

/// The maximum number of message types that are exempted from partial-order reduction, because they did not stay inert, before it
/// is turned off for all but replies. Each such type restarts the search, and a node with more is unlikely to gain anything.
const MAX_REVIVING_TYPES: usize = 4;

/// The reductions that a search uses. The default has none.
#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Reductions {
    /// History abstraction.
    pub(super) summarises_histories: bool,
    /// Symmetry reduction, which applies only to summarised histories.
    pub(super) has_anonymous_clients: bool,
    /// Time abstraction.
    pub(super) freezes_time: bool,
    /// Partial-order reduction, of replies that nobody awaits.
    pub(super) settles_replies: bool,
    /// Partial-order reduction, of other inert messages.
    settles_messages: bool,
    /// The types of messages that have not stayed inert.
    reviving_types: BTreeSet<String>,
    /// Lazy evaluation of liveness.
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
    /// Returns all reductions that these bounds allow.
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

    /// Turns off the partial-order reduction of messages other than replies, for a search with bounded delays. A timer that was
    /// set before a message arrived waits less long for the reply to it, so the arrival does not commute with other steps.
    pub(super) fn with_bounded_delays(self) -> Self {
        Self { settles_messages: false, ..self }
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
