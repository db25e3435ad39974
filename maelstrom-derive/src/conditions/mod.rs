//! Conditional compilation: resolves annotations within `cfg_attr`, and each `cfg` that can't simply be
//! copied to the generated code.
//!
//! A macro cannot evaluate a condition. So a block with one becomes two blocks, with `cfg(condition)` and its opposite, each with
//! the macro's attribute again. rustc drops one of them before it expands the other.

mod options;

use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use syn::{
    Attribute, FnArg, Meta, Token,
    parse::{ParseStream, Result},
    punctuated::Punctuated,
};

use crate::{
    annotation,
    syntax::{Impl, Item, Method},
};

const SINGLE_HOOKS: [&str; 5] = ["init", annotation::LOADED, "shutdown", "fallback", annotation::STATUS];

/// `#[cfg_attr(condition, attrs…)]`
struct Conditional {
    condition: TokenStream,
    attrs: Vec<Attribute>,
}

/// Splits the block at the first `cfg` condition that matters to the macro: returns one copy for when it holds, and one for when
/// it does not. Returns `None` if there is no such condition. `path` and `options` are those of the macro's attribute.
pub(crate) fn split(block: &Impl, path: &TokenStream, options: &TokenStream) -> Option<TokenStream> {
    let condition = first_condition(block)
        .or_else(|| of_repeated_hook(block))
        .or_else(|| options::first_condition(options))?;

    let [met, unmet] = [true, false].map(|is_met| {
        let options = options::assuming(options, &condition.to_string(), is_met);
        let block = assuming(block, &condition, is_met);
        quote!(#[#path(#options)] #block)
    });
    Some(quote!(#[cfg(#condition)] #met #[cfg(not(#condition))] #unmet))
}

/// Returns the `cfg` condition of a hook, such as `#[init]`, that a node may have only once but that the block has several times.
fn of_repeated_hook(block: &Impl) -> Option<TokenStream> {
    SINGLE_HOOKS.into_iter().find_map(|hook| {
        let methods: Vec<&Method> = block.methods().filter(|method| hook_of(method) == Some(hook)).collect();
        methods.iter().flat_map(|method| &method.attrs).find_map(cfg_of).filter(|_| methods.len() > 1)
    })
}

fn hook_of(method: &Method) -> Option<&'static str> {
    method.attrs.iter().filter_map(annotation::exact_name).find(|name| SINGLE_HOOKS.contains(name))
}

fn cfg_of(attr: &Attribute) -> Option<TokenStream> {
    let list = attr.meta.require_list().ok()?;
    list.path.is_ident("cfg").then(|| list.tokens.clone())
}

pub(crate) fn first_condition(block: &Impl) -> Option<TokenStream> {
    block.methods().find_map(|method| {
        // Leave the `cfg_attr`s of methods without an annotation to rustc.
        if !method.attrs.iter().any(has_annotation) {
            return None;
        }

        let mut conditionals = method.all_attrs().filter_map(Conditional::parse);
        Some(conditionals.find(|conditional| conditional.attrs.iter().any(is_read))?.condition)
    })
}

fn has_annotation(attr: &Attribute) -> bool {
    annotation::exact_name(attr).is_some() || is_conditional_annotation(attr)
}

pub(crate) fn is_conditional_annotation(attr: &Attribute) -> bool {
    Conditional::parse(attr).is_some_and(|conditional| conditional.attrs.iter().any(has_annotation))
}

/// Returns whether an attribute affects the generated code, other than its documentation.
fn is_read(attr: &Attribute) -> bool {
    annotation::exact_name(attr).is_some()
        || annotation::relaxes_lints(attr)
        || attr.path().is_ident("serde")
        || attr.path().is_ident("cfg")
        || Conditional::parse(attr).is_some_and(|conditional| conditional.attrs.iter().any(is_read))
}

/// Returns the block with the condition resolved to the value `is_met`.
fn assuming(block: &Impl, condition: &TokenStream, is_met: bool) -> TokenStream {
    let condition = condition.to_string();
    let resolve = |attrs: &mut Vec<Attribute>| {
        let resolved = attrs.drain(..).flat_map(|attr| match Conditional::parse(&attr) {
            Some(conditional) if conditional.condition.to_string() != condition => vec![attr],
            Some(conditional) if is_met => conditional.attrs,
            Some(_) => Vec::new(),
            None => vec![attr],
        });
        *attrs = resolved.collect();
    };

    let mut block = block.clone();
    for item in &mut block.items {
        let Item::Method(method) = item else { continue };

        resolve(&mut method.attrs);
        for argument in &mut method.sig.inputs {
            if let FnArg::Typed(parameter) = argument {
                resolve(&mut parameter.attrs);
            }
        }
    }

    block.items.retain_mut(|item| match item {
        Item::Method(method) if hook_of(method).is_some() => {
            let is_decided =
                |attr: &mut Attribute| cfg_of(attr).is_some_and(|cfg| cfg.to_string() == condition);
            let decided = method.attrs.extract_if(.., is_decided).count();
            is_met || decided == 0
        }
        _ => true,
    });

    // The next expansion has to see the syntax errors too.
    for item in &mut block.items {
        match item {
            Item::Method(method) => {
                let Some(written) = method.unfinished.take() else { continue };
                *item = Item::Other(std::mem::take(&mut method.attrs), written);
            }
            Item::Begun(written) => *item = Item::Other(Vec::new(), std::mem::take(written)),
            Item::Other(..) => {}
        }
    }
    block.into_tokens()
}

impl Conditional {
    /// Returns `None` for another attribute, and for an invalid one, which rustc reports.
    fn parse(attr: &Attribute) -> Option<Self> {
        let arguments = |input: ParseStream<'_>| -> Result<Self> {
            let condition = match input.parse::<Option<syn::LitBool>>()? {
                Some(literal) => literal.into_token_stream(),
                None => input.parse::<Meta>()?.into_token_stream(),
            };
            input.parse::<Token![,]>()?;

            let metas = Punctuated::<Meta, Token![,]>::parse_terminated(input)?;
            let attrs = metas.into_iter().map(|meta| Attribute { meta, ..attr.clone() }).collect();
            Ok(Self { condition, attrs })
        };

        attr.path().is_ident("cfg_attr").then(|| attr.parse_args_with(arguments).ok())?
    }
}
