//! Names of release bb78a97, forwarded to what replaced them.

use crate::checker::Verdict;

impl Verdict {
    #[doc(hidden)]
    #[deprecated(note = "use `max`")]
    #[must_use]
    pub fn merge(self, other: Self) -> Self {
        self.max(other)
    }
}
