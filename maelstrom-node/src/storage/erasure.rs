//! What a program would erase of a gossiped value. It is the rule of durable fields, for types that can't be compared.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::DeserializeOwned};

use super::{Json, unread_members::unread_members};

/// Equal to all others, so that only their texts tell two values apart.
struct ByText<T>(T);

impl<T> PartialEq for ByText<T> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<T: Serialize> Serialize for ByText<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for ByText<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        T::deserialize(deserializer).map(Self)
    }
}

/// Returns the path of a member that is not `null`, and that a `T` does not read. It begins at the outermost object.
pub fn unread_member<T: Serialize + DeserializeOwned>(json: &str) -> Option<String> {
    let value: ByText<T> = serde_json::from_str(json).ok()?;
    let own = Json::of(&value).ok()?;

    let first = unread_members("", json, own.as_str(), &value).into_iter().next()?;
    Some(first.path.split_once('.')?.1.to_owned())
}
