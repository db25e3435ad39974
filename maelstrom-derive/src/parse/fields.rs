//! Builds the fields of a message from the parameters of its handler.

use std::collections::BTreeSet;

use proc_macro2::{Ident, Span};
use quote::{quote, quote_spanned};
use syn::{LitStr, Type, TypeReference, ext::IdentExt, spanned::Spanned};

use super::{
    method::MethodParser,
    signature::{Parameter, is_unsized},
};
use crate::{
    errors::Errors,
    field_options::{FieldDefault, FieldOptions},
    model::{Field, FieldType, Passing},
    names,
    owned_type::{find_borrowed, format_type, owned},
    types::{self, ELIDED, MESSAGE, Translated, translate},
};

/// The names of fields that every message may have.
const RESERVED: [&str; 3] = ["type", "msg_id", "in_reply_to"];

impl MethodParser<'_> {
    /// Returns the fields of a message, or `None` if one is invalid.
    pub(super) fn fields(&self, parameters: &[Parameter<'_>], errors: &mut Errors) -> Option<Vec<Field>> {
        let mut fields: Vec<Field> = Vec::new();
        let mut wire_names = BTreeSet::new();
        for parameter in parameters {
            let Some(field) = self.field(parameter, errors) else { continue };

            let has_same_ident = fields.iter().any(|other| other.ident == field.ident);
            for name in field.wire_names() {
                check_reserved(&name.value(), name.span(), errors);
                if !wire_names.insert(name.value()) || has_same_ident {
                    errors.add_at(name.span(), format_args!("duplicate field `{}`", name.value()));
                }
            }
            fields.push(field);
        }
        (fields.len() == parameters.len()).then_some(fields)
    }

    fn field(&self, parameter: &Parameter<'_>, errors: &mut Errors) -> Option<Field> {
        let name = parameter.name(errors)?;
        let ident = names::ident(&field_name(name), name.span());
        let ty = types::peel(parameter.ty);
        let (passing, payload) = match self.optional_reference(ty, &parameter.options) {
            Some(passing) => passing,
            None => self.passing(ty, errors)?,
        };
        // An optional reference is serialized from a temporary, which does not live as long as the message.
        let value_lifetime =
            if matches!(passing, Passing::OptionalReference { .. }) { ELIDED } else { MESSAGE };

        let mut options = parameter.options.clone();
        let wire = match options.flatten {
            Some(_) => format!("${}", field_name(name)),
            None => self.case.apply(&field_name(name)),
        };
        let wire = options.rename.clone().unwrap_or_else(|| LitStr::new(&wire, name.span()));

        // Any `Option` may be absent, but the user's function is called only for a field that is present.
        if options.deserialize_with.is_some() && types::is_named(types::behind_references(ty), "Option") {
            options.default.get_or_insert(FieldDefault::Trait(ty.span()));
        }
        if options.flatten.is_some() && types::has_no_named_fields(ty) {
            errors.add(ty, "only a struct, a map or an enum can be flattened");
        } else if options.flatten.is_some() && matches!(passing, Passing::OptionalReference { .. }) {
            errors.add(ty, format_args!("a flattened `Option` is owned: use `{}`", format_type(owned(ty))));
        }

        Some(Field {
            ident,
            wire,
            ty: FieldType {
                spelling: payload.tokens.to_string(),
                payload_ty: payload.tokens,
                value_ty: translate(types::behind_references(ty), self.self_ty, value_lifetime).tokens,
                client_ty: translate(ty, self.self_ty, ELIDED).tokens,
                borrows: payload.borrows,
            },
            passing,
            options,
            docs: parameter.docs.clone(),
        })
    }

    /// Like [`passing`](Self::passing), for an `Option<&T>` that serde cannot read as it is.
    fn optional_reference(&self, ty: &Type, options: &FieldOptions) -> Option<(Passing, Translated)> {
        let reference = types::peel(types::first_argument(ty, "Option")?);
        let Type::Reference(TypeReference { elem, .. }) = reference else { return None };

        // serde borrows these from the message, and a function of the user's returns the parameter's own type.
        let is_bytes = matches!(types::peel(elem), Type::Slice(slice) if types::is_named(&slice.elem, "u8"));
        let is_borrowed = is_bytes || types::is_named(elem, "RawValue") || types::is_named(elem, "Path");
        if is_borrowed || options.deserialize_with.is_some() {
            return None;
        }

        // What is wrong with the reference is reported for the whole type.
        let (passing, payload) = self.passing(reference, &mut Errors::default())?;
        let (owned, payload) = match passing {
            Passing::Reference { owned } => (owned, payload.tokens),
            Passing::Str => {
                let (krate, string) = (self.krate, quote!(::std::string::String));
                (string.clone(), quote!(#krate::MaybeBorrowed<'m, #string, str>))
            }
            Passing::Value | Passing::CowStr | Passing::OptionalReference { .. } => return None,
        };

        let optional = |inner| quote_spanned!(ty.span()=> ::core::option::Option<#inner>);
        let payload = Translated { tokens: optional(payload), borrows: true };
        Some((Passing::OptionalReference { owned: optional(owned) }, payload))
    }

    /// Returns how a parameter of this type is passed to the handler, and the field's type in the payload
    /// enum.
    fn passing(&self, ty: &Type, errors: &mut Errors) -> Option<(Passing, Translated)> {
        if types::refuse_impl_trait(ty, errors) {
            return None;
        }
        let behind = if let Type::Reference(reference) = ty { types::peel(&reference.elem) } else { ty };
        if let Type::TraitObject(object) = behind {
            errors.add(object, "a trait object cannot be deserialized: use another type");
            return None;
        }
        if let Type::Reference(reference) = ty
            && let Some(token) = &reference.mutability
        {
            errors.add(token, "a field cannot be `&mut`: take it by value, as `mut name: Type`");
            return None;
        }
        if self.is_async() && self.borrows_message(ty, errors) {
            return None;
        }
        if let Some(name) = types::find_without_lifetime(ty, "Cow") {
            errors.add(name, missing_lifetime("Cow"));
            return None;
        }
        let (krate, translated) = (self.krate, |ty: &Type| translate(ty, self.self_ty, MESSAGE));
        let borrowed = |tokens| Translated { tokens, borrows: true };
        let passing = match ty {
            Type::Reference(_) => match behind {
                Type::Path(path) if path.path.is_ident("str") => {
                    let lifetime = syn::Lifetime::new("'m", ty.span());
                    return Some((Passing::Str, borrowed(quote!(::std::borrow::Cow<#lifetime, str>))));
                }
                behind if types::is_named(behind, "RawValue") => {
                    return Some((Passing::Value, translated(ty)));
                }
                Type::Slice(slice) => {
                    let elem = translated(&slice.elem).tokens;
                    let owned = quote_spanned!(slice.span()=> ::std::vec::Vec<#elem>);
                    let slice = quote_spanned!(slice.span()=> [#elem]);
                    let payload = quote!(#krate::MaybeBorrowed<'m, #owned, #slice>);
                    (Passing::Reference { owned }, borrowed(payload))
                }
                behind => {
                    let owned = translated(behind).tokens;
                    let payload = quote!(#krate::MaybeBorrowed<'m, #owned>);
                    (Passing::Reference { owned }, borrowed(payload))
                }
            },
            // rustc reports an unsized parameter itself.
            ty if is_unsized(ty) => return None,
            ty if types::first_argument(ty, "Cow").is_some_and(|inner| types::is_named(inner, "str")) => {
                return Some((Passing::CowStr, translated(ty)));
            }
            _ => (Passing::Value, translated(ty)),
        };
        if let Some(found) = types::find_str_reference(ty) {
            errors.add(
                found,
                "a `&str` within another type cannot be deserialized from a string with escapes: use `String` or \
                 `Cow<'_, str>`",
            );
            return None;
        }
        Some(passing)
    }

    /// Returns whether a parameter of an `async` handler borrows from the message, and reports it.
    fn borrows_message(&self, ty: &Type, errors: &mut Errors) -> bool {
        let borrows = |ty: &Type| translate(ty, self.self_ty, MESSAGE).borrows;
        // `find_borrowed` does not find the lifetime of `Box<dyn Trait + '_>`.
        let Some(found) = find_borrowed(ty).or_else(|| borrows(ty).then_some(ty)) else { return false };
        let owned = owned(found);
        let instead = if translate(&owned, self.self_ty, MESSAGE).borrows {
            "a type without a lifetime".to_owned()
        } else {
            format!("`{}`", format_type(owned))
        };
        errors.add(found, format_args!("an `async` handler cannot borrow from its message: use {instead}"));
        true
    }
}

/// Returns the field name of a parameter: without `r#`, and without the underscore of an unused parameter.
pub(super) fn field_name(ident: &Ident) -> String {
    let name = ident.unraw().to_string();
    match name.strip_prefix('_') {
        Some(rest) if rest.starts_with(|c: char| c.is_alphabetic()) => rest.to_owned(),
        _ => name,
    }
}

pub(super) fn check_reserved(name: &str, span: Span, errors: &mut Errors) {
    if RESERVED.contains(&name) {
        errors.add_at(
            span,
            format_args!("the field `{name}` is reserved by Maelstrom's protocol: use another name"),
        );
    }
}

pub(super) fn missing_lifetime(name: &str) -> String {
    format!("`{name}` needs an explicit lifetime here: `{name}<'_, …>`")
}
