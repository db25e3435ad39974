//! Items for this project's other crates. **Not part of the public interface.**
//!
//! Any release may change or remove what is in here. Our crates can rely on it, because they depend on each other's exact
//! versions.

#[cfg(feature = "edn")]
pub use crate::file::times::places;
pub use crate::{
    checker::{
        answer::Answer,
        availability::needs_all_operations,
        compact::{CompactCollect, CompactSort},
        evidence::anomaly_of,
        model::outside_model_advice,
        receiver::{Receiver, check_receiver},
        result::{Cause, take_warnings},
        uncompared::{Refusal, UncomparedErrors},
    },
    decoding::decoded,
    history::{
        client_names::{client_names, name_client},
        moment::Moment,
        operation::ONE_WAY,
        outline::Outline,
        requests::{REQUEST_TYPES, SentRequest, sent_requests},
        senders::{sender_of, set_sender},
    },
    rule::{
        stall::stall,
        tally::{Asked, Outcome, Outcomes, Tally},
        unobserved::{has_remote_read, unobserved},
    },
    text::{
        MaxLength, abridged, prefix, shortened, shortened_with_size, without_colours, without_line_number,
        without_position,
    },
};

/// Numbers, times and lists in sentences.
pub mod format {
    pub use crate::checker::format::*;
}

/// Linearizability against a model.
pub mod model {
    pub use crate::checker::model::*;
}

/// Quantiles of latencies.
pub mod quantile {
    pub use crate::checker::quantile::*;
}

/// The rule that gives a run its verdict.
pub mod rule {
    pub use crate::rule::*;
}

/// The versions of file formats.
pub mod version {
    pub use crate::history::version::*;
}
