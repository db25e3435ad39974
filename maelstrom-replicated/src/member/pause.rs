//! Pauses the service on its leader. During a pause, requests wait, no timer fires, and no batch begins its
//! commit.

use std::cell::{Cell, RefCell};

use crate::{link::Peer, runtime::Signal, wire::Packet};

#[derive(Default)]
pub(super) struct Pause {
    is_on: Cell<bool>,
    /// The requests that wait for the pause to end. They need no limit here: a pause lasts for a few round
    /// trips, and each member limits its unanswered requests.
    pub(super) packets: RefCell<Vec<(Peer, Packet)>>,
    pub(super) ended: Signal,
}

/// Ends the pause when it is dropped.
pub(super) struct Paused<'p>(&'p Pause);

impl Pause {
    pub(super) fn begin(&self) -> Paused<'_> {
        self.is_on.set(true);
        Paused(self)
    }

    pub(super) fn is_on(&self) -> bool {
        self.is_on.get()
    }

    /// Whether a new request has to wait: during a pause, and while requests from a pause are still queued, which it must not
    /// overtake.
    pub(super) fn holds_requests(&self) -> bool {
        self.is_on() || !self.packets.borrow().is_empty()
    }

    /// Waits until the pause ends. Only the task that runs the service may call this, because the signal
    /// wakes one task.
    pub(super) async fn end(&self) {
        while self.is_on() {
            self.ended.wait().await;
        }
    }
}

impl Drop for Paused<'_> {
    fn drop(&mut self) {
        self.0.is_on.set(false);
        self.0.ended.raise();
    }
}
