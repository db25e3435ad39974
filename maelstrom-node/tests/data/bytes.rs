//! `Bytes` on the wire.

use std::collections::{BTreeSet, HashSet};

use base64::{
    Engine as _,
    prelude::{BASE64_STANDARD, BASE64_STANDARD_NO_PAD},
};
use maelstrom::{Bytes, ErrorCode, testing::json};
use proptest::prelude::*;

use super::start;

#[derive(Default)]
struct Mirror;

#[maelstrom::node]
impl Mirror {
    #[rpc(reply(data))]
    fn named(&self, data: Bytes) -> Bytes {
        data
    }

    #[rpc]
    fn flat(&self, data: &Bytes) -> Bytes {
        data.clone()
    }
}

fn read(text: &str) -> Option<Vec<u8>> {
    serde_json::from_value(json!(text)).ok().map(Bytes::into_vec)
}

proptest! {
    #[test]
    fn bytes_are_standard_base64_on_the_wire(data: Vec<u8>) {
        let padded = BASE64_STANDARD.encode(&data);

        for sent in [json!(padded), json!(BASE64_STANDARD_NO_PAD.encode(&data)), json!(data)] {
            let reply = start::<Mirror>().request(json!({"type": "named", "data": sent})).unwrap();
            prop_assert_eq!(&reply["data"], &padded);
        }
    }

    #[test]
    fn only_base64_is_read(text in "[AQgw/+=]{0,9}|[A-z0-9 é=-]{0,8}") {
        let expected = BASE64_STANDARD.decode(&text).or_else(|_| BASE64_STANDARD_NO_PAD.decode(&text));

        prop_assert_eq!(read(&text), expected.ok());
    }

    #[test]
    fn bytes_arrive_with_their_description(data: Vec<u8>, description: Option<String>) {
        let sent = description.iter().fold(Bytes::new(data.clone()), Bytes::described);

        let replies = start::<Mirror>()
            .run(async |mirror| [mirror.named(sent.clone()).await, mirror.flat(&sent).await]);

        for reply in replies.map(Result::unwrap) {
            prop_assert_eq!((&*reply, reply.description()), (&data[..], description.as_deref()));
        }
    }
}

#[test]
fn bytes_have_the_texts_of_rfc_4648() {
    let examples: [(&[u8], &str); 5] =
        [(b"", ""), (b"f", "Zg=="), (b"fo", "Zm8="), (b"foobar", "Zm9vYmFy"), (b"\xfb\xff", "+/8=")];

    for (data, text) in examples {
        assert_eq!(json!(Bytes::new(data)), text);
        assert_eq!(read(text).unwrap(), data);
        assert_eq!(read(text.trim_end_matches('=')).unwrap(), data);
    }
}

#[test]
fn wrong_padding_trailing_bits_and_other_alphabets_are_refused() {
    for text in ["Zg=", "Zg===", "Zm9v====", "=", "Zg==Zg==", "Zh==", "Zh", "Zm9", "-_8=", "Zm9v\n"] {
        assert_eq!(read(text), None, "{text:?}");
    }
}

#[test]
fn a_description_does_not_count_in_comparisons() {
    let all = [Bytes::new([1]), Bytes::new([1]).described("one"), Bytes::new([2]).described("one")];

    assert_eq!(BTreeSet::from(all.clone()).len(), 2);
    assert_eq!(HashSet::from(all).len(), 2);
}

#[test]
fn other_values_are_malformed() {
    for (data, expected) in [
        (json!("AQ_D"), "`data`: invalid Base64: '_' at offset 2 is not in the standard alphabet"),
        (json!("AQIé"), "'é' at offset 3"),
        (json!("AQIDB"), "`data`: invalid Base64: it is cut off"),
        (json!({"description": "a vote"}), "missing field `base64`"),
        (json!(7), "expected bytes in Base64"),
    ] {
        let error = start::<Mirror>().request(json!({"type": "named", "data": data})).unwrap_err();

        assert_eq!(error.code(), ErrorCode::MalformedRequest);
        assert!(error.text().contains(expected), "{error}");
    }
}
