//! One run of the node's program. Tasks serve its pipes, because a node does not read its input while its output is blocked.

use std::{
    io,
    process::{ExitStatus, Stdio},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use maelstrom::{Error, Result};
use tokio::{
    io::{AsyncBufRead, AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWriteExt, BufReader, BufWriter},
    process::{Child, ChildStdin, Command},
    select,
    sync::mpsc,
    task::JoinHandle,
    time::timeout,
};

use super::{Hosting, log::log_of_node};
use crate::pieces::MAX_LINE_BYTES;

/// While this much input waits for a busy node, it gets no more,
const MAX_WAITING_BYTES: usize = 64 << 20;
/// and from this much on no requests of clients. So they leave room for its peers.
const MAX_WAITING_BYTES_FOR_CLIENTS: usize = 32 << 20;
/// What a waiting line takes besides its text.
const BYTES_PER_LINE: usize = 256;
const MAX_LOG_LINE_BYTES: usize = 64 << 10;
/// As much as the runtime reads at once.
const BUFFER_BYTES: usize = 64 << 10;
/// How long a node may go on after its output has ended.
const EXIT_TIME: Duration = Duration::from_secs(5);

pub(super) struct Process {
    child: Child,
    /// `None` once the input has ended.
    input: Option<mpsc::UnboundedSender<Bytes>>,
    waiting_bytes: Arc<AtomicUsize>,
    output: mpsc::Receiver<Bytes>,
    logging: JoinHandle<io::Result<()>>,
}

impl Process {
    pub(super) fn start(hosting: &Hosting) -> Result<Self> {
        let mut command = Command::new(&hosting.program);
        command.args(&hosting.arguments).env("MAELSTROM_DATA", &hosting.data);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        // Ctrl-C then reaches only the host, which stops the node cleanly.
        command.process_group(0);

        let mut child = command
            .spawn()
            .map_err(|error| Error::crash(format_args!("starting {}: {error}", hosting.program.display())))?;

        let (input, waiting) = mpsc::unbounded_channel();
        let (lines, output) = mpsc::channel(64);
        let waiting_bytes = Arc::default();

        tokio::spawn(write_input(
            waiting,
            Arc::clone(&waiting_bytes),
            child.stdin.take().expect("it is piped"),
        ));
        tokio::spawn(read_output(child.stdout.take().expect("it is piped"), lines));
        let logging = tokio::spawn(pass_on_log(child.stderr.take().expect("it is piped")));

        Ok(Self { child, input: Some(input), waiting_bytes, output, logging })
    }

    pub(super) fn check_room_for_client(&self) -> Result<()> {
        self.check_room(MAX_WAITING_BYTES_FOR_CLIENTS)
    }

    fn check_room(&self, limit: usize) -> Result<()> {
        if self.waiting_bytes.load(Ordering::Relaxed) >= limit {
            return Err(Error::temporarily_unavailable(format_args!(
                "the node is a slow consumer, for which {} MiB of messages wait",
                limit >> 20
            )));
        }
        Ok(())
    }

    /// After an error, the node never gets the line.
    pub(super) fn send(&self, line: Bytes) -> Result<()> {
        self.check_room(MAX_WAITING_BYTES)?;

        self.waiting_bytes.fetch_add(line.len() + BYTES_PER_LINE, Ordering::Relaxed);
        let sent = self.input.as_ref().and_then(|input| input.send(line).ok());
        sent.ok_or_else(|| Error::temporarily_unavailable("the node is stopping"))
    }

    /// Returns `None` at the end of the output. A line beyond the limit is cut a byte after it.
    pub(super) async fn next_line(&mut self) -> Option<Bytes> {
        self.output.recv().await
    }

    /// Ends the input, after what is waiting. That asks a node to stop.
    pub(super) fn end_input(&mut self) {
        self.input = None;
    }

    pub(super) fn kill(&mut self) {
        // It fails only if the program has ended.
        self.child.start_kill().ok();
    }

    /// Waits for the program's end without a limit, and drops its further output.
    pub(super) async fn wait(&mut self) {
        loop {
            select! {
                _ = self.child.wait() => return,
                Some(_) = self.output.recv() => {}
            }
        }
    }

    /// Waits for the program's end, and kills it if that takes too long.
    pub(super) async fn end(mut self) -> Result<ExitStatus> {
        self.end_input();
        self.output.close();

        if timeout(EXIT_TIME, self.child.wait()).await.is_err() {
            self.child.kill().await?;
        }

        // Its last words come before the host's. A child of the node may keep the pipe open.
        timeout(Duration::from_millis(200), self.logging).await.ok();
        Ok(self.child.wait().await?)
    }
}

async fn write_input(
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

async fn read_output(stdout: impl AsyncRead + Unpin, lines: mpsc::Sender<Bytes>) -> io::Result<()> {
    let mut stdout = BufReader::with_capacity(BUFFER_BYTES, stdout);

    while let Some(line) = read_line(&mut stdout, MAX_LINE_BYTES).await? {
        if lines.send(line.into()).await.is_err() {
            break;
        }
    }
    Ok(())
}

async fn pass_on_log(stderr: impl AsyncRead + Unpin) -> io::Result<()> {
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
