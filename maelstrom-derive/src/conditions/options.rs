//! Resolves a `cfg` on an entry in the macro's options, as in `volatile(#[cfg(test)] calls)`.

use proc_macro2::{Delimiter, Group, TokenStream, TokenTree};
use syn::{Attribute, parse::Parser};

use super::cfg_of;

pub(super) fn first_condition(options: &TokenStream) -> Option<TokenStream> {
    let tokens: Vec<TokenTree> = options.clone().into_iter().collect();

    (0..tokens.len()).find_map(|index| match &tokens[index] {
        TokenTree::Group(list) if list.delimiter() == Delimiter::Parenthesis => {
            first_condition(&list.stream())
        }
        _ => leading_cfg(&tokens[index..]),
    })
}

/// Returns the options with the condition resolved to the value `is_met`.
pub(super) fn assuming(options: &TokenStream, condition: &str, is_met: bool) -> TokenStream {
    let mut kept = TokenStream::new();

    for mut entry in entries(options) {
        let is_decided =
            |index: &usize| leading_cfg(&entry[*index..]).is_some_and(|cfg| cfg.to_string() == condition);

        match (0..entry.len()).find(is_decided) {
            Some(index) if is_met => drop(entry.drain(index..index + 2)),
            Some(_) => continue,
            None => {}
        }

        kept.extend(entry.into_iter().map(|token| match token {
            TokenTree::Group(list) if list.delimiter() == Delimiter::Parenthesis => {
                let mut resolved =
                    Group::new(Delimiter::Parenthesis, assuming(&list.stream(), condition, is_met));
                resolved.set_span(list.span());
                resolved.into()
            }
            other => other,
        }));
    }
    kept
}

/// Splits a list after each comma that is not within the arguments of a type.
fn entries(list: &TokenStream) -> Vec<Vec<TokenTree>> {
    let tokens: Vec<TokenTree> = list.clone().into_iter().collect();
    let mut depth = 0_usize;

    let entries = tokens.split_inclusive(|token| {
        let TokenTree::Punct(sign) = token else { return false };
        match sign.as_char() {
            '<' => depth += 1,
            '>' => depth = depth.saturating_sub(1),
            _ => {}
        }
        sign.as_char() == ',' && depth == 0
    });
    entries.map(<[TokenTree]>::to_vec).collect()
}

fn leading_cfg(tokens: &[TokenTree]) -> Option<TokenStream> {
    let attrs = Attribute::parse_outer.parse2(tokens.get(..2)?.iter().cloned().collect()).ok()?;
    cfg_of(attrs.first()?)
}
