//! Learns the [`Shape`] of a type from what its `Deserialize` asks for, accepts and refuses.
//!
//! Each position within a value is examined alone, through a [`Reader`] that puts an input there. A field is followed by a second
//! field of its name, so the error about that duplicate says that the input was accepted, whatever else the struct needs.
//!
//! Take `struct Parcel { size: u8, label: String }`. It refuses `{"size": "a", "size": "a"}` for the type of the value, and
//! `{"size": 1, "size": 1}` for the duplicate. So `size` reads numbers, and no value for `label` was needed to learn that.
//!
//! With `tag` or `flatten`, serde copies the input before the type sees it, so the type asks for nothing. Then its errors name the
//! fields one by one.

use std::cell::Cell;

use super::{
    input::{Asked, Input, Names, Refusal},
    literals::Literals,
    name::Name,
    scalars::{rare_texts, scalars},
    shape::{Field, Shape, key_of},
};
use crate::Value;

/// The depth limits for shape inference, in the order in which they are tried. A recursive type has no end, so it is examined to
/// the first depth at which it has few enough positions.
const DEPTHS: [usize; 6] = [9, 7, 5, 4, 3, 2];
const MAX_POSITIONS: usize = 1_000;
/// The number of fields or elements that are looked for in a type that does not tell.
const MAX_WIDTH: usize = 32;

const NULL: Input<'_> = Input::Value(&Value::Null);

/// Lets a type read an input.
pub(super) type Reader<'r> = &'r dyn Fn(Input<'_>) -> Result<(), Refusal>;

/// Returns the values that the test has given for a field, if it has.
pub(super) type Given<'g> = &'g dyn Fn(&'static str, Reader<'_>) -> Option<Shape>;

pub(super) fn infer(read: Reader<'_>, given: Given<'_>, literals: &Literals) -> Shape {
    for depth in DEPTHS {
        let positions = Cell::new(0);
        let shape = Inference { given, literals, positions: &positions, depth }.shape(read);

        if positions.get() <= MAX_POSITIONS {
            return shape.unwrap_or(Shape::Unknown);
        }
    }
    Shape::Unknown
}

/// The state of shape inference at one position in a value. Its methods return `None` if the type accepts no
/// value there, or only values that are nested too deeply.
#[derive(Clone, Copy)]
struct Inference<'i> {
    given: Given<'i>,
    literals: &'i Literals,
    positions: &'i Cell<usize>,
    /// The number of levels that are left.
    depth: usize,
}

