//! Huge input and closed pipes, in a process with 400 MB of address space.

use std::{
    env,
    fs::{self, File},
    io::{self, Write},
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    thread::{self, JoinHandle},
    time::Duration,
};

use maelstrom::{Context, Result};
use test_support::Trial;

use crate::process::{INIT, Running, wait};

/// Only Linux limits the address space of a process.
const IS_CAPPED: bool = cfg!(target_os = "linux");

pub(crate) fn run_node() -> Result<()> {
    maelstrom::run::<Probe>()
}

pub(crate) fn trials() -> Vec<Trial> {
    let mut trials = test_support::trials![
        an_endless_line_is_skipped,
        an_endless_message_is_skipped_in_lock_step,
        another_endless_command_ends_lock_step,
        a_line_at_the_limit_is_answered,
        the_node_survives_each_part_of_a_message_at_its_largest,
        a_flood_before_init_is_refused,
        a_flood_of_waiting_requests_is_refused,
        the_writes_of_one_read_are_not_all_kept,
        a_storage_file_larger_than_memory_opens_if_its_data_fits,
        garbage_as_storage_is_an_error_that_names_the_file,
        a_huge_length_in_the_last_line_is_an_incomplete_write,
        a_value_of_another_type_is_an_error_that_names_the_file,
        a_huge_directory_name_is_a_short_error,
        a_closed_stdout_ends_lock_step_quietly,
        a_node_whose_stderr_is_closed_may_print,
    ];
    if IS_CAPPED {
        trials.extend(test_support::trials![data_that_does_not_fit_is_an_error_that_names_the_file]);
    }
    trials
}

struct Probe;

#[maelstrom::node]
impl Probe {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        ctx.storage().get::<u64>("count")?;
        Ok(Self)
    }

    #[rpc(reply(echo))]
    fn echo<'m>(&self, echo: &'m str) -> &'m str {
        echo
    }

    #[rpc]
    async fn wait(&self, ctx: &Context<Self>) {
        ctx.sleep(Duration::from_secs(3600)).await;
    }

    /// Replaces a value by one of this many bytes.
    #[rpc]
    fn store(&self, ctx: &Context<Self>, bytes: usize, version: u64) -> Result<()> {
        ctx.storage().put("value", &("x".repeat(bytes), version))
    }

    #[rpc]
    fn print(&self) {
        println!("out");
        eprintln!("error");
    }
}

const MIB: usize = 1 << 20;

