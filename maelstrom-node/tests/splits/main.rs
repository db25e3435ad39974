//! Tests that the file that a handler is in does not matter. `generate.rs` writes nodes whose handlers are spread over
//! modules in different ways. The same callers have to compile in each layout, and to produce the same messages.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Node, testing::TestNode};

/// All that a test can observe of a generated node.
#[derive(Debug, PartialEq)]
struct Transcript {
    /// The values that the typed client has received.
    replies: Vec<usize>,
    /// The lines that the node has sent.
    messages: Vec<String>,
    /// The index and the arguments of each handler that has run.
    runs: Vec<(usize, Vec<u64>)>,
}

/// Lets 400 ms pass, and gives the node each request that it sends to its peer. Returns all that it has sent.
fn deliver_all<N: Node>(node: &mut TestNode<N>) -> Vec<String> {
    let mut lines = Vec::new();

    for _ in 0..400 {
        node.advance(Duration::from_millis(1));

        for mut message in node.sent() {
            lines.push(serde_json::to_string(&message).expect("it is JSON"));

            if message.body.in_reply_to.is_none() {
                std::mem::swap(&mut message.src, &mut message.dest);
                node.receive_line(serde_json::to_string(&message).expect("it is JSON"));
            }
        }
    }
    lines
}

/// Asserts that each of the node's `handlers` has run, and that no split has changed anything.
fn compare(handlers: usize, whole: &Transcript, splits: &[Transcript]) {
    let ran: BTreeSet<_> = whole.runs.iter().map(|(index, _)| *index).collect();
    assert_eq!(ran, (0..handlers).collect());

    for (index, split) in splits.iter().enumerate() {
        assert_eq!(split, whole, "split_{index}");
    }
}

// Each layout has the same imports, whether its handlers need them or not.
#[allow(unreachable_pub, unused_imports, clippy::all, clippy::pedantic, clippy::unwrap_used)]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/splits.rs"));
}
