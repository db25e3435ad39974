//! A channel that keeps only its last value, for one thread.

use std::{cell::Ref, future::poll_fn, rc::Rc, task::Poll};

use openraft::rt::{self, RecvError, watch::SendError};

use super::channels::{Channels, End, Shared};

struct Versioned<T> {
    value: T,
    version: u64,
}

pub(crate) struct Publisher<T>(Rc<End<Versioned<T>>>);

pub(crate) struct Watcher<T> {
    shared: Rc<Shared<Versioned<T>>>,
    seen_version: u64,
}

impl rt::Watch for Channels {
    type Sender<T> = Publisher<T>;
    type Receiver<T> = Watcher<T>;
    type Ref<'a, T: 'a> = Ref<'a, T>;

    fn channel<T>(value: T) -> (Publisher<T>, Watcher<T>) {
        let shared = Shared::new(Versioned { value, version: 0 });
        (Publisher(Rc::new(End(Rc::clone(&shared)))), Watcher { shared, seen_version: 0 })
    }
}

impl<T> rt::WatchSender<Channels, T> for Publisher<T> {
    fn send(&self, value: T) -> Result<(), SendError<T>> {
        let End(shared) = &*self.0;
        let has_watchers = Rc::strong_count(shared) > 1;
        if !has_watchers {
            return Err(SendError(value));
        }

        self.send_if_modified(|old| {
            *old = value;
            true
        });
        Ok(())
    }

    fn send_if_modified<F: FnOnce(&mut T) -> bool>(&self, modify: F) -> bool {
        let mut content = self.0.content.borrow_mut();
        let is_modified = modify(&mut content.value);

        if is_modified {
            content.version += 1;
            self.0.wake_all();
        }
        is_modified
    }

    fn borrow_watched(&self) -> Ref<'_, T> {
        Ref::map(self.0.content.borrow(), |content| &content.value)
    }

    fn subscribe(&self) -> Watcher<T> {
        let End(shared) = &*self.0;
        Watcher { shared: Rc::clone(shared), seen_version: shared.content.borrow().version }
    }
}

impl<T> Watcher<T> {
    /// Returns whether there was a change to see.
    fn mark_as_seen(&mut self) -> bool {
        let version = self.shared.content.borrow().version;
        std::mem::replace(&mut self.seen_version, version) != version
    }
}

impl<T> rt::WatchReceiver<Channels, T> for Watcher<T> {
    fn changed(&mut self) -> impl Future<Output = Result<(), RecvError>> {
        poll_fn(|cx| {
            if self.mark_as_seen() {
                Poll::Ready(Ok(()))
            } else if self.shared.is_closed.get() {
                Poll::Ready(Err(RecvError(())))
            } else {
                self.shared.wait(cx)
            }
        })
    }

    fn borrow_watched(&self) -> Ref<'_, T> {
        Ref::map(self.shared.content.borrow(), |content| &content.value)
    }

    fn borrow_and_update(&mut self) -> Ref<'_, T> {
        self.mark_as_seen();
        self.borrow_watched()
    }
}

impl<T> Clone for Publisher<T> {
    fn clone(&self) -> Self {
        Self(Rc::clone(&self.0))
    }
}

impl<T> Clone for Watcher<T> {
    fn clone(&self) -> Self {
        Self { shared: Rc::clone(&self.shared), seen_version: self.seen_version }
    }
}
