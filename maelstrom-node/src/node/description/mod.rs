//! [`describe`]: the wire protocol of a node, from its annotations and doc comments.

pub(crate) mod declared;
mod for_clients;
#[cfg(feature = "schemars")]
mod openapi;
pub(crate) mod parameters;
#[cfg(feature = "schemars")]
mod schema;
mod text;
#[cfg(feature = "schemars")]
mod wire_types;

use self::declared::{Docs, Handled};
use crate::node::{part::Messages, protocol::Protocol};

/// Describes the messages of a node, with those of its parts and protocols, or of a [protocol](macro@crate::protocol) alone.
/// Those that are [only for peers](crate::annotations::method::rpc::peers_only) come last, under a heading.
///
/// ```
/// /// A store of numbers.
/// #[maelstrom::protocol]
/// pub trait Kv {
///     /// Returns the value of a key.
///     #[rpc(reply(value))]
///     fn get(&self, key: String) -> maelstrom::Result<u64>;
/// }
///
/// let text = maelstrom::describe::<dyn Kv>().to_string();
/// assert!(text.starts_with(r#"Kv
///   A store of numbers.
///
/// get
///   Returns the value of a key.
///   request: {"type": "get", "key": String}
///   reply:   {"type": "get_ok", "value": u64}
/// "#));
/// ```
pub fn describe<P: Protocol + ?Sized>() -> Description {
    Description::of(P::DECLARED)
}

/// A description of a node's wire protocol, for someone who implements the other end. `Display` prints it as
/// text. With the feature `schemars`, `openapi` and `json_schema` return it in machine-readable form.
#[derive(Debug)]
pub struct Description {
    #[cfg(feature = "schemars")]
    messages: &'static Messages,
    name: &'static str,
    docs: Docs,
    entries: Vec<Entry>,
    /// Whether messages of other types are handled, too.
    has_fallback: bool,
}

#[derive(Debug)]
struct Entry {
    /// The type on the wire, with the prefixes of parts.
    kind: String,
    handled: &'static Handled,
    docs: Docs,
    is_peers_only: bool,
    /// The fields that the message may have, or `None` if unknown fields are ignored.
    #[cfg(feature = "schemars")]
    allowed_fields: Option<Vec<&'static str>>,
    /// The fields that a request over HTTP may have, or `None` if a flattened value gets all other fields.
    fields_over_http: Option<Vec<String>>,
}

impl Description {
    pub(crate) fn of(messages: &'static Messages) -> Self {
        let Messages { name, docs, .. } = messages;
        let mut description = Self {
            #[cfg(feature = "schemars")]
            messages,
            name,
            docs,
            entries: Vec::new(),
            has_fallback: false,
        };

        description.add(messages, messages, "");
        description
    }

    /// Adds the messages of `node` itself, or of a part that has this prefix in it.
    fn add(&mut self, node: &Messages, messages: &'static Messages, prefix: &str) {
        self.has_fallback |= messages.has_fallback;

        for handled in messages.handled {
            let kind = format!("{prefix}{}", handled.message.kind);
            let is_peers_only = node.refuses_clients(&kind);

            // An owner comes before the part whose message it overrides.
            match self.entries.iter_mut().find(|entry| entry.kind == kind) {
                Some(of_owner) if of_owner.docs.is_empty() => of_owner.docs = handled.docs,
                Some(_) => {}
                None => self.entries.push(Entry {
                    #[cfg(feature = "schemars")]
                    allowed_fields: node.allowed_fields(&kind).map(|names| names.to_vec()),
                    fields_over_http: node.fields_over_http(&kind),
                    kind,
                    handled,
                    docs: handled.docs,
                    is_peers_only,
                }),
            }
        }

        for part in messages.parts {
            self.add(node, part.messages, &format!("{prefix}{}", part.prefix));
        }
    }
}

/// Returns the lines of a doc comment, without the space that follows `///`.
fn lines(docs: Docs) -> impl Iterator<Item = &'static str> {
    let lines = docs.iter().flat_map(|attribute| attribute.split('\n'));
    lines.map(|line| line.strip_prefix(' ').unwrap_or(line).trim_end())
}
