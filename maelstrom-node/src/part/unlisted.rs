//! Finds the parts that an `#[init]` makes, but that no `parts(…)` lists.
//!
//! The macro does not see the fields of a node, and `Part::new` gets no context. So the thread collects them.

use std::{any::type_name, cell::RefCell, mem, rc::Weak};

use super::Inner;
use crate::{node::Node, runtime::Runtime};

thread_local! {
    /// `None` unless an `#[init]` is running.
    static COLLECTED: RefCell<Option<MadeParts>> = const { RefCell::new(None) };
}

/// The parts that one `#[init]` has made.
#[derive(Default)]
pub(super) struct MadeParts(Vec<Weak<dyn AnyPart>>);

pub(super) trait AnyPart {
    /// Returns the name of its type, unless it has started.
    fn unstarted(&self) -> Option<&'static str>;
}

/// Ends a collection, also after a panic.
struct Collecting<'p> {
    parts: &'p mut MadeParts,
    outer: Option<MadeParts>,
}

impl MadeParts {
    /// Adds a new part to the current collection, if there is one.
    pub(super) fn note(part: Weak<dyn AnyPart>) {
        COLLECTED.with_borrow_mut(|collected| {
            if let Some(Self(parts)) = collected {
                parts.push(part);
            }
        });
    }

    /// Adds the parts that `work` makes.
    pub(super) fn collect<R>(&mut self, work: impl FnOnce() -> R) -> R {
        let outer = COLLECTED.replace(Some(mem::take(self)));
        let _collecting = Collecting { parts: self, outer };
        work()
    }

    /// Logs those that still exist, and have not started.
    pub(super) fn warn_of_unstarted(&self, owner: &str, runtime: &Runtime) {
        for part in self.0.iter().filter_map(|part| part.upgrade()?.unstarted()) {
            runtime.log(format_args!(
                "a part never starts: `{owner}` has a `Part<{part}>` that is not listed in \
                 `#[maelstrom::node(parts(field: Type))]`"
            ));
        }
    }
}

impl<P: Node> AnyPart for Inner<P> {
    fn unstarted(&self) -> Option<&'static str> {
        self.running.get().is_none().then(type_name::<P>)
    }
}

impl Drop for Collecting<'_> {
    fn drop(&mut self) {
        *self.parts = COLLECTED.replace(self.outer.take()).unwrap_or_default();
    }
}
