//! Splits Rust source just far enough to find its literals. A full parser would lengthen the build of every test.

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Token<'s> {
    /// A name, a keyword or a number.
    Word(&'s str),
    /// The content of a string literal, as it is written.
    Text(&'s str),
    Sign(char),
}

/// Splits Rust source into tokens, leaving out comments and character literals.
pub(super) fn tokens(mut rest: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();

    while let Some((token, later)) = next(rest.trim_start()) {
        tokens.extend(token);
        rest = later;
    }
    tokens
}

/// Returns what the source begins with, and the rest. Returns `None` at the end, also within a literal or a comment.
fn next(source: &str) -> Option<(Option<Token<'_>>, &str)> {
    let first = source.chars().next()?;
    let rest = &source[first.len_utf8()..];

    match first {
        '/' if rest.starts_with('/') => Some((None, rest.split_once('\n')?.1)),
        '/' if rest.starts_with('*') => Some((None, after_comment(&rest[1..])?)),
        '"' => quoted(rest, '"').map(|(text, rest)| (Some(Token::Text(text)), rest)),
        '\'' if rest.starts_with('\\') || rest.chars().nth(1) == Some('\'') => {
            Some((None, quoted(rest, '\'')?.1))
        }
        'r' if rest.trim_start_matches('#').starts_with('"') => {
            let (hashes, rest) = rest.split_once('"')?;
            let (text, rest) = rest.split_once(&format!("\"{hashes}"))?;
            Some((Some(Token::Text(text)), rest))
        }
        _ if is_in_word(first) => {
            let (word, rest) = source.split_at(source.find(|sign| !is_in_word(sign)).unwrap_or(source.len()));
            Some((Some(Token::Word(word)), rest))
        }
        _ => Some((Some(Token::Sign(first)), rest)),
    }
}

fn is_in_word(sign: char) -> bool {
    sign.is_alphanumeric() || sign == '_'
}

/// Splits at the first quotation mark that is not escaped.
fn quoted(source: &str, mark: char) -> Option<(&str, &str)> {
    let mut is_escaped = false;

    source.split_once(|sign| {
        let is_end = sign == mark && !is_escaped;
        is_escaped = sign == '\\' && !is_escaped;
        is_end
    })
}

fn after_comment(mut rest: &str) -> Option<&str> {
    let mut depth = 1;

    while depth > 0 {
        let (inside, later) = rest.split_once("*/")?;
        depth = depth + inside.matches("/*").count() - 1;
        rest = later;
    }
    Some(rest)
}
