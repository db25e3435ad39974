//! Parses source files into a [`Tree`]. It reads the code of all features and platforms, and leaves out that of tests.

use std::{
    fs,
    path::{Path, PathBuf},
};

use syn::{Attribute, Expr, Fields, Ident, ImplItem, Lit, Meta, TraitItem, Type, UseTree, Visibility};

use crate::{
    rules::Flaw,
    tree::{Binding, Entity, Glob, Impl, Item, ItemId, Marks, Member, Module, ModuleId, Target, Tree},
};

impl Tree {
    /// Adds the crate whose root file has this text.
    pub(crate) fn add_crate(&mut self, name: &str, file: &Path, text: &str) {
        let root = self.add_module(None, Marks { is_public: true, is_hidden: false });
        self.crates.insert(name.to_owned(), root);

        let folder = file.parent().unwrap().to_owned();
        Reader { tree: self, module: root, file, folder }.read(&parse(file, text).items);
    }

    fn add_module(&mut self, parent: Option<ModuleId>, marks: Marks) -> ModuleId {
        self.modules.push(Module { parent, marks, ..Module::default() });
        ModuleId(self.modules.len() - 1)
    }
}

/// Adds the declarations of one module to the tree.
struct Reader<'r> {
    tree: &'r mut Tree,
    module: ModuleId,
    file: &'r Path,
    /// Where the files of its submodules are.
    folder: PathBuf,
}

