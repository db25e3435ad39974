//! Events that come from the driver, or through an [`Injector`] from another thread.

use std::{
    rc::{Rc, Weak},
    time::Duration,
};

use super::{
    any_engine::AnyEngine,
    enter::{self, Cause},
};
use crate::node::{
    any_node::{AnyEvent, Event},
    context::{Injector, Shared},
};

impl AnyEngine {
    pub(super) fn handle_injected_events(&mut self) {
        while !self.runtime().is_step_full()
            && let Some(event) = self.shared.pop_injected_event()
        {
            self.handle_event(event);
        }
        for part in self.parts() {
            part.deliver_injected_events();
        }
    }

    pub(crate) fn inject(&mut self, now: Duration, event: AnyEvent) {
        enter::run(self, now, Cause::Other, |engine| {
            engine.step(|engine| {
                engine.handle_event(event);
                engine.run_tasks();
            });
        });
    }

    pub(crate) fn injector<E: Event>(&self) -> Injector<E> {
        self.shared.injector()
    }

    /// Whether the node or a part has ever made an injector. Unlike whether one is left, that does not depend on other threads.
    pub(crate) fn uses_injectors(&self) -> bool {
        self.shared.whole.uses_injectors.get()
    }

    /// See [`Engine::has_injectors`](super::Engine::has_injectors).
    pub fn has_injectors(&self) -> bool {
        self.shared.has_injectors()
            || self.parts().iter().any(|part| part.has_injectors())
            || !self.executor.tasks.is_empty()
            || self.is_outside_embedded()
    }

    /// Returns the number of injected events that wait for the node and its parts.
    pub(super) fn injected_events(&self) -> usize {
        if !self.shared.whole.uses_injectors.get() {
            return 0;
        }

        // This is asked after each step, so it does not allocate.
        let parts = self.shared.whole.parts.borrow();
        let of_parts: usize = parts.iter().filter_map(Weak::upgrade).map(|part| part.injected_events()).sum();
        self.shared.injected_events() + of_parts
    }

    pub(super) fn parts(&self) -> Vec<Rc<Shared>> {
        self.shared.whole.parts.borrow().iter().filter_map(Weak::upgrade).collect()
    }
}
