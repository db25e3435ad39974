//! How handlers get the node: as `self`, or through a `Handle`.

use proc_macro2::Ident;
use syn::{FnArg, Receiver, ReceiverKind, Signature, Token, Type};

use super::method::MethodParser;
use crate::{
    annotation::{INVARIANT, LOADED, STATUS},
    errors::Errors,
    syntax::Impl,
    types,
};

/// For these annotations, `async` is reported as an error.
const NEVER_ASYNC: [&str; 4] = ["fallback", STATUS, LOADED, INVARIANT];

/// Returns the `async` handler because of which all handlers share the node. Its `cfg` is ignored, because the receivers of other
/// handlers cannot depend on it.
pub(super) fn first_sharing(block: &Impl, is_atomic: bool) -> Option<&Ident> {
    let handlers = || block.methods().filter_map(|method| Some((block.annotation_of(method)?, &method.sig)));
    let mutability = |sig: &Signature| Some(reference(sig.receiver()?, |_| true)?.is_some());

    let may_be_async = handlers().filter(|(name, _)| !NEVER_ASYNC.contains(name));
    let mut waiting = may_be_async.filter(|(_, sig)| sig.asyncness.is_some());
    if let Some((_, sig)) = waiting.clone().find(|(_, sig)| mutability(sig) == Some(false)) {
        return Some(&sig.ident);
    }

    // An `async` `#[init]` needs no sharing, but released programs rely on the `Rc` that it has given them.
    let mut others = handlers().filter(|(name, _)| *name != "init");
    let changes_node = others.any(|(_, sig)| mutability(sig) == Some(true) || handle(sig).is_some());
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
    /// Reports a way to the node that this kind of handler cannot have.
    pub(super) fn check_receiver(&self, annotation: &str, errors: &mut Errors) {
        let sig = &self.method.sig;
        let is_status = annotation == STATUS;
        let waits = self.is_async() && !NEVER_ASYNC.contains(&annotation);

        let expected = match self.first_sharing {
            _ if is_status => "`#[status]` must take `&self`",
            Some(_) if !waits => "a handler must take `&self`",
            None if !waits => "a handler must take `&self` or `&mut self`",
            _ => {
                "an `async` handler cannot keep the node while it waits: take `node: &Handle<Self>` in place of `self`, and \
                  call `node.with(|node| …)`"
            }
        };

        let Some(receiver) = sig.receiver() else {
            match handle(sig) {
                Some(ty) if waits => self.check_handle(ty, errors),
                Some(ty) => {
                    errors.add(ty, format_args!("only an `async` handler takes a `Handle`: {expected}"));
                }
                None if is_status => errors.add(&sig.ident, expected),
                None => {}
            }
            return;
        };

        match (reference(receiver, |ty| self.is_node(ty)), self.first_sharing) {
            (Some(None), _) => {}
            (Some(Some(_)), None) if !waits && !is_status => {}
            (Some(Some(token)), Some(first)) if !waits && !is_status => {
                errors.add(token, shared_because(first));
            }
            _ => errors.add(receiver, expected),
        }
    }

    pub(super) fn takes_shared_self(&self) -> bool {
        let receiver = self.method.sig.receiver();
        matches!(receiver.and_then(|receiver| reference(receiver, |ty| self.is_node(ty))), Some(None))
    }

    fn check_handle(&self, ty: &Type, errors: &mut Errors) {
        if !matches!(types::peel(ty), Type::Reference(reference) if reference.mutability.is_none()) {
            errors.add(ty, "expected `node: &Handle<Self>`");
        } else if let Some(first) = self.first_sharing {
            errors.add(ty, shared_because(first));
        }
    }

    /// Returns whether a parameter is the node's `Handle`, and reports it if it is not the first.
    pub(super) fn is_handle(&self, ty: &Type, is_first: bool, errors: &mut Errors) -> bool {
        // Elsewhere it may be a field, whose type has the same name.
        let can_be_field = !is_first && (!self.is_async() || !matches!(types::peel(ty), Type::Reference(_)));
        let is_handle = is_handle(ty) && !can_be_field;
        if is_handle && !is_first {
            errors.add(ty, "the `Handle` is the first parameter, in place of `self`");
        }
        is_handle
    }
}

fn shared_because(first: &Ident) -> String {
    if first == "async" {
        return "no handler can change the node, because the block has the option `async`: remove that, and let all `async` \
                handlers take `node: &Handle<Self>` in place of `&self`"
            .to_owned();
    }

    format!(
        "no handler can change the node, because `{first}` keeps `&self` while it waits: let all `async` handlers take \
         `node: &Handle<Self>` in its place"
    )
}