impl Reader<'_> {
    fn read(&mut self, items: &[syn::Item]) {
        for item in items {
            match item {
                syn::Item::Mod(module) if !is_for_tests(&module.attrs) => self.read_module(module),
                syn::Item::Use(import) => self.read_use(&import.tree, &[], marks(&import.vis, &import.attrs)),
                syn::Item::Type(alias) => {
                    let target = Target::Path(path_of(&alias.ty));
                    self.bind(alias.ident.to_string(), marks(&alias.vis, &alias.attrs), target);
                }
                syn::Item::Struct(item) => self.read_struct(item),
                syn::Item::Enum(item) => self.read_enum(item),
                syn::Item::Trait(item) => self.read_trait(item),
                syn::Item::Impl(block) if block.trait_.is_none() => self.read_impl(block),
                syn::Item::Fn(item) => self.define_plain(&item.sig.ident, marks(&item.vis, &item.attrs)),
                syn::Item::Const(item) => self.define_plain(&item.ident, marks(&item.vis, &item.attrs)),
                syn::Item::Static(item) => self.define_plain(&item.ident, marks(&item.vis, &item.attrs)),
                syn::Item::Macro(item) => self.read_macro(item),
                _ => {}
            }
        }
    }

    fn read_module(&mut self, declaration: &syn::ItemMod) {
        let name = declaration.ident.to_string();

        if let Some((_, items)) = &declaration.content {
            let module = self.define_module(&name, marks(&declaration.vis, &declaration.attrs));
            Reader { tree: self.tree, module, file: self.file, folder: self.folder.join(name) }.read(items);
            return;
        }

        for file in self.files_of(declaration) {
            let text =
                fs::read_to_string(&file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
            let content = parse(&file, &text);

            let attributes = [&*declaration.attrs, &*content.attrs].concat();
            let module = self.define_module(&name, marks(&declaration.vis, &attributes));

            let is_named_after_module = file.ends_with(format!("{name}.rs"));
            let folder =
                if is_named_after_module { file.with_extension("") } else { file.with_file_name("") };
            Reader { tree: self.tree, module, file: &file, folder }.read(&content.items);
        }
    }

    /// Returns the file of a module, or with `cfg_attr(…, path = "…")` its files.
    fn files_of(&self, declaration: &syn::ItemMod) -> Vec<PathBuf> {
        let flat = self.folder.join(format!("{}.rs", declaration.ident));
        let nested = self.folder.join(format!("{}/mod.rs", declaration.ident));
        let mut files = vec![if flat.exists() { flat } else { nested }];

        for attribute in &declaration.attrs {
            if let Meta::NameValue(pair) = &attribute.meta
                && pair.path.is_ident("path")
                && let Expr::Lit(syn::ExprLit { lit: Lit::Str(path), .. }) = &pair.value
            {
                return vec![self.file.with_file_name(path.value())];
            }

            if let [.., key, _, path] = &*arguments(attribute, "cfg_attr")
                && key == "path"
            {
                files.push(self.file.with_file_name(path.trim_matches('"')));
            }
        }
        files
    }

    fn read_use(&mut self, import: &UseTree, prefix: &[String], marks: Marks) {
        let extended = |name: &Ident| [prefix, &[name.to_string()]].concat();

        match import {
            UseTree::Path(path) => self.read_use(&path.tree, &extended(&path.ident), marks),
            UseTree::Name(name) => {
                let path = extended(&name.ident);
                let last = path.iter().rfind(|segment| *segment != "self").unwrap();
                self.bind(last.clone(), marks, Target::Path(path));
            }
            UseTree::Rename(rename) => {
                self.bind(rename.rename.to_string(), marks, Target::Path(extended(&rename.ident)));
            }
            UseTree::Glob(_) => {
                self.tree.modules[self.module.0].globs.push(Glob { marks, path: prefix.to_vec() });
            }
            UseTree::Group(group) => {
                for import in &group.items {
                    self.read_use(import, prefix, marks);
                }
            }
        }
    }

    fn read_struct(&mut self, item: &syn::ItemStruct) {
        let mut fields = Vec::new();
        for (name, field) in named_fields(&item.fields) {
            if is_public(&field.vis) {
                fields.push(member(name, is_hidden(&field.attrs)));
            }
        }

        let is_exhaustive = fields.len() == item.fields.len() && !has(&item.attrs, "non_exhaustive");
        let flaw = is_exhaustive.then_some(Flaw::ExhaustiveStruct);
        self.define(item.ident.to_string(), marks(&item.vis, &item.attrs), flaw, fields);
    }

    fn read_enum(&mut self, item: &syn::ItemEnum) {
        let mut members = Vec::new();
        for variant in &item.variants {
            let has_fields = !matches!(variant.fields, Fields::Unit);
            let is_exhaustive = has_fields && !has(&variant.attrs, "non_exhaustive");

            let hidden = is_hidden(&variant.attrs).then_some(Flaw::Hidden);
            let flaw = hidden.or(is_exhaustive.then_some(Flaw::ExhaustiveVariant));
            members.push(Member { name: variant.ident.to_string(), flaw });

            for (name, field) in named_fields(&variant.fields) {
                members.push(member(format!("{}::{name}", variant.ident), is_hidden(&field.attrs)));
            }
        }

        let flaw = (!has(&item.attrs, "non_exhaustive")).then_some(Flaw::ExhaustiveEnum);
        self.define(item.ident.to_string(), marks(&item.vis, &item.attrs), flaw, members);
    }

    fn read_trait(&mut self, item: &syn::ItemTrait) {
        let mut members = Vec::new();
        for declaration in &item.items {
            let (name, attributes) = match declaration {
                TraitItem::Const(constant) => (&constant.ident, &constant.attrs),
                TraitItem::Fn(method) => (&method.sig.ident, &method.attrs),
                TraitItem::Type(alias) => (&alias.ident, &alias.attrs),
                _ => continue,
            };
            members.push(member(name.to_string(), is_hidden(attributes)));
        }

        self.define(item.ident.to_string(), marks(&item.vis, &item.attrs), None, members);
    }

    fn read_impl(&mut self, block: &syn::ItemImpl) {
        let mut members = Vec::new();
        for declaration in &block.items {
            let (name, marks) = match declaration {
                ImplItem::Const(constant) => (&constant.ident, marks(&constant.vis, &constant.attrs)),
                ImplItem::Fn(method) => (&method.sig.ident, marks(&method.vis, &method.attrs)),
                _ => continue,
            };
            if marks.is_public {
                members.push(member(name.to_string(), marks.is_hidden || is_hidden(&block.attrs)));
            }
        }

        self.tree.impls.push(Impl { module: self.module, type_path: path_of(&block.self_ty), members });
    }

    /// Macros are not expanded. Their text shows whether they write something that would have to be checked.
    fn read_macro(&mut self, item: &syn::ItemMacro) {
        if let Some(name) = &item.ident
            && has(&item.attrs, "macro_export")
        {
            let marks = Marks { is_public: true, is_hidden: is_hidden(&item.attrs) };
            let root = self.tree.root_of(self.module);
            Reader { tree: self.tree, module: root, file: self.file, folder: PathBuf::new() }
                .define_plain(name, marks);
        }

        let words = words(&item.mac.tokens.to_string());
        let mut is_opaque = words.windows(2).any(|pair| pair == ["doc", "hidden"]);

        for triple in words.windows(3).filter(|triple| triple[0] == "pub") {
            match (&*triple[1], &triple[2]) {
                ("struct" | "enum", name) if name.starts_with('$') => is_opaque = true,
                ("struct" | "enum", name) => {
                    let marks = Marks { is_public: true, is_hidden: false };
                    self.define(name.clone(), marks, Some(Flaw::WrittenByMacro), Vec::new());
                }
                _ => {}
            }
        }

        if is_opaque {
            let name = item.ident.as_ref().unwrap_or(&item.mac.path.segments.last().unwrap().ident);
            self.tree.opaque_macros.push(format!("{name}!"));
        }
    }

    fn define_module(&mut self, name: &str, marks: Marks) -> ModuleId {
        let module = self.tree.add_module(Some(self.module), marks);
        self.bind(name.to_owned(), marks, Target::Definition(Entity::Module(module)));
        module
    }

    fn define_plain(&mut self, name: &Ident, marks: Marks) {
        self.define(name.to_string(), marks, None, Vec::new());
    }

    fn define(&mut self, name: String, marks: Marks, flaw: Option<Flaw>, members: Vec<Member>) {
        if marks.is_public {
            let id = ItemId(self.tree.items.len());
            self.tree.items.push(Item { is_hidden: marks.is_hidden, flaw, members });
            self.bind(name, marks, Target::Definition(Entity::Item(id)));
        }
    }

    fn bind(&mut self, name: String, marks: Marks, target: Target) {
        self.tree.modules[self.module.0].bindings.push(Binding { name, marks, target });
    }
}