impl Inference<'_> {
    fn shape(self, read: Reader<'_>) -> Option<Shape> {
        self.positions.set(self.positions.get() + 1);

        let is_within_limits = self.depth > 0 && self.positions.get() <= MAX_POSITIONS;
        let inner = is_within_limits.then(|| Self { depth: self.depth - 1, ..self });
        let shape = inner.and_then(|inner| inner.without_null(read));

        let null = read(NULL).is_ok().then_some(Shape::Exactly(Value::Null));
        Shape::one_of(null.into_iter().chain(shape).collect())
    }

    fn without_null(self, read: Reader<'_>) -> Option<Shape> {
        match (read(Input::Question), read(Input::Key("?"))) {
            (Err(Refusal::Asked(Asked::Enum(variants))), _) | (_, Err(Refusal::UnknownVariant(variants))) => {
                Shape::one_of(variants.iter().filter_map(|variant| self.variant(variant, read)).collect())
            }
            (Err(Refusal::Asked(Asked::Struct(names))), _) => self.fields(Vec::new(), Some(names), read),
            (Err(Refusal::Asked(Asked::Tuple(length))), _) => self.tuple(Some(length), read),
            (Err(Refusal::Asked(Asked::Unit)), _) => None,
            _ => self.by_samples(read),
        }
    }

    fn by_samples(self, read: Reader<'_>) -> Option<Shape> {
        let mut shapes = scalars(&|value| read(Input::Value(value)).is_ok());

        if undeclared_field(&[], read).is_some() {
            shapes.extend(self.fields(Vec::new(), None, read));
            return Shape::one_of(shapes);
        }
        if read(Input::List(&[])) == Err(Refusal::Length(0)) {
            shapes.extend(self.tuple(None, read));
            return Shape::one_of(shapes);
        }

        // A type that reads any JSON would have no end.
        let reads_anything = shapes.len() > 2 && read(Input::Object(&[])).is_ok();
        let inner = Self { depth: if reads_anything { self.depth.min(1) } else { self.depth }, ..self };
        shapes.extend(inner.list(read));
        shapes.extend(inner.map(read));

        let rare = || rare_texts(self.literals, &|value| read(Input::Value(value)).is_ok());
        Some(Shape::one_of(shapes).or_else(rare).unwrap_or(Shape::Unknown))
    }

    fn variant(self, name: &'static str, read: Reader<'_>) -> Option<Shape> {
        if read(Input::Key(name)).is_ok() {
            return Some(Shape::Exactly(name.into()));
        }

        let shape = self.shape(&|content| read(Input::Object(&[(Input::Key(name), content)])))?;
        Some(Shape::Struct(vec![Field { name: Name::new(name), shape }]))
    }

    /// Returns the shape of a struct that begins with these fields. `declared` has the names of the others, if the type tells them.
    fn fields(self, mut fields: Vec<Field>, mut declared: Option<Names>, read: Reader<'_>) -> Option<Shape> {
        loop {
            let next = match &mut declared {
                Some(names) => names.split_off_first().copied(),
                None => undeclared_field(&fields, read),
            };
            let Some(name) = next else { return Some(Shape::Struct(fields)) };

            let earlier = examples(&fields, read);
            let is_alias = Cell::new(false);
            let read_field = |input: Input<'_>| match read_twice(&earlier, Input::Key(name), input, read) {
                Err(Refusal::DuplicateField(field)) if field == name => Ok(()),
                Err(Refusal::DuplicateField(_)) if matches!(input, Input::Value(_) | Input::Key(_)) => {
                    is_alias.set(true);
                    Ok(())
                }
                other => other,
            };

            let shape = (self.given)(name, &read_field).or_else(|| self.shape(&read_field))?;
            if let Some(example) = shape.example() {
                _ = read_field(Input::Value(&example));
            }
            if is_alias.get() {
                continue;
            }

            let name = Name::new(name);
            let with_shape = |shape| [&fields[..], &[Field { name, shape }]].concat();
            let variants: Vec<Vec<Field>> = shape.variants().into_iter().flatten().map(with_shape).collect();

            if is_tag(&variants, declared, read) {
                return Shape::one_of(
                    variants.into_iter().filter_map(|it| self.fields(it, declared, read)).collect(),
                );
            }
            fields.push(Field { name, shape });
        }
    }

    fn tuple(self, length: Option<usize>, read: Reader<'_>) -> Option<Shape> {
        let mut shapes: Vec<Shape> = Vec::new();

        while shapes.len() < length.unwrap_or(MAX_WIDTH) {
            let examples: Vec<Value> =
                shapes.iter().map(|shape| shape.example().unwrap_or_default()).collect();
            let earlier: Vec<Input<'_>> = examples.iter().map(Input::Value).collect();
            if length.is_none() && read(Input::List(&earlier)) != Err(Refusal::Length(earlier.len())) {
                break;
            }

            shapes.push(self.shape(
                &|element| match read(Input::List(&[&earlier[..], &[element]].concat())) {
                    Err(Refusal::Length(accepted)) if accepted == earlier.len() + 1 => Ok(()),
                    other => other,
                },
            )?);
        }
        Some(Shape::Tuple(shapes))
    }

    fn list(self, read: Reader<'_>) -> Option<Shape> {
        let read_element = |element: Input<'_>| read(Input::List(&[element]));

        let element = |inner: Self| Some(Shape::List(Box::new(inner.shape(&read_element)?)));
        self.collection(Value::List(Vec::new()), read, &read_element, &element)
    }

    fn map(self, read: Reader<'_>) -> Option<Shape> {
        let read_key = |key: &str| match read(Input::Object(&[(Input::Key(key), Input::Question)])) {
            Err(Refusal::Asked(_)) => Ok(()),
            other => other,
        };

        let keys = if let Err(Refusal::UnknownVariant(variants)) = read_key("?") {
            Shape::listing(variants.iter().map(|variant| Value::from(*variant)))?
        } else {
            // A text of digits is a number if no other text is a key.
            let is_number = read_key("1").is_ok() && read_key("a").is_err();
            let accepts = |key: &Value| {
                key.as_integer().is_some() == is_number && read_key(&key_of(key.clone())).is_ok()
            };
            let rare = || read(Input::Object(&[])).ok().and_then(|()| rare_texts(self.literals, &accepts));
            scalars(&accepts).into_iter().next().or_else(rare)?
        };

        let key = key_of(keys.example()?);
        let read_value = |value: Input<'_>| read(Input::Object(&[(Input::Key(&key), value)]));

        let entry = |inner: Self| Some(Shape::Map(Box::new([keys.clone(), inner.shape(&read_value)?])));
        self.collection(Value::object::<String>([]), read, &read_value, &entry)
    }

    /// Returns the shape of a list or a map, if the type is one.
    fn collection(
        self,
        empty: Value,
        read: Reader<'_>,
        read_item: Reader<'_>,
        with_items: &dyn Fn(Self) -> Option<Shape>,
    ) -> Option<Shape> {
        let of_empty = read(Input::Value(&empty));
        if of_empty.is_ok() {
            return with_items(self).or(Some(Shape::Exactly(empty)));
        }

        // A collection that must not be empty looks at its item. Any other type refuses both in the same way.
        (read_item(NULL) != of_empty).then(|| with_items(self))?
    }
}

