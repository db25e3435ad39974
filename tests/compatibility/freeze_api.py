#!/usr/bin/env python3
"""Writes, for each library, a Rust file that compiles only as long as its public API is kept.

Usage: freeze_api.py OUTPUT_DIRECTORY RUSTDOC_JSON...

Name each library after those that it depends on.

It also lists all paths in paths.txt, from which the test `new_api` knows what is released.
README.md has the command that produces the JSON. What can't be frozen is listed on stderr.
"""

import json
import sys
from collections import Counter, defaultdict
from dataclasses import dataclass, replace
from pathlib import Path

FORMAT_VERSION = 57

# Nothing in a module of this name is promised.
PRIVATE_MODULE = "__private"

# Traits that a stable program can't name, or has no use for as a bound.
IGNORED_TRAITS = {"Drop", "Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"}

# Rustdoc gives the path of a definition, which is often in a private module.
FOREIGN_PATHS = {
    "chacha20::rng::ChaCha8Rng": "maelstrom::rand::rngs::ChaCha8Rng",
    "core::sync::atomic::AtomicBool": "std::sync::atomic::AtomicBool",
    "futures_core::stream::Stream": "futures_util::Stream",
    "rand_core::TryRng": "maelstrom::rand::TryRng",
    "serde_json::raw::RawValue": "serde_json::value::RawValue",
    "ulid::Ulid": "maelstrom::Ulid",
}
PRELUDE = set(
    """AsRef AsyncFn AsyncFnOnce Box Clone Copy Default Eq Fn FnMut FnOnce From Future Into IntoIterator
    Iterator Option Ord PartialEq PartialOrd Send Sized String Sync Unpin Vec""".split()
)
NO_GENERICS = {"params": [], "where_predicates": []}


class Unnameable(Exception):
    """A type or a trait has no public path."""


