//! Shows only the first panic at each place in the stderr of simulated nodes. The verdict counts all, and the log has each.
//!
//! Each node and each restart is a process of its own, so no panic hook could know that a panic is a repetition. The filter
//! therefore reads the output of Rust's default hook, and passes on whatever it does not recognise.

use std::{collections::BTreeSet, mem};

/// How the first line of a panic begins.
const HEADER: &str = "thread '";
/// How the lines after its message begin: the values of an `assert_eq!`, and the backtrace.
const DETAILS: [&str; 5] = [
    "  ",
    " right: ",
    "stack backtrace:",
    "note: run with `RUST_BACKTRACE",
    "note: Some details are omitted",
];
const MAX_PLACES: usize = 1_000;
/// How much of an unfinished line may wait for its end.
const MAX_HELD_BYTES: usize = 4 << 10;

#[derive(Default)]
pub(crate) struct PanicFilter {
    places: BTreeSet<String>,
    /// An unfinished line that may belong to a panic, or the empty line before one, or both.
    held: String,
    /// Whether the beginning of the current line has been passed on.
    is_within_line: bool,
    skipping: Skipping,
}

/// The part of a repeated panic that comes next.
#[derive(Clone, Copy, Default, PartialEq)]
enum Skipping {
    #[default]
    Nothing,
    Message,
    Details,
}

impl PanicFilter {
    /// Returns what is to be shown of the next piece of the stream.
    pub(crate) fn filter(&mut self, text: &str) -> String {
        let mut shown = String::new();

        for piece in text.split_inclusive('\n') {
            // Only one empty line belongs to a panic.
            if self.held == "\n" && piece == "\n" {
                shown.push('\n');
                continue;
            }

            self.held.push_str(piece);
            if !self.is_within_line && self.is_undecided() {
                continue;
            }

            let line = self.take_held();
            if self.is_within_line || !self.skips(&line) {
                shown.push_str(&line);
                self.is_within_line = !line.ends_with('\n');
            }
        }
        shown
    }

    pub(crate) fn take_held(&mut self) -> String {
        mem::take(&mut self.held)
    }

    fn is_undecided(&self) -> bool {
        let line = self.held.trim_start_matches('\n');
        let may_be_skipped =
            self.skipping != Skipping::Nothing || line.starts_with(HEADER) || HEADER.starts_with(line);

        may_be_skipped && !line.ends_with('\n') && line.len() < MAX_HELD_BYTES
    }

    /// Advances by a line, and returns whether it belongs to a repeated panic.
    fn skips(&mut self, line: &str) -> bool {
        self.skipping = match (place(line), self.skipping) {
            (Some(place), _) if self.places.contains(place) => Skipping::Message,
            (Some(place), _) => {
                if self.places.len() < MAX_PLACES {
                    self.places.insert(place.to_owned());
                }
                Skipping::Nothing
            }
            (None, Skipping::Message) if !line.starts_with('\n') => Skipping::Details,
            (None, Skipping::Details) if DETAILS.iter().any(|detail| line.starts_with(detail)) => {
                Skipping::Details
            }
            (None, _) => Skipping::Nothing,
        };
        self.skipping != Skipping::Nothing
    }
}

/// Returns the place in the source, if the line is the first of a panic.
fn place(line: &str) -> Option<&str> {
    let (_thread, place) = line.trim_start_matches('\n').strip_prefix(HEADER)?.split_once(" panicked at ")?;
    place.strip_suffix(":\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn panic(thread: u32, line: u32) -> String {
        format!(
            "\nthread 'main' ({thread}) panicked at src/main.rs:{line}:9:\nassertion failed\n  left: {thread}\n right: 0\n\
             stack backtrace:\n   0: main\n             at src/main.rs\nnote: Some details are omitted\n"
        )
    }

    #[test]
    fn only_repeated_panics_are_left_out_however_the_stream_is_cut() {
        let (first, other) = (panic(1, 11), panic(3, 12));
        let own = "got 5\n  indented\n\n\nthread 'pool' is idle\n\n";
        let stream = [&first, &panic(2, 11), own, &panic(2, 11), &other, &panic(4, 12), "the end"].concat();

        for size in 1..=stream.len() {
            let mut panics = PanicFilter::default();
            let pieces = stream.as_bytes().chunks(size).map(String::from_utf8_lossy);
            let shown: String = pieces.map(|piece| panics.filter(&piece)).collect();

            assert_eq!(shown + &panics.take_held(), [&first, own, &other, "the end"].concat(), "{size}");
        }
    }

    #[test]
    fn an_unfinished_line_of_the_node_is_shown_at_once() {
        assert_eq!(PanicFilter::default().filter("working..."), "working...");
    }
}
