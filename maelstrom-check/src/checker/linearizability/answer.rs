//! Decides whether the reply that a client got matches that of a model.

use std::fmt;

use super::model::{Reply, is_error_about_state};
use crate::{
    Value,
    checker::format,
    history::{Kind, Operation},
};

/// A reply with all its data.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Answer {
    /// The name of the error, if the reply is one. All codes that a node defines share one name.
    pub error: Option<&'static str>,
    /// The fields of the reply, or null. For an error, the text is omitted, and so is the code unless the
    /// node defines it.
    pub data: Value,
}

/// An [`Answer`] that is borrowed, as from a history.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Returned<'h> {
    pub(super) error: Option<&'h str>,
    pub(super) data: &'h Value,
}

impl Answer {
    /// Whether a client may get this answer when the model's answer is `of_model`. Unlike `matches`, this allows a node to refuse
    /// a request for reasons that the model does not know.
    pub fn fits(&self, of_model: &Self) -> bool {
        self.borrowed().fits(of_model.borrowed())
    }

    /// Whether this answer equals `of_model`. The data of an error is compared only if the model specifies any.
    pub fn matches(&self, of_model: &Self) -> bool {
        self.borrowed().matches(of_model.borrowed())
    }

    /// Converts the answer to a `Reply`, which drops the data of an error.
    ///
    /// # Errors
    /// If it is one.
    pub fn into_reply(self) -> Reply {
        self.error.map_or(Ok(self.data), Err)
    }

    pub(super) fn borrowed(&self) -> Returned<'_> {
        Returned { error: self.error, data: &self.data }
    }
}

impl<'h> Returned<'h> {
    /// Returns the reply in a completion, or `None` if the completion has nothing to compare with a model.
    pub(super) fn of(completion: &'h Operation) -> Option<Self> {
        if completion.kind == Kind::Ok {
            return Some(Self { error: None, data: &completion.value });
        }

        let returned = Self::error_of(completion)?;
        let is_comparable =
            if returned.is_result() { completion.kind == Kind::Fail } else { !returned.data.is_null() };

        is_comparable.then_some(returned)
    }

    /// Returns the error with which a node has replied, if it has.
    pub(super) fn error_of(completion: &'h Operation) -> Option<Self> {
        let parts = completion.error.as_ref()?.as_list()?;
        Some(Self { error: Some(parts.first()?.as_str()?), data: parts.get(2).unwrap_or(&Value::Null) })
    }

    /// Whether the node has certainly served the request.
    pub(super) fn is_result(self) -> bool {
        self.error.is_none_or(is_error_about_state)
    }

    pub(super) fn fits(self, of_model: Returned<'_>) -> bool {
        if self.is_result() {
            return self.matches(of_model);
        }

        // A node may refuse for reasons that no model knows. But what is half of the model's error has to be all of it.
        let has_same_name = self.error == of_model.error;
        let has_same_data = self.data == of_model.data;
        of_model.error.is_none() || of_model.data.is_null() || has_same_name == has_same_data
    }

    pub(super) fn matches(self, of_model: Returned<'_>) -> bool {
        let is_data_unspecified = of_model.error.is_some() && of_model.data.is_null();
        self.error == of_model.error && (self.data == of_model.data || is_data_unspecified)
    }
}

impl fmt::Display for Returned<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.error, self.data) {
            (None, Value::Null) => f.write_str("an empty reply"),
            (None, fields) => f.write_str(&format::value(fields)),
            (Some(name), Value::Null) => write!(f, "the error `{name}`"),
            (Some(_), data) if data.get("code").is_some() => write!(f, "the error {}", format::value(data)),
            (Some(name), data) => write!(f, "the error `{name}` with {}", format::value(data)),
        }
    }
}
