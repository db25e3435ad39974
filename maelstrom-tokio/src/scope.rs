//! Per-node state that tasks use although it is not `Send`. Tasks hold only keys, and look the state up on
//! the thread that runs their turn.

use std::{
    any::Any,
    cell::{Cell, RefCell},
    collections::BTreeMap,
    rc::Rc,
    sync::Arc,
};

use maelstrom::{
    Context, Node,
    driver_api::{is_same_node, own_context},
};

thread_local! {
    /// The slot is empty between turns, so a simulation may move the node to another thread.
    static CURRENT: RefCell<Option<Rc<Scope>>> = const { RefCell::new(None) };
}

#[derive(Default)]
pub(crate) struct Scope {
    id: ScopeId,
    /// One `Context` for the node, and one for each of its parts, if they have made a remote.
    contexts: RefCell<Vec<Rc<dyn Any>>>,
    /// The futures of pending calls.
    calls: RefCell<BTreeMap<u64, Box<dyn Any>>>,
    next_call: Cell<u64>,
}

/// Tells one incarnation of a node from all others.
#[derive(Clone, Default)]
pub(crate) struct ScopeId(Arc<()>);

/// Leaves the scope, also after a panic.
pub(crate) struct Entered(Option<Rc<Scope>>);

impl Scope {
    pub(crate) fn enter(scope: &Rc<Self>) -> Entered {
        Entered(CURRENT.replace(Some(Rc::clone(scope))))
    }

    /// Returns the scope of the node whose turn it is on this thread.
    pub(crate) fn current() -> Option<Rc<Self>> {
        // A call can be dropped with the locals of a thread.
        CURRENT.try_with(|current| current.borrow().clone()).ok().flatten()
    }

    /// Returns the scope with this id, if it is the current one.
    pub(crate) fn of(id: &ScopeId) -> Option<Rc<Self>> {
        Self::current().filter(|scope| Arc::ptr_eq(&scope.id.0, &id.0))
    }

    pub(crate) fn id(&self) -> ScopeId {
        self.id.clone()
    }

    /// Returns the key of a context, which is the same for all of one node.
    pub(crate) fn keep_context<N: Node>(&self, ctx: &Context<N>) -> usize {
        let mut contexts = self.contexts.borrow_mut();
        let is_same = |kept: &Rc<dyn Any>| kept.downcast_ref().is_some_and(|kept| is_same_node(kept, ctx));

        contexts.iter().position(is_same).unwrap_or_else(|| {
            contexts.push(Rc::new(own_context(ctx)));
            contexts.len() - 1
        })
    }

    pub(crate) fn context<N: Node>(&self, key: usize) -> Rc<Context<N>> {
        Rc::clone(&self.contexts.borrow()[key]).downcast().expect("a key comes with the type of its node")
    }

    pub(crate) fn new_call_key(&self) -> u64 {
        self.next_call.replace(self.next_call.get() + 1)
    }

    pub(crate) fn put_call(&self, key: u64, future: Box<dyn Any>) {
        self.calls.borrow_mut().insert(key, future);
    }

    pub(crate) fn take_call(&self, key: u64) -> Option<Box<dyn Any>> {
        self.calls.borrow_mut().remove(&key)
    }
}

impl Drop for Entered {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}
