//! Validates the names of new crates.

use std::path::Path;

/// Names that cargo refuses: Rust's keywords, and crates and directories that a build uses.
const RESERVED: &str = "Self abstract as async await become box break const continue crate do dyn else enum extern \
    false final fn for if impl in let loop macro match mod move mut override priv pub ref return self static struct \
    super trait true try type typeof unsafe unsized use virtual where while yield alloc build core deps examples \
    incremental maelstrom maelstrom-check maelstrom-derive maelstrom-replicated maelstrom-workbench \
    proc_macro schemars serde std test";

/// Returns the name of the crate in this directory, which need not exist yet.
pub(super) fn of(path: &Path) -> Result<String, String> {
    // Resolves `.` and `..`.
    let path = path.canonicalize().unwrap_or_else(|_| path.to_path_buf());
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    if name.is_empty() {
        Err(format!("`{}` has no name for a crate; add a directory to the path", path.display()))
    } else if name.starts_with(|c: char| c.is_ascii_digit() || c == '-') || !name.chars().all(is_allowed) {
        Err(format!(
            "`{name}` is not a valid crate name: use letters, digits, `-` and `_`, and begin with a letter"
        ))
    } else if RESERVED.split(' ').any(|reserved| reserved == name) {
        Err(format!("`{name}` is reserved by Rust, cargo or a dependency; choose another name"))
    } else {
        Ok(name)
    }
}
