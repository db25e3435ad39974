//! [`Defaults`], the values that a program's fields have when they are missing.
//!
//! An older program can't know whether `"frozen":false` is a default or data. So each program declares the defaults of the fields that it
//! writes. A program without such a field may drop that exact value, since the newer program reads it back from the missing field.

use std::{collections::BTreeMap, rc::Rc};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};
use serde_json::Value;

use super::{
    Schema,
    probe::{Edit, Undecided, has_same_bytes},
    schema::{ClassId, Learner, Rewritten, Role},
    tree::{Kind, MAX_DEPTH, Node, Tree},
};
use crate::base::plain_struct::serde_for_struct;

/// The default of a field that the type writes but never reads, so that any value may be dropped.
const ANY_VALUE: &str = "*";

/// The maximum number of fields with a declared default in one type. Without it, strings that look like tags could add declarations forever.
const MAX_DECLARATIONS: usize = 2048;

/// The declared defaults within one type of value.
#[derive(Clone, Debug, Default)]
pub struct Defaults {
    /// The declarations, by the JSON key of their field.
    by_key: BTreeMap<Box<str>, Vec<Declaration>>,
}

/// The default of one field. Keys and values are kept as JSON text.
#[derive(Clone, Debug, PartialEq)]
pub struct Declaration {
    /// The steps from the outermost value to the field.
    path: Vec<Step>,
    /// The default value as JSON. `null` also stands for a required field.
    value: Box<str>,
}

serde_for_struct!(Declaration { path, value });

/// A step of a field's path. As JSON, it is a string, a pair of strings, or `null`.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Step {
    /// Into a field of a struct.
    Key(Box<str>),
    /// A condition rather than a step: the object must have a tag with this key and value.
    Tag(Box<str>, Box<str>),
    /// Into any element of an array, or any value of a map.
    Any,
}

impl Serialize for Step {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Key(key) => key.serialize(serializer),
            Self::Tag(key, value) => (key, value).serialize(serializer),
            Self::Any => serializer.serialize_unit(),
        }
    }
}

impl<'de> Deserialize<'de> for Step {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Value::deserialize(deserializer)? {
            Value::Null => Ok(Self::Any),
            Value::String(key) => Ok(Self::Key(key.into())),
            pair => serde_json::from_value(pair)
                .map(|(key, value)| Self::Tag(key, value))
                .map_err(D::Error::custom),
        }
    }
}

/// The declared default that applies to a class of fields.
pub(super) type FieldDefault = Rc<Declaration>;

impl Defaults {
    /// Adds a declaration. If two for the same field disagree, no value of that field is a default.
    pub fn add(&mut self, declaration: Declaration) {
        let of_key = self.by_key.entry(declaration.key().into()).or_default();

        if !of_key.contains(&declaration) {
            of_key.push(declaration);
        }
    }

    /// Adds a declaration in place of the earlier ones for the same field.
    pub(crate) fn replace(&mut self, declaration: Declaration) {
        let of_key = self.by_key.entry(declaration.key().into()).or_default();

        of_key.retain(|earlier| earlier.path != declaration.path);
        if &*declaration.value != "null" {
            of_key.push(declaration);
        }
    }

    pub(crate) fn declarations(&self) -> Vec<&Declaration> {
        self.by_key.values().flatten().collect()
    }

    pub(super) fn has_key(&self, key: &str) -> bool {
        self.by_key.contains_key(key)
    }

    pub(super) fn is_default(&self, field: Node<'_>) -> bool {
        let of_key = self.by_key.get(field.key()).into_iter().flatten();
        let mut values =
            of_key.filter(|declared| declared.applies_to(field)).map(|declared| &*declared.value);
        let is_equal = |value: &str| value == field.text() || value == ANY_VALUE;

        is_equal(values.next().unwrap_or("null")) && values.all(is_equal)
    }

    /// Whether adding a declaration would change nothing. A field without one has the default `null`.
    fn agrees_with(&self, declaration: &Declaration) -> bool {
        let of_key = self.by_key.get(declaration.key()).map_or(&[][..], Vec::as_slice);

        of_key.contains(declaration) || &*declaration.value == "null" && !self.has_path_of(declaration)
    }

    fn has_path_of(&self, declaration: &Declaration) -> bool {
        self.by_key.get(declaration.key()).into_iter().flatten().any(|other| other.path == declaration.path)
    }
}

impl FromIterator<Declaration> for Defaults {
    fn from_iter<I: IntoIterator<Item = Declaration>>(declarations: I) -> Self {
        let mut defaults = Self::default();

        declarations.into_iter().for_each(|declaration| defaults.add(declaration));
        defaults
    }
}

impl Declaration {
    fn key(&self) -> &str {
        if let Some(Step::Key(key)) = self.path.last() { key } else { "" }
    }

