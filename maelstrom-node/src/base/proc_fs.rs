//! Reads the text files of Linux's `/proc`.
//!
//! These files need not be valid UTF-8. `stat` and `status` have the name of a program or thread, which Linux truncates to 15 bytes,
//! even within a character, and `cgroup` has paths. `fs::read_to_string` would fail for such a file.

use std::{fs, path::Path};

/// Returns the text of a file, with U+FFFD in place of invalid UTF-8. Returns `None` if the file can't be read, as on other systems.
pub fn read(file: impl AsRef<Path>) -> Option<String> {
    fs::read(file).ok().map(String::from_utf8_lossy_owned)
}

/// Returns the fields that follow the name in the `stat` of a process or thread, separated by spaces.
///
/// The first three are the state, the parent and the process group. See `proc_pid_stat(5)`.
pub fn stat_fields(folder: impl AsRef<Path>) -> Option<String> {
    // The name is in parentheses, and may contain anything.
    Some(read(folder.as_ref().join("stat"))?.rsplit_once(") ")?.1.to_owned())
}

#[cfg(test)]
#[cfg(target_os = "linux")]
pub(super) mod tests {
    use super::*;

    /// Runs a test on a thread whose name has parentheses and spaces, and ends within a character.
    pub(in crate::base) fn with_invalid_name(test: fn()) {
        let named = std::thread::spawn(move || {
            rustix::thread::set_name(c"a) S 1 (\xc3").unwrap();
            assert!(fs::read_to_string("/proc/thread-self/stat").is_err());
            test();
        });
        named.join().unwrap();
    }

    #[test]
    fn a_name_that_is_not_utf_8_hides_no_field() {
        with_invalid_name(|| {
            let parent = std::os::unix::process::parent_id();
            assert!(stat_fields("/proc/thread-self").unwrap().starts_with(&format!("R {parent} ")));
            assert!(read("/proc/thread-self/status").unwrap().contains(&format!("PPid:\t{parent}\n")));
        });
    }
}
