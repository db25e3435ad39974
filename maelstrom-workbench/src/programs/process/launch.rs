//! Starts a node's program in every mode, and explains why a start has failed.

use std::{
    fs::File,
    io::{self, Read},
    os::unix::{fs::MetadataExt, process::CommandExt},
    path::Path,
    process::Command,
    sync::Once,
};

use rustix::{
    io::Errno,
    process::{Resource, Rlimit, getrlimit, setrlimit},
};

use crate::base::input::printable;

const SHELL: &str = "/bin/sh";
const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";
/// The number of bytes at the start of a file that operating systems read to recognise a script.
const HEAD_BYTES: u64 = 256;
/// Limits of open files, of which the first that the system accepts is taken. The second is the most that macOS is sure to accept.
/// Nodes inherit the limit, and some runtimes start slowly under a much higher one.
const OPEN_FILES: [u64; 2] = [65_536, 10_240];

/// Returns the command for a program. It gets a process group of its own, so that its children can be killed with it.
///
/// As under Maelstrom, whose Java does the same, the shell runs an executable text that does not begin with `#!`.
pub(super) fn command(program: &Path) -> Command {
    raise_open_file_limit();

    let is_for_shell = head_of(program).is_some_and(|head| is_text(&head) && !head.starts_with(b"#!"));
    let mut command = Command::new(if is_for_shell { Path::new(SHELL) } else { program });
    command.args(is_for_shell.then_some(program)).process_group(0);
    command
}

/// Raises the soft limit of open files, which is 256 on macOS. A node takes up to four.
pub fn raise_open_file_limit() {
    static ONCE: Once = Once::new();

    ONCE.call_once(|| {
        let Rlimit { current: Some(current), maximum } = getrlimit(Resource::Nofile) else { return };
        let limits = OPEN_FILES.map(|wanted| wanted.min(maximum.unwrap_or(wanted)));

        for limit in limits.into_iter().filter(|limit| *limit > current) {
            if setrlimit(Resource::Nofile, Rlimit { current: Some(limit), maximum }).is_ok() {
                return;
            }
        }
    });
}

/// Returns the likely cause of an error of starting a program.
pub(in crate::programs) fn cause_of(program: &Path, error: &io::Error) -> Option<String> {
    let cause = match Errno::from_io_error(error)? {
        Errno::MFILE | Errno::NFILE => {
            "no more files can be opened: raise `ulimit -Hn`, or run fewer processes"
        }
        Errno::AGAIN => "no more processes can be started: raise `ulimit -u`, or run fewer of them",
        Errno::NOMEM => "the machine is out of memory: run fewer processes",
        Errno::ACCESS => "is it a file, and executable?",
        Errno::NOEXEC | Errno::NOENT if defect_of(program).is_some() => return defect_of(program),
        Errno::NOEXEC => "is it a program for this machine?",
        Errno::NOENT => "it, or the interpreter or loader that it names, is missing",
        _ => return None,
    };
    Some(cause.to_owned())
}

/// Returns what may have kept a script from running as it was meant to.
pub(super) fn defect_of(program: &Path) -> Option<String> {
    defect_in(&head_of(program)?)
}

fn defect_in(head: &[u8]) -> Option<String> {
    const RAN_IN_SHELL: &str = "so /bin/sh has run it";

    if head.is_empty() {
        return Some("the file is empty".to_owned());
    }
    if head.starts_with(b"\xff\xfe") || head.starts_with(b"\xfe\xff") {
        return Some("the script is saved as UTF-16: save it as UTF-8, without a byte order mark".to_owned());
    }
    if !is_text(head) {
        return None;
    }

    let first_line = head.split(|byte| *byte == b'\n').next().unwrap_or_default();
    if head.starts_with(BYTE_ORDER_MARK) {
        Some(format!(
            "the script begins with a byte order mark, {RAN_IN_SHELL}: save it as UTF-8 without one"
        ))
    } else if first_line.contains(&b'\r') {
        Some("the script has Windows line endings: convert them, for example with `dos2unix`".to_owned())
    } else if let Some(command) = first_line.strip_prefix(b"#!") {
        missing_interpreter(&String::from_utf8_lossy(command))
    } else if head.trim_ascii_start().starts_with(b"#!") {
        Some(format!("the script has blanks before its `#!`, {RAN_IN_SHELL}: remove them"))
    } else {
        Some(format!("the script has no first line such as `#!/usr/bin/env python3`, {RAN_IN_SHELL}"))
    }
}

fn missing_interpreter(command: &str) -> Option<String> {
    let interpreter = command.split([' ', '\t']).find(|word| !word.is_empty())?;

    let is_missing = !Path::new(interpreter).exists();
    is_missing
        .then(|| format!("the script's first line names `{}`, which does not exist", printable(interpreter)))
}

/// Returns the first bytes of an executable file, which need not be readable.
fn head_of(program: &Path) -> Option<Vec<u8>> {
    program.metadata().ok().filter(|metadata| metadata.is_file() && metadata.mode() & 0o111 != 0)?;
    let file = File::open(program).ok()?;

    let mut head = Vec::new();
    file.take(HEAD_BYTES).read_to_end(&mut head).ok()?;
    Some(head)
}

fn is_text(head: &[u8]) -> bool {
    !head.contains(&0)
}
