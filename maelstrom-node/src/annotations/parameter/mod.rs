/// Sets how a handler's parameter is read from the message and written to it. The options are serde's, and `#[serde(…)]` means the
/// same. A path needs no quotation marks, and may begin with `Self`.
///
/// ```
/// # use maelstrom::testing::{TestNode, json};
/// # #[derive(Default)] struct Log;
/// #[maelstrom::node]
/// impl Log {
///     #[rpc(reply(end))]
///     fn poll(#[field(rename = "from")] start: u64, #[field(default)] count: u64) -> u64 {
///         start + count
///     }
/// }
///
/// let mut node = TestNode::<Log>::new("n1", ["n1"]);
/// assert_eq!(node.request(json!({"type": "poll", "from": 5})).unwrap()["end"], 5);
/// ```
///
/// | Option | Meaning |
/// | --- | --- |
/// | [`rename = "…"`](field::rename) | the field's name in the message |
/// | [`alias = "…"`](field::alias) | another name that is read |
/// | [`default`, `default = path`](field::default) | the value of an absent field |
/// | [`skip_serializing_if = path`](field::skip_serializing_if) | when the field is left out |
/// | [`flatten`](field::flatten) | the value's own fields are fields of the message |
/// | [`with = module`](field::with) | an encoding of your own |
/// | [`serialize_with = path`](field::serialize_with) | a function that writes the field |
/// | [`deserialize_with = path`](field::deserialize_with) | a function that reads the field |
pub mod field;
