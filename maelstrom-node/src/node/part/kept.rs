//! Keeps the parts of an atomic node alive, so that a handler which replaces one can be rolled back.
//!
//! A handler may replace a `Part`, as in `*self = Self::default()`. The new one would never start, so that handler fails. To undo it, the
//! old part has to outlive its field.

use super::Member;
use crate::base::error::{Error, Result};

/// The tree of an atomic node's parts, which keeps them alive so that a handler that replaces a part can be rolled back.
#[derive(Default)]
pub(crate) struct KeptParts(Vec<(Box<dyn Member>, Self)>);

impl KeptParts {
    pub(crate) fn of(parts: Vec<Box<dyn Member>>) -> Self {
        let with_inner = |part: Box<dyn Member>| {
            let inner = Self::of(part.parts());
            (part, inner)
        };
        Self(parts.into_iter().map(with_inner).collect())
    }

    #[inline]
    pub(crate) fn refuse_replaced(&self) -> Result<()> {
        if self.0.is_empty() || !self.has_replaced() {
            return Ok(());
        }
        Err(Error::crash("a part was replaced: keep the `Part`, and change it through `borrow_mut()`"))
    }

    pub(crate) fn has_replaced(&self) -> bool {
        self.0.iter().any(|(part, inner)| part.is_dropped() || inner.has_replaced())
    }

    /// Reconnects the `Part` values that are now in the node's fields to the running parts, in case a failed handler has replaced
    /// them.
    pub(crate) fn restore(&mut self, present: Vec<Box<dyn Member>>) {
        for ((kept, inner), present) in self.0.iter_mut().zip(present) {
            present.take_over(&**kept);
            inner.restore(present.parts());
            *kept = present;
        }
    }
}
