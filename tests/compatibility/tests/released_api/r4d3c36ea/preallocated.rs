//! The node that wrote `data/4d3c36ea/preallocated`, whose files end with unused space.

use std::{
    env,
    fs::{self, File},
    path::Path,
    process::Command,
    thread,
};

use maelstrom::{Durable, DurableMap};
use tempfile::TempDir;

use super::files::data;

/// With this variable, a test only runs the node.
const NODE_VARIABLE: &str = "TEST_RELEASED_NOTES";

/// The 301st `put`, which was never acknowledged.
const REMOVED: &str = "ended with an incomplete write: removed 1568 bytes at byte 5504";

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
    assert_opens_whole("killed", None);
}

#[test]
fn a_kill_within_a_line_loses_only_that_line() {
    assert_opens_whole("killed-in-a-line", Some(REMOVED));
}

#[test]
fn a_loss_of_power_loses_only_the_torn_line() {
    assert_opens_whole("torn", Some(REMOVED));
}

fn assert_opens_whole(name: &str, notice: Option<&str>) {
    assert_archived_directory_opens_whole(&data("preallocated"), name, notice);
}

/// `frozen` is the folder `preallocated` of this release, or of a later one.
pub fn assert_archived_directory_opens_whole(frozen: &Path, name: &str, notice: Option<&str>) {
    if env::var_os(NODE_VARIABLE).is_some() {
        return maelstrom::run::<Notes>().unwrap();
    }

    let folder = TempDir::new().unwrap();
    let mut tar = Command::new("tar");
    tar.arg("-xzf").arg(frozen.join("data.tar.gz")).arg("-C").arg(folder.path());
    assert!(tar.status().unwrap().success());

    let directory = folder.path().join(name);
    let expected = fs::read_to_string(frozen.join("expected.txt")).unwrap();

    let (replies, log) = run_child(frozen, &directory);
    for member in expected.lines() {
        assert!(replies.contains(member), "{member}: {replies}{log}");
    }
    assert!(notice.map_or(!log.contains("incomplete write"), |notice| log.contains(notice)), "{log}");

    // The second start finds the further write, and nothing to remove.
    let (replies, log) = run_child(frozen, &directory);
    assert!(replies.contains(expected.lines().last().unwrap()), "{replies}{log}");
    assert!(!log.contains("incomplete write"), "{log}");
}

/// Runs the calling test in a child process as the node, with the release's requests. Returns its output and its log.
fn run_child(frozen: &Path, directory: &Path) -> (String, String) {
    let mut child = Command::new(env::current_exe().unwrap());

    child.args(["--exact", thread::current().name().unwrap(), "--nocapture"]);
    child.env(NODE_VARIABLE, "1").env("MAELSTROM_DATA", directory);

    let output = child.stdin(File::open(frozen.join("requests.jsonl")).unwrap()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    (String::from_utf8(output.stdout).unwrap(), String::from_utf8(output.stderr).unwrap())
}
