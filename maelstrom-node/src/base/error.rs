//! Errors with Maelstrom's codes.

use std::{
    cmp::Ordering,
    collections::BTreeMap,
    convert::Infallible,
    error::Error as StdError,
    fmt,
    hash::{Hash, Hasher},
    sync::{Arc, OnceLock},
};

use futures_channel::oneshot::Canceled;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser::SerializeMap};
use serde_json::{Map, Value};

use crate::base::{
    error_origin::Origin,
    wire::{FieldText, Lossless},
};

/// The result of handlers and of [`run`](crate::run), with an [`Error`] by default.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// An error with one of Maelstrom's [codes](ErrorCode), a text, and optional extra fields.
///
/// An error that a handler returns becomes the reply `{"type": "error", "code": …, "text": …}`, plus the
/// extra fields. If no reply is expected, as for timers and events, it is logged.
///
/// `?` converts these errors into code 13:
///
/// - the standard library's common errors, such as `io::Error`, `ParseIntError`, `TryFromIntError` and `Utf8Error`;
/// - `serde_json::Error`;
/// - `Box<dyn Error>` and, with the feature `anyhow`, `anyhow::Error`. The text then has the chain of causes, and a boxed
///   `maelstrom::Error` keeps its code.
///
/// Code 13 (`crash`) is indefinite: it says that the operation may have happened. To reject a client's
/// invalid input with a definite error, write `.map_err(Error::malformed_request)?`.
///
/// ```
/// use maelstrom::{Error, ErrorCode};
///
/// let error = Error::precondition_failed("expected 3, had 4").with("actual", 4);
/// assert_eq!(error.code(), ErrorCode::PreconditionFailed);
/// assert!(error.is_definite());
/// assert_eq!(error.to_string(), "precondition-failed (22): expected 3, had 4");
/// ```
#[derive(Clone)]
pub struct Error(Box<Inner>);

#[derive(Clone)]
struct Inner {
    code: ErrorCode,
    text: String,
    fields: Map<String, Value>,
    source: Option<Arc<dyn StdError + Send + Sync>>,
    /// A slot in which a `From` conversion records why it could not deserialize the error's fields. `From`
    /// has no other way to report that to its caller.
    decode_error: Option<Arc<OnceLock<String>>>,
    origin: Option<Origin>,
}

/// An alias of `i64`, written as an associated type to hide it from rustc's suggestions. With a plain `i64` in
/// [`ErrorCode::Other`], rustc would advise replacing the pattern `22` by `ErrorCode::Other(22)`, which matches no error.
type Number = <i64 as ToOwned>::Owned;

/// Defines the variants of [`ErrorCode`], and the constructor of an [`Error`] with each code.
// Each text repeats its number, because an editor does not show a doc comment that `concat!` has made.
macro_rules! error_codes {
    ($($code:ident, $number:literal, $name:literal, $constructor:ident: $doc:literal;)+) => {
        /// The code of an [`Error`], a number on the wire.
        ///
        /// See "Errors" in [Maelstrom's protocol](https://github.com/jepsen-io/maelstrom/blob/main/doc/protocol.md).
        /// Codes below 1000 are Maelstrom's; a node's own start at 1000.
        ///
        /// Codes are compared, ordered and hashed by their number, and can be compared with an integer. A `match` takes either
        /// the variants, or the [`number`](Self::number).
        ///
        /// ```
        /// use maelstrom::{Error, ErrorCode};
        ///
        /// let code = Error::precondition_failed("another node was faster").code();
        /// assert_eq!(code, 22);
        /// assert!(matches!(code, ErrorCode::PreconditionFailed));
        /// assert!(matches!(code.number(), 20 | 22));
        /// ```
        #[derive(Clone, Copy, Debug)]
        #[non_exhaustive]
        pub enum ErrorCode {
            $(#[doc = $doc] $code,)+
            /// An `i64` that has no variant of its own. An [`Error`] with code 22 has the variant `PreconditionFailed`, so it equals
            /// `Other(22)`, but does not match that pattern.
            Other(Number),
        }

        impl ErrorCode {
            /// Returns the number on the wire.
            pub fn number(self) -> i64 {
                match self {
                    $(Self::$code => $number,)+
                    Self::Other(number) => number,
                }
            }

            /// Returns Maelstrom's name for the code, or `"unknown"`.
            pub fn name(self) -> &'static str {
                match self.normalized() {
                    $(Self::$code => $name,)+
                    Self::Other(_) => "unknown",
                }
            }
        }

        impl From<i64> for ErrorCode {
            fn from(number: i64) -> Self {
                match number {
                    $($number => Self::$code,)+
                    other => Self::Other(other),
                }
            }
        }

        impl Error {
            $(
                /// Returns an error with code
                #[doc = $doc]
                pub fn $constructor(text: impl fmt::Display) -> Self {
                    Self::new(ErrorCode::$code, text)
                }
            )+
        }
    };
}

