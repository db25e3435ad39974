//! Checks how handlers access the node: through `self`, or through a `Handle`.

use proc_macro2::Ident;
use syn::{FnArg, Receiver, ReceiverKind, Signature, Token, Type};

use super::method::MethodParser;
use crate::{
    annotation::{INVARIANT, LOADED, STATUS},
    errors::Errors,
    syntax::{Impl, Method},
    types,
};

/// The annotations whose methods must not be `async`.
const NEVER_ASYNC: [&str; 4] = ["fallback", STATUS, LOADED, INVARIANT];

/// The advice in error messages for an `async` handler that uses `self`.
pub(super) const USE_WITH: &str = "call `node.with(|node| …)`";

/// Returns the first handler that needs exclusive access to the node. If there is one, the block's handlers
/// can't share the node, and the error is reported at each handler that tries to share it.
pub(super) fn first_exclusive(block: &Impl) -> Option<&Ident> {
    let changes_node = |method: &&Method| {
        let is_handler = !matches!(block.annotation_of(method), None | Some("init" | STATUS | INVARIANT));
        let is_exclusive = match method.sig.asyncness {
            Some(_) => handle(&method.sig).is_some(),
            None => is_mutable(&method.sig) == Some(true),
        };

        is_handler && is_exclusive && method.unfinished.is_none()
    };
    block.methods().find(changes_node).map(|method| &method.sig.ident)
}

/// Reports the option `async` in a block whose handlers can't share the node.
pub(super) fn check_option(block: &Impl, option: Option<&Ident>, errors: &mut Errors) {
    let (Some(option), Some(changing)) = (option, first_exclusive(block)) else { return };

    let message = format_args!(
        "with this option no handler can change the node, but `{changing}` does: remove it, and let all `async` handlers take \
         `node: &Handle<Self>` in place of `&self`, and {USE_WITH}"
    );
    errors.add(option, message);
}

/// Returns the `async` handler because of which all handlers share the node. Its `cfg` is ignored, because the receivers of other
/// handlers cannot depend on it.
pub(super) fn first_sharing(block: &Impl, is_atomic: bool) -> Option<&Ident> {
    let handlers = || block.methods().filter_map(|method| Some((block.annotation_of(method)?, &method.sig)));

    let may_be_async = handlers().filter(|(name, _)| !NEVER_ASYNC.contains(name));
    let mut waiting = may_be_async.filter(|(_, sig)| sig.asyncness.is_some());
    if let Some((_, sig)) = waiting.clone().find(|(_, sig)| is_mutable(sig) == Some(false)) {
        return Some(&sig.ident);
    }

    // An `async` `#[init]` needs no sharing, but the manual promises an `Rc` for it.
    let mut others = handlers().filter(|(name, _)| *name != "init");
    let changes_node = others.any(|(_, sig)| is_mutable(sig) == Some(true) || handle(sig).is_some());
    waiting.find(|(name, _)| *name == "init" && !changes_node && !is_atomic).map(|(_, sig)| &sig.ident)
}

/// Returns the type of the first parameter, if that is the node's `Handle`. An `async` handler cannot borrow from its message, so
/// a reference to a user's type of that name would be an error anyway.
pub(super) fn handle(sig: &Signature) -> Option<&Type> {
    let Some(FnArg::Typed(first)) = sig.inputs.first() else { return None };
    is_handle(&first.ty).then_some(&first.ty)
}

/// Returns whether a type is `&Handle`, or `Handle<Self>` with or without a reference.
fn is_handle(ty: &Type) -> bool {
    let behind = types::behind_references(ty);
    let is_of_self =
        types::first_argument(behind, "Handle").is_some_and(|node| types::is_named(node, "Self"));

    is_of_self || (matches!(types::peel(ty), Type::Reference(_)) && types::is_named(behind, "Handle"))
}

/// Returns whether a method takes `&mut self` or `&self`, or `None` if it takes neither.
fn is_mutable(sig: &Signature) -> Option<bool> {
    Some(reference(sig.receiver()?, |_| true)?.is_some())
}

