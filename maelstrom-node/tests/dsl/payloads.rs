//! Payload enums as values: derived, within other types, and as the parameter of a `#[fallback]`.

use std::collections::BTreeMap;

use maelstrom::{Error, ErrorCode, MaybeBorrowed, Result, testing::json};
use proptest::prelude::*;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::start;

type Weights = BTreeMap<i64, Option<f64>>;

#[maelstrom::protocol(derive(Clone, Debug))]
#[derive(PartialEq)]
trait Scale {
    #[rpc(reply(count))]
    fn weigh(name: String, weights: Weights) -> Result<usize>;

    #[rpc]
    fn tare() -> Result<()>;
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Flattened {
    msg_id: u64,
    #[serde(flatten)]
    payload: ScalePayload,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "way")]
enum Tagged {
    Beside(ScalePayload),
    Within { payload: ScalePayload },
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Payload(ScalePayload),
}

fn is_read_back<T: PartialEq + Serialize + DeserializeOwned>(value: &T) -> Result<bool> {
    let from_text: T = serde_json::from_str(&serde_json::to_string(value)?)?;
    let from_value: T = serde_json::from_value(serde_json::to_value(value)?)?;

    Ok(from_text == *value && from_value == *value)
}

proptest! {
    #[test]
    fn a_payload_is_read_back_within_other_types(
        name: String,
        weights in prop::collection::btree_map(any::<i64>(), any::<Option<f64>>(), 0..4),
        count: usize,
    ) {
        for payload in [ScalePayload::Weigh { name, weights }, ScalePayload::WeighOk { count }, ScalePayload::Tare] {
            assert!(is_read_back(&Flattened { msg_id: 1, payload: payload.clone() })?);
            assert!(is_read_back(&Tagged::Beside(payload.clone()))?);
            assert!(is_read_back(&Tagged::Within { payload: payload.clone() })?);
            assert!(is_read_back(&Untagged::Payload(payload))?);
        }
    }
}

#[derive(Default)]
struct Counter;

#[maelstrom::node(protocols(Scale), derive(Clone, Eq, Hash))]
#[derive(PartialEq)]
impl Counter {
    #[message]
    fn note(_values: &[u8]) {}
}

#[maelstrom::handlers]
impl Scale for Counter {
    #[fallback]
    fn answer(request: ScalePayload) -> Result<ScalePayload> {
        match request {
            ScalePayload::Weigh { weights, .. } => Ok(ScalePayload::WeighOk { count: weights.len() }),
            other => Err(Error::abort(other.kind())),
        }
    }
}

#[test]
fn a_borrowed_field_equals_an_owned_one() {
    let borrowed = CounterPayload::Note { values: MaybeBorrowed::Borrowed(&[1][..]) };

    assert_eq!(borrowed.clone(), CounterPayload::Note { values: MaybeBorrowed::Owned(vec![1]) });
    assert_ne!(borrowed, CounterPayload::Note { values: MaybeBorrowed::Owned(vec![2]) });
}

#[test]
fn a_fallback_gets_the_valid_requests_of_its_protocol() {
    let mut node = start::<Counter>();
    assert_eq!(node.request(json!({"type": "weigh"})).unwrap_err().code(), ErrorCode::MalformedRequest);
    assert_eq!(node.request(json!({"type": "tare_ok"})).unwrap_err().code(), ErrorCode::NotSupported);

    node.run(async |counter| {
        assert_eq!(counter.weigh("a".into(), Weights::from([(1, None)])).await.unwrap(), 1);
        assert_eq!(counter.tare().await.unwrap_err().text(), "tare");
    });
}

#[test]
fn a_clone_that_is_written_by_hand_is_called() {
    #[derive(Default)]
    struct Own;

    #[maelstrom::node]
    impl Own {
        #[rpc]
        fn ping() {}
    }

    impl OwnPayload {
        fn clone(&self) -> u8 {
            7
        }
    }

    assert_eq!(OwnPayload::Ping.clone(), 7);
}