def variant(value):
    """Splits a serialized Rust enum into its tag and its content."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


def angled(parts):
    return f"<{', '.join(parts)}>" if parts else ""


class Crate:
    """The rustdoc JSON of one library."""

    def __init__(self, file, dependencies):
        self.json = json.loads(Path(file).read_text())
        if self.json["format_version"] != FORMAT_VERSION:
            sys.exit(f"{file} has format {self.json['format_version']}; this script reads {FORMAT_VERSION}")

        root = self.item(self.json["root"])
        self.name = root["name"]
        self.dependencies = list(dependencies)
        self.exports = sorted(self.walk(root, self.name), key=lambda export: export[0])

    def item(self, id):
        return self.json["index"].get(str(id))

    def definition(self, id):
        """Returns the path at which an item is defined."""
        return "::".join(self.json["paths"].get(str(id), {}).get("path", []))

    def walk(self, module, prefix):
        """Yields each public path, with the crate and the item that it names, if that crate is ours."""
        for item in map(self.item, module["inner"]["module"]["items"]):
            kind, inner = variant(item["inner"])
            name = item["name"]
            owner = self
            if name == PRIVATE_MODULE:
                continue

            if kind == "use":
                name = inner["name"]
                owner, item = self.find(inner["id"])
                if inner["is_glob"]:
                    yield from owner.walk(item, prefix)
                    continue

            yield f"{prefix}::{name}", owner, item
            if item and "module" in item["inner"]:
                yield from owner.walk(item, f"{prefix}::{name}")

    def find(self, id: int) -> "tuple[Crate, dict] | tuple[None, None]":
        """Returns the item that a `use` names, with the crate that defines it."""
        if self.item(id):
            return self, self.item(id)

        definition = self.definition(id)
        for dependency in self.dependencies:
            for _, owner, item in dependency.exports:
                if item and owner.definition(item["id"]) == definition:
                    return owner, item
        return None, None


@dataclass(frozen=True)
class Printer:
    """Prints types as a user writes them outside of the crate and of any `impl`."""

    crate: Crate
    public_paths: dict
    self_type: str = "Self"
    elided: str = "'_"

    def name(self, path):
        definition = self.crate.definition(path["id"])
        known = self.public_paths.get(definition) or FOREIGN_PATHS.get(definition)
        if known:
            return known
        if not definition or definition.startswith("maelstrom"):
            raise Unnameable(path["path"])

        crate, *rest = definition.split("::")
        if crate in ("core", "alloc", "std"):
            return rest[-1] if rest[-1] in PRELUDE else f"std::{rest[0]}::{rest[-1]}"
        return definition.replace("serde_core", "serde")

    def path(self, path, constraints=()):
        return self.name(path) + self.arguments(path["args"], constraints)

    def lifetime(self, name):
        return self.elided if name in (None, "'_") else name

    def arguments(self, arguments, constraints=()):
        if not arguments:
            return angled(constraints)

        kind, inner = variant(arguments)
        if kind == "parenthesized":
            return self.callable(inner["inputs"], inner["output"])

        printers = {"lifetime": self.lifetime, "type": self.type, "const": lambda const: const["expr"]}
        parts = [printers[kind](argument) for kind, argument in map(variant, inner["args"])]
        for constraint in inner["constraints"]:
            kind, binding = variant(constraint["binding"])
            text = f" = {self.type(binding['type'])}" if kind == "equality" else f": {self.bounds(binding)}"
            parts.append(constraint["name"] + text)
        return angled([*parts, *constraints])

    def callable(self, inputs, output):
        # Elided lifetimes in here are bound by the callable itself.
        inside = replace(self, elided="'_")
        returned = f" -> {inside.type(output)}" if output else ""
        return f"({', '.join(map(inside.type, inputs))}){returned}"

    def binder(self, owner):
        names = [parameter["name"] for parameter in owner["generic_params"]]
        return f"for{angled(names)} " if names else ""

    def bounds(self, bounds):
        return " + ".join(map(self.bound, bounds))

    def bound(self, bound):
        kind, inner = variant(bound)
        if kind == "outlives":
            return self.lifetime(inner)
        if kind == "use":
            return f"use<{', '.join(self.lifetime(variant(captured)[1]) for captured in inner)}>"
        return self.binder(inner) + "?" * (inner["modifier"] == "maybe") + self.path(inner["trait"])

    def type(self, type):
        kind, inner = variant(type)
        match kind:
            case "primitive":
                return "!" if inner == "never" else inner
            case "generic":
                return self.self_type if inner == "Self" else inner
            case "resolved_path":
                return self.path(inner)
            case "tuple":
                return f"({', '.join(map(self.type, inner))}{',' * (len(inner) == 1)})"
            case "slice":
                return f"[{self.type(inner)}]"
            case "array":
                return f"[{self.type(inner['type'])}; {inner['len']}]"
            case "impl_trait":
                return f"impl {self.bounds(inner)}"
            case "dyn_trait":
                traits = [self.binder(it) + self.path(it["trait"]) for it in inner["traits"]]
                lifetime = [self.lifetime(inner["lifetime"])] if inner["lifetime"] else []
                return "dyn " + " + ".join(traits + lifetime)
            case "function_pointer":
                inputs = [type for _, type in inner["sig"]["inputs"]]
                return self.binder(inner) + "fn" + self.callable(inputs, inner["sig"]["output"])
            case "borrowed_ref":
                lifetime = f"{self.lifetime(inner['lifetime'])} ".replace("'_ ", "")
                target = self.type(inner["type"])
                return f"&{lifetime}{'mut ' * inner['is_mutable']}" + (f"({target})" if "+" in target else target)
            case "qualified_path":
                owner = self.type(inner["self_type"])
                if inner["trait"] and inner["trait"]["path"]:
                    owner = f"<{owner} as {self.path(inner['trait'])}>"
                return f"{owner}::{inner['name']}{self.arguments(inner['args'])}"
        raise NotImplementedError(kind)

    def generics(self, *scopes):
        """Returns the parameters and the predicates of nested scopes, for one function."""
        parameters = []
        predicates = []
        for scope in scopes:
            for name, kind, inner in declared(scope):
                parameters.append(f"const {name}: {self.type(inner['type'])}" if kind == "const" else name)
                bounds = self.bounds(inner.get("bounds", [])) or " + ".join(inner.get("outlives", []))
                if bounds:
                    predicates.append(f"{name}: {bounds}")

            for kind, inner in map(variant, scope["where_predicates"]):
                if kind == "lifetime_predicate":
                    predicates.append(f"{inner['lifetime']}: {' + '.join(inner['outlives'])}")
                else:
                    subject = self.binder(inner) + self.type(inner["type"])
                    predicates.append(f"{subject}: {self.bounds(inner['bounds'])}")
        return parameters, predicates


def declared(generics):
    """Returns the generic parameters, without those that stand for `impl Trait`."""
    parameters = [(parameter["name"], *variant(parameter["kind"])) for parameter in generics["params"]]
    return [(name, kind, inner) for name, kind, inner in parameters if not inner.get("is_synthetic")]


def applied(path, generics):
    return path + angled([name for name, _, _ in declared(generics)])


def where(predicates):
    return f" where {', '.join(predicates)}" if predicates else ""


class Program:
    """The frozen program of one library: a line for each use of an item."""

    def __init__(self, printer):
        self.printer = printer
        self.crate = printer.crate
        self.lines = []
        self.names = Counter()
        self.seen_impls = set()
        self.paths = set()

        for path, owner, item in self.crate.exports:
            self.lines.append(f"\nuse {path} as _;")
            self.paths.add(path)
            if not item:
                continue

            first_path = printer.public_paths[owner.definition(item["id"])]
            if first_path == path:
                self.item(path, item)
            else:
                self.same_type(replace(printer, crate=owner), path, first_path, item)

    def same_type(self, printer: Printer, path: str, first_path: str, item: dict) -> None:
        """Keeps a second path of a type from naming another type."""
        kind, inner = variant(item["inner"])
        if kind in ("struct", "enum"):
            signature = f"(it: &{applied(path, inner['generics'])})"
            body = f"let _: &{applied(first_path, inner['generics'])} = it;"
            self.emit(path, printer.generics(inner["generics"]), signature, body)

    def unique(self, path):
        name = "_".join(path.split("::")[1:])
        self.names[name] += 1
        return name if self.names[name] == 1 else f"{name}_{self.names[name]}"

    def emit(self, path, generics, signature, body, keyword="fn"):
        parameters, predicates = generics
        named = [lifetime for lifetime in ("'this", "'any") if lifetime in signature + body]
        parameters = sorted(named + parameters, key=lambda name: not name.startswith("'"))
        head = f"{keyword} {self.unique(path)}{angled(parameters)}{signature}{where(predicates)}"
        self.lines.append(f"{head} {{ {body} }}")

    def item(self, path, item):
        kind, inner = variant(item["inner"])
        if kind == "function":
            self.function(self.printer, path, path, inner, ([], []))
        elif kind in ("constant", "static"):
            self.constant(self.printer, path, path, inner, ([], []))
        elif kind == "type_alias":
            signature = f"(it: {applied(path, inner['generics'])})"
            body = f"let _: {self.printer.type(inner['type'])} = it;"
            self.emit(path, self.printer.generics(self.alias_generics(inner)), signature, body)
        elif kind in ("struct", "enum"):
            self.pattern(path, item)
            self.impls(path, inner["impls"])
        elif kind == "trait":
            self.trait(path, inner)
            self.impls(path, inner["implementations"])

    def alias_generics(self, alias: dict) -> dict:
        """An alias declares no bounds. If it only renames a type, it has those of that type."""
        target = self.crate.item(alias["type"].get("resolved_path", {}).get("id"))
        generics = variant(target["inner"])[1]["generics"] if target else alias["generics"]
        is_renaming = applied("", generics) == applied("", alias["generics"])
        return generics if is_renaming else alias["generics"]

    def constant(self, printer, path, expression, constant, generics):
        try:
            self.emit(path, generics, "()", f"let _: &{printer.type(constant['type'])} = &{expression};")
        except Unnameable as error:
            print(f"{path}: not frozen, since {error} has no public path", file=sys.stderr)

    def function(self, printer, path, callee, function, outer):
        """Forwards to a function with its own signature, so a more general one passes and a narrower fails."""
        try:
            parameters, predicates = printer.generics(function["generics"])
            inputs = []
            output_printer = printer
            for name, type in function["sig"]["inputs"]:
                if name == "self" and "borrowed_ref" in type:
                    output_printer = replace(printer, elided=type["borrowed_ref"]["lifetime"] or "'this")
                inputs.append((output_printer if name == "self" else printer).type(type))

            output = function["sig"]["output"]
            returned = f" -> {output_printer.type(output)}" if output else ""
        except Unnameable as error:
            print(f"{path}: not frozen, since {error} has no public path", file=sys.stderr)
            return

        names = [f"a{number}" for number in range(len(inputs))]
        signature = f"({', '.join(map(': '.join, zip(names, inputs)))}){returned}"
        explicit = [name for name, kind, _ in declared(function["generics"]) if kind != "lifetime"]
        header = function["header"]
        call = f"{callee}{'::' * bool(explicit)}{angled(explicit)}({', '.join(names)})"
        keyword = "const " * header["is_const"] + "async " * header["is_async"] + "fn"
        generics = (outer[0] + parameters, outer[1] + predicates)
        self.emit(path, generics, signature, call + ".await" * header["is_async"], keyword)

    def pattern(self, path, item):
        """Matches a struct or an enum, exhaustively if users can."""
        kind, inner = variant(item["inner"])
        printer = replace(self.printer, self_type=applied(path, inner["generics"]))
        if kind == "struct":
            arms = [self.arm(printer, path, item)]
        else:
            variants = map(self.crate.item, inner["variants"])
            arms = [self.arm(printer, f"{path}::{it['name']}", it) for it in variants]
            if "non_exhaustive" in item["attrs"] or inner["has_stripped_variants"]:
                arms.append("_ => {}")

        body = f"match it {{ {' '.join(arms)} }}"
        self.emit(path, printer.generics(inner["generics"]), f"(it: &{printer.self_type})", body)

    def arm(self, printer, path, item):
        self.paths.add(path)
        kind, shape = variant(variant(item["inner"])[1]["kind"])
        if shape is None:
            return f"{path} => {{}}"

        ids = shape if kind == "tuple" else shape["fields"]
        fields = [self.crate.item(id) for id in ids if id is not None]
        self.paths.update(f"{path}::{field['name']}" for field in fields)
        has_private = None in ids if kind == "tuple" else shape["has_stripped_fields"]
        bindings = [f"{field['name']}: f{number}" for number, field in enumerate(fields)]
        if has_private or "non_exhaustive" in item["attrs"]:
            bindings.append("..")

        types = [printer.type(field["inner"]["struct_field"]) for field in fields]
        checks = "".join(f"let _: *const {type} = f{number}; " for number, type in enumerate(types))
        return f"{path} {{ {', '.join(bindings)} }} => {{ {checks}}}"

    def impls(self, path, ids):
        traits = defaultdict(list)
        for id in ids:
            impl = self.crate.item(id)["inner"]["impl"]
            if id in self.seen_impls or impl["blanket_impl"] or impl["is_negative"]:
                continue
            if impl["trait"] and impl["trait"]["path"] in IGNORED_TRAITS:
                continue

            self.seen_impls.add(id)
            named = replace(self.printer, elided="'any")
            members = [self.crate.item(id) for id in impl["items"]]
            try:
                printer = replace(self.printer, self_type=named.type(impl["for"]))
                generics = printer.generics(impl["generics"])
                if impl["is_synthetic"]:
                    # Impls of auto traits lack the bounds of the type's definition.
                    definition = self.crate.item(impl["for"]["resolved_path"]["id"])
                    _, bounds = printer.generics(variant(definition["inner"])[1]["generics"])
                    generics[1].extend(bound.replace("?Sized", "Sized") for bound in bounds)

                if impl["trait"]:
                    key = (printer.self_type, *map(tuple, generics))
                    traits[key].append(self.implemented(replace(printer, elided="'any"), impl["trait"], members))
                else:
                    self.members(printer, path, f"<{printer.self_type}>", members, generics)
            except Unnameable as error:
                print(f"{path}: an impl is not frozen, since {error} has no public path", file=sys.stderr)

        for (type, parameters, predicates), bounds in traits.items():
            signature = f"(it: Box<{type}>) -> Box<impl ?Sized + {' + '.join(bounds)}>"
            self.emit(f"{path}::traits", (list(parameters), predicates), signature, "it")

    def implemented(self, printer, trait, members):
        """Returns a trait as a bound, with the associated types of an impl."""
        constraints = []
        for member in members:
            kind, inner = variant(member["inner"])
            if kind == "assoc_type" and inner["generics"] == NO_GENERICS:
                constraints.append(f"{member['name']} = {printer.type(inner['type'])}")
        return printer.path(trait, constraints)

    def members(self, printer, path, owner, members, generics):
        for member in members:
            self.paths.add(f"{path}::{member['name']}")
            kind, inner = variant(member["inner"])
            use = {"function": self.function, "assoc_const": self.constant}.get(kind)
            if use:
                use(printer, f"{path}::{member['name']}", f"{owner}::{member['name']}", inner, generics)

    def trait(self, path, trait):
        """Calls the methods of a trait, and implements it if it is one for trait objects."""
        printer = replace(self.printer, self_type="This")
        bound = applied(path, trait["generics"])
        parameters, predicates = printer.generics(trait["generics"])
        members = [self.crate.item(id) for id in trait["items"]]
        generics = ([*parameters, "This"], [*predicates, f"This: {bound}"])
        self.members(printer, path, f"<This as {bound}>", members, generics)

        if members and trait["is_dyn_compatible"] and not parameters:
            self.emit(f"{path}::object", ([], []), f"(_: &dyn {path})", "")
            self.implement(path, members)
            self.implement(path, [it for it in members if not it["inner"]["function"]["has_body"]])

    def implement(self, path, methods):
        name = self.unique(f"{path}::impl")
        self.lines += [f"#[derive(Debug)] struct {name};", f"impl {path} for {name} {{"]
        for method in methods:
            function = method["inner"]["function"]
            parameters, predicates = self.printer.generics(function["generics"])
            inputs = ", ".join(f"{name}: {self.printer.type(type)}" for name, type in function["sig"]["inputs"])
            output = self.printer.type(function["sig"]["output"] or {"tuple": []})
            head = f"fn {method['name']}{angled(parameters)}({inputs}) -> {output}{where(predicates)}"
            self.lines.append(f"    {head} {{ loop {{}} }}")
        self.lines.append("}")


def main():
    if len(sys.argv) < 3:
        sys.exit(__doc__)

    crates = []
    for file in sys.argv[2:]:
        crates.append(Crate(file, crates))

    public_paths = {}
    for crate in crates:
        for path, owner, item in crate.exports:
            if item:
                public_paths.setdefault(owner.definition(item["id"]), path)

    paths = set()
    for crate in crates:
        program = Program(Printer(crate, public_paths))
        paths |= program.paths
        header = f"// @generated by freeze_api.py: every public item of `{crate.name}`. Do not edit."
        Path(sys.argv[1], f"{crate.name}_api.rs").write_text("\n".join([header, *program.lines, ""]))

    Path(sys.argv[1], "paths.txt").write_text("\n".join([*sorted(paths), ""]))


if __name__ == "__main__":
    main()
