//! Distinguishes a write that removes a value, together with its unknown data, from one that changes or moves that value.
//!
//! Elements of a list have no identity. So a value counts as removed only if all that remains at its path was there before, and had no unknown data.
//! In addition, no new object at another path may look like a changed copy of the value.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    finder::{Loss, Place},
    tree::{Kind, Node, Tree},
};

/// Numbers the paths of several texts. All elements of a list have the same path.
#[derive(Default)]
struct Paths<'t>(BTreeMap<(usize, &'t str), usize>);

/// Returns the first unknown data that writing `new` would erase: the object or string that holds it is still in the `new` text,
/// perhaps changed.
pub(super) fn first_erased<'l, 't>(
    losses: &'l [Loss<'t>],
    own: &'t Tree<'t>,
    new: &'t Tree<'t>,
) -> Option<&'l Loss<'t>> {
    let mut paths = Paths::default();
    let (own_paths, new_paths) = (paths.of(own), paths.of(new));

    let holders: BTreeSet<usize> = losses.iter().map(|loss| loss.holder.node().index).collect();
    let place_of = |node: Node<'_>, paths: &[usize]| (paths[node.index], node.kind());
    let places: BTreeSet<(usize, Kind)> =
        losses.iter().map(|loss| place_of(loss.holder.node(), &own_paths)).collect();

    // How often each value without unknown data occurs: at the holders' paths, and anywhere if it looks like a holder.
    let mut at_places = BTreeMap::<_, isize>::new();
    let mut anywhere: BTreeMap<&str, isize> =
        losses.iter().map(|loss| (loss.holder.node().text(), 0)).collect();

    let before = own.nodes().filter(|node| !holders.contains(&node.index)).map(|node| (node, &own_paths, 1));
    for (node, paths, step) in before.chain(new.nodes().map(|node| (node, &new_paths, -1))) {
        // A variant with data is an object, and may replace one that is a string.
        let as_variant = (node.kind() == Kind::Object).then(|| (paths[node.index], Kind::String));

        for place in
            as_variant.into_iter().chain([place_of(node, paths)]).filter(|place| places.contains(place))
        {
            *at_places.entry((place, node.text())).or_default() += step;
        }
        if let Some(count) = anywhere.get_mut(node.text()) {
            *count += step;
        }
    }

    // For each path with a new value, whether one of those values has any items.
    let mut changed = BTreeMap::<_, bool>::new();
    for ((place, text), _) in at_places.iter().filter(|(_, count)| **count < 0) {
        *changed.entry(*place).or_default() |= !matches!(*text, "[]" | "{}");
    }

    let moved = first_moved(losses, (own, &own_paths), (new, &new_paths));

    losses.iter().find(|loss| {
        let holder = loss.holder.node();
        let has_items = changed.get(&place_of(holder, &own_paths));

        moved == Some(holder.index)
            || anywhere[holder.text()] < 0
            || match loss.holder {
                Place::At(_) => has_items.is_some(),
                // Only an emptied collection shows that an item at an unknown position is gone.
                Place::Within(_) => has_items == Some(&true),
            }
    })
}

/// Returns the index of an object with unknown data that may have been changed and moved in the `new` text. Each tree comes with
/// the numbers of its paths.
///
/// A moved copy is a new object with the same keys as the original. Either its path has more such objects than before, or it
/// brings a field of the original to that path. Any other new object has been changed without being moved.
fn first_moved<'t>(
    losses: &[Loss<'t>],
    (own, own_paths): (&'t Tree<'t>, &[usize]),
    (new, new_paths): (&'t Tree<'t>, &[usize]),
) -> Option<usize> {
    let originals = originals(losses, own);
    let objects = |tree: &'t Tree<'t>| tree.nodes().filter(|node| node.kind() == Kind::Object);

    // The holder for each set of keys, and for each field of an object with those keys. A set is numbered by its first object.
    let (mut by_keys, mut by_field) = (BTreeMap::new(), BTreeMap::new());
    for (object, holder) in objects(own).filter_map(|object| Some((object, originals[object.index]?))) {
        let (keys, _) = *by_keys.entry(sorted_keys(object)).or_insert((object.index, holder));
        by_field.extend(object.children().map(|field| ((keys, field.key(), field.text()), holder)));
    }

    // How many more of those objects the new text has: by their texts, by their paths, and by their fields.
    let mut text_gains = BTreeMap::<_, isize>::new();
    let mut path_gains = BTreeMap::<_, isize>::new();
    let mut field_gains = BTreeMap::<_, isize>::new();

    for (tree, paths, step) in [(own, own_paths, -1), (new, new_paths, 1)] {
        for object in objects(tree) {
            let Some(&(keys, _)) = by_keys.get(&sorted_keys(object)) else { continue };

            *text_gains.entry(object.text()).or_default() += step;
            *path_gains.entry((keys, paths[object.index])).or_default() += step;
            for field in object.children() {
                *field_gains.entry((keys, paths[field.index], field.text())).or_default() += step;
            }
        }
    }

    let is_new = |object: &Node<'t>| text_gains.get(object.text()).is_some_and(|gain| *gain > 0);
    objects(new).filter(is_new).find_map(|object| {
        let (keys, holder) = by_keys[&sorted_keys(object)];

        object
            .children()
            .filter(|field| field_gains[&(keys, new_paths[field.index], field.text())] > 0)
            .find_map(|field| by_field.get(&(keys, field.key(), field.text())).copied())
            .or((path_gains[&(keys, new_paths[object.index])] > 0).then_some(holder))
    })
}

/// For each value of `own` that may have had unknown data, returns the index of the object or string that holds that data.
fn originals(losses: &[Loss<'_>], own: &Tree<'_>) -> Vec<Option<usize>> {
    let mut originals = vec![None; own.nodes().count()];

    for loss in losses {
        if let Place::Within(holder) = loss.holder {
            originals[holder.index] = Some(holder.index);
        }
    }
    for node in own.nodes() {
        originals[node.index] = originals[node.index].or_else(|| originals[node.parent()?.index]);
    }
    for holder in losses.iter().map(|loss| loss.holder.node()) {
        originals[holder.index] = Some(holder.index);
    }
    originals
}

fn sorted_keys(object: Node<'_>) -> Vec<&str> {
    let mut keys: Vec<&str> = object.children().map(Node::key).collect();

    keys.sort_unstable();
    keys
}

impl<'t> Paths<'t> {
    /// Returns the number of each value's path.
    fn of(&mut self, tree: &'t Tree<'t>) -> Vec<usize> {
        let mut numbers: Vec<usize> = Vec::new();

        for node in tree.nodes() {
            let unused = self.0.len() + 1;
            let number = node
                .parent()
                .map(|parent| *self.0.entry((numbers[parent.index], node.key())).or_insert(unused));
            numbers.push(number.unwrap_or(0));
        }
        numbers
    }
}
