//! The file `host.identity`, which says whose data a directory has. It is one line of JSON:
//!
//! ```text
//! {"service":"shop","node":"n1","cluster":{"id":7,"generation":1798700000000,"origin":1798700000000,"is_restored":false}}
//! ```

use std::{
    fmt::Display,
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
};

use maelstrom::{Error, NodeId, Result};
use maelstrom_admin::Status;
use serde::{Deserialize, Serialize};

use crate::text;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Identity {
    /// `None` for the service without a name.
    pub(crate) service: Option<String>,
    pub(crate) node: NodeId,
    /// `None` for a node that is not replicated.
    pub(crate) cluster: Option<Lineage>,
}

/// A cluster, and its place in a line of descent. [`maelstrom_admin::BootstrapOptions`] explains the numbers.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Lineage {
    pub(crate) id: u64,
    pub(crate) generation: u64,
    pub(crate) origin: Option<u64>,
    pub(crate) is_restored: bool,
}

impl Lineage {
    pub(crate) fn of(member: &Status) -> Option<Self> {
        let Status { cluster, generation, origin, is_restored, .. } = *member;

        // A stored cluster may have no options, and so no origin.
        let origin = origin.or((!is_restored).then_some(generation));
        Some(Self { id: cluster?, generation, origin, is_restored })
    }
}

impl Identity {
    pub(crate) fn path(data: &Path) -> PathBuf {
        data.join("host.identity")
    }

    /// Returns `None` for a directory that no host has adopted yet.
    pub(crate) fn read(data: &Path) -> Result<Option<Self>> {
        let path = Self::path(data);
        let bytes = match fs::read(&path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(Error::from(error).context(format_args!("reading {}", path.display()))),
        };

        let damage = |error: &dyn Display| {
            Error::precondition_failed(format_args!(
                "{} is damaged ({error}): check which service the directory belongs to, and remove that file",
                path.display()
            ))
        };

        let text = text::decode(&bytes).map_err(|error| damage(&error))?;
        serde_json::from_str(&text).map(Some).map_err(|error| damage(&error))
    }

    pub(crate) fn write(&self, data: &Path) -> io::Result<()> {
        let next = data.join("host.identity.new");
        let mut file = File::create(&next)?;

        writeln!(file, "{}", serde_json::to_string(self)?)?;
        file.sync_all()?;

        fs::rename(next, Self::path(data))?;
        File::open(data)?.sync_all()
    }
}
