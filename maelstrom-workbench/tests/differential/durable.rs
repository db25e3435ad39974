//! The durable fields in which some node types keep [`Place::Storage`](crate::differential::protocol::Place::Storage).

use std::cell::RefCell;

use maelstrom::{Durable, DurableMap};

pub(crate) type LowBit = RefCell<Durable<u8>>;
/// Has one entry, or none if they are zero.
pub(crate) type HighBits = RefCell<DurableMap<u8, ()>>;

/// A value that is split, so that a write changes either field, both or none.
pub(crate) struct DurableFields<'n> {
    pub(crate) low: &'n LowBit,
    pub(crate) high: &'n HighBits,
}

impl DurableFields<'_> {
    pub(crate) fn get(&self) -> u8 {
        **self.low.borrow() + self.high.borrow().keys().sum::<u8>()
    }

    pub(crate) fn set(&self, value: u8) {
        **self.low.borrow_mut() = value & 1;

        let mut high = self.high.borrow_mut();
        high.clear();
        if value > 1 {
            high.insert(value & !1, ());
        }
    }
}
