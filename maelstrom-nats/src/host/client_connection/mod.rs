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
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use async_nats::Message;
use bytes::Bytes;
use maelstrom::{Error, Result};
use tokio::{
    io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufWriter},
    select,
    sync::{Notify, mpsc},
    task::JoinHandle,
    time::{MissedTickBehavior, interval, timeout},
    try_join,
};
use tracing::warn;

pub(super) use self::handshake::Handshake;
use self::protocol::{BUFFER_BYTES, Operation, Reader};
use crate::{
    budget::{Budget, Reservation},
    keepalive::PING_INTERVAL,
};

/// Further messages wait in the server.
const MAX_UNREAD_MESSAGES: usize = 256;
const MAX_UNREAD_BYTES: usize = 16 << 20;
/// The host never waits for this connection, since its member's messages would wait too. So replies beyond this are refused.
const MAX_UNSENT_BYTES: usize = 128 << 20;
pub(super) const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// It does not reconnect, and ends when it is dropped.
pub(super) struct ClientConnection {
    input: mpsc::Receiver<Result<(Message, Reservation)>>,
    output: mpsc::UnboundedSender<Command>,
    unsent: Budget,
    state: Arc<State>,
    task: JoinHandle<mpsc::UnboundedReceiver<Command>>,
}

#[derive(Default)]
struct State {
    is_up: AtomicBool,
    pinged: Notify,
    /// The number of the ping that follows [`Command::Drain`], counted from 1.
    draining_ping: AtomicU64,
    drained: Notify,
}

enum Command {
    Write(Bytes),
    Drain,
    Close,
}

impl ClientConnection {
    /// Returns at once, and connects in the background.
    pub(super) fn begin(handshake: Handshake) -> Self {
        let (messages, input) = mpsc::channel(MAX_UNREAD_MESSAGES);
        let (output, mut commands) = mpsc::unbounded_channel();
        let state = Arc::<State>::default();
        let shared = Arc::clone(&state);

        let task = tokio::spawn(async move {
            let outcome = async {
                let (reader, writer) = handshake.perform().await?;

                shared.is_up.store(true, Ordering::Relaxed);
                try_join!(read(reader, &messages, &shared), write(writer, &mut commands, &shared))
            }
            .await;

            shared.is_up.store(false, Ordering::Relaxed);
            if let Err(error) = outcome {
                messages.send(Err(error.into())).await.ok();
            }

            // The unsent replies stay until the owner has seen the end, and can log their loss.
            commands
        });
        Self { input, output, unsent: Budget::new(MAX_UNSENT_BYTES), state, task }
    }

    pub(super) fn is_up(&self) -> bool {
        self.state.is_up.load(Ordering::Relaxed)
    }

    /// Returns a message without its headers, or an error for the log. Returns `None` once the connection has ended.
    pub(super) async fn next(&mut self) -> Option<Result<Message>> {
        Some(self.input.recv().await?.map(|(message, _)| message))
    }

    pub(super) fn subscribe(&self, id: usize, subject: &str, queue_group: Option<&str>) {
        self.send(format!("SUB {subject} {} {id}\r\n", queue_group.unwrap_or_default()).into());
    }

    /// What the server has already sent still arrives.
    pub(super) fn unsubscribe(&self, id: usize) {
        self.send(format!("UNSUB {id}\r\n").into());
    }

    /// Ends these subscriptions, and asks the server to confirm that.
    pub(super) fn drain(&self, ids: impl IntoIterator<Item = usize>) {
        for id in ids {
            self.unsubscribe(id);
        }
        self.output.send(Command::Drain).ok();
    }

    /// Like [`next`](Self::next), but returns `None` after all that the server has sent before it confirmed the [drain](Self::drain).
    pub(super) async fn next_until_drained(&mut self) -> Option<Result<Message>> {
        let state = Arc::clone(&self.state);

        select! {
            biased;
            message = self.next() => message,
            () = state.drained.notified() => None,
        }
    }

    /// The subject has to be a [client's inbox](crate::subjects::is_client_inbox), and the rest within the server's limit.
    pub(super) fn publish(&self, inbox: &str, headers: &str, payload: &[u8]) -> Result<()> {
        let start = match headers.len() {
            0 => format!("PUB {inbox} {}\r\n", payload.len()),
            bytes => format!("HPUB {inbox} {bytes} {}\r\n{headers}", bytes + payload.len()),
        };

        let Some(bytes) = self.unsent.admit([start.as_bytes(), payload, b"\r\n"].concat().into()) else {
            return Err(Error::timeout(format_args!(
                "the reply was dropped, because {} MiB of replies wait for the network",
                MAX_UNSENT_BYTES >> 20
            )));
        };
        self.send(bytes);
        Ok(())
    }

    /// Waits a while for the server to read all replies, which it shows by closing its end.
    pub(super) async fn close(mut self) {
        self.output.send(Command::Close).ok();
        timeout(CLOSE_TIMEOUT, async { while self.next().await.is_some() {} }).await.ok();
    }

    fn send(&self, bytes: Bytes) {
        // It fails only if the connection has ended, which `next` reports.
        self.output.send(Command::Write(bytes)).ok();
    }
}

impl Drop for ClientConnection {
    fn drop(&mut self) {
        if self.unsent.used() > 0 {
            warn!("replies to clients were dropped with the connection to NATS");
        }
        self.task.abort();
    }
}

async fn read(
    mut reader: Reader<impl AsyncRead + Unpin>,
    messages: &mpsc::Sender<Result<(Message, Reservation)>>,
    state: &State,
) -> io::Result<()> {
    let unread = Budget::new(MAX_UNREAD_BYTES);
    let mut pongs = 0;

    loop {
        match reader.next().await? {
            Operation::Message(message) => {
                let reservation = unread.reserve(message.length).await;
                messages.send(Ok((message, reservation))).await.ok();
            }
            Operation::Error(text) => _ = messages.send(Err(Error::crash(text))).await,
            Operation::Ping => state.pinged.notify_one(),
            Operation::Pong => {
                pongs += 1;
                if pongs == state.draining_ping.load(Ordering::Relaxed) {
                    state.drained.notify_one();
                }
            }
            Operation::Info(_) => {}
        }
    }
}

async fn write(
    writer: impl AsyncWrite + Unpin,
    commands: &mut mpsc::UnboundedReceiver<Command>,
    state: &State,
) -> io::Result<()> {
    let mut writer = BufWriter::with_capacity(BUFFER_BYTES, writer);
    let mut pings = interval(PING_INTERVAL);
    pings.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut sent_pings = 0;

    loop {
        select! {
            () = state.pinged.notified() => writer.write_all(b"PONG\r\n").await?,
            _ = pings.tick() => {
                sent_pings += 1;
                writer.write_all(b"PING\r\n").await?;
            }
            command = commands.recv() => match command {
                Some(Command::Write(bytes)) => writer.write_all(&bytes).await?,
                Some(Command::Drain) => {
                    state.draining_ping.store(sent_pings + 1, Ordering::Relaxed);
                    pings.reset_immediately();
                }
                Some(Command::Close) | None => return writer.shutdown().await,
            },
        }

        if commands.is_empty() {
            writer.flush().await?;
        }
    }
}
