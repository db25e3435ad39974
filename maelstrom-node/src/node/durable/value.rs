//! [`Durable`], a field that is stored as one value.

use std::{
    cmp::Ordering,
    fmt,
    hash::{Hash, Hasher},
    ops::{Deref, DerefMut},
};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{
    field::{Field, Storable, are_equal},
    first_values::is_blank,
    tag::Tag,
};
use crate::{
    base::error::Result,
    storage::{FieldRecords, Json},
};

/// A field that survives a restart. List it in `#[maelstrom::node(durable(…))]`, and read and change it like a `T`.
///
/// ```
/// use maelstrom::{Durable, testing::TestNode};
///
/// #[derive(Default)]
/// struct Tickets {
///     last: Durable<u64>,
/// }
///
/// #[maelstrom::node(atomic, durable(last))]
/// impl Tickets {
///     #[rpc(reply(number))]
///     fn draw(&mut self) -> u64 {
///         *self.last += 1;
///         *self.last
///     }
/// }
///
/// let mut node = TestNode::<Tickets>::new("n1", ["n1"]);
/// assert_eq!(node.run(async |tickets| tickets.draw().await)?, 1);
///
/// node.restart();
/// assert_eq!(node.run(async |tickets| tickets.draw().await)?, 2);
/// # Ok::<(), maelstrom::Error>(())
/// ```
///
/// After each handler, the field's value is stored before the handler's messages are sent, with all
/// [guarantees](crate::storage::Storage#guarantees) of the storage. You may assign to the field, take its
/// value, or swap it with another. A change writes the whole value, so keep a growing collection in a
/// [`DurableMap`](crate::DurableMap). The rules below hold for both types.
///
#[doc = include_str!("../../../docs/durable.md")]
// See `Messages::has_unlisted_field`.
#[repr(align(16))]
pub struct Durable<T> {
    value: T,
    is_touched: bool,
    tag: Tag,
}

impl<T> Durable<T> {
    /// Wraps a value. In `#[init]`, this is the field's initial value, which is replaced by the stored value
    /// if there is one.
    pub fn new(value: T) -> Self {
        Self { value, is_touched: false, tag: Tag::new::<Self>() }
    }

    /// Returns the plain value.
    pub fn into_inner(self) -> T {
        self.value
    }
}

impl<T> Deref for Durable<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> DerefMut for Durable<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.is_touched = self.tag.touch();
        &mut self.value
    }
}

impl<T: Storable> Field for Durable<T> {
    fn tag(&mut self) -> &mut Tag {
        &mut self.tag
    }

    fn load(&mut self, value: &Json, records: &FieldRecords<'_>) -> Result<()> {
        self.value = records.decode_value(value)?;
        self.is_touched = false;
        Ok(())
    }

    fn are_equal(&self, texts: [&str; 2]) -> Option<bool> {
        are_equal::<T>(texts)
    }

    fn is_blank(&self) -> bool {
        Json::of(&self.value).and_then(|json| json.to_value()).is_ok_and(|value| is_blank(&value))
    }

    fn touch_all(&mut self) {
        self.is_touched = true;
    }

    fn save(&mut self, records: &FieldRecords<'_>) -> Result<()> {
        if self.is_touched {
            records.put_value(&self.value)?;
            self.is_touched = false;
        }
        Ok(())
    }

    fn revert(&mut self, saved: &[&str], records: &FieldRecords<'_>) -> Result<()> {
        if self.is_touched || !saved.is_empty() {
            self.load(&records.value().expect("the start has stored a value"), records)?;
        }
        Ok(())
    }
}

impl<T> From<T> for Durable<T> {
    fn from(value: T) -> Self {
        Self::new(value)
    }
}

impl<T: Default> Default for Durable<T> {
    fn default() -> Self {
        Self::new(T::default())
    }
}

impl<T: Clone> Clone for Durable<T> {
    fn clone(&self) -> Self {
        Self { value: self.value.clone(), is_touched: false, tag: self.tag.of_clone() }
    }
}

impl<T: fmt::Debug> fmt::Debug for Durable<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

impl<T: fmt::Display> fmt::Display for Durable<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

impl<T: PartialEq> PartialEq for Durable<T> {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl<T: Eq> Eq for Durable<T> {}

impl<T: PartialOrd> PartialOrd for Durable<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        self.value.partial_cmp(&other.value)
    }
}

impl<T: Ord> Ord for Durable<T> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.value.cmp(&other.value)
    }
}

impl<T: Hash> Hash for Durable<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.value.hash(hasher);
    }
}

impl<T: Serialize> Serialize for Durable<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.value.serialize(serializer)
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Durable<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self { value: T::deserialize(deserializer)?, is_touched: false, tag: Tag::of_decoded::<Self>() })
    }
}
