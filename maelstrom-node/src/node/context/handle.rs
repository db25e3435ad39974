//! [`Handle`], through which `async` code reaches its node between two `.await`s.
//!
//! The engine owns the node's state, and lends it to handles only while it polls or drops tasks. A handler that takes a handle
//! runs up to its first `.await` before the engine takes the next message or event, so handlers begin in the order of their
//! messages.

use std::{
    any::{Any, type_name},
    cell::RefCell,
    fmt,
    marker::PhantomData,
    rc::{Rc, Weak},
};

use super::{Context, Shared};
use crate::{
    node::{any_node::AnyNode, atomic::NodeAccess, definition::Node, part::NodeState},
    shared_state::Runtime,
};

/// A handle to the node's state, which an `async` handler takes in place of `self`: `node: &Handle<Self>`, or
/// `&Handle` for short.
///
/// The handler reaches the node's state only through [`with`](Self::with), whose closure cannot `.await`. So nothing is borrowed while the
/// handler waits, and the node's other handlers can take `&mut self`.
///
/// ```
/// use maelstrom::{Context, Handle, NodeId, Result};
///
/// #[derive(Default)]
/// struct Counter { total: u64 }
///
/// #[maelstrom::node]
/// impl Counter {
///     #[rpc(reply(total))]
///     fn take(&mut self) -> u64 { std::mem::take(&mut self.total) }
///
///     #[rpc]
///     async fn collect(node: &Handle<Self>, ctx: &Context<Self>, from: NodeId) -> Result<()> {
///         let amount = ctx.peer(from).take().await?;
///         node.with(|counter| counter.total += amount);
///         Ok(())
///     }
/// }
/// ```
///
/// Pass the handle on to `async` helpers, as in `Self::helper(node, ctx).await`. A `Drop` implementation that cleans up after a cancelled
/// handler can use it too.
///
#[doc = include_str!("../../../docs/handle.md")]
pub struct Handle<N: Node>(pub(super) Rc<Shared>, PhantomData<fn(N) -> N>);

/// Where handles find the state.
pub(crate) enum Place {
    /// The engine owns the state, and puts it here while it polls tasks.
    Lent(RefCell<Option<Box<dyn AnyNode>>>),
    /// The cell of a part, once that has started.
    Part(RefCell<Option<Weak<dyn Any>>>),
}

impl<N: Node> Handle<N> {
    pub(crate) fn new(ctx: &Context<N>) -> Self {
        Self(Rc::clone(&ctx.any.shared), PhantomData)
    }

    pub(super) fn duplicate(&self) -> Self {
        Self(Rc::clone(&self.0), PhantomData)
    }

    pub(super) fn runtime(&self) -> &Rc<Runtime> {
        &self.0.runtime
    }
}

impl<N: Node<State = N>> Handle<N> {
    /// Passes the node to `work`, and returns its result. No other handler runs meanwhile, or before the next `.await`.
    ///
    /// # Panics
    /// If the node is in use: within another `with`, or within a method that has it as `self`.
    // rustc quotes the signature if `work` is an `async` closure.
    #[track_caller]
    #[doc(alias = "lock", alias = "borrow", alias = "borrow_mut", alias = "state")]
    pub fn with<R>(&self, work: impl FnOnce(&mut N) -> R /* `.await` outside of `node.with` */) -> R {
        if const { N::MESSAGES.is_atomic } {
            let _access = NodeAccess::begin();
            self.runtime().note_access();
            return self.access(work);
        }
        self.access(work)
    }

    #[track_caller]
    pub(super) fn access<R>(&self, work: impl FnOnce(&mut N) -> R) -> R {
        let Some(result) = self.0.place.access::<N, R>(work) else { in_use(type_name::<N>()) };
        result
    }
}

impl Place {
    /// Passes the state to `work`, unless it is in use.
    fn access<N: Node, R>(&self, work: impl FnOnce(&mut N::State) -> R) -> Option<R> {
        match self {
            Self::Lent(node) => Some(work(node.try_borrow_mut().ok()?.as_mut()?.state_mut::<N>())),
            Self::Part(cell) => {
                let cell = cell.borrow().as_ref()?.upgrade()?;
                let cell = cell.downcast_ref().expect("it is the place of this type of part");
                <N::State as NodeState<N>>::access(cell, work)
            }
        }
    }

    /// Passes the engine's state to `work`, if it is lent and not in use.
    pub(crate) fn with_lent<R>(&self, work: impl FnOnce(&mut dyn AnyNode) -> R) -> Option<R> {
        let Self::Lent(slot) = self else { unreachable!("an engine runs no part") };
        Some(work(slot.try_borrow_mut().ok()?.as_deref_mut()?))
    }

    /// Stores a weak reference to the cell with a part's state, through which the part's handles reach that state.
    pub(super) fn keep(&self, cell: Rc<dyn Any>) {
        let Self::Part(slot) = self else { unreachable!("it is the context of a part") };
        slot.replace(Some(Rc::downgrade(&cell)));
    }

    /// Lets handles reach the engine's state while `work` runs.
    pub(crate) fn lend<R>(&self, state: &mut Option<Box<dyn AnyNode>>, work: impl FnOnce() -> R) -> R {
        let Self::Lent(slot) = self else { unreachable!("an engine runs no part") };

        slot.replace(state.take());
        let _guard = LendGuard { slot, owner: state };
        work()
    }
}

/// A guard that returns a lent value to its owner, also after a panic.
struct LendGuard<'l, T> {
    slot: &'l RefCell<Option<T>>,
    owner: &'l mut Option<T>,
}

impl<T> Drop for LendGuard<'_, T> {
    fn drop(&mut self) {
        *self.owner = self.slot.take();
    }
}

impl<N: Node> fmt::Debug for Handle<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Handle")
    }
}

#[cold]
#[track_caller]
fn in_use(node: &str) -> ! {
    panic!(
        "`with` cannot reach the `{node}`, which is in use or has ended: within another `with` or a method with `self`, use the \
         reference that you have"
    )
}
