//! A host's second connection to NATS, for all that clients send and receive.
//!
//! The server passes on any bytes as a subject or a header. `async-nats` mistakes some of those for a broken
//! connection, and splits subjects where the server does not. So it can't carry clients' messages, and this
//! module speaks the little of NATS's protocol that they need. The library still chooses the server, and
//! notices its failure: this connection follows that of the members.

mod handshake;
mod protocol;
mod survey;

use std::{
    io,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use async_nats::{Message, ServerInfo};
use bytes::Bytes;
use maelstrom::{Error, Result};
use maelstrom_host::__private::{Budget, Reservation};
use tokio::{
    io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufWriter},
    select,
    sync::{Notify, mpsc},
    task::JoinHandle,
    time::{MissedTickBehavior, interval, timeout},
    try_join,
};
use tracing::warn;

use self::protocol::{BUFFER_BYTES, Operation, Reader};
pub(super) use self::{handshake::Handshake, protocol::Violation, survey::Surveyor};
use crate::keepalive::PING_INTERVAL;

/// The capacity of the queue of incoming messages. Further messages wait in the server.
const MAX_UNREAD_MESSAGES: usize = 256;
const MAX_UNREAD_BYTES: usize = 16 << 20;
/// The capacity for unsent replies, beyond which replies are refused. The host never waits for this connection, since its member's
/// messages would wait too.
const MAX_UNSENT_BYTES: usize = 128 << 20;
pub(super) const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// A host's connection to NATS for its clients' messages. It does not reconnect, and closes when it is
/// dropped.
pub(super) struct ClientConnection {
    input: mpsc::Receiver<(Incoming, Option<Reservation>)>,
    /// Distinguishes this connection from the host's other connections.
    pub(super) id: u32,
    output: mpsc::UnboundedSender<Command>,
    unsent: Budget,
    state: Arc<State>,
    task: JoinHandle<mpsc::UnboundedReceiver<Command>>,
}

pub(super) enum Incoming {
    /// A message, without its headers.
    Message(Message),
    Error(String),
    /// The server has handled all that was sent before this [mark](ClientConnection::mark).
    Mark(Mark),
}

#[derive(Clone, Copy)]
pub(super) enum Mark {
    Probe,
    Drain,
}

#[derive(Default)]
struct State {
    is_up: AtomicBool,
    is_lame_duck: AtomicBool,
    server_id: OnceLock<String>,
    max_payload: AtomicUsize,
    pinged: Notify,
}

enum Command {
    Write(Bytes),
    Ping(Option<Mark>),
    Close,
}

impl State {
    fn note(&self, info: &ServerInfo) {
        if *self.server_id.get_or_init(|| info.server_id.clone()) == info.server_id {
            self.max_payload.store(info.max_payload, Ordering::Relaxed);
            self.is_lame_duck.fetch_or(info.lame_duck_mode, Ordering::Relaxed);
        }
    }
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
                let (reader, writer, info) = handshake.perform().await?;
                shared.note(&info);
                shared.is_up.store(true, Ordering::Relaxed);

                // One entry for each ping that the server has yet to answer.
                let (pings, unanswered) = mpsc::unbounded_channel();
                try_join!(
                    read(reader, &messages, unanswered, &shared),
                    write(writer, &mut commands, pings, &shared)
                )
            }
            .await;

            shared.is_up.store(false, Ordering::Relaxed);
            if let Err(error) = outcome {
                messages.send((Incoming::Error(error.to_string()), None)).await.ok();
            }

            // The unsent replies stay until the owner has seen the end, and can log their loss.
            commands
        });
        Self { id: rand::random(), input, output, unsent: Budget::new(MAX_UNSENT_BYTES), state, task }
    }

    pub(super) fn is_up(&self) -> bool {
        self.state.is_up.load(Ordering::Relaxed)
    }

    pub(super) fn is_lame_duck(&self) -> bool {
        self.state.is_lame_duck.load(Ordering::Relaxed)
    }

    pub(super) fn max_payload(&self) -> Option<usize> {
        self.is_up().then(|| self.state.max_payload.load(Ordering::Relaxed))
    }

    /// Learns the server's current `max_payload` through a temporary connection, in the background. A configuration reload changes
    /// the limit of all connections, but the server tells only new ones.
    pub(super) fn update_max_payload(&self, handshake: Handshake) {
        let state = Arc::clone(&self.state);

        tokio::spawn(async move {
            if let Ok((.., info)) = handshake.perform().await
                && state.is_up.load(Ordering::Relaxed)
            {
                state.note(&info);
            }
        });
    }

    /// Returns `None` once the connection has ended.
    pub(super) async fn next(&mut self) -> Option<Incoming> {
        self.input.recv().await.map(|(incoming, _)| incoming)
    }

    pub(super) fn subscribe(&self, id: usize, subject: &str, queue_group: Option<&str>) {
        self.send(format!("SUB {subject} {} {id}\r\n", queue_group.unwrap_or_default()).into());
    }

    /// Ends a subscription. Messages that the server has already sent still arrive.
    pub(super) fn unsubscribe(&self, id: usize) {
        self.send(format!("UNSUB {id}\r\n").into());
    }

    pub(super) fn mark(&self, mark: Mark) {
        self.output.send(Command::Ping(Some(mark))).ok();
    }

    pub(super) fn publish_empty(&self, subject: &str) {
        self.send(format!("PUB {subject} 0\r\n\r\n").into());
    }

    /// Queues a reply. The subject has to be a [client's inbox](crate::subjects::is_client_inbox), and the headers and the payload
    /// have to fit the server's limit.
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
        // Sending fails only if the connection has ended, which `next` reports.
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
    messages: &mpsc::Sender<(Incoming, Option<Reservation>)>,
    mut pings: mpsc::UnboundedReceiver<Option<Mark>>,
    state: &State,
) -> io::Result<()> {
    let unread = Budget::new(MAX_UNREAD_BYTES);

    loop {
        match reader.next().await? {
            Operation::Message(message) => {
                let reservation = unread.reserve(message.length).await;
                messages.send((Incoming::Message(message), Some(reservation))).await.ok();
            }
            Operation::Error(text) => _ = messages.send((Incoming::Error(text), None)).await,
            Operation::Ping => state.pinged.notify_one(),
            Operation::Pong => {
                if let Ok(Some(mark)) = pings.try_recv() {
                    messages.send((Incoming::Mark(mark), None)).await.ok();
                }
            }
            Operation::Info(info) => state.note(&serde_json::from_slice(&info)?),
        }
    }
}

async fn write(
    writer: impl AsyncWrite + Unpin,
    commands: &mut mpsc::UnboundedReceiver<Command>,
    pings: mpsc::UnboundedSender<Option<Mark>>,
    state: &State,
) -> io::Result<()> {
    let mut writer = BufWriter::with_capacity(BUFFER_BYTES, writer);
    let mut ticks = interval(PING_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);

    loop {
        let command = select! {
            () = state.pinged.notified() => Command::Write("PONG\r\n".into()),
            _ = ticks.tick() => Command::Ping(None),
            command = commands.recv() => command.unwrap_or(Command::Close),
        };

        match command {
            Command::Write(bytes) => writer.write_all(&bytes).await?,
            Command::Ping(mark) => {
                pings.send(mark).ok();
                writer.write_all(b"PING\r\n").await?;
            }
            Command::Close => return writer.shutdown().await,
        }

        if commands.is_empty() {
            writer.flush().await?;
        }
    }
}
