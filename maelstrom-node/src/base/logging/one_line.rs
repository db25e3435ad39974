//! Prevents log injection: each event is one line, whatever line breaks a client has put into its text.

use std::{
    backtrace::{Backtrace, BacktraceStatus},
    fmt::{self, Write as _},
    io::{self, Write as _},
    panic::{self, PanicHookInfo},
    ptr, thread,
};

/// Displays a text with its line breaks escaped, and without those at its end. Colour codes are kept.
pub(crate) struct OneLine<'t>(pub(crate) &'t str);

impl fmt::Display for OneLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for piece in self.0.trim_end_matches(['\n', '\r']).split_inclusive(is_line_break) {
            match piece.char_indices().next_back() {
                Some((at, last)) if is_line_break(last) => {
                    write!(f, "{}{}", &piece[..at], last.escape_default())?;
                }
                _ => f.write_str(piece)?,
            }
        }
        Ok(())
    }
}

/// Replaces the standard library's panic hook, which prints a message with its line breaks. A program's own hook stays in place.
pub(crate) fn escape_panic_messages() {
    // The first call installs the default hook, so the second call returns that.
    let (current, default) = (panic::take_hook(), panic::take_hook());
    if !ptr::eq(&raw const *current, &raw const *default) {
        return panic::set_hook(current);
    }

    panic::set_hook(Box::new(move |panic| match panic.payload_as_str() {
        Some(message) if message.contains(is_line_break) => print_panic(panic, message),
        _ => default(panic),
    }));
}

/// Prints a panic in the standard library's format, which the workbench recognises.
fn print_panic(panic: &PanicHookInfo<'_>, message: &str) {
    let thread = thread::current();
    let name = thread.name().unwrap_or("<unnamed>");
    let location = panic.location().map_or_default(ToString::to_string);
    let mut text = format!("\nthread '{name}' panicked at {location}:\n{}\n", OneLine(message));

    let backtrace = Backtrace::capture();
    if backtrace.status() == BacktraceStatus::Captured {
        let _ = write!(text, "stack backtrace:\n{backtrace}");
    }

    // An error means that stderr is closed.
    let _ = io::stderr().write_all(text.as_bytes());
}

/// Returns whether Unicode requires a new line after a character.
fn is_line_break(letter: char) -> bool {
    matches!(letter, '\n'..='\r' | '\u{85}' | '\u{2028}' | '\u{2029}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_breaks_are_escaped_and_all_else_is_kept() {
        let pieces = [
            ("\n", r"\n"),
            ("\r", r"\r"),
            ("\u{b}", r"\u{b}"),
            ("\u{c}", r"\u{c}"),
            ("\u{85}", r"\u{85}"),
            ("\u{2028}", r"\u{2028}"),
            ("\u{2029}", r"\u{2029}"),
            ("\t", "\t"),
            ("\u{1b}[1m", "\u{1b}[1m"),
            ("é\"\\", "é\"\\"),
        ];

        for (first, first_shown) in pieces {
            for (second, second_shown) in pieces {
                let text = format!("{first}{second}.\r\n");
                assert_eq!(OneLine(&text).to_string(), format!("{first_shown}{second_shown}."));
            }
        }
    }
}
