//! A host's second connection to NATS, for all that clients send and receive.
//!
//! The server passes on any bytes as a subject or a header. `async-nats` takes some of those for a broken connection, and splits
//! subjects where the server does not. So it can't carry clients' messages, and this module speaks the little of NATS's protocol that
//! they need. The library still chooses the server, and notices its failure: this connection follows that of the members.

mod handshake;
mod protocol;

use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use async_nats::Message;
use maelstrom::{Error, Result};
use tokio::{
    io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufWriter},
    select,
    sync::{Notify, mpsc},
    task::JoinHandle,
    time::{MissedTickBehavior, interval, timeout},
    try_join,
};

pub(super) use self::handshake::Handshake;
use self::protocol::{BUFFER_BYTES, Operation, Reader};
use crate::keepalive::PING_INTERVAL;

/// Further messages wait in the server.
const MAX_UNREAD_MESSAGES: usize = 256;
/// The host never waits for this connection, since its member's messages would wait too. So replies beyond this are refused.
const MAX_UNSENT_BYTES: usize = 128 << 20;
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// It does not reconnect, and ends when it is dropped.
pub(super) struct ClientConnection {
    input: mpsc::Receiver<Result<Message>>,
    output: mpsc::UnboundedSender<Command>,
    state: Arc<State>,
    task: JoinHandle<()>,
}

#[derive(Default)]
struct State {
    is_up: AtomicBool,
    unsent_bytes: AtomicUsize,
    pinged: Notify,
}

enum Command {
    Write(Vec<u8>),
    Close,
}

impl ClientConnection {
    /// Returns at once, and connects in the background.
    pub(super) fn begin(handshake: Handshake) -> Self {
        let (messages, input) = mpsc::channel(MAX_UNREAD_MESSAGES);
        let (output, commands) = mpsc::unbounded_channel();
        let state = Arc::<State>::default();
        let shared = Arc::clone(&state);

        let task = tokio::spawn(async move {
            let outcome = async {
                let (reader, writer) = handshake.perform().await?;

                shared.is_up.store(true, Ordering::Relaxed);
                try_join!(read(reader, &messages, &shared), write(writer, commands, &shared))
            }
            .await;

            shared.is_up.store(false, Ordering::Relaxed);
            if let Err(error) = outcome {
                messages.send(Err(error.into())).await.ok();
            }
        });
        Self { input, output, state, task }
    }

    pub(super) fn is_up(&self) -> bool {
        self.state.is_up.load(Ordering::Relaxed)
    }

    /// Returns a message without its headers, or an error for the log. Returns `None` once the connection has ended.
    pub(super) async fn next(&mut self) -> Option<Result<Message>> {
        self.input.recv().await
    }

    pub(super) fn subscribe(&self, id: usize, subject: &str, queue_group: Option<&str>) {
        self.send(format!("SUB {subject} {} {id}\r\n", queue_group.unwrap_or_default()).into());
    }

    /// What the server has already sent still arrives.
    pub(super) fn unsubscribe(&self, id: usize) {
        self.send(format!("UNSUB {id}\r\n").into());
    }

    /// The subject has to be a [client's inbox](crate::subjects::is_client_inbox), and the payload within the server's limit.
    pub(super) fn publish(&self, inbox: &str, payload: &[u8]) -> Result<()> {
        if self.state.unsent_bytes.load(Ordering::Relaxed) + payload.len() > MAX_UNSENT_BYTES {
            return Err(Error::timeout(format_args!(
                "the reply was dropped, because {} MiB of replies wait for the network",
                MAX_UNSENT_BYTES >> 20
            )));
        }

        let line = format!("PUB {inbox} {}\r\n", payload.len());
        self.send([line.as_bytes(), payload, b"\r\n"].concat());
        Ok(())
    }

    /// Waits a while for the server to read all replies, which it shows by closing its end.
    pub(super) async fn close(mut self) {
        self.output.send(Command::Close).ok();
        timeout(CLOSE_TIMEOUT, async { while self.next().await.is_some() {} }).await.ok();
    }

    fn send(&self, bytes: Vec<u8>) {
        self.state.unsent_bytes.fetch_add(bytes.len(), Ordering::Relaxed);

        // It fails only if the connection has ended, which `next` reports.
        self.output.send(Command::Write(bytes)).ok();
    }
}

impl Drop for ClientConnection {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn read(
    mut reader: Reader<impl AsyncRead + Unpin>,
    messages: &mpsc::Sender<Result<Message>>,
    state: &State,
) -> io::Result<()> {
    loop {
        match reader.next().await? {
            Operation::Message(message) => _ = messages.send(Ok(message)).await,
            Operation::Error(text) => _ = messages.send(Err(Error::crash(text))).await,
            Operation::Ping => state.pinged.notify_one(),
            Operation::Pong | Operation::Info(_) => {}
        }
    }
}

async fn write(
    writer: impl AsyncWrite + Unpin,
    mut commands: mpsc::UnboundedReceiver<Command>,
    state: &State,
) -> io::Result<()> {
    let mut writer = BufWriter::with_capacity(BUFFER_BYTES, writer);
    let mut pings = interval(PING_INTERVAL);
    pings.set_missed_tick_behavior(MissedTickBehavior::Delay);

    loop {
        select! {
            () = state.pinged.notified() => writer.write_all(b"PONG\r\n").await?,
            _ = pings.tick() => writer.write_all(b"PING\r\n").await?,
            command = commands.recv() => {
                let Some(Command::Write(bytes)) = command else { return writer.shutdown().await };

                writer.write_all(&bytes).await?;
                state.unsent_bytes.fetch_sub(bytes.len(), Ordering::Relaxed);
            }
        }

        if commands.is_empty() {
            writer.flush().await?;
        }
    }
}
