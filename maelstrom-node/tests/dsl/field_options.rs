//! Serde's options on parameters.
#![allow(clippy::option_option, reason = "it tells an absent field from `null`")]

use std::{collections::BTreeMap, fmt, str::FromStr};

use maelstrom::testing::{TestNode, Value, json};
use serde::{Deserialize, Deserializer, Serialize};

use crate::start;

/// A type without `Serialize` and `Deserialize`.
#[derive(Debug)]
struct Term(u8);

impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl FromStr for Term {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.parse().map(Self)
    }
}

mod as_text {
    use std::{fmt::Display, str::FromStr};

    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(super) fn serialize<T: Display + ?Sized, S: Serializer>(value: &T, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(value)
    }

    pub(super) fn deserialize<'de, T: FromStr<Err: Display>, D: Deserializer<'de>>(
        from: D,
    ) -> Result<T, D::Error> {
        String::deserialize(from)?.parse().map_err(Error::custom)
    }
}

#[derive(Debug, Serialize, Deserialize)]
struct Header {
    term: u8,
}

#[derive(Default)]
struct Recorder {
    received: String,
}

#[maelstrom::node]
impl Recorder {
    #[message]
    fn encoded(
        &mut self,
        /// The term of the sender.
        #[serde(with = "as_text")]
        term: Term,
        #[field(with = as_text)]
        #[serde(rename = "prev", alias = "last")]
        previous: &Term,
        #[serde(with = "as_text", default, skip_serializing_if = "str::is_empty")] note: &str,
    ) {
        self.received = format!("{term} {previous} {note:?}");
    }

    #[message]
    fn patch(
        &mut self,
        #[serde(deserialize_with = "Self::present", skip_serializing_if = "Option::is_none")] value: Option<
            Option<u8>,
        >,
        #[serde(default, skip_serializing_if = "<[_]>::is_empty")] tags: &[u8],
    ) {
        self.received = format!("{value:?} {tags:?}");
    }

    #[message]
    fn spread(
        &mut self,
        #[serde(flatten)] rest: &BTreeMap<u8, u8>,
        #[serde(flatten)] header: Option<Header>,
        key: u8,
    ) {
        self.received = format!("{rest:?} {header:?} {key}");
    }

    fn present<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Option<u8>>, D::Error> {
        Option::deserialize(from).map(Some)
    }
}

/// Checks what the client writes, and what the handler gets of it.
#[track_caller]
fn check(send: impl FnOnce(RecorderClient<'_, maelstrom::NodeId>), wire: Value, received: &str) {
    let mut node: TestNode<Recorder> = start();
    send(node.context("n1").peer("n2"));
    assert_eq!(node.sent()[0].body.payload, wire);

    node.send("n2", wire);
    assert_eq!(node.state().received, received);
}

#[test]
fn with_encodes_values_and_references() {
    let wire = json!({"type": "encoded", "term": "2", "prev": "1", "note": "a"});
    check(|peer| peer.encoded(Term(2), &Term(1), "a"), wire, r#"2 1 "a""#);
}

#[test]
fn skipped_fields_are_absent_and_differ_from_null() {
    check(|peer| peer.patch(None, &[]), json!({"type": "patch"}), "None []");

    let wire = json!({"type": "patch", "value": null, "tags": [1]});
    check(|peer| peer.patch(Some(None), &[1]), wire, "Some(None) [1]");
}

#[test]
fn a_flattened_map_gets_the_fields_that_no_other_parameter_has() {
    let rest = [(1, 2)].into();

    let wire = json!({"type": "spread", "1": 2, "term": 3, "key": 4});
    check(|peer| peer.spread(&rest, Some(Header { term: 3 }), 4), wire, "{1: 2} Some(Header { term: 3 }) 4");

    let wire = json!({"type": "spread", "1": 2, "key": 4});
    check(|peer| peer.spread(&rest, None, 4), wire, "{1: 2} None 4");
}

#[test]
fn an_alias_is_read() {
    let mut node = start::<Recorder>();
    node.send("n2", json!({"type": "encoded", "term": "2", "last": "1"}));
    assert_eq!(node.state().received, r#"2 1 """#);
}

#[test]
fn invalid_fields_are_malformed_requests() {
    for (request, expected) in [
        (json!({"type": "encoded", "term": "2"}), "the field `prev` is missing"),
        (json!({"type": "encoded", "term": "x"}), "the field `term`: invalid digit"),
        (json!({"type": "encoded", "term": "2", "prev": "1", "last": "0"}), "`prev` is also given as `last`"),
        (json!({"type": "spread", "term": "x", "key": 4}), "invalid type: string \"x\""),
    ] {
        let error = start::<Recorder>().request(request).unwrap_err();

        assert_eq!(error.code().number(), 12);
        assert!(error.text().contains(expected), "{error}");
    }
}
