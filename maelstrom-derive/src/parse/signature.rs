//! Parses and checks the parameters of annotated methods.

use proc_macro2::{Ident, TokenStream};
use quote::quote;
use syn::{Attribute, FnArg, Pat, PatType, Safety, Type, spanned::Spanned};

use super::{method::MethodParser, returned::Expected};
use crate::{
    annotation::{self, FIELD},
    errors::Errors,
    field_options::FieldOptions,
    model::{Arg, Cfg},
    types,
};

/// Advice for a user whose own type is named `Context`. The macro recognises types only by their names.
const OWN_CONTEXT: &str = ". If this is a type of your own, for a field of the message, give it another name: `type Other = Context;`";

/// A parameter other than `self`, the handle and the context.
pub(super) struct Parameter<'m> {
    pub(super) pat: &'m Pat,
    pub(super) ty: &'m Type,
    pub(super) options: FieldOptions,
    /// The first attribute with options.
    pub(super) field_attr: Option<&'m Attribute>,
    pub(super) docs: Vec<Attribute>,
}

impl Parameter<'_> {
    /// Returns the parameter's name, from which the field's name is derived. Reports an error if the parameter is a pattern.
    pub(super) fn name(&self, errors: &mut Errors) -> Option<&Ident> {
        match self.pat {
            Pat::Ident(pat) if pat.by_ref.is_none() && pat.subpat.is_none() => Some(&pat.ident),
            _ => {
                errors.add(
                    self.pat,
                    "a parameter needs a plain name, which is that of the field: destructure it in the body",
                );
                None
            }
        }
    }
}

impl<'m> MethodParser<'m> {
    /// Reports a signature that generated code cannot call.
    pub(super) fn check_signature(&self, annotation: &str, errors: &mut Errors) {
        let sig = &self.method.sig;
        if let Safety::Unsafe(token) = &sig.safety {
            errors.add(token, "a handler cannot be `unsafe`");
        }
        if let Some(variadic) = &sig.variadic {
            errors.add(variadic, "a handler cannot be variadic");
        }
        for name in types::parameters(&sig.generics) {
            errors.add(name, format_args!("a handler cannot be generic: move `{name}` to the `impl`"));
        }
        if annotation != "init" {
            self.check_receiver(annotation, errors);
        } else if let Some(receiver) = sig.receiver() {
            errors.add(receiver, "`#[init]` returns the node, and cannot take `self`");
        }
    }

    pub(super) fn is_async(&self) -> bool {
        self.method.sig.asyncness.is_some()
    }

    /// Returns whether a type is `Self` or ends in the node's name.
    pub(super) fn is_node(&self, ty: &Type) -> bool {
        types::is_named(ty, "Self")
            || types::last_segment(self.self_ty)
                .is_some_and(|node| types::last_segment(ty).is_some_and(|other| other.ident == node.ident))
    }

    /// Returns the arguments, and the parameters except `self`, the handle and the context.
    pub(super) fn parameters(
        &self,
        expected: Expected,
        errors: &mut Errors,
    ) -> (Vec<Arg>, Vec<Parameter<'m>>) {
        let (mut args, mut parameters) = (Vec::new(), Vec::new());
        for argument in &self.method.sig.inputs {
            let FnArg::Typed(PatType { attrs, pat, ty, .. }) = argument else {
                args.push(Arg::Receiver);
                continue;
            };
            let field_attrs = field_attrs(attrs, errors);
            let field_attr = field_attrs.first().copied();
            if !matches!(expected, Expected::Node) && self.is_handle(ty, args.is_empty(), errors) {
                if let Some(attr) = field_attr {
                    errors.add(attr, "the `Handle` is not a field of the message");
                }
                args.push(Arg::Handle(ty.span()));
                continue;
            }

            let (behind, is_shared) = match types::peel(ty) {
                Type::Reference(reference) => (&*reference.elem, reference.mutability.is_none()),
                ty => (ty, false),
            };
            if !types::is_named(behind, "Context") {
                args.push(Arg::Input(parameters.len(), ty.span()));
                let options = FieldOptions::parse(&field_attrs, self.self_ty, errors);
                parameters.push(Parameter { pat, ty, options, field_attr, docs: docs(attrs) });
                continue;
            }

            let bare = match types::peel(behind) {
                Type::Path(path) if path.qself.is_none() && types::arguments(behind).is_empty() => {
                    Some(&path.path)
                }
                _ => None,
            };
            let is_of_node = types::first_type_argument(behind).is_some_and(|node| self.is_node(node));
            let hint = if is_of_node { "" } else { OWN_CONTEXT };
            if !is_shared {
                errors.add(ty, format_args!("expected `ctx: &Context<Self>`{hint}"));
            } else if args.iter().any(|arg| matches!(arg, Arg::Context(..))) {
                errors.add(ty, format_args!("duplicate context{hint}"));
            }
            if let Some(attr) = field_attr {
                errors.add(attr, "the context is not a field of the message");
            }
            args.push(Arg::Context(ty.span(), bare.cloned()));
        }
        (args, parameters)
    }

    /// Returns whether a parameter's type can be repeated outside of its method: it is sized, and contains neither `impl` nor
    /// type parameters of the method.
    pub(super) fn is_known(&self, ty: &Type) -> bool {
        let generics = &self.method.sig.generics;
        let is_unknown =
            |ident: &Ident| ident == "impl" || types::parameters(generics).any(|name| name == ident);
        !is_unsized(ty) && types::find_ident(ty, is_unknown).is_none()
    }

    /// Returns the condition of all `cfg`s of the method, whatever their order.
    pub(super) fn cfg(&self) -> Option<Cfg> {
        let cfgs = self.method.attrs.iter().filter(|attr| attr.path().is_ident("cfg"));
        let lists = cfgs.filter_map(|cfg| cfg.meta.require_list().ok());
        let mut conditions: Vec<TokenStream> = lists.map(|list| list.tokens.clone()).collect();
        conditions.sort_by_cached_key(ToString::to_string);
        match &conditions[..] {
            [] => None,
            [condition] => Some(Cfg(condition.clone())),
            several => Some(Cfg(quote!(all(#(#several),*)))),
        }
    }
}

/// Returns the lines of a doc comment.
pub(super) fn docs(attrs: &[Attribute]) -> Vec<Attribute> {
    attrs.iter().filter(|attr| attr.path().is_ident("doc")).cloned().collect()
}

/// Returns each `#[field]` and `#[serde]` of a parameter, and reports attributes that it cannot have.
fn field_attrs<'a>(attrs: &'a [Attribute], errors: &mut Errors) -> Vec<&'a Attribute> {
    let mut found = Vec::new();
    for attr in attrs {
        match annotation::name(attr) {
            _ if attr.path().is_ident("serde") => found.push(attr),
            Some(FIELD) => found.push(attr),
            Some(name) => errors.add(attr, format_args!("`#[{name}]` is for methods")),
            None if attr.path().is_ident("cfg") => {
                errors.add(attr, "a parameter cannot have a `cfg`: write two handlers with different `cfg`s");
            }
            None => {}
        }
    }
    found
}

/// Returns whether a type is unsized, and thus cannot be that of a parameter.
pub(super) fn is_unsized(ty: &Type) -> bool {
    match types::peel(ty) {
        Type::Slice(_) | Type::TraitObject(_) => true,
        Type::Path(path) => path.path.is_ident("str"),
        _ => false,
    }
}
