//! Parses a block `impl Protocol for Node`.

use syn::parse_quote;

use super::{
    Arguments, empty_model, fields::field_name, first_sharing, method::MethodParser, receiver,
    returned::Expected, signature::Parameter,
};
use crate::{
    annotation,
    case::RenameAll,
    errors::Errors,
    model::{Callee, Implementation, Implemented, Model},
    owned_type::format_type,
    syntax::{Impl, Item},
};

/// Returns the methods of the block, and the model of its node, without handlers.
pub(crate) fn implementation(
    block: &Impl,
    arguments: Arguments,
    errors: &mut Errors,
) -> Option<(Implementation, Model)> {
    let (protocol, _) = block.header.trait_.clone()?;
    let model = empty_model(block, &arguments, errors)?;

    if let Some(word) = &arguments.peers_only.all {
        let message = "an implementation can't be `peers_only`: mark the protocol or its methods, or name it on the node, \
                       as in `#[maelstrom::node(protocols(Kv), peers_only(kv))]`";
        errors.add(word, message);
    }
    if let Some(word) = &arguments.deny_unknown_fields {
        errors.add(
            word,
            "move `deny_unknown_fields` to `#[maelstrom::node(…)]` or `#[maelstrom::protocol(…)]`",
        );
    }
    if let Some(RenameAll { word, .. }) = &arguments.rename_all {
        errors.add(word, "the protocol names its fields: move `rename_all` to `#[maelstrom::protocol(…)]`");
    }

    receiver::check_option(block, arguments.is_async.as_ref(), errors);

    let mut methods = Vec::new();
    for item in &block.items {
        match item {
            Item::Method(method) if method.unfinished.is_none() => {
                let parser = MethodParser {
                    method,
                    self_ty: &model.self_ty,
                    generics: &block.header.generics,
                    krate: &model.krate,
                    first_sharing: first_sharing(block, &arguments),
                    first_exclusive: receiver::first_exclusive(block),
                    parts: &[],
                    case: arguments.case(),
                };
                methods.push(parser.implemented(errors));
            }
            Item::Other(_, tokens) => {
                errors.add(tokens, "a protocol has only methods: move this to another block");
            }
            Item::Method(_) | Item::Begun(_) => {}
        }
    }

    if let Some(fallback) = methods.iter().find(|method| method.is_fallback && methods.len() > 1) {
        let message =
            "a `#[fallback]` takes all requests of the protocol: remove the other methods of this block";
        errors.add(&fallback.callee.method, message);
    }
    let has_unfinished = block.first_unfinished().is_some();
    Some((Implementation { protocol, methods, has_unfinished }, model))
}

/// Turns the methods into inherent methods of the node. Like trait methods, they are public, and exempt from
/// lints about their signatures.
pub(crate) fn make_inherent(block: &mut Impl) {
    block.header.trait_ = None;
    block.header.attrs.push(parse_quote! {
        #[allow(
            missing_docs,
            private_interfaces,
            unreachable_pub,
            clippy::missing_errors_doc,
            clippy::missing_panics_doc,
            clippy::must_use_candidate,
            clippy::needless_pass_by_value,
            clippy::unnecessary_wraps,
            clippy::unused_self
        )]
    });

    for item in &mut block.items {
        if let Item::Method(method) = item {
            method.vis = parse_quote!(pub);
        }
    }
}

impl MethodParser<'_> {
    fn implemented(&self, errors: &mut Errors) -> Implemented {
        let errors_before = errors.len();
        self.check_signature("rpc", errors);

        let is_fallback = self.method.attrs.iter().any(|attr| annotation::name(attr) == Some("fallback"));
        let is_annotation = |attr: &&syn::Attribute| {
            annotation::name(attr).is_some_and(|name| name != "fallback") || attr.path().is_ident("serde")
        };
        for attr in self.method.all_attrs().filter(is_annotation) {
            errors.add(attr, "the protocol has the annotations: remove this one, or move the method to the node's own block");
        }

        let (callee, _, parameters) = self.callee(Expected::Nothing, errors);
        let is_later = self.later().is_some();
        if is_later && self.is_async() {
            let instead = format_type(&callee.returned);
            errors.add(
                &self.method.sig.output,
                format_args!("an `async` handler cannot return a `Later`: return `{instead}`"),
            );
        }

        let is_valid = errors.len() == errors_before;
        let name =
            |parameter: &Parameter<'_>| parameter.name(&mut Errors::default()).map_or_default(field_name);
        let names = parameters.iter().map(name).collect();
        let parameters = parameters.iter().map(|parameter| parameter.ty.clone()).collect();
        Implemented {
            callee: Callee { error: None, ..callee },
            is_valid,
            parameters,
            names,
            is_later,
            is_fallback,
        }
    }
}
