//! Lists the copies of their data that nodes keep from before migrations. Only an operator removes a copy, so
//! `status` shows them all.

use std::{
    fmt,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use maelstrom::driver_api::wrapper;
use serde::{Deserialize, Serialize};

use super::{
    Reports,
    disk::Size,
    findings::{MAX_PRINTABLE_MILLIS, Note},
    report::Report,
};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct KeptCopy {
    /// The copy's name in the data directory.
    name: String,
    pub(crate) bytes: u64,
    /// When it was written, as in RFC 3339.
    time: String,
}

pub(super) fn notes(reports: &Reports) -> Vec<Note> {
    let of_host = |report: &Report| -> Vec<Note> {
        report.copies.iter().map(|copy| Note::KeptCopy(report.node.clone(), copy.clone())).collect()
    };

    reports.0.iter().flat_map(of_host).collect()
}

/// Formats a time as in RFC 3339. It is clamped first, since a file can have a time that the format can't express.
pub(crate) fn printed_time(time: SystemTime) -> String {
    let latest = UNIX_EPOCH + Duration::from_millis(MAX_PRINTABLE_MILLIS);

    humantime::format_rfc3339_seconds(time.clamp(UNIX_EPOCH, latest)).to_string()
}

impl From<wrapper::KeptCopy> for KeptCopy {
    fn from(wrapper::KeptCopy { name, bytes, time }: wrapper::KeptCopy) -> Self {
        Self { name, bytes, time: printed_time(time) }
    }
}

/// Describes the copy in a sentence whose subject, the node, is left out.
impl fmt::Display for KeptCopy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "keeps unconverted data in `{}` ({}, written at {}): remove that from its data directory once you won't go back",
            self.name,
            Size(self.bytes),
            self.time
        )
    }
}
