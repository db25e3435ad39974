//! The host's log, on stderr. Each line begins with the date and the time in UTC.

use std::{
    fmt,
    io::{self, Write},
    time::{Duration, Instant, SystemTime},
};

/// How long further lines of a [`Rare`] kind are left out.
const QUIET_TIME: Duration = Duration::from_secs(10);

/// A kind of line that could come with each message.
#[derive(Default)]
pub(super) struct Rare {
    /// The last line that was written, and when.
    last: Option<(String, Instant)>,
}

/// Unlike `eprintln!`, it does not panic if stderr is closed.
pub(crate) fn log(text: impl fmt::Display) {
    let line = format!("{} {text}\n", humantime::format_rfc3339_millis(SystemTime::now()));
    io::stderr().write_all(line.as_bytes()).ok();
}

/// Passes on a line of the node. Our runtime begins it with the time of day, which would then be there twice.
pub(super) fn log_of_node(line: &str) {
    const TIME: &[u8] = b"00:00:00.000000 ";

    let fits =
        |(byte, pattern): (u8, &u8)| byte == *pattern || byte.is_ascii_digit() && pattern.is_ascii_digit();
    let has_time = line.len() > TIME.len() && line.bytes().zip(TIME).all(fits);

    log(if has_time { &line[TIME.len()..] } else { line });
}

impl Rare {
    /// Writes a line, unless it repeats a recent one.
    pub(super) fn log(&mut self, text: impl fmt::Display) {
        let text = text.to_string();

        if !self.last.as_ref().is_some_and(|(last, time)| *last == text && time.elapsed() < QUIET_TIME) {
            log(&text);
            self.last = Some((text, Instant::now()));
        }
    }
}
