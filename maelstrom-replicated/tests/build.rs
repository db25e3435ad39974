//! Copies the crate for the test `mistakes`, with a switch for each edit of each mistake.

#[path = "mistakes/mistakes.rs"]
mod mistakes;
#[path = "../../maelstrom-workbench/tests/build/planting.rs"]
mod planting;

use planting::Copy;

/// What lets the crate be a module of a test program, without its documentation and its unit tests.
const ADAPTATIONS: [(&str, &str); 4] = [
    ("crate::", "crate::copy::lib::"),
    ("#![doc = ", "// "),
    ("#[cfg(test)]", "#[cfg(any())]"),
    // A member forgets the requests that it has sent, and one mistake needs them.
    ("struct PendingRequests {", "struct PendingRequests { payloads: BTreeMap<Ticket, Raw>,"),
];

fn main() {
    let mut copy = Copy::of("replicated", "../src", "lib");

    for (original, adapted) in ADAPTATIONS {
        copy.source = copy.source.replace(original, adapted);
    }

    for (mistake, edit) in mistakes::edits() {
        copy.plant(&format!("{mistake:?}"), edit.right, edit.wrong);
    }
    copy.write();
}
