//! The log of a program, on stderr. Each line begins with the date and the time in UTC.

use std::{fmt, io, time::SystemTime};

use tracing::{Event, Level};
use tracing_subscriber::{
    Registry,
    filter::Targets,
    fmt::{
        FmtContext, FormatEvent, FormatFields,
        format::{DefaultFields, Writer},
    },
    prelude::*,
};

struct Format;

/// Logs the events of this crate, and of the crate with this name.
pub fn init(program: &str) {
    // The report of an internal error would panic if stderr is closed.
    let lines = tracing_subscriber::fmt::layer().log_internal_errors(false);
    // The events of a library can have a server's URL, with its password.
    let own_events =
        Targets::new().with_target(env!("CARGO_CRATE_NAME"), Level::INFO).with_target(program, Level::INFO);

    tracing_subscriber::registry()
        .with(lines.event_format(Format).with_writer(io::stderr))
        .with(own_events)
        .init();
}

pub(crate) fn timestamp() -> impl fmt::Display {
    humantime::format_rfc3339_millis(SystemTime::now())
}

impl FormatEvent<Registry, DefaultFields> for Format {
    fn format_event(
        &self,
        context: &FmtContext<'_, Registry, DefaultFields>,
        mut line: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let level = match *event.metadata().level() {
            Level::ERROR => "error: ",
            Level::WARN => "warning: ",
            _ => "",
        };

        write!(line, "{} {level}", timestamp())?;
        context.format_fields(line.by_ref(), event)?;
        writeln!(line)
    }
}