/// Returns the `mut` of a receiver that is a reference to the node, or `None` for another receiver.
#[expect(clippy::option_option, reason = "the inner one is syn's")]
fn reference(receiver: &Receiver, is_node: impl Fn(&Type) -> bool) -> Option<Option<&Token![mut]>> {
    match &receiver.kind {
        ReceiverKind::Reference(_, _, mutability) => Some(mutability.as_ref()),
        ReceiverKind::Typed(_, ty) => match types::peel(ty) {
            // `&Self`, or the same with the node's name.
            Type::Reference(ty) if is_node(&ty.elem) => Some(ty.mutability.as_ref()),
            _ => None,
        },
        _ => None,
    }
}

impl MethodParser<'_> {
    /// Reports a receiver that this kind of handler cannot have.
    pub(super) fn check_receiver(&self, annotation: &str, errors: &mut Errors) {
        let sig = &self.method.sig;
        let is_status = annotation == STATUS;
        let waits = self.is_async() && !NEVER_ASYNC.contains(&annotation);

        let take_handle = format!("take `node: &Handle<Self>` in place of `self`, and {USE_WITH}");
        let expected = match self.first_sharing {
            _ if is_status => "`#[status]` must take `&self`",
            Some(_) if !waits => "a handler must take `&self`",
            None if !waits => "a handler must take `&self` or `&mut self`",
            _ => &format!("an `async` handler cannot keep the node while it waits: {take_handle}"),
        };

        let Some(receiver) = sig.receiver() else {
            match handle(sig).or_else(|| self.borrowed_node()) {
                Some(ty) if waits => check_handle(ty, errors),
                Some(ty) => {
                    errors.add(ty, format_args!("only an `async` handler takes a `Handle`: {expected}"));
                }
                None if is_status => errors.add(&sig.ident, expected),
                None => {}
            }
            return;
        };

        match (reference(receiver, |ty| self.is_node(ty)), self.first_exclusive) {
            // A `Handle` after `&self` has an error of its own, with the same fix.
            (Some(None), Some(changing)) if waits && !self.has_misplaced_handle() => {
                let message = format_args!(
                    "this handler cannot keep `&self` while it waits, because `{changing}` changes the node: {take_handle}"
                );
                errors.add(receiver, message);
            }
            (Some(None), _) => {}
            (Some(Some(_)), _) if !waits && !is_status => {}
            _ => errors.add(receiver, expected),
        }
    }

    pub(super) fn takes_shared_self(&self) -> bool {
        let receiver = self.method.sig.receiver();
        matches!(receiver.and_then(|receiver| reference(receiver, |ty| self.is_node(ty))), Some(None))
    }

    fn has_misplaced_handle(&self) -> bool {
        self.method.sig.inputs.iter().skip(1).any(|input| {
            matches!(input, FnArg::Typed(parameter) if self.is_handle(&parameter.ty, false, &mut Errors::default()))
        })
    }

    /// Returns the type of the first parameter, if the handler is `async` and that type is `&Self` or
    /// `&mut Self`. Such a parameter can't be a message field, because an `async` handler has to own its
    /// fields.
    fn borrowed_node(&self) -> Option<&Type> {
        let Some(FnArg::Typed(first)) = self.method.sig.inputs.first() else { return None };
        let Type::Reference(reference) = types::peel(&first.ty) else { return None };

        (self.is_async() && self.is_node(&reference.elem)).then_some(&first.ty)
    }

    /// Returns whether a parameter is the node's `Handle`, and reports it if it is not the first.
    pub(super) fn is_handle(&self, ty: &Type, is_first: bool, errors: &mut Errors) -> bool {
        // Elsewhere it may be a field, whose type has the same name.
        let can_be_field = !is_first && (!self.is_async() || !matches!(types::peel(ty), Type::Reference(_)));
        let is_handle = is_handle(ty) && !can_be_field;
        if is_handle && !is_first {
            let message = format_args!(
                "the `Handle` is the first parameter, in place of `self`: move it there, and {USE_WITH}"
            );
            errors.add(ty, message);
        }
        is_handle || (is_first && self.borrowed_node().is_some())
    }
}

fn check_handle(ty: &Type, errors: &mut Errors) {
    let is_shared = matches!(types::peel(ty), Type::Reference(reference) if reference.mutability.is_none());

    if !is_shared || !is_handle(ty) {
        errors.add(ty, format_args!("expected `node: &Handle<Self>`: to reach the node's state, {USE_WITH}"));
    }
}
