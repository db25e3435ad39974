//! The last stack trace in a node's log.
//!
//! The last lines of a log often lack the cause of a crash: Go and Java print it first, before hundreds of frames.

use super::lines::excerpt;

/// The maximum number of lines of a trace that are kept.
const MAX_LINES: usize = 24;

const PYTHON: &str = "Traceback (most recent call last):";
const CLOJURE: &str = "Execution error ";

/// The beginning of the last stack trace, and of whatever followed it.
#[derive(Debug, Default)]
pub(super) struct StackTrace {
    lines: Vec<String>,
    /// The number of lines since its beginning, kept or not.
    length: usize,
    /// The line that says what went wrong.
    cause: Option<String>,
    /// Whether it has begun with a line that points at code.
    has_begun_with_pointer: bool,
}

impl StackTrace {
    /// Reads a line of the log.
    pub(super) fn push(&mut self, line: &[u8]) {
        // Node.js begins with a pointer, and so does Python for a syntax error. Other traces have pointers among their frames.
        let is_pointer = is_pointer(line);
        if begins_trace(line) || is_pointer && (self.lines.is_empty() || self.has_begun_with_pointer) {
            *self = Self { has_begun_with_pointer: is_pointer, ..Self::default() };
        } else if self.lines.is_empty() {
            return;
        }

        self.length += 1;
        if self.lines.len() < MAX_LINES {
            self.lines.push(excerpt(line));
        }

        match &mut self.cause {
            None if !is_pointer && is_cause(line) => self.cause = Some(excerpt(line).trim().to_owned()),
            Some(cause) if self.length == 2 => {
                if let Some(message) = message_below(cause, &excerpt(line)) {
                    *cause = format!("{}: {}", cause.trim_end_matches('.'), message.trim());
                }
            }
            _ => {}
        }
    }

    pub(super) fn cause(&self) -> Option<&str> {
        self.cause.as_deref()
    }

    /// Returns its first lines, with the number of the further lines of the log.
    pub(super) fn lines(&self) -> (&[String], usize) {
        (&self.lines, self.length - self.lines.len())
    }
}

/// Returns the message of an error whose first line has only its type, as in C++ and Clojure.
fn message_below<'l>(first: &str, second: &'l str) -> Option<&'l str> {
    if first.starts_with(CLOJURE) { Some(second) } else { second.strip_prefix("  what():") }
}

/// Whether a line is the first of a trace, or of a fatal error.
fn begins_trace(line: &[u8]) -> bool {
    const PREFIXES: &[&str] = &[
        "panic: ",
        "fatal error: ",
        PYTHON,
        "Exception in thread \"",
        "Unhandled exception",
        "fatal runtime error: ",
        "memory allocation of ",
        "FATAL ERROR: ",
        CLOJURE,
        // PHP and OCaml.
        "PHP Fatal error: ",
        "PHP Parse error: ",
        "Fatal error: ",
        // C++.
        "terminate called ",
        "libc++abi: terminating",
        // Elixir, Julia, Deno and Babashka.
        "** (",
        "ERROR: LoadError: ",
        "error: Uncaught ",
        "Message:  ",
    ];

    let starts_with = |prefix: &str| line.starts_with(prefix.as_bytes());
    let contains = |part: &str| memchr::memmem::find(line, part.as_bytes()).is_some();

    PREFIXES.iter().copied().any(starts_with)
        || starts_with("thread '") && contains(" panicked at ")
        // Zig, Swift, C's `assert`, and sanitizers.
        || starts_with("thread ") && contains(" panic: ")
        || contains(": Fatal error: ")
        || line.ends_with(b"' failed.") && contains(": Assertion ")
        || starts_with("==") && contains("==ERROR: ")
        || line.ends_with(b"Error)") && contains(".rb:")
        || line.ends_with(b")") && is_cause(line) && (contains(":in `") || contains(":in '"))
}

