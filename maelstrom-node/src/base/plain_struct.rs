//! A macro that implements serde's traits for the runtime's own small structs. Using serde's derive would
//! make every node compile another proc-macro crate.

/// Implements `Serialize` and `Deserialize` for a struct, as a JSON object with these fields. Other keys are ignored.
macro_rules! serde_for_struct {
    ($name:ident { $($field:ident),+ }) => {
        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> std::result::Result<S::Ok, S::Error> {
                use serde::ser::SerializeStruct;

                let mut object = serializer.serialize_struct(stringify!($name), [$(stringify!($field)),+].len())?;
                $(object.serialize_field(stringify!($field), &self.$field)?;)+
                object.end()
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> std::result::Result<Self, D::Error> {
                use serde::de::Error;

                let mut object: serde_json::Map<_, _> = serde::Deserialize::deserialize(deserializer)?;
                let mut take = |key| object.remove(key).ok_or_else(|| D::Error::missing_field(key));

                Ok(Self { $($field: serde_json::from_value(take(stringify!($field))?).map_err(D::Error::custom)?),+ })
            }
        }
    };
}

pub(crate) use serde_for_struct;
