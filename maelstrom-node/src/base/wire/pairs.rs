//! A serde `with` module that encodes a map like [`Pairs`], for a parameter or a field that keeps its plain
//! map type.
//!
//! ```
//! use std::collections::HashMap;
//!
//! #[derive(serde::Serialize, serde::Deserialize)]
//! struct Board {
//!     #[serde(with = "maelstrom::pairs")]
//!     pieces: HashMap<(u8, u8), char>,
//! }
//!
//! let board = Board { pieces: [((4, 0), 'K')].into() };
//! assert_eq!(serde_json::to_string(&board)?, r#"{"pieces":[[[4,0],"K"]]}"#);
//! # Ok::<(), serde_json::Error>(())
//! ```
//!
//! [`Pairs`]: crate::Pairs

use std::{fmt, iter, marker::PhantomData};

use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{MapAccess, SeqAccess, Visitor},
    ser::{self, Error as _, Impossible, SerializeSeq},
};

use super::{OwnedJson, to_json};

/// Writes a map as a list of `[key, value]`, in the map's order.
///
/// # Errors
/// If the value is not a map, or a key or a value cannot be serialized.
pub fn serialize<M: Serialize + ?Sized, S: Serializer>(map: &M, serializer: S) -> Result<S::Ok, S::Error> {
    map.serialize(MapAsList(serializer))
}

/// Reads a map from a list of `[key, value]`. It also reads an object, which is how the map was written without this encoding.
///
/// # Errors
/// If the input is neither a list nor an object, or a key or a value has the wrong type.
pub fn deserialize<'de, M, K, V, D>(deserializer: D) -> Result<M, D::Error>
where
    M: IntoIterator<Item = (K, V)> + FromIterator<(K, V)>,
    K: Deserialize<'de>,
    V: Deserialize<'de>,
    D: Deserializer<'de>,
{
    let visitor = PairsVisitor(PhantomData);

    // A binary format can't tell what comes next.
    if deserializer.is_human_readable() {
        deserializer.deserialize_any(visitor)
    } else {
        deserializer.deserialize_seq(visitor)
    }
}

struct PairsVisitor<M>(PhantomData<M>);

impl<'de, M, K, V> Visitor<'de> for PairsVisitor<M>
where
    M: IntoIterator<Item = (K, V)> + FromIterator<(K, V)>,
    K: Deserialize<'de>,
    V: Deserialize<'de>,
{
    type Value = M;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list of pairs `[key, value]`")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<M, A::Error> {
        iter::from_fn(|| list.next_element::<(K, V)>().transpose()).collect()
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<M, A::Error> {
        iter::from_fn(|| object.next_entry::<K, V>().transpose()).collect()
    }
}

/// Turns the map that a value writes into a list. Unlike a bound on iterators, this also takes references, guards, and
/// types that only serialize as maps.
struct MapAsList<S>(S);

/// The open list.
struct List<L> {
    list: L,
    /// A key that was written apart from its value, which has yet to come.
    key: Option<OwnedJson>,
}

/// The name of a type, variant or field.
type Name = &'static str;

fn no_map<T, E: ser::Error>() -> Result<T, E> {
    Err(E::custom("`Pairs` encodes only a map: put it around the map itself"))
}

macro_rules! refuse {
    ($($method:ident($($ty:ty),*) $(-> $compound:ident)?;)+) => {$(
        refuse!(@one $method($($ty),*) $($compound)?);
    )+};
    (@one $method:ident($($ty:ty),*)) => {
        fn $method(self, $(_: $ty),*) -> Result<S::Ok, S::Error> {
            no_map()
        }
    };
    (@one $method:ident($($ty:ty),*) $compound:ident) => {
        type $compound = Impossible<S::Ok, S::Error>;

        fn $method(self, $(_: $ty),*) -> Result<Self::$compound, S::Error> {
            no_map()
        }
    };
}

impl<S: Serializer> Serializer for MapAsList<S> {
    type Ok = S::Ok;
    type Error = S::Error;
    type SerializeMap = List<S::SerializeSeq>;

    fn serialize_map(self, len: Option<usize>) -> Result<Self::SerializeMap, S::Error> {
        Ok(List { list: self.0.serialize_seq(len)?, key: None })
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: Name, map: &T) -> Result<S::Ok, S::Error> {
        map.serialize(self)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, _: &T) -> Result<S::Ok, S::Error> {
        no_map()
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: Name,
        _: u32,
        _: Name,
        _: &T,
    ) -> Result<S::Ok, S::Error> {
        no_map()
    }

    refuse! {
        serialize_bool(bool); serialize_char(char); serialize_str(&str); serialize_bytes(&[u8]);
        serialize_i8(i8); serialize_i16(i16); serialize_i32(i32); serialize_i64(i64); serialize_f32(f32);
        serialize_u8(u8); serialize_u16(u16); serialize_u32(u32); serialize_u64(u64); serialize_f64(f64);
        serialize_none(); serialize_unit(); serialize_unit_struct(Name); serialize_unit_variant(Name, u32, Name);
        serialize_seq(Option<usize>) -> SerializeSeq;
        serialize_tuple(usize) -> SerializeTuple;
        serialize_tuple_struct(Name, usize) -> SerializeTupleStruct;
        serialize_tuple_variant(Name, u32, Name, usize) -> SerializeTupleVariant;
        serialize_struct(Name, usize) -> SerializeStruct;
        serialize_struct_variant(Name, u32, Name, usize) -> SerializeStructVariant;
    }
}

impl<L: SerializeSeq> ser::SerializeMap for List<L> {
    type Ok = L::Ok;
    type Error = L::Error;

    fn serialize_entry<K, V>(&mut self, key: &K, value: &V) -> Result<(), L::Error>
    where
        K: Serialize + ?Sized,
        V: Serialize + ?Sized,
    {
        self.list.serialize_element(&(key, value))
    }

    fn serialize_key<K: Serialize + ?Sized>(&mut self, key: &K) -> Result<(), L::Error> {
        self.key = Some(to_json(key).map_err(L::Error::custom)?);
        Ok(())
    }

    fn serialize_value<V: Serialize + ?Sized>(&mut self, value: &V) -> Result<(), L::Error> {
        let key =
            self.key.take().ok_or_else(|| L::Error::custom("a map has written a value without a key"))?;
        self.serialize_entry(&key, value)
    }

    fn end(self) -> Result<L::Ok, L::Error> {
        self.list.end()
    }
}