error_codes! {
    Timeout, 0, "timeout", timeout: "0: no reply in time. The operation may still happen.";
    NodeNotFound, 1, "node-not-found", node_not_found: "1: the destination does not exist.";
    NotSupported, 10, "not-supported", not_supported: "10: the node does not support this type of message.";
    TemporarilyUnavailable, 11, "temporarily-unavailable", temporarily_unavailable:
        "11: the operation is not possible now; a retry may succeed.";
    MalformedRequest, 12, "malformed-request", malformed_request: "12: a field is missing or has the wrong type.";
    Crash, 13, "crash", crash: "13: an internal error. The operation may have happened.";
    Abort, 14, "abort", abort: "14: the operation was aborted and will not happen.";
    KeyDoesNotExist, 20, "key-does-not-exist", key_does_not_exist: "20: the key does not exist.";
    KeyAlreadyExists, 21, "key-already-exists", key_already_exists: "21: the key already exists.";
    PreconditionFailed, 22, "precondition-failed", precondition_failed:
        "22: a condition of the request does not hold, such as the `from` of a compare-and-set.";
    TxnConflict, 30, "txn-conflict", txn_conflict: "30: the transaction was aborted because of a conflict with another.";
}

impl ErrorCode {
    /// Returns whether the error is *definite*: the operation certainly did not and will not happen.
    /// [`Timeout`](Self::Timeout), [`Crash`](Self::Crash) and codes that are not Maelstrom's are indefinite.
    pub fn is_definite(self) -> bool {
        !matches!(self.normalized(), Self::Timeout | Self::Crash | Self::Other(_))
    }

    /// Returns the named variant for this number, if there is one.
    fn normalized(self) -> Self {
        self.number().into()
    }
}

impl PartialEq for ErrorCode {
    fn eq(&self, other: &Self) -> bool {
        self.number() == other.number()
    }
}

impl Eq for ErrorCode {}

impl PartialOrd for ErrorCode {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for ErrorCode {
    fn cmp(&self, other: &Self) -> Ordering {
        self.number().cmp(&other.number())
    }
}

impl Hash for ErrorCode {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.number().hash(hasher);
    }
}

/// Implements `==` between codes and integers, in both directions.
macro_rules! compare_with {
    ($($integer:ty),+) => {$(
        impl PartialEq<$integer> for ErrorCode {
            fn eq(&self, number: &$integer) -> bool {
                self.number() == i64::from(*number)
            }
        }

        impl PartialEq<ErrorCode> for $integer {
            fn eq(&self, code: &ErrorCode) -> bool {
                code == self
            }
        }
    )+};
}

// The types of a literal, of `ErrorCode::number`, and of the code of `Error::custom`.
compare_with!(i32, i64, u32);

impl fmt::Display for ErrorCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.normalized() {
            Self::Other(number) => write!(f, "error {number}"),
            named => write!(f, "{} ({})", named.name(), named.number()),
        }
    }
}

impl Error {
    /// Returns an error with this code and text.
    pub fn new(code: ErrorCode, text: impl fmt::Display) -> Self {
        Self(Box::new(Inner {
            code: code.normalized(),
            text: text.to_string(),
            fields: Map::new(),
            source: None,
            decode_error: None,
            origin: None,
        }))
    }

    /// Returns an error with an application-defined code. Maelstrom treats such an error as indefinite: the
    /// operation may have happened.
    ///
    /// # Panics
    /// If `code` is below 1000: those are Maelstrom's.
    pub fn custom(code: u32, text: impl fmt::Display) -> Self {
        assert!(code >= 1000, "error code {code} is reserved for Maelstrom: use 1000 or above");
        Self::new(ErrorCode::Other(i64::from(code)), text)
    }