    fn applies_to(&self, field: Node<'_>) -> bool {
        let outermost = self.path.iter().rev().try_fold(field, |node, step| match step {
            Step::Key(key) => node.parent().filter(|_| node.key() == &**key),
            Step::Tag(key, value) => {
                node.fields().get(key).filter(|tag| tag.text() == &**value).map(|_| node)
            }
            Step::Any => node.parent(),
        });
        outermost.is_some_and(|node| node.parent().is_none())
    }
}

impl Schema {
    /// Returns the defaults that `declared` lacks, of the fields in a text that the type has written.
    pub fn undeclared_defaults(&mut self, own: &str, declared: &Defaults) -> Vec<Declaration> {
        if !own.contains('{') || self.declared.matches(own) {
            return Vec::new();
        }

        let tree = Tree::parse(own);
        let mut undeclared = BTreeMap::new();

        // A default that stays undeclared only makes an older program refuse a write. The next write goes on with the probes.
        let visited = self.learner(own).visit_defaults(0, tree.root(), 0, &mut |class, declaration| {
            if !declared.agrees_with(declaration) {
                undeclared.entry(class).or_insert_with(|| declaration.clone());
            }
        });

        if visited.is_ok() && undeclared.is_empty() {
            self.declared.add(&tree, &self.tag_keys, None);
        }

        // The numbers of the classes depend on earlier texts, and what is stored must not.
        let mut undeclared: Vec<Declaration> = undeclared.into_values().collect();
        undeclared.sort_by_cached_key(|declaration| format!("{declaration:?}"));

        // A changed default is declared even at the limit, since the previous one would let an older program
        // drop data.
        let mut free_slots = declared.by_key.values().map(Vec::len).sum::<usize>()..MAX_DECLARATIONS;
        undeclared.retain(|declaration| declared.has_path_of(declaration) || free_slots.next().is_some());
        undeclared
    }
}

impl Learner<'_> {
    fn visit_defaults(
        &mut self,
        class: ClassId,
        node: Node<'_>,
        depth: usize,
        visit: &mut dyn FnMut(ClassId, &Declaration),
    ) -> Result<(), Undecided> {
        let Some(first) = node.children().next().filter(|_| depth <= MAX_DEPTH) else { return Ok(()) };

        if node.kind() == Kind::Array {
            if node.text().contains('{') {
                let sequence = self.sequence(class, first)?;

                for (position, element) in node.children().enumerate() {
                    let element_class = self.element(class, sequence, position);
                    self.visit_defaults(element_class, element, depth + 1, visit)?;
                }
            }
            return Ok(());
        }

        let (class, mut shape) = (self.variant(class, node)?, None);
        for field in node.children() {
            let (role, field_class) = self.role(class, field, Rewritten::Yes, &mut shape)?;

            if role != Role::MapEntry {
                visit(field_class, &*self.declaration(field_class, field, role)?);
            }
            if role != Role::Ignored {
                self.visit_defaults(field_class, field, depth + 1, visit)?;
            }
        }
        Ok(())
    }

    fn declaration(
        &mut self,
        class: ClassId,
        field: Node<'_>,
        role: Role,
    ) -> Result<FieldDefault, Undecided> {
        if let Some(known) = &self.classes[class].default {
            return Ok(Rc::clone(known));
        }

        let value = if role == Role::Ignored { Some(ANY_VALUE.into()) } else { self.probe_default(field)? };
        let origins = std::iter::successors(self.classes[class].origin.as_ref(), |(parent, _)| {
            self.classes[*parent].origin.as_ref()
        });
        let mut path: Vec<Step> = origins.map(|(_, step)| step.clone()).collect();
        path.reverse();

        let declaration = Rc::new(Declaration { path, value: value.unwrap_or_else(|| "null".into()) });
        Ok(Rc::clone(self.classes[class].default.insert(declaration)))
    }

    /// Returns the value that the type writes for a field that is missing from its input. A value that varies between attempts
    /// does not count as a default.
    fn probe_default(&self, field: Node<'_>) -> Result<Option<Box<str>>, Undecided> {
        let sample = self.prober.sample(field)?;
        let Some(without) = sample.probe(Edit::Remove)? else { return Ok(None) };

        // Without the field, the output has the default once more under that key.
        let (before, after) = (Tree::parse(&sample.output), Tree::parse(&without));
        let mut gains = BTreeMap::<&str, isize>::new();
        for (tree, step) in [(&before, -1), (&after, 1)] {
            for node in tree.nodes().filter(|node| node.key() == field.key()) {
                *gains.entry(node.text()).or_default() += step;
            }
        }

        let gained = gains.into_iter().filter(|(_, gain)| *gain > 0).map(|(text, _)| text);
        let value = gained.min_by_key(|text| text.len()).unwrap_or(field.text());

        let is_same = |output: String| has_same_bytes(&output, &without);
        let is_default = sample.probe(Edit::Remove)?.is_some_and(is_same)
            && sample.probe(Edit::Value(value))?.is_some_and(is_same);
        Ok(is_default.then(|| value.into()))
    }
}
