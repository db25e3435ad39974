//! The JSON Schemas of `NodeId`, `Bytes` and `Pairs`.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};

use crate::base::wire::{Bytes, NodeId, Pairs};

/// With the feature `schemars`.
impl JsonSchema for NodeId {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "NodeId".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        String::json_schema(generator)
    }
}

/// With the feature `schemars`.
impl JsonSchema for Bytes {
    fn schema_name() -> Cow<'static, str> {
        "Bytes".into()
    }

    fn schema_id() -> Cow<'static, str> {
        "maelstrom::Bytes".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let base64 = json_schema!({"type": "string", "contentEncoding": "base64"});
        let described = json_schema!({
            "type": "object",
            "properties": {"description": {"type": "string"}, "base64": base64},
            "required": ["base64"],
        });

        json_schema!({"anyOf": [base64, described]})
    }
}

/// With the feature `schemars`.
impl<M: IntoIterator<Item: JsonSchema>> JsonSchema for Pairs<M> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        Vec::<M::Item>::schema_name()
    }

    fn schema_id() -> Cow<'static, str> {
        Vec::<M::Item>::schema_id()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        Vec::<M::Item>::json_schema(generator)
    }
}
