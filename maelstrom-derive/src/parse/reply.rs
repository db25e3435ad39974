//! Builds the fields of a reply from the return type of its handler.

use proc_macro2::{Ident, TokenStream};
use quote::quote_spanned;
use syn::{LitStr, Type, ext::IdentExt};

use super::{
    fields::{check_reserved, missing_lifetime},
    method::MethodParser,
};
use crate::{
    annotation::ReplyFields,
    errors::Errors,
    field_options::FieldOptions,
    model::{Field, FieldType, Outcome, Passing},
    names,
    owned_type::owned,
    types::{self, MESSAGE, translate},
};

impl MethodParser<'_> {
    /// Reports a return value of a method that has no reply.
    pub(super) fn reject_return_value(&self, returned: Option<&Type>, message: &str, errors: &mut Errors) {
        if let Some(ty) = returned.filter(|ty| !self.is_future(ty, errors)) {
            errors.add(ty, message);
        }
    }

    /// Returns the named fields of the reply, or else the type of the returned value whose fields are flattened into it.
    pub(super) fn reply_fields(
        &self,
        returned: Option<&Type>,
        named: Option<ReplyFields>,
        outcome: &Outcome,
        errors: &mut Errors,
    ) -> Option<(Vec<Field>, Option<FieldType>)> {
        if returned.is_some_and(|ty| self.is_future(ty, errors) || types::refuse_impl_trait(ty, errors)) {
            return None;
        }
        for name in ["Ref", "Cow"] {
            if let Some(found) = returned.and_then(|ty| types::find_without_lifetime(&ty, name)) {
                errors.add(found, missing_lifetime(name));
                return None;
            }
        }
        if let Some(named) = named {
            return Some((self.named_reply(returned.map(types::peel), &named, outcome, errors)?, None));
        }
        if let Some(ty) = returned.filter(|ty| types::has_no_named_fields(ty)) {
            errors.add(
                ty,
                "the field of the reply needs a name: use `#[rpc(reply(name))]`, or `reply(a, b)` for a tuple",
            );
            return None;
        }
        Some((Vec::new(), returned.map(|ty| self.reply_type(ty, outcome))))
    }

    /// Matches the names in `reply(…)` with the returned values.
    fn named_reply(
        &self,
        returned: Option<&Type>,
        ReplyFields { word, names }: &ReplyFields,
        outcome: &Outcome,
        errors: &mut Errors,
    ) -> Option<Vec<Field>> {
        let errors_before = errors.len();
        let wire = |name: &Ident| self.case.apply(&name.unraw().to_string());
        for (i, name) in names.iter().enumerate() {
            let text = wire(name);
            check_reserved(&text, name.span(), errors);
            if names[..i].iter().any(|other| wire(other) == text) {
                errors.add(name, format_args!("duplicate field `{text}`"));
            }
        }
        let types: Vec<&Type> = match returned {
            Some(Type::Tuple(tuple)) if names.len() > 1 => tuple.elems.iter().collect(),
            returned => returned.into_iter().collect(),
        };
        if types.len() != names.len() {
            errors.add(
                word,
                format_args!(
                    "`reply(…)` needs one name for each returned value (names: {}, values: {})",
                    names.len(),
                    types.len()
                ),
            );
        }
        let field = |(ident, ty): (&Ident, _)| {
            let (text, span) = (ident.unraw().to_string(), ident.span());
            Field {
                ident: names::ident(&text, span),
                wire: LitStr::new(&wire(ident), span),
                ty: self.reply_type(ty, outcome),
                passing: Passing::Value,
                options: FieldOptions::default(),
                docs: Vec::new(),
            }
        };
        (errors.len() == errors_before).then(|| names.iter().zip(types).map(field).collect())
    }

    /// Returns whether a type is `impl Future`, and reports it.
    fn is_future(&self, ty: &Type, errors: &mut Errors) -> bool {
        let is_future = matches!(types::peel(ty), Type::ImplTrait(_))
            && types::find_ident(ty, |ident| ident == "Future").is_some();
        if is_future {
            errors.add(ty, format_args!("use `async fn {}` instead of a future", self.method.sig.ident));
        }
        is_future
    }

    fn reply_type(&self, ty: &Type, outcome: &Outcome) -> FieldType {
        let value_of = |ty: TokenStream| match outcome {
            Outcome::ByType { trait_, span } => quote_spanned!(*span=> <#ty as #trait_>::Value),
            _ => ty,
        };

        let translated = translate(ty, self.self_ty, MESSAGE);
        FieldType {
            spelling: translated.tokens.to_string(),
            payload_ty: value_of(translated.tokens),
            value_ty: value_of(translate(types::behind_references(ty), self.self_ty, MESSAGE).tokens),
            client_ty: value_of(translate(&owned(ty), self.self_ty, "static").tokens),
            borrows: translated.borrows,
        }
    }
}
