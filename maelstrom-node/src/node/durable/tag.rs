//! The identity of a durable value, used to detect that a field's value was replaced, and to find values that
//! are in no listed field.
//!
//! The macro does not see the fields of a node, and `Durable::new` gets no context. So the thread collects new values.

use std::{
    any::type_name,
    cell::{Cell, RefCell},
    rc::{Rc, Weak},
};

thread_local! {
    /// The number of entries at the end of `NOTED` that belong to the innermost [`Watch`], or `None` if no watch is active. This
    /// is the only thread-local here that a node without durable values accesses.
    static COUNT: Cell<Option<usize>> = const { Cell::new(None) };
    static NOTED: RefCell<Vec<Noted>> = const { RefCell::new(Vec::new()) };
}

/// The identity of a durable value, which is stored within the value. A clone of the value gets a new tag.
#[derive(Debug)]
pub struct Tag(Rc<Label>);

/// A weak reference to a durable value. It is valid until the value is dropped, or [adopted](Tag::adopt) by a field.
#[derive(Clone, Default)]
pub(crate) struct Noted(Weak<Label>);

/// A guard that collects the durable values that this thread creates, or changes for the first time, while the guard exists.
pub(crate) struct Watch {
    outer_count: Option<usize>,
}

#[derive(Debug)]
struct Label {
    type_name: &'static str,
    status: Cell<Status>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Status {
    /// The value is unchanged, and is either a clone or came from outside the node, such as in a
    /// configuration or a message.
    Unseen,
    /// A node has seen the value, but does not store it.
    Loose,
    Stored,
}

impl Tag {
    pub(super) fn new<T>() -> Self {
        let tag = Self::with_status(type_name::<T>(), Status::Unseen);

        tag.note();
        tag
    }

    /// Returns the tag of a deserialized value. A `Watch` collects the value only at its first change, since a caller that
    /// receives a durable value in a reply does not mean to store it.
    pub(super) fn of_decoded<T>() -> Self {
        Self::with_status(type_name::<T>(), Status::Unseen)
    }

    /// Returns the tag for a clone of the value. The current `Watch` collects the clone now, and again at its first change.
    pub(super) fn of_clone(&self) -> Self {
        let tag = Self::with_status(self.0.type_name, Status::Unseen);

        tag.note();
        tag.0.status.set(Status::Unseen);
        tag
    }

    fn with_status(type_name: &'static str, status: Status) -> Self {
        Self(Rc::new(Label { type_name, status: Cell::new(status) }))
    }

    /// Records a change. Returns whether the change has to be tracked: a value that is moved into a field
    /// later is stored as a whole.
    #[inline]
    pub(super) fn touch(&self) -> bool {
        let status = self.0.status.get();

        if status == Status::Unseen {
            self.note();
        }
        status == Status::Stored
    }

    /// Whether `noted` refers to the value that has this tag.
    #[inline]
    pub(super) fn is(&self, noted: &Noted) -> bool {
        Rc::as_ptr(&self.0) == noted.0.as_ptr()
    }

    /// Marks the value as belonging to a field. The value gets a new tag, so that neither a watch nor its
    /// previous field refers to it any more.
    pub(super) fn adopt(&mut self) -> Noted {
        *self = Self::with_status(self.0.type_name, Status::Stored);
        Noted(Rc::downgrade(&self.0))
    }

    fn note(&self) {
        let Some(count) = COUNT.get() else { return };

        self.0.status.set(Status::Loose);
        NOTED.with_borrow_mut(|noted| noted.push(Noted(Rc::downgrade(&self.0))));
        COUNT.set(Some(count + 1));
    }
}

impl Noted {
    /// Records that the value has left its field. If it still exists, the current `Watch` collects it like a newly created value.
    pub(super) fn release(self) {
        if let Some(label) = self.0.upgrade() {
            Tag(label).note();
        }
    }

    pub(crate) fn is_unchanged_clone(&self) -> bool {
        self.0.upgrade().is_some_and(|label| label.status.get() == Status::Unseen)
    }

    /// Returns the error text for a value that still exists, but is in no listed field.
    pub(crate) fn unlisted_error(&self) -> Option<String> {
        let label = self.0.upgrade()?;

        Some(format!(
            "a durable value is not stored: a `{}` is in no field that `#[maelstrom::node(durable(…))]` lists. Make it a \
             field of the node or of a part, and list it. For a value that a restart may lose, use `into_inner()`",
            without_paths(label.type_name)
        ))
    }
}

impl Watch {
    #[inline]
    pub(crate) fn begin() -> Self {
        Self { outer_count: COUNT.replace(Some(0)) }
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        COUNT.get() == Some(0)
    }

    /// Removes and returns what it has collected so far.
    #[cold]
    pub(crate) fn take(&self) -> Vec<Noted> {
        if self.is_empty() {
            return Vec::new();
        }

        let count = COUNT.replace(Some(0)).unwrap_or_default();
        NOTED.with_borrow_mut(|noted| noted.split_off(noted.len() - count))
    }

    /// Returns the error text for the first unlisted value that the innermost watch has collected. An
    /// unchanged clone does not count, since the original's field stores its data.
    pub(super) fn first_unlisted_error() -> Option<String> {
        NOTED.with_borrow(|noted| {
            let innermost = &noted[noted.len() - COUNT.get()?..];
            innermost.iter().filter(|noted| !noted.is_unchanged_clone()).find_map(Noted::unlisted_error)
        })
    }
}

impl Drop for Watch {
    #[inline]
    fn drop(&mut self) {
        if !self.is_empty() {
            self.take();
        }
        COUNT.set(self.outer_count);
    }
}

/// Returns the name of a type as its user writes it: `Durable<String>`.
fn without_paths(type_name: &str) -> String {
    let mut name = String::new();

    for piece in type_name.split("::") {
        let before_module = name.trim_end_matches(|letter: char| letter.is_alphanumeric() || letter == '_');
        name.truncate(before_module.len());
        name.push_str(piece);
    }
    name
}
