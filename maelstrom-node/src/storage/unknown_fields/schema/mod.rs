//! [`Schema`], a cache of what probes have shown about a type.
//!
//! Values that the type reads in the same way share a [`Class`]: all elements of a list do, and all values of a map. Each field of a struct,
//! each position of a tuple, and each variant of a tagged enum has its own.

mod variants;

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use super::{
    defaults::{FieldDefault, Step},
    probe::{Edit, MARKER, Prober, RoundTrip, Sample, Undecided, has_same_bytes},
    template::Templates,
    tree::Node,
};

/// The maximum number of classes, beyond which the cache is cleared.
const MAX_CLASSES: usize = 1 << 14;
/// An object with more distinct keys is treated as a map, even if it refuses duplicate keys.
const MAX_FIELDS: usize = 512;
/// The number of object shapes (sets of keys) in which a field must have had the same role before that role is assumed for all
/// shapes.
const MAX_AGREEING_SHAPES: usize = 64;
/// The longest tuple that serde supports.
const MAX_TUPLE_LEN: usize = 16;

/// A value that nearly every type refuses, before any code of a user sees it.
const NESTED_PROBE: &str = r#"[{"?":[[]]}]"#;

/// What probes have shown about one type.
pub struct Schema {
    round_trip: RoundTrip,
    classes: Vec<Class>,
    /// The JSON keys of all enum tags that the probes have found.
    pub(super) tag_keys: BTreeSet<Box<str>>,
    /// The templates of texts whose defaults are all declared.
    pub(super) declared: Templates,
    /// Texts with an unknown field that has no declared default.
    pub(super) with_unknown: Templates,
}

pub(super) type ClassId = usize;

#[derive(Default)]
pub(super) struct Class {
    /// The enclosing class, and the step that leads from it to this class. `None` for the root.
    pub(super) origin: Option<(ClassId, Step)>,
    /// The classes of an object's fields by their keys, or of a tuple's elements by their positions.
    fields: BTreeMap<Box<str>, ClassId>,
    /// The class of a list's elements, or of a map's values.
    items: Option<ClassId>,
    is_map: bool,
    sequence: Option<Sequence>,

    /// The role of a field in each [shape](shape_of) of its object.
    roles: BTreeMap<u64, Role>,
    /// Whether an ignored field is written, in each shape of its object.
    written: BTreeMap<u64, bool>,
    is_tag: Option<bool>,
    is_internal_tag: Option<bool>,
    is_discarded: Option<bool>,
    /// For each value of a tag, the class of the object with that tag.
    variants: BTreeMap<Box<str>, ClassId>,
    pub(super) default: Option<FieldDefault>,

    /// Whether the strings are known to be read without a fallback variant.
    lacks_fallback: bool,
    /// Whether each string or key is read as the fallback variant.
    fallbacks: BTreeMap<Box<str>, bool>,
}

/// How a type reads a key of an object.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Role {
    Field,
    MapEntry,
    Ignored,
}

/// How a type reads an array.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Sequence {
    List,
    /// A set or a map, which may write its items in another order.
    Set,
    Tuple,
}

/// Whether the type has written a key again.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Rewritten {
    Yes,
    No,
    Unknown,
}

/// A [`Schema`] while it is checking one text, and learning from its probes.
pub(super) struct Learner<'s> {
    pub(super) classes: &'s mut Vec<Class>,
    tag_keys: &'s mut BTreeSet<Box<str>>,
    pub(super) prober: Prober,
}

impl Schema {
    /// Returns an empty cache for the type with this [`round_trip`](super::round_trip).
    pub fn new(round_trip: RoundTrip) -> Self {
        let (classes, tag_keys, declared, with_unknown) = Default::default();
        Self { round_trip, classes, tag_keys, declared, with_unknown }
    }

    /// Forgets the results that depend on the [`Defaults`](super::Defaults). The caller has to do that whenever those change.
    pub fn forget_defaults(&mut self) {
        (self.declared, self.with_unknown) = Default::default();
    }

    /// Returns what the type writes for a text, unless it can't read or write it.
    pub fn round_trip(&self, text: &str) -> Option<String> {
        (self.round_trip)(text).ok()
    }

    /// Begins the check of a text. The class of the text's root is 0.
    pub(super) fn learner(&mut self, text: &str) -> Learner<'_> {
        if self.classes.is_empty() || self.classes.len() > MAX_CLASSES {
            self.classes = vec![Class::default()];
        }
        Learner {
            classes: &mut self.classes,
            tag_keys: &mut self.tag_keys,
            prober: Prober::new(self.round_trip, text),
        }
    }
}

impl fmt::Debug for Schema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Schema").finish_non_exhaustive()
    }
}

