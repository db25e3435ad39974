//! Tests of the storage of real processes.

use std::{
    env, fs,
    io::{BufRead, BufReader, Read, Write},
    os::unix::{fs::PermissionsExt, process::ExitStatusExt},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    thread,
};

use maelstrom::{
    Context, Result,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
};
#[cfg(target_os = "linux")]
use nix::fcntl::{FcntlArg, fcntl};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use test_support::Trial;

use crate::process::{INIT, Running, node, wait, without_slow_disk};

pub(crate) fn run_node() -> Result<()> {
    maelstrom::run::<Ledger>()
}

pub(crate) fn trials() -> Vec<Trial> {
    test_support::trials![
        stored_data_survives_a_restart,
        reliable_messages_are_resent_and_handled_once_across_kills,
        a_missing_directory_is_created,
        a_node_that_stores_nothing_creates_no_file,
        without_a_directory_storage_is_volatile_and_a_warning_is_logged,
        an_incomplete_write_is_removed_and_logged,
        a_damaged_file_exits_with_1_and_a_line_that_names_file_and_offset,
        zeros_within_a_checksum_name_the_crash_that_can_leave_them,
        the_data_of_another_node_is_refused,
        a_newer_file_is_refused_as_newer_and_nothing_is_changed,
        files_of_version_1_open_whole_and_belong_to_the_first_node_that_writes,
        two_processes_do_not_share_a_directory,
        a_directory_that_cannot_be_created_exits_with_1,
        concurrent_requests_are_stored_together,
        a_full_disk_exits_with_1_and_acknowledged_data_is_stored,
        a_failing_compaction_is_logged_and_stops_nothing,
        new_storage_is_for_its_owner_alone,
        a_compaction_keeps_the_mode_of_the_file,
        a_resumed_compaction_needs_no_init,
        data_stored_at_the_end_of_input_is_durable,
        a_simulation_receives_writes_and_provides_stored_data,
        a_simulation_sets_the_wall_clock,
        no_acknowledged_data_is_lost_in_a_thousand_crashes,
    ]
}

/// Stores the numbers from `base` on in its log, and the last one in its map.
#[derive(Default)]
struct Ledger {
    last: u64,
}

/// The last number, with padding, so that files are rewritten often.
#[derive(Serialize, Deserialize)]
struct Last {
    number: u64,
    padding: String,
}

/// The length at which the log is restarted.
const PAGE: u64 = 50;

#[maelstrom::node]
impl Ledger {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        let last: Option<Last> = ctx.storage().get("last")?;
        Ok(Ledger { last: last.map_or(0, |last| last.number) })
    }

    #[rpc(reply(number))]
    fn add(&mut self, ctx: &Context<Self>, number: u64) -> Result<u64> {
        let storage = ctx.storage();
        // Four writes that must be atomic.
        if storage.log_len() >= PAGE {
            storage.truncate(0);
        }
        if storage.append(&number)? == 0 {
            storage.put("base", &number)?;
        }
        storage.put("last", &Last { number, padding: "x".repeat(300) })?;
        self.last = number;
        Ok(number)
    }

    #[rpc(reply(last, base, log))]
    fn look(&self, ctx: &Context<Self>) -> Result<(u64, Option<u64>, Vec<u64>)> {
        Ok((self.last, ctx.storage().get("base")?, ctx.storage().entries(..)?))
    }

    #[rpc(reply(value))]
    fn get(&self, ctx: &Context<Self>, key: &str) -> Result<Option<Value>> {
        ctx.storage().get(key)
    }

    #[rpc]
    fn fill(ctx: &Context<Self>, key: &str, bytes: usize) -> Result<()> {
        ctx.storage().put(key, &"x".repeat(bytes))
    }

    #[rpc(reply(unix_s))]
    fn clock(&self, ctx: &Context<Self>) -> u64 {
        ctx.unix_time().as_secs()
    }

    /// Passes itself on to the other node.
    #[message(reliable)]
    fn forward(&self, ctx: &Context<Self>, number: u64) -> Result<()> {
        ctx.storage().append(&number)?;
        ctx.peer("n2").forward(number)
    }

    #[shutdown]
    fn end(&mut self, ctx: &Context<Self>) {
        ctx.storage().remove("running");
    }

    #[rpc]
    fn run(&mut self, ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("running", &true)
    }
}

