//! One connection after its TLS handshake. Its queues are bounded in bytes, and it ends when the other side falls silent.

use std::{
    convert::Infallible,
    future::poll_fn,
    io,
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use futures_util::{StreamExt, future::poll_immediate};
use maelstrom::{Error, Result, driver_api::once::delays};
use tokio::{
    io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufReader, BufWriter, ReadHalf, WriteHalf, split},
    select,
    sync::{Mutex, mpsc},
    task::yield_now,
    time::{Instant, Interval, MissedTickBehavior, interval_at, sleep, timeout},
};
use tokio_util::codec::FramedRead;

use super::frame::{Frame, FrameDecoder, Kind, MAX_HEAD_BYTES};
use crate::{
    client::clock::Clock,
    transport::budget::{Budget, Reservation},
};

/// Each side sends a ping at this interval.
const TICK: Duration = Duration::from_secs(1);
/// The number of ticks without a received byte after which a connection ends. Counting ticks keeps a short stall of this side from
/// being blamed on the other.
const SILENT_TICKS: u32 = 5;
/// How long a frame may wait in the queue, and how long a write may wait for the other side to read.
const MAX_DELAY: Duration = Duration::from_secs(20);
/// A longer payload is *long*. It is written in pieces of this size.
pub(super) const SHORT_BYTES: usize = 64 << 10;
/// Short frames have a budget of their own, so that an error can still be queued behind long frames.
const MAX_UNSENT_SHORT_BYTES: usize = 16 << 20;
const MAX_UNSENT_LONG_BYTES: usize = 64 << 20;
/// The capacity for unsent replies to a client. The host's limit for all its clients takes effect long before this one.
const MAX_UNSENT_REPLY_BYTES: usize = 500 << 20;
const MAX_HELLO_BYTES: usize = 4 << 10;
/// A connection that has read this many frames without a pause waits for its next turn.
const FRAMES_PER_TURN: usize = 128;
/// A batch of calls fits into a buffer of this size, which is also the size of a TLS record.
const BUFFER_BYTES: usize = 16 << 10;
const FRAMES_PER_FLUSH: usize = 256;
const FLUSH_TIME: Duration = Duration::from_secs(2);
const FLUSH_INTERVAL: Duration = Duration::from_millis(1);

pub(super) trait Stream: AsyncRead + AsyncWrite + Send + Unpin + 'static {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin + 'static> Stream for S {}

pub(super) struct Connection {
    pub(super) input: Input,
    pub(super) output: Output,
}

pub(super) struct Input(FramedRead<ReadHalf<Box<dyn Stream>>, FrameDecoder>);

pub(super) struct Output(BufWriter<WriteHalf<Box<dyn Stream>>>);

/// Queues frames for a connection.
pub(super) struct Sender {
    queue: mpsc::UnboundedSender<Unsent>,
    max_payload: usize,
    short: Budget,
    long: Budget,
    replies: Budget,
    is_receiving_long: AtomicBool,
    /// The bytes that have arrived, and are in no [`Queue`] yet.
    unqueued: AtomicUsize,
}

struct Unsent {
    head: Vec<u8>,
    payload: Bytes,
    /// The time after which the frame is dropped instead of sent. `None` for a reply, which can do no harm by being late.
    deadline: Option<Instant>,
    _reservation: Reservation,
}

/// The queue into which connections put incoming frames, each tagged with the `T` of its connection. While the queue is full, the
/// connections read nothing.
pub(super) struct Queue<T> {
    frames: mpsc::UnboundedSender<(T, Frame, Reservation)>,
    budget: Budget,
    turn: Mutex<()>,
}

pub(super) type Received<T> = mpsc::UnboundedReceiver<(T, Frame, Reservation)>;

impl<T> Queue<T> {
    pub(super) fn new(max_bytes: usize) -> (Arc<Self>, Received<T>) {
        let (frames, received) = mpsc::unbounded_channel();
        (Arc::new(Self { frames, budget: Budget::new(max_bytes), turn: Mutex::new(()) }), received)
    }

    /// Waits for this connection's turn. Only one busy connection goes on in each round of the runtime's scheduler, since a
    /// heartbeat would otherwise wait for all of them.
    async fn wait_for_turn(&self) {
        let _turn = self.turn.lock().await;
        yield_now().await;
    }
}

impl Connection {
    pub(super) fn new(stream: impl Stream) -> Self {
        let (input, output) = split(Box::new(stream) as Box<dyn Stream>);
        let input = FramedRead::new(input, FrameDecoder { max_bytes: MAX_HELLO_BYTES });

        Self { input: Input(input), output: Output(BufWriter::with_capacity(BUFFER_BYTES, output)) }
    }

