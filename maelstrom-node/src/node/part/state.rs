//! The state of a node, and where a part keeps it.

use std::{
    borrow::Borrow,
    cell::RefCell,
    rc::{Rc, Weak},
};

/// The state of a node of type `N`: the node itself, or an [`Rc`] of it if handlers share it.
pub trait NodeState<N>: Borrow<N> + 'static {
    /// The node type `N`. If `N` is not a node, this type fails to resolve, and rustc then suppresses the errors that would
    /// follow from it.
    #[doc(hidden)]
    type Node;

    /// What a [`Part`](crate::Part) keeps it in.
    #[doc(hidden)]
    type Cell: 'static;

    #[doc(hidden)]
    fn into_cell(self) -> Self::Cell;

    /// Passes the state to `work`, unless it is borrowed.
    #[doc(hidden)]
    fn access<R>(cell: &Self::Cell, work: impl FnOnce(&mut Self) -> R) -> Option<R>;

    /// Passes the node to `read`, unless it is mutably borrowed.
    #[doc(hidden)]
    fn inspect<R>(cell: &Self::Cell, read: impl FnOnce(&N) -> R) -> Option<R>;

    /// Returns the node for its tasks, if handlers share it.
    #[doc(hidden)]
    fn shared(&self) -> Option<Weak<N>>;
}

impl<N: 'static> NodeState<N> for N {
    type Node = N;
    type Cell = RefCell<N>;

    fn into_cell(self) -> RefCell<N> {
        RefCell::new(self)
    }

    fn access<R>(cell: &RefCell<N>, work: impl FnOnce(&mut N) -> R) -> Option<R> {
        cell.try_borrow_mut().ok().map(|mut state| work(&mut state))
    }

    fn inspect<R>(cell: &RefCell<N>, read: impl FnOnce(&N) -> R) -> Option<R> {
        cell.try_borrow().ok().map(|node| read(&node))
    }

    fn shared(&self) -> Option<Weak<N>> {
        None
    }
}

impl<N: 'static> NodeState<N> for Rc<N> {
    type Node = N;
    type Cell = Self;

    fn into_cell(self) -> Self {
        self
    }

    fn access<R>(cell: &Self, work: impl FnOnce(&mut Self) -> R) -> Option<R> {
        Some(work(&mut Self::clone(cell)))
    }

    fn inspect<R>(cell: &Self, read: impl FnOnce(&N) -> R) -> Option<R> {
        Some(read(cell))
    }

    fn shared(&self) -> Option<Weak<N>> {
        Some(Self::downgrade(self))
    }
}
