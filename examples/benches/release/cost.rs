//! What a command costs: CPU time, memory, and the files that it leaves.

use std::{
    env,
    ffi::OsString,
    fs, io,
    path::Path,
    process::{self, Command},
};

use nix::sys::resource::{UsageWho, getrusage};
use serde::{Deserialize, Serialize};
use test_support::measure::children_cpu;

use crate::side::scratch;

/// The first argument of a copy of this program that measures the command after it.
pub(crate) const MEASURE: &str = "--measure";

/// The bytes in the unit of `ru_maxrss`.
const MAX_RSS_UNIT: f64 = if cfg!(target_vendor = "apple") { 1.0 } else { 1024.0 };

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Cost {
    /// The user and system time of all of its processes.
    pub(crate) cpu_s: f64,
    /// The peak of the largest of them.
    pub(crate) memory_mb: f64,
    pub(crate) disk_mb: f64,
}

/// Runs a command in an empty directory, which is removed afterwards. Fails if the command does.
///
/// The system only keeps the peak of all children of a process, so each command has a parent of its own.
pub(crate) fn of(command: &[OsString]) -> io::Result<Cost> {
    let directory = scratch().join(format!("release-{}", process::id()));
    fs::create_dir_all(&directory)?;
    let output =
        Command::new(env::current_exe()?).arg(MEASURE).args(command).current_dir(&directory).output();
    fs::remove_dir_all(&directory)?;

    let output = output?;
    if !output.status.success() {
        return Err(io::Error::other(String::from_utf8_lossy(&output.stderr)));
    }
    Ok(serde_json::from_slice(&output.stdout)?)
}

/// Runs a command as the only child of this process, and prints its cost.
#[expect(clippy::cast_precision_loss, reason = "sizes are far below 2^52")]
pub(crate) fn measure_and_print(command: &[OsString]) -> io::Result<()> {
    let (program, arguments) = command.split_first().ok_or(io::ErrorKind::InvalidInput)?;
    let mut child = Command::new(program);
    // With cargo's directories in it, each node would take longer to start.
    child.args(arguments).env_remove("LD_LIBRARY_PATH");
    let (cpu, output) = children_cpu(|| child.output())?;

    if !output.status.success() {
        let [stdout, stderr] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
        return Err(io::Error::other(format!("{command:?}: {}\n{stdout}{stderr}", output.status)));
    }

    let cost = Cost {
        cpu_s: cpu.as_secs_f64(),
        memory_mb: getrusage(UsageWho::RUSAGE_CHILDREN)?.max_rss() as f64 * MAX_RSS_UNIT / 1e6,
        disk_mb: size_of_files(Path::new("."))? as f64 / 1e6,
    };
    println!("{}", serde_json::to_string(&cost)?);
    Ok(())
}

/// Returns the size of all files in a directory, without following links.
fn size_of_files(directory: &Path) -> io::Result<u64> {
    let mut size = 0;
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let metadata = entry.metadata()?;
        size += if metadata.is_dir() { size_of_files(&entry.path())? } else { metadata.len() };
    }
    Ok(size)
}
