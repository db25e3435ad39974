//! Versions of the stored formats and of the lock-step protocol.
//!
//! A reader checks the version before it parses anything else, since a newer file need not parse. A file
//! without a version has version 1.
//!
//! ```
//! use maelstrom_workbench::__private::format_version::Format;
//!
//! assert!(Format::Run.check_json(r#"{"valid?": true}"#).is_ok());
//! assert!(Format::Run.check_json(r#"{"format-version": 99}"#).unwrap_err().is_newer());
//! ```

pub(crate) use maelstrom_check::__private::version::KEY;
use maelstrom_check::__private::version::Version;
pub use maelstrom_check::__private::version::VersionError;
use serde::Serialize;

/// The version of the file of [`Simulation::assert_recorded`](crate::Simulation::assert_recorded).
pub(crate) const RECORD: Version = Version { format: "record format", number: 2 };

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

impl Format {
    /// Returns the version that is written, which is the newest that can be read.
    pub fn version(self) -> u64 {
        self.current().number
    }

    /// Adds the version to a struct or a map, as its first field.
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

    /// Checks the field `format-version` of a JSON object. Any other text is left to the format's parser.
    ///
    /// # Errors
    /// If the version is newer than [`version`](Self::version), or not a positive integer.
    pub fn check_json(self, text: &str) -> Result<(), VersionError> {
        self.current().check_json(text)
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
        self.current().check(found)
    }

    fn current(self) -> Version {
        match self {
            Self::Run => Version::RUN,
            Self::Schedule => Version { format: "schedule format", number: 1 },
            Self::Sweep => Version { format: "sweep format", number: 1 },
            Self::Steps => Version { format: "steps format", number: 2 },
            Self::Lockstep => Version { format: "lock-step protocol", number: 1 },
        }
    }
}

/// Returns the first line of a text file.
pub(crate) fn comment(version: u64) -> String {
    format!("# {KEY}: {version}\n")
}

/// Returns the version that a line of a text file declares, if it declares one.
pub(crate) fn version_in_comment(line: &str) -> Option<&str> {
    let (name, version) = line.trim().strip_prefix('#')?.split_once(':')?;
    name.trim().eq_ignore_ascii_case(KEY).then(|| version.trim())
}

/// Splits a text file at any kind of line break. Otherwise a comment could swallow the lines after it.
pub(crate) fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.split(['\n', '\r'])
}
