//! The stamp file, by which a host detects that its data directory is a copy.
//!
//! On a copy, a member would have forgotten votes and acknowledged writes. The stamp is a file that holds its
//! own time of creation, which no tool on Linux can copy. The host replaces it all the time, so an old stamp
//! shows even if it is copied over the current one. It says nothing about the other files or the rollback of
//! a whole disk, which only the other members can notice, and does not work where files have no such time.

use std::{
    fs::{self, File},
    io::{self, Read, Write},
    path::{Path, PathBuf},
    time::{Duration, UNIX_EPOCH},
};

pub(super) const RENEWAL_INTERVAL: Duration = Duration::from_secs(5);

pub(super) fn path(data: &Path) -> PathBuf {
    data.join("host.stamp")
}

/// Whether the stamp file shows that a data directory is a copy. A directory without a stamp counts as the original, so an
/// operator confirms a moved directory by removing the stamp.
pub(super) fn is_copy(data: &Path) -> bool {
    let differs = || {
        // One handle for both, since a renewal may come between.
        let mut stamp = File::open(path(data))?;
        let mut stated = Vec::new();

        stamp.read_to_end(&mut stated)?;
        io::Result::Ok(stated.trim_ascii() != birth(&stamp)?.as_bytes())
    };
    differs().unwrap_or(false)
}

pub(super) fn renew(data: &Path) -> io::Result<()> {
    let next = data.join("host.stamp.new");

    // The rest of a crash has an old time.
    fs::remove_file(&next).ok();
    let mut file = File::create_new(&next)?;

    // Synced, or a power loss could leave an empty stamp, which would refuse the original.
    let Ok(birth) = birth(&file) else { return fs::remove_file(next) };
    writeln!(file, "{birth}")?;
    file.sync_all()?;
    fs::rename(next, path(data))
}

fn birth(file: &File) -> io::Result<String> {
    let time = file.metadata()?.created()?.duration_since(UNIX_EPOCH).map_err(io::Error::other)?;
    Ok(time.as_nanos().to_string())
}