    /// Opens the connection for frames. Returns its sender, and the future that transfers frames until the connection ends and
    /// then yields the cause. `check` says whether to keep an incoming frame.
    pub(super) fn open<T: Clone>(
        mut self,
        max_payload: usize,
        queue: Arc<Queue<T>>,
        source: T,
        check: impl Fn(&Frame) -> Result<bool>,
    ) -> (Arc<Sender>, impl Future<Output = Error>) {
        self.input.0.decoder_mut().max_bytes = max_payload + MAX_HEAD_BYTES;

        let (frames, unsent) = mpsc::unbounded_channel();
        let sender = Arc::new(Sender {
            queue: frames,
            max_payload,
            short: Budget::new(MAX_UNSENT_SHORT_BYTES),
            long: Budget::new(MAX_UNSENT_LONG_BYTES),
            replies: Budget::new(MAX_UNSENT_REPLY_BYTES),
            is_receiving_long: AtomicBool::new(false),
            unqueued: AtomicUsize::new(0),
        });

        let shared = Arc::clone(&sender);
        let work = async move {
            let Err(error) = select! {
                end = self.input.receive(&shared, &queue, source, check) => end,
                end = self.output.send(unsent) => end,
            };
            error
        };
        (sender, work)
    }
}

impl Input {
    pub(super) async fn next(&mut self) -> Result<Frame> {
        self.next_counting(&AtomicUsize::new(0)).await
    }

    /// Reads the next frame, and keeps `buffered` equal to the number of bytes in the read buffer. This is cancel safe.
    async fn next_counting(&mut self, buffered: &AtomicUsize) -> Result<Frame> {
        let read = poll_fn(|cx| {
            let outcome = self.0.poll_next_unpin(cx);
            buffered.store(self.0.read_buffer().len(), Ordering::Relaxed);
            outcome
        });

        let outcome = read.await.unwrap_or_else(|| Err(io::ErrorKind::UnexpectedEof.into()));
        outcome.map_err(super::handshake::explain)?
    }

    async fn receive<T: Clone>(
        &mut self,
        sender: &Sender,
        queue: &Queue<T>,
        source: T,
        check: impl Fn(&Frame) -> Result<bool>,
    ) -> Result<Infallible> {
        let mut ticks = ticks();
        let mut clock = Clock::start();
        let mut last_event = Duration::ZERO;
        let (mut silent_ticks, mut buffered, mut frames_in_turn) = (0, 0, 0);

        loop {
            let pause = async {
                frames_in_turn = 0;
                ticks.tick().await
            };
            let frame = select! {
                biased;
                frame = self.next_counting(&sender.unqueued) => Some(frame?),
                _ = pause => None,
            };

            let now = clock.now();
            if now > last_event + delays::IN_CONNECTION {
                return Err(Error::temporarily_unavailable("this side has stalled"));
            }
            last_event = now;

            let has_grown = self.0.read_buffer().len() > buffered;
            buffered = self.0.read_buffer().len();
            sender.is_receiving_long.store(has_grown && frame.is_none(), Ordering::Relaxed);

            silent_ticks = if frame.is_some() || has_grown { 0 } else { silent_ticks + 1 };
            if silent_ticks >= SILENT_TICKS {
                return Err(Error::temporarily_unavailable("it has fallen silent"));
            }

            let Some(frame) = frame else { continue };

            if frame.kind != Kind::Ping && check(&frame)? {
                sender.unqueued.fetch_add(frame.payload.len(), Ordering::Relaxed);

                let reservation = queue.budget.reserve(frame.payload.len()).await;
                queue.frames.send((source.clone(), frame, reservation)).ok();
            }

            frames_in_turn += 1;
            if frames_in_turn == FRAMES_PER_TURN {
                queue.wait_for_turn().await;
                frames_in_turn = 0;
            }
        }
    }
}

impl Output {
    pub(super) async fn write(&mut self, frame: &Frame) -> Result<()> {
        self.append(&frame.head()?).await?;
        self.append(&frame.payload).await?;
        in_time(self.0.flush()).await
    }

    /// Writes queued frames and periodic pings until the connection fails. Frames that are waiting together are sent in one write.
    async fn send(&mut self, mut unsent: mpsc::UnboundedReceiver<Unsent>) -> Result<Infallible> {
        let mut ticks = ticks();
        let mut batch = Vec::new();

        loop {
            select! {
                _ = unsent.recv_many(&mut batch, FRAMES_PER_FLUSH) => {}
                _ = ticks.tick() => self.write(&Frame::new(Kind::Ping, 0, "")).await?,
            }

            // Each frame releases its reservation once it is written, but the last one only after the flush.
            let mut last = None;
            for frame in batch.drain(..) {
                if frame.deadline.is_none_or(|deadline| Instant::now() < deadline) {
                    self.append(&frame.head).await?;
                    self.append(&frame.payload).await?;
                }
                last = Some(frame);
            }

            in_time(self.0.flush()).await?;
            drop(last);
        }
    }

    async fn append(&mut self, bytes: &[u8]) -> Result<()> {
        for piece in bytes.chunks(SHORT_BYTES) {
            in_time(self.0.write_all(piece)).await?;
        }
        Ok(())
    }
}

