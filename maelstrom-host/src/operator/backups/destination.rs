//! The destination of a backup. Nothing appears there before the backup is complete.

use std::{
    fmt,
    fs::File,
    io::{self, BufWriter, Seek, Write},
    path::{Path, PathBuf},
};

use maelstrom::{Error, Result};
use tempfile::{NamedTempFile, SpooledTempFile};

use crate::{
    cli::console,
    operator::{
        backup_file::{Header, Summary, Writer, failure},
        drafts::Unfinished,
    },
};

/// A temporary copy stays in memory up to this size.
pub(super) const SPOOL_BYTES: usize = 16 << 20;
pub(super) const SPOOL_NAME: &str = "a temporary copy of the backup (TMPDIR says where)";

pub(in crate::operator) enum Destination {
    Stdout,
    File(PathBuf),
}

/// A temporary backup file, which is removed unless it is published.
pub(in crate::operator) enum Draft<'d> {
    Stdout(SpooledTempFile),
    File(Unfinished<NamedTempFile>, &'d Path),
}

impl Destination {
    pub(in crate::operator) fn new(path: PathBuf) -> Result<Self> {
        if path.as_os_str() == "-" {
            return Ok(Self::Stdout);
        }

        if path.symlink_metadata().is_ok() {
            return Err(Error::precondition_failed(format_args!(
                "{} exists, and a backup replaces no file: name a new one, or `-` for stdout",
                path.display()
            )));
        }
        Ok(Self::File(path))
    }

    /// Says that the backup has been written, on stderr if stdout has the backup.
    pub(in crate::operator) fn announce(&self, summary: &Summary) {
        let line = format!("Wrote {} records to {self}.", summary.records);

        match self {
            Self::Stdout => console::note(line),
            Self::File(_) => console::print(line),
        }
    }

    pub(super) fn is_within(&self, directory: &Path) -> bool {
        let Self::File(path) = self else { return false };

        match (directory_of(path).canonicalize(), directory.canonicalize()) {
            (Ok(own), Ok(directory)) => own.starts_with(directory),
            _ => false,
        }
    }

    pub(in crate::operator) fn draft(&self) -> Result<Draft<'_>> {
        let Self::File(path) = self else { return Ok(Draft::Stdout(SpooledTempFile::new(SPOOL_BYTES))) };

        let file = Unfinished::create(|| NamedTempFile::new_in(directory_of(path)))
            .map_err(|error| failure("writing", self, error))?;
        Ok(Draft::File(file, path))
    }
}

impl fmt::Display for Destination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Stdout => f.write_str("stdout"),
            Self::File(path) => path.display().fmt(f),
        }
    }
}

impl Draft<'_> {
    pub(in crate::operator) fn writer(
        &mut self,
        header: &Header,
    ) -> Result<Writer<BufWriter<&mut dyn Write>>> {
        let (name, file): (_, &mut dyn Write) = match self {
            Self::Stdout(file) => (SPOOL_NAME.into(), file),
            Self::File(file, path) => (path.to_string_lossy(), &mut file.draft),
        };
        Writer::new(name, BufWriter::new(file), header)
    }

    pub(in crate::operator) fn publish(self) -> Result<()> {
        match self {
            Self::Stdout(file) => print(file).map_err(|error| failure("writing", "to stdout", error)),
            Self::File(file, path) => {
                persist(file, path).map_err(|error| failure("writing", path.display(), error))
            }
        }
    }
}

fn print(mut file: SpooledTempFile) -> io::Result<()> {
    file.rewind()?;
    io::copy(&mut file, &mut io::stdout())?;
    io::stdout().flush()
}

fn persist(file: Unfinished<NamedTempFile>, path: &Path) -> io::Result<()> {
    file.draft.as_file().sync_all()?;
    file.publish(|file| Ok(file.persist_noclobber(path).map(drop)?))?;
    File::open(directory_of(path))?.sync_all()
}

pub(in crate::operator) fn directory_of(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_file_that_appears_meanwhile_is_not_replaced() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("backup");
        let destination = Destination::new(path.clone()).unwrap();
        let draft = destination.draft().unwrap();
        assert!(!path.exists());

        fs::write(&path, "other").unwrap();
        assert!(draft.publish().is_err());
        assert_eq!(fs::read(path).unwrap(), b"other");
        assert_eq!(fs::read_dir(&directory).unwrap().count(), 1);
    }
}
