//! A wrapper of one client's socket, which detects whether that client is idle or has disconnected.

use std::{
    io::{self, IoSlice},
    pin::Pin,
    sync::{Mutex, MutexGuard, PoisonError},
    task::{Context, Poll, ready},
    time::{Duration, Instant},
};

use tokio::{io::AsyncWrite, net::TcpStream, select, time::sleep};

/// How long a client still counts as connected after it has closed its sending side. A client that has closed only that side can't
/// be distinguished from one that has left.
const HALF_CLOSE_TIME: Duration = Duration::from_secs(3);

/// A connection's socket, with the time since which it is idle. I/O works through a shared reference, so the socket can be watched
/// while hyper uses it.
pub(super) struct Socket<'s> {
    stream: &'s TcpStream,
    /// Since when the connection has been idle. `None` while the client waits for a response.
    idle_since: Mutex<Option<Instant>>,
}

impl<'s> Socket<'s> {
    pub(super) fn new(stream: &'s TcpStream) -> Self {
        stream.set_nodelay(true).ok();
        Self { stream, idle_since: Mutex::new(Some(Instant::now())) }
    }

    /// Awaits the response to a request, unless the client leaves.
    pub(super) async fn while_connected<T>(&self, response: impl Future<Output = T>) -> Option<T> {
        *self.idle_since() = None;
        let response = select! {
            biased;
            response = response => Some(response),
            () = self.until_closed() => None,
        };

        *self.idle_since() = Some(Instant::now());
        response
    }

    /// Waits until the client has had no open request, and has read nothing, for `time`. The timeout of hyper does not cover a
    /// client that stops reading.
    pub(super) async fn until_idle(&self, time: Duration) {
        let idle_time = || self.idle_since().map_or(Duration::ZERO, |since| since.elapsed());

        while let Some(rest) = time.checked_sub(idle_time()) {
            sleep(rest).await;
        }
    }

    fn idle_since(&self) -> MutexGuard<'_, Option<Instant>> {
        self.idle_since.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn until_closed(&self) {
        loop {
            sleep(HALF_CLOSE_TIME).await;

            if matches!(self.stream.peek(&mut [0]).await, Ok(0) | Err(_)) {
                return;
            }
        }
    }
}

impl AsyncWrite for &Socket<'_> {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(cx, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        loop {
            ready!(self.stream.poll_write_ready(cx))?;

            match self.stream.try_write_vectored(slices) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                written => {
                    if let Some(since) = &mut *self.idle_since() {
                        *since = Instant::now();
                    }
                    return Poll::Ready(written);
                }
            }
        }
    }

    /// Reports support for vectored writes. Without it, the HTTP library would copy each body, and no budget
    /// would count that copy.
    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    /// Does nothing. Shutting down is left to the owner of the stream.
    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}
