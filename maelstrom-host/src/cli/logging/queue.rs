//! A bounded log queue, drained by a writer thread. When it is full, it drops lines rather than block the
//! program.

use std::{
    io::Write,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
        mpsc,
    },
    thread,
    time::{Duration, Instant},
};

use tokio::time::timeout;
use tracing::Level;

use crate::transport::budget::{Budget, Reservation};

/// How long a line of the node waits for free space in the queue before it is dropped.
const FULL_QUEUE_TIMEOUT: Duration = Duration::from_millis(500);
const FLUSH_TIME: Duration = Duration::from_secs(2);

pub(super) struct LogQueue {
    lines: mpsc::Sender<(String, Reservation)>,
    /// The capacity for the host's own lines. The node's lines have a separate budget, so a verbose node
    /// can't crowd out a line of its host.
    host_budget: Budget,
    /// The capacity for the node's lines.
    node_budget: Budget,
    /// The number of lines that were dropped since the last write.
    dropped: Arc<AtomicU64>,
}

impl LogQueue {
    pub(super) fn start(mut log: impl Write + Send + 'static, max_bytes: usize) -> Self {
        let (lines, unwritten) = mpsc::channel::<(String, Reservation)>();
        let dropped = Arc::new(AtomicU64::new(0));
        let unreported = Arc::clone(&dropped);

        thread::spawn(move || {
            for (line, _reservation) in unwritten {
                log.write_all(line.as_bytes()).ok();

                if let count @ 1.. = unreported.swap(0, Ordering::Relaxed) {
                    let notice = format!("{count} lines were dropped, because the log was not read");
                    log.write_all(super::line(Level::WARN, &notice).as_bytes()).ok();
                }
            }
        });
        Self {
            lines,
            host_budget: Budget::new(max_bytes / 2),
            node_budget: Budget::new(max_bytes / 2),
            dropped,
        }
    }

    pub(super) fn push(&self, line: String) {
        self.send(self.host_budget.try_reserve(line.len()), line);
    }

    /// Queues a line of the node, and waits for free space if the log's reader is merely slow. If the reader
    /// has stopped, only the first line waits, and later ones are dropped at once.
    pub(super) async fn push_with_backpressure(&self, line: String) {
        let mut reservation = self.node_budget.try_reserve(line.len());

        if reservation.is_none() && self.dropped.load(Ordering::Relaxed) == 0 {
            reservation = timeout(FULL_QUEUE_TIMEOUT, self.node_budget.reserve(line.len())).await.ok();
        }
        self.send(reservation, line);
    }

    pub(super) fn flush(&self) {
        let began = Instant::now();

        while self.host_budget.used() + self.node_budget.used() > 0 && began.elapsed() < FLUSH_TIME {
            thread::sleep(Duration::from_millis(1));
        }
    }

    fn send(&self, reservation: Option<Reservation>, line: String) {
        match reservation {
            Some(reservation) => _ = self.lines.send((line, reservation)),
            None => _ = self.dropped.fetch_add(1, Ordering::Relaxed),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;

    #[tokio::test]
    async fn an_unread_log_stops_no_writer_and_counts_each_line_that_it_lacks() -> io::Result<()> {
        let (reader, writer) = io::pipe()?;
        let queue = LogQueue::start(writer, 4_000);
        let line = "x".repeat(500) + "\n";

        for _ in 0..5_000 {
            queue.push(line.clone());
            queue.push_with_backpressure(line.clone()).await;
        }
        drop(queue);

        let log = io::read_to_string(reader)?;
        let dropped: usize =
            log.lines().filter_map(|line| line.split(' ').nth(2)?.parse::<usize>().ok()).sum();

        assert!(dropped > 0);
        assert_eq!(log.matches(&line).count() + dropped, 10_000);
        Ok(())
    }
}
