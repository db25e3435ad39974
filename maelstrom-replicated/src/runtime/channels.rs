//! The queues and the lock that openraft asks of a runtime, for one thread.

use std::{
    cell::{Cell, RefCell},
    collections::VecDeque,
    future::poll_fn,
    ops::Deref,
    rc::{Rc, Weak},
    task::{Context, Poll, Waker},
};

use maelstrom::{lock, oneshot};
use openraft::rt::{self, SendError, TryRecvError};

pub(crate) struct Channels;

/// What both ends of a channel share.
pub(super) struct Shared<T> {
    pub(super) content: RefCell<T>,
    pub(super) is_closed: Cell<bool>,
    waiting: RefCell<Vec<Waker>>,
}

/// Closes its channel when it is dropped.
pub(super) struct End<T>(pub(super) Rc<Shared<T>>);

struct Queue<T> {
    items: VecDeque<T>,
    capacity: usize,
}

pub(crate) struct Sender<T>(Rc<End<Queue<T>>>);
pub(crate) struct WeakSender<T>(Weak<End<Queue<T>>>);
pub(crate) struct Receiver<T>(End<Queue<T>>);
pub(crate) struct OneshotSender<T>(oneshot::Sender<T>);
pub(crate) struct Lock<T>(lock::Mutex<T>);

impl<T> Shared<T> {
    pub(super) fn new(content: T) -> Rc<Self> {
        Rc::new(Self { content: content.into(), is_closed: Cell::new(false), waiting: RefCell::default() })
    }

    pub(super) fn wait<R>(&self, cx: &Context<'_>) -> Poll<R> {
        let mut waiting = self.waiting.borrow_mut();

        if !waiting.iter().any(|waker| waker.will_wake(cx.waker())) {
            waiting.push(cx.waker().clone());
        }
        Poll::Pending
    }

    pub(super) fn wake_all(&self) {
        self.waiting.borrow_mut().drain(..).for_each(Waker::wake);
    }
}

impl<T> Deref for End<T> {
    type Target = Shared<T>;

    fn deref(&self) -> &Shared<T> {
        &self.0
    }
}

impl<T> Drop for End<T> {
    fn drop(&mut self) {
        self.is_closed.set(true);
        self.wake_all();
    }
}

impl<T> Queue<T> {
    fn is_full(&self) -> bool {
        self.items.len() >= self.capacity
    }
}

impl rt::Mpsc for Channels {
    type Sender<T> = Sender<T>;
    type Receiver<T> = Receiver<T>;
    type WeakSender<T> = WeakSender<T>;

    fn channel<T>(capacity: usize) -> (Sender<T>, Receiver<T>) {
        let shared = Shared::new(Queue { items: VecDeque::new(), capacity: capacity.max(1) });
        (Sender(Rc::new(End(Rc::clone(&shared)))), Receiver(End(shared)))
    }
}

impl<T> rt::MpscSender<Channels, T> for Sender<T> {
    async fn send(&self, item: T) -> Result<(), SendError<T>> {
        let Self(queue) = self;
        let has_to_wait = || !queue.is_closed.get() && queue.content.borrow().is_full();
        poll_fn(|cx| if has_to_wait() { queue.wait(cx) } else { Poll::Ready(()) }).await;

        if queue.is_closed.get() {
            return Err(SendError(item));
        }
        queue.content.borrow_mut().items.push_back(item);
        queue.wake_all();
        Ok(())
    }

    fn downgrade(&self) -> WeakSender<T> {
        WeakSender(Rc::downgrade(&self.0))
    }
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        Self(Rc::clone(&self.0))
    }
}

impl<T> rt::MpscWeakSender<Channels, T> for WeakSender<T> {
    fn upgrade(&self) -> Option<Sender<T>> {
        self.0.upgrade().map(Sender)
    }
}

impl<T> Clone for WeakSender<T> {
    fn clone(&self) -> Self {
        Self(Weak::clone(&self.0))
    }
}

impl<T> rt::MpscReceiver<T> for Receiver<T> {
    fn recv(&mut self) -> impl Future<Output = Option<T>> {
        poll_fn(|cx| match self.try_recv() {
            Err(TryRecvError::Empty) => self.0.wait(cx),
            result => Poll::Ready(result.ok()),
        })
    }

    fn try_recv(&mut self) -> Result<T, TryRecvError> {
        let Self(queue) = self;
        if queue.content.borrow().is_full() {
            queue.wake_all();
        }

        let item = queue.content.borrow_mut().items.pop_front();
        item.ok_or(if queue.is_closed.get() { TryRecvError::Disconnected } else { TryRecvError::Empty })
    }
}

impl<T> Drop for Receiver<T> {
    fn drop(&mut self) {
        // An item may hold the sender of a reply, whose receiver would wait for ever.
        let items = std::mem::take(&mut self.0.content.borrow_mut().items);
        drop(items);
    }
}

impl rt::Oneshot for Channels {
    type Sender<T> = OneshotSender<T>;
    type Receiver<T> = oneshot::Receiver<T>;
    type ReceiverError = oneshot::Canceled;

    fn channel<T>() -> (OneshotSender<T>, oneshot::Receiver<T>) {
        let (sender, receiver) = oneshot::channel();
        (OneshotSender(sender), receiver)
    }
}

impl<T> rt::OneshotSender<T> for OneshotSender<T> {
    fn send(self, value: T) -> Result<(), T> {
        self.0.send(value)
    }
}

impl<T: 'static> rt::Mutex<T> for Lock<T> {
    type Guard<'a> = lock::MutexGuard<'a, T>;

    fn new(value: T) -> Self {
        Self(lock::Mutex::new(value))
    }

    fn lock(&self) -> impl Future<Output = Self::Guard<'_>> {
        self.0.lock()
    }
}
