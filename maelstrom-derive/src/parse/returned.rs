//! Determines whether a method returns a `Result`. A type alias may hide that, so if the syntax is not
//! conclusive, the generated code lets rustc decide.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, quote, quote_spanned};
use syn::{GenericArgument, ReturnType, Type, spanned::Spanned};

use super::method::MethodParser;
use crate::{
    annotation::ReplyOptions,
    errors::Errors,
    model::Outcome,
    owned_type::owned,
    types::{self, ELIDED, translate},
};

/// What a method has to return, apart from a `Result` around it.
#[derive(Clone, Copy)]
pub(super) enum Expected {
    Nothing,
    Node,
    /// The value of a reply, with this many names in `reply(…)`.
    Reply {
        names: usize,
    },
}

/// A return type, split into its value and the enclosing `Result`.
#[derive(Clone, Copy, Default)]
pub(super) struct Returned<'m> {
    /// The type of the value; `None` for `()`.
    pub(super) value: Option<&'m Type>,
    /// The enclosing `Result`, if there is one.
    pub(super) result: Option<&'m Type>,
}

impl Expected {
    pub(super) fn reply(options: &ReplyOptions) -> Self {
        Self::Reply { names: options.fields.as_ref().map_or(0, |fields| fields.names.len()) }
    }
}

impl<'m> Returned<'m> {
    /// Returns the position of the error type, if there is a `Result`.
    pub(super) fn error(self) -> Option<Span> {
        self.result.map(|ty| match types::arguments(ty).get(1) {
            Some(GenericArgument::Type(error)) => error.span(),
            _ => ty.span(),
        })
    }

    /// Returns the `T` of a `Later<T>`.
    pub(super) fn later(self) -> Option<&'m Type> {
        types::first_argument(self.value?, "Later")
    }
}

impl<'m> MethodParser<'m> {
    pub(super) fn returned(&self, expected: Expected) -> Returned<'m> {
        match &self.method.sig.output {
            ReturnType::Default => Returned::default(),
            ReturnType::Type(_, ty) => self.split_return_type(ty, expected),
        }
    }

    /// Returns the `T` of a return type `Later<T>`.
    pub(super) fn later(&self) -> Option<&'m Type> {
        let ReturnType::Type(_, ty) = &self.method.sig.output else { return None };
        types::first_argument(ty, "Later")
    }

    /// Returns the return type as a protocol would declare it.
    pub(super) fn declared_return_type(&self) -> TokenStream {
        match &self.method.sig.output {
            ReturnType::Default => quote_spanned!(self.method.sig.ident.span()=> ()),
            ReturnType::Type(_, ty) => self.later().unwrap_or(ty).to_token_stream(),
        }
    }

    /// Splits a return type. The type is treated as a `Result` if it is spelt so, or if no other type would
    /// be valid there. rustc checks that assumption.
    pub(super) fn split_return_type(&self, ty: &'m Type, expected: Expected) -> Returned<'m> {
        let unless_unit = |ty: &'m Type| (!types::is_unit(ty)).then_some(ty);
        let result = |value| Returned { value, result: Some(ty) };
        let plain = Returned { value: unless_unit(ty), result: None };
        if !types::may_be_result(ty) {
            return plain;
        }

        let is_spelt = types::is_named(ty, "Result");
        match (expected, types::first_type_argument(ty)) {
            (_, Some(value)) if is_spelt => result(unless_unit(value)),
            (Expected::Nothing, _) => result(None),
            (Expected::Node, _) if !self.is_node(ty) => result(Some(self.self_ty)),
            (Expected::Reply { names: 0 }, None) if is_spelt => result(None),
            (Expected::Reply { names }, Some(value)) if names > 1 || types::is_named(value, "Later") => {
                result(Some(value))
            }
            _ => plain,
        }
    }

    /// Returns how generated code treats the value of a reply that is not known to be a `Result`.
    pub(super) fn outcome(&self, ty: &Type, is_flat: bool) -> Outcome {
        let krate = self.krate;
        let constant = translate(ty, self.self_ty, "static").tokens;

        // A constant cannot name a type parameter. And a type with a lifetime has to stay covariant in it.
        let is_parameter = |ident: &Ident| types::parameters(self.generics).any(|name| name == ident);
        let has_lifetime = matches!(types::arguments(ty).first(), Some(GenericArgument::Lifetime(_)));
        if types::may_be_result(ty) && !has_lifetime && types::find_ident(&constant, is_parameter).is_none() {
            let is_result = quote!({
                use #krate::__private::Otherwise as _;
                #krate::__private::Probe::<#constant>::IS_RESULT
            });
            return Outcome::ByType {
                trait_: quote!(#krate::__private::Outcome<#is_result>),
                span: ty.span(),
            };
        }

        // In a named field, a pointer to a `Result` is data like any other.
        let content = if is_flat { types::behind_pointers(ty) } else { ty };
        if types::may_be_result(content) {
            return Outcome::Checked(translate(content, self.self_ty, ELIDED).tokens);
        }
        Outcome::Value
    }

    /// Returns the error type that the callers of a handler with `typed_error` get.
    pub(super) fn typed_error(
        &self,
        word: &Ident,
        result: Option<&Type>,
        errors: &mut Errors,
    ) -> Option<TokenStream> {
        let Some(result) = result.filter(|ty| types::may_be_result(ty)) else {
            errors.add(word, "`typed_error` needs a handler that returns a `Result`");
            return None;
        };

        let krate = self.krate;
        let result = translate(&owned(result), self.self_ty, "static").tokens;
        let error = quote!(<#result as #krate::__private::Fallible>::Error);
        Some(quote!(<#error as #krate::__private::TypedError>::Detail))
    }
}
