//! Compact JSON, short enough to stand beside an arrow.

/// The length of an id; longer ones are cut.
const MAX_ID: usize = 16;
/// The length of an id that was cut.
const CUT_ID: usize = 8;

/// Returns JSON without spaces, without the quotes of names, and with long ids cut: at most about `max` bytes, and `…` if
/// more was cut.
pub(super) fn compact_json(json: &str, max: usize) -> String {
    let mut out = String::new();
    let mut rest = json.chars();
    while let Some(c) = rest.next() {
        if out.len() >= max {
            out.push('…');
            break;
        }
        match c {
            '"' => string(rest.by_ref(), max - out.len(), &mut out),
            ':' => out.push(' '),
            c if c.is_whitespace() => {}
            c => out.push(c),
        }
    }
    out
}

/// Appends the compact form of a JSON string to `out`. `rest` begins after the string's opening quote.
fn string(rest: &mut std::str::Chars<'_>, room: usize, out: &mut String) {
    let all = rest.as_str();
    let mut is_escaped = false;
    let end = rest.position(|c| {
        let is_end = c == '"' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        is_end
    });
    // Escapes stay: the result is for people, not for parsers.
    let text = match end {
        Some(_) => &all[..all.len() - rest.as_str().len() - 1],
        None => all,
    };
    let is_word = text.chars().all(|c| c.is_ascii_alphanumeric() || "_-.".contains(c));
    if is_word && text.len() > MAX_ID && text.contains(|c: char| c.is_ascii_digit()) {
        return out.extend([&text[..CUT_ID], "…"]);
    }
    let is_name = is_word
        && text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && !matches!(text, "null" | "true" | "false");
    let quote = if is_name { "" } else { "\"" };
    out.extend([quote, &super::text::cut(text, room), quote]);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_have_no_quotes_and_ids_are_cut() {
        let json = r#"{"id": "01HK154AEJB0000000000000", "op": {"type": "read", "key": 1}, "to": ["n1", "5", "true", ""]}"#;
        assert_eq!(compact_json(json, 200), r#"{id 01HK154A…,op {type read,key 1},to [n1,"5","true",""]}"#);
    }

    #[test]
    fn long_texts_are_cut_and_escaped_quotes_end_no_string() {
        assert_eq!(compact_json("[1,2,3,4,5,6]", 6), "[1,2,3…");
        assert_eq!(compact_json(r#"["a\"b\\", "c"]"#, 100), r#"["a\"b\\",c]"#);
        assert_eq!(
            compact_json(r#"{"text": "no key 12 of that name"}"#, 100),
            r#"{text "no key 12 of that name"}"#
        );
        assert_eq!(compact_json(r#""éééééééééééééééééééé""#, 5), "\"éé…\"");
        assert_eq!(compact_json(r#""no end"#, 100), r#""no end""#);
    }
}
