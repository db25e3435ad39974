//! [`Max`] and [`Min`], CRDTs that keep the greatest or the least of all values.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::DeserializeOwned};

use crate::gossip::{Edit, Gossip, Merge};

/// The greatest value that any replica has recorded. It serializes as that value, or as `null`.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Max<T>(Option<T>);

/// The least value that any replica has recorded. It serializes as that value, or as `null`.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Min<T>(Option<T>);

macro_rules! impl_extreme {
    ($extreme:ident, $beats:path) => {
        impl<T> $extreme<T> {
            /// Returns the value, unless none has been recorded.
            pub fn get(&self) -> Option<&T> {
                self.0.as_ref()
            }
        }

        impl<T> Default for $extreme<T> {
            fn default() -> Self {
                Self(None)
            }
        }

        impl<T: Ord + Clone + Serialize + DeserializeOwned + 'static> Merge for $extreme<T> {
            type Delta = T;

            fn merge(&mut self, value: T) -> bool {
                let is_record = self.get().is_none_or(|record| $beats(&value, record));
                if is_record {
                    self.0 = Some(value);
                }
                is_record
            }

            fn deltas(&self) -> impl Iterator<Item = T> {
                self.0.iter().cloned()
            }
        }

        impl<T: Ord + Clone + Serialize + DeserializeOwned + 'static> Edit<'_, $extreme<T>> {
            /// Records a value. Returns whether it has replaced the current one.
            pub fn record(&mut self, value: T) -> bool {
                self.apply(value)
            }
        }

        impl<T: Ord + Clone + Serialize + DeserializeOwned + 'static> Gossip<$extreme<T>> {
            /// Records a value. Returns whether it has replaced the current one.
            #[track_caller]
            pub fn record(&mut self, value: T) -> bool {
                self.edit().record(value)
            }
        }

        impl<'de, T: Deserialize<'de>> Deserialize<'de> for $extreme<T> {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                Option::deserialize(deserializer).map(Self)
            }
        }

        impl<T: Serialize> Serialize for $extreme<T> {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                self.0.serialize(serializer)
            }
        }
    };
}

impl_extreme!(Max, PartialOrd::gt);
impl_extreme!(Min, PartialOrd::lt);
