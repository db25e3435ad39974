//! The checks that a test runs after each handler. In production, none of them runs.
//!
//! | File | Job |
//! | --- | --- |
//! | `generated.rs` | what the code for `#[invariant]` uses |
//! | `invariants.rs` | the invariants of one node or part |
//! | `moved_values.rs` | values that have changed places within a record |
//! | `refusals.rs` | the definite errors that have changed durable data |
//! | `same_data.rs` | which differences between two values count |
//! | `values.rs` | the values that a failure shows |
//!
//! A check only adds a failure to the output, so the node has the same replies and data as in production.

pub(crate) mod generated;
mod invariants;
mod moved_values;
mod refusals;
pub(crate) mod same_data;
mod values;

use std::{
    cell::{Cell, RefCell},
    fmt,
    rc::Weak,
};

use smol_str::{SmolStr, format_smolstr};

use self::invariants::Invariants;
pub use self::values::{collect_values, with_values};
pub(crate) use self::{invariants::check_loaded, refusals::Refusals};
use crate::{
    node::{
        any_node::AnyNode,
        context::{Immediate, Shared},
        durable::PartState,
        part::Messages,
    },
    shared_state::{Runtime, observed::rules::Handling},
};

pub(crate) struct Checks {
    /// The invariants of the node itself, followed by those of its parts.
    invariants: RefCell<Vec<Invariants>>,
    callbacks: RefCell<Vec<Immediate>>,
    /// The name of the handler whose check is postponed until its callbacks have run.
    unchecked: Cell<Option<SmolStr>>,
    pub(crate) refusals: Option<Refusals>,
}

impl Checks {
    /// Creates the checks that run after each handler of a node under test. Returns `None` if there is nothing to check.
    pub(crate) fn of(root: &Weak<Shared>, runtime: &Runtime, node: &Messages) -> Option<Box<Self>> {
        let rules = runtime.observed.rules.as_ref()?;

        // An atomic node undoes such a handler, or makes its error indefinite.
        let checks_refusals = rules.refusals && !node.is_atomic && node.has_durable_anywhere();
        if !checks_refusals && !node.has_invariant_anywhere() {
            return None;
        }

        let root = Weak::clone(root);
        runtime
            .observed
            .after_poll
            .get_or_init(|| Box::new(move |task, handling| after_poll(&root, task, handling)));

        Some(Box::new(Self {
            invariants: RefCell::new(vec![Invariants::of_node(node)]),
            callbacks: RefCell::default(),
            unchecked: Cell::default(),
            refusals: checks_refusals.then(Refusals::default),
        }))
    }

    pub(crate) fn add_part(&self, path: &str, part: &Messages, state: PartState) {
        if !part.invariants.is_empty() {
            self.invariants.borrow_mut().push(Invariants::of_part(path, part, state));
        }
    }

    /// Runs the checks after the start, each handler, and each poll of a task. An atomic node has committed
    /// or undone it by then.
    #[inline(never)]
    pub(crate) fn after_handler(
        &self,
        shared: &Shared,
        node: &mut dyn AnyNode,
        name: &dyn fmt::Display,
        handling: Option<Handling>,
    ) {
        // `#[shutdown]` may take the node apart.
        if shared.runtime.tasks.shutdown_deadline.get().is_some() {
            return;
        }

        if let Some(refusals) = &self.refusals {
            refusals.after_handler(shared, node, name, handling);
        }

        let handler = self.unchecked.take().unwrap_or_else(|| format_smolstr!("{name}"));
        if self.is_handler_unfinished(shared) {
            return self.unchecked.set(Some(handler));
        }

        for invariants in self.invariants.borrow_mut().iter_mut() {
            invariants.check(&shared.runtime, node, &handler);
        }
    }

    /// Takes the node's current state as the `before` argument of the next invariant check, so that no handler is blamed for
    /// changes that the test itself has made.
    pub(crate) fn accept_changes(&self, node: &mut dyn AnyNode) {
        for invariants in self.invariants.borrow_mut().iter_mut() {
            invariants.accept_changes(node);
        }
    }

    /// Drops the copies of the node, which may hold its context.
    pub(crate) fn clear(&self) {
        self.invariants.take();
    }

    /// Whether the check has to wait for more work of this handler. An owner learns of a change in a part or
    /// in gossip only by a callback, and an `async` handler may only have been queued.
    fn is_handler_unfinished(&self, shared: &Shared) -> bool {
        let mut callbacks = self.callbacks.borrow_mut();
        shared.whole.timers.track_callbacks(&mut callbacks);

        !callbacks.is_empty() || !shared.runtime.tasks.unbegun.borrow().is_empty()
    }
}

fn after_poll(root: &Weak<Shared>, task: &str, handling: Option<Handling>) {
    let Some(shared) = root.upgrade() else { return };
    let Some(checks) = &shared.whole.checks else { return };

    // An earlier task of this step still waits for its callbacks, so `before` would span both.
    if !checks.callbacks.borrow().is_empty() {
        checks.invariants.borrow_mut().iter_mut().for_each(Invariants::forget_before);
    }

    // There is no node yet while `#[init]` waits.
    shared.place.with_lent(|node| checks.after_handler(&shared, node, &format_args!("`{task}`"), handling));
}
