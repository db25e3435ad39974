//! The wire format: input, output and replies.

use std::collections::BTreeMap;

use crate::support::Host;
use maelstrom::{Context, Error, NodeId, RawMessage, RawPayload, Result};
use serde_json::{json, value::RawValue};

#[derive(Default)]
struct Node {
    seen: Vec<String>,
}

#[derive(serde::Serialize)]
struct Fields {
    a: u8,
    b: Option<u8>,
}

#[derive(serde::Serialize)]
struct Reserved {
    r#type: u8,
}

/// A number, which the macro cannot detect.
#[derive(serde::Serialize)]
struct Nameless(u64);

/// Serializes only half of itself, then fails.
struct HalfWay;

impl serde::Serialize for HalfWay {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> std::result::Result<S::Ok, S::Error> {
        use serde::ser::{Error as _, SerializeSeq};
        let mut seq = serializer.serialize_seq(None)?;
        seq.serialize_element("half")?;
        Err(S::Error::custom("no second half"))
    }
}

/// Serializes only half of itself, then panics.
struct PanicsHalfWay;

impl serde::Serialize for PanicsHalfWay {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> std::result::Result<S::Ok, S::Error> {
        use serde::ser::SerializeSeq;
        let mut seq = serializer.serialize_seq(None)?;
        seq.serialize_element("half")?;
        panic!("no second half")
    }
}

#[maelstrom::node]
impl Node {
    #[rpc(reply(echo))]
    fn echo<'m>(&self, echo: &'m RawValue) -> &'m RawValue {
        echo
    }

    #[rpc(reply(text))]
    fn text<'m>(&self, text: &'m str) -> &'m str {
        text
    }

    #[rpc(reply(sum))]
    fn sum(
        &self,
        counts: BTreeMap<u64, u128>,
        #[field(default)] more: Vec<u128>,
        last: Option<u128>,
    ) -> u128 {
        counts.values().sum::<u128>() + more.iter().sum::<u128>() + last.unwrap_or_default()
    }

    #[rpc]
    fn fields(&self) -> Fields {
        Fields { a: 1, b: None }
    }

    #[rpc]
    fn nothing(&self) -> BTreeMap<String, u8> {
        BTreeMap::new()
    }

    #[rpc]
    fn reserved(&self) -> Reserved {
        Reserved { r#type: 1 }
    }

    #[rpc]
    fn nameless(&self) -> Nameless {
        Nameless(7)
    }

    #[rpc(reply(value))]
    fn half_way(&self) -> HalfWay {
        HalfWay
    }

    #[rpc(reply(value))]
    fn panics_half_way(&self) -> PanicsHalfWay {
        PanicsHalfWay
    }

    #[rpc]
    fn fails(&self) -> Result<()> {
        Err(Error::custom(1001, "not today").with("retry_after", 3))
    }

    #[rpc]
    fn panics(&self, ctx: &Context<Self>) {
        ctx.send("n2", &json!({"type": "sent_before"}));
        panic!("out of luck")
    }

    #[message]
    fn note(&mut self, text: String) -> Result<()> {
        self.seen.push(text);
        if self.seen.len() > 1 { Err(Error::abort("seen too much")) } else { Ok(()) }
    }

    #[rpc(reply(pretty))]
    fn pretty(&self) -> Box<RawValue> {
        RawValue::from_string("{\n  \"a\": [\n1 ]\n}".to_owned()).unwrap()
    }
}

/// Sends to lists of all types of names.
#[derive(Default)]
struct Lists;

#[maelstrom::node]
impl Lists {
    #[message]
    fn tell(&self, ctx: &Context<Self>) {
        let owned: Vec<NodeId> = ctx.others().cloned().collect();
        let borrowed: Vec<&NodeId> = owned.iter().collect();
        let texts: Vec<String> = owned.iter().map(ToString::to_string).collect();
        ctx.peers(&owned).told();
        ctx.peers(&borrowed[..]).told();
        ctx.peers(&borrowed).told();
        ctx.peers(borrowed).told();
        ctx.peers(owned).told();
        ctx.peers(&texts).told();
        ctx.peers(texts).told();
        ctx.peers(["n2", "n3"]).told();
        ctx.peers(&["n2", "n3"]).told();
    }

    #[message]
    fn told(&self) {}
}

