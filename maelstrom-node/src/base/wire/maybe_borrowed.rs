//! [`MaybeBorrowed`], for handler parameters that are references.

use std::{
    borrow::Borrow,
    fmt,
    hash::{Hash, Hasher},
    ops::Deref,
};

use serde::{Serialize, Serializer};

/// A field of a generated payload enum whose handler takes it as `&[T]` (here `MaybeBorrowed<'m, Vec<T>, [T]>`) or `&T`
/// (here `MaybeBorrowed<'m, T>`): owned in a received message, borrowed in one to be sent, so that neither clones it.
///
/// ```
/// use maelstrom::MaybeBorrowed;
///
/// let values = vec![1, 2, 3];
/// let sent: MaybeBorrowed<'_, Vec<u64>, [u64]> = MaybeBorrowed::Borrowed(&values);
/// assert_eq!(sent.len(), 3);
/// ```
pub enum MaybeBorrowed<'m, O, B: ?Sized = O> {
    /// Deserialized from a message.
    Owned(O),
    /// To be sent.
    Borrowed(&'m B),
}

impl<O: Borrow<B>, B: ?Sized> Deref for MaybeBorrowed<'_, O, B> {
    type Target = B;

    fn deref(&self) -> &B {
        match self {
            Self::Owned(value) => value.borrow(),
            Self::Borrowed(value) => value,
        }
    }
}

impl<O: Borrow<B>, B: Serialize + ?Sized> Serialize for MaybeBorrowed<'_, O, B> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (**self).serialize(serializer)
    }
}

impl<O: Borrow<B>, B: fmt::Debug + ?Sized> fmt::Debug for MaybeBorrowed<'_, O, B> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

impl<O: Clone, B: ?Sized> Clone for MaybeBorrowed<'_, O, B> {
    fn clone(&self) -> Self {
        match self {
            Self::Owned(value) => Self::Owned(value.clone()),
            Self::Borrowed(value) => Self::Borrowed(value),
        }
    }
}

impl<O: Borrow<B>, B: PartialEq + ?Sized> PartialEq for MaybeBorrowed<'_, O, B> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl<O: Borrow<B>, B: Eq + ?Sized> Eq for MaybeBorrowed<'_, O, B> {}

impl<O: Borrow<B>, B: Hash + ?Sized> Hash for MaybeBorrowed<'_, O, B> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (**self).hash(hasher);
    }
}
