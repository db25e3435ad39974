//! Customises how a handler's parameter is serialized and deserialized. The options are serde's, and you can
//! also write them in `#[serde(…)]`. A path needs no quotation marks, and may begin with `Self`.
//!
//! Two cases differ from serde's derive. An absent `Option` is `None` even with `deserialize_with`. And if a
//! flattened `Option` has only some of its required fields, or an invalid field, the message fails with
//! `malformed-request (12)` instead of giving `None`.
//!
//! ```
//! # use maelstrom::testing::{TestNode, json};
//! # #[derive(Default)] struct Log;
//! #[maelstrom::node]
//! impl Log {
//!     #[rpc(reply(end))]
//!     fn poll(#[field(rename = "from")] start: u64, #[field(default)] count: u64) -> u64 {
//!         start + count
//!     }
//! }
//!
//! let mut node = TestNode::<Log>::new("n1", ["n1"]);
//! assert_eq!(node.request(json!({"type": "poll", "from": 5})).unwrap()["end"], 5);
//! ```
//!
//! | Option | Meaning |
//! | --- | --- |
//! | [`rename = "…"`](rename) | the field's name in the message |
//! | [`alias = "…"`](alias) | another name that is accepted when deserializing |
//! | [`default`, `default = path`](default) | the value of an absent field |
//! | [`skip_serializing_if = path`](skip_serializing_if) | when the field is left out |
//! | [`flatten`] | the value's own fields are fields of the message |
//! | [`with = module`](with) | a custom encoding |
//! | [`serialize_with = path`](serialize_with) | a function that serializes the field |
//! | [`deserialize_with = path`](deserialize_with) | a function that deserializes the field |

/// `rename = "…"` sets the field's name in the message, which is otherwise the parameter's name.
///
/// ```
/// # use maelstrom::testing::json;
/// # #[derive(Default)] struct Store;
/// #[maelstrom::node]
/// impl Store {
///     #[rpc]
///     fn put(#[field(rename = "max-age")] _age: u64) {}
/// }
///
/// let payload = StorePayload::Put { age: 60 };
/// assert_eq!(json!(payload), json!({"type": "put", "max-age": 60}));
/// ```
pub mod rename {}

/// `alias = "…"` also reads the field under this name. A message that contains the field under two of its
/// names fails with `malformed-request (12)`.
///
/// ```
/// # use maelstrom::testing::{TestNode, json};
/// # #[derive(Default)] struct Echo;
/// #[maelstrom::node]
/// impl Echo {
///     #[rpc(reply(value))]
///     fn echo(#[field(alias = "val")] value: u64) -> u64 { value }
/// }
///
/// let mut node = TestNode::<Echo>::new("n1", ["n1"]);
/// assert_eq!(node.request(json!({"type": "echo", "val": 7})).unwrap()["value"], 7);
/// ```
pub mod alias {}

/// Lets a message leave out the field. With `default`, the parameter then has the `Default` of its type. With `default = path`, it has
/// the result of that function.
///
/// ```
/// # use maelstrom::testing::{TestNode, json};
/// # #[derive(Default)] struct Echo;
/// #[maelstrom::node]
/// impl Echo {
///     #[rpc(reply(value))]
///     fn echo(#[field(default)] value: u64) -> u64 { value }
/// }
///
/// let mut node = TestNode::<Echo>::new("n1", ["n1"]);
/// assert_eq!(node.request(json!({"type": "echo"})).unwrap()["value"], 0);
/// ```
pub mod default {}

/// Inlines the fields of an owned struct, enum or map into the message, as serde's `flatten` does.
///
/// A map, or an enum with `tag` or `untagged`, reads all fields that no other parameter declares. So a handler can have only one such
/// parameter.
///
/// ```
/// # use maelstrom::testing::json;
/// # #[derive(Default)] struct Store;
/// #[maelstrom::node]
/// impl Store {
///     #[rpc]
///     fn put(#[field(flatten)] _entry: Entry) {}
/// }
///
/// #[derive(Debug, serde::Serialize, serde::Deserialize)]
/// struct Entry { key: u64, value: u64 }
///
/// let payload = StorePayload::Put { entry: Entry { key: 1, value: 7 } };
/// assert_eq!(json!(payload), json!({"type": "put", "key": 1, "value": 7}));
/// ```
pub mod flatten {}

/// `with = module` gives the field a custom encoding. The module has the functions `serialize` and
/// `deserialize`, as for serde.
///
/// For a parameter that is a reference, `deserialize` returns the owned form.
///
/// ```
/// # use maelstrom::testing::json;
/// # #[derive(Default)] struct Store;
/// #[maelstrom::node]
/// impl Store {
///     #[rpc]
///     fn put(#[field(with = maelstrom::pairs)] _entries: std::collections::BTreeMap<u64, u64>) {}
/// }
///
/// let payload = StorePayload::Put { entries: [(1, 7)].into() };
/// assert_eq!(json!(payload), json!({"type": "put", "entries": [[1, 7]]}));
/// ```
pub mod with {}

/// `serialize_with = path` serializes the field with this function, as in serde. The receiver usually needs a
/// matching [`deserialize_with`].
///
/// ```
/// # use maelstrom::testing::json;
/// # #[derive(Default)] struct Store;
/// #[maelstrom::node]
/// impl Store {
///     #[rpc]
///     fn put(#[field(serialize_with = lowercase)] _key: String) {}
/// }
///
/// fn lowercase<S: serde::Serializer>(key: &str, serializer: S) -> Result<S::Ok, S::Error> {
///     serializer.serialize_str(&key.to_lowercase())
/// }
///
/// assert_eq!(json!(StorePayload::Put { key: "Tea".into() })["key"], "tea");
/// ```
pub mod serialize_with {}

/// `deserialize_with = path` deserializes the field with this function, as in serde. For a parameter that is
/// a reference, the function returns the owned form.
///
/// ```
/// # use maelstrom::testing::{TestNode, json};
/// # #[derive(Default)] struct Echo;
/// #[maelstrom::node]
/// impl Echo {
///     #[rpc(reply(value))]
///     fn echo(#[field(deserialize_with = at_most_100)] value: u64) -> u64 { value }
/// }
///
/// let mut node = TestNode::<Echo>::new("n1", ["n1"]);
/// assert_eq!(node.request(json!({"type": "echo", "value": 500})).unwrap()["value"], 100);
///
/// fn at_most_100<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
///     serde::Deserialize::deserialize(deserializer).map(|value: u64| value.min(100))
/// }
/// ```
pub mod deserialize_with {}

/// `skip_serializing_if = path` leaves the field out of the message if this function returns true for its value. Add `default`, unless
/// the parameter is an `Option`.
///
/// ```
/// # use maelstrom::testing::json;
/// # #[derive(Default)] struct Store;
/// #[maelstrom::node]
/// impl Store {
///     #[rpc]
///     fn put(#[field(default, skip_serializing_if = Vec::is_empty)] _tags: Vec<String>) {}
/// }
///
/// assert_eq!(json!(StorePayload::Put { tags: vec![] }), json!({"type": "put"}));
/// ```
pub mod skip_serializing_if {}
