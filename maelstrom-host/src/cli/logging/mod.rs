//! The log of a program, on stderr. Each event is one line, which begins with the date and the time in UTC.

mod queue;

use std::{
    env, fmt,
    fs::File,
    io,
    os::{fd::AsFd, unix::fs::MetadataExt},
    sync::LazyLock,
    time::SystemTime,
};

use tracing::{Event, Level, Subscriber, field::Field};
use tracing_subscriber::{Layer, filter::Targets, layer::Context, prelude::*};

use self::queue::LogQueue;
use super::console::escape;

const MAX_UNWRITTEN_BYTES: usize = 8 << 20;

static QUEUE: LazyLock<LogQueue> = LazyLock::new(|| LogQueue::start(io::stderr(), MAX_UNWRITTEN_BYTES));
static IS_JOURNAL: LazyLock<bool> = LazyLock::new(|| {
    env::var("JOURNAL_STREAM").is_ok_and(|stream| identify_stderr().is_ok_and(|own| own == stream))
});

/// A guard that, when it is dropped, waits a limited time for the queued log lines to be written.
#[must_use]
pub struct LogGuard(());

struct Events;

/// Logs the events of this crate, and of the crate with this name.
pub fn init(program: &str) -> LogGuard {
    // The events of a library can have a server's URL, with its password.
    let own_events =
        Targets::new().with_target(env!("CARGO_CRATE_NAME"), Level::INFO).with_target(program, Level::INFO);

    tracing_subscriber::registry().with(Events).with(own_events).init();
    LogGuard(())
}

/// Logs a line of the node with the prefix `node:`. A node may quote a client's line breaks, so without the prefix its lines could
/// be mistaken for the host's.
pub(crate) async fn log_for_node(text: &str) {
    QUEUE.push_with_backpressure(line(Level::INFO, &format!("node: {text}"))).await;
}

impl Drop for LogGuard {
    fn drop(&mut self) {
        QUEUE.flush();
    }
}

impl<S: Subscriber> Layer<S> for Events {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let mut fields = Vec::new();
        event.record(&mut |_: &Field, value: &dyn fmt::Debug| fields.push(format!("{value:?}")));

        QUEUE.push(line(*event.metadata().level(), &fields.join(" ")));
    }
}

fn line(level: Level, text: &str) -> String {
    // The priorities are those of sd-daemon(3).
    let (priority, label) = match level {
        Level::ERROR => ("<3>", "error: "),
        Level::WARN => ("<4>", "warning: "),
        _ => ("", ""),
    };

    let priority = if *IS_JOURNAL { priority } else { "" };
    let time = humantime::format_rfc3339_millis(SystemTime::now());
    format!("{priority}{time} {label}{}\n", escape(text))
}

/// Returns the device and inode numbers of stderr, in the format that systemd uses.
fn identify_stderr() -> io::Result<String> {
    let metadata = File::from(io::stderr().as_fd().try_clone_to_owned()?).metadata()?;
    Ok(format!("{}:{}", metadata.dev(), metadata.ino()))
}
