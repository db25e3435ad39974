//! Versions of the stored formats and of the lock-step protocol.
//!
//! A reader checks the version before it parses anything else, since a newer file need not parse. A file
//! without a version has version 1.
//!
//! ```
//! use maelstrom_workbench::format_version::Format;
//!
//! assert!(Format::Run.check_json(r#"{"valid?": true}"#).is_ok());
//! assert!(Format::Run.check_json(r#"{"format-version": 99}"#).unwrap_err().is_newer());
//! ```

use std::{borrow::Cow, collections::BTreeMap, error::Error, fmt, io};

use serde::Serialize;
use serde_json::value::RawValue;

/// The name of the version in every format.
pub(crate) const KEY: &str = "format-version";

/// A format that has a version of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Format {
    /// The [folder of a run](crate::results), with its history and its journal.
    Run,
    /// A [`Schedule`](crate::Schedule).
    Schedule,
    /// A line of a sweep's output.
    Sweep,
    /// A trace or a guided tour, as [`Simulation::in_order`](crate::Simulation::in_order) takes it.
    Steps,
    /// The [lock-step](crate::lockstep) protocol.
    Lockstep,
}

/// A version that is newer than this library, or that is no version number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VersionError {
    format: Format,
    found: String,
    is_newer: bool,
}

impl Format {
    /// Returns the version that is written, which is the newest that can be read.
    pub fn version(self) -> u64 {
        match self {
            Self::Run | Self::Schedule | Self::Sweep | Self::Steps | Self::Lockstep => 1,
        }
    }

    /// Adds the version to a struct or a map, as its first member.
    pub fn versioned(self, content: impl Serialize) -> impl Serialize {
        #[derive(Serialize)]
        #[serde(rename_all = "kebab-case")]
        struct Versioned<T> {
            format_version: u64,
            #[serde(flatten)]
            content: T,
        }

        Versioned { format_version: self.version(), content }
    }

    /// Checks the member `format-version` of a JSON object. Any other text is left to the format's parser.
    ///
    /// # Errors
    /// If the version is newer than [`version`](Self::version), or not a positive integer.
    pub fn check_json(self, text: &str) -> Result<(), VersionError> {
        let members: BTreeMap<Cow<'_, str>, &RawValue> =
            serde_json::from_str(without_bom(text)).unwrap_or_default();
        members.get(KEY).map_or(Ok(()), |version| self.check(version.get()))
    }

    /// Checks the comment `# format-version: N` of a text file.
    ///
    /// # Errors
    /// As for [`check_json`](Self::check_json).
    pub fn check_text(self, text: &str) -> Result<(), VersionError> {
        lines(text).filter_map(version_in_comment).try_for_each(|version| self.check(version))
    }

    /// Checks a version as it is written.
    pub(crate) fn check(self, found: &str) -> Result<(), VersionError> {
        let is_newer = match found.parse::<u128>() {
            Ok(0) | Err(_) => false,
            Ok(version) if version > self.version().into() => true,
            Ok(_) => return Ok(()),
        };
        Err(VersionError { format: self, found: found.to_owned(), is_newer })
    }

    /// Returns the first line of a text file.
    pub(crate) fn comment(self) -> String {
        format!("# {KEY}: {}\n", self.version())
    }

    fn name(self) -> &'static str {
        match self {
            Self::Run => "run format",
            Self::Schedule => "schedule format",
            Self::Sweep => "sweep format",
            Self::Steps => "steps format",
            Self::Lockstep => "lock-step protocol",
        }
    }
}

impl VersionError {
    /// Whether the version is a valid one, of a later release.
    pub fn is_newer(&self) -> bool {
        self.is_newer
    }
}

impl fmt::Display for VersionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let found = &self.found;
        let name = self.format.name();
        let supported = self.format.version();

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

/// Returns the version that a line of a text file declares, if it declares one.
pub(crate) fn version_in_comment(line: &str) -> Option<&str> {
    let (name, version) = line.trim().strip_prefix('#')?.split_once(':')?;
    name.trim().eq_ignore_ascii_case(KEY).then(|| version.trim())
}

/// Splits a text file at any kind of line break. Otherwise a comment could swallow the lines after it.
pub(crate) fn lines(text: &str) -> impl Iterator<Item = &str> {
    without_bom(text).split(['\n', '\r'])
}

/// Removes the byte order mark that some editors put at the start of a file, in front of its version.
pub(crate) fn without_bom(text: &str) -> &str {
    text.trim_start_matches('\u{feff}')
}
