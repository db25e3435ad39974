//! A type-erased [`Context`](super::Context), whose code is compiled once for all node types.

use std::{
    any::{Any, TypeId},
    cell::{Cell, OnceCell, RefCell},
    panic::{AssertUnwindSafe, catch_unwind},
    rc::{Rc, Weak},
    thread,
};

use super::{
    Injector, Timer, Timers, handle::Place, injector::AnyInjector, one_way::MissedReply, timers::Due,
};
use crate::{
    base::{
        error::{Error, ErrorCode, Result},
        wire::{NodeId, RawMessage, write_json},
    },
    node::{
        advice::advise,
        any_node::{AnyEvent, Event},
        checks::{Checks, Refusals},
        durable::Registry,
        part::{KeptParts, Location, Messages, PartMessages},
    },
    shared_state::{
        Runtime, dropped::Dropped, keys::Claim, observed::evidence::Collector, sending::WritePayload,
    },
};

pub(crate) struct AnyContext {
    pub(super) shared: Rc<Shared>,
    pub(super) sender: NodeId,
    /// The `msg_id` of the request, until it has a reply.
    pub(super) request: Cell<Option<u64>>,
    /// The claim on the request's idempotency key, held until the reply.
    claim: Cell<Option<Rc<Claim>>>,
    pub(super) expects_reply: bool,
    /// A reply that had no request. It is kept until the handler has returned, since only then is the handler
    /// known to be a `#[message]`.
    pub(super) missed_reply: Cell<Option<MissedReply>>,
    /// Whether it is the context of a message's own handler, and not that of a task, a timer or an event.
    pub(super) is_of_message: bool,
}

/// The state that all contexts of a node, or of a part, share.
pub(crate) struct Shared {
    pub(crate) runtime: Rc<Runtime>,
    pub(crate) whole: Rc<WholeNode>,
    /// The type of the node or part, once its `init` has begun.
    pub(super) node_type: Cell<Option<TypeId>>,
    /// The node or part that has this part as a field.
    pub(super) owner: Weak<Self>,
    /// Makes an event of the whole node from one of this part.
    wrap_event: WrapEvent,
    /// The queue of injected events. It is created with the first injector, which knows the type of the
    /// events.
    inbox: OnceCell<Box<dyn AnyInjector>>,
    is_closed: Cell<bool>,
    pub(super) location: Location,
    /// What the types of the part's messages begin with.
    pub(super) prefix: String,
    /// The state that spawned tasks get, if the handlers share it in an `Rc`. For the top-level node it is set only while tasks
    /// run, since a test may change or replace the state in between.
    pub(crate) state: RefCell<Option<Weak<dyn Any>>>,
    /// The slot in which a `Handle` finds the node's state.
    pub(crate) place: Place,
}

/// The state that a node shares with its parts. It can't be in the `Runtime`, since it depends on the node's events, fields and
/// parts.
pub(crate) struct WholeNode {
    /// The [`Shared`] of the node itself.
    pub(crate) root: Weak<Shared>,
    /// All parts, for their injected events. The parts belong to the node's state.
    pub(crate) parts: RefCell<Vec<Weak<Shared>>>,
    /// Whether an injector was ever made. Most nodes have none, and need not take a lock in each step.
    pub(crate) uses_injectors: Cell<bool>,
    /// The parts with which the node has started. Empty unless the node is atomic.
    pub(crate) kept_parts: RefCell<KeptParts>,
    pub(crate) timers: Rc<Timers>,
    pub(crate) durable: Registry,
    /// The checks after each handler. `None` outside of tests, and if the node has nothing to check.
    pub(crate) checks: Option<Box<Checks>>,
    messages: &'static Messages,
}

/// Makes an event of an owner from an event of its part.
pub(crate) type WrapEvent = Rc<dyn Fn(AnyEvent) -> AnyEvent>;

