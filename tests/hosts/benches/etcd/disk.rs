//! The directory with the clusters' data, and the counters of its device.

use std::{
    env, fs,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    time::Duration,
};

use tokio::time::sleep;

/// Longer than the 100 ms for which etcd delays the writes to its database.
const DELAYED_WRITES: Duration = Duration::from_millis(200);

/// What a device has done for all processes.
#[derive(Clone, Copy)]
pub(crate) struct Counters {
    pub(crate) flushes: f64,
    pub(crate) kilobytes: f64,
}

impl Counters {
    /// Waits for delayed writes first, so that they count for the system that has caused them.
    ///
    /// Returns `None` if the directory is not on a block device with these counters.
    pub(crate) async fn read() -> Option<Self> {
        const WRITTEN_SECTORS: usize = 6;
        const FLUSHES: usize = 15;
        const KILOBYTES_PER_SECTOR: f64 = 0.512;

        sleep(DELAYED_WRITES).await;

        let stat = fs::read_to_string(device().join("stat")).ok()?;
        let field = |position: usize| stat.split_whitespace().nth(position)?.parse::<f64>().ok();

        Some(Self { flushes: field(FLUSHES)?, kilobytes: field(WRITTEN_SECTORS)? * KILOBYTES_PER_SECTOR })
    }

    pub(crate) fn since(self, earlier: Self) -> Self {
        Self { flushes: self.flushes - earlier.flushes, kilobytes: self.kilobytes - earlier.kilobytes }
    }
}

/// Returns the directory that the user has chosen, or else one in `target`.
pub(crate) fn directory() -> PathBuf {
    let directory = env::var_os("DIRECTORY").unwrap_or_else(|| env!("CARGO_TARGET_TMPDIR").into());
    let directory = PathBuf::from(directory);

    // Cargo runs a benchmark in the folder of its package, where a relative path would mean something else.
    assert!(directory.is_absolute() && directory.is_dir(), "DIRECTORY must be a directory's absolute path");
    directory
}

/// Returns an empty directory for a cluster.
pub(crate) fn empty_directory(cluster: &str) -> PathBuf {
    // The chosen directory may have a folder `etcd` that is not ours to remove.
    let directory = directory().join("maelstrom-benchmark").join(cluster);

    let _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(&directory).unwrap();
    directory
}

/// Returns the folder in which Linux describes the directory's device, if it is a block device.
fn device() -> PathBuf {
    let number = fs::metadata(directory()).unwrap().dev();
    let major = (number >> 8) & 0xfff;
    let minor = (number & 0xff) | ((number >> 12) & 0xf_ff00);
    let device = Path::new("/sys/dev/block").join(format!("{major}:{minor}"));

    // Linux counts flushes only for a whole disk.
    if device.join("partition").exists() { device.join("..") } else { device }
}
