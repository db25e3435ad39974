//! The rules for the names of services, nodes, clients and message types. On every transport the names must
//! be valid in NATS subjects, so that a service can switch transports.

use maelstrom::{Error, Result};

/// The prefix of an *inbox*, which is the name under which a sender gets one reply.
pub const INBOX: &str = "_INBOX.";
/// The prefix of an inbox if NATS has passed the request from one account to another.
pub const FOREIGN_INBOX: &str = "_R_.";
/// What people see of a service without a name.
pub(crate) const UNNAMED: &str = "maelstrom";

/// The inverse of [`service_name`].
pub(crate) fn given_name(name: &str) -> Option<&str> {
    (name != UNNAMED).then_some(name)
}

/// Returns the given name of a service, or the default name. Fails if the name is empty or has a character that is not allowed.
pub fn service_name(given: Option<&str>) -> Result<&str> {
    let name = given.unwrap_or(UNNAMED);
    let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_');

    if name.is_empty() || !name.chars().all(is_allowed) {
        return Err(Error::malformed_request(format_args!(
            "{name:?} can't be the name of a service: use only ASCII letters, digits, `-` and `_`"
        )));
    }
    Ok(name)
}

/// Whether a name is that of an inbox. The node's runtime recognises a client by such a name.
pub fn is_inbox(name: &str) -> bool {
    name.starts_with(INBOX) || name.starts_with(FOREIGN_INBOX)
}

/// Returns whether a name has arrived as UTF-8, and has no control characters.
pub fn is_printable(text: &str) -> bool {
    !text.contains(|letter: char| letter.is_control() || letter == char::REPLACEMENT_CHARACTER)
}

/// Returns whether a text can be the end of a NATS subject: it has no wildcard, whitespace, control character or empty token.
pub(crate) fn is_literal(text: &str) -> bool {
    let is_special =
        |letter: char| letter.is_whitespace() || letter.is_control() || matches!(letter, '*' | '>');

    !text.contains(is_special) && !text.split('.').any(str::is_empty)
}

/// Fails if a node's id can't be the end of its subject, or would be mistaken for a client's.
pub(crate) fn check_id(id: &str) -> Result<()> {
    if !is_literal(id) || is_inbox(id) {
        return Err(Error::malformed_request(format_args!(
            "{id:?} can't be the id of a node: an id has no blanks, `*` or `>`, no empty part between dots, and no \
             `{INBOX}` or `{FOREIGN_INBOX}` at its beginning"
        )));
    }
    Ok(())
}
