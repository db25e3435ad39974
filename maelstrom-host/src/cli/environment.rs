//! Settings from environment variables.

use std::{
    env,
    ffi::{OsStr, OsString},
};

/// Returns `None` for a variable that is unset or blank.
pub fn variable(name: impl AsRef<OsStr>) -> Option<OsString> {
    env::var_os(name).filter(|value| !value.to_string_lossy().trim().is_empty())
}
