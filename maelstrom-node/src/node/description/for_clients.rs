//! Lists the messages that clients can send to a program, for `maelstrom-workbench run` and `maelstrom-host`.

use serde_json::Value;

use super::{
    Description, Entry,
    declared::{Field, Presence},
};
use crate::delivery::http::HTTP_MARK;

impl Description {
    /// Returns a line of JSON for each message: `{"type":"read","fields":[["key","u64"]],"is_one_way":false,"known":["key"]}`.
    ///
    /// In `fields`, optional ones are left out, and a flattened one has `null` for its name. `known` is `null` if only the node can check the
    /// fields. Such a line also has `"takes_mark":true`, since the node knows the [`HTTP_MARK`].
    pub(crate) fn for_clients(&self) -> String {
        self.entries.iter().filter(|entry| !entry.is_peers_only).map(line).collect()
    }

    /// Returns the text of the OpenAPI document. It announces each step, so that a crash can be blamed on a type.
    #[cfg(feature = "schemars")]
    pub(crate) fn openapi_text(&self, announce: &dyn Fn(&str)) -> String {
        use super::schema::{Generators, field_schema};

        let Generators { mut of_messages, mut of_replies } = Generators::new();

        for Entry { kind, handled, .. } in self.entries.iter().filter(|entry| !entry.is_peers_only) {
            let make = |field: &Field, generator: &mut _| {
                announce(&format!("making the schema of `{}` for `{kind}`", field.shown_type()));
                field_schema(field, generator);
            };

            for field in handled.message.fields {
                make(field, &mut of_messages);
            }
            for field in handled.reply.iter().flat_map(|reply| reply.fields).chain(&handled.detail) {
                make(field, &mut of_replies);
            }
        }

        announce("assembling the document");
        self.openapi().to_string()
    }

    /// Returns an object that tells for each type whether it is one-way.
    pub(crate) fn types_for_clients(&self) -> Value {
        let entries = self.entries.iter().filter(|entry| !entry.is_peers_only);
        entries.map(|entry| (entry.kind.as_str(), entry.handled.reply.is_none())).collect()
    }

    /// Returns an object with the fields that each type may have over HTTP. It leaves out the types that only the node can check, and
    /// has the key [`HTTP_MARK`].
    pub(crate) fn fields_for_clients(&self) -> Value {
        let entries = self.entries.iter().filter(|entry| !entry.is_peers_only);
        let lists =
            entries.filter_map(|entry| Some((entry.kind.as_str(), entry.fields_over_http.as_deref()?)));

        lists.chain([(HTTP_MARK, &[][..])]).collect()
    }
}

fn line(Entry { kind, handled, fields_over_http, .. }: &Entry) -> String {
    let kind = Value::from(kind.as_str());
    let fields = needed(handled.message.fields);
    let is_one_way = handled.reply.is_none();
    let known = Value::from(fields_over_http.as_deref());
    let mark = if known.is_null() { r#","takes_mark":true"# } else { "" };

    format!("{{\"type\":{kind},\"fields\":{fields},\"is_one_way\":{is_one_way},\"known\":{known}{mark}}}\n")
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
