//! Explains tokio's panics in terms of a node. Tokio's own messages address the person who builds the
//! runtime.
//!
//! No other module reads the texts of tokio's panics, which may change with any release of tokio.

pub(super) const GUIDE: &str = "docs/guide/tokio.md";

/// Returns the cause of a panic of tokio, and the remedy.
///
/// Tokio panics with nothing but a text, so this has to read it. It is in this crate, since a node that lacks the option may
/// lack `maelstrom-tokio`, too. That crate's tests provoke each panic.
pub(super) fn for_panic(text: &str, runs_tokio: bool) -> Option<String> {
    let lacks_runtime = text.contains("must be called from the context of a Tokio");

    let advice = if lacks_runtime && !runs_tokio {
        "the node does not run tokio: declare it with `#[maelstrom::node(tokio)]`"
    } else if text.contains("`spawn_local` called from outside") {
        "a node has no `LocalSet`: start a future that is not `Send` with `ctx.spawn`"
    } else if !runs_tokio {
        return None;
    } else if text.contains("IO is disabled") {
        "tokio in a node has no sockets, signals or child processes, and they can't be enabled: send messages through a \
         `Remote`, and leave the rest to the program around the node"
    } else if text.contains("from within a runtime") || text.contains("cannot call `block_in_place`") {
        "handlers and tasks share one thread, which must not block: use `.await`, or `spawn_blocking`"
    } else {
        return None;
    };

    Some(format!("{advice} ({GUIDE})"))
}
