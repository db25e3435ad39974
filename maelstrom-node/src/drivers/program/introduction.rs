//! What a program tells whoever has started it.

use std::{
    env, fs,
    io::{self, IsTerminal, Write},
    path::Path,
};

use crate::node::{description::Description, part::Messages};

/// The environment variable with a file for the messages that clients can send.
const REQUESTS_VARIABLE: &str = "MAELSTROM_REQUESTS";
/// The same for the file to which earlier releases write their OpenAPI document.
const OPENAPI_VARIABLE: &str = "MAELSTROM_OPENAPI";
/// An empty file with this extension in its place says that the node gives the document on request.
pub const OPENAPI_MARK: &str = "on-request";

const INIT: &str =
    r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":0,"node_id":"n1","node_ids":["n1"]}}"#;

/// Errors are ignored, since the node works without any of this.
pub(super) fn introduce(messages: &'static Messages) {
    if let Some(file) = env::var_os(REQUESTS_VARIABLE) {
        let _ = fs::write(file, Description::of(messages).for_clients());
    }

    if let Some(file) = env::var_os(OPENAPI_VARIABLE).filter(|_| cfg!(feature = "schemars")) {
        let _ = fs::write(Path::new(&file).with_extension(OPENAPI_MARK), "");
    }

    if io::stdin().is_terminal() {
        let program = env::args_os().next().unwrap_or_default();
        let _ = writeln!(
            io::stderr(),
            "This is a Maelstrom node. It waits for JSON messages on stdin, one in each line, beginning with `init`:\n  {INIT}\n\
             To run a cluster that you can call, press Ctrl-C and use:\n  cargo workbench run --bin {}",
            program.display()
        );
    }
}
