//! The directories in which nodes keep their data.

use std::{
    env, fs,
    io::{self, ErrorKind},
    path::{Path, PathBuf},
};

use super::node::context;
use crate::{
    harness::nemesis::{FaultKind, NodeChange},
    timed::config::ClusterOptions,
};

/// Returns the directory of a node. A relative path is resolved as the node would.
pub(super) fn directory_of(root: &Path, node: &str) -> PathBuf {
    env::temp_dir().join(root).join(node)
}

/// Refuses a run in which a disk loss could delete anything that the node has not stored during this run.
pub(super) fn check_erasable(root: &Path, config: &ClusterOptions) -> io::Result<()> {
    if !has_disk_loss(config) {
        return Ok(());
    }

    for node in &config.nodes {
        let directory = directory_of(root, node);
        let is_file_name = Path::new(node).file_name().is_some_and(|name| name == node.as_str());

        if !is_file_name || directory.symlink_metadata().is_ok() {
            return Err(io::Error::new(
                ErrorKind::InvalidInput,
                format!(
                    "`disk-loss` would delete {}, which is not a new directory of {node} alone",
                    directory.display()
                ),
            ));
        }
    }
    Ok(())
}

/// Removes a node's directory, so that it finds what it found at its first start. Links are not followed.
pub(super) fn erase(directory: &Path) -> io::Result<()> {
    let removed = directory.symlink_metadata().and_then(|metadata| {
        if metadata.is_dir() { fs::remove_dir_all(directory) } else { fs::remove_file(directory) }
    });

    match removed {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(context(&error, &format!("erasing {}", directory.display())))
        }
        _ => Ok(()),
    }
}

fn has_disk_loss(config: &ClusterOptions) -> bool {
    let faults = config.schedule.iter().flat_map(|schedule| schedule.faults());
    let scheduled = faults.map(|(_, fault)| fault.kind());

    let mut kinds = config.all_faults().map(|nemesis| nemesis.kind).chain(scheduled);
    kinds.any(|kind| kind == FaultKind::Node(NodeChange::DiskLoss))
}
