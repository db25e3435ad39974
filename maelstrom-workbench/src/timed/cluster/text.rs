//! Shortening of what nodes have written, for messages to the user.

use std::borrow::Cow;

/// The maximum length of a name, in characters.
const MAX_NAME: usize = 100;
/// The maximum length of a message in the description of a mistake, in characters.
pub(super) const MAX_SHOWN: usize = 300;

/// Returns the beginning of a name that a node has made up.
pub(crate) fn shown_name(name: &str) -> String {
    excerpt(name, MAX_NAME).into_owned()
}

/// Returns the first characters of a line, with its length if some are left out.
pub(crate) fn excerpt(line: &str, max_chars: usize) -> Cow<'_, str> {
    match line.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}… ({} bytes)", &line[..end], line.len()).into(),
        None => line.into(),
    }
}
