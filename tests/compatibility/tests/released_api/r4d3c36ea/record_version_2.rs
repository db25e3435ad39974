//! What is new in this release's record: titles, steps that end with `…`, and a last line.

use std::{fs, process::Output};

use super::{
    files::copy_of,
    record::{is_child, released, run_child},
};

#[test]
fn each_reply_is_compared_up_to_the_last() {
    if is_child() {
        return;
    }

    // After a step with `…`, and at the end of the file.
    for (old, new) in [
        ("visits: 0}\nwait 40d", "visits: 77}\nwait 40d"),
        ("visits: 0}\n\n# end of the record", "visits: 77}\n\n# end of the record"),
    ] {
        let output = run_with(old, new);
        assert!(!output.status.success() && format!("{output:?}").contains("visits: 77"), "{output:?}");
    }
}

#[test]
fn a_title_may_be_reworded_and_the_last_line_is_needed() {
    if is_child() {
        return;
    }

    let output = run_with("# pay after rent", "# a locker is paid");
    assert!(output.status.success(), "{output:?}");

    let output = run_with("# end of the record\n", "");
    assert!(!output.status.success(), "{output:?}");
}

/// Compares the node with a copy of the record that has one change.
fn run_with(old: &str, new: &str) -> Output {
    let folder = copy_of("record");
    let record = folder.path().join("lockers.record");

    assert_eq!(released().matches(old).count(), 1, "{old}");
    fs::write(&record, released().replace(old, new)).unwrap();
    run_child(&record, "")
}
