//! The logger for the crate `log`.

use std::sync::{LazyLock, Once};

use log::{LevelFilter, Log, Metadata, Record};

use super::{
    filter::{DIRECTIVES, Filter},
    scope,
};

static FILTER: LazyLock<Filter<LevelFilter>> = LazyLock::new(|| Filter::new(&DIRECTIVES, LevelFilter::Info));

struct NodeLogger;

/// Sets the logger of the process. If it has one already, that one and its level stay.
pub(super) fn install() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        if log::set_logger(&NodeLogger).is_ok() {
            log::set_max_level(FILTER.max_level());
        }
    });
}

impl Log for NodeLogger {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.level() <= FILTER.level(metadata.target())
    }

    fn log(&self, record: &Record<'_>) {
        if self.enabled(record.metadata()) {
            scope::emit(format_args!("{} {}: {}", record.level(), record.target(), record.args()));
        }
    }

    fn flush(&self) {}
}
