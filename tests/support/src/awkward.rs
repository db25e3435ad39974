//! Seeded keys and strings that some layer might treat as special.

use std::collections::BTreeMap;

/// The key that `serde_json` reserves for its `RawValue`.
pub const RESERVED_KEY: &str = "$serde_json::private::RawValue";

const TEXTS: [&str; 24] = [
    RESERVED_KEY,
    "$serde_json::private::Number",
    "$serde_json::private::RawValue ",
    r#"{"$serde_json::private::RawValue":"1"}"#,
    "$value",
    "$once",
    "$map/\"a\"/",
    "type",
    "msg_id",
    "in_reply_to",
    "error",
    "",
    "1",
    "null",
    "\"}}",
    "\\",
    "\\u0024",
    "a\nb\r\n",
    "\0\u{1b}\u{7f}",
    "\u{85}\u{2028}",
    "\u{feff}",
    "é😀\u{10ffff}",
    "../..",
    r#"],["remove","a"]"#,
];

/// Maps within a map, so that a key occurs at two depths.
pub type Document = BTreeMap<String, BTreeMap<String, String>>;

/// Returns a document for each awkward text, in which that text is the only key, and then some with drawn keys and values.
pub fn documents(seed: u64, drawn: usize) -> Vec<Document> {
    // A linear congruential generator, with Knuth's constants.
    let mut state = seed;
    let mut draw = move || {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        TEXTS[usize::from(state.to_be_bytes()[0]) % TEXTS.len()].to_owned()
    };

    let only = |key: &str, value| Document::from([(key.to_owned(), [(key.to_owned(), value)].into())]);
    let mut documents = Vec::from(TEXTS.map(|key| only(key, draw())));

    for _ in 0..drawn {
        documents.push((0..3).map(|size| (draw(), (0..size).map(|_| (draw(), draw())).collect())).collect());
    }
    documents
}