/// Whether a line only points at a place in the code above it.
fn is_pointer(line: &[u8]) -> bool {
    let marks = line.trim_ascii();
    !marks.is_empty() && marks.iter().all(|mark| *mark == b'^')
}

/// Whether a line of a stack trace can be the error message. Python writes the message after the indented frames, and Rust after
/// the source location.
pub(super) fn is_cause(line: &[u8]) -> bool {
    let is_indented = line.first().is_none_or(u8::is_ascii_whitespace);
    !is_indented && !line.ends_with(b":")
}

/// Whether a line is a frame that is not indented, or what a runtime or its launcher writes after any error.
pub(super) fn follows_cause(line: &[u8]) -> bool {
    const PREFIXES: &[&str] = &[
        "at ",
        "Raised at ",
        "Called from ",
        "Calls: ",
        "Execution halted",
        "Execution of ",
        "BEGIN failed--",
        "Compilation failed in require",
        "in expression starting at ",
        "<asynchronous suspension>",
        "Crash dump is being written",
        "exit status ",
        "Node.js v",
        "Bun v",
    ];

    let is_numbered = matches!(line, [b'#', b'0'..=b'9', ..]);
    is_numbered || PREFIXES.iter().any(|prefix| line.starts_with(prefix.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trace_of(log: &str) -> StackTrace {
        let mut trace = StackTrace::default();
        log.lines().for_each(|line| trace.push(line.as_bytes()));
        trace
    }

    #[test]
    fn the_cause_is_found_in_the_traces_of_usual_languages() {
        for (log, cause) in [
            (
                "got 1\nfatal error: concurrent map writes\n\ngoroutine 7 [running]:",
                "fatal error: concurrent map writes",
            ),
            (
                "Traceback (most recent call last):\n  File \"n.py\", line 3\n    b[0]\nKeyError: 0\nbye",
                "KeyError: 0",
            ),
            ("thread 'main' (7) panicked at src/main.rs:3:5:\nno topology\nnote: run with", "no topology"),
            (
                "Exception in thread \"main\" java.lang.Error\n\tat N.main",
                "Exception in thread \"main\" java.lang.Error",
            ),
            (
                "n.rb:3:in `f': no method (NoMethodError)\n\tfrom n.rb:9",
                "n.rb:3:in `f': no method (NoMethodError)",
            ),
            ("panic: first\npanic: second", "panic: second"),
            (
                "/n.js:6\n  a.b.c;\n      ^\n\nTypeError: no c\n    at f (/n.js:6)\n\nNode.js v20.1.0",
                "TypeError: no c",
            ),
            ("/n.js:1\nthrow 'alas';\n^\nalas\n(Use `node --trace-uncaught ...`)\n\nNode.js v20.1.0", "alas"),
            (
                "  File \"n.py\", line 1\n    def (\n        ^\nSyntaxError: invalid syntax",
                "SyntaxError: invalid syntax",
            ),
            (
                "Traceback (most recent call last):\n  File \"n.py\"\n    f(x)\n      ^\nNameError: x",
                "NameError: x",
            ),
            (
                "n:3:in 'f': gone (Errno::ENOENT)\n\n  f(x)\n  ^\n\tfrom n:9:in 'g'",
                "n:3:in 'f': gone (Errno::ENOENT)",
            ),
            ("fatal runtime error: stack overflow", "fatal runtime error: stack overflow"),
        ] {
            assert_eq!(trace_of(log).cause(), Some(cause));
        }
        assert_eq!(trace_of("got 1\nno panic: all is well").cause(), None);
    }

    #[test]
    fn of_a_long_trace_the_beginning_is_kept() {
        let trace = trace_of(&format!("got 1\npanic: alas\n{}", "\tframe\n".repeat(100)));
        let (lines, further) = trace.lines();

        assert_eq!((&*lines[0], lines.len(), further), ("panic: alas", 24, 77));
    }
}
