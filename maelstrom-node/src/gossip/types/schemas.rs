//! The JSON Schemas of the built-in CRDTs, which are the schemas of their content.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
};

use schemars::{JsonSchema, Schema, SchemaGenerator};

use super::{super::Merge, AwMap, Counter, GrowCounter, Max, Min, OrMap, OrSet, Register};

macro_rules! impl_schema {
    ([$($parameters:tt)*] $ready:ty => $content:ty) => {
        /// Uses the JSON schema of the serialized content. Requires the feature `schemars`.
        impl<$($parameters)*> JsonSchema for $ready {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> Cow<'static, str> {
                <$content>::schema_name()
            }

            fn schema_id() -> Cow<'static, str> {
                <$content>::schema_id()
            }

            fn json_schema(generator: &mut SchemaGenerator) -> Schema {
                <$content>::json_schema(generator)
            }
        }
    };
}

impl_schema!([] Counter => i128);
impl_schema!([] GrowCounter => u64);
impl_schema!([T: JsonSchema] Max<T> => Option<T>);
impl_schema!([T: JsonSchema] Min<T> => Option<T>);
impl_schema!([T: JsonSchema] Register<T> => Option<T>);
impl_schema!([T: JsonSchema] OrSet<T> => BTreeSet<T>);
impl_schema!([K: JsonSchema, V: JsonSchema] OrMap<K, V> => BTreeMap<K, V>);
impl_schema!([K: JsonSchema, V: JsonSchema + Merge] AwMap<K, V> => BTreeMap<K, V>);
