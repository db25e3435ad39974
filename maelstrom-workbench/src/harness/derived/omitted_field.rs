//! The field that a handwritten `Debug` leaves out. At run time, nothing tells such a `Debug` from a derived one.

use std::fs;

use super::{
    literals::{locate, through_group},
    tokens::{Token, tokens},
};

/// Returns a field of a struct that its `impl Debug` never names, if one of these source files has both.
pub(crate) fn field_omitted_by_debug<'f>(
    files: impl IntoIterator<Item = &'f str>,
    name: &str,
) -> Option<String> {
    let mut sources = files.into_iter().filter_map(|file| fs::read_to_string(locate(file)?).ok());
    sources.find_map(|source| omitted_field(&source, name).map(str::to_owned))
}

fn omitted_field<'s>(source: &'s str, name: &str) -> Option<&'s str> {
    use Token::{Sign, Word};

    let tokens = tokens(source);
    let debug = body_after(&tokens, &[Word("Debug"), Word("for"), Word(name)])?;

    body_after(&tokens, &[Word("struct"), Word(name)])?.windows(3).find_map(|window| {
        let [Word(field), Sign(':'), next] = *window else { return None };

        // A marker holds no state, and `a::b` is a path.
        let is_state = !field.starts_with('_') && next != Sign(':');
        (is_state && !debug.contains(&Word(field))).then_some(field)
    })
}

/// Returns the braces of the item that has these tokens in its head, if it has braces.
fn body_after<'t, 's>(tokens: &'t [Token<'s>], head: &[Token<'_>]) -> Option<&'t [Token<'s>]> {
    let item = &tokens[tokens.windows(head.len()).position(|window| window == head)?..];
    let body = &item[item.iter().position(|token| matches!(token, Token::Sign('{' | ';')))?..];

    (body[0] == Token::Sign('{')).then(|| through_group(body, '{', '}'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_field_that_a_handwritten_debug_never_names_is_omitted() {
        let node =
            "struct Log<R: Rules> { pub term: std::num::NonZeroU8, order: Vec<u8>, _rules: PhantomData<R> }";
        let with_debug = |body: &str| {
            format!("{node} impl<R: Rules> fmt::Debug for Log<R> {{ fn fmt(&self) {{ {body} }} }}")
        };

        assert_eq!(omitted_field(&with_debug("self.term.fmt(f)"), "Log"), Some("order"));
        assert_eq!(omitted_field(&with_debug("(self.term, &self.order).fmt(f)"), "Log"), None);
        assert_eq!(omitted_field(node, "Log"), None);
        assert_eq!(
            omitted_field("struct Log(u8); struct Other { term: u8 } impl Debug for Log {}", "Log"),
            None
        );
    }
}
