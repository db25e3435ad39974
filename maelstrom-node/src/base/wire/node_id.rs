//! [`NodeId`], the name of a participant.
//!
//! Short names are stored inline rather than interned. Interning them in each engine would need a table and reference
//! counts, and an event could not carry an id to another thread.

use std::{borrow::Borrow, fmt, ops::Deref};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use smol_str::SmolStr;

use super::decode::CowStr;

/// The name of a node (`"n1"`), a client (`"c7"`) or a service (`"lin-kv"`).
///
/// A string that is cheap to clone: up to 23 bytes are stored inline, longer ones are shared. It orders, hashes and
/// compares like its text, so a map with `NodeId` keys can be queried with a `&str`.
///
/// ```
/// use std::collections::BTreeMap;
/// use maelstrom::NodeId;
///
/// let known = BTreeMap::from([(NodeId::from("n1"), 3)]);
/// assert_eq!(known["n1"], 3);
/// assert!(NodeId::from("n1") == "n1");
/// ```
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(SmolStr);

impl NodeId {
    pub(super) const EMPTY: Self = Self(SmolStr::new_inline(""));

    #[inline]
    fn new(name: &str) -> Self {
        const MAX_INLINE_BYTES: usize = 23;

        // `SmolStr::new` does the same with a short name, but is not inlined.
        Self(if name.len() <= MAX_INLINE_BYTES { SmolStr::new_inline(name) } else { SmolStr::new(name) })
    }

    /// Returns the name as text.
    #[inline]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the role: the name without the number at its end.
    ///
    /// ```
    /// assert_eq!(maelstrom::NodeId::from("store12").role(), "store");
    /// ```
    pub fn role(&self) -> &str {
        self.trim_end_matches(|letter: char| letter.is_ascii_digit())
    }
}

impl Deref for NodeId {
    type Target = str;

    #[inline]
    fn deref(&self) -> &str {
        &self.0
    }
}

impl Borrow<str> for NodeId {
    fn borrow(&self) -> &str {
        &self.0
    }
}

impl AsRef<str> for NodeId {
    fn as_ref(&self) -> &str {
        &self.0
    }
}

macro_rules! impl_from {
    ($($text:ty),*) => {$(
        impl From<$text> for NodeId {
            #[inline]
            fn from(name: $text) -> Self {
                Self::new(AsRef::<str>::as_ref(&name))
            }
        }
    )*};
}

// The double references are what iterating over a borrowed list of borrowed names gives.
impl_from!(&str, &&str, String, &String, &NodeId, &&NodeId);

macro_rules! impl_eq {
    ($($text:ty),*) => {$(
        impl PartialEq<$text> for NodeId {
            fn eq(&self, other: &$text) -> bool {
                self.as_str() == AsRef::<str>::as_ref(other)
            }
        }

        impl PartialEq<NodeId> for $text {
            fn eq(&self, other: &NodeId) -> bool {
                other == self
            }
        }
    )*};
}

impl_eq!(str, &str);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

impl fmt::Debug for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self.as_str(), f)
    }
}

impl Serialize for NodeId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for NodeId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        CowStr::deserialize(deserializer).map(|name| Self::from(&*name.0))
    }
}
