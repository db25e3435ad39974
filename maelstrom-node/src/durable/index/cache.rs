//! The list of a map's indexes, and the keys that they have missed.

use std::{
    any::Any,
    cell::{OnceCell, RefCell},
    collections::BTreeSet,
    iter,
};

use crate::error::Result;

/// An index without its types. If a cell named `K` or `V`, the map would no longer be covariant.
pub(super) trait AnyIndex: Any {
    /// Takes up the touched entries. After a panic, it can be called again.
    fn update(&mut self, map: &dyn Any);

    /// Fails if its function now returns other terms for the next few entries.
    fn check_purity(&self, map: &dyn Any) -> Result<()>;
}

pub(in crate::durable) struct Cache<K> {
    /// Each change of the map empties it. So a look-up can return a plain reference, without a guard.
    current: OnceCell<Box<Link>>,
    outdated: RefCell<Option<Box<Link>>>,
    /// What `outdated` has missed.
    pub(super) touched: BTreeSet<K>,
    /// The field that has the map, if it is in one.
    pub(in crate::durable) field: Option<&'static str>,
    pub(in crate::durable) is_under_test: bool,
}

/// A list that can grow while it is borrowed.
struct Link {
    index: Box<dyn AnyIndex>,
    next: OnceCell<Box<Link>>,
}

impl<K> Cache<K> {
    pub(in crate::durable) fn new() -> Self {
        Self {
            current: OnceCell::new(),
            outdated: RefCell::new(None),
            touched: BTreeSet::new(),
            field: None,
            is_under_test: false,
        }
    }

    #[inline]
    pub(in crate::durable) fn is_empty(&mut self) -> bool {
        self.current.get().is_none() && self.outdated.get_mut().is_none()
    }

    #[inline]
    pub(in crate::durable) fn touch(&mut self, key: &K)
    where
        K: Ord + Clone,
    {
        if self.is_empty() {
            return;
        }

        if let Some(first) = self.current.take() {
            *self.outdated.get_mut() = Some(first);
            self.touched.clear();
        }
        self.touched.insert(key.clone());
    }

    pub(in crate::durable) fn clear(&mut self) {
        self.current.take();
        self.outdated.take();
        self.touched.clear();
    }

    /// Updates all indexes before the map is stored. So `touched` stays small, and a function panics in the handler that is to blame.
    pub(in crate::durable) fn prepare_save(&self, map: &dyn Any) -> Result<()> {
        self.update(map);

        let first = self.current.get().filter(|_| self.is_under_test);
        iter::successors(first, |link| link.next.get()).try_for_each(|link| link.index.check_purity(map))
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

    /// After a panic the indexes stay outdated. Dropping them would let one bad request rebuild them all.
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
