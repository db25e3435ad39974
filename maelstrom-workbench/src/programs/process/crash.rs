//! Describes a crash: a node's process that has exited by itself.

use std::{fmt, path::PathBuf};

use maelstrom_check::__private::shortened_with_size;

use super::stack_trace::{StackTrace, follows_cause, is_cause};
use crate::base::history::without_numbers;

/// The number of last lines of stdout that the description of a crash shows, and of lines of stderr before a stack trace.
const CONTEXT: usize = 3;
/// The maximum length of a line in the description of a crash, in characters.
const MAX_SHOWN: usize = 300;

/// A node that has ended by itself, with any exit status: nodes must run until they are killed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Crash {
    /// The name of the node.
    pub node: String,
    /// How the process ended.
    pub exit: Exit,
    /// Up to 32 last lines of stdout.
    pub stdout: Vec<String>,
    /// Up to 32 last lines of stderr.
    pub stderr: Vec<String>,
    /// The file with all of its stderr.
    pub log: Option<PathBuf>,
}

/// How a process ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// The process exited with this status.
    Status(i32),
    /// The signal of this number has killed it.
    Signal(i32),
}

impl Crash {
    /// Returns one line: the node with its program, how it ended, and why, if that is known.
    pub(super) fn headline(&self, program: Option<&str>, trace: &StackTrace) -> String {
        let Self { node, exit, .. } = self;
        let node = program.map_or_else(|| node.clone(), |program| format!("{node} ({program})"));

        match self.cause(trace) {
            Some(cause) => {
                format!("Node {node} crashed with {exit}: {}", shortened_with_size(cause, MAX_SHOWN))
            }
            None => format!("Node {node} crashed with {exit}"),
        }
    }

    /// Returns the kind of error with which the node crashed, such as `KeyError`. The rest of the error's text depends on the
    /// preceding messages, so it differs between runs.
    pub(in crate::programs) fn kind_of_error(&self) -> String {
        let mut trace = StackTrace::default();
        self.stderr.iter().for_each(|line| trace.push(line.as_bytes()));

        let kind = match trace.cause() {
            Some(cause) => cause.split(": ").flat_map(|kind| kind.split(['{', '['])).next(),
            None => self.stderr.iter().rev().find_map(|line| line.split_whitespace().next()),
        };
        without_numbers(kind.unwrap_or_default())
    }

    /// Returns the error that the node has logged, if it has.
    fn cause<'c>(&'c self, trace: &'c StackTrace) -> Option<&'c str> {
        let lines = || self.stderr.iter().rev().filter(|line| is_cause(line.as_bytes()));
        let last_line = || lines().find(|line| !follows_cause(line.as_bytes())).or_else(|| lines().next());

        match self.exit {
            Exit::Status(0) => Some("a node has to keep reading its input until it is killed"),
            Exit::Status(_) => trace.cause().or_else(|| last_line().map(String::as_str)),
            Exit::Signal(_) => trace.cause(),
        }
    }

    /// Returns the headline, and below it what the node wrote last. `defect` is that of its script.
    pub(super) fn describe(
        &self,
        program: Option<&str>,
        trace: &StackTrace,
        defect: Option<String>,
    ) -> String {
        let mut lines = vec![self.headline(program, trace)];
        lines.extend(defect);

        // The last lines have the whole trace, unless it is long. What the node logged long before it would only hide it.
        let (beginning, further) = trace.lines();
        let length = beginning.len() + further;
        if length > self.stderr.len() {
            lines.extend(section("its stack trace:", beginning, beginning.len()));
            lines.push(format!("  … and {further} more lines"));
        } else {
            let count = if length > 0 { length + CONTEXT } else { self.stderr.len() };
            lines.extend(section("last on stderr:", &self.stderr, count));
        }

        lines.extend(section("last on stdout:", &self.stdout, CONTEXT));
        lines.extend(self.log.iter().map(|log| format!("all of its stderr is in {}", log.display())));
        lines.join("\n")
    }
}

