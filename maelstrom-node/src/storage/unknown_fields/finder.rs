//! Compares a given text by position with the text that its type writes, and lists what is lost.

use std::collections::BTreeMap;

use super::{
    Defaults, Schema, Unknown, UnknownKind,
    probe::Undecided,
    schema::{ClassId, Learner, Rewritten, Role, Sequence},
    tree::{Kind, MAX_DEPTH, Node, unescaped},
};
use crate::storage::members::unquoted;

/// A value of the given text that the type does not read.
pub(super) struct Loss<'t> {
    pub(super) node: Node<'t>,
    pub(super) cause: Cause,
    /// The object with the unknown field, or the string with the unknown variant, in the type's own text.
    pub(super) holder: Place<'t>,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Cause {
    Field,
    Variant,
    /// An unknown variant in the tag of an internally tagged enum.
    Tag,
    Undecided,
}

/// Where a given value is in the type's own text.
#[derive(Clone, Copy)]
pub(super) enum Place<'t> {
    At(Node<'t>),
    /// Somewhere in this value, whose items have another order or form.
    Within(Node<'t>),
}

struct Finder<'s, 't> {
    learner: Learner<'s>,
    defaults: &'s Defaults,
    losses: Vec<Loss<'t>>,
    strings: CountDifferences<'t>,
    keys: CountDifferences<'t>,
}

/// For each string or key, how much more often it occurs in the type's own text than in the given text. The
/// counts are computed on first use.
#[derive(Default)]
struct CountDifferences<'t>(Option<BTreeMap<(&'t str, &'t str), isize>>);

/// Returns the losses in the order of the text.
pub(super) fn find<'t>(
    schema: &mut Schema,
    given: Node<'t>,
    own: Node<'t>,
    defaults: &Defaults,
) -> Vec<Loss<'t>> {
    if is_covered(given, own, &|field| defaults.is_default(field), 0) {
        return Vec::new();
    }

    let (losses, strings, keys) = Default::default();
    let mut finder = Finder { learner: schema.learner(given.text()), defaults, losses, strings, keys };
    if finder.compare(0, given, Place::At(own), 0).is_err() {
        finder.losses.push(Loss { node: given, cause: Cause::Undecided, holder: Place::Within(own) });
    }
    finder.losses
}

impl Loss<'_> {
    /// Describes this loss as unknown data. Its path is relative to the value that begins at `offset`.
    pub(super) fn describe(&self, offset: usize) -> Unknown {
        let kind = match self.cause {
            Cause::Field => UnknownKind::Field { missing: self.missing_fields() },
            Cause::Variant | Cause::Tag => UnknownKind::Variant,
            Cause::Undecided => UnknownKind::Undecided,
        };
        Unknown { path: self.node.path_from(offset), kind }
    }

    fn missing_fields(&self) -> Vec<String> {
        let (Place::At(own), Some(given)) = (self.holder, self.node.parent()) else { return Vec::new() };
        new_fields(given, own).map(|field| unquoted(field.key()).into_owned()).collect()
    }
}

impl<'t> Place<'t> {
    pub(super) fn node(self) -> Node<'t> {
        let (Self::At(node) | Self::Within(node)) = self;
        node
    }

    /// Returns where an item of this value is in the type's own text: at `item` if that is known, and otherwise somewhere within
    /// this value.
    fn of_item(self, item: Option<Node<'t>>) -> Self {
        item.map_or(Self::Within(self.node()), Self::At)
    }
}

