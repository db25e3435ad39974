//! Normalises the lines of a trace that were typed or pasted by hand.

use std::mem;

use crate::{
    Value,
    base::input::{Json, excerpt, is_dash, is_invisible},
};

/// Returns a line with single spaces and without invisible characters. JSON strings stay as they are.
pub(super) fn with_plain_spaces(line: &str) -> String {
    let mut plain = String::with_capacity(line.len());
    let mut is_in_string = false;
    let mut is_escaped = false;

    for character in line.chars() {
        if is_in_string {
            if !mem::take(&mut is_escaped) {
                is_escaped = character == '\\';
                is_in_string = character != '"';
            }
            plain.push(character);
        } else if character.is_whitespace() {
            if !plain.ends_with(' ') {
                plain.push(' ');
            }
        } else if !is_invisible(character) {
            is_in_string = character == '"';
            plain.push(character);
        }
    }
    plain.trim().to_owned()
}

/// Removes the number of a printed step: `3. `.
pub(super) fn without_number(line: &str) -> &str {
    let rest = line.trim_start_matches(|c: char| c.is_ascii_digit());
    let step = rest.strip_prefix(". ").or_else(|| rest.strip_prefix(") "));

    step.filter(|_| rest.len() < line.len()).unwrap_or(line)
}

/// Splits a text at its arrow: `→`, or what a keyboard has in its place, such as `->`.
pub(super) fn split_at_arrow(text: &str) -> Option<(&str, &str)> {
    if let Some(sides) = text.split_once(['→', '⟶']) {
        return Some(sides);
    }

    let (left, right) = text.split_once('>')?;
    let src = left.trim_end_matches(|c| c == '-' || c == '=' || is_dash(c));
    (src.len() < left.len()).then_some((src, right))
}

/// Returns the type and the fields of a message as a trace writes them: sorted, without spaces and without ids.
pub(super) fn canonical_body(kind: &str, fields: &str) -> Result<(String, Option<String>), String> {
    let value = Json::parse(fields).and_then(Json::value);
    let Value::Object(mut fields) =
        value.map_err(|error| format!("in the fields of the message: {}", error.cause))?
    else {
        return Err("the fields of a message are a JSON object".to_owned());
    };

    // A body from a journal or a log has them.
    fields.remove("msg_id");
    fields.remove("in_reply_to");

    let kind = match fields.remove("type") {
        None => kind.to_owned(),
        Some(Value::String(inner)) if kind.is_empty() || kind == inner => inner,
        Some(inner) => {
            let (outer, inner) = (excerpt(kind), excerpt(&inner.to_string()));
            return Err(format!("the message has two types, `{outer}` and {inner}"));
        }
    };
    Ok((kind, (!fields.is_empty()).then(|| Value::Object(fields).to_string())))
}
