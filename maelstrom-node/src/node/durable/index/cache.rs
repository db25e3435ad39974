//! The cache of a map's secondary indexes, with the keys that have changed since they were last updated.

use std::{
    any::Any,
    cell::{OnceCell, RefCell},
    collections::BTreeSet,
    iter,
};

use crate::base::error::Result;

/// A type-erased index of a map. The types are erased because a cell whose type mentioned `K` or `V` would make the map invariant
/// in them.
pub(super) trait AnyIndex: Any {
    /// Re-indexes the touched entries, and continues the initial build. After a panic, it can be called
    /// again.
    fn update(&mut self, map: &dyn Any);

    /// Whether the index has all entries of the map.
    fn is_built(&self) -> bool;

    /// Fails if its function now returns other terms for the next few entries.
    fn check_purity(&self, map: &dyn Any) -> Result<()>;
}

pub(in crate::node::durable) struct Cache<K> {
    /// The indexes that are up to date. Each change of the map empties this cell, so a look-up can return a
    /// plain reference, without a guard.
    current: OnceCell<Box<Link>>,
    outdated: RefCell<Option<Box<Link>>>,
    /// The keys that have changed since the `outdated` indexes were last updated.
    pub(super) touched: BTreeSet<K>,
    /// The number of further entries that a look-up may add to an index that is being built. It is limited only while a starting
    /// node builds its indexes in slices.
    pub(super) slice_entries: usize,
    /// Whether the last slice has left an index incomplete.
    awaits_slice: bool,
    /// The field that has the map, if it is in one.
    pub(in crate::node::durable) field: Option<&'static str>,
    pub(in crate::node::durable) is_under_test: bool,
}

/// A node of a linked list of indexes, which can grow while it is borrowed.
struct Link {
    index: Box<dyn AnyIndex>,
    next: OnceCell<Box<Link>>,
}

impl<K> Cache<K> {
    pub(in crate::node::durable) fn new() -> Self {
        Self {
            current: OnceCell::new(),
            outdated: RefCell::new(None),
            touched: BTreeSet::new(),
            slice_entries: usize::MAX,
            awaits_slice: false,
            field: None,
            is_under_test: false,
        }
    }

    #[inline]
    pub(in crate::node::durable) fn is_empty(&mut self) -> bool {
        self.current.get().is_none() && self.outdated.get_mut().is_none()
    }

    #[inline]
    pub(in crate::node::durable) fn touch(&mut self, key: &K)
    where
        K: Ord + Clone,
    {
        if self.is_empty() {
            return;
        }

        self.outdate();
        self.touched.insert(key.clone());
    }

    /// Lets the look-ups until [`end_slice`](Self::end_slice) build only a part of their indexes. So their results must not be used.
    pub(in crate::node::durable) fn begin_slice(&mut self, entries: usize) {
        self.slice_entries = entries;
    }

    /// Returns whether an index is still incomplete. The next slice goes on with it, and any other look-up completes it.
    pub(in crate::node::durable) fn end_slice(&mut self) -> bool {
        self.slice_entries = usize::MAX;
        self.awaits_slice = !links_from(self.current.get()).all(|link| link.index.is_built());

        if self.awaits_slice {
            self.outdate();
        }
        self.awaits_slice
    }

    pub(in crate::node::durable) fn clear(&mut self) {
        self.current.take();
        self.outdated.take();
        self.touched.clear();
    }

    /// Updates all indexes before the map is stored. So `touched` stays small, and a function panics in the handler that is to blame.
    pub(in crate::node::durable) fn prepare_save(&self, map: &dyn Any) -> Result<()> {
        if self.awaits_slice {
            return Ok(());
        }
        self.update(map);

        let first = self.current.get().filter(|_| self.is_under_test);
        links_from(first).try_for_each(|link| link.index.check_purity(map))
    }

    pub(super) fn find_or_add<I: AnyIndex>(&self, map: &dyn Any, build: impl Fn() -> I) -> &I {
        self.update(map);
        let mut place = &self.current;

        loop {
            let link =
                place.get_or_init(|| Box::new(Link { index: Box::new(build()), next: OnceCell::new() }));
            let index: &dyn Any = &*link.index;

            match index.downcast_ref() {
                Some(index) => return index,
                None => place = &link.next,
            }
        }
    }

    #[inline]
    fn outdate(&mut self) {
        if let Some(first) = self.current.take() {
            *self.outdated.get_mut() = Some(first);
            self.touched.clear();
        }
    }

    /// Brings the indexes up to date. After a panic they stay outdated, since dropping them would let one bad
    /// request force a rebuild of them all.
    fn update(&self, map: &dyn Any) {
        let mut outdated = self.outdated.borrow_mut();

        let mut next = outdated.as_mut();
        while let Some(link) = next {
            link.index.update(map);
            next = link.next.get_mut();
        }

        if let Some(first) = outdated.take() {
            self.current.get_or_init(|| first);
        }
    }
}

#[expect(clippy::borrowed_box, reason = "a cell returns it so")]
fn links_from(first: Option<&Box<Link>>) -> impl Iterator<Item = &Box<Link>> {
    iter::successors(first, |link| link.next.get())
}
