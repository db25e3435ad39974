//! Texts for pages: escaped, and cut to a maximum length.

use maelstrom_check::__private::{MaxLength, shortened};

use crate::Value;

/// Escapes a text for HTML, as content or in a quoted attribute.
pub(super) fn escape_html(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            c => out.push(c),
        }
    }
    out
}

/// Returns at most `max` bytes of a text, and `…` if it was cut.
pub(super) fn cut(text: &str, max: usize) -> String {
    shortened(text, MaxLength::Bytes(max)).into_owned()
}

/// Returns a value as JSON, [cut], without formatting all of a long one.
pub(super) fn cut_json(value: &Value, max: usize) -> String {
    // Writing fails when this is full. Its capacity exceeds the limit by one whole character.
    let mut start = vec![0; max + size_of::<char>()];
    let mut rest = start.as_mut_slice();
    let _ = serde_json::to_writer(&mut rest, value);
    let unused = rest.len();

    cut(&String::from_utf8_lossy(&start[..start.len() - unused]), max)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_text_is_cut_at_a_character() {
        assert_eq!(cut("\"ééééé\"", 4), "\"é…");
        assert_eq!(cut("ééééé", 5), "éé…");
        assert_eq!(cut("short", 5), "short");
    }

    #[test]
    fn a_value_is_cut_as_its_whole_text_is() {
        let value: Value = r#"[1, "é😀😀\n", {"€": [18446744073709551616, 0.5]}]"#.parse().unwrap();

        for max in 0..70 {
            assert_eq!(cut_json(&value, max), cut(&value.to_string(), max), "{max}");
        }
    }
}