#[test]
fn names_of_receivers_may_be_owned_or_borrowed() {
    let mut host = Host::<Lists>::ready();
    assert_eq!(host.body(r#"{"type":"tell"}"#).len(), 9 * 2);
}

fn answer(body: &str) -> String {
    let mut host = Host::<Node>::ready();
    let mut lines = host.body(body);
    assert_eq!(lines.len(), 1, "{lines:?}, {:?}", host.logs());
    lines.remove(0)
}

#[test]
fn the_envelope_may_have_unknown_keys_in_any_order() {
    let mut host = Host::<Node>::ready();
    let lines = host.line(
        r#" { "body" : {"text":"hi", "msg_id":4,"deep":{"a":[{}]},"type":"text"},"id":17,"dest":"n1","meta":{"x":null}, "src":"c3"} "#,
    );
    assert_eq!(
        lines,
        [r#"{"src":"n1","dest":"c3","body":{"type":"text_ok","text":"hi","msg_id":1,"in_reply_to":4}}"#]
    );
    assert_eq!(host.output.lines[0].dest, "c3");
}

#[test]
fn message_ids_increase_by_one() {
    let mut host = Host::<Node>::ready();
    for id in 1..=3 {
        let lines = host.body(r#"{"type":"text","text":"","msg_id":9}"#);
        assert!(lines[0].ends_with(&format!(r#""msg_id":{id},"in_reply_to":9}}}}"#)), "{}", lines[0]);
    }
}

#[test]
fn no_reply_is_sent_if_none_is_expected() {
    let mut host = Host::<Node>::ready();
    assert!(host.body(r#"{"type":"text","text":"hi"}"#).is_empty());
    assert!(host.body(r#"{"type":"text","text":"hi","msg_id":null}"#).is_empty());
    assert!(host.body(r#"{"type":"no_such_type"}"#).is_empty());
    assert_eq!(
        host.logs(),
        [
            "failed while handling `no_such_type` from c1: not-supported (10): this node has no handler for `no_such_type`"
        ]
    );
}

#[test]
fn unexpected_replies_are_ignored() {
    let mut host = Host::<Node>::ready();
    assert!(host.body(r#"{"type":"text","text":"hi","in_reply_to":3}"#).is_empty());
    assert!(host.body(r#"{"type":"init_ok","in_reply_to":3,"msg_id":4}"#).is_empty());
    assert!(host.logs().is_empty());
}

#[test]
fn escapes_in_keys_types_names_and_values_are_decoded() {
    let mut host = Host::<Node>::ready();
    let lines = host.line(
        r#"{"src":"c\u0031","dest":"n1","body":{"typ\u0065":"t\u0065xt","t\u0065xt":"\u00e9\n","msg_id":1}}"#,
    );
    assert_eq!(
        lines,
        [r#"{"src":"n1","dest":"c1","body":{"type":"text_ok","text":"é\n","msg_id":1,"in_reply_to":1}}"#]
    );
}

#[test]
fn maps_with_integer_keys_and_big_integers_work() {
    let max = u128::MAX - 10;
    let body = format!(r#"{{"counts":{{"1":{max},"20":3}},"more":[4],"type":"sum","last":3,"msg_id":1}}"#);
    assert!(answer(&body).contains(&format!(r#""sum":{}"#, u128::MAX)));
}

#[test]
fn raw_values_keep_every_digit() {
    let answer =
        answer(r#"{"echo":[1.10,1e400,{"k" : 123456789012345678901234567890}],"type":"echo","msg_id":1}"#);
    assert!(answer.contains(r#""echo":[1.10,1e400,{"k" : 123456789012345678901234567890}]"#), "{answer}");
}

#[test]
fn only_options_and_defaults_may_be_absent() {
    assert!(answer(r#"{"type":"sum","counts":{},"msg_id":1}"#).contains(r#""sum":0"#));
    let error = answer(r#"{"type":"sum","msg_id":1}"#);
    assert!(error.contains(r#""code":12,"text":"`sum`: the field `counts` is missing""#), "{error}");
}

#[test]
fn an_invalid_field_is_reported_with_name_and_reason() {
    let error = answer(r#"{"type":"sum","counts":{"x":1},"msg_id":1}"#);
    assert!(error.contains(r#""code":12,"text":"`sum`: the field `counts`: "#), "{error}");
    let error = answer(r#"{"type":"text","text":5,"msg_id":1}"#);
    assert!(
        error.contains(r#""text":"`text`: the field `text`: invalid type: integer `5`, expected a string""#),
        "{error}"
    );
}

#[test]
fn the_last_of_duplicate_fields_is_used() {
    assert!(answer(r#"{"type":"text","text":"a","text":"b","msg_id":1}"#).contains(r#""text":"b""#));
}

#[test]
fn an_unknown_type_is_error_10_and_a_missing_one_error_12() {
    assert!(
        answer(r#"{"type":"nope","msg_id":1}"#)
            .contains(r#""code":10,"text":"this node has no handler for `nope`""#)
    );
    for body in [r#"{"msg_id":1}"#, r#"{"type":7,"msg_id":1}"#] {
        assert!(answer(body).contains(r#""code":12,"text":"the body has no `type`"#), "{body}");
    }
}

#[test]
fn a_reply_type_is_not_a_request() {
    assert!(answer(r#"{"type":"text_ok","text":"hi","msg_id":1}"#).contains(r#""code":10"#));
}

#[test]
fn a_reply_has_the_fields_of_a_returned_struct() {
    assert!(
        answer(r#"{"type":"fields","msg_id":1}"#)
            .contains(r#"{"type":"fields_ok","a":1,"b":null,"msg_id":1,"#)
    );
    assert!(answer(r#"{"type":"nothing","msg_id":1}"#).contains(r#"{"type":"nothing_ok","msg_id":1,"#));
}

#[test]
fn an_error_reply_has_code_text_and_further_fields() {
    assert!(answer(r#"{"type":"fails","msg_id":1}"#).contains(
        r#"{"type":"error","code":1001,"text":"not today","retry_after":3,"msg_id":1,"in_reply_to":1}"#
    ));
}

#[test]
fn a_reply_that_cannot_be_serialized_is_error_13() {
    for (kind, reason) in [("half_way", "no second half"), ("reserved", "the field `type` is reserved")] {
        let mut host = Host::<Node>::ready();
        let lines = host.body(&format!(r#"{{"type":"{kind}","msg_id":3}}"#));
        assert_eq!(lines.len(), 1);
        assert!(
            lines[0].starts_with(r#"{"src":"n1","dest":"c1","body":{"type":"error","code":13,"#),
            "{}",
            lines[0]
        );
        assert!(lines[0].contains(reason), "{}", lines[0]);
        assert!(!lines[0].contains("[\"half"));
        assert_eq!(host.output.bytes.split(|byte| *byte == b'\n').skip(1).count(), 1);
        assert_eq!(host.failures().len(), 1);
        // The unused id is used for the next reply.
        assert!(host.body(r#"{"type":"text","text":"","msg_id":4}"#)[0].contains(r#""msg_id":2,"#));
    }
}

#[test]
fn a_panic_during_serialization_is_error_13() {
    let mut host = Host::<Node>::ready();
    let lines = host.body(r#"{"type":"panics_half_way","msg_id":3}"#);
    assert_eq!(lines.len(), 1);
    assert!(
        lines[0].contains(r#"{"type":"error","code":13,"text":"panicked while handling `panics_half_way` from c1: no second"#),
        "{}",
        lines[0]
    );
    assert_eq!(host.output.bytes.split(|byte| *byte == b'\n').skip(1).count(), 1);
}

#[test]
fn a_panic_is_error_13_and_the_node_continues() {
    let mut host = Host::<Node>::ready();
    let lines = host.body(r#"{"type":"panics","msg_id":3}"#);
    assert_eq!(lines[0], r#"{"src":"n1","dest":"n2","body":{"type":"sent_before"}}"#);
    assert!(
        lines[1].contains(
            r#""type":"error","code":13,"text":"panicked while handling `panics` from c1: out of luck""#
        ),
        "{}",
        lines[1]
    );
    assert_eq!(host.failures(), ["panicked while handling `panics` from c1: out of luck"]);
    assert_eq!(host.logs(), ["panicked while handling `panics` from c1: out of luck"]);
    assert!(host.body(r#"{"type":"text","text":"on","msg_id":4}"#)[0].contains("text_ok"));
}

#[test]
fn an_error_of_a_one_way_message_is_logged() {
    let mut host = Host::<Node>::ready();
    assert!(host.body(r#"{"type":"note","text":"a"}"#).is_empty());
    assert!(host.logs().is_empty());
    assert!(host.body(r#"{"type":"note","text":"b"}"#).is_empty());
    assert_eq!(host.logs(), ["failed while handling `note` from c1: abort (14): seen too much"]);
}

#[test]
fn newlines_in_raw_values_are_replaced() {
    assert!(answer(r#"{"type":"pretty","msg_id":1}"#).contains(r#""pretty":{   "a": [ 1 ] }"#));
}

#[test]
fn invalid_lines_are_logged() {
    let mut host = Host::<Node>::ready();
    for (line, reason) in [
        (&b"hello"[..], "ignored a line that is not a message (expected value at line 1 column 1): hello"),
        (b"[1]", "ignored a line that is not a message (invalid type: sequence, expected a message"),
        (
            b"{\"src\":\"c1\"}",
            "ignored a line that is not a message (a message needs `src`, `dest` and `body`",
        ),
        (
            b"{\"src\":\"c1\",\"dest\":\"n1\",\"body\":[]}",
            "ignored a line that is not a message (invalid type: sequence",
        ),
        (
            b"{\"src\":\"c1\",\"dest\":\"n1\",\"body\":{\"msg_id\":\"1\"}}",
            "ignored a line that is not a message (invalid type: string",
        ),
        (
            b"{\"src\":\"c1\",\"dest\":\"n1\",\"body\":{}} {}",
            "ignored a line that is not a message (trailing characters",
        ),
        (b"\xff\xfe", "ignored a line that is not UTF-8"),
        (b"  \t", "ignored a blank line"),
        (b"", "ignored a blank line"),
    ] {
        assert!(host.line(line).is_empty());
        let logs = host.logs();
        assert_eq!(logs.len(), 1, "{logs:?}");
        assert!(logs[0].starts_with(reason), "{logs:?}");
        assert!(!logs[0].contains('\n'));
    }
    assert!(host.body(r#"{"type":"text","text":"on","msg_id":4}"#)[0].contains("text_ok"));
}

#[test]
fn a_line_of_fifty_megabytes_is_handled() {
    let mut host = Host::<Node>::ready();
    let long = "x".repeat(50 << 20);
    let lines = host.body(&format!(r#"{{"type":"text","text":"{long}","msg_id":1}}"#));
    assert!(lines[0].len() > 50 << 20);
    assert!(host.line(&long).is_empty());
    assert!(host.logs()[0].len() < 300, "{}", host.logs()[0].len());
}

#[test]
fn ten_thousand_levels_of_nesting_are_handled() {
    let deep = format!("{}{}", "[".repeat(10_000), "]".repeat(10_000));
    assert!(answer(&format!(r#"{{"type":"echo","echo":{deep},"msg_id":1}}"#)).contains(&deep));
    assert!(
        answer(&format!(r#"{{"type":"text","text":"hi","unknown":{deep},"msg_id":1}}"#)).contains("text_ok")
    );
    let error = answer(&format!(r#"{{"type":"sum","counts":{deep},"msg_id":1}}"#));
    assert!(error.contains(r#""code":12"#), "{error}");
    let mut host = Host::<Node>::ready();
    assert!(host.line(format!(r#"{{"deep":{deep},"src":"c1","dest":"n1","body":{{}}}}"#)).is_empty());
    assert!(host.line(&deep).is_empty());
}

/// Forwards unknown messages to another node, and replies to some twice.
#[derive(Default)]
struct Proxy;

#[maelstrom::node]
impl Proxy {
    #[rpc]
    fn own(&self) {}

    #[fallback]
    fn forward(&mut self, ctx: &Context<Self>, message: &RawMessage<'_>) {
        match message.kind() {
            "twice" => {
                ctx.reply(&json!({"type": "first"}));
                ctx.reply(&json!({"type": "second"}));
            }
            _ => ctx.send("n2", &message.body.payload),
        }
    }
}

#[test]
fn a_fallback_receives_the_unchanged_message() {
    let mut host = Host::<Proxy>::ready();
    assert!(host.body(r#"{"type":"own","msg_id":1}"#)[0].contains("own_ok"));
    assert_eq!(
        host.body(r#"{"x":1.50,"type":"other","msg_id":2,"y":null}"#),
        [r#"{"src":"n1","dest":"n2","body":{"x":1.50,"type":"other","y":null}}"#]
    );
}

#[test]
fn a_second_reply_is_dropped() {
    let mut host = Host::<Proxy>::ready();
    let lines = host.body(r#"{"type":"twice","msg_id":2}"#);
    assert_eq!(lines, [r#"{"src":"n1","dest":"c1","body":{"type":"first","msg_id":1,"in_reply_to":2}}"#]);
    assert_eq!(
        host.logs(),
        [
            "dropped a second reply to c1: a request has only one. An `#[rpc]` replies with its return value, so it needs no `ctx.reply`"
        ]
    );
}

#[test]
fn a_generated_payload_can_be_serialized_and_deserialized() {
    let payload = NodePayload::Text { text: "hi".into() };
    assert_eq!(serde_json::to_string(&payload).unwrap(), r#"{"type":"text","text":"hi"}"#);
    let raw: RawPayload<'_> = serde_json::from_str(r#"{"text":"a\nb","type":"text"}"#).unwrap();
    assert!(matches!(NodePayload::decode(&raw), Ok(Some(NodePayload::Text { text })) if text == "a\nb"));
    let raw: RawPayload<'_> = serde_json::from_str(r#"{"type":"text_ok","text":"hi"}"#).unwrap();
    assert!(matches!(NodePayload::decode(&raw), Ok(None)));
}

#[test]
fn a_reply_without_fields_of_its_own_is_in_the_spare_field() {
    let lines = Host::<Node>::ready().body(r#"{"type":"nameless","msg_id":3}"#);
    assert!(lines[0].contains(r#"{"type":"nameless_ok","$value":7,"#), "{lines:?}");
}
