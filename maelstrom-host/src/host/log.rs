//! Logging of the lines that come from the host's node, or that others can trigger at will.

use std::{
    fmt,
    time::{Duration, Instant},
};

use tracing::warn;

use crate::cli::logging::log_for_node;

/// The time window within which a [`RateLimitedLog`] repeats no line.
const QUIET_TIME: Duration = Duration::from_secs(10);
/// The maximum number of lines within that window.
const MAX_RECENT_LINES: usize = 10;
const MAX_LINE_CHARS: usize = 1_000;

/// A rate limiter for one kind of log line, which each incoming message could trigger and be quoted in.
#[derive(Default)]
pub struct RateLimitedLog {
    /// The lines that were written lately, and when.
    recent: Vec<(String, Instant)>,
}

/// Logs a line of the node, without colour codes. It also removes the time of day with which our runtime begins a line, since the
/// log has its own.
pub(super) async fn log_of_node(line: &str) {
    const TIME: &[u8] = b"00:00:00.000000 ";

    let fits =
        |(byte, pattern): (u8, &u8)| byte == *pattern || byte.is_ascii_digit() && pattern.is_ascii_digit();
    let has_time = line.len() > TIME.len() && line.bytes().zip(TIME).all(fits);

    let text = if has_time { &line[TIME.len()..] } else { line };

    // Many loggers write colours even to a pipe, and their escaped codes would be hard to read.
    // The library would also take U+009B for the beginning of a code, and drop the text after it.
    let pieces: Vec<_> = text.split('\u{9b}').map(console::strip_ansi_codes).collect();
    log_for_node(&pieces.join("\u{9b}")).await;
}

impl RateLimitedLog {
    /// Writes a line, unless it repeats a recent one, or there were too many.
    pub fn log(&mut self, text: impl fmt::Display) {
        self.recent.retain(|(_, time)| time.elapsed() < QUIET_TIME);
        if self.recent.len() == MAX_RECENT_LINES {
            return;
        }

        let line: String = text.to_string().chars().take(MAX_LINE_CHARS).collect();
        if self.recent.iter().all(|(recent, _)| *recent != line) {
            warn!("{line}");
            self.recent.push((line, Instant::now()));
        }
    }
}
