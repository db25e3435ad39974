//! The paths by which users can name items, without those through `__private`.

use crate::tree::{Entity, ModuleId, Tree};

/// Nothing in a module of this name is promised.
const PRIVATE_MODULE: &str = "__private";

pub(crate) struct Export {
    pub(crate) path: String,
    /// Whether the item, or a module or a `use` on this path, is `#[doc(hidden)]`.
    pub(crate) is_hidden: bool,
    /// Empty for an item of a foreign crate.
    pub(crate) entities: Vec<Entity>,
}

pub(crate) fn exports(tree: &Tree) -> Vec<Export> {
    let mut walk = Walk { tree, open_modules: Vec::new(), exports: Vec::new() };
    for (name, root) in &tree.crates {
        walk.visit(*root, name, false);
    }
    walk.exports
}

struct Walk<'t> {
    tree: &'t Tree,
    /// The modules on the current path. Re-exports can be cyclic.
    open_modules: Vec<ModuleId>,
    exports: Vec<Export>,
}

impl Walk<'_> {
    fn visit(&mut self, id: ModuleId, prefix: &str, is_hidden: bool) {
        if self.open_modules.contains(&id) {
            return;
        }
        self.open_modules.push(id);

        let tree = self.tree;
        let module = tree.module(id);

        for binding in &module.bindings {
            if binding.marks.is_public && binding.name != PRIVATE_MODULE {
                let path = format!("{prefix}::{}", binding.name);
                self.add(path, is_hidden || binding.marks.is_hidden, tree.resolve_binding(id, binding));
            }
        }

        for glob in module.globs.iter().filter(|glob| glob.marks.is_public) {
            for source in tree.resolve(id, &glob.path).into_iter().filter_map(Entity::as_module) {
                self.visit(source, prefix, is_hidden || glob.marks.is_hidden);
            }
        }

        self.open_modules.pop();
    }

    fn add(&mut self, path: String, is_path_hidden: bool, mut entities: Vec<Entity>) {
        let tree = self.tree;

        // `pub use` of a function does not export the private module of the same name.
        entities.retain(|entity| entity.as_module().is_none_or(|id| tree.module(id).marks.is_public));

        let is_defined_hidden = |entity: &Entity| match *entity {
            Entity::Module(id) => tree.module(id).marks.is_hidden,
            Entity::Item(id) => tree.item(id).is_hidden,
        };
        let is_hidden = is_path_hidden || entities.iter().any(is_defined_hidden);

        for module in entities.iter().copied().filter_map(Entity::as_module) {
            self.visit(module, &path, is_hidden);
        }
        self.exports.push(Export { path, is_hidden, entities });
    }
}
