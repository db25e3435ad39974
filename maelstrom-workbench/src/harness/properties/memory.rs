//! The state that a property keeps between steps.

use std::{
    any::Any,
    cell::{Cell, RefCell, RefMut},
    hash::{Hash, Hasher},
};

/// The state that one property keeps between the snapshots of one run. The model checker copies it where traces diverge, and
/// compares it by its hash.
#[derive(Default)]
pub(crate) struct Memory {
    value: RefCell<Option<Box<dyn Remembered>>>,
    pub(crate) has_read_time: Cell<bool>,
}

trait Remembered: Any {
    fn copy(&self) -> Box<dyn Remembered>;

    fn write_to(&self, hasher: &mut dyn Hasher);
}

impl Memory {
    pub(crate) fn is_used(&self) -> bool {
        self.value.borrow().is_some()
    }

    /// Returns the value, which begins as the default. Panics if it is borrowed, or of another type.
    #[track_caller]
    pub(crate) fn borrow<T: Clone + Default + Hash + 'static>(&self) -> RefMut<'_, T> {
        let slot = self.value.try_borrow_mut().ok();
        let value = slot.and_then(|slot| RefMut::filter_map(slot, value_in).ok());

        value.expect("a property has one memory: call `memory` once, with a tuple for several values")
    }
}

impl Clone for Memory {
    fn clone(&self) -> Self {
        let value = self.value.borrow().as_deref().map(Remembered::copy);
        Self { value: RefCell::new(value), has_read_time: self.has_read_time.clone() }
    }
}

impl Hash for Memory {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let value = self.value.borrow();
        (self.has_read_time.get(), value.is_some()).hash(hasher);

        if let Some(value) = value.as_deref() {
            value.write_to(hasher);
        }
    }
}

impl<T: Clone + Hash + 'static> Remembered for T {
    fn copy(&self) -> Box<dyn Remembered> {
        Box::new(self.clone())
    }

    fn write_to(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }
}

fn value_in<T: Clone + Default + Hash + 'static>(slot: &mut Option<Box<dyn Remembered>>) -> Option<&mut T> {
    let value: &mut dyn Any = &mut **slot.get_or_insert_with(|| Box::new(T::default()));
    value.downcast_mut()
}