impl<'t> Finder<'_, 't> {
    fn compare(
        &mut self,
        class: ClassId,
        given: Node<'t>,
        place: Place<'t>,
        depth: usize,
    ) -> Result<(), Undecided> {
        let own = match place {
            Place::At(own) if own.text() == given.text() => return Ok(()),
            Place::At(own) if own.kind() == given.kind() => Some(own),
            _ => None,
        };
        let place = place.of_item(own);

        match given.kind() {
            _ if depth > MAX_DEPTH => {}
            Kind::Object => self.compare_fields(class, given, own, place, depth + 1)?,
            Kind::Array => self.compare_elements(class, given, own, place, depth + 1)?,
            Kind::String
                if !self.is_written_back(given, place)
                    && self.learner.is_fallback(class, given, false)? =>
            {
                let cause =
                    if self.learner.is_internal_tag(class, given)? { Cause::Tag } else { Cause::Variant };
                self.losses.push(Loss { node: given, cause, holder: place });
            }
            _ => {}
        }
        Ok(())
    }

    fn compare_fields(
        &mut self,
        class: ClassId,
        given: Node<'t>,
        own: Option<Node<'t>>,
        place: Place<'t>,
        depth: usize,
    ) -> Result<(), Undecided> {
        let class = self.learner.variant(class, given)?;
        let (mut own_fields, mut shape) = (own.map(Node::fields), None);

        for field in given.children() {
            let counterpart = own_fields.as_mut().and_then(|fields| fields.get(field.key()));
            let rewritten = match counterpart {
                Some(counterpart) if counterpart.text() == field.text() => continue,
                Some(_) => Rewritten::Yes,
                None if own.is_some() => Rewritten::No,
                None => Rewritten::Unknown,
            };

            let (role, field_class) = self.learner.role(class, field, rewritten, &mut shape)?;
            let cause = match role {
                // A type that writes a field knows it, even with `skip_deserializing`.
                Role::Ignored if rewritten == Rewritten::Yes || self.defaults.is_default(field) => continue,
                Role::Ignored
                    if rewritten == Rewritten::Unknown
                        && self.learner.is_written(field_class, field, &mut shape)? =>
                {
                    continue;
                }
                Role::Ignored => Cause::Field,
                Role::MapEntry
                    if !self.is_key_written_back(field, place, rewritten)
                        && self.learner.is_fallback(class, field, true)? =>
                {
                    Cause::Variant
                }
                Role::MapEntry => {
                    self.compare(field_class, field, place.of_item(counterpart), depth)?;
                    continue;
                }
                Role::Field
                    if rewritten != Rewritten::Yes
                        && field.len() > 0
                        && self.learner.is_discarded(field_class, field)? =>
                {
                    continue;
                }
                Role::Field => {
                    let counterpart = counterpart.or_else(|| renamed(field, given, own?));
                    self.compare(field_class, field, place.of_item(counterpart), depth)?;
                    continue;
                }
            };
            self.losses.push(Loss { node: field, cause, holder: place });
        }
        Ok(())
    }

    /// Returns whether the type writes a string again. Such a string needs no probe, at which a user's parser might panic.
    fn is_written_back(&mut self, string: Node<'t>, place: Place<'t>) -> bool {
        match place {
            Place::At(own) => unescaped(own.text()) == unescaped(string.text()),
            Place::Within(own) => self.strings.is_kept(string, own, |node| {
                (node.kind() == Kind::String).then(|| (node.key(), node.text()))
            }),
        }
    }

    fn is_key_written_back(&mut self, entry: Node<'t>, place: Place<'t>, rewritten: Rewritten) -> bool {
        rewritten == Rewritten::Yes || self.keys.is_kept(entry, place.node(), |node| Some((node.key(), "")))
    }

    fn compare_elements(
        &mut self,
        class: ClassId,
        given: Node<'t>,
        own: Option<Node<'t>>,
        place: Place<'t>,
        depth: usize,
    ) -> Result<(), Undecided> {
        let Some(first) = given.children().next() else { return Ok(()) };
        let sequence = self.learner.sequence(class, first)?;

        let is_in_order = |own: &Node<'t>| {
            own.len() == given.len()
                && (sequence != Sequence::Set || is_covered(given, *own, &|_| true, depth))
        };
        let mut counterparts = own.filter(is_in_order).into_iter().flat_map(Node::children);

        for (position, element) in given.children().enumerate() {
            let element_class = self.learner.element(class, sequence, position);
            self.compare(element_class, element, place.of_item(counterparts.next()), depth)?;
        }
        Ok(())
    }
}

impl<'t> CountDifferences<'t> {
    /// Returns whether the name of `given` occurs at least as often in the type's own text as in the given text. `own` is any
    /// value in the former.
    fn is_kept(
        &mut self,
        given: Node<'t>,
        own: Node<'t>,
        name_of: impl Fn(Node<'t>) -> Option<(&'t str, &'t str)>,
    ) -> bool {
        let gains = self.0.get_or_insert_with(|| {
            let mut gains = BTreeMap::new();

            for (node, step) in [(given, -1), (own, 1)] {
                node.tree()
                    .nodes()
                    .filter_map(&name_of)
                    .for_each(|name| *gains.entry(name).or_default() += step);
            }
            gains
        });
        name_of(given).is_some_and(|name| gains[&name] >= 0)
    }
}

/// Whether `own` has each value of `given` at the same position, apart from the fields that `may_lack` accepts.
fn is_covered(given: Node<'_>, own: Node<'_>, may_lack: &dyn Fn(Node<'_>) -> bool, depth: usize) -> bool {
    match (given.kind(), own.kind()) {
        _ if given.text() == own.text() => true,
        _ if depth > MAX_DEPTH => false,
        (Kind::Object, Kind::Object) => {
            let mut own_fields = own.fields();

            given.children().all(|field| match own_fields.get(field.key()) {
                Some(counterpart) => is_covered(field, counterpart, may_lack, depth + 1),
                None => may_lack(field),
            })
        }
        (Kind::Array, Kind::Array) => {
            given.len() == own.len()
                && given
                    .children()
                    .zip(own.children())
                    .all(|(one, other)| is_covered(one, other, may_lack, depth + 1))
        }
        _ => false,
    }
}

/// Returns the field of `own` that corresponds to a given field which the type has read through an alias. Returns `None` unless
/// there is exactly one candidate.
fn renamed<'t>(field: Node<'t>, given: Node<'t>, own: Node<'t>) -> Option<Node<'t>> {
    // A number or a `null` has nothing within it to compare.
    if matches!(field.kind(), Kind::Null | Kind::Other) {
        return None;
    }

    let mut candidates = new_fields(given, own).filter(|candidate| candidate.kind() == field.kind());
    candidates.next().filter(|_| candidates.next().is_none())
}

/// Returns the fields of `own` that `given` lacks.
fn new_fields<'t>(given: Node<'t>, own: Node<'t>) -> impl Iterator<Item = Node<'t>> {
    let mut given_fields = given.fields();
    own.children().filter(move |field| given_fields.get(field.key()).is_none())
}
