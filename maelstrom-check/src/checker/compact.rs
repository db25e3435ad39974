//! Sorting and collecting that generate little machine code, to save compile time, because every user
//! compiles this crate and the workbench.
//!
//! The standard library compiles a sort of 10 KB for each closure that compares, and another for each `collect` into an
//! ordered map. That was a quarter of the code of both crates. The sorts here share one copy, which takes longer on a long
//! slice in random order, so the inner loops of searches keep the standard ones.

use std::cmp::Ordering;

/// Slices up to this length are sorted in place, without an allocation.
const MAX_SHORT: usize = 16;

/// Stable sorts, with the results of [`slice::sort`] and its kin.
pub trait CompactSort<T> {
    /// Like [`slice::sort_by`].
    fn compact_sort_by(&mut self, compare: impl Fn(&T, &T) -> Ordering);

    /// Like [`slice::sort_by_key`].
    fn compact_sort_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K) {
        self.compact_sort_by(|one, other| key(one).cmp(&key(other)));
    }

    /// Like [`slice::sort`].
    fn compact_sort(&mut self)
    where
        T: Ord,
    {
        self.compact_sort_by(T::cmp);
    }
}

/// Collects by inserting one item after another.
pub trait CompactCollect: Iterator + Sized {
    /// Like [`Iterator::collect`], for ordered maps and sets.
    fn compact_collect<C: Default + Extend<Self::Item>>(self) -> C {
        let mut collection = C::default();
        collection.extend(self);
        collection
    }
}

impl<T> CompactSort<T> for [T] {
    fn compact_sort_by(&mut self, compare: impl Fn(&T, &T) -> Ordering) {
        if self.len() <= MAX_SHORT {
            return insertion_sort(self, compare);
        }

        let order = sorted_order(self.len(), &|one, other| compare(&self[one], &self[other]));
        rearrange(order, &mut |one, other| self.swap(one, other));
    }
}

impl<I: Iterator> CompactCollect for I {}

fn insertion_sort<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    for next in 1..items.len() {
        let mut place = next;

        while place > 0 && compare(&items[place], &items[place - 1]).is_lt() {
            items.swap(place, place - 1);
            place -= 1;
        }
    }
}

/// Returns for each place the index of the item that belongs there.
fn sorted_order(length: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut order: Vec<usize> = (0..length).collect();
    order.sort_by(|&one, &other| compare(one, other));
    order
}

/// Brings the item with the index `order[place]` to each place, by following each cycle of the permutation once.
fn rearrange(mut order: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..order.len() {
        let mut place = start;

        // The item from `start` travels along the cycle, until it reaches the place that wants it.
        while order[place] != start {
            let source = order[place];
            swap(place, source);
            order[place] = place;
            place = source;
        }
        order[place] = place;
    }
}

#[cfg(test)]
mod tests {
    use proptest::{collection::vec, prelude::*};

    use super::*;

    proptest! {
        #[test]
        fn the_order_is_that_of_a_stable_sort(mut items in vec((0..8_u8, any::<u8>()), 0..4 * MAX_SHORT)) {
            let mut expected = items.clone();
            expected.sort_by_key(|item| item.0);

            items.compact_sort_by_key(|item| item.0);
            prop_assert_eq!(items, expected);
        }
    }
}
