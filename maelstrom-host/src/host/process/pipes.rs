//! The tasks that read a node's output and its log.

use std::io;

use bytes::Bytes;
use tokio::{
    io::{AsyncBufRead, AsyncBufReadExt, AsyncRead, AsyncReadExt, BufReader},
    sync::mpsc,
};

use crate::{
    host::log::log_of_node,
    transport::{
        MAX_LINE_BYTES,
        budget::{Budget, Reservation},
    },
};

/// The capacity for output of the node that the host has not handled yet. Further output waits in the node.
const MAX_UNREAD_BYTES: usize = 8 << 20;
const MAX_LOG_LINE_BYTES: usize = 64 << 10;
/// What is kept of the end of a line that is too long. Its receiver may be named there.
pub(in crate::host) const TAIL_BYTES: usize = 4 << 10;
/// The size of the buffers for the node's pipes. It equals what the node's runtime reads at once.
pub(super) const BUFFER_BYTES: usize = 64 << 10;

pub(super) async fn read_output(
    stdout: impl AsyncRead + Unpin,
    lines: mpsc::Sender<(Bytes, Reservation)>,
) -> io::Result<()> {
    let mut stdout = BufReader::with_capacity(BUFFER_BYTES, stdout);
    let unread = Budget::new(MAX_UNREAD_BYTES);

    while let Some(line) = read_line(&mut stdout, MAX_LINE_BYTES, TAIL_BYTES).await? {
        let reservation = unread.reserve(line.len()).await;

        if lines.send((line.into_boxed_slice().into(), reservation)).await.is_err() {
            break;
        }
    }
    Ok(())
}

pub(super) async fn pass_on_log(stderr: impl AsyncRead + Unpin) -> io::Result<()> {
    let mut stderr = BufReader::new(stderr);

    while let Some(line) = read_line(&mut stderr, MAX_LOG_LINE_BYTES, 0).await? {
        log_of_node(&String::from_utf8_lossy(&line)).await;
    }
    Ok(())
}

/// Returns the next line, without its newline. For a line longer than `limit`, it returns the first `limit + 1` bytes, followed by
/// up to `tail_bytes` from the line's end.
async fn read_line(
    pipe: &mut (impl AsyncBufRead + Unpin),
    limit: usize,
    tail_bytes: usize,
) -> io::Result<Option<Vec<u8>>> {
    let mut line = Vec::new();
    if pipe.take(limit as u64 + 1).read_until(b'\n', &mut line).await? == 0 {
        return Ok(None);
    }

    let mut is_complete = line.pop_if(|last| *last == b'\n').is_some();
    while !is_complete {
        let read = pipe.take(1 << 20).read_until(b'\n', &mut line).await?;
        is_complete = read == 0 || line.pop_if(|last| *last == b'\n').is_some();

        let tail = line.len().saturating_sub(tail_bytes);
        if tail > limit + 1 {
            line.drain(limit + 1..tail);
        }
    }
    Ok(Some(line))
}