/// Describes the crash in the same words as Maelstrom does.
impl fmt::Display for Crash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Node {} crashed with {}. Before crashing, it wrote to STDOUT:\n\n{}\n\nAnd to STDERR:\n\n{}",
            self.node,
            self.exit,
            self.stdout.join("\n"),
            self.stderr.join("\n"),
        )?;
        match &self.log {
            Some(path) => write!(f, "\n\nFull STDERR logs are available in {}", path.display()),
            None => Ok(()),
        }
    }
}

impl fmt::Display for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Status(status) => write!(f, "exit status {status}"),
            Self::Signal(signal) => match signal_hook::low_level::signal_name(*signal) {
                Some(name) => write!(f, "signal {signal} ({name})"),
                None => write!(f, "signal {signal}"),
            },
        }
    }
}

/// Returns a title and the last lines below it, or nothing if there are no lines.
fn section(title: &str, lines: &[String], count: usize) -> Vec<String> {
    if lines.is_empty() {
        return Vec::new();
    }

    let last = &lines[lines.len().saturating_sub(count)..];
    let indented = last.iter().map(|line| format!("  {}", shortened_with_size(line, MAX_SHOWN)));
    [title.to_owned()].into_iter().chain(indented).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cause_is_the_error_and_not_what_follows_it() {
        for log in [
            "PHP Fatal error:  Uncaught Error: alas in n.php:9\nStack trace:\n#0 {main}\n  thrown in n.php",
            "Exception: alas in n.php:9\nStack trace:\n#0 n.php(3): f()\n#1 {main}",
            "terminate called after throwing an instance of 'std::runtime_error'\n  what():  alas",
            "Execution error (ExceptionInfo) at n/f (n.clj:3).\nalas\n\nFull report at:\nclojure-1.edn",
            "Fatal error: exception Failure(alas)\nRaised at Stdlib.failwith",
            "thread 7 panic: alas\nn.zig:3:5: 0x1 in main (n)\n    f();\n    ^",
            "alas at n.pl line 1.\nBEGIN failed--compilation aborted at n.pl line 1.",
            "Error in f() : alas\nCalls: main -> f\nExecution halted",
            "lua: n.lua:1: alas\nstack traceback:\n\t[C]: in ?",
        ] {
            let stderr: Vec<_> = log.lines().map(str::to_owned).collect();
            let mut trace = StackTrace::default();
            log.lines().for_each(|line| trace.push(line.as_bytes()));

            let crash =
                Crash { node: "n1".to_owned(), exit: Exit::Status(1), stdout: Vec::new(), stderr, log: None };
            assert!(crash.headline(None, &trace).contains("alas"), "{log}");
        }
    }

    #[test]
    fn errors_are_told_apart_by_their_kind_whatever_follows_them() {
        let kind = |log: String| {
            let stderr = log.lines().map(str::to_owned).collect();
            let node = "n1".to_owned();
            Crash { node, exit: Exit::Status(1), stdout: Vec::new(), stderr, log: None }.kind_of_error()
        };

        for log in [
            "/n.js:6\n  a.b.c;\n  ^\n\nERROR\n    at f (/n.js:6)\n\nNode.js v20.1.0",
            "thread 'main' panicked at src/main.rs:3:5:\nERROR\nnote: run with `RUST_BACKTRACE=1`",
            "Traceback (most recent call last):\n  File \"n.py\"\nERROR\nbye",
            "Exception in thread \"main\" ERROR\n\tat N.main",
            "got 7\nERROR",
        ] {
            let [first, same, other] =
                ["NoKey: a 1", "NoKey: b 2", "NoType: a 1"].map(|error| kind(log.replace("ERROR", error)));

            assert_eq!(first, same, "{log}");
            assert_ne!(first, other, "{log}");
        }
    }
}
