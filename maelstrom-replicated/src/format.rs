//! The storage format of a member. Most types are those of `maelstrom-admin`, because a backup reads them
//! too. `wire.rs` has the message formats.

use std::collections::BTreeMap;

use maelstrom::{driver_api::wrapper, storage::Batch};
pub(crate) use maelstrom_admin::stored::*;
use serde::{Deserialize, Serialize};

/// For each member, a committed entry that its log has had. Only a disk that goes back in time loses such an entry.
pub(crate) type Marks = BTreeMap<MemberId, LogId>;

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Vote {
    pub(crate) term: u64,
    pub(crate) leader: MemberId,
    pub(crate) is_won: bool,
}

impl Vote {
    pub(crate) fn leader_id(self) -> LeaderId {
        (self.term, self.leader)
    }
}

pub(crate) fn to_raw(records: &Batch) -> Raw {
    wrapper::raw_batch(records)
}
