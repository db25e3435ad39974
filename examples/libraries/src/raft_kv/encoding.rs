//! The library's types in JSON, for the wire and the storage. They have no `serde` traits, only Protocol Buffers.

use base64::{Engine as _, prelude::BASE64_STANDARD};
use raft::eraftpb::Message;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};

/// A value in the library's own encoding, as a Base64 string.
#[derive(Debug)]
pub(super) struct Encoded<T>(pub(super) T);

/// A message of the library. The other fields repeat parts of it, for those who read a report.
#[derive(Debug, Serialize, Deserialize)]
pub struct Packet {
    /// Such as `MsgAppend`. Reports and traces call the message by this field.
    kind: String,
    term: u64,
    index: u64,
    commit: u64,
    bytes: Encoded<Message>,
}

impl From<Message> for Packet {
    fn from(message: Message) -> Self {
        Self {
            kind: format!("{:?}", message.msg_type),
            term: message.term,
            index: message.index,
            commit: message.commit,
            bytes: Encoded(message),
        }
    }
}

impl From<Packet> for Message {
    fn from(packet: Packet) -> Self {
        packet.bytes.0
    }
}

impl<T: protobuf::Message> Serialize for Encoded<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let bytes = self.0.write_to_bytes().map_err(ser::Error::custom)?;
        serializer.serialize_str(&BASE64_STANDARD.encode(bytes))
    }
}

impl<'de, T: protobuf::Message> Deserialize<'de> for Encoded<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let bytes = BASE64_STANDARD.decode(text).map_err(de::Error::custom)?;
        T::parse_from_bytes(&bytes).map(Self).map_err(de::Error::custom)
    }
}
