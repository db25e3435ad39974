//! Copies the crate for the test `mistakes`, with a switch for each edit of each mistake.

#[path = "mistakes/mistakes.rs"]
mod mistakes;
#[path = "../../maelstrom-workbench/tests/build/planting.rs"]
mod planting;

use planting::Copy;

/// What lets the crate be a module of a test program, without its documentation and its unit tests.
const ADAPTATIONS: [(&str, &str); 8] = [
    ("crate::", "crate::copy::lib::"),
    ("maelstrom_admin::stored::", "crate::copy::stored::"),
    ("#![doc = ", "// "),
    ("#[cfg(test)]", "#[cfg(any())]"),
    ("cfg!(test)", "false"),
    // A check of symptoms has to get past the assertions.
    ("    assert!(", "    crate::copy::assert_if_enabled!("),
    // The copy has a `LogId` of its own, and no check sends this request.
    ("LastEntry { at: self.replica.highest_log_id() }", "LastEntry { at: None }"),
    // A member forgets the requests that it has sent, and one mistake needs them.
    ("struct PendingRequests {", "struct PendingRequests { payloads: BTreeMap<Ticket, Raw>,"),
];

fn main() {
    let mut copy = Copy::of("replicated", "../src", "lib");

    // The rule by which entries count is in another crate.
    let stored = Copy::of("stored", "../../maelstrom-admin/src", "stored");
    copy.source += &stored.source.replace("crate::", "maelstrom_admin::");

    for (original, adapted) in ADAPTATIONS {
        copy.source = copy.source.replace(original, adapted);
    }

    for (mistake, edit) in mistakes::edits() {
        copy.plant(&format!("{mistake:?}"), edit.right, edit.wrong);
    }
    copy.write();
}
