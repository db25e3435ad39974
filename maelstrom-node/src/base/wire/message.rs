//! A message with its envelope and body.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser::SerializeMap};

use super::{
    NodeId, RawPayload, encode::serialize_fields, raw_payload::MessageVisitor, scanner::scan_message, to_text,
};
use crate::base::{error::Error, limits::shortened};

/// A message: sender, receiver and body.
///
/// Handlers of a [`#[maelstrom::node]`](crate::node) don't use this type, since they get the message's fields
/// as parameters. A [`Node`](crate::Node) without the macro receives each message as a [`RawMessage`], and
/// tests read sent messages as `Message<Value>`.
///
/// As JSON: `{"src": "c1", "dest": "n1", "body": {"type": "echo", "msg_id": 1, …}}`. Other keys of the envelope are
/// ignored (Maelstrom adds an `id`).
///
/// ```
/// use maelstrom::{Message, testing::Value};
///
/// let line = r#"{"src": "c1", "dest": "n1", "body": {"type": "echo", "msg_id": 1, "echo": "hi"}}"#;
/// let message: Message<Value> = serde_json::from_str(line)?;
///
/// assert_eq!(message.src, "c1");
/// assert_eq!(message.body.msg_id, Some(1));
/// assert_eq!(message.body.payload["echo"], "hi");
/// # Ok::<(), maelstrom::Error>(())
/// ```
#[derive(Clone, Debug, PartialEq)]
pub struct Message<P> {
    /// The sender.
    pub src: NodeId,
    /// The receiver.
    pub dest: NodeId,
    /// The message's ids and payload.
    pub body: Body<P>,
}

/// The body of a message: two optional ids, and the payload, whose fields are in the same JSON object.
///
/// The payload can be any type that serializes as an object with a `type`.
#[derive(Clone, Debug, PartialEq)]
pub struct Body<P> {
    /// The sender's number for this message, if it expects a reply.
    pub msg_id: Option<u64>,
    /// The `msg_id` of the request that this message replies to.
    pub in_reply_to: Option<u64>,
    /// `type` and the other fields.
    pub payload: P,
}

/// A message whose fields have not been deserialized yet.
pub type RawMessage<'m> = Message<RawPayload<'m>>;

const INCOMPLETE: &str = "a message needs `src`, `dest` and `body`";

impl<P> Message<P> {
    /// Returns the reply to this message: sender and receiver are swapped, and `in_reply_to` is this message's id.
    /// `msg_id` is the reply's own id.
    ///
    /// This method is for [a loop of your own](Self::into_next_reply). The runtime does not call it, because
    /// a handler may reply after the input line that the request borrows from has been freed. The runtime
    /// keeps only the request's sender and id, and addresses the reply in the same way, with two exceptions:
    ///
    /// - A handler's reply comes from the node's own name, even if the request had another `dest`.
    /// - The runtime sends no reply to a message that [expects](Self::expects_reply) none, such as a message without a `msg_id`.
    ///
    /// ```
    /// use maelstrom::{RawMessage, testing::json};
    ///
    /// let request = RawMessage::from_line(r#"{"src":"c1","dest":"n1","body":{"type":"ping","msg_id":7}}"#)?;
    /// let reply = request.into_reply(Some(0), json!({"type": "ping_ok"}));
    /// assert_eq!((reply.src.as_str(), reply.dest.as_str()), ("n1", "c1"));
    /// assert_eq!(reply.body.in_reply_to, Some(7));
    /// # Ok::<(), maelstrom::Error>(())
    /// ```
    pub fn into_reply<R>(self, msg_id: Option<u64>, payload: R) -> Message<R> {
        let body = Body { msg_id, in_reply_to: self.body.msg_id, payload };
        Message { src: self.dest, dest: self.src, body }
    }

