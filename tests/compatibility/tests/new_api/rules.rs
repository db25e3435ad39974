//! Which public items are refused.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use crate::{
    exports::{Export, exports},
    tree::{Entity, ItemId, Member, Tree},
};

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Refusal {
    pub(crate) path: String,
    pub(crate) flaw: Flaw,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Flaw {
    ExhaustiveEnum,
    /// Also one without fields: a marker such as a workload is the first thing to get options.
    ExhaustiveStruct,
    /// Only one with fields. A variant without them is a name, beside which another can be added.
    ExhaustiveVariant,
    Hidden,
    WrittenByMacro,
}

/// Returns the flaws of all that is public and not released.
pub(crate) fn refusals(tree: &Tree, released: &BTreeSet<String>) -> BTreeSet<Refusal> {
    let exports = exports(tree);
    let mut refusals = BTreeSet::new();
    let mut refuse = |path: &str, flaw| refusals.insert(Refusal { path: path.to_owned(), flaw });

    for name in &tree.opaque_macros {
        refuse(name, Flaw::WrittenByMacro);
    }

    for export in exports.iter().filter(|export| export.is_hidden && !released.contains(&export.path)) {
        refuse(&export.path, Flaw::Hidden);
    }

    for (id, item) in public_items(tree, &exports) {
        // An item that was moved or renamed is still known by its released path.
        let is_released =
            |suffix: &str| item.paths().any(|path| released.contains(&format!("{path}{suffix}")));

        if let Some(flaw) = tree.item(id).flaw
            && !is_released("")
        {
            refuse(item.shortest_path(), flaw);
        }

        for member in &item.members {
            let suffix = format!("::{}", member.name);
            let flaw = if item.is_hidden() { Some(Flaw::Hidden) } else { member.flaw };

            if let Some(flaw) = flaw
                && !is_released(&suffix)
            {
                refuse(&format!("{}{suffix}", item.shortest_path()), flaw);
            }
        }
    }

    refusals
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let advice = match self.flaw {
            Flaw::ExhaustiveEnum => "can't get another variant: add `#[non_exhaustive]`",
            Flaw::ExhaustiveStruct => {
                "can't get another field: add `#[non_exhaustive]`, or make a field private"
            }
            Flaw::ExhaustiveVariant => "can't get another field: add `#[non_exhaustive]` to the variant",
            Flaw::Hidden => "is hidden, but would be promised: show it, or export it only from `__private`",
            Flaw::WrittenByMacro => "can't be checked: write public types and hidden items outside of macros",
        };
        write!(f, "`{}` {advice}", self.path)
    }
}

/// An item with all its paths, and with the members of its definition and of its `impl` blocks.
struct PublicItem<'t> {
    exports: Vec<&'t Export>,
    members: Vec<&'t Member>,
}

impl PublicItem<'_> {
    fn paths(&self) -> impl Iterator<Item = &str> {
        self.exports.iter().map(|export| &*export.path)
    }

    fn shortest_path(&self) -> &str {
        self.paths().min_by_key(|path| path.len()).expect("a public item has a path")
    }

    fn is_hidden(&self) -> bool {
        self.exports.iter().all(|export| export.is_hidden)
    }
}

fn public_items<'t>(tree: &'t Tree, exports: &'t [Export]) -> BTreeMap<ItemId, PublicItem<'t>> {
    let mut items = BTreeMap::new();

    for export in exports {
        for id in export.entities.iter().copied().filter_map(Entity::as_item) {
            let new = || PublicItem { exports: Vec::new(), members: tree.item(id).members.iter().collect() };
            items.entry(id).or_insert_with(new).exports.push(export);
        }
    }

    for block in &tree.impls {
        for id in tree.resolve(block.module, &block.type_path).into_iter().filter_map(Entity::as_item) {
            items.entry(id).and_modify(|item| item.members.extend(&block.members));
        }
    }

    items
}
