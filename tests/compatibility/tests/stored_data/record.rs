//! The node that wrote the samples `record`, with a random id, a durable timer, a plain field, an error and a one-way message.

use std::{
    env, fs,
    path::Path,
    process::{Command, Output},
    thread,
    time::Duration,
};

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Result};
use maelstrom_workbench::Simulation;
use serde::{Deserialize, Serialize};

use crate::samples;

/// The releases with the versions 1 and 2 of the format.
const SAMPLES: [&str; 2] = ["d564fcce", VERSION_2];
const VERSION_2: &str = "4d3c36ea";

/// With this variable, a test only compares the node with the record that it names.
const RECORD_VARIABLE: &str = "TEST_RECORD";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Rental {
    owner: String,
    is_paid: bool,
}

#[derive(Clone, Debug, Default)]
struct Lockers {
    rentals: DurableMap<String, Rental>,
    deadlines: DurableTimers<String>,
    visits: Durable<u64>,
}

#[maelstrom::node(atomic, durable(rentals, deadlines(on_due = clear_out), visits))]
impl Lockers {
    #[rpc(reply(code))]
    fn rent(&mut self, ctx: &Context<Self>, owner: String) -> String {
        let code = ctx.ulid().to_string();

        self.rentals.insert(code.clone(), Rental { owner, is_paid: false });
        self.deadlines.after(ctx, code.clone(), Duration::from_secs(7 * 86_400));
        code
    }

    #[rpc]
    fn pay(&mut self, code: String) -> Result<()> {
        self.rentals.get_mut(&code).ok_or_else(|| Error::key_does_not_exist("no such code"))?.is_paid = true;
        Ok(())
    }

    #[rpc(reply(rental, visits))]
    fn look_up(&self, code: String) -> (Option<Rental>, u64) {
        (self.rentals.get(&code).cloned(), *self.visits)
    }

    #[message]
    fn visit(&mut self) {
        *self.visits += 1;
    }

    #[event]
    fn clear_out(&mut self, code: String) {
        self.rentals.remove(&code);
    }
}

#[test]
fn the_record_passes_and_stays_as_it_is() {
    if is_child() {
        return;
    }

    for release in SAMPLES {
        let folder = samples::copy(release, "record");
        let record = folder.path().join("lockers.record");

        for value in ["", "0"] {
            let output = run_child(&record, value);

            assert!(output.status.success(), "{output:?}");
            assert_eq!(fs::read_to_string(&record).unwrap(), stored(release));
        }
    }
}

#[test]
fn a_difference_fails_until_the_variable_accepts_it() {
    if is_child() {
        return;
    }

    for release in SAMPLES {
        let folder = samples::copy(release, "record");
        let record = folder.path().join("lockers.record");

        for (old, new) in
            [("due in 7d", "due in 1d"), ("visits: 1}", "visits: 2}"), ("is_paid = true", "is_paid = false")]
        {
            fs::write(&record, stored(release).replace(old, new)).unwrap();

            let output = run_child(&record, "");
            assert!(!output.status.success() && format!("{output:?}").contains(new), "{output:?}");
        }

        for value in ["1", ""] {
            let output = run_child(&record, value);
            assert!(output.status.success(), "{output:?}");
        }
    }
}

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

/// Compares the node with a copy of the record of version 2 that has one change.
fn run_with(old: &str, new: &str) -> Output {
    let folder = samples::copy(VERSION_2, "record");
    let record = folder.path().join("lockers.record");

    assert_eq!(stored(VERSION_2).matches(old).count(), 1, "{old}");
    fs::write(&record, stored(VERSION_2).replace(old, new)).unwrap();
    run_child(&record, "")
}

fn stored(release: &str) -> String {
    samples::read(release, "record/lockers.record")
}

/// In a child process, it compares the node with the record.
fn is_child() -> bool {
    let Some(record) = env::var_os(RECORD_VARIABLE) else { return false };

    Simulation::<Lockers>::derived().assert_recorded(record);
    true
}

/// Runs the calling test in a child process, with this value of `MAELSTROM_RECORD`.
fn run_child(record: &Path, value: &str) -> Output {
    let mut child = Command::new(env::current_exe().unwrap());

    child.args(["--exact", thread::current().name().unwrap()]);
    child.env(RECORD_VARIABLE, record).env("MAELSTROM_RECORD", value);

    let output = child.output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("running 1 test"), "{output:?}");
    output
}
