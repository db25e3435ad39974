//! Compile-time probes of a handler's return type. The macro sees only how the type is spelt, so it lets
//! rustc inspect the type.

use std::marker::PhantomData;

use serde::{Deserialize, Serialize};

use crate::base::{error::Error, wire};

/// Provides compile-time facts about `T` by specialisation: rustc picks an inherent item of this type if its impl applies to `T`,
/// and otherwise the default in [`Otherwise`].
#[expect(missing_debug_implementations, reason = "it has no values")]
pub struct Probe<T: ?Sized>(PhantomData<T>);

impl<T, E> Probe<Result<T, E>> {
    pub const IS_RESULT: bool = true;
    pub const KIND: HiddenResult = HiddenResult;
}

impl<T: Serialize + Deserialize<'static>> Probe<T> {
    pub fn empty_is_null() -> Option<bool> {
        wire::empty_is_null::<T>()
    }
}

pub trait Otherwise {
    const IS_RESULT: bool = false;
    const KIND: () = ();

    fn empty_is_null() -> Option<bool> {
        None
    }
}

impl<T: ?Sized> Otherwise for Probe<T> {}

/// A return type, seen as a `Result` whether it is one or not.
pub trait Outcome<const IS_RESULT: bool> {
    type Value;
    type Error;

    fn into_result(self) -> Result<Self::Value, Self::Error>;
}

impl<T, E> Outcome<true> for Result<T, E> {
    type Value = T;
    type Error = E;

    fn into_result(self) -> Self {
        self
    }
}

impl<T> Outcome<false> for T {
    type Value = T;
    type Error = Error;

    fn into_result(self) -> Result<T, Error> {
        Ok(self)
    }
}

/// A `Result`, which a handler with `typed_error` has to return. The trait gives access to its error type.
#[diagnostic::on_unimplemented(message = "`typed_error` needs a `Result`, but the handler returns `{Self}`")]
pub trait Fallible {
    type Error;
}

impl<T, E> Fallible for Result<T, E> {
    type Error = E;
}

/// The [`KIND`](Otherwise::KIND) of a `Result`.
#[derive(Debug)]
pub struct HiddenResult;

#[diagnostic::on_unimplemented(
    message = "the `Err` of this `Result` would be sent as a success",
    label = "write it as `Result<T, E>`, and return it by value",
    note = "an alias of `Result` is not recognised behind a pointer, with a lifetime argument, or with a type \
            parameter of the node"
)]
pub trait PlainValue {}

#[diagnostic::do_not_recommend]
impl PlainValue for () {}

pub fn require_plain_value<K: PlainValue>(_: K) {}
