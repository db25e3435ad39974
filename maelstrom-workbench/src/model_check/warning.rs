//! The warnings of a model check.

use std::fmt;

/// Something that a reader of a model check's verdict should know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SearchWarning {
    /// The nodes do something that is probably wrong. That stands whatever another search shows.
    Finding(String),
    /// The search had little or nothing to check. A search with other bounds may make up for that.
    LackOfEvidence(String),
}

impl fmt::Display for SearchWarning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Finding(text) | Self::LackOfEvidence(text)) = self;
        f.write_str(text)
    }
}