impl Sender {
    /// Queues a frame. An error is definite: the frame will never be sent.
    pub(super) fn send(&self, frame: Frame) -> Result<()> {
        let max_delay = (frame.kind != Kind::Reply).then_some(MAX_DELAY);
        self.enqueue(self.budget_for(&frame), frame, max_delay)
    }

    /// Queues a frame that may carry an idempotency key. Its time in the queue is limited, so that it is not
    /// delivered after the key has expired.
    pub(super) fn send_keyed(&self, frame: Frame) -> Result<()> {
        self.enqueue(self.budget_for(&frame), frame, Some(delays::IN_CONNECTION))
    }

    /// Queues a reply to a client. Replies have a budget of their own and never expire: the request has
    /// already taken effect, so a burst must not cause its reply to be dropped.
    pub(super) fn send_to_client(&self, frame: Frame) -> Result<()> {
        self.enqueue(&self.replies, frame, None)
    }

    fn budget_for(&self, frame: &Frame) -> &Budget {
        if frame.payload.len() > SHORT_BYTES { &self.long } else { &self.short }
    }

    fn enqueue(&self, budget: &Budget, frame: Frame, max_delay: Option<Duration>) -> Result<()> {
        let bytes = frame.payload.len();
        if bytes > self.max_payload {
            return Err(Error::malformed_request(format_args!(
                "it has {bytes} bytes, but the limit is {} MiB",
                self.max_payload >> 20
            )));
        }

        let Some(reservation) = budget.try_reserve(bytes) else {
            return Err(Error::temporarily_unavailable(format_args!(
                "{} MiB of messages wait for the network",
                budget.used() >> 20
            )));
        };

        let deadline = max_delay.map(|delay| Instant::now() + delay);
        let unsent =
            Unsent { head: frame.head()?, payload: frame.payload, deadline, _reservation: reservation };

        self.queue.send(unsent).map_err(|_| Error::temporarily_unavailable("the connection has ended"))
    }

    /// Whether a long frame is on its way, in either direction.
    pub(super) fn is_congested(&self) -> bool {
        self.long.used() > 0 || self.is_receiving_long.load(Ordering::Relaxed)
    }

    pub(super) fn unsent_bytes(&self) -> usize {
        self.short.used() + self.long.used() + self.replies.used()
    }

    /// Returns the bytes that wait in this connection, in both directions.
    pub(super) fn held_bytes(&self) -> usize {
        self.unsent_bytes() + self.unqueued.load(Ordering::Relaxed)
    }

    /// Waits a while for the queued frames to leave the process.
    pub(super) async fn flush(&self) {
        let end = Instant::now() + FLUSH_TIME;
        yield_now().await;

        while self.unsent_bytes() > 0 && Instant::now() < end {
            sleep(FLUSH_INTERVAL).await;
        }
    }

    pub(super) async fn closed(&self) {
        self.queue.closed().await;
    }
}

/// Wraps a socket in a read buffer, since rustls alone would read only 4 KiB at a time.
pub(super) fn buffered(socket: impl Stream) -> impl Stream {
    BufReader::with_capacity(BUFFER_BYTES, socket)
}

fn ticks() -> Interval {
    let mut ticks = interval_at(Instant::now() + TICK, TICK);

    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    ticks
}

async fn in_time(write: impl Future<Output = io::Result<()>>) -> Result<()> {
    // Nearly each write ends at once, and needs no timer.
    let mut write = pin!(write);
    if let Some(outcome) = poll_immediate(&mut write).await {
        return outcome.map_err(super::handshake::explain);
    }

    let outcome = timeout(MAX_DELAY, write)
        .await
        .map_err(|_| Error::temporarily_unavailable("it has stopped reading"))?;
    outcome.map_err(super::handshake::explain)
}

#[cfg(test)]
mod tests {
    use tokio::io::duplex;

    use super::*;

    #[tokio::test]
    async fn a_flood_on_many_connections_leaves_other_tasks_their_turns() -> Result<()> {
        const CONNECTIONS: usize = 30;
        const TURNS: usize = 10;

        let flood = Frame::new(Kind::Request, 0, "").head()?.repeat(TURNS * FRAMES_PER_TURN);
        let (queue, received) = Queue::new(64 << 20);
        let mut clients = Vec::new();

        for _ in 0..CONNECTIONS {
            let (mut client, host) = duplex(flood.len());
            client.write_all(&flood).await?;

            tokio::spawn(Connection::new(host).open(0, Arc::clone(&queue), (), |_| Ok(true)).1);
            clients.push(client);
        }

        let mut rounds = 0;
        while received.len() < CONNECTIONS * TURNS * FRAMES_PER_TURN {
            yield_now().await;
            rounds += 1;
        }

        assert!(rounds > CONNECTIONS * TURNS / 3, "{rounds}");
        Ok(())
    }
}