/// A guard that returns an unanswered request to the context that it was taken from, also after a panic.
pub(crate) struct BorrowedRequest<'c> {
    borrower: &'c AnyContext,
    owner: &'c AnyContext,
}

impl Shared {
    pub(crate) fn of_node(runtime: Runtime, messages: &'static Messages) -> Rc<Self> {
        Rc::new_cyclic(|root| {
            let whole = WholeNode {
                root: Weak::clone(root),
                checks: Checks::of(root, &runtime, messages),
                messages,
                parts: RefCell::default(),
                uses_injectors: Cell::new(false),
                kept_parts: RefCell::default(),
                timers: Rc::new(Timers::new(Rc::new(runtime))),
                durable: Registry::default(),
            };
            Self::new(Rc::new(whole), Place::Lent(RefCell::default()), Location::of_node(messages))
        })
    }

    fn new(whole: Rc<WholeNode>, place: Place, location: Location) -> Self {
        Self {
            runtime: Rc::clone(&whole.timers.runtime),
            whole,
            node_type: Cell::new(None),
            owner: Weak::new(),
            wrap_event: Rc::new(|event| event),
            inbox: OnceCell::new(),
            is_closed: Cell::new(false),
            location,
            prefix: String::new(),
            state: RefCell::default(),
            place,
        }
    }

    pub(super) fn set_timer(&self, due: Due, event: AnyEvent) -> Timer {
        self.whole.timers.set(due, (self.wrap_event)(event))
    }

    pub(crate) fn injector<E: Event>(&self) -> Injector<E> {
        self.whole.uses_injectors.set(true);

        let inbox = self.inbox.get_or_init(|| Box::new(Injector::<E>::new(&self.runtime.waker)));
        if self.is_closed.get() {
            inbox.close();
        }

        let inbox: &dyn Any = &**inbox;
        inbox.downcast_ref::<Injector<E>>().expect("a node has one type of events").clone()
    }

    /// Returns whether another thread may inject an event.
    pub(crate) fn has_injectors(&self) -> bool {
        self.inbox.get().is_some_and(|inbox| inbox.is_shared())
    }

    pub(crate) fn injected_events(&self) -> usize {
        self.inbox.get().map_or(0, |inbox| inbox.len())
    }

    pub(crate) fn pop_injected_event(&self) -> Option<AnyEvent> {
        self.inbox.get()?.pop()
    }

    /// Moves the injected events of a part to the node's timers, which are due immediately.
    pub(crate) fn deliver_injected_events(&self) {
        while let Some(event) = self.pop_injected_event() {
            self.set_timer(Due::InNextStep, event);
        }
    }

    /// Refuses further injected events, and drops those that are queued.
    pub(crate) fn close_inbox(&self) {
        self.is_closed.set(true);
        if let Some(inbox) = self.inbox.get() {
            inbox.close();
        }
    }
}

impl WholeNode {
    pub(crate) fn refusals(&self) -> Option<&Refusals> {
        self.checks.as_ref()?.refusals.as_ref()
    }
}

impl Drop for Shared {
    fn drop(&mut self) {
        // A part may end before its engine.
        self.close_inbox();
    }
}

impl AnyContext {
    /// Returns the context for a message from `sender`. `request` is its `msg_id` if it expects a reply.
    #[inline]
    pub(crate) fn new(shared: &Rc<Shared>, sender: NodeId, request: Option<u64>) -> Self {
        let shared = Rc::clone(shared);
        Self {
            shared,
            sender,
            request: Cell::new(request),
            claim: Cell::new(None),
            expects_reply: request.is_some(),
            missed_reply: Cell::new(None),
            is_of_message: true,
        }
    }

    pub(crate) fn with_claim(self, claim: Claim) -> Self {
        self.claim.set(Some(Rc::new(claim)));
        self
    }

    #[inline]
    pub(crate) fn runtime(&self) -> &Rc<Runtime> {
        &self.shared.runtime
    }

    pub(crate) fn whole(&self) -> &WholeNode {
        &self.shared.whole
    }

