"""Writes, for each library, Rust that compiles only as long as its public API is kept."""

import re
import sys
from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import replace

from crate import Crate, Item, Json
from printer import Generics, Printer, Unnameable, angled, applied, declared, where

# Traits that a stable program can't name, or has no use for as a bound.
IGNORED_TRAITS = {"Drop", "Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"}

KEYWORDS = re.findall(
    r"\w+",
    """abstract as async await become box break const continue do dyn else enum extern false final fn for gen if impl in
    let loop macro match mod move mut override priv pub ref return static struct trait true try type typeof unsafe
    unsized use virtual where while yield""",
)


def programs(crates: Sequence[Crate]) -> dict[str, list[str]]:
    """Returns the checks of each library. What can't be frozen is listed on stderr."""
    first_paths: dict[str, str] = {}
    for crate in crates:
        for export in crate.exports:
            if export.item:
                first_paths.setdefault(export.item.definition, export.path)

    return {crate.name: Program(crate, first_paths).checks for crate in crates}


def with_raw_names(path: str) -> str:
    """Rustdoc leaves out the `r#` of a name that is a keyword."""
    return "::".join(f"r#{name}" if name in KEYWORDS else name for name in path.split("::"))


class Program:
    """The frozen program of one library: a check for each use of an item. No check depends on another."""

    def __init__(self, crate: Crate, first_paths: dict[str, str]) -> None:
        self.checks: list[str] = []
        self.names: Counter[str] = Counter()
        self.seen_impls: set[Item] = set()

        for export in crate.exports:
            self.checks.append(f"use {with_raw_names(export.path)} as _;")
            if not export.item:
                continue

            printer = Printer(export.item.crate, first_paths)
            first_path = first_paths[export.item.definition]
            if first_path == export.path:
                self.item(printer, export.path, export.item)
            else:
                self.same_type(printer, export.path, first_path, export.item)

    def same_type(self, printer: Printer, path: str, first_path: str, item: Item) -> None:
        """Keeps a second path of a type from naming another type."""
        if item.kind in ("struct", "enum"):
            generics = item.inner["generics"]
            signature = f"(it: &{applied(path, generics)})"
            body = f"let _: &{applied(first_path, generics)} = it;"
            self.emit(path, printer.generics(generics), signature, body)

    def unique(self, path: str) -> str:
        name = "_".join(path.split("::")[1:])
        self.names[name] += 1
        return name if self.names[name] == 1 else f"{name}_{self.names[name]}"

    def emit(self, path: str, generics: Generics, signature: str, body: str, keyword: str = "fn") -> None:
        named = [lifetime for lifetime in ("'this", "'any") if lifetime in signature + body]
        parameters = sorted([*named, *generics.parameters], key=lambda name: not name.startswith("'"))
        head = f"{keyword} {self.unique(path)}{angled(parameters)}{signature}{where(generics.predicates)}"
        self.checks.append(f"{head} {{ {body} }}")

    def item(self, printer: Printer, path: str, item: Item) -> None:
        match item.kind:
            case "function":
                self.function(printer, path, path, item.inner, Generics())
            case "constant" | "static":
                self.constant(printer, path, path, item.inner, Generics())
            case "type_alias":
                signature = f"(it: {applied(path, item.inner['generics'])})"
                body = f"let _: {printer.type(item.inner['type'])} = it;"
                self.emit(path, alias_generics(printer, item), signature, body)
            case "struct" | "enum":
                self.pattern(printer, path, item)
                self.impls(printer, path, item.children("impls"))
            case "trait":
                self.trait(printer, path, item)
                self.impls(printer, path, item.children("implementations"))

    def constant(self, printer: Printer, path: str, expression: str, constant: Json, generics: Generics) -> None:
        try:
            self.emit(path, generics, "()", f"let _: &{printer.type(constant['type'])} = &{expression};")
        except Unnameable as error:
            print(f"{path}: not frozen, since {error} has no public path", file=sys.stderr)

    def function(self, printer: Printer, path: str, callee: str, function: Json, outer: Generics) -> None:
        """Forwards to a function with its own signature, so a more general one passes and a narrower fails."""
        try:
            generics = outer.joined(printer.generics(function["generics"]))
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
        signature = f"({', '.join(map(': '.join, zip(names, inputs, strict=True)))}){returned}"
        explicit = [name for name, kind, _ in declared(function["generics"]) if kind != "lifetime"]
        header = function["header"]
        call = f"{callee}{'::' * bool(explicit)}{angled(explicit)}({', '.join(names)})"
        keyword = "const " * header["is_const"] + "async " * header["is_async"] + "fn"
        self.emit(path, generics, signature, call + ".await" * header["is_async"], keyword)

    def pattern(self, printer: Printer, path: str, item: Item) -> None:
        """Matches a struct or an enum, exhaustively if users can."""
        printer = replace(printer, self_type=applied(path, item.inner["generics"]))
        if item.kind == "struct":
            arms = [arm(printer, path, item)]
        else:
            arms = [arm(printer, f"{path}::{it.name}", it) for it in item.children("variants")]
            if item.is_non_exhaustive or item.inner["has_stripped_variants"]:
                arms.append("_ => {}")

        # A reference to an enum without variants does not count as empty.
        body = f"match it {{ {' '.join(arms)} }}" if arms else "match *it {}"
        self.emit(path, printer.generics(item.inner["generics"]), f"(it: &{printer.self_type})", body)

    def impls(self, outside: Printer, path: str, blocks: list[Item]) -> None:
        traits: dict[tuple[str, Generics], list[str]] = defaultdict(list)
        for block in blocks:
            impl = block.inner
            if block in self.seen_impls or impl["blanket_impl"] or impl["is_negative"]:
                continue
            if impl["trait"] and impl["trait"]["path"] in IGNORED_TRAITS:
                continue

            self.seen_impls.add(block)
            try:
                printer = replace(outside, self_type=replace(outside, elided="'any").type(impl["for"]))
                generics = impl_generics(printer, block)
                if impl["trait"]:
                    bound = implemented(replace(printer, elided="'any"), block)
                    traits[printer.self_type, generics].append(bound)
                else:
                    self.members(printer, path, f"<{printer.self_type}>", block.children("items"), generics)
            except Unnameable as error:
                print(f"{path}: an impl is not frozen, since {error} has no public path", file=sys.stderr)

        for (type, generics), bounds in traits.items():
            signature = f"(it: Box<{type}>) -> Box<impl ?Sized + {' + '.join(bounds)}>"
            self.emit(f"{path}::traits", generics, signature, "it")

    def members(self, printer: Printer, path: str, owner: str, members: list[Item], generics: Generics) -> None:
        for member in members:
            use = {"function": self.function, "assoc_const": self.constant}.get(member.kind)
            if use:
                use(printer, f"{path}::{member.name}", f"{owner}::{member.name}", member.inner, generics)

    def trait(self, outside: Printer, path: str, trait: Item) -> None:
        """Calls the methods of a trait, and implements it if it is one for trait objects."""
        printer = replace(outside, self_type="This")
        bound = applied(path, trait.inner["generics"])
        generics = printer.generics(trait.inner["generics"])
        members = trait.children("items")
        with_self = generics.joined(Generics(("This",), (f"This: {bound}",)))
        self.members(printer, path, f"<This as {bound}>", members, with_self)

        if members and trait.inner["is_dyn_compatible"] and not generics.parameters:
            self.emit(f"{path}::object", Generics(), f"(_: &dyn {path})", "")
            self.implement(outside, path, members)
            self.implement(outside, path, [it for it in members if not it.inner["has_body"]])

    def implement(self, printer: Printer, path: str, methods: list[Item]) -> None:
        stubs = []
        for method in methods:
            try:
                stubs.append(stub(printer, method))
            except Unnameable:
                # `members` has reported it. Users can implement the trait only if they can leave this method out.
                if not method.inner["has_body"]:
                    return

        name = self.unique(f"{path}::impl")
        self.checks.append("\n".join([f"#[derive(Debug)] struct {name};", f"impl {path} for {name} {{", *stubs, "}"]))


