//! The program `maelstrom-workbench`, run in a temporary directory.

use std::{
    fs,
    io::Write,
    os::unix::fs::PermissionsExt,
    path::Path,
    process::{Command, Stdio},
};

use maelstrom_workbench::Value;
use tempfile::TempDir;

/// An echo node in shell, which also runs in lock step. `ECHO` stands for the text of its replies.
pub const NODE: &str = r#"#!/bin/sh
answer() {
    src=${1#*\"src\":\"}; src=${src%%\"*}
    dest=${1#*\"dest\":\"}; dest=${dest%%\"*}
    id=${1##*\"msg_id\":}; id=${id%%\}*}
    text=${1#*\"echo\":\"}; text=${text%%\"*}
    case $1 in
        *'"type":"init"'*) body='"type":"init_ok"' ;;
        *) body="\"type\":\"echo_ok\",\"echo\":\"ECHO\"" ;;
    esac
    reply="{\"src\":\"$dest\",\"dest\":\"$src\",\"body\":{$body,\"in_reply_to\":$id}}"
}
while read -r line; do
    if [ -z "$MAELSTROM_LOCKSTEP" ]; then
        answer "$line"
        printf '%s\n' "$reply"
    else
        case $line in receive*)
            answer "$line"
            printf 'send %s %s %s\n' "${#src}" "$src" "$reply" ;;
        esac
        [ -z "$MAELSTROM_LOCKSTEP_OBSERVE" ] || printf 'uses false false\njitter false\n'
        echo 'ready -'
    fi
done
"#;

/// Exit status and output of a command.
pub struct Outcome {
    /// The exit status.
    pub status: i32,
    /// All that it wrote to stdout.
    pub stdout: String,
    /// All that it wrote to stderr, but for the progress of a diagnosis.
    pub stderr: String,
}

/// A temporary directory, in which the program runs. It is deleted when dropped.
pub struct Sandbox {
    directory: TempDir,
    program: &'static str,
}

/// Makes a [`Sandbox`] for the program of the package whose test this is.
#[macro_export]
macro_rules! sandbox {
    () => {
        $crate::sandbox::Sandbox::new(env!("CARGO_BIN_EXE_maelstrom-workbench"))
    };
}

impl Sandbox {
    /// Makes an empty directory for the program at this path.
    pub fn new(program: &'static str) -> Self {
        Self { directory: tempfile::tempdir().unwrap(), program }
    }

    /// The directory.
    pub fn path(&self) -> &Path {
        self.directory.path()
    }

    /// Writes the program `node`, an echo node that replies with this text.
    pub fn node(&self, echo: &str) {
        self.script(&NODE.replace("ECHO", echo));
    }

    /// Writes the program `node`, an echo node without lock step. It runs `before` on each `$line` first.
    pub fn ordinary_node(&self, echo: &str, before: &str) {
        let ordinary = NODE.replace(r#"if [ -z "$MAELSTROM_LOCKSTEP" ]"#, &format!("{before}\n    if true"));
        self.script(&ordinary.replace("ECHO", echo));
    }

    /// Writes the program `node`.
    pub fn script(&self, script: &str) {
        let path = self.path().join("node");
        fs::write(&path, script).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
    }

    /// The program with these arguments.
    pub fn command<'a>(&self, args: impl IntoIterator<Item = &'a str>) -> Command {
        let mut command = Command::new(self.program);
        // As if it was installed: run by cargo, it calls itself `cargo workbench`.
        command.args(args).current_dir(self.path()).env_remove("CARGO");
        // What a diagnosis finds must not depend on how fast the processor is.
        command.env("MAELSTROM_DIAGNOSIS_TIME", "3600");
        command
    }

    /// Runs the program with these arguments, separated by blanks.
    pub fn run(&self, args: &str) -> Outcome {
        self.run_with(args, "")
    }

    /// Runs the program with this input as well.
    pub fn run_with(&self, args: &str, input: &str) -> Outcome {
        run(&mut self.command(args.split_whitespace()), input)
    }

    /// Reads a file.
    pub fn read(&self, path: &str) -> String {
        fs::read_to_string(self.path().join(path)).unwrap()
    }

    /// Returns the arguments that repeat the latest run's shrunk run.
    pub fn shrunk_command(&self) -> String {
        let log = self.read("store/latest/shrunk/jepsen.log");
        log.lines().find_map(|line| line.strip_prefix("maelstrom-workbench ")).unwrap().to_owned()
    }

    /// Reads the results of the latest run.
    pub fn results(&self) -> Value {
        self.read("store/latest/results.json").parse().unwrap()
    }
}

/// Returns the program's stderr without the lines of long work. Whether there are any depends on the machine's speed.
pub fn without_progress(stderr: &str) -> String {
    const BEGINNINGS: [&str; 4] =
        ["diagnosing for ", "searching for ", "simulating for ", "note: this build is not optimised"];
    const ENDS: [&str; 4] = ["; diagnosing\n", " messages/s\n", " s left\n", " · stopping\n"];

    let is_progress = |line: &&str| {
        BEGINNINGS.iter().any(|beginning| line.starts_with(beginning))
            || ENDS.iter().any(|end| line.ends_with(end))
    };
    stderr.split_inclusive('\n').filter(|line| !is_progress(line)).collect()
}

/// Runs a command with this input.
pub fn run(command: &mut Command, input: &str) -> Outcome {
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    // A program that ends without reading shows that by its status.
    let _ = child.stdin.take().unwrap().write_all(input.as_bytes());
    let output = child.wait_with_output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    let stderr = without_progress(&text(output.stderr));

    Outcome { status: output.status.code().unwrap(), stdout: text(output.stdout), stderr }
}
