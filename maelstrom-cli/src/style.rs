//! Colours and emphasis in a terminal. Texts mark code with backticks, which readers are not shown.
//!
//! The library leaves the backticks in its texts, because users' tests may match those texts, and Rust's own panic
//! messages mark code in the same way.
//!
//! All sentences for people go through this module, which shows the text between backticks in bold.

use std::{
    env,
    fmt::Display,
    io::{self, IsTerminal},
    sync::LazyLock,
};

use maelstrom_workbench::{__private::harmless, checker::Verdict};

const RESET: &str = "0";
const BOLD: &str = "1";
const RED: &str = "1;31";
const GREEN: &str = "1;32";
const YELLOW: &str = "1;33";

/// How texts are written to one stream.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Style {
    is_terminal: bool,
    has_colours: bool,
}

impl Style {
    pub(crate) fn of_stdout() -> Self {
        static STYLE: LazyLock<Style> = LazyLock::new(|| Style::of(io::stdout().is_terminal()));
        *STYLE
    }

    pub(crate) fn of_stderr() -> Self {
        static STYLE: LazyLock<Style> = LazyLock::new(|| Style::of(io::stderr().is_terminal()));
        *STYLE
    }

    fn of(is_terminal: bool) -> Self {
        let value = |name| env::var_os(name).filter(|value| !value.is_empty());
        let is_capable = is_terminal && value("TERM").is_none_or(|name| name != "dumb");
        let is_forced = value("CLICOLOR_FORCE").is_some_and(|value| value != "0");

        Self { is_terminal, has_colours: value("NO_COLOR").is_none() && (is_capable || is_forced) }
    }

    /// Returns a text in the colour of a verdict.
    pub(crate) fn verdict(self, verdict: Verdict, text: &str) -> String {
        let colour = match verdict {
            Verdict::Valid => GREEN,
            Verdict::Invalid => RED,
            Verdict::Unknown => YELLOW,
        };
        self.paint(colour, text)
    }

    /// Returns sentences with their code in bold, or else in quotes.
    pub(crate) fn prose(self, text: &str) -> String {
        harmless(text).split_inclusive('\n').map(|line| self.line(line)).collect()
    }

    /// Returns a text without anything that would control a terminal, but for the colours of this style.
    pub(crate) fn harmless(self, mut rest: &str) -> String {
        if !self.has_colours || !rest.contains('\x1b') {
            return harmless(rest).into_owned();
        }

        let codes = [RESET, BOLD, RED, GREEN, YELLOW].map(|attributes| format!("\x1b[{attributes}m"));
        let next_code = |text: &str| {
            let mut escapes = text.match_indices('\x1b');
            escapes.find_map(|(start, _)| {
                Some((start, codes.iter().find(|code| text[start..].starts_with(*code))?))
            })
        };

        let mut text = String::new();
        while let Some((start, code)) = next_code(rest) {
            text.extend([&*harmless(&rest[..start]), code]);
            rest = &rest[start + code.len()..];
        }
        text + &harmless(rest)
    }

    /// Like [`prose`](Self::prose), for an error about the command line or a file. Scripts get it as it is.
    pub(crate) fn error(self, text: &str) -> String {
        if self.is_terminal { self.prose(text) } else { text.to_owned() }
    }

    fn line(self, mut rest: &str) -> String {
        let mut line = String::new();

        while let Some(start) = rest.find(['`', '"']) {
            line.push_str(&rest[..start]);
            let (mark, after) = rest[start..].split_at(1);

            rest = match closing(mark, after) {
                Some(end) if mark == "`" => {
                    line.push_str(&self.code(&after[..end]));
                    &after[end + 1..]
                }
                // A backtick in a JSON string is a node's data.
                Some(end) => {
                    line.extend([mark, &after[..=end]]);
                    &after[end + 1..]
                }
                None => {
                    line.push_str(mark);
                    after
                }
            };
        }
        line + rest
    }

    fn code(self, text: &str) -> String {
        if self.has_colours { self.paint(BOLD, text) } else { format!("'{text}'") }
    }

    fn paint(self, attributes: &str, text: &str) -> String {
        if self.has_colours { format!("\x1b[{attributes}m{text}\x1b[{RESET}m") } else { text.to_owned() }
    }
}

/// Prints a sentence on stderr.
pub(crate) fn say(sentence: impl Display) {
    eprintln!("{}", Style::of_stderr().prose(&sentence.to_string()));
}

/// Prints a warning on stderr.
pub(crate) fn warn(warning: impl Display) {
    say(format_args!("warning: {warning}"));
}

/// Returns the position of the mark that ends code or a string.
fn closing(mark: &str, text: &str) -> Option<usize> {
    if mark == "`" {
        return text.find('`').filter(|end| *end > 0);
    }

    let mut is_escaped = false;
    text.find(|letter| {
        let is_end = letter == '"' && !is_escaped;
        is_escaped = letter == '\\' && !is_escaped;
        is_end
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAIN: Style = Style { is_terminal: true, has_colours: false };

    #[test]
    fn code_is_bold_or_quoted() {
        let text = r#"no `read {"key":1}` succeeded"#;

        assert_eq!(PLAIN.prose(text), r#"no 'read {"key":1}' succeeded"#);
        assert_eq!(Style { has_colours: true, ..PLAIN }.prose("a `b`"), "a \x1b[1mb\x1b[0m");
    }

    #[test]
    fn only_its_own_colours_reach_a_terminal() {
        let coloured = Style { has_colours: true, ..PLAIN };
        let text = format!("\x1b]0;title\x07{}\x1b[5m\x1b[2J\u{9b}\r\tb\r\n", coloured.paint(RED, "a"));

        assert_eq!(coloured.harmless(&text), "\x1b[1;31ma\x1b[0m\u{fffd}\u{fffd}\tb\n");
        assert_eq!(PLAIN.harmless(&text), "a\u{fffd}\u{fffd}\tb\n");
    }

    #[test]
    fn a_sequence_without_an_end_hides_no_further_line() {
        assert_eq!(PLAIN.harmless("a\x1b]0;title\nb\x1b\n"), "a\nb\u{fffd}\n");
    }

    #[test]
    fn backticks_of_nodes_are_kept() {
        for text in [r#"sent "a \" `b`" to n1"#, "one ` here\nand one ` there", "empty ``", "\"open"] {
            assert_eq!(PLAIN.prose(text), text);
        }
    }
}
