//! The node that wrote the samples `preallocated`, whose files end with unused space.

use std::{
    env,
    fs::File,
    path::Path,
    process::{self, Command},
    thread,
};

use maelstrom::{Durable, DurableMap};
use test_support::releases;

use crate::samples;

/// With this variable, a test only runs the node.
const NODE_VARIABLE: &str = "TEST_NOTES";

/// Each release, with the notice about its 301st `put`, which was never acknowledged.
const SAMPLES: [(&str, &str); 2] =
    [("4d3c36ea", "ended with an incomplete write: removed 1568 bytes at byte 5504"), ERASING];

/// The release whose start erases the beginning of an incomplete line.
const ERASING: (&str, &str) =
    ("2f4e7614", "ended with an incomplete write: removed 1569 bytes at byte 15182");

#[derive(Default)]
struct Notes {
    count: Durable<u64>,
    notes: DurableMap<u32, String>,
}

#[maelstrom::node(atomic, durable(count, notes))]
impl Notes {
    /// The text has digits and blanks, which could pass for the beginning of a line.
    #[rpc(reply(count))]
    fn put(&mut self, key: u32, size: usize) -> u64 {
        *self.count += 1;
        let word = format!("{} ", *self.count);
        self.notes.insert(key, word.repeat(size / word.len() + 1)[..size].to_owned());
        *self.count
    }

    /// Returns the number of `put`s, and a digest of the notes.
    #[rpc(reply(state))]
    fn read(&self) -> (u64, u64) {
        let digest = self.notes.iter().map(|(key, text)| (u64::from(*key) + 1) * adler32(text)).sum();
        (*self.count, digest)
    }
}

fn adler32(text: &str) -> u64 {
    let (low, high) =
        text.bytes().fold((1, 0), |(low, high), byte| (low + u64::from(byte), high + low + u64::from(byte)));
    ((high % 65_521) << 16) | (low % 65_521)
}

#[test]
fn a_kill_between_requests_loses_nothing() {
    for (release, _) in SAMPLES {
        assert_opens_whole(release, "killed", None);
    }
}

#[test]
fn a_kill_within_a_line_loses_only_that_line() {
    for (release, notice) in SAMPLES {
        assert_opens_whole(release, "killed-in-a-line", Some(notice));
    }
}

#[test]
fn a_loss_of_power_loses_only_the_torn_line() {
    for (release, notice) in SAMPLES {
        assert_opens_whole(release, "torn", Some(notice));
    }
}

#[test]
fn a_kill_or_a_loss_of_power_during_the_next_start_loses_no_more() {
    let (release, notice) = ERASING;

    for name in ["killed-in-a-start", "torn-in-a-start"] {
        assert_opens_whole(release, name, Some(notice));
    }
}

fn assert_opens_whole(release: &str, name: &str, notice: Option<&str>) {
    if env::var_os(NODE_VARIABLE).is_some() {
        maelstrom::run::<Notes>().unwrap();
        process::exit(0);
    }

    let folder = samples::unpack(release, "preallocated");
    let directory = folder.path().join(name);
    let expected = samples::read(release, "preallocated/expected.txt");

    let (replies, log) = run_child(release, &directory);
    for member in expected.lines() {
        assert!(replies.contains(member), "{member}: {replies}{log}");
    }
    assert!(notice.map_or(!log.contains("incomplete write"), |notice| log.contains(notice)), "{log}");

    // The second start finds the further write, and nothing to remove.
    let (replies, log) = run_child(release, &directory);
    assert!(replies.contains(expected.lines().last().unwrap()), "{replies}{log}");
    assert!(!log.contains("incomplete write"), "{log}");
}

/// Runs the calling test in a child process as the node, with the release's requests. Returns its output and its log.
fn run_child(release: &str, directory: &Path) -> (String, String) {
    let mut child = Command::new(env::current_exe().unwrap());

    child.args(["--exact", thread::current().name().unwrap(), "--nocapture"]);
    child.env(NODE_VARIABLE, "1").env("MAELSTROM_DATA", directory);

    let requests = File::open(releases::data(release).join("preallocated/requests.jsonl")).unwrap();
    let output = child.stdin(requests).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    (String::from_utf8(output.stdout).unwrap(), String::from_utf8(output.stderr).unwrap())
}
