//! Writes the files in which a program describes its messages to the process that started it.

use std::{
    env, fs,
    io::{self, IsTerminal, Write},
};

use crate::{
    node::{description::Description, part::Messages},
    shared_state::dropped::EXAMPLE_INIT,
};

/// The environment variable that names a file, to which the program writes a description of the messages that clients can send.
const REQUESTS_VARIABLE: &str = "MAELSTROM_REQUESTS";
/// The extension of an empty marker file, which the node writes in place of its OpenAPI document. It tells the reader to send the
/// node a request for the document.
pub const OPENAPI_MARK: &str = "on-request";
/// The file in a node's directory which says that the node is building its OpenAPI document, or has ended while it did.
pub const UNFINISHED_OPENAPI: &str = "openapi.unfinished";

/// Writes the files that the environment asks for. Errors are ignored, since the node works without them.
pub(super) fn introduce(messages: &'static Messages) {
    if let Some(file) = env::var_os(REQUESTS_VARIABLE) {
        let _ = fs::write(file, Description::of(messages).for_clients());
    }

    if io::stdin().is_terminal() {
        let program = env::args_os().next().unwrap_or_default();
        let _ = writeln!(
            io::stderr(),
            "This is a Maelstrom node. It waits for JSON messages on stdin, one in each line, beginning with `init`:\n  {EXAMPLE_INIT}\n\
             To run a cluster that you can call, press Ctrl-C and use:\n  cargo workbench run --bin {}\n\
             If you have installed the workbench, write `maelstrom-workbench` in place of `cargo workbench`.",
            program.display()
        );
    }
}