    /// Adds a field to the error reply, beside `code` and `text`.
    ///
    /// # Panics
    /// If `value` cannot be serialized, or `name` is `type`, `code`, `text`, `msg_id` or `in_reply_to`.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl Serialize) -> Self {
        assert!(
            !["type", "code", "text", "msg_id", "in_reply_to"].contains(&name),
            "the field `{name}` of error replies is reserved: use another name"
        );
        let value = serde_json::to_value(Lossless::new(&value))
            .expect("the value of an error's field can be serialized");
        self.0.fields.insert(name.to_owned(), value);
        // Another crate may have enabled the feature `preserve_order` of `serde_json`.
        self.0.fields.sort_keys();
        self
    }

    /// Prepends context to the error's text, which becomes `"what: text"`.
    #[must_use]
    pub fn context(mut self, what: impl fmt::Display) -> Self {
        self.0.text = format!("{what}: {}", self.0.text);
        self
    }

    /// Returns the code.
    pub fn code(&self) -> ErrorCode {
        self.0.code
    }

    /// Returns the text.
    pub fn text(&self) -> &str {
        &self.0.text
    }

    /// Returns the extra fields: all except `code` and `text`.
    pub fn fields(&self) -> &Map<String, Value> {
        &self.0.fields
    }

    /// Returns whether the error is *definite*: the operation certainly did not and will not happen. See
    /// [`ErrorCode::is_definite`].
    pub fn is_definite(&self) -> bool {
        self.0.code.is_definite()
    }

    /// Turns a definite error into `timeout (0)`. Use it for the error of a retry, if an earlier attempt may have taken effect.
    /// [`Call::retries`](crate::Call::retries) does this, and so should a retry loop of your own.
    #[doc(alias = "into_indefinite")]
    #[must_use]
    pub fn after_unknown_outcome(self) -> Self {
        if !self.is_definite() {
            return self;
        }

        Self::timeout(format_args!("an earlier attempt may have taken effect; the last failed with {self}"))
            .with_origin(self.0.origin)
    }

    pub(crate) fn origin(&self) -> Option<&Origin> {
        self.0.origin.as_ref()
    }

    pub(crate) fn with_origin(mut self, origin: Option<Origin>) -> Self {
        self.0.origin = origin;
        self
    }

    /// Formats the error for a log line. The error of a call is prefixed with the type and the receiver of the failed request.
    pub(crate) fn after_request(&self) -> impl fmt::Display {
        fmt::from_fn(move |f| match self.origin() {
            Some(Origin::Request { kind, to }) => write!(f, "request `{kind}` to {to}: {self}"),
            _ => write!(f, "{self}"),
        })
    }

    /// Appends a sentence to the text.
    pub(crate) fn with_advice(mut self, advice: impl fmt::Display) -> Self {
        self.0.text = format!("{}. {advice}", self.0.text);
        self
    }

    /// Returns error 13 with the code and the text of this error.
    pub(crate) fn into_crash(self) -> Self {
        Self::crash(&self).with_origin(self.0.origin)
    }

    /// Sets the slot in which [`report_decode_error`](Self::report_decode_error) stores its text.
    pub(crate) fn with_decode_error_slot(mut self, decode_error: Arc<OnceLock<String>>) -> Self {
        self.0.decode_error = Some(decode_error);
        self
    }

    /// Records why the error's fields can't be deserialized, for the call that has received this error.
    pub(crate) fn report_decode_error(&self, text: String) {
        if let Some(decode_error) = &self.0.decode_error {
            decode_error.get_or_init(|| text);
        }
    }

    /// Returns error 13 with the texts of an error and of all its causes.
    fn from_chain(error: &(dyn StdError + 'static)) -> Self {
        // A box around one of our own errors does not change its code.
        if let Some(own) = error.downcast_ref::<Self>() {
            return own.clone();
        }

        let mut text = error.to_string();
        for cause in std::iter::successors(error.source(), |&cause| cause.source()) {
            // Some errors print their cause themselves.
            let suffix = format!(": {cause}");
            if !text.ends_with(&suffix) {
                text.push_str(&suffix);
            }
        }
        Self::crash(text)
    }

    fn with_source(what: &str, source: impl StdError + Send + Sync + 'static) -> Self {
        let mut error = Self::crash(format_args!("{what}: {source}"));
        error.0.source = Some(Arc::new(source));
        error
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.0.code, self.0.text)
    }
}

/// Formats the error like [`Display`](fmt::Display), followed by the extra fields and the chain of causes.
/// `main` prints a returned error this way.
impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")?;
        for (name, value) in &self.0.fields {
            write!(f, "\n    {name}: {value}")?;
        }
        let mut cause = self.source().and_then(StdError::source);
        while let Some(error) = cause {
            write!(f, "\n    caused by: {error}")?;
            cause = error.source();
        }
        Ok(())
    }
}

impl StdError for Error {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        self.0.source.as_deref().map(|source| source as _)
    }
}

