//! Extracts the parts of a message that a report shows.

use std::{borrow::Cow, fmt, sync::Arc};

use maelstrom::driver_api::{RawJson, once::KEYED};
use serde::{
    Deserialize, Deserializer,
    de::{MapAccess, Visitor},
};

use super::{compact_json::compact_json, text};
use crate::base::{
    envelope::{Envelope, Text},
    journal::{KindFields, RELIABLE, types_in},
    keyed::KEY_OF_LOAD,
};

/// The maximum length of a body's summary, and of a name, in bytes.
const MAX_TEXT: usize = 160;
/// The maximum length of a body that is shown whole, in bytes.
const MAX_BODY: usize = 4_000;
/// The type of a message that has none.
const NO_TYPE: &str = "?";
/// The name under which a whole body has the key that its caller chose.
const CHOSEN_KEY: &str = "(idempotency key)";

/// A message of the journal, as its handler gets it: a request with a key is without its wrapper. Values are not parsed, however deep
/// they are.
pub(super) struct Line<'l> {
    pub(super) src: Cow<'l, str>,
    pub(super) dest: Cow<'l, str>,
    body: Fields<'l>,
    /// The message's idempotency key as JSON, unless the key was generated.
    chosen_key: Option<RawJson<'l>>,
}

impl<'l> Line<'l> {
    pub(super) fn read(line: &'l str) -> Option<Self> {
        let Envelope { src: Text(src), dest: Text(dest), body } = Envelope::parse(line)?;
        let line = Self { src, dest, body, chosen_key: None };

        Some(match line.body.keyed_request() {
            Some(request) => Self { chosen_key: line.body.chosen_key(), body: request, ..line },
            None => line,
        })
    }

    /// Returns the type as JSON.
    pub(super) fn raw_type(&self) -> &str {
        self.field("type").unwrap_or_default()
    }

    /// Returns a field of the body as JSON.
    fn field(&self, name: &str) -> Option<&str> {
        self.body.get(name).map(RawJson::get)
    }

    pub(super) fn id(&self, name: &str) -> Option<u64> {
        self.field(name)?.parse().ok()
    }

    fn json(&self) -> String {
        let key = self.chosen_key.map(|key| (CHOSEN_KEY, key));
        let fields = self.body.0.iter().map(|(name, value)| (&**name, *value)).chain(key);

        let fields = fields.map(|(name, value)| format!("{}:{value}", serde_json::Value::from(name)));
        format!("{{{}}}", fields.collect::<Vec<_>>().join(","))
    }

    /// Returns the [kind](crate::journal::message_kind), cut if it is long.
    pub(super) fn kind(&self) -> String {
        let Some(json) = self.field("type") else { return NO_TYPE.to_owned() };
        let mut kind: Cow<'_, str> = serde_json::from_str(json).unwrap_or(json.into());

        let mut kind_fields = KindFields::default();
        for (name, value) in &self.body.0 {
            kind_fields.take(name, value.get());
        }
        kind_fields.add_variants([&self.src, &self.dest], &mut kind);

        if kind == RELIABLE
            && let Some(types) = self.field("messages").and_then(types_in)
        {
            kind.to_mut().extend(["/", &types]);
        }
        text::cut(&kind, MAX_TEXT)
    }

    /// Returns the fields of its body besides the type and the ids, as JSON.
    pub(super) fn fields(&self) -> impl Iterator<Item = (&str, &str)> {
        let fields = self.body.0.iter().map(|(name, value)| (&**name, value.get()));
        fields.filter(|(name, _)| !matches!(*name, "type" | "msg_id" | "in_reply_to"))
    }

    /// Returns a short summary of the body's fields other than the type and the ids: `message: 7, seen: [1,2]`.
    fn text(&self) -> String {
        let mut fields = String::new();
        for (name, value) in self.fields() {
            if fields.len() >= MAX_TEXT {
                break;
            }
            let before = if fields.is_empty() { "" } else { ", " };
            let room = MAX_TEXT - fields.len();
            fields.extend([before, &text::cut(name, room), ": ", &compact_json(value, room)]);
        }
        fields
    }

    /// Returns the sender and the receiver, cut if they are long.
    pub(super) fn names(&self) -> [String; 2] {
        [&self.src, &self.dest].map(|name| text::cut(name, MAX_TEXT))
    }

    fn caption(&self) -> Caption {
        Caption { names: self.names(), kind: self.kind(), text: self.text() }
    }
}

/// The texts that a report has for every message that it shows.
#[derive(Debug)]
pub(super) struct Caption {
    pub(super) names: [String; 2],
    pub(super) kind: String,
    pub(super) text: String,
}

/// What is kept of a message until the report is made.
#[derive(Debug)]
pub(super) enum Kept {
    /// The whole message, as JSON. Most are never shown, and so need no caption.
    Line(Arc<str>),
    /// Only the caption, for a message whose body is too long to be shown whole.
    Caption(Box<Caption>),
}

