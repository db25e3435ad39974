//! The library's types in the storage. They have no `serde` traits, only Protocol Buffers.

use maelstrom::Bytes;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};

/// A value in the library's own encoding.
#[derive(Debug)]
pub(super) struct Encoded<T>(pub(super) T);

impl<T: protobuf::Message> Serialize for Encoded<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Bytes::new(self.0.write_to_bytes().map_err(ser::Error::custom)?).serialize(serializer)
    }
}

impl<'de, T: protobuf::Message> Deserialize<'de> for Encoded<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        T::parse_from_bytes(&Bytes::deserialize(deserializer)?).map(Self).map_err(de::Error::custom)
    }
}
