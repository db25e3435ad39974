//! The compatibility rule that refuses members, hosts and node programs that are too old.
//!
//! A service upgrades one member at a time only from the last release. So each field that the last release always sends is required, and has
//! no default. A peer whose message lacks one is refused, since a guess could be wrong.

use std::fmt::{self, Display};

use maelstrom::Error;

/// The error for a peer whose release is too old. Its text has the evidence and the advice, and leaves out the subject of the
/// sentence.
#[derive(Clone, Debug)]
pub struct TooOld {
    evidence: String,
}

impl TooOld {
    /// Creates the error. `evidence` says what is missing from the peer's message.
    pub fn new(evidence: impl Display) -> Self {
        Self { evidence: evidence.to_string() }
    }

    /// Returns the error that names the peer. It lasts until an operator acts.
    pub fn of(&self, peer: impl Display) -> Error {
        Error::abort(format_args!("{peer} {self}"))
    }
}

impl Display for TooOld {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "is of a release that is too old ({:.200}): upgrade all hosts and node programs to the release that the changelog names \
             first, or stop the whole service and start it with this release",
            self.evidence
        )
    }
}
