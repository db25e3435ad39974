//! Handles the signals that ask a program to stop. A signal that is ignored at startup, as with `nohup`,
//! stays ignored.

use std::{future::poll_fn, io, task::Poll};

use maelstrom::driver_api::ignored_signals::is_ignored;
use tokio::signal::unix::{Signal, SignalKind, signal};

pub(crate) struct Signals(Vec<(SignalKind, Signal)>);

impl Signals {
    pub(crate) fn catch() -> io::Result<Self> {
        let kinds = [SignalKind::terminate(), SignalKind::interrupt(), SignalKind::hangup()];
        let heeded = kinds.into_iter().filter(|kind| !is_ignored(kind.as_raw_value()));

        heeded.map(|kind| Ok((kind, signal(kind)?))).collect::<io::Result<_>>().map(Self)
    }

    pub(crate) async fn next(&mut self) {
        self.next_number().await;
    }

    pub(crate) async fn next_number(&mut self) -> i32 {
        poll_fn(|cx| {
            let come =
                self.0.iter_mut().find_map(|(kind, signal)| signal.poll_recv(cx).is_ready().then_some(*kind));
            come.map_or(Poll::Pending, |kind| Poll::Ready(kind.as_raw_value()))
        })
        .await
    }
}
