//! The storage format of members. It uses types of our own, so that no release of openraft changes it.
//!
//! | Part | Content |
//! | --- | --- |
//! | `$replicated` | `version`; `id` and `starts`; `cluster`, a [`Cluster`]; `vote`; `purged`; `header`, a [`Header`]; `copies`; `marks`; `diverged` |
//! | `$replicated/log` | a log of [`Entry`] |
//! | `$replicated/data/N` | a copy of the service's storage, with its parts below. `copies` says which one counts. |

#![allow(missing_docs, reason = "only our own crates use these items")]

mod applying;
mod checksum;
mod format;
mod history;
mod local_copy;

pub use self::{
    applying::Effect,
    format::*,
    history::{History, OwnBatch},
    local_copy::LocalCopy,
};
