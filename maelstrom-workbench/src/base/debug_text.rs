//! Splits `Debug` output into its parts. Sets, maps, lists and structs print themselves with brackets and
//! commas, so this works for any type.

/// A text such as `{1: 2}`, `Some(3)` or `Log { entries: [4] }`.
pub(crate) struct Bracketed<'t> {
    /// The text before the first item, including the opening bracket.
    pub(crate) opening: &'t str,
    pub(crate) items: Vec<Item<'t>>,
    pub(crate) closing: &'t str,
}

/// A field of a struct, an entry of a map, or an element of a set, a list or a tuple.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Item<'t> {
    pub(crate) key: Key<'t>,
    pub(crate) text: &'t str,
    /// The item's text after its label, or its whole text if it is an element without a label.
    pub(crate) value: &'t str,
}

/// The key by which an item is matched with its counterpart in another text. An element of a set is its own name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Key<'t> {
    Name(&'t str),
    Position(usize),
}

impl<'t> Bracketed<'t> {
    /// Splits a text into its items, if the first bracket closes at the end of the text. It takes a single pass, since a state
    /// may have megabytes.
    pub(crate) fn parse(text: &'t str) -> Option<Self> {
        let bytes = text.as_bytes();
        let bracket = text.find(['{', '[', '(', '"', '\''])?;
        let closing = match bytes[bracket] {
            b'{' => "}",
            b'[' => "]",
            b'(' => ")",
            _ => return None,
        };

        let (mut items, mut depth) = (Vec::new(), 0_usize);
        let (mut at, mut start, mut colon) = (bracket + 1, bracket + 1, None);
        loop {
            match (*bytes.get(at)?, depth) {
                (b'{' | b'[' | b'(', _) => depth += 1,
                (b'}' | b']' | b')', 1..) => depth -= 1,
                (b':', 0) if bytes.get(at + 1) == Some(&b' ') => colon = colon.or(Some(at)),
                (sign @ (b',' | b'}' | b']' | b')'), 0) => {
                    let item = text[start..at].trim();
                    let (key, value) = match colon.take() {
                        _ if closing != "}" => (Key::Position(items.len()), item),
                        Some(colon) => (Key::Name(text[start..colon].trim()), text[colon + 1..at].trim()),
                        None => (Key::Name(item), item),
                    };
                    items.extend((!item.is_empty()).then_some(Item { key, text: item, value }));

                    if sign != b',' {
                        return (&text[at..] == closing).then(|| Self {
                            opening: &text[..=bracket],
                            items,
                            closing,
                        });
                    }
                    start = at + 1;
                }
                _ => {}
            }
            at += token_length(&bytes[at..]);
        }
    }

    /// Whether the text is a struct, which has a name before its brace.
    pub(crate) fn is_struct(&self) -> bool {
        self.opening.ends_with(" {")
    }

    /// Whether it is a struct or a tuple, and no collection.
    pub(crate) fn has_fields(&self) -> bool {
        self.is_struct() || self.closing == ")"
    }

    /// Returns its text with these items in place of its own.
    pub(crate) fn with_items(&self, items: &[String]) -> String {
        let space = if self.is_struct() { " " } else { "" };
        [self.opening, space, &items.join(", "), space, self.closing].concat()
    }
}

impl<'t> Item<'t> {
    /// Returns what precedes the value: `term: `, or nothing.
    pub(crate) fn label(&self) -> &'t str {
        &self.text[..self.text.len() - self.value.len()]
    }
}

/// Returns the length of the string or the character literal with which a text begins, or else 1.
fn token_length(text: &[u8]) -> usize {
    match text {
        [b'\'', b'\\', _, b'\'', ..] => 4,
        [b'\'', _, b'\'', ..] => 3,
        [b'"', ..] => {
            let mut end = 1;
            while end < text.len() && text[end] != b'"' {
                end += if text[end] == b'\\' { 2 } else { 1 };
            }
            end + 1
        }
        _ => 1,
    }
}
