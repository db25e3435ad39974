//! Items for this project's other crates. **Not part of the public interface.**
//!
//! Any release may change or remove what is in here. Our crates can rely on it, because they depend on each other's exact
//! versions.
//!
//! Most items below also have a hidden path outside this module, which was released and keeps working. So a new item does not
//! go into one of these modules: define it in a private one, and export it here.

#[cfg(feature = "edn")]
pub use crate::file::times::places;
pub use crate::{
    checker::{
        answer::Answer,
        availability::needs_all_operations,
        compact::{CompactCollect, CompactSort},
        evidence::anomaly_of,
        format, model, quantile,
        receiver::{Receiver, check_receiver},
        result::{Cause, take_warnings},
        uncompared::{Refusal, UncomparedErrors},
    },
    decoding::decoded,
    history::{
        Outline,
        client_names::{client_names, name_client},
        moment::Moment,
        operation::ONE_WAY,
        requests::{REQUEST_TYPES, SentRequest, sent_requests},
        senders::{sender_of, set_sender},
        version,
    },
    rule::{
        self,
        stall::stall,
        tally::{Asked, Outcome, Outcomes, Tally},
        unobserved::{has_remote_read, unobserved},
    },
    text::{
        MaxLength, abridged, prefix, shortened, shortened_with_size, without_colours, without_line_number,
        without_position,
    },
};
