//! The commands `export` and `import`, which turn a backup into a directory of JSON files, and such files into a backup.
//!
//! | File | Content |
//! | --- | --- |
//! | `NAME.jsonl` | a map or timers: `{"key":…,"value":…}` in each line |
//! | `NAME.json` | the value of any other durable field |
//! | `runtime.records` | the backup's header, all other records, and the [list](manifest) of the files above |
//!
//! Keys and values are copied as text, so no number changes. An import follows one rule: **a file either is as `export` wrote it, or
//! is checked with the types of its field.** A file of the first kind goes back byte for byte, whichever program wrote its data.
//! For a file of the second kind, the import also reports its [losses] before it writes the backup.

mod export;
mod import;
mod losses;
mod manifest;
mod member_checksums;
mod names;
mod program;
mod rows;
mod table;

use std::{ffi::OsString, path::PathBuf};

use clap::Subcommand;
use maelstrom::Result;

use self::program::Program;
use super::backups::Destination;

#[derive(Subcommand)]
pub(crate) enum TableCommand {
    /// Turn a backup into a new directory with a JSON file for each durable field, which needs no running host
    Export {
        /// The file that `backup` has written, or `-` for stdin
        backup: PathBuf,
        /// The directory to create
        directory: PathBuf,
    },
    /// Check such files with the service's program, and turn them into a backup for `restore`
    Import {
        /// The directory of `export`, or one with only the files of a first load
        directory: PathBuf,
        /// The backup to create, or `-` for stdout
        file: PathBuf,
        /// The node's program, which is started on the data
        #[arg(long)]
        program: PathBuf,
        /// Its arguments, after `--`
        #[arg(last = true)]
        arguments: Vec<OsString>,
    },
}

impl TableCommand {
    /// Runs the export or the import. `service` is the service's name for the backup of a first load.
    pub(crate) async fn run(self, service: Option<&str>) -> Result<()> {
        match self {
            Self::Export { backup, directory } => export::export(&backup, &directory),
            Self::Import { directory, file, program, arguments } => {
                let program = Program { path: program, arguments };
                import::import(&directory, &Destination::new(file)?, &program, service).await
            }
        }
    }
}
