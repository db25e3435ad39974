//! A thread-local scope that routes log events to the node that is currently running on the thread.
//!
//! All code of a node, including its tasks, runs within a call of its engine. So the thread identifies the node, even
//! if many nodes take turns on it, and other simulations run on other threads.

use std::{cell::RefCell, fmt, rc::Rc, sync::OnceLock};

use super::NodeLog;

thread_local! {
    static CURRENT: RefCell<Option<Rc<dyn NodeLog>>> = const { RefCell::new(None) };
}

/// The function that prints log events which belong to no node. It is set only when a node runs as a program.
static PRINT: OnceLock<fn(String)> = OnceLock::new();

/// A guard that decides where this thread's log events go, until it is dropped.
pub(crate) struct Scope {
    outer: Option<Rc<dyn NodeLog>>,
    #[cfg(feature = "tracing")]
    _subscriber: Option<tracing_core::dispatcher::DefaultGuard>,
}

impl Scope {
    /// Sends events to the log of this node.
    pub(crate) fn enter(node: &Rc<impl NodeLog + 'static>) -> Self {
        #[cfg(feature = "log")]
        super::logger::install();

        Self {
            outer: replace_current(Some(node.clone())),
            #[cfg(feature = "tracing")]
            _subscriber: super::subscriber::is_missing().then(super::subscriber::set_for_thread),
        }
    }

    /// Sends events to no node.
    pub(crate) fn leave() -> Self {
        Self {
            outer: replace_current(None),
            #[cfg(feature = "tracing")]
            _subscriber: None,
        }
    }
}

impl Drop for Scope {
    fn drop(&mut self) {
        replace_current(self.outer.take());
    }
}

/// Installs a global logger and subscriber, unless the user has set their own. Events that belong to no node
/// go to `print`.
pub(crate) fn install_for_program(print: fn(String)) {
    PRINT.get_or_init(|| print);
    #[cfg(feature = "log")]
    super::logger::install();
    #[cfg(feature = "tracing")]
    super::subscriber::install();
}

/// Writes an event to the log of the current node.
pub(super) fn emit(text: fmt::Arguments<'_>) {
    if let Some(node) = current() {
        node.write_line(&text);
    } else if let Some(print) = PRINT.get() {
        print(text.to_string());
    }
}

pub(super) fn current() -> Option<Rc<dyn NodeLog>> {
    // Destructors of other thread-local values may log after this one is gone.
    CURRENT.try_with(|current| current.borrow().clone()).ok()?
}

fn replace_current(node: Option<Rc<dyn NodeLog>>) -> Option<Rc<dyn NodeLog>> {
    CURRENT.try_with(|current| current.replace(node)).ok()?
}