/// Invokes the macro `$consumer` with the list of error types that `?` converts into code 13, each with the prefix of its text.
macro_rules! with_source_errors {
    ($consumer:ident) => {
        $consumer! {
            std::io::Error: "I/O error",
            serde_json::Error: "JSON error",
            std::array::TryFromSliceError: "conversion error",
            std::char::CharTryFromError: "conversion error",
            std::char::ParseCharError: "parse error",
            std::char::TryFromCharError: "conversion error",
            std::env::VarError: "environment error",
            std::fmt::Error: "formatting error",
            std::net::AddrParseError: "parse error",
            std::num::ParseFloatError: "parse error",
            std::num::ParseIntError: "parse error",
            std::num::TryFromIntError: "conversion error",
            std::str::ParseBoolError: "parse error",
            std::str::Utf8Error: "encoding error",
            std::string::FromUtf8Error: "encoding error",
            std::string::FromUtf16Error: "encoding error",
            std::time::SystemTimeError: "clock error",
            std::time::TryFromFloatSecsError: "conversion error",
        }
    };
}
pub(crate) use with_source_errors;

macro_rules! from_sources {
    ($($source:ty: $what:literal,)+) => {$(
        impl From<$source> for Error {
            fn from(source: $source) -> Self {
                Self::with_source($what, source)
            }
        }
    )+};
}

with_source_errors!(from_sources);

/// Lets `?` work on conversions that cannot fail for some types, such as `u64::try_from` of a `u32`.
impl From<Infallible> for Error {
    fn from(never: Infallible) -> Self {
        match never {}
    }
}

/// Converts to code 13, because the code that dropped the sender may already have done its work.
impl From<Canceled> for Error {
    fn from(_: Canceled) -> Self {
        Self::crash("the sender of a `oneshot` channel was dropped without a value")
    }
}

/// A trait that no type implements, used as the bound of the conversions from strings into an `Error`. It exists only for the
/// compile error that it causes: for `?` and `into()`, rustc shows just the trait's name and its label.
#[allow(non_camel_case_types, reason = "it is a sentence")]
#[diagnostic::on_unimplemented(
    label = "an error needs a code: write `Error::precondition_failed(\"…\")`, or use another constructor"
)]
pub trait text_needs_a_code__pass_it_to_a_constructor_such_as_Error_crash<'never> {}

#[doc(hidden)]
impl<'t> From<&'t str> for Error
where
    &'t str: for<'never> text_needs_a_code__pass_it_to_a_constructor_such_as_Error_crash<'never>,
{
    fn from(text: &'t str) -> Self {
        Self::crash(text)
    }
}

#[doc(hidden)]
impl From<String> for Error
where
    String: for<'never> text_needs_a_code__pass_it_to_a_constructor_such_as_Error_crash<'never>,
{
    fn from(text: String) -> Self {
        Self::crash(text)
    }
}

impl From<Box<dyn StdError>> for Error {
    fn from(error: Box<dyn StdError>) -> Self {
        Self::from_chain(&*error)
    }
}

impl From<Box<dyn StdError + Send>> for Error {
    fn from(error: Box<dyn StdError + Send>) -> Self {
        Self::from_chain(&*error)
    }
}

impl From<Box<dyn StdError + Send + Sync>> for Error {
    fn from(error: Box<dyn StdError + Send + Sync>) -> Self {
        Self::from_chain(&*error)
    }
}

/// Converts to code 13, with the texts of the error and of all its causes. Needs the feature `anyhow`.
#[cfg(feature = "anyhow")]
impl From<anyhow::Error> for Error {
    fn from(error: anyhow::Error) -> Self {
        Self::from_chain(&*error)
    }
}

/// Writes the payload of an error reply: `type`, `code`, `text`, and the extra fields.
impl Serialize for Error {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("type", "error")?;
        map.serialize_entry("code", &self.0.code.number())?;
        map.serialize_entry("text", &self.0.text)?;
        for (name, value) in &self.0.fields {
            map.serialize_entry(name, value)?;
        }
        map.end()
    }
}

/// Reads the payload of an error reply. The default code is 13, the default text is empty.
impl<'de> Deserialize<'de> for Error {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let texts = BTreeMap::<String, FieldText>::deserialize(deserializer)?;
        let fields = texts.into_iter().map(|(name, json)| Ok((name, json.0.as_raw().to_value()?)));
        let mut fields = fields.collect::<serde_json::Result<Map<_, _>>>().map_err(de::Error::custom)?;

        if fields.remove("type").as_ref().and_then(Value::as_str) != Some("error") {
            return Err(de::Error::custom("not an error reply: its type is not `error`"));
        }
        let code =
            fields.remove("code").and_then(|code| code.as_i64()).map_or(ErrorCode::Crash, ErrorCode::from);
        let text = match fields.remove("text") {
            Some(Value::String(text)) => text,
            Some(other) => other.to_string(),
            None => String::new(),
        };
        fields.remove("msg_id");
        fields.remove("in_reply_to");
        // With the feature `preserve_order` of `serde_json`, `remove` changes the order.
        fields.sort_keys();
        Ok(Self(Box::new(Inner { code, text, fields, source: None, decode_error: None, origin: None })))
    }
}
