//! [`Tree`], the positions of the values in a JSON text. Nothing is decoded, so any key, number and depth is allowed.

use std::{borrow::Cow, collections::BTreeMap, iter, ops::Range};

use crate::storage::members::unquoted;

/// Recursion stops at this depth. `serde_json` deserializes nothing deeper, and can only skip or copy it.
pub(super) const MAX_DEPTH: usize = 128;
/// The number of fields up to which an object is searched linearly. Larger objects get an index of their
/// keys.
const MAX_SEARCHED_FIELDS: usize = 16;

pub(super) struct Tree<'t> {
    text: &'t str,
    /// The values in the order in which they begin.
    slots: Vec<Slot>,
}

struct Slot {
    /// The key with its quotes. It is empty unless the value is in an object.
    key: Range<usize>,
    span: Range<usize>,
    parent: usize,
    /// The index after the last descendant.
    end: usize,
    children: usize,
}

/// A value in a [`Tree`].
#[derive(Clone, Copy)]
pub(super) struct Node<'t> {
    tree: &'t Tree<'t>,
    pub(super) index: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Object,
    Array,
    String,
    Null,
    /// A number or a Boolean.
    Other,
}

/// Finds the fields of an object by their keys, fastest if they are asked for in their order. Escape sequences in a key make no difference.
pub(super) struct Fields<'t> {
    object: Node<'t>,
    next: usize,
    by_key: BTreeMap<Cow<'t, str>, Node<'t>>,
}

impl<'t> Tree<'t> {
    /// Builds the tree of a text, which must be valid JSON.
    pub(super) fn parse(text: &'t str) -> Self {
        let bytes = text.as_bytes();
        let mut slots: Vec<Slot> = Vec::with_capacity(16);
        let (mut position, mut parent, mut key) = (0, 0, 0..0);
        let mut is_in_object = false;

        while let Some(&byte) = bytes.get(position) {
            let start = position;
            position += 1;

            match byte {
                b',' | b':' | b' ' | b'\t' | b'\n' | b'\r' => continue,
                b'}' | b']' => {
                    (slots[parent].span.end, slots[parent].end) = (position, slots.len());
                    parent = slots[parent].parent;
                    is_in_object = bytes[slots[parent].span.start] == b'{';
                    continue;
                }
                b'{' | b'[' => {}
                b'"' => position = end_of_string(bytes, position),
                _ => position += bytes[position..].iter().take_while(|byte| is_in_scalar(**byte)).count(),
            }

            if is_in_object && key.is_empty() {
                key = start..position;
                continue;
            }

            let index = slots.len();
            if let Some(parent) = slots.get_mut(parent) {
                parent.children += 1;
            }
            slots.push(Slot { key, span: start..position, parent, end: index + 1, children: 0 });
            key = 0..0;

            if matches!(byte, b'{' | b'[') {
                (parent, is_in_object) = (index, byte == b'{');
            }
        }
        Self { text, slots }
    }

    pub(super) fn root(&self) -> Node<'_> {
        Node { tree: self, index: 0 }
    }

    /// Returns all values, each after its parent.
    pub(super) fn nodes(&self) -> impl Iterator<Item = Node<'_>> {
        (0..self.slots.len()).map(|index| Node { tree: self, index })
    }
}

impl<'t> Node<'t> {
    pub(super) fn text(self) -> &'t str {
        &self.tree.text[self.span()]
    }

    pub(super) fn span(self) -> Range<usize> {
        self.slot().span.clone()
    }

    /// Returns this value's key with its quotes, or an empty string if the value is not in an object.
    pub(super) fn key(self) -> &'t str {
        &self.tree.text[self.slot().key.clone()]
    }

    pub(super) fn kind(self) -> Kind {
        match self.tree.text.as_bytes()[self.slot().span.start] {
            b'{' => Kind::Object,
            b'[' => Kind::Array,
            b'"' => Kind::String,
            b'n' => Kind::Null,
            _ => Kind::Other,
        }
    }

    /// Returns the number of this value's fields or elements.
    pub(super) fn len(self) -> usize {
        self.slot().children
    }

    pub(super) fn tree(self) -> &'t Tree<'t> {
        self.tree
    }

    pub(super) fn root(self) -> Self {
        self.tree.root()
    }

    pub(super) fn parent(self) -> Option<Self> {
        (self.index > 0).then(|| self.at(self.slot().parent))
    }

    /// Returns this value, and then the values that enclose it, innermost first.
    pub(super) fn ancestors(self) -> impl Iterator<Item = Self> {
        iter::successors(Some(self), |node| node.parent())
    }

    pub(super) fn children(self) -> impl Iterator<Item = Self> {
        let within = move |index: usize| (index < self.slot().end).then(|| self.at(index));
        iter::successors(within(self.index + 1), move |child| within(child.slot().end))
    }

    pub(super) fn fields(self) -> Fields<'t> {
        Fields { object: self, next: self.index + 1, by_key: BTreeMap::new() }
    }

    /// Returns this value's path, relative to the enclosing value that begins at `offset`.
    pub(super) fn path_from(self, offset: usize) -> String {
        let within: Vec<_> =
            self.ancestors().take_while(|node| node.index > 0 && node.span().start > offset).collect();
        let mut path = String::new();

        for node in within.iter().rev() {
            match node.key() {
                "" => path.push_str("[]"),
                key => path.extend([".", &unquoted(key)]),
            }
        }
        path
    }

    fn at(self, index: usize) -> Self {
        Self { index, ..self }
    }

    fn slot(self) -> &'t Slot {
        &self.tree.slots[self.index]
    }
}

impl<'t> Fields<'t> {
    pub(super) fn get(&mut self, key: &str) -> Option<Node<'t>> {
        let next = (self.next < self.object.slot().end).then(|| self.object.at(self.next));

        let found = next.filter(|next| next.key() == key).or_else(|| self.search(key))?;
        self.next = found.slot().end;
        Some(found)
    }

    fn search(&mut self, key: &str) -> Option<Node<'t>> {
        let key = unescaped(key);

        if self.object.len() <= MAX_SEARCHED_FIELDS {
            return self.object.children().find(|field| unescaped(field.key()) == key);
        }

        if self.by_key.is_empty() {
            self.by_key = self.object.children().map(|field| (unescaped(field.key()), field)).collect();
        }
        self.by_key.get(&*key).copied()
    }
}

/// Decodes the escape sequences of a JSON string, and keeps its quotes. All spellings of a string have the same result.
pub(super) fn unescaped(string: &str) -> Cow<'_, str> {
    let decoded = string.contains('\\').then(|| serde_json::from_str::<String>(string).ok()).flatten();
    decoded.map_or(Cow::Borrowed(string), |decoded| format!("\"{decoded}\"").into())
}

/// Returns the length of the string, number, Boolean or `null` at the beginning of valid JSON.
pub(super) fn end_of_scalar(bytes: &[u8]) -> Option<usize> {
    match *bytes.first()? {
        b'"' => Some(end_of_string(bytes, 1)),
        b'{' | b'[' => None,
        byte if is_in_scalar(byte) => Some(bytes.iter().take_while(|byte| is_in_scalar(**byte)).count()),
        _ => None,
    }
}

/// Returns the position after the closing quote of a string whose content begins here.
fn end_of_string(bytes: &[u8], mut position: usize) -> usize {
    loop {
        match bytes[position] {
            b'"' => return position + 1,
            b'\\' => position += 2,
            _ => position += 1,
        }
    }
}

fn is_in_scalar(byte: u8) -> bool {
    byte > b' ' && !matches!(byte, b',' | b'}' | b']')
}
