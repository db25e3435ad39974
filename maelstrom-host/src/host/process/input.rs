//! The task that writes a node's input.
//!
//! The lines of other nodes overtake waiting requests, so that a flood of clients does not hold up heartbeats. No other line overtakes
//! anything. So the answer to the host's request for the status shows that the node has read all earlier lines.

use std::{
    collections::VecDeque,
    io,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use bytes::Bytes;
use tokio::{
    io::{AsyncWrite, AsyncWriteExt, BufWriter},
    sync::mpsc,
};

use super::pipes::BUFFER_BYTES;

/// The memory overhead of a queued line, in addition to its text.
pub(super) const BYTES_PER_LINE: usize = 256;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::host) enum Priority {
    /// The priority of `init`, and of messages from nodes.
    High,
    Low,
}

pub(super) async fn write_input(
    mut arriving: mpsc::UnboundedReceiver<(Priority, Bytes)>,
    waiting_bytes: Arc<AtomicUsize>,
    stdin: impl AsyncWrite + Unpin,
) -> io::Result<()> {
    let mut stdin = BufWriter::with_capacity(BUFFER_BYTES, stdin);
    let mut arrived = Vec::new();
    let mut backlog = VecDeque::new();

    loop {
        if backlog.is_empty() || !arriving.is_empty() {
            arriving.recv_many(&mut arrived, usize::MAX).await;
        }

        let lines = next_lines(arrived.drain(..), &mut backlog);
        if lines.is_empty() {
            return Ok(());
        }

        for line in lines {
            stdin.write_all(&line).await?;
            stdin.write_all(b"\n").await?;
            waiting_bytes.fetch_sub(line.len() + BYTES_PER_LINE, Ordering::Relaxed);
        }

        // The node syncs its disk once for all lines that it reads together.
        stdin.flush().await?;
    }
}

/// Returns all lines of high priority, and a buffer's worth of the others. So neither kind can starve the other.
fn next_lines(arrived: impl Iterator<Item = (Priority, Bytes)>, backlog: &mut VecDeque<Bytes>) -> Vec<Bytes> {
    let mut lines = Vec::new();
    for (priority, line) in arrived {
        match priority {
            Priority::High => lines.push(line),
            Priority::Low => backlog.push_back(line),
        }
    }

    let mut bytes = 0;
    while bytes < BUFFER_BYTES
        && let Some(line) = backlog.pop_front()
    {
        bytes += line.len() + BYTES_PER_LINE;
        lines.push(line);
    }
    lines
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncBufReadExt, BufReader, duplex};

    use super::*;

    #[tokio::test]
    async fn a_peer_waits_for_few_requests_and_no_request_overtakes() {
        const LINE_BYTES: usize = BUFFER_BYTES / 4;
        // One is in the pipe, and the writer has the others.
        const MAX_REQUESTS_AHEAD: usize = 5;

        let (sender, arriving) = mpsc::unbounded_channel();
        let (stdin, pipe) = duplex(LINE_BYTES / 2);
        tokio::spawn(write_input(arriving, Arc::new(usize::MAX.into()), stdin));

        let mut rng = fastrand::Rng::with_seed(1);
        let mut sender = Some(sender);
        let mut lines = BufReader::with_capacity(LINE_BYTES / 4, pipe).lines();
        let mut unread = Vec::new();
        let mut read_requests = 0;

        for step in 0.. {
            // The end of the input must lose nothing.
            sender.take_if(|_| step == 200);

            for number in 0..rng.usize(1..5) {
                let Some(sender) = &sender else { break };
                let priority = if rng.u8(..4) == 0 { Priority::High } else { Priority::Low };
                let line = format!("{step} {number:<LINE_BYTES$}");

                sender.send((priority, line.clone().into())).unwrap();
                unread.push((line, priority, read_requests));
            }

            let Some(line) = lines.next_line().await.unwrap() else { break };
            let position = unread.iter().position(|(sent, ..)| *sent == line).unwrap();
            let (_, priority, read_before) = unread.remove(position);

            if priority == Priority::Low {
                assert_eq!(position, 0);
                read_requests += 1;
            } else {
                assert!(unread[..position].iter().all(|(_, earlier, _)| *earlier == Priority::Low));
                assert!(read_requests - read_before <= MAX_REQUESTS_AHEAD);
            }
        }
        assert!(unread.is_empty());
    }
}
