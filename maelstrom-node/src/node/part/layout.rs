//! The storage layout: the names under which a node and its parts store their data.
//!
//! A part's data is under the name of its field. But one in `extends(…)` takes the place of its owner, which moves aside. So
//! extending a node moves no data, and the two share no keys.

use super::{
    Messages, PartKind, PartMessages,
    text::{Text, is_equal},
};

/// The path and the storage names of a node or a part. Each has the form `outer/inner`, and is empty for the top-level node.
pub(crate) struct Location {
    /// The fields that lead to it.
    pub(crate) path: String,
    /// The storage name that the node or part would have if it extended nothing.
    pub(super) home: String,
    /// The storage name under which its data actually is.
    pub(crate) storage: String,
}

impl Location {
    pub(crate) fn of_node(messages: &Messages) -> Self {
        Self::new(String::new(), String::new(), messages)
    }

    pub(crate) fn of_part(&self, part: &PartMessages) -> Self {
        let is_extended = part.kind == PartKind::Extended;
        let home = if is_extended { self.home.clone() } else { joined(&self.storage, part.name) };

        Self::new(joined(&self.path, part.name), home, part.messages)
    }

    fn new(path: String, home: String, messages: &Messages) -> Self {
        // No field has a hyphen.
        let storage = match extended(messages) {
            Some(part) => joined(&home, &format!("around-{}", part.name)),
            None => home.clone(),
        };
        Self { path, home, storage }
    }
}

/// Fails if `part` is in `extends(…)`, and itself extends a field of the same name, at any depth. Both extending nodes would then
/// store their data under the same name.
#[track_caller]
pub(super) const fn check(part: &PartMessages) {
    let mut messages = part.messages;

    while let (PartKind::Extended, Some(inner)) = (part.kind, extended(messages)) {
        if is_equal(inner.name, part.name) {
            let about = Text::new("`").push(messages.name).push("` also extends a field `").push(part.name);
            about.push("`, so it would share its storage with this node: rename this field").fail()
        }
        messages = inner.messages;
    }
}

const fn extended(messages: &Messages) -> Option<&'static PartMessages> {
    let mut rest = messages.parts;
    while let [part, later @ ..] = rest {
        if matches!(part.kind, PartKind::Extended) {
            return Some(part);
        }
        rest = later;
    }
    None
}

fn joined(outer: &str, inner: &str) -> String {
    if outer.is_empty() { inner.to_owned() } else { format!("{outer}/{inner}") }
}