    /// Like [`into_reply`](Self::into_reply), but takes the reply's id from a counter, and increments the counter.
    ///
    /// # A loop without the runtime
    ///
    /// A node's generated payload enum also works in a loop of your own. It has a variant for each message and reply,
    /// tagged by `type` in snake case. Such a program has no timers or storage, and can't be simulated.
    ///
    /// - To send a message that is not a reply, build a [`Message`] whose [`Body`] has no `in_reply_to`. A
    ///   name becomes a [`NodeId`] with `.into()`.
    /// - Read a `Message` from one line, with `serde_json::from_str`. It can't be read from a stream or a `Value`.
    /// - A borrowed parameter or reply gives the enum a lifetime. Write `EchoPayload<'static>` where you store one.
    /// - A reply that borrows from the node, such as `&BTreeMap`, can be written but not read.
    ///
    /// ```
    /// use std::io::{BufRead, Write};
    ///
    /// use maelstrom::{Error, RawMessage, Result};
    /// use serde_json::{json, to_string};
    ///
    /// #[derive(Default)]
    /// struct Echo;
    ///
    /// // Generates `enum EchoPayload { Echo { echo: String }, EchoOk { echo: String } }`.
    /// #[maelstrom::node]
    /// impl Echo {
    ///     #[rpc(reply(echo))]
    ///     fn echo(&self, echo: String) -> String {
    ///         echo
    ///     }
    /// }
    ///
    /// // A program calls it with `stdin().lock()` and `stdout()`.
    /// fn serve(input: impl BufRead, mut output: impl Write) -> Result<()> {
    ///     // `init_ok` has the id 0.
    ///     let mut next_id = 1;
    ///     for line in input.lines() {
    ///         let line = line?;
    ///         let request = RawMessage::from_line(&line)?;
    ///         if !request.expects_reply() {
    ///             continue;
    ///         }
    ///
    ///         let reply = match EchoPayload::decode(&request.body.payload) {
    ///             Ok(Some(EchoPayload::Echo { echo })) => {
    ///                 let payload = EchoPayload::EchoOk { echo: Echo.echo(echo) };
    ///                 to_string(&request.into_next_reply(&mut next_id, payload))
    ///             }
    ///             Ok(_) if request.kind() == "init" => {
    ///                 to_string(&request.into_reply(Some(0), json!({"type": "init_ok"})))
    ///             }
    ///             Ok(_) => to_string(&request.into_next_reply(&mut next_id, Error::not_supported("unknown type"))),
    ///             Err(error) => to_string(&request.into_next_reply(&mut next_id, error)),
    ///         };
    ///         writeln!(output, "{}", reply?)?;
    ///         output.flush()?;
    ///     }
    ///     Ok(())
    /// }
    /// # fn main() {
    /// # let requests = [
    /// #     r#"{"src":"c0","dest":"n1","body":{"type":"init","node_id":"n1","node_ids":["n1"],"msg_id":1}}"#,
    /// #     r#"{"src":"c1","dest":"n1","body":{"type":"echo","echo":"a","msg_id":7}}"#,
    /// #     r#"{"src":"c2","dest":"n1","body":{"type":"echo","echo":"b","msg_id":4}}"#,
    /// # ];
    /// # let replies = [
    /// #     r#"{"src":"n1","dest":"c0","body":{"type":"init_ok","msg_id":0,"in_reply_to":1}}"#,
    /// #     r#"{"src":"n1","dest":"c1","body":{"type":"echo_ok","echo":"a","msg_id":1,"in_reply_to":7}}"#,
    /// #     r#"{"src":"n1","dest":"c2","body":{"type":"echo_ok","echo":"b","msg_id":2,"in_reply_to":4}}"#,
    /// # ];
    /// # let mut output = Vec::new();
    /// # serve(requests.join("\n").as_bytes(), &mut output).unwrap();
    /// # assert_eq!(String::from_utf8(output).unwrap(), replies.join("\n") + "\n");
    /// # }
    /// ```
    pub fn into_next_reply<R>(self, next_msg_id: &mut u64, payload: R) -> Message<R> {
        let msg_id = *next_msg_id;
        *next_msg_id += 1;
        self.into_reply(Some(msg_id), payload)
    }

    /// Returns whether the sender waits for a reply: the message has a `msg_id`, and is not itself a reply.
    pub fn expects_reply(&self) -> bool {
        self.body.msg_id.is_some() && self.body.in_reply_to.is_none()
    }
}

impl<'m> RawMessage<'m> {
    /// Parses a message from one line of JSON.
    ///
    /// # Errors
    /// Code 12 if the line is not JSON, or has no `src`, no `dest` or no object as `body`.
    pub fn from_line(line: &'m str) -> Result<Self, Error> {
        let mut message = Self::empty();
        message.read(line)?;
        Ok(message)
    }