impl Kept {
    /// Keeps the whole message, or only its caption if the body is too long. `line` is the parsed form of `json`.
    pub(super) fn new(json: &Arc<str>, line: &Line<'_>) -> Self {
        let values: usize = line.body.0.iter().map(|(_, value)| value.get().len()).sum();
        if values > MAX_BODY { Self::Caption(Box::new(line.caption())) } else { Self::Line(Arc::clone(json)) }
    }

    pub(super) fn into_caption(self) -> Caption {
        match self {
            Self::Line(json) => Line::read(&json).expect("it was read when it was sent").caption(),
            Self::Caption(caption) => *caption,
        }
    }

    /// Returns the body as JSON, unless it is too long.
    pub(super) fn body(&self) -> Option<String> {
        let Self::Line(json) = self else { return None };
        Some(Line::read(json)?.json()).filter(|body| body.len() <= MAX_BODY)
    }
}

/// The fields of an object in their order.
struct Fields<'l>(Vec<(Cow<'l, str>, RawJson<'l>)>);

impl<'l> Fields<'l> {
    fn get(&self, name: &str) -> Option<RawJson<'l>> {
        self.0.iter().rfind(|(known, _)| known == name).map(|(_, value)| *value)
    }

    fn text(&self, name: &str) -> Option<Cow<'l, str>> {
        serde_json::from_str(self.get(name)?.get()).ok().map(|Text(text)| text)
    }

    /// Returns the request within a body that has a key, with the ids of that body. A malformed one is shown as it was sent.
    fn keyed_request(&self) -> Option<Self> {
        self.text("type").filter(|kind| kind == KEYED)?;
        let mut request: Self = serde_json::from_str(self.get("request")?.get()).ok()?;
        request.text("type")?;

        let is_id = |name: &str| matches!(name, "msg_id" | "in_reply_to");
        request.0.retain(|(name, _)| !is_id(name));
        request.0.extend(self.0.iter().filter(|(name, _)| is_id(name)).cloned());
        Some(request)
    }

    fn chosen_key(&self) -> Option<RawJson<'l>> {
        let is_generated = self.get("generated").is_some_and(|value| value.get() == "true");

        self.text("key").filter(|key| !is_generated && !key.starts_with(KEY_OF_LOAD))?;
        self.get("key")
    }
}

impl<'de: 'l, 'l> Deserialize<'de> for Fields<'l> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Members;

        impl<'l> Visitor<'l> for Members {
            type Value = Fields<'l>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<A: MapAccess<'l>>(self, mut map: A) -> Result<Self::Value, A::Error> {
                let mut fields = Vec::new();
                while let Some((Text(name), value)) = map.next_entry()? {
                    fields.push((name, value));
                }
                Ok(Fields(fields))
            }
        }
        deserializer.deserialize_map(Members)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_fields_are_shown() {
        let line = r#"{"id":4,"src":"n0","dest":"c1","body":{"type":"read_ok","messages":[1, 2],"at":null,"in_reply_to":3}}"#;
        let line = Line::read(line).unwrap();
        assert_eq!(line.text(), "messages: [1,2], at: null");
        let ids = ["in_reply_to", "msg_id"].map(|name| line.id(name));
        assert_eq!((&*line.kind(), ids), ("read_ok", [Some(3), None]));
    }

    #[test]
    fn a_request_is_shown_without_its_wrapper_and_only_its_body_has_a_chosen_key() {
        let plain = r#"{"type":"add","key":5,"msg_id":3}"#;
        let with_key = r#"{"type":"add","key":5,"msg_id":3,"(idempotency key)":"order-17"}"#;

        for (key, body) in [
            (r#""@operation-6""#, plain),
            (r#""f3a9","generated":true"#, plain),
            (r#"["c7",12]"#, plain),
            (r#""order-17""#, with_key),
        ] {
            let sent =
                format!(r#"{{"type":"$once","key":{key},"request":{{"type":"add","key":5}},"msg_id":3}}"#);
            let line = format!(r#"{{"src":"c1","dest":"n0","body":{sent}}}"#);
            let line = Line::read(&line).unwrap();

            assert_eq!([line.kind(), line.text(), line.json()], ["add", "key: 5", body]);
        }
    }

    #[test]
    fn a_wrapper_without_a_request_is_shown_as_it_is() {
        let line = Line::read(r#"{"src":"c1","dest":"n0","body":{"type":"$once","request":7}}"#).unwrap();
        assert_eq!([line.kind(), line.text()], ["$once", "request: 7"]);
    }

    #[test]
    fn deep_and_long_bodies_are_cut() {
        let (open, close) = ("[".repeat(100_000), "]".repeat(100_000));
        let line =
            format!(r#"{{"src":"n0","dest":"n1","body":{{"type":"x","deep":{open}{close},"more":1}}}}"#);
        let text = Line::read(&line).unwrap().text();
        assert!(text.starts_with("deep: [[[") && text.len() < 2 * MAX_TEXT, "{text}");
    }
}
