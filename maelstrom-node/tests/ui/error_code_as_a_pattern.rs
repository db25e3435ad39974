//! A number as the pattern of an error code. rustc must not advise `ErrorCode::Other(22)`, which would match no error.

fn main() {
    match maelstrom::Error::precondition_failed("another node was faster").code() {
        22 => {}
        _ => {}
    }
}
