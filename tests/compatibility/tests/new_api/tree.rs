//! The modules and public items of some crates, and the resolution of paths among them.
//!
//! Types and values share one namespace here, so a name can stand for several entities.

use std::collections::BTreeMap;

use crate::rules::Flaw;

#[derive(Default)]
pub(crate) struct Tree {
    pub(crate) crates: BTreeMap<String, ModuleId>,
    pub(crate) modules: Vec<Module>,
    pub(crate) items: Vec<Item>,
    pub(crate) impls: Vec<Impl>,
    /// The macros that write hidden items, or public types whose names are arguments.
    pub(crate) opaque_macros: Vec<String>,
}

/// An index of [`Tree::modules`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct ModuleId(pub(crate) usize);

/// An index of [`Tree::items`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ItemId(pub(crate) usize);

#[derive(Clone, Copy)]
pub(crate) enum Entity {
    Module(ModuleId),
    Item(ItemId),
}

#[derive(Default)]
pub(crate) struct Module {
    pub(crate) parent: Option<ModuleId>,
    pub(crate) marks: Marks,
    pub(crate) bindings: Vec<Binding>,
    pub(crate) globs: Vec<Glob>,
}

/// What the visibility and the attributes of a declaration say.
#[derive(Clone, Copy, Default)]
pub(crate) struct Marks {
    pub(crate) is_public: bool,
    pub(crate) is_hidden: bool,
}

/// A name in a module.
pub(crate) struct Binding {
    pub(crate) name: String,
    pub(crate) marks: Marks,
    pub(crate) target: Target,
}

pub(crate) enum Target {
    Definition(Entity),
    /// The path of a `use` or of a type alias.
    Path(Vec<String>),
}

/// `use path::*`.
pub(crate) struct Glob {
    pub(crate) marks: Marks,
    pub(crate) path: Vec<String>,
}

/// A public type, trait, function, constant or macro.
pub(crate) struct Item {
    pub(crate) is_hidden: bool,
    /// Why it is refused if it is new.
    pub(crate) flaw: Option<Flaw>,
    pub(crate) members: Vec<Member>,
}

/// A public field, variant or associated item.
pub(crate) struct Member {
    pub(crate) name: String,
    /// Why it is refused if it is new.
    pub(crate) flaw: Option<Flaw>,
}

/// An `impl` block without a trait.
pub(crate) struct Impl {
    pub(crate) module: ModuleId,
    pub(crate) type_path: Vec<String>,
    pub(crate) members: Vec<Member>,
}

/// The names that are being looked up. Imports can be cyclic.
type Pending<'t> = Vec<(ModuleId, &'t str)>;

impl Tree {
    pub(crate) fn module(&self, id: ModuleId) -> &Module {
        &self.modules[id.0]
    }

    pub(crate) fn item(&self, id: ItemId) -> &Item {
        &self.items[id.0]
    }

    /// Returns what a path in a module stands for, which is nothing if it leads into a foreign crate.
    pub(crate) fn resolve(&self, module: ModuleId, path: &[String]) -> Vec<Entity> {
        self.follow(module, path, &mut Pending::new())
    }

    pub(crate) fn resolve_binding(&self, module: ModuleId, binding: &Binding) -> Vec<Entity> {
        self.follow_binding(module, binding, &mut Pending::new())
    }

    fn follow<'t>(&'t self, module: ModuleId, path: &'t [String], pending: &mut Pending<'t>) -> Vec<Entity> {
        let Some((first, rest)) = path.split_first() else { return Vec::new() };

        let mut entities = self.look_up(module, first, pending);
        if entities.is_empty() {
            entities.extend(self.crates.get(first).copied().map(Entity::Module));
        }

        for name in rest {
            let modules = entities.into_iter().filter_map(Entity::as_module);
            entities = modules.flat_map(|module| self.look_up(module, name, pending)).collect();
        }
        entities
    }

    fn follow_binding<'t>(
        &'t self,
        module: ModuleId,
        binding: &'t Binding,
        pending: &mut Pending<'t>,
    ) -> Vec<Entity> {
        match &binding.target {
            Target::Definition(entity) => vec![*entity],
            Target::Path(path) => self.follow(module, path, pending),
        }
    }

    fn look_up<'t>(&'t self, module: ModuleId, name: &'t str, pending: &mut Pending<'t>) -> Vec<Entity> {
        match name {
            "self" => return vec![Entity::Module(module)],
            "super" => return Vec::from_iter(self.module(module).parent.map(Entity::Module)),
            "crate" => return vec![Entity::Module(self.root_of(module))],
            _ => {}
        }

        // In `mod check; use check::check;` the import depends on the definition of the same name.
        if pending.contains(&(module, name)) {
            return self.bindings_named(module, name).filter_map(Binding::definition).collect();
        }

        pending.push((module, name));
        let bindings = self.bindings_named(module, name);
        let mut entities: Vec<_> =
            bindings.flat_map(|binding| self.follow_binding(module, binding, pending)).collect();
        if self.bindings_named(module, name).next().is_none() {
            entities = self.look_up_in_globs(module, name, pending);
        }
        pending.pop();

        entities
    }

    fn look_up_in_globs<'t>(
        &'t self,
        module: ModuleId,
        name: &'t str,
        pending: &mut Pending<'t>,
    ) -> Vec<Entity> {
        let mut entities = Vec::new();
        for glob in &self.module(module).globs {
            for source in self.follow(module, &glob.path, pending).into_iter().filter_map(Entity::as_module) {
                entities.extend(self.look_up(source, name, pending));
            }
        }
        entities
    }

    fn bindings_named(&self, module: ModuleId, name: &str) -> impl Iterator<Item = &Binding> {
        self.module(module).bindings.iter().filter(move |binding| binding.name == name)
    }

    pub(crate) fn root_of(&self, module: ModuleId) -> ModuleId {
        self.module(module).parent.map_or(module, |parent| self.root_of(parent))
    }
}

impl Binding {
    fn definition(&self) -> Option<Entity> {
        match self.target {
            Target::Definition(entity) => Some(entity),
            Target::Path(_) => None,
        }
    }
}

impl Entity {
    pub(crate) fn as_module(self) -> Option<ModuleId> {
        match self {
            Self::Module(id) => Some(id),
            Self::Item(_) => None,
        }
    }

    pub(crate) fn as_item(self) -> Option<ItemId> {
        match self {
            Self::Item(id) => Some(id),
            Self::Module(_) => None,
        }
    }
}
