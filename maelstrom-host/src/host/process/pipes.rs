//! The tasks that serve a node's three pipes.

use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use bytes::Bytes;
use tokio::{
    io::{AsyncBufRead, AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWriteExt, BufReader, BufWriter},
    process::ChildStdin,
    sync::mpsc,
};

use crate::{
    budget::{Budget, Reservation},
    host::log::log_of_node,
    transport::MAX_LINE_BYTES,
};

/// Further output waits in the node.
const MAX_UNREAD_BYTES: usize = 8 << 20;
/// What a waiting line takes besides its text.
pub(super) const BYTES_PER_LINE: usize = 256;
const MAX_LOG_LINE_BYTES: usize = 64 << 10;
/// As much as the runtime reads at once.
const BUFFER_BYTES: usize = 64 << 10;

pub(super) async fn write_input(
    mut waiting: mpsc::UnboundedReceiver<Bytes>,
    waiting_bytes: Arc<AtomicUsize>,
    stdin: ChildStdin,
) -> io::Result<()> {
    let mut stdin = BufWriter::with_capacity(BUFFER_BYTES, stdin);
    let mut lines = Vec::new();

    // The node syncs its disk once for all lines that it reads together.
    while waiting.recv_many(&mut lines, usize::MAX).await > 0 {
        for line in lines.drain(..) {
            stdin.write_all(&line).await?;
            stdin.write_all(b"\n").await?;
            waiting_bytes.fetch_sub(line.len() + BYTES_PER_LINE, Ordering::Relaxed);
        }
        stdin.flush().await?;
    }
    Ok(())
}

pub(super) async fn read_output(
    stdout: impl AsyncRead + Unpin,
    lines: mpsc::Sender<(Bytes, Reservation)>,
) -> io::Result<()> {
    let mut stdout = BufReader::with_capacity(BUFFER_BYTES, stdout);
    let unread = Budget::new(MAX_UNREAD_BYTES);

    while let Some(line) = read_line(&mut stdout, MAX_LINE_BYTES).await? {
        let reservation = unread.reserve(line.len()).await;

        if lines.send((line.into_boxed_slice().into(), reservation)).await.is_err() {
            break;
        }
    }
    Ok(())
}

pub(super) async fn pass_on_log(stderr: impl AsyncRead + Unpin) -> io::Result<()> {
    let mut stderr = BufReader::new(stderr);

    while let Some(line) = read_line(&mut stderr, MAX_LOG_LINE_BYTES).await? {
        log_of_node(&String::from_utf8_lossy(&line));
    }
    Ok(())
}

/// Returns the next line, without its newline. Of a line beyond the limit it returns a byte more than that.
async fn read_line(pipe: &mut (impl AsyncBufRead + Unpin), limit: usize) -> io::Result<Option<Vec<u8>>> {
    let mut line = Vec::new();
    if pipe.take(limit as u64 + 1).read_until(b'\n', &mut line).await? == 0 {
        return Ok(None);
    }

    let mut is_complete = line.pop_if(|last| *last == b'\n').is_some();
    while !is_complete {
        let mut skipped = Vec::new();
        pipe.take(1 << 20).read_until(b'\n', &mut skipped).await?;
        is_complete = skipped.last().is_none_or(|last| *last == b'\n');
    }
    Ok(Some(line))
}
