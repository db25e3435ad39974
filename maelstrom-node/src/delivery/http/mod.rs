//! The mapping between HTTP requests and messages, shared by the workbench's `run` and the hosts' gateway. It
//! is exported from `driver_api`.
//!
//! Each of them has its own server. Values pass as text, so that no number is rounded.

#![allow(clippy::missing_errors_doc, reason = "only our own crates use it")]

mod answer;
mod body;
mod fields;
mod head;

#[cfg(feature = "schemars")]
pub(crate) use self::answer::ERROR_STATUSES;
pub(crate) use self::fields::{FROM_HTTP, TAG_PREFIX, check_nested_fields, distance};
pub use self::{
    answer::Answer,
    body::{BadCall, Fields, MAX_BODY, check_key_of, field, request_members},
    fields::{HTTP_MARK, check_fields},
    head::{OPENAPI_PATH, Source, idempotency_key, percent_decoded, split_target},
};
