//! The lines of the host's log that come from its node, or that others can cause at will.

use std::{
    fmt,
    io::{self, Write},
    time::{Duration, Instant},
};

use tracing::warn;

use crate::cli::logging::timestamp;

/// Within this time, a [`RateLimitedLog`] kind repeats no line,
const QUIET_TIME: Duration = Duration::from_secs(10);
/// and has at most this many.
const MAX_RECENT_LINES: usize = 10;
const MAX_RARE_LINE_CHARS: usize = 1_000;

/// A kind of line that could come with each message, and quote it.
#[derive(Default)]
pub struct RateLimitedLog {
    /// The lines that were written lately, and when.
    recent: Vec<(String, Instant)>,
}

/// Passes on a line of the node. Our runtime begins it with the time of day, which would then be there twice.
pub(super) fn log_of_node(line: &str) {
    const TIME: &[u8] = b"00:00:00.000000 ";

    let fits =
        |(byte, pattern): (u8, &u8)| byte == *pattern || byte.is_ascii_digit() && pattern.is_ascii_digit();
    let has_time = line.len() > TIME.len() && line.bytes().zip(TIME).all(fits);

    let text = if has_time { &line[TIME.len()..] } else { line };

    // An event of `tracing` would escape the node's colours.
    io::stderr().write_all(format!("{} {text}\n", timestamp()).as_bytes()).ok();
}

impl RateLimitedLog {
    /// Writes a line, unless it repeats a recent one, or there were too many.
    pub fn log(&mut self, text: impl fmt::Display) {
        self.recent.retain(|(_, time)| time.elapsed() < QUIET_TIME);
        if self.recent.len() == MAX_RECENT_LINES {
            return;
        }

        let line = escape(&text.to_string());
        if self.recent.iter().all(|(recent, _)| *recent != line) {
            warn!("{line}");
            self.recent.push((line, Instant::now()));
        }
    }
}

/// Returns the beginning of a text, in a form that a terminal only displays.
fn escape(text: &str) -> String {
    let mut line = String::new();

    for letter in text.chars().take(MAX_RARE_LINE_CHARS) {
        match letter {
            '"' | '\'' | '\\' => line.push(letter),
            _ => line.extend(letter.escape_debug()),
        }
    }
    line
}
