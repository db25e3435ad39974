//! What clients can send to a program, as it tells `maelstrom-workbench run` and the host of a machine.

use serde_json::Value;

use super::{
    Description, Entry,
    declared::{Field, Presence},
};

impl Description {
    /// Returns a line of JSON for each message: `{"type":"read","fields":[["key","u64"]],"is_one_way":false}`.
    ///
    /// Optional fields are left out, and a flattened one has `null` for its name.
    pub(crate) fn for_clients(&self) -> String {
        self.entries.iter().filter(|entry| !entry.is_peers_only).map(line).collect()
    }

    /// The node has to start even if a type's schema panics, or the document does not fit into a message.
    #[cfg(feature = "schemars")]
    pub(crate) fn openapi_text(&self, log: impl FnOnce(&str)) -> Option<String> {
        const MAX_BYTES: usize = 4 << 20;

        let cause = match std::panic::catch_unwind(|| self.openapi().to_string()) {
            Ok(text) if text.len() <= MAX_BYTES => return Some(text),
            Ok(text) => format!("it has {} bytes, but the limit is {} MiB", text.len(), MAX_BYTES >> 20),
            Err(panic) => format!("a schema has panicked: {}", crate::runtime::log::panic_text(&*panic)),
        };

        log(&format!("the OpenAPI document is not served, because {cause}"));
        None
    }

    #[cfg(not(feature = "schemars"))]
    pub(crate) fn openapi_text(&self, _: impl FnOnce(&str)) -> Option<String> {
        None
    }

    /// Returns an object that tells for each type whether it is one-way.
    pub(crate) fn types_for_clients(&self) -> Value {
        let entries = self.entries.iter().filter(|entry| !entry.is_peers_only);
        entries.map(|entry| (entry.kind.as_str(), entry.handled.reply.is_none())).collect()
    }
}

fn line(Entry { kind, handled, .. }: &Entry) -> String {
    let kind = Value::from(kind.as_str());
    let fields = needed(handled.message.fields);
    let is_one_way = handled.reply.is_none();

    format!("{{\"type\":{kind},\"fields\":{fields},\"is_one_way\":{is_one_way}}}\n")
}

fn needed(fields: &[Field]) -> Value {
    let mut pairs = Vec::new();

    for field in fields {
        let name = match field.presence {
            Presence::Required => field.name.into(),
            Presence::Flattened => Value::Null,
            Presence::Optional => continue,
        };
        pairs.push(Value::Array(vec![name, field.shown_type().into()]));
    }
    Value::Array(pairs)
}
