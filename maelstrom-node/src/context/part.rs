//! The contexts of parts.

use std::{
    cell::RefCell,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    rc::Rc,
    time::Duration,
};

use super::{Context, Injector, Place, Shared};
use crate::{node::Node, part::NodeState};

/// The injected events of a part. The engine knows only the type of the node's own events.
pub(crate) trait InjectedEvents {
    fn is_empty(&self) -> bool;

    /// Returns whether another thread may inject an event.
    fn has_injectors(&self) -> bool;

    /// Moves the events to the node's timers, which are due immediately.
    fn deliver(&self);

    fn close(&self);
}

impl<N: Node> InjectedEvents for Shared<N> {
    fn is_empty(&self) -> bool {
        self.inbox.is_empty()
    }

    fn has_injectors(&self) -> bool {
        self.inbox.is_shared()
    }

    fn deliver(&self) {
        while let Some(event) = self.inbox.pop() {
            (self.set_timer)(Duration::ZERO, event);
        }
    }

    fn close(&self) {
        self.inbox.close();
    }
}

impl<N: Node> Context<N> {
    /// Returns the own context of a part of this node. `event` makes an event of the node from one of the part.
    pub(crate) fn of_part<P: Node>(
        &self,
        name: &str,
        prefix: &str,
        event: fn(P::Event) -> N::Event,
    ) -> Context<P> {
        let Shared { runtime, set_timer, storage, prefix: outer, .. } = &*self.shared;
        let owner = Rc::clone(set_timer);
        let slash = if storage.is_empty() { "" } else { "/" };
        let shared = Rc::new(Shared::<P> {
            runtime: Rc::clone(runtime),
            set_timer: Rc::new(move |delay, of_part| owner(delay, event(of_part))),
            inbox: Injector::new(&runtime.waker),
            storage: format!("{storage}{slash}{name}"),
            prefix: format!("{outer}{prefix}"),
            state: RefCell::default(),
            place: Place::Part(RefCell::default()),
        });
        let events: Rc<dyn InjectedEvents> = Rc::clone(&shared) as Rc<dyn InjectedEvents>;
        runtime.part_events.borrow_mut().push(Rc::downgrade(&events));
        Context::new(&shared, self.id().clone(), None)
    }

    /// Notes that a handler of this node or part is about to run, if the host wants to know.
    #[inline]
    pub(crate) fn handler_runs(&self, method: &str) {
        if let Some(unrun) = &self.shared.runtime.unrun_handlers {
            unrun.cross_off(&self.shared.storage, method);
        }
    }

    /// Puts the state of this part into its cell, where its tasks find it.
    pub(crate) fn keep_state(&self, state: N::State) -> Rc<<N::State as NodeState<N>>::Cell> {
        let Place::Part(place) = &self.shared.place else { unreachable!("it is the context of a part") };
        self.shared.set_state(Some(&state));

        let cell = Rc::new(state.into_cell());
        place.replace(Rc::downgrade(&cell));
        cell
    }

    pub(crate) fn with_sender_of<O: Node>(&self, owner: &Context<O>) -> Self {
        Self::new(&self.shared, owner.sender.clone(), None)
    }

    /// Handles a message or an event of the owner in this part. If the part has not replied, the owner gets the request
    /// back, and replies to errors and panics.
    pub(crate) fn handle_for<O: Node, R>(&self, owner: &Context<O>, handle: impl FnOnce(&Self) -> R) -> R {
        let ctx = Self::new(&self.shared, owner.sender.clone(), owner.request.take());
        let result = catch_unwind(AssertUnwindSafe(|| handle(&ctx)));
        owner.request.set(ctx.request.take());
        match result {
            Ok(result) => result,
            Err(panic) => resume_unwind(panic),
        }
    }
}