impl Learner<'_> {
    /// Returns how an object of this class reads a field, and the class of that field's value. `shape` caches the object's shape.
    pub(super) fn role(
        &mut self,
        class: ClassId,
        field: Node<'_>,
        rewritten: Rewritten,
        shape: &mut Option<u64>,
    ) -> Result<(Role, ClassId), Undecided> {
        let object = &self.classes[class];
        let known = object.fields.get(field.key()).copied();
        let struct_field =
            known.filter(|known| self.classes[*known].roles.values().any(|role| *role == Role::Field));

        match struct_field {
            Some(known) if rewritten == Rewritten::Yes => return Ok((Role::Field, known)),
            None if rewritten != Rewritten::No && (object.is_map || object.fields.len() >= MAX_FIELDS) => {
                return Ok((Role::MapEntry, self.items(class)));
            }
            _ => {}
        }

        // The keys of an object decide which variant of an untagged enum reads it.
        let shape = *shape.get_or_insert_with(|| shape_of(field.parent().expect("a field is in an object")));
        let own_class = known.unwrap_or_else(|| self.field(class, field.key()));

        let roles = &self.classes[own_class].roles;
        let agreed = || {
            let first = roles.values().next().filter(|_| roles.len() >= MAX_AGREEING_SHAPES)?;
            roles.values().all(|role| role == first).then_some(first)
        };
        let role = if let Some(role) = roles.get(&shape).or_else(agreed) {
            *role
        } else {
            let role = self.probe_role(field)?;
            self.classes[own_class].roles.insert(shape, role);
            role
        };

        if role == Role::MapEntry {
            self.classes[class].is_map = true;
            return Ok((role, self.items(class)));
        }
        Ok((role, own_class))
    }

    /// Returns how the array that begins with this element is read. A tuple refuses a further element, and a set ignores a duplicate.
    pub(super) fn sequence(&mut self, class: ClassId, first: Node<'_>) -> Result<Sequence, Undecided> {
        let sequence = if let Some(sequence) = self.classes[class].sequence {
            sequence
        } else {
            let sample = self.prober.sample(first)?;
            match sample.probe(Edit::Duplicate)? {
                None => Sequence::Tuple,
                Some(output) if output.len() <= sample.output.len() => Sequence::Set,
                Some(_) => Sequence::List,
            }
        };
        self.classes[class].sequence = Some(sequence);

        // A longer array that refuses duplicates is a set.
        let is_long = first.parent().is_some_and(|array| array.len() > MAX_TUPLE_LEN);
        Ok(if sequence == Sequence::Tuple && is_long { Sequence::Set } else { sequence })
    }

    pub(super) fn element(&mut self, class: ClassId, sequence: Sequence, position: usize) -> ClassId {
        const POSITIONS: &str = "0123456789abcdef";

        match sequence {
            Sequence::Tuple => self.field(class, &POSITIONS[position..=position]),
            Sequence::List | Sequence::Set => self.items(class),
        }
    }

    /// Returns whether a known field takes any value and is never written, as a `Value` with `skip_serializing` is.
    pub(super) fn is_discarded(&mut self, class: ClassId, field: Node<'_>) -> Result<bool, Undecided> {
        let is_discarded = match self.classes[class].is_discarded {
            Some(known) => known,
            None => self.prober.sample(field)?.ignores(Edit::Value(NESTED_PROBE))?,
        };
        Ok(*self.classes[class].is_discarded.insert(is_discarded))
    }

    /// Returns whether the type writes a field that it ignores, such as the tag of a struct. `shape` caches the object's shape.
    pub(super) fn is_written(
        &mut self,
        class: ClassId,
        field: Node<'_>,
        shape: &mut Option<u64>,
    ) -> Result<bool, Undecided> {
        let shape = *shape.get_or_insert_with(|| shape_of(field.parent().expect("a field is in an object")));
        let written = &mut self.classes[class].written;
        if let Some(known) = written.get(&shape) {
            return Ok(*known);
        }

        let is_written = self.prober.narrow_sample(field)?.writes_field();
        if written.len() < MAX_FIELDS {
            written.insert(shape, is_written);
        }
        Ok(is_written)
    }

    /// Finds out how the type reads a key, by duplicating it in a sample. A derived struct refuses a duplicate of each field that
    /// it knows, also under an alias. Maps and unknown fields allow duplicates.
    fn probe_role(&self, field: Node<'_>) -> Result<Role, Undecided> {
        let sample = self.prober.sample(field)?;

        Ok(match sample.probe(Edit::Duplicate)? {
            None => Role::Field,
            Some(output) if !sample.is_unchanged(&output)? => {
                // Either a raw value has kept both, or an untagged enum has gone on to its next variant.
                let count = |text: &str| text.matches(field.key()).count();
                if count(&output) > count(&sample.output).max(1) { Role::MapEntry } else { Role::Field }
            }
            Some(_)
                if sample.ignores(Edit::Value(NESTED_PROBE))? && sample.ignores(Edit::Value(MARKER))? =>
            {
                Role::Ignored
            }
            Some(_) if is_flattened_variant(&sample)? => Role::Field,
            Some(_) => Role::MapEntry,
        })
    }

    fn field(&mut self, class: ClassId, key: &str) -> ClassId {
        if let Some(field) = self.classes[class].fields.get(key) {
            return *field;
        }

        let field = self.add(class, if key.starts_with('"') { Step::Key(key.into()) } else { Step::Any });
        self.classes[class].fields.insert(key.into(), field);
        field
    }

    fn items(&mut self, class: ClassId) -> ClassId {
        let items = self.classes[class].items.unwrap_or_else(|| self.add(class, Step::Any));
        *self.classes[class].items.insert(items)
    }

    fn add(&mut self, parent: ClassId, step: Step) -> ClassId {
        self.classes.push(Class { origin: Some((parent, step)), ..Class::default() });
        self.classes.len() - 1
    }
}

/// Returns whether a key that allows duplicates is the variant of a flattened enum, rather than the key of a map's entry.
///
/// A map can do without any entry, and drops none. A flattened enum needs its variant, and within an `Option` it drops one with invalid content.
fn is_flattened_variant(sample: &Sample<'_>) -> Result<bool, Undecided> {
    let Some(without) = sample.probe(Edit::Remove)? else { return Ok(true) };

    Ok(sample.probe(Edit::Value(NESTED_PROBE))?.is_some_and(|output| has_same_bytes(&output, &without)))
}

/// Returns an FNV-1a hash of an object's keys.
fn shape_of(object: Node<'_>) -> u64 {
    let bytes = object.children().flat_map(|field| field.key().bytes());
    bytes.fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}
