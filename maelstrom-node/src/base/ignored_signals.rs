//! Finds out which signals this process ignores, without the `unsafe` code that asking the system directly
//! would need.

use std::process::{Command, Stdio};

use super::proc_fs;

/// Whether this signal is ignored. A program must not catch such a signal, or `nohup` would not protect it.
pub fn is_ignored(signal: i32) -> bool {
    match ignored_by_proc() {
        Some(mask) => mask >> (signal - 1) & 1 == 1,
        None => is_survived_by_a_child(signal),
    }
}

/// Reads the mask of ignored signals from `/proc`, on Linux.
fn ignored_by_proc() -> Option<u128> {
    let status = proc_fs::read("/proc/self/status")?;
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"))?;
    u128::from_str_radix(mask.trim(), 16).ok()
}

/// Tests whether a child shell survives the signal. A child inherits ignored signals, and a shell then can't
/// trap them.
fn is_survived_by_a_child(signal: i32) -> bool {
    let script = format!("trap 'exit 1' {signal}; kill -{signal} $$");
    let mut shell = Command::new("/bin/sh");

    shell.args(["-c", &script]).stdin(Stdio::null()).stderr(Stdio::null());
    shell.status().is_ok_and(|status| status.success())
}

#[cfg(target_os = "linux")]
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_child_tells_the_same_as_linux() {
        // SIGHUP, SIGINT, SIGQUIT and SIGTERM.
        for signal in [1, 2, 3, 15] {
            assert_eq!(is_survived_by_a_child(signal), is_ignored(signal), "{signal}");
        }
    }
}
