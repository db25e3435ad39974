//! Parses a method with `#[invariant]`.

use syn::{FnArg, ReturnType, Safety, Type, spanned::Spanned};

use super::method::MethodParser;
use crate::{errors::Errors, model::Invariant, types};

impl MethodParser<'_> {
    pub(super) fn invariant(&self, errors: &mut Errors) -> Invariant {
        const RECEIVER: &str = "an invariant only reads the node: take `&self`";
        const RETURNED: &str = "an invariant returns whether it holds: write `-> bool`. To show values in its failure, return \
                                `maelstrom::with_values(condition, values)`";
        let sig = &self.method.sig;

        if let Some(token) = &sig.asyncness {
            errors.add(token, "an invariant cannot wait: remove `async`");
        }
        if let Safety::Unsafe(token) = &sig.safety {
            errors.add(token, "an invariant is called in any state: remove `unsafe`");
        }
        for name in types::parameters(&sig.generics) {
            errors.add(name, format_args!("an invariant cannot be generic: move `{name}` to the `impl`"));
        }

        match sig.receiver() {
            Some(_) if self.takes_shared_self() => {}
            Some(receiver) => errors.add(receiver, RECEIVER),
            None => errors.add(&sig.ident, RECEIVER),
        }

        let before = self.type_of_before(errors).map(Spanned::span);

        match &sig.output {
            ReturnType::Type(_, returned) if types::is_named(returned, "bool") => {}
            ReturnType::Type(_, returned) => errors.add(returned, RETURNED),
            ReturnType::Default => errors.add(&sig.ident, RETURNED),
        }
        Invariant { method: sig.ident.clone(), cfg: self.cfg(), before }
    }

    /// Returns the type of the parameter `before`, if there is one, and reports all other parameters.
    fn type_of_before(&self, errors: &mut Errors) -> Option<&Type> {
        let mut before = None;

        for input in &self.method.sig.inputs {
            let FnArg::Typed(parameter) = input else { continue };

            match types::peel(&parameter.ty) {
                Type::Reference(ty) if before.is_none() && ty.mutability.is_none() && self.is_node(&ty.elem) => {
                    before = Some(&*ty.elem);
                }
                _ => errors.add(
                    parameter,
                    "an invariant takes only `&self`, and optionally `before: &Self`: keep what else it needs in a field",
                ),
            }
        }
        before
    }
}
