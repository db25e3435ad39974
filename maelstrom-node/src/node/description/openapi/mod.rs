//! Renders a protocol description as an OpenAPI document.
//!
//! The JSON Schema allows every body that a node reads. This document has one plain form of each instead, since generators of clients
//! can't follow the other.

mod bodies;
mod components;
mod names;
mod plain;
mod types;
mod variants;

use std::fmt::Write;

use serde_json::{Value, json};

use self::{
    components::{Body, Components},
    names::{Name, pascal_case},
    types::Types,
};
use super::{
    Description, Entry,
    declared::Signature,
    lines,
    schema::{Generators, add_docs, field_schema},
};
use crate::delivery::{http::ERROR_STATUSES, idempotency::MAX_KEY_BYTES};

const KEY: &str = "Send one key with all attempts of a call, and it takes effect at most once. Use a new, random key for each call, and stop retrying after a minute.";

/// The schemas of one handler, whose references still lead to the definitions of the generators.
struct Bodies {
    request: Value,
    reply: Option<Value>,
    detail: Option<Value>,
    /// The schemas of the single fields of the request and the reply.
    fields: Vec<Value>,
}

impl Description {
    /// Returns an OpenAPI 3.1 document of the handlers that clients may call over HTTP. Hosts and `cargo workbench run` serve it at
    /// `/openapi.json`. It needs the feature `schemars`.
    ///
    /// A field allows any value, and says so in its description, if its type does not implement `schemars::JsonSchema` or it has an
    /// encoding of its own. The aliases of fields and a `#[fallback]` are left out. The document's version is the node's `version`.
    ///
    /// A schema's name does not depend on the other handlers, unless two schemas would get the same name. `Page<String>` is
    /// `PageOfString`, and a type that is read in another form than it is written has the suffix `Input` in requests.
    ///
    /// An integer has the format `int32` or `int64`, beside its range. A struct in a reply allows other fields, so that an upgrade
    /// can add one. That includes a struct with `deny_unknown_fields`, although the node refuses them in a request.
    /// The body of a request allows no other fields, since a server refuses them.
    ///
    #[doc = include_str!("../../../../docs/openapi.md")]
    pub fn openapi(&self) -> Value {
        if let Some(service) = self.messages.wrapped {
            return Self::of(service).openapi();
        }

        let mut generators = Generators::new();
        let entries =
            self.entries.iter().filter(|entry| !entry.is_peers_only && !entry.kind.starts_with('$'));
        let handlers: Vec<_> = entries.map(|entry| (entry, Bodies::of(entry, &mut generators))).collect();

        let parameters = handlers.iter().flat_map(|(entry, _)| entry.handled.message.fields);
        let mut components = Components::of(Types::of(generators, parameters));

        let mut paths = json!({});
        for (entry, bodies) in handlers {
            paths[path(&entry.kind)] = json!({"post": self.operation(entry, bodies, &mut components)});
        }
        let schemas = components.into_schemas(&mut paths);

        let mut info = json!({"title": self.name, "version": self.messages.version.to_string()});
        add_docs(&mut info, self.docs);

        // The server that has served the document also takes the calls, and asks for no login.
        let mut document = json!({
            "openapi": "3.1.0",
            "info": info,
            "servers": [{"url": "/"}],
            "security": [],
            "paths": paths,
            "components": {"schemas": schemas},
        });

        // The text must not change when another crate enables the feature `preserve_order` of `serde_json`.
        document.sort_all_objects();
        document
    }

    fn operation(
        &self,
        entry: &Entry,
        Bodies { request, reply, detail, fields }: Bodies,
        components: &mut Components,
    ) -> Value {
        let name = Name::plain(&pascal_case(&entry.kind));
        let needs_body = bodies::has_required_field(&request);
        let request = Body { schema: request, is_reply: false, fields: &fields };
        let request = components.add(name.followed_by("Request"), request);
        if entry.fields_over_http.is_some() {
            components.close_later(&request);
        }

        let mut operation = json!({"operationId": entry.kind, "requestBody": {"required": needs_body, "content": content(&request)}});
        operation["summary"] = summary(entry).into();
        add_docs(&mut operation, entry.docs);
        if entry.handled.is_deprecated {
            operation["deprecated"] = true.into();
        }
        if self.messages.is_atomic && self.messages.signature(&entry.kind) == Signature::Read {
            operation["x-read-only"] = true.into();
        }

        if let Some(reply) = reply {
            let reply = Body { schema: reply, is_reply: true, fields: &fields };
            let reply = components.add(name.followed_by("Reply"), reply);
            let key = json!({"type": "string", "minLength": 1, "maxLength": MAX_KEY_BYTES});

            operation["responses"]["200"] =
                json!({"description": "The handler has succeeded.", "content": content(&reply)});
            operation["parameters"] =
                json!([{"name": "Idempotency-Key", "in": "header", "description": KEY, "schema": key}]);
        } else {
            let description = "The message is on its way, and may still be lost.";
            operation["responses"]["202"] =
                json!({"description": description, "content": content(&json!({"type": "object"}))});
        }

        let error = error(&name, detail, components);
        for (status, description) in ERROR_STATUSES {
            operation["responses"][status] = json!({"description": description, "content": content(&error)});
        }

        // The server refuses such a request before it is a call, and sends no body.
        operation["responses"]["431"] = json!({"description": "The headers are too large."});
        operation
    }
}

impl Bodies {
    fn of(entry: &Entry, generators: &mut Generators) -> Self {
        let Generators { of_messages, of_replies } = generators;

        let parameters = entry.handled.message.fields.iter().map(|field| field_schema(field, of_messages));
        let results = entry.handled.reply.iter().flat_map(|reply| reply.fields);
        let fields = parameters.chain(results.map(|field| field_schema(field, of_replies))).collect();

        Self {
            fields,
            request: bodies::request(entry, of_messages),
            reply: entry.handled.reply.as_ref().map(|reply| bodies::reply(reply, of_replies)),
            detail: entry.handled.detail.as_ref().map(|detail| field_schema(detail, of_replies)),
        }
    }
}

/// Returns the schema of a handler's error replies. Only the handler's own errors have the detail, so it is
/// optional.
fn error(handler: &Name, detail: Option<Value>, components: &mut Components) -> Value {
    let properties =
        json!({"type": bodies::constant("error"), "code": {"type": "integer"}, "text": {"type": "string"}});
    let mut schema = json!({"type": "object", "properties": properties, "required": ["type", "code"]});

    let Some(detail) = detail else { return components.add_plain_error(schema) };
    let name = match components.name_of(&detail) {
        Some(name) => name.followed_by("Reply"),
        None => handler.followed_by(names::ERROR),
    };

    schema["properties"]["detail"] = detail;
    components.add(name, Body { schema, is_reply: true, fields: &[] })
}

/// Returns the first paragraph of the handler's doc comment, or else its name.
fn summary(entry: &Entry) -> String {
    let paragraph = lines(entry.docs).skip_while(|line| line.is_empty()).take_while(|line| !line.is_empty());
    let paragraph = paragraph.collect::<Vec<_>>().join(" ");

    if paragraph.is_empty() { entry.kind.clone() } else { paragraph }
}

fn content(schema: &Value) -> Value {
    json!({"application/json": {"schema": schema}})
}

fn path(kind: &str) -> String {
    let mut path = String::from("/");

    for byte in kind.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~/".contains(&byte) {
            path.push(byte.into());
        } else {
            _ = write!(path, "%{byte:02X}");
        }
    }
    path
}