/// Whether the last field so far may be the tag of an enum, so that the rest of the struct depends on it. Each of the `variants`
/// has the fields so far, with one value for the last.
fn is_tag(variants: &[Vec<Field>], declared: Option<Names>, read: Reader<'_>) -> bool {
    let Some(first) = variants.first() else { return false };

    // A tag comes first, and with `content` it has one declared field after it. Only that of a flattened enum comes later.
    match declared {
        Some(rest) => first.len() == 1 && rest.len() == 1,
        None if first.len() == 1 => true,
        None => {
            let next = undeclared_field(first, read);
            variants.iter().any(|fields| undeclared_field(fields, read) != next)
        }
    }
}

/// Returns the name of a further field of a struct that does not declare its fields.
fn undeclared_field(fields: &[Field], read: Reader<'_>) -> Option<&'static str> {
    let earlier = examples(fields, read);
    let is_new = |name: &&str| fields.iter().all(|field| field.name.text != *name);

    match read(Input::Object(&entries(&earlier))) {
        Err(Refusal::MissingField(name)) if is_new(&name) => return Some(name),
        Ok(()) | Err(Refusal::MissingField(_)) => {}
        Err(_) => return None,
    }

    // An optional field is never missing. But serde also takes a field's index for its name, and names a duplicate.
    let samples = [Value::Null, false.into(), 1.into(), "a".into(), Value::List(Vec::new())];
    let name_at = |index: usize| {
        samples.iter().find_map(|sample| {
            let result = read_twice(&earlier, Input::Value(&index.into()), Input::Value(sample), read);
            if let Err(Refusal::DuplicateField(name)) = result { Some(name) } else { None }
        })
    };
    (0..MAX_WIDTH).filter_map(name_at).find(is_new)
}

/// Returns a value for each of these fields for which the struct accepts one.
fn examples(fields: &[Field], read: Reader<'_>) -> Vec<(&'static str, Value)> {
    let mut accepted = Vec::new();

    for Field { name, shape } in fields {
        let Some(example) = shape.example() else { continue };

        let result = read_twice(&accepted, Input::Key(name.text), Input::Value(&example), read);
        if matches!(result, Ok(()) | Err(Refusal::DuplicateField(_))) {
            accepted.push((name.text, example));
        }
    }
    accepted
}

fn entries<'v>(fields: &'v [(&str, Value)]) -> Vec<(Input<'v>, Input<'v>)> {
    fields.iter().map(|(name, value)| (Input::Key(name), Input::Value(value))).collect()
}

/// Lets a struct's type read an object in which `key` occurs twice, after the `earlier` fields.
fn read_twice(
    earlier: &[(&str, Value)],
    key: Input<'_>,
    value: Input<'_>,
    read: Reader<'_>,
) -> Result<(), Refusal> {
    let mut entries = entries(earlier);

    // A `Deserialize` that is written by hand may read the duplicate too. Copies of copies would double at each level.
    let duplicate = if matches!(value, Input::Value(_) | Input::Key(_)) { value } else { NULL };
    entries.extend([(key, value), (key, duplicate)]);

    read(Input::Object(&entries))
}
