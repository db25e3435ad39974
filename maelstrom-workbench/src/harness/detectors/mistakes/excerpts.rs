//! Shortens the output of nodes for messages to the user.

use maelstrom_check::__private::shortened_with_size;

/// The maximum length of a name, in characters.
const MAX_NAME: usize = 100;
/// The maximum length of a message in the description of a mistake, in characters.
pub(crate) const MAX_SHOWN: usize = 300;

/// Returns the beginning of a name that a node has made up.
pub(crate) fn shown_name(name: &str) -> String {
    shortened_with_size(name, MAX_NAME).into_owned()
}
