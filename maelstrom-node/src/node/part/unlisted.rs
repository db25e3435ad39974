//! Finds the parts and the gossiping fields that an `#[init]` makes, but that no `parts(…)` or `gossip(…)` lists.
//!
//! The macro does not see the fields of a node, and `Part::new` gets no context. So the thread collects them.

use std::{
    any::type_name,
    cell::RefCell,
    mem,
    rc::{Rc, Weak},
};

use super::Inner;
use crate::{
    node::definition::Node,
    shared_state::{Runtime, hints::Hint},
};

thread_local! {
    /// `None` unless an `#[init]` is running.
    static COLLECTED: RefCell<Option<MadeParts>> = const { RefCell::new(None) };
}

/// The parts that one `#[init]` has made.
#[derive(Default)]
pub(super) struct MadeParts(Vec<Weak<dyn AnyPart>>);

pub(super) trait AnyPart {
    fn warn_if_unstarted(&self, owner: &'static str, runtime: &Runtime);
}

/// What a `Gossip` holds until it gets its part: the name of its state's type.
#[derive(Debug)]
pub struct UnstartedGossip(&'static str);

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

    /// Logs a warning for each collected part that still exists, and has not started.
    pub(super) fn warn_of_unstarted(&self, owner: &'static str, runtime: &Runtime) {
        for part in self.0.iter().filter_map(Weak::upgrade) {
            part.warn_if_unstarted(owner, runtime);
        }
    }
}

impl<P: Node> AnyPart for Inner<P> {
    fn warn_if_unstarted(&self, owner: &'static str, runtime: &Runtime) {
        if self.running.get().is_none() {
            runtime.log(format_args!(
                "a part never starts: `{owner}` has a `Part<{}>` that is not listed in \
                 `#[maelstrom::node(parts(field: Type))]`",
                type_name::<P>()
            ));
        }
    }
}

impl UnstartedGossip {
    /// Registers a new `Gossip` field, and returns a marker for it to hold. If the marker still exists when the node has started,
    /// a warning says that the field was never started.
    pub fn note(state: &'static str) -> Rc<Self> {
        let field = Rc::new(Self(state));
        MadeParts::note(Rc::<Self>::downgrade(&field));
        field
    }
}

impl AnyPart for UnstartedGossip {
    fn warn_if_unstarted(&self, owner: &'static str, runtime: &Runtime) {
        runtime.hint(&Hint::UnlistedGossip { owner, state: self.0 });
    }
}

impl Drop for Collecting<'_> {
    fn drop(&mut self) {
        *self.parts = COLLECTED.replace(self.outer.take()).unwrap_or_default();
    }
}
