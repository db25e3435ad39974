//! The socket of one client, which knows whether that client is idle or has left.

use std::{
    io::{self, IoSlice},
    pin::Pin,
    task::{Context, Poll, ready},
    time::Duration,
};

use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::TcpStream,
    select,
    sync::watch,
    time::{sleep, timeout},
};

/// A client that has closed only its sending side looks like one that has left. So both count as present for this long.
const HALF_CLOSE_TIME: Duration = Duration::from_secs(3);

/// A shared reference reads and writes, so the socket can be watched while the library has it.
pub(super) struct Socket<'s> {
    stream: &'s TcpStream,
    /// Whether the client waits for a response. It also announces each write.
    is_busy: watch::Sender<bool>,
}

impl<'s> Socket<'s> {
    pub(super) fn new(stream: &'s TcpStream) -> Self {
        stream.set_nodelay(true).ok();
        Self { stream, is_busy: watch::Sender::new(false) }
    }

    /// Awaits the response to a request, unless the client leaves.
    pub(super) async fn while_connected<T>(&self, response: impl Future<Output = T>) -> Option<T> {
        self.is_busy.send_replace(true);
        let response = select! {
            biased;
            response = response => Some(response),
            () = self.until_closed() => None,
        };

        self.is_busy.send_replace(false);
        response
    }

    /// Returns once the client has for this long neither had an open request nor read anything. The library's own timeout does not
    /// cover a client that stops reading.
    pub(super) async fn until_idle(&self, time: Duration) {
        let mut changes = self.is_busy.subscribe();
        while timeout(time, changes.changed()).await.is_ok() || *self.is_busy.borrow() {}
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

impl AsyncRead for &Socket<'_> {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        loop {
            ready!(self.stream.poll_read_ready(cx))?;

            match self.stream.try_read_buf(buffer) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                read => return Poll::Ready(read.map(drop)),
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
                    self.is_busy.send_modify(|_| {});
                    return Poll::Ready(written);
                }
            }
        }
    }

    /// Otherwise the library would copy each body, and no budget would count that copy.
    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    /// That is left to the owner of the stream.
    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}