    /// Returns a message to [`read`](Self::read) into.
    #[inline]
    pub(crate) fn empty() -> Self {
        let body = Body { msg_id: None, in_reply_to: None, payload: RawPayload::default() };
        Self { src: NodeId::EMPTY, dest: NodeId::EMPTY, body }
    }

    /// Like [`from_line`](Self::from_line), in place. The message must be [empty](Self::empty).
    #[inline]
    pub(crate) fn read(&mut self, line: &'m str) -> Result<(), Error> {
        match scan_message(line, self) {
            Some(()) => Ok(()),
            None => self.parse(line),
        }
    }

    /// Parses any line with `serde_json`, or returns an error that says what is wrong with it.
    pub(super) fn parse(&mut self, line: &'m str) -> Result<(), Error> {
        let mut json = serde_json::Deserializer::from_str(line);
        let is_complete = json.deserialize_map(MessageVisitor(self)).map_err(unreadable)?;
        json.end().map_err(unreadable)?;
        if is_complete { Ok(()) } else { Err(Error::malformed_request(INCOMPLETE)) }
    }

    /// Calls `receive` with a copy of the message whose type has `prefix` removed, both in the decoded type and in its raw JSON.
    pub(crate) fn without_prefix<R>(
        &self,
        prefix: &str,
        receive: impl FnOnce(&mut RawMessage<'_>) -> R,
    ) -> R {
        let kind = self.kind().strip_prefix(prefix).unwrap_or_default();
        let raw_kind = to_text(kind).expect("a string can be serialized");
        let Message { src, dest, body: Body { msg_id, in_reply_to, payload } } = self;
        let payload = payload.with_kind(kind, &raw_kind);
        let body = Body { msg_id: *msg_id, in_reply_to: *in_reply_to, payload };
        receive(&mut Message { src: src.clone(), dest: dest.clone(), body })
    }

    /// Returns the message's `type`, or an empty string if it has none.
    #[inline]
    pub fn kind(&self) -> &str {
        self.body.payload.kind()
    }
}

#[cold]
fn unreadable(error: serde_json::Error) -> Error {
    Error::malformed_request(shortened(&error.to_string()))
}

impl<P: Serialize> Serialize for Message<P> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(3))?;
        map.serialize_entry("src", &self.src)?;
        map.serialize_entry("dest", &self.dest)?;
        map.serialize_entry("body", &self.body)?;
        map.end()
    }
}

impl<P: Serialize> Serialize for Body<P> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        serialize_fields(&mut map, &self.payload, &["msg_id", "in_reply_to"])?;
        for (name, id) in [("msg_id", self.msg_id), ("in_reply_to", self.in_reply_to)] {
            if let Some(id) = id {
                map.serialize_entry(name, &id)?;
            }
        }
        map.end()
    }
}

/// Deserializes from JSON text only, not from a `Value`, because the fields are borrowed from the text.
impl<'de, P: Deserialize<'de>> Deserialize<'de> for Message<P> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut raw = RawMessage::empty();
        if !deserializer.deserialize_map(MessageVisitor(&mut raw))? {
            return Err(de::Error::custom(INCOMPLETE));
        }
        let Message { src, dest, body: Body { msg_id, in_reply_to, payload } } = raw;
        let payload = payload.parse().map_err(de::Error::custom)?;
        Ok(Message { src, dest, body: Body { msg_id, in_reply_to, payload } })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_after_the_body_is_not_ignored() {
        let twice = r#"{"id":1,"src":"c1","dest":"n1","body":{"type":"a","x":1},"body":{"type":"b"}}"#;
        let message = RawMessage::from_line(twice).expect("a message");
        assert_eq!(message.kind(), "b");
        assert!(message.body.payload.get("x").is_none());
        assert!(RawMessage::from_line(r#"{"id":1,"src":"c1","dest":"n1","body":{}} {}"#).is_err());
        assert!(RawMessage::from_line(r#"{"id":1,"src":"c1","dest":"n1","body":{}}}"#).is_err());
        assert!(RawMessage::from_line(r#"{"id":1,"src":"c1","dest":"n1","body":[]}"#).is_err());
    }
}