    /// See [`Claim::set_repeatable`].
    pub(crate) fn set_repeatable(&self, is_repeatable: bool) {
        self.claim.set(self.claim.take().inspect(|claim| claim.set_repeatable(is_repeatable)));
    }

    pub(crate) fn set_node_type(&self, node: TypeId) {
        self.shared.node_type.set(Some(node));
    }

    pub(crate) fn wrap_event(&self) -> WrapEvent {
        Rc::clone(&self.shared.wrap_event)
    }

    pub(crate) fn is_of_part(&self) -> bool {
        !self.shared.location.path.is_empty()
    }

    /// Returns the fields that lead to this part, as `outer/inner`.
    pub(crate) fn part_path(&self) -> &str {
        &self.shared.location.path
    }

    /// Returns the name under which this node or part stores its data.
    pub(crate) fn storage_name(&self) -> &str {
        &self.shared.location.storage
    }

    /// Returns a context with the same sender, and without a request.
    pub(crate) fn detached(&self) -> Self {
        self.with_sender_of(self)
    }

    /// Returns a context that belongs to no message, like the context of a timer.
    pub(crate) fn own(&self) -> Self {
        self.without_message(self.runtime().identity().id.clone())
    }

    pub(crate) fn with_sender_of(&self, owner: &Self) -> Self {
        self.without_message(owner.sender.clone())
    }

    fn without_message(&self, sender: NodeId) -> Self {
        let mut ctx = Self::new(&self.shared, sender, None);

        ctx.is_of_message = false;
        ctx
    }

    /// Returns a context of this node or part that takes over the owner's request.
    pub(crate) fn with_request_of(&self, owner: &Self) -> Self {
        let mut heir = Self::new(&self.shared, owner.sender.clone(), owner.request.take());
        heir.is_of_message = owner.is_of_message;
        heir.claim.swap(&owner.claim);
        heir
    }

    /// Returns a guard that, when it is dropped, hands the request back to `owner` unless this context has replied. The owner can
    /// then reply with the handler's error or panic.
    pub(crate) fn return_request_to<'c>(&'c self, owner: &'c Self) -> BorrowedRequest<'c> {
        BorrowedRequest { borrower: self, owner }
    }

    /// Creates the shared state of one of this node's parts, and returns a context for that part, which belongs to no message.
    pub(crate) fn of_part(&self, part: &PartMessages, wrap: WrapEvent) -> Self {
        let outer = &*self.shared;
        let wrap_outer = self.wrap_event();

        let (place, location) = (Place::Part(RefCell::default()), outer.location.of_part(part));
        let mut shared = Shared::new(Rc::clone(&outer.whole), place, location);
        shared.owner = Rc::downgrade(&self.shared);
        shared.wrap_event = Rc::new(move |event| wrap_outer(wrap(event)));
        shared.prefix = format!("{}{}", outer.prefix, part.prefix);

        let shared = Rc::new(shared);
        outer.whole.parts.borrow_mut().push(Rc::downgrade(&shared));
        Self::new(&shared, outer.runtime.identity().id.clone(), None)
    }

    /// Notes that a handler of this node or part is about to run, if the driver wants to know.
    #[inline]
    pub(crate) fn handler_runs(&self, method: &str) {
        if let Some(unrun) = &self.shared.runtime.observed.unrun_handlers {
            unrun.cross_off(&self.shared.location.path, method);
        }
    }

