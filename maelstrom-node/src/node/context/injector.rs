//! Injection of events into a node from other threads.

use std::{
    any::Any,
    collections::VecDeque,
    fmt,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use crate::{
    node::{
        any_node::{AnyEvent, Event},
        atomic::Ticket,
    },
    shared_state::Waker,
};

/// The maximum number of queued events. The node takes all of them at each step.
const MAX_QUEUED_EVENTS: usize = 65_536;

/// Injects events into a node from any thread. Made by [`Context::injector`](crate::Context::injector).
///
/// The node handles injected events in order, on its own thread, between messages. An injector does not keep
/// the node running, and injecting fails once the node has ended.
///
/// ```
/// # use maelstrom::Context;
/// # #[derive(Default)]
/// # struct Member;
/// # #[maelstrom::node]
/// # impl Member {
/// #     #[event]
/// #     fn election(&mut self) {}
/// # }
/// fn elect_on_signal(ctx: &Context<Member>, signals: std::sync::mpsc::Receiver<()>) {
///     let injector = ctx.injector();
///     std::thread::spawn(move || {
///         // Injecting fails once the node has ended.
///         while signals.recv().is_ok() && injector.inject(MemberEvent::Election).is_ok() {}
///     });
/// }
/// ```
pub struct Injector<E>(Arc<Inbox<E>>);

struct Inbox<E> {
    /// `None` if the node has ended.
    events: Mutex<Option<VecDeque<Injected<E>>>>,
    waker: Waker,
}

struct Injected<E> {
    event: E,
    /// The ticket of the transaction that injected the event, if a handler of an atomic node did.
    ticket: Option<Ticket>,
}

/// The node's own injector, from which the engine takes the events.
pub(super) trait AnyInjector: Any {
    /// Returns whether there is another injector for this node.
    fn is_shared(&self) -> bool;

    fn pop(&self) -> Option<AnyEvent>;

    fn len(&self) -> usize;

    /// Refuses further events, and drops those that are queued.
    fn close(&self);
}

/// The error of [`Injector::inject`]. It contains the event.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum InjectError<E> {
    /// The node has ended.
    Closed(E),
    /// 65,536 events are queued already.
    Full(E),
}

impl<E> Injector<E> {
    /// Queues an event for the node.
    ///
    /// # Errors
    /// If the node has ended, or the queue is full.
    pub fn inject(&self, event: E) -> Result<(), InjectError<E>> {
        {
            let mut inbox = self.lock();
            let Some(events) = &mut *inbox else { return Err(InjectError::Closed(event)) };
            if events.len() >= MAX_QUEUED_EVENTS {
                return Err(InjectError::Full(event));
            }
            events.push_back(Injected { event, ticket: Ticket::current() });
        }
        (self.0.waker)();
        Ok(())
    }

    pub(super) fn new(waker: &Waker) -> Self {
        Self(Arc::new(Inbox { events: Mutex::new(Some(VecDeque::new())), waker: Arc::clone(waker) }))
    }

    /// Ignores poisoning: nothing that can panic runs under the lock.
    fn lock(&self) -> MutexGuard<'_, Option<VecDeque<Injected<E>>>> {
        self.0.events.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<E: Event> AnyInjector for Injector<E> {
    fn is_shared(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }

    fn pop(&self) -> Option<AnyEvent> {
        loop {
            let Injected { event, ticket } = self.lock().as_mut()?.pop_front()?;

            if !ticket.is_some_and(|ticket| ticket.is_undone()) {
                return Some(Box::new(event));
            }
        }
    }

    fn len(&self) -> usize {
        self.lock().as_ref().map_or(0, VecDeque::len)
    }

    fn close(&self) {
        // Not dropped while locked: an event may inject another in its `Drop`.
        let events = self.lock().take();
        drop(events);
    }
}

impl<E> Clone for Injector<E> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<E> fmt::Debug for Injector<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Injector").finish_non_exhaustive()
    }
}

impl<E> fmt::Display for InjectError<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Closed(_) => "the node has ended",
            Self::Full(_) => "the node's event queue is full",
        })
    }
}

impl<E: fmt::Debug> std::error::Error for InjectError<E> {}
