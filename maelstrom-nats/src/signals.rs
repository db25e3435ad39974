//! The signals that ask a program to stop.

use std::io;

use tokio::{
    select,
    signal::unix::{Signal, SignalKind, signal},
};

pub(crate) struct Signals {
    terminations: Signal,
    interrupts: Signal,
    hangups: Signal,
}

impl Signals {
    pub(crate) fn catch() -> io::Result<Self> {
        Ok(Self {
            terminations: signal(SignalKind::terminate())?,
            interrupts: signal(SignalKind::interrupt())?,
            hangups: signal(SignalKind::hangup())?,
        })
    }

    pub(crate) async fn next(&mut self) {
        select! {
            _ = self.terminations.recv() => {}
            _ = self.interrupts.recv() => {}
            _ = self.hangups.recv() => {}
        }
    }
}