const LOOK: &str = r#"{"src":"c1","dest":"n1","body":{"type":"look","msg_id":0}}"#;

fn add(number: u64) -> String {
    format!(r#"{{"src":"c1","dest":"n1","body":{{"type":"add","number":{number},"msg_id":{number}}}}}"#)
}

/// Returns a path for the data of a test, at which nothing exists.
fn data(test: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("storage").join(test);
    let _ = fs::remove_dir_all(&path);
    path
}

fn ledger(data: &Path) -> Command {
    let mut command = node("ledger");
    command.env("MAELSTROM_DATA", data);
    command
}

/// Returns a node after `init`.
fn start(data: &Path) -> Running {
    let mut node = Running::start(&mut ledger(data));
    node.write(INIT);
    assert!(node.line().contains("init_ok"));
    node
}

fn kill(mut node: Running) {
    node.child.kill().unwrap();
    node.child.wait().unwrap();
}

/// Adds a number, and waits for the reply.
fn added(node: &mut Running, number: u64) {
    node.write(&add(number));
    let line = node.line();
    assert!(line.contains(&format!(r#""type":"add_ok","number":{number},"#)), "{line}");
}

fn body(line: &str) -> Value {
    serde_json::from_str::<Value>(line).unwrap()["body"].take()
}

fn look(node: &mut Running) -> Value {
    node.write(LOOK);
    body(&node.line())
}

/// Returns the output on stdout and stderr of a node that exits by itself, with status 1.
fn failure(command: &mut Command) -> (String, String) {
    let mut child = command.spawn().unwrap();
    // The node may exit before it reads its input.
    let _ = writeln!(child.stdin.as_mut().unwrap(), "{INIT}");
    assert_eq!(wait(&mut child).code(), Some(1));
    let (mut stdout, mut stderr) = (String::new(), String::new());
    child.stdout.take().unwrap().read_to_string(&mut stdout).unwrap();
    child.stderr.take().unwrap().read_to_string(&mut stderr).unwrap();
    (stdout, stderr)
}

fn stored_data_survives_a_restart() {
    let data = data("next");
    let mut node = start(&data);
    for number in 1..=3 {
        added(&mut node, number);
    }
    kill(node);
    let mut node = start(&data);
    let found = look(&mut node);
    assert_eq!((&found["last"], &found["base"], &found["log"]), (&json!(3), &json!(1), &json!([1, 2, 3])));
    assert_eq!(node.finish().2, "", "no write must be reported as incomplete");
}

fn reliable_messages_are_resent_and_handled_once_across_kills() {
    let messages = json!([{"type": "forward", "number": 5}]);
    let batch = json!({"type": "$reliable", "stream": 7, "first": 0, "messages": messages});
    let batch = json!({"src": "n2", "dest": "n1", "body": batch}).to_string();

    let data = data("reliable");
    let mut node = start(&data);
    node.write(&batch);
    assert_eq!(body(&node.line()), json!({"type": "$reliable_ack", "stream": 7, "next": 1}));

    let forwarded = body(&node.line());
    assert_eq!(forwarded["messages"], messages);
    assert_eq!(body(&node.line()), forwarded);
    kill(node);

    let mut node = start(&data);
    assert_eq!(body(&node.line()), forwarded);
    node.write(&batch);
    node.write(LOOK);

    let (lines, ..) = node.finish();
    let found = lines.iter().map(|line| body(line)).find(|body| body["type"] == "look_ok").unwrap();
    assert_eq!(found["log"], json!([5]));
}

fn a_missing_directory_is_created() {
    let data = data("made").join("run").join("n1");
    let mut node = start(&data);
    added(&mut node, 1);
    kill(node);
    assert!(data.join("storage.wal").exists());
}

fn a_node_that_stores_nothing_creates_no_file() {
    let data = data("nothing");
    let mut node = start(&data);
    look(&mut node);
    assert!(node.finish().1.success());
    assert_eq!(fs::read_dir(&data).unwrap().count(), 0);
}

fn without_a_directory_storage_is_volatile_and_a_warning_is_logged() {
    for volatile in [None, Some("")] {
        let mut command = node("ledger");
        command.env_remove("MAELSTROM_DATA").envs(volatile.map(|path| ("MAELSTROM_DATA", path)));
        let mut node = Running::start(&mut command);
        node.write(INIT);
        node.line();
        assert_eq!(look(&mut node)["last"], 0);
        for number in 1..=3 {
            added(&mut node, number);
        }
        assert_eq!(look(&mut node)["log"], json!([1, 2, 3]));
        let (_, status, stderr) = node.finish();
        assert!(status.success());
        assert_eq!(without_slow_disk(&stderr).lines().count(), 1, "{stderr}");
        assert!(stderr.contains(" n1 storage is volatile: "), "{stderr}");
    }
}

fn an_incomplete_write_is_removed_and_logged() {
    let data = data("torn");
    let mut node = start(&data);
    added(&mut node, 1);
    added(&mut node, 2);
    kill(node);
    let file = data.join("storage.wal");

    // The last newline is still unused space.
    let mut bytes = fs::read(&file).unwrap();
    let newline = bytes.iter().rposition(|byte| *byte == b'\n').unwrap();
    bytes[newline] = bytes[newline + 1];
    fs::write(&file, bytes).unwrap();

    let mut node = start(&data);
    assert_eq!(look(&mut node)["log"], json!([1]));
    added(&mut node, 2);
    let stderr = node.finish().2;
    assert_eq!(without_slow_disk(&stderr).lines().count(), 1, "{stderr}");
    let text = format!(" - {} ended with an incomplete write: removed ", file.display());
    assert!(stderr.contains(&text), "{stderr}");
    let mut node = start(&data);
    assert_eq!(look(&mut node)["log"], json!([1, 2]));
}

fn a_damaged_file_exits_with_1_and_a_line_that_names_file_and_offset() {
    let data = data("damaged");
    let mut node = start(&data);
    for number in 1..=3 {
        added(&mut node, number);
    }
    kill(node);
    let file = data.join("storage.wal");
    let mut bytes = fs::read(&file).unwrap();
    let second_line = bytes.iter().position(|byte| *byte == b'\n').unwrap() + 1;
    bytes[second_line + 3] ^= 1;
    fs::write(&file, &bytes).unwrap();
    let (stdout, stderr) = failure(&mut ledger(&data));
    assert_eq!(stdout, "");
    assert_eq!(
        stderr,
        format!(
            "Error: crash (13): {} is damaged at byte {second_line}: invalid checksum or length. Cutting the file can't repair this part of it: \
             only a backup helps, or the other members of a replicated service\n",
            file.display()
        )
    );
    assert_eq!(fs::read(&file).unwrap(), bytes, "a damaged file must not be changed");
}

fn zeros_within_a_checksum_name_the_crash_that_can_leave_them() {
    let data = data("zeros-in-checksum");
    let mut node = start(&data);
    added(&mut node, 1);
    kill(node);

    let file = data.join("storage.wal");
    let lines = lines_of(&file);

    for kept in [1, 9, 10] {
        fs::write(&file, [&lines[..], &b"a626a26e 4"[..kept], &[0; 512], &[0x1a; 512]].concat()).unwrap();

        let reason = "the last line has zeros. If the power failed during a start of another build of this node, \
                      start that build once more, and stop it. If it refuses the file too, the file is damaged";
        assert_eq!(
            failure(&mut ledger(&data)).1,
            format!("Error: crash (13): {} is damaged at byte {}: {reason}\n", file.display(), lines.len())
        );
    }
}

/// Returns a file without the unused space at its end.
fn lines_of(file: &Path) -> Vec<u8> {
    let mut bytes = fs::read(file).unwrap();
    bytes.truncate(bytes.iter().rposition(|byte| *byte == b'\n').unwrap() + 1);
    bytes
}

/// Asserts that n2 refuses the data of n1, answers no request, and leaves the file's lines as they are.
fn assert_refused_by_n2(data: &Path) {
    let file = data.join("storage.wal");
    let before = lines_of(&file);

    let mut node = Running::start(&mut ledger(data));
    node.write(&add(9));
    node.write(&INIT.replace(r#":"n1""#, r#":"n2""#));
    let (lines, status, stderr) = node.finish();

    let text = format!(
        "{} belongs to n1, but this node is n2: give each node its own directory, in MAELSTROM_DATA or `HostOptions`",
        file.display()
    );
    assert_eq!(status.code(), Some(1));
    assert_eq!(lines.len(), 1, "{lines:?}");
    assert_eq!(body(&lines[0])["text"], text);
    assert!(stderr.contains(&text), "{stderr}");
    assert_eq!(fs::read(&file).unwrap(), before);
}

fn the_data_of_another_node_is_refused() {
    let data = data("other");
    let mut node = start(&data);
    added(&mut node, 1);
    kill(node);

    assert_refused_by_n2(&data);
    assert_eq!(look(&mut start(&data))["log"], json!([1]));
}

fn a_newer_file_is_refused_as_newer_and_nothing_is_changed() {
    let data = data("newer");
    fs::create_dir_all(&data).unwrap();
    let files = ["storage.wal", "storage.wal.new"].map(|name| data.join(name));

    for (version, bytes) in [(3, &b"maelstrom storage 3\n"[..]), (10, b"maelstrom storage 10 \xff\x00")] {
        for file in &files {
            fs::write(file, bytes).unwrap();
        }

        let (stdout, stderr) = failure(&mut ledger(&data));
        let text =
            format!("storage.wal is in a newer format (version {version}; this program reads up to 2)");
        assert_eq!(stdout, "");
        assert!(stderr.contains(&text), "{stderr}");
        for file in &files {
            assert_eq!(fs::read(file).unwrap(), bytes);
        }
    }
}

/// The files are those of `durable-counter` with the value 42.
fn files_of_version_1_open_whole_and_belong_to_the_first_node_that_writes() {
    for release in ["bb78a97", "34b5fda"] {
        let sample = Path::new(env!("CARGO_MANIFEST_DIR")).join("storage_v1").join(release);
        let data = data(release);
        fs::create_dir_all(&data).unwrap();
        fs::copy(sample.join("storage.wal"), data.join("storage.wal")).unwrap();

        for number in 1..=2 {
            let mut node = start(&data);
            node.write(r#"{"src":"c1","dest":"n1","body":{"type":"get","key":"own","msg_id":0}}"#);
            assert_eq!(body(&node.line())["value"], json!([42, 0]), "{release}");
            added(&mut node, number);
            kill(node);
        }
        assert_refused_by_n2(&data);
    }
}

fn two_processes_do_not_share_a_directory() {
    let data = data("shared");
    let first = start(&data);
    let (stdout, stderr) = failure(&mut ledger(&data));
    assert_eq!(stdout, "");
    assert!(
        stderr.contains(&data.display().to_string()) && stderr.contains("another process uses it"),
        "{stderr}"
    );
    kill(first);
    kill(start(&data));
}

fn a_directory_that_cannot_be_created_exits_with_1() {
    let (stdout, stderr) = failure(&mut ledger(Path::new("/dev/null/n1")));
    assert_eq!(stdout, "");
    assert!(stderr.contains("opening MAELSTROM_DATA directory /dev/null/n1: "), "{stderr}");
    assert_eq!(stderr.lines().next().unwrap().matches("Error").count(), 1, "{stderr}");
}

fn concurrent_requests_are_stored_together() {
    let data = data("together");
    let mut input = format!("{INIT}\n");
    for number in 1..=100 {
        input.push_str(&add(number));
        input.push('\n');
    }
    assert!(input.len() < 64 << 10, "the input must fit into one read");
    fs::create_dir_all(data.parent().unwrap()).unwrap();
    let requests = data.with_extension("jsonl");
    fs::write(&requests, &input).unwrap();
    let node = Running::start(ledger(&data).stdin(fs::File::open(requests).unwrap()));
    let (lines, status, _) = node.finish();
    assert!(status.success());
    assert_eq!(lines.len(), 101);
    let text = fs::read_to_string(data.join("storage.wal")).unwrap();
    assert_eq!(text.lines().count(), 3, "the header, the seal, and one batch with all requests");
}

fn a_full_disk_exits_with_1_and_acknowledged_data_is_stored() {
    let data = data("full");
    // Limits the size of files to some kilobytes, and ignores the signal for that, so that the write fails.
    let mut command = Command::new("sh");
    command
        .args(["-c", r#"trap "" XFSZ; ulimit -f 16; exec "$0""#])
        .arg(env::current_exe().unwrap())
        .env("NODE_UNDER_TEST", "ledger")
        .env("MAELSTROM_DATA", &data)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut node = Running::start(&mut command);
    node.write(INIT);
    node.line();
    let mut answered = 0;
    for number in 1..=1000 {
        // The node may have exited already.
        let _ = writeln!(node.child.stdin.as_ref().unwrap(), "{}", add(number));
        match node.lines.recv() {
            Ok(line) => assert_eq!(body(&line)["number"], number),
            Err(_) => break,
        }
        answered = number;
    }
    let (_, status, stderr) = node.finish();
    assert_eq!(status.code(), Some(1));
    let file = data.join("storage.wal");
    assert!(
        without_slow_disk(&stderr).starts_with(&format!("Error: crash (13): writing {}: ", file.display())),
        "{stderr}"
    );
    assert!(stderr.contains("File too large"), "{stderr}");
    assert!((1..1000).contains(&answered), "{answered}");
    let mut node = start(&data);
    assert_eq!(look(&mut node)["last"], answered, "the incomplete write must be removed");
}

/// Adds numbers, and returns whether the file's lines have shrunk meanwhile. A few hundred are enough for a compaction.
fn is_compacted_while_adding(node: &mut Running, file: &Path, count: u64) -> bool {
    let length = || lines_of(file).len();

    (1..=count).any(|number| {
        let before = length();
        added(node, number);
        length() < before
    })
}

fn a_failing_compaction_is_logged_and_stops_nothing() {
    let data = data("obstructed");
    let (file, copy) = (data.join("storage.wal"), data.join("storage.wal.new"));
    let mut node = start(&data);
    added(&mut node, 1);
    kill(node);

    fs::create_dir(&copy).unwrap();
    let mut node = start(&data);
    assert!(!is_compacted_while_adding(&mut node, &file, 250));

    fs::remove_dir(&copy).unwrap();
    assert!(is_compacted_while_adding(&mut node, &file, 250));

    let (_, status, stderr) = node.finish();
    let warning = format!("a compaction has failed, and is tried again later: writing {}: ", copy.display());
    assert!(status.success() && stderr.contains(&warning), "{stderr}");
}

fn new_storage_is_for_its_owner_alone() {
    let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    let (new, existing) = (data("private").join("new"), data("shared"));

    fs::create_dir_all(&existing).unwrap();
    fs::set_permissions(&existing, fs::Permissions::from_mode(0o755)).unwrap();

    for (directory, expected) in [(new, 0o700), (existing, 0o755)] {
        let mut node = start(&directory);
        added(&mut node, 1);
        kill(node);

        assert_eq!([mode(&directory), mode(&directory.join("storage.wal"))], [expected, 0o600]);
    }
}

fn a_compaction_keeps_the_mode_of_the_file() {
    let data = data("mode");
    let file = data.join("storage.wal");
    let mut node = start(&data);
    added(&mut node, 1);

    for mode in [0o600, 0o660] {
        fs::set_permissions(&file, fs::Permissions::from_mode(mode)).unwrap();

        assert!(is_compacted_while_adding(&mut node, &file, 250));
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, mode);
    }
    kill(node);
}

fn a_resumed_compaction_needs_no_init() {
    let data = data("resumed");
    let (file, copy) = (data.join("storage.wal"), data.join("storage.wal.new"));

    // Each run has one request, and the data takes several steps to copy. So some run ends during a compaction.
    for run in 0.. {
        assert!(run < 1_000, "no run has left a copy");

        let mut node = start(&data);
        let body =
            json!({"type": "fill", "msg_id": 2, "key": (run % 40).to_string(), "bytes": 100_000 + run});
        node.write(&json!({"src": "c1", "dest": "n1", "body": body}).to_string());
        assert!(node.finish().1.success());

        if copy.exists() {
            break;
        }
    }

    let length = || fs::metadata(&file).unwrap().len();
    let before = length();
    let mut node = Running::start(&mut ledger(&data));

    while length() >= before {
        assert_eq!(node.child.try_wait().unwrap(), None);
        thread::sleep(std::time::Duration::from_millis(10));
    }

    node.write(INIT);
    assert!(node.line().contains("init_ok"));
    added(&mut node, 1);
    kill(node);
}

fn data_stored_at_the_end_of_input_is_durable() {
    let data = data("end");
    let mut node = start(&data);
    node.write(r#"{"src":"c1","dest":"n1","body":{"type":"run","msg_id":1}}"#);
    node.line();
    assert!(fs::read_to_string(data.join("storage.wal")).unwrap().contains(r#"["put","running",true]"#));
    assert!(node.finish().1.success());
    assert!(fs::read_to_string(data.join("storage.wal")).unwrap().contains(r#"["remove","running"]"#));
}

/// Sends a command in lock step, and returns the response.
fn lead(node: &mut Running, command: &str) -> Vec<String> {
    node.write(command);
    let mut answers = Vec::new();
    while answers.last().is_none_or(|line: &String| !line.starts_with("ready")) {
        answers.push(node.line());
    }
    answers
}

fn led(data: &Path) -> Running {
    Running::start(ledger(data).env("MAELSTROM_LOCKSTEP", "1"))
}

fn a_simulation_receives_writes_and_provides_stored_data() {
    let data = data("simulated");
    let mut first = led(&data);
    assert_eq!(lead(&mut first, "start 1 0"), ["ready -"]);
    let answers = lead(&mut first, &format!("receive 1 {INIT}"));
    assert_eq!(answers.len(), 2, "a node that stores nothing must write nothing: {answers:?}");
    let answers = lead(&mut first, &format!("receive 2 {}", add(7)));
    let batch = answers[0].strip_prefix("write ").unwrap();
    assert!(batch.starts_with(r#"[["append",7],["put","base",7],["put","last",{"number":7,"#), "{batch}");
    assert!(answers[1].starts_with("send 2 c1 "), "messages must follow the writes: {answers:?}");
    assert_eq!(answers[2], "ready -");
    kill(first);

    let mut second = led(&data);
    assert_eq!(lead(&mut second, &format!("stored {batch}")), ["ready -"]);
    assert_eq!(lead(&mut second, r#"stored [["append",8]]"#), ["ready -"]);
    assert_eq!(lead(&mut second, "start 2 0"), ["ready -"]);
    lead(&mut second, &format!("receive 0 {INIT}"));
    let answers = lead(&mut second, &format!("receive 1 {LOOK}"));
    assert!(answers[0].contains(r#""last":7,"base":7,"log":[7,8]"#), "{answers:?}");
    assert!(!data.exists(), "a simulated node must not create files");
    let (_, status, stderr) = second.finish();
    assert!(status.success());
    assert_eq!(without_slow_disk(&stderr), "");
}

fn a_simulation_sets_the_wall_clock() {
    let mut node = led(&data("clock"));
    lead(&mut node, "start 1 5000000000");
    lead(&mut node, &format!("receive 0 {INIT}"));
    let look = r#"{"src":"c1","dest":"n1","body":{"type":"clock","msg_id":1}}"#;
    let answers = lead(&mut node, &format!("receive 2000000000 {look}"));
    assert!(answers[0].contains(r#""unix_s":7"#), "{answers:?}");
    assert_eq!(lead(&mut node, "clock 100000000000"), ["ready -"]);
    let answers = lead(&mut node, &format!("receive 3000000000 {look}"));
    assert!(answers[0].contains(r#""unix_s":103"#), "{answers:?}");
}

/// Half of the rounds, because two of these run concurrently.
const ROUNDS: u64 = 500;

fn no_acknowledged_data_is_lost_in_a_thousand_crashes() {
    let halves: Vec<_> = (0..2).map(|half| thread::spawn(move || kill_again_and_again(half))).collect();
    let mut numbers = 0;
    for half in halves {
        numbers += half.join().unwrap();
    }
    assert!(numbers > 2 * ROUNDS, "only {numbers} numbers were stored");
}

/// Returns the number of stored numbers.
fn kill_again_and_again(half: u64) -> u64 {
    let data = data(&format!("kills-{half}"));
    let mut rng = ChaCha8Rng::seed_from_u64(half);
    let (mut acknowledged, mut sent) = (0, 0);
    for round in 0..ROUNDS {
        let mut child = ledger(&data).stderr(Stdio::inherit()).spawn().unwrap();
        let mut stdin = child.stdin.take().unwrap();
        // A small pipe causes small batches, and thus many syncs. Only Linux can change the size.
        #[cfg(target_os = "linux")]
        fcntl(&stdin, FcntlArg::F_SETPIPE_SZ(4096)).unwrap();
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map(Result::unwrap);
        writeln!(stdin, "{INIT}\n{LOOK}").unwrap();
        lines.next().unwrap();
        let found = body(&lines.next().unwrap());
        let last = found["last"].as_u64().unwrap();
        assert!(
            (acknowledged..=sent).contains(&last),
            "round {round}: {acknowledged} was acknowledged, {sent} sent, and {last} stored"
        );
        let log: Vec<u64> = serde_json::from_value(found["log"].clone()).unwrap();
        let base = found["base"].as_u64().unwrap_or(1);
        assert_eq!(log, (base..=last).collect::<Vec<_>>(), "round {round}: writes were not atomic");
        // Numbers without an acknowledgement may be stored or not.
        let load = thread::spawn(move || flood(stdin, last));
        let wanted = last + rng.random_range(0..60);
        acknowledged = last;
        while acknowledged < wanted {
            acknowledged = body(&lines.next().unwrap())["number"].as_u64().unwrap();
        }
        kill_now(&mut child);
        // Replies sent before the crash count as well.
        for line in lines {
            if let Ok(reply) = serde_json::from_str::<Value>(&line) {
                acknowledged = reply["body"]["number"].as_u64().unwrap();
            }
        }
        sent = load.join().unwrap();
    }
    let length = lines_of(&data.join("storage.wal")).len();
    assert!(
        length < 200 << 10 && acknowledged * 300 > 1 << 20,
        "the file must have been rewritten many times, but has {length} bytes"
    );
    acknowledged
}

/// Sends numbers without waiting for replies until stdin is closed. Returns the last one.
fn flood(mut stdin: impl Write, last: u64) -> u64 {
    let mut number = last;
    loop {
        let mut few = String::new();
        for _ in 0..5 {
            number += 1;
            few.push_str(&add(number));
            few.push('\n');
        }
        if stdin.write_all(few.as_bytes()).is_err() {
            return number;
        }
    }
}

fn kill_now(child: &mut Child) {
    child.kill().unwrap();
    let status = child.wait().unwrap();
    assert_eq!(status.signal(), Some(9), "the node must not exit before it is killed: {status}");
}
