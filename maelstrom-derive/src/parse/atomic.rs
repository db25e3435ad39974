//! Checks the options `atomic` and `not_atomic`, and rejects features that an atomic node can't have because
//! they can't be rolled back.

use proc_macro2::Ident;

use super::{Arguments, receiver::USE_WITH};
use crate::{errors::Errors, model::Volatile, syntax::Impl};

/// Requires a node with durable fields to choose `atomic` or `not_atomic`. Neither is a safe default:
/// `not_atomic` keeps the partial changes of a rejected request, and `atomic` rolls back a vote that a
/// protocol relies on.
pub(super) fn check_choice(
    atomic: Option<&Ident>,
    not_atomic: Option<&Ident>,
    durable: Option<&Ident>,
    errors: &mut Errors,
) {
    match (atomic, not_atomic, durable) {
        (Some(_), Some(word), _) => {
            errors.add(word, "a node is either `atomic` or `not_atomic`: remove one of them");
        }
        (None, None, Some(word)) => errors.add(
            word,
            "a node with durable fields needs one of these options:\n\
             `atomic` undoes a handler that fails, so a refusal has no effect: take it for a service\n\
             `not_atomic` keeps the changes of such a handler: take it for a protocol such as Raft",
        ),
        _ => {}
    }
}

/// Reports the features that can't be combined with `atomic`. `first_sharing` is the handler or the option
/// that makes the handlers share the node.
pub(super) fn check(arguments: &Arguments, first_sharing: Option<&Ident>, errors: &mut Errors) {
    if arguments.atomic.is_none() {
        return;
    }

    if let Some(word) = &arguments.tokio {
        errors.add(
            word,
            "an `atomic` node can't undo what tokio's tasks do: remove `tokio`, and use `ctx.spawn(…)`",
        );
    }
    for part in arguments.parts.iter().filter(|part| part.gossip.is_some()) {
        errors.add(
            &part.field,
            "an `atomic` node can't undo gossip: make this field durable, or make the node `not_atomic`",
        );
    }

    if let Some(first) = first_sharing {
        let fix = if first == "async" { "remove this option, and let them take" } else { "take" };
        let message = format_args!(
            "the `async` handlers of an `atomic` node can't keep `&self` while they wait: {fix} `node: &Handle<Self>` in its place, \
             and {USE_WITH}"
        );
        errors.add(first, message);
    }
}

/// Returns an empty `volatile(…)` for a generic atomic node. An atomic node has to list all its fields, but
/// the size of a generic node is unknown, so rustc has to find the unlisted fields.
pub(super) fn implied_volatile(arguments: &Arguments, block: &Impl) -> Option<Volatile> {
    let word = arguments.atomic.clone().filter(|_| !block.header.generics.params.is_empty())?;
    Some(Volatile { word, fields: Vec::new() })
}
