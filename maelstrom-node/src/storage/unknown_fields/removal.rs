//! Distinguishes a write that removes a value, together with its unknown data, from one that changes or moves that value.
//!
//! Elements of a list have no identity. So a value counts as removed only if all that remains at its path was there before, and had no unknown data.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    finder::{Loss, Place},
    tree::{Kind, Node, Tree},
};

/// Numbers the paths of several texts. All elements of a list have the same path.
#[derive(Default)]
struct Paths<'t>(BTreeMap<(usize, &'t str), usize>);

/// Returns the first loss whose holder is still in the `new` text, perhaps changed.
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

    losses.iter().find(|loss| {
        let holder = loss.holder.node();
        let has_items = changed.get(&place_of(holder, &own_paths));

        anywhere[holder.text()] < 0
            || match loss.holder {
                Place::At(_) => has_items.is_some(),
                // Only an emptied collection shows that an item at an unknown position is gone.
                Place::Within(_) => has_items == Some(&true),
            }
    })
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