fn request(fields: &str) -> String {
    format!(r#"{{"src":"c1","dest":"n1","body":{{"msg_id":2,{fields}}}}}"#)
}

fn capped() -> Command {
    let cap = if IS_CAPPED { "ulimit -v 400000" } else { "true" };
    let mut command = Command::new("sh");

    command.args(["-c", &format!(r#"{cap} && exec "$0""#)]).arg(env::current_exe().unwrap());
    command
        .env("NODE_UNDER_TEST", "probe")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    command
}

/// A node whose stderr is read all the time.
struct Session {
    node: Running,
    stderr: JoinHandle<String>,
}

impl Session {
    fn start(command: &mut Command) -> Self {
        let mut node = Running::start(command);
        let stderr = node.child.stderr.take().unwrap();
        Self { node, stderr: thread::spawn(|| io::read_to_string(stderr).unwrap()) }
    }

    fn ready(command: &mut Command) -> Self {
        let mut session = Self::start(command);
        assert!(session.ask(INIT).contains("init_ok"));
        session
    }

    fn ask(&mut self, line: &str) -> String {
        self.node.write(line);
        self.node.line()
    }

    /// Writes 400 MiB without a newline.
    fn write_endlessly(&mut self, start: &str) -> io::Result<()> {
        let stdin = self.node.child.stdin.as_mut().unwrap();
        let block = vec![b'x'; MIB];

        stdin.write_all(start.as_bytes())?;
        (0..400).try_for_each(|_| stdin.write_all(&block))
    }

    fn assert_serves(&mut self) {
        let reply = self.ask(&request(r#""type":"echo","echo":"still here""#));
        assert!(reply.contains(r#""echo":"still here""#), "{reply:.200}");
    }

    /// Ends the input, and returns stderr.
    fn finish(mut self, status: i32) -> String {
        drop(self.node.child.stdin.take());
        let ended = wait(&mut self.node.child);
        let stderr = self.stderr.join().unwrap();

        assert_eq!(ended.code(), Some(status), "{stderr:.2000}");
        stderr
    }
}

// Messages.

fn an_endless_line_is_skipped() {
    let mut session = Session::ready(&mut capped());
    session.write_endlessly("").unwrap();
    session.node.write("");
    session.assert_serves();

    // An endless line is also skipped at the end of the input.
    session.write_endlessly("").unwrap();
    let stderr = session.finish(0);
    assert_eq!(stderr.matches("ignored a line").count(), 2, "{stderr}");
    assert_eq!(stderr.matches("ignored a line that is longer than 64 MiB: xxx").count(), 2, "{stderr}");
}

fn an_endless_message_is_skipped_in_lock_step() {
    let mut session = Session::start(capped().env("MAELSTROM_LOCKSTEP", "1"));
    assert_eq!(session.ask("start 1 0"), "ready -");

    session.write_endlessly("receive 0 ").unwrap();
    assert!(session.ask("").starts_with(r#"log "ignored a line that is longer than 64 MiB: xxx"#));
    assert_eq!(session.node.line(), "ready -");

    assert!(session.ask(&format!("receive 0 {INIT}")).contains("init_ok"));
    session.finish(0);
}

fn another_endless_command_ends_lock_step() {
    let mut session = Session::start(capped().env("MAELSTROM_LOCKSTEP", "1"));

    session.write_endlessly("stored ").unwrap_err();
    assert!(session.finish(1).ends_with("stdin has an invalid command: it is longer than 64 MiB\n"));
}

fn a_line_at_the_limit_is_answered() {
    let echo = |text: &str| request(&format!(r#""type":"echo","echo":"{text}""#));
    let text = "x".repeat(64 * MIB - echo("").len());
    let mut session = Session::ready(&mut capped());

    for _ in 0..2 {
        assert!(session.ask(&echo(&text)).len() > 64 * MIB);
    }
    session.finish(0);
}

fn the_node_survives_each_part_of_a_message_at_its_largest() {
    let long = "x".repeat(60 * MIB);
    let mut session = Session::start(&mut capped());

    let init =
        request(&format!(r#""type":"init","node_id":"n1","node_ids":[{}""]"#, r#""","#.repeat(20 * MIB)));
    assert!(session.ask(&init).contains(r#""code":12"#));
    assert!(session.ask(INIT).contains("init_ok"));

    let reply = session.ask(&request(&format!(r#""type":"store","version":0,"bytes":"{long}""#)));
    assert!(reply.contains(r#""code":12"#) && reply.len() < 2_000);

    for ignored in
        [format!(r#""type":"{long}""#), format!(r#""in_reply_to":"{long}""#), r#""":0,"#.repeat(12 * MIB)]
    {
        session.node.write(&request(&ignored));
        session.assert_serves();
    }
    assert!(session.finish(0).len() < 5_000);
}

/// Sends 200,000 copies of a request of which 100,000 can wait.
fn flood(session: &mut Session, fields: &str) {
    let thousand = format!("{}\n", request(fields)).repeat(1_000);

    for sent in 0..200 {
        session.node.child.stdin.as_mut().unwrap().write_all(thousand.as_bytes()).unwrap();
        let refused = if sent < 100 { 0 } else { 1_000 };
        assert!((0..refused).all(|_| session.node.line().contains(r#""code":11"#)));
    }
}

fn a_flood_before_init_is_refused() {
    let mut session = Session::start(&mut capped());
    flood(&mut session, r#""type":"echo","echo":"early""#);

    assert!(session.ask(INIT).contains("init_ok"));
    assert!((0..100_000).all(|_| session.node.line().contains("early")));
    session.assert_serves();
    session.finish(0);
}

fn a_flood_of_waiting_requests_is_refused() {
    let mut session = Session::ready(&mut capped());
    flood(&mut session, r#""type":"wait""#);

    session.assert_serves();
    session.finish(0);
}

fn the_writes_of_one_read_are_not_all_kept() {
    let store = |version| request(&format!(r#""type":"store","bytes":{MIB},"version":{version}"#));
    let mut session = Session::ready(&mut capped());

    session.node.write(&(0..500).map(store).collect::<Vec<_>>().join("\n"));
    assert!((0..500).all(|_| session.node.line().contains("store_ok")));
    session.finish(0);
}

// Storage.

/// A directory with a storage file. It is removed, since the file may be large.
struct Data {
    directory: PathBuf,
    path: PathBuf,
}

impl Data {
    fn new(test: &str) -> Self {
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("memory-cap").join(test);
        let _ = fs::remove_dir_all(&directory);
        fs::create_dir_all(&directory).unwrap();
        Self { path: directory.join("storage.wal"), directory }
    }

    /// Writes a valid file with these batches after the seal, and returns it.
    fn write(&self, batches: impl IntoIterator<Item = String>) -> File {
        let mut file = File::create(&self.path).unwrap();
        writeln!(file, r#"maelstrom storage 2 "n1" 227dc7cf"#).unwrap();

        for (number, batch) in ["[]".to_owned()].into_iter().chain(batches).enumerate() {
            let checked = format!("{number} {} {batch}", batch.len());
            writeln!(file, "{:08x} {checked}", crc32fast::hash(checked.as_bytes())).unwrap();
        }
        file
    }

    fn node(&self) -> Command {
        let mut command = capped();
        command.env("MAELSTROM_DATA", &self.directory);
        command
    }

    /// Returns the error with which the node ends, with `FILE` for the path.
    fn error(&self) -> String {
        let mut session = Session::start(&mut self.node());
        // The node may exit before it reads its input.
        let _ = writeln!(session.node.child.stdin.as_mut().unwrap(), "{INIT}");
        session.finish(1).replace(self.path.to_str().unwrap(), "FILE")
    }
}

impl Drop for Data {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.directory);
    }
}

fn a_storage_file_larger_than_memory_opens_if_its_data_fits() {
    let data = Data::new("outdated");
    let value = "x".repeat(MIB);
    data.write((0..420).map(|number| format!(r#"[["put","{}","{value}"]]"#, number % 110)));

    let mut session = Session::ready(&mut data.node());
    session.assert_serves();
    session.finish(0);
}

fn data_that_does_not_fit_is_an_error_that_names_the_file() {
    let data = Data::new("live");
    let value = "x".repeat(MIB);
    data.write((0..420).map(|_| format!(r#"[["append","{value}"]]"#)));

    assert_eq!(data.error(), "Error: crash (13): reading FILE: I/O error: out of memory\n");
}

fn garbage_as_storage_is_an_error_that_names_the_file() {
    let data = Data::new("garbage");

    File::create(&data.path).unwrap().set_len(600 << 20).unwrap();
    assert!(data.error().contains("FILE is damaged at byte 0: the header `maelstrom storage` is missing"));

    data.write([format!(r#"[["{}"]]"#, "x".repeat(MIB))]);
    let error = data.error();
    assert!(error.contains("FILE is damaged at byte 50: invalid storage record") && error.len() < 1_200);

    fs::remove_file(&data.path).unwrap();
    symlink("/dev/zero", &data.path).unwrap();
    assert!(data.error().contains("reading FILE: I/O error: it is not a regular file"));
}

fn a_huge_length_in_the_last_line_is_an_incomplete_write() {
    let data = Data::new("length");
    let mut file = data.write([]);
    writeln!(file, "00000000 1 {} []", u64::MAX).unwrap();
    file.set_len(600 << 20).unwrap();

    let stderr = Session::ready(&mut data.node()).finish(0);
    assert!(
        stderr.contains("storage.wal ended with an incomplete write: removed 629145550 bytes at byte 50")
    );
}

fn a_value_of_another_type_is_an_error_that_names_the_file() {
    let data = Data::new("type");
    data.write([r#"[["put","count","seven"]]"#.to_owned()]);

    let error = data.error();
    assert!(
        error.contains(r#"reading "count" from the storage in FILE: JSON error: invalid type"#),
        "{error}"
    );
}

fn a_huge_directory_name_is_a_short_error() {
    let name = format!("{}/{}", env!("CARGO_TARGET_TMPDIR"), "a/".repeat(60_000));
    let error = Session::start(capped().env("MAELSTROM_DATA", name)).finish(1);

    assert!(error.contains("opening MAELSTROM_DATA directory /") && error.len() < 1_200, "{error:.2000}");
}

// Closed pipes.

/// Returns a pipe without a reader.
fn closed_pipe() -> io::PipeWriter {
    let (reader, mut writer) = io::pipe().unwrap();
    drop(reader);
    // A process that another test is starting may still have the reader.
    while writer.write(b"\n").is_ok() {
        thread::yield_now();
    }
    writer
}

fn a_closed_stdout_ends_lock_step_quietly() {
    let mut session = Session::start(capped().env("MAELSTROM_LOCKSTEP", "1").stdout(closed_pipe()));

    session.node.write("start 1 0");
    assert_eq!(session.finish(1), "");
}

fn a_node_whose_stderr_is_closed_may_print() {
    let mut node = Running::start(capped().stderr(closed_pipe()));
    for line in [INIT, &request(r#""type":"print""#), "a bad line"] {
        node.write(line);
    }

    assert!(node.line().contains("init_ok"));
    assert!(node.line().contains("print_ok"));
    drop(node.child.stdin.take());
    assert!(wait(&mut node.child).success());
}