def stub(printer: Printer, method: Item) -> str:
    signature = method.inner["sig"]
    parameters, predicates = printer.generics(method.inner["generics"])
    inputs = ", ".join(f"{name}: {printer.type(type)}" for name, type in signature["inputs"])
    output = printer.type(signature["output"] or {"tuple": []})
    return f"    fn {method.name}{angled(parameters)}({inputs}) -> {output}{where(predicates)} {{ loop {{}} }}"


def alias_generics(printer: Printer, alias: Item) -> Generics:
    """An alias declares no bounds. If it only renames a type, it has those of that type."""
    target = alias.aliased()
    if target and applied("", target.inner["generics"]) == applied("", alias.inner["generics"]):
        return replace(printer, crate=target.crate).generics(target.inner["generics"])
    return printer.generics(alias.inner["generics"])


def impl_generics(printer: Printer, block: Item) -> Generics:
    generics = printer.generics(block.inner["generics"])
    if not block.inner["is_synthetic"]:
        return generics

    # Impls of auto traits lack the bounds of the type's definition.
    definition = Item(block.crate, block.inner["for"]["resolved_path"]["id"])
    bounds = printer.generics(definition.inner["generics"]).predicates
    return generics.joined(Generics(predicates=tuple(bound.replace("?Sized", "Sized") for bound in bounds)))


def arm(printer: Printer, path: str, item: Item) -> str:
    """Returns the arm of a `match` that binds the fields of a struct or a variant, and checks their types."""
    fields = item.fields()
    if fields is None:
        return f"{path} => {{}}"

    bindings = [f"{field.name}: f{number}" for number, field in enumerate(fields.public)]
    if fields.has_private or item.is_non_exhaustive:
        bindings.append("..")

    types = [printer.type(field.inner) for field in fields.public]
    checks = "".join(f"let _: *const {type} = f{number}; " for number, type in enumerate(types))
    return f"{path} {{ {', '.join(bindings)} }} => {{ {checks}}}"


def implemented(printer: Printer, block: Item) -> str:
    """Returns the trait of an impl as a bound, with the associated types."""
    constraints = []
    for member in block.children("items"):
        if member.kind == "assoc_type" and member.inner["generics"] == {"params": [], "where_predicates": []}:
            constraints.append(f"{member.name} = {printer.type(member.inner['type'])}")
    return printer.path(block.inner["trait"], constraints)
