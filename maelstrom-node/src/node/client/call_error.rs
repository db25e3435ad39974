//! [`CallError`], through which a handler's own error type reaches a typed caller.

use std::{convert::Infallible, fmt, sync::Arc};

use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{
    base::{
        error::{Error, with_source_errors},
        wire::{Lossless, NodeId, invalid_value},
    },
    shared_state::Runtime,
};

/// The field of an error reply that has the handler's own error.
const DETAIL: &str = "detail";

/// The error of a call to a handler with `#[rpc(typed_error)]`. `?` converts it into an [`Error`].
///
/// Such a handler may also use `CallError<E>` as its own error type, in place of `E`. Then `?` works on calls and on storage, and callers
/// get the same type. For `?` on your own error, see [`HandlerError`].
///
/// To pass on the error of a call that has a different typed error, write `.map_err(Error::from)?`.
///
/// ```
/// use maelstrom::{CallError, Error, testing::TestNode};
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Debug, Serialize, Deserialize)]
/// struct Overdrawn { balance: u64 }
///
/// // This chooses the code of the reply, which is what checkers see.
/// impl From<Overdrawn> for Error {
///     fn from(_: Overdrawn) -> Self { Error::precondition_failed("overdrawn") }
/// }
///
/// #[derive(Default)]
/// struct Account { balance: u64 }
///
/// #[maelstrom::node]
/// impl Account {
///     #[rpc(typed_error)]
///     fn withdraw(&mut self, amount: u64) -> Result<(), Overdrawn> {
///         self.balance = self.balance.checked_sub(amount).ok_or(Overdrawn { balance: self.balance })?;
///         Ok(())
///     }
/// }
///
/// let result = TestNode::<Account>::new("n1", ["n1"]).run(async |account| account.withdraw(5).await);
/// assert!(matches!(result, Err(CallError::Handler(Overdrawn { balance: 0 }))));
/// ```
#[derive(Clone, Debug)]
pub enum CallError<E> {
    /// The error that the handler returned.
    Handler(E),
    /// Any other error: a timeout, a panic, or an error reply that has no `E`.
    Other(Error),
}

/// Lets `?` convert your error into a [`CallError::Handler`], in a handler that can also fail in other ways.
///
/// ```
/// use maelstrom::{CallError, HandlerError};
///
/// struct Overdrawn;
///
/// impl HandlerError for Overdrawn {}
///
/// fn withdraw(balance: u64, amount: u64) -> Result<u64, CallError<Overdrawn>> {
///     Ok(balance.checked_sub(amount).ok_or(Overdrawn)?)
/// }
///
/// assert!(matches!(withdraw(1, 2), Err(CallError::Handler(Overdrawn))));
/// ```
// A conversion from every `E` would conflict with those from `Error` and `io::Error`.
pub trait HandlerError {}

impl<E: HandlerError> From<E> for CallError<E> {
    fn from(own: E) -> Self {
        Self::Handler(own)
    }
}

impl<E: DeserializeOwned> From<Error> for CallError<E> {
    fn from(error: Error) -> Self {
        let Some(detail) = error.fields().get(DETAIL) else { return Self::Other(error) };
        let reason = match Deserialize::deserialize(detail) {
            Ok(own) => return Self::Handler(own),
            Err(reason) => reason,
        };

        // Only an error in a text has a position, which tells the field.
        let json = detail.to_string();
        let located = serde_json::from_str::<E>(&json).err();
        error.report_decode_error(invalid_value(DETAIL, &json, located.as_ref().unwrap_or(&reason)));

        Self::Other(error.context(format_args!("invalid `{DETAIL}` ({reason})")))
    }
}

/// Implements the conversion of each listed error type into a `CallError`, by way of an [`Error`], so that `?` works on it.
macro_rules! from_other {
    ($($(#[$doc:meta])* $source:ty),+) => {$(
        $(#[$doc])*
        impl<E> From<$source> for CallError<E> {
            fn from(source: $source) -> Self {
                Self::Other(source.into())
            }
        }
    )+};
}

macro_rules! from_sources {
    ($($source:ty: $what:literal,)+) => {
        from_other!($($source),+);
    };
}

with_source_errors!(from_sources);
from_other!(futures_channel::oneshot::Canceled);
from_other!(
    Box<dyn std::error::Error>,
    Box<dyn std::error::Error + Send>,
    Box<dyn std::error::Error + Send + Sync>
);
#[cfg(feature = "anyhow")]
from_other!(
    /// Converts into `CallError::Other`. Needs the feature `anyhow`.
    anyhow::Error
);

impl<E> From<Infallible> for CallError<E> {
    fn from(never: Infallible) -> Self {
        match never {}
    }
}

impl<E: Serialize + Into<Error>> From<CallError<E>> for Error {
    fn from(error: CallError<E>) -> Self {
        match error {
            CallError::Handler(own) => with_detail(own, Into::into),
            CallError::Other(error) => error,
        }
    }
}

/// Formats a handler's error with `Debug`, so that `?` works in tests with a plain enum that has no `Display`.
impl<E: fmt::Debug> fmt::Display for CallError<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Handler(own) => write!(f, "the handler failed: {own:?}"),
            Self::Other(error) => write!(f, "the call failed: {error}"),
        }
    }
}

impl<E: fmt::Debug> std::error::Error for CallError<E> {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Handler(_) => None,
            Self::Other(error) => Some(error),
        }
    }
}

/// Converts the error of a call to the node `from` into the caller's error type. Logs a warning if the error's `detail` can't be
/// deserialized.
pub(super) fn convert_reply<E: From<Error>>(error: Error, runtime: &Runtime, from: &NodeId) -> E {
    if !error.fields().contains_key(DETAIL) {
        return error.into();
    }

    let decode_error = Arc::default();
    let converted = error.with_decode_error_slot(Arc::clone(&decode_error)).into();
    if let Some(decode_error) = decode_error.get() {
        runtime.warn(format_args!("invalid reply from {from}: `error`: {decode_error}"));
    }
    converted
}

/// Converts a handler's own error into a reply that also carries it.
pub(crate) fn with_detail<E: Serialize>(own: E, convert: fn(E) -> Error) -> Error {
    let detail = serde_json::to_value(Lossless::new(&own));
    let error = convert(own);

    match detail {
        Ok(detail) => error.with(DETAIL, detail),
        Err(reason) => Error::crash(format_args!("cannot serialize the error \"{error}\": {reason}")),
    }
}
