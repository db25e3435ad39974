//! Checks the invariants of one node or part.
//!
//! Nothing here is hidden state for the model checker. Between two steps `before` equals the node, and a trace ends at its first failure.

use std::{
    any::Any,
    panic::{AssertUnwindSafe, catch_unwind},
};

use super::{
    collect_values,
    generated::{Condition, Invariant},
};
use crate::{
    base::error::Result,
    node::{
        any_node::AnyNode,
        context::AnyContext,
        durable::{Loaded, PartState, Watch},
        part::Messages,
    },
    shared_state::{
        Runtime,
        hints::Hint,
        log::panic_text,
        observed::{notice::Notice, rules::Rule},
    },
};

pub(super) struct Invariants {
    /// The prefix of the invariants' names, such as `outer.inner.` in a part of a part.
    prefix: String,
    /// `None` for the node itself, whose state the engine has.
    part: Option<PartState>,
    /// The invariants that have held so far. Each is reported only once per incarnation, or all later
    /// handlers would be reported too.
    unbroken: Vec<&'static Invariant>,
    /// The node at the last check, if an invariant needs that.
    before: Option<Box<dyn Any>>,
}

impl Invariants {
    pub(super) fn of_node(node: &Messages) -> Self {
        Self { prefix: String::new(), part: None, unbroken: node.invariants.iter().collect(), before: None }
    }

    pub(super) fn of_part(path: &str, part: &Messages, state: PartState) -> Self {
        Self { prefix: prefix_of(path), part: Some(state), ..Self::of_node(part) }
    }

    pub(super) fn check(&mut self, runtime: &Runtime, node: &mut dyn AnyNode, handler: &str) {
        let before = self.before.take();

        with_state(self.part.as_ref(), node, &mut |state| {
            self.unbroken.retain(|invariant| {
                let Some(violation) = violation(invariant.condition, state, before.as_deref()) else {
                    return true;
                };

                report(runtime, format!("{}{}", self.prefix, invariant.name), handler, &violation);
                false
            });

            match catch_unwind(AssertUnwindSafe(|| copy_for(&self.unbroken, state))) {
                Ok(copy) => self.before = copy,
                Err(panic) => drop(runtime.report_panic("cloning the node for `before`", panic)),
            }
        });
    }

    pub(super) fn forget_before(&mut self) {
        self.before = None;
    }

    pub(super) fn accept_changes(&mut self, node: &mut dyn AnyNode) {
        with_state(self.part.as_ref(), node, &mut |state| self.before = copy_for(&self.unbroken, state));
    }
}

/// Checks the invariants with `before` after a `#[loaded]`, whose changes are not saved yet.
///
/// Only the durable fields of `before` are the stored ones. Its other fields are as they are now, since `#[loaded]` is there to rebuild them.
pub(crate) fn check_loaded(
    ctx: &AnyContext,
    node: &Messages,
    fields: &Loaded,
    state: &dyn Any,
) -> Result<()> {
    let _watch = Watch::begin();
    let of_changes = node.invariants.iter().filter(|it| matches!(it.condition, Condition::OfChange { .. }));
    let invariants: Vec<&Invariant> = of_changes.collect();

    let Some(mut before) = copy_for(&invariants, state) else { return Ok(()) };
    fields.restore(ctx.runtime(), &mut *before)?;

    for invariant in invariants {
        if let Some(violation) = violation(invariant.condition, state, Some(&*before)) {
            let name = prefix_of(ctx.part_path()) + invariant.name;
            report_of_loaded(ctx.runtime(), name, &violation);
        }
    }
    Ok(())
}

fn prefix_of(path: &str) -> String {
    path.split_terminator('/').flat_map(|field| [field, "."]).collect()
}

fn report_of_loaded(runtime: &Runtime, invariant: String, violation: &str) {
    let Some(rules) = &runtime.observed.rules else { return };

    if rules.restarts {
        report(runtime, invariant, "`#[loaded]`", violation);
    } else if !runtime.observed.has_notices {
        runtime.hint(&Hint::BrokenByLoaded { invariant });
    } else if !rules.waived_for_loaded.contains(&invariant) {
        runtime.notify(Notice::BrokenByLoaded(invariant));
    }
}

fn report(runtime: &Runtime, name: String, handler: &str, violation: &str) {
    let text = format!("afterwards the invariant `{name}` {violation}");

    runtime.add_failure(Rule::Invariant(name).broken_by(handler, text));
}

/// Passes the state of the node or the part to `work`. Skips a part that a suspended task has borrowed.
fn with_state(part: Option<&PartState>, node: &mut dyn AnyNode, work: &mut dyn FnMut(&dyn Any)) {
    // Collect and discard the durable values that `work` creates. Otherwise the step would report the fields
    // of a copy as durable values that the node forgot to list.
    let _watch = Watch::begin();

    let Some(part) = part else { return work(node.any_state()) };
    (part.lend)(&mut |state| {
        work(state);
        Ok(())
    });
}

/// Evaluates an invariant. If it is violated, returns the end of the sentence that reports that.
fn violation(condition: Condition, state: &dyn Any, before: Option<&dyn Any>) -> Option<String> {
    let evaluate = || match condition {
        Condition::OfState(holds) => holds(state),
        Condition::OfChange { holds, .. } => before.is_none_or(|before| holds(state, before)),
    };

    match collect_values(|| catch_unwind(AssertUnwindSafe(evaluate))) {
        (Ok(true), _) => None,
        (Ok(false), None) => Some("does not hold".to_owned()),
        (Ok(false), Some(values)) => Some(format!("does not hold\n  values: {values}")),
        (Err(panic), _) => Some(format!("panics: {}", panic_text(&*panic))),
    }
}

fn copy_for(invariants: &[&Invariant], state: &dyn Any) -> Option<Box<dyn Any>> {
    invariants.iter().find_map(|invariant| match invariant.condition {
        Condition::OfState(_) => None,
        Condition::OfChange { copy, .. } => Some(copy(state)),
    })
}
