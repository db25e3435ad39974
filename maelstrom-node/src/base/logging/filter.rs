//! Parses `RUST_LOG` into a log level for each target.

use std::{
    io::{self, Write},
    str::FromStr,
    sync::LazyLock,
};

/// The value of `RUST_LOG`.
pub(super) static DIRECTIVES: LazyLock<String> = LazyLock::new(|| {
    let directives = std::env::var("RUST_LOG").unwrap_or_default();
    for invalid in split(&directives).filter(|directive| parse(directive).is_none()) {
        // An error means that stderr is closed.
        let _ = writeln!(
            io::stderr(),
            "ignored `{invalid}` in RUST_LOG: expected LEVEL, TARGET or TARGET=LEVEL; the levels are {}",
            LEVELS.join(", ")
        );
    }
    directives
});

const LEVELS: [&str; 6] = ["off", "error", "warn", "info", "debug", "trace"];

/// The most verbose level of each target. `L` is the `LevelFilter` of `log` or of `tracing`.
pub(super) struct Filter<L> {
    default: L,
    /// Prefixes of targets, with their levels.
    targets: Vec<(String, L)>,
}

impl<L: Copy + Ord + FromStr> Filter<L> {
    pub(super) fn new(directives: &str, default: L) -> Self {
        let mut filter = Self { default, targets: Vec::new() };
        for (target, level) in split(directives).filter_map(parse) {
            let level = level.parse().ok().expect("both crates know the names of all levels");
            match target {
                "" => filter.default = level,
                _ => filter.targets.push((target.to_owned(), level)),
            }
        }
        filter
    }

    /// Returns the level of the longest prefix of this target.
    pub(super) fn level(&self, target: &str) -> L {
        let matching = self.targets.iter().filter(|(prefix, _)| target.starts_with(prefix));
        matching.max_by_key(|(prefix, _)| prefix.len()).map_or(self.default, |(_, level)| *level)
    }

    pub(super) fn max_level(&self) -> L {
        self.targets.iter().map(|(_, level)| *level).fold(self.default, L::max)
    }
}

fn split(directives: &str) -> impl Iterator<Item = &str> {
    directives.split(',').map(str::trim).filter(|directive| !directive.is_empty())
}

/// Returns the target of a directive, which is empty for the default, and its level.
fn parse(directive: &str) -> Option<(&str, &str)> {
    let is_level = |text: &str| LEVELS.iter().any(|level| level.eq_ignore_ascii_case(text));
    let (target, level) = match directive.split_once('=') {
        Some((target, level)) => (target.trim(), level.trim()),
        None if is_level(directive) => ("", directive),
        None => (directive, "trace"),
    };

    // Other loggers select by span or by regular expression with these.
    (is_level(level) && !target.contains(['[', '/'])).then_some((target, level))
}