fn parse(file: &Path, text: &str) -> syn::File {
    syn::parse_file(text).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

fn member(name: String, is_hidden: bool) -> Member {
    Member { name, flaw: is_hidden.then_some(Flaw::Hidden) }
}

/// Returns each field with its name, which in a tuple is its position.
fn named_fields(fields: &Fields) -> impl Iterator<Item = (String, &syn::Field)> {
    fields.iter().enumerate().map(|(position, field)| {
        let name = field.ident.as_ref().map_or_else(|| position.to_string(), Ident::to_string);
        (name, field)
    })
}

/// Returns the path of a type without its arguments. It is empty for tuples, references and so on.
fn path_of(of: &Type) -> Vec<String> {
    let Type::Path(named) = of else { return Vec::new() };
    named.path.segments.iter().map(|segment| segment.ident.to_string()).collect()
}

fn marks(visibility: &Visibility, attributes: &[Attribute]) -> Marks {
    Marks { is_public: is_public(visibility) && !is_for_tests(attributes), is_hidden: is_hidden(attributes) }
}

fn is_public(visibility: &Visibility) -> bool {
    matches!(visibility, Visibility::Public(_))
}

fn is_for_tests(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|attribute| arguments(attribute, "cfg") == ["test"])
}

fn is_hidden(attributes: &[Attribute]) -> bool {
    let of_both = |attribute| [arguments(attribute, "doc"), arguments(attribute, "cfg_attr")].concat();
    attributes.iter().flat_map(of_both).any(|word| word == "hidden")
}

fn has(attributes: &[Attribute], name: &str) -> bool {
    attributes.iter().any(|attribute| attribute.path().is_ident(name))
}

/// Returns the words in `#[name(…)]`, and none for another attribute.
fn arguments(attribute: &Attribute, name: &str) -> Vec<String> {
    match &attribute.meta {
        Meta::List(list) if list.path.is_ident(name) => words(&list.tokens.to_string()),
        _ => Vec::new(),
    }
}

fn words(tokens: &str) -> Vec<String> {
    let words = tokens.split([' ', ',', '(', ')', '[', ']']).filter(|word| !word.is_empty());
    words.map(str::to_owned).collect()
}
