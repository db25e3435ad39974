//! The standard streams on Windows, which safe Rust can neither poll nor redirect.

use std::{
    fs::File,
    io::{self, Write},
    os::windows::io::AsHandle,
};

pub(super) use super::{print_log as write_log, threaded_input::ThreadedInput as StandardInput};

pub(super) fn take_stdout() -> io::Result<File> {
    Ok(io::stdout().as_handle().try_clone_to_owned()?.into())
}

pub(super) fn write_all(mut stdout: &File, bytes: &[u8]) -> io::Result<()> {
    stdout.write_all(bytes)
}
