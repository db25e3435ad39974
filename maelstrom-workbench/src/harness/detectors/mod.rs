//! The detectors: heuristics that watch a run, and report [diagnostics](super::record::Diagnostic).
//!
//! A detector only observes, and owns its state. The scheduler shows it events, and asks for its diagnostics at the end.
//! `record/diagnostic/kind.rs` has the table of their effects on the verdict.
//!
//! | module | finds | at worst |
//! | --- | --- | --- |
//! | [`mistakes`] | misuse of Maelstrom's protocol, such as a reply with the wrong id | invalid |
//! | [`unreadable`] | messages and stored values that another version or role can't deserialize | invalid |
//! | [`abandoned_data`] | stored data that an upgrade leaves without an owner | invalid |
//! | [`durable_timers`] | durable timers that keep failing, or never fire | invalid |
//! | [`message_loops`] | messages that never stop | invalid |
//! | [`unserved`] | requests that a cluster does not serve again after its faults | unknown |
//! | [`idleness`] | tests in which no handler ran | unknown |
//! | [`one_way`] | one-way messages that the nodes seem to ignore | unknown |
//! | [`unseen_errors`] | errors within nodes that no client sees | warning |
//! | [`service_errors`] | services that refuse most requests | warning |
//! | [`fault_effects`] | faults without an effect | warning |
//! | [`common_warnings`] | warnings that all runs of a test share | warning |
//! | [`startup_delay`] | first messages that the runtime held back | warning |
//! | `message_volume` | programs that send more than 100 messages per operation | warning |
//! | `lag` | runs in real time that fell behind the clock | warning |
//! | [`possible_causes`] | restarts and stale reads that may explain a wrong result | explanation |

pub(crate) mod abandoned_data;
pub(crate) mod common_warnings;
pub(crate) mod durable_timers;
pub(crate) mod fault_effects;
pub(crate) mod idleness;
#[cfg(all(unix, feature = "programs"))]
pub(crate) mod lag;
pub(crate) mod message_loops;
#[cfg(all(unix, feature = "programs"))]
pub(crate) mod message_volume;
pub(crate) mod mistakes;
pub(crate) mod one_way;
pub(crate) mod possible_causes;
pub(crate) mod service_errors;
pub(crate) mod startup_delay;
pub(crate) mod unreadable;
pub(crate) mod unseen_errors;
pub(crate) mod unserved;