    /// Runs the handler of a message, and answers its error or panic.
    #[inline]
    pub(crate) fn handle_message(
        &self,
        message: &mut RawMessage<'_>,
        handler: &mut dyn FnMut(&mut RawMessage<'_>) -> Result<()>,
    ) {
        let result = catch_unwind(AssertUnwindSafe(|| handler(message)));
        self.finish_message(result, message);
    }

    #[inline]
    pub(crate) fn finish_message(&self, result: thread::Result<Result<()>>, message: &RawMessage<'_>) {
        if let (Some(collector), Ok(result)) = (self.collector(), &result) {
            self.note_return(collector, message.kind(), result);
        }

        match &result {
            Ok(Ok(())) => return,
            Ok(Err(error)) => self.runtime().links.last_failure.set(Some(error.code())),
            Err(_) => self.runtime().links.last_failure.set(Some(ErrorCode::Crash)),
        }

        let advised = |error| advise(self.runtime(), self.whole().messages, message, error);
        let result = result.map(|returned| returned.map_err(advised));
        self.finish(result, &|| format!("handling `{}` from {}", message.kind(), message.src));
    }

    /// Returns the collector of a derived test, if any. Returns `None` in a wrapper, whose own handlers are
    /// not under test.
    #[inline]
    pub(crate) fn collector(&self) -> Option<&Collector> {
        self.runtime().collector().filter(|_| self.whole().messages.wrapped.is_none())
    }

    #[cold]
    fn note_return(&self, collector: &Collector, kind: &str, result: &Result<()>) {
        if collector.is_async.take() {
            let line = self.runtime().input.line.get();
            collector.kinds_by_line.borrow_mut().extend(line.map(|line| (line, kind.to_owned())));
        } else if result.is_err() || !self.expects_reply {
            // A request may get its reply later, so only that reply shows a success.
            collector.note_result(kind, result, self.expects_reply);
        }
    }

    /// Handles the result of a handler: an error or a panic becomes the reply, or is logged if no reply is expected.
    #[inline]
    pub(crate) fn finish(&self, result: thread::Result<Result<()>>, doing: &dyn Fn() -> String) {
        if !matches!(result, Ok(Ok(()))) {
            self.finish_failed(result, doing);
        }
    }

    #[cold]
    fn finish_failed(&self, result: thread::Result<Result<()>>, doing: &dyn Fn() -> String) {
        let error = match result {
            Ok(Ok(())) => return,
            Ok(Err(error)) if self.request.get().is_some() => error,
            Ok(Err(error)) => {
                return self
                    .runtime()
                    .report_dropped(Dropped::Error { doing: doing(), error: error.to_string() });
            }
            Err(panic) => self.runtime().report_panic(&doing(), panic),
        };

        if self.request.get().is_some() {
            if let Some(refusals) = self.whole().refusals() {
                refusals.note_error(self.runtime(), &self.sender, &error);
            }
            self.send_error(&error);
        }
    }

    pub(crate) fn send_error(&self, error: &Error) {
        self.send_reply(&|text| write_json(text, error));
    }

    /// Sends the reply, unless none is expected. A second reply is dropped and logged.
    #[inline]
    pub(crate) fn send_reply(&self, payload: WritePayload<'_>) {
        let runtime = self.runtime();

        match self.request.get() {
            Some(request) => {
                let payload: WritePayload<'_> = &|text| runtime.write_reply(&self.sender, text, payload);

                match self.claim.take() {
                    None => runtime.reply_with(&runtime.identity().as_sender, &self.sender, request, payload),
                    Some(claim) => self.send_keyed_reply(claim, request, payload),
                }
                // Afterwards, so that a panic in `payload` is still answered with an error.
                self.request.set(None);
            }
            None if self.expects_reply => {
                runtime.report_dropped(Dropped::SecondReply { to: self.sender.clone() });
            }
            None => {}
        }
    }

    #[inline(never)]
    fn send_keyed_reply(&self, claim: Rc<Claim>, request: u64, payload: WritePayload<'_>) {
        // The claim stays in place while the reply is written, so that the error after a panic in `payload`
        // is stored under the key.
        self.claim.set(Some(Rc::clone(&claim)));
        claim.reply(&self.sender, request, payload);
        self.claim.set(None);
    }
}

impl Drop for BorrowedRequest<'_> {
    fn drop(&mut self) {
        self.owner.request.set(self.borrower.request.take());
        self.owner.claim.swap(&self.borrower.claim);
    }
}
