//! The check of a stored format's version: for histories, and for the other formats of the workbench.

use std::{borrow::Cow, collections::BTreeMap, error::Error, fmt, io};

use crate::value::RawText;

/// The name of the field that holds the version, in every format.
pub const KEY: &str = "format-version";

/// The newest version of a format that can be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Version {
    /// The name of the format in messages.
    pub format: &'static str,
    /// The version: 1, 2, ….
    pub number: u64,
}

/// A version that is newer than this library, or that is not a version number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VersionError {
    supported: Version,
    found: String,
    is_newer: bool,
}

impl Version {
    /// The version of a history, which it shares with the other files of its run.
    pub const RUN: Self = Self { format: "run format", number: 1 };

    /// Checks the field `format-version` of a JSON object. Any other text is left to the format's parser.
    ///
    /// # Errors
    /// As for [`check`](Self::check).
    pub fn check_json(self, text: &str) -> Result<(), VersionError> {
        let members: BTreeMap<Cow<'_, str>, RawText<&str>> = serde_json::from_str(text).unwrap_or_default();
        members.get(KEY).map_or(Ok(()), |version| self.check(version.0))
    }

    /// Checks a version as it is written.
    ///
    /// # Errors
    /// If it is newer than this one, or not a positive integer.
    pub fn check(self, found: &str) -> Result<(), VersionError> {
        let is_newer = match found.parse::<u128>() {
            Ok(0) | Err(_) => false,
            Ok(version) if version > self.number.into() => true,
            Ok(_) => return Ok(()),
        };
        Err(VersionError { supported: self, found: found.to_owned(), is_newer })
    }
}

impl VersionError {
    /// Whether the version is a valid number, but from a later release than this one.
    pub fn is_newer(&self) -> bool {
        self.is_newer
    }
}

impl fmt::Display for VersionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let found = &self.found;
        let name = self.supported.format;
        let supported = self.supported.number;

        if self.is_newer {
            write!(
                f,
                "version {found} of the {name} is newer than this release supports (up to {supported}); \
                 upgrade maelstrom-workbench"
            )
        } else {
            write!(
                f,
                "`{found}` is not a version of the {name}; expected a positive integer, such as {supported}"
            )
        }
    }
}

impl Error for VersionError {}

/// An error of the kind [`Unsupported`](io::ErrorKind::Unsupported).
impl From<VersionError> for io::Error {
    fn from(error: VersionError) -> Self {
        Self::new(io::ErrorKind::Unsupported, error)
    }
}
