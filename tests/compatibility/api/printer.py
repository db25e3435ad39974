"""Prints the types and bounds in rustdoc's JSON as Rust."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from crate import Crate, Json, variant

# Rustdoc gives the path of a definition, which is often in a private module.
FOREIGN_PATHS = {
    "chacha20::rng::ChaCha8Rng": "maelstrom::rand::rngs::ChaCha8Rng",
    "core::sync::atomic::AtomicBool": "std::sync::atomic::AtomicBool",
    "futures_channel::oneshot::Canceled": "maelstrom::oneshot::Canceled",
    "futures_core::stream::Stream": "futures_util::Stream",
    "rand_core::TryRng": "maelstrom::rand::TryRng",
    "serde_json::raw::RawValue": "serde_json::value::RawValue",
    "ulid::Ulid": "maelstrom::Ulid",
}
PRELUDE = {
    *("AsRef", "AsyncFn", "AsyncFnOnce", "Box", "Clone", "Copy", "Default", "Eq", "Fn", "FnMut", "FnOnce", "From"),
    *("Future", "Into", "IntoIterator", "Iterator", "Option", "Ord", "PartialEq", "PartialOrd", "Send", "Sized"),
    *("String", "Sync", "Unpin", "Vec"),
}


class Unnameable(Exception):
    """A type or a trait has no public path."""


class Generics(NamedTuple):
    """The generic parameters of a function, and the predicates of its `where` clause."""

    parameters: tuple[str, ...] = ()
    predicates: tuple[str, ...] = ()

    def joined(self, inner: "Generics") -> "Generics":
        return Generics(self.parameters + inner.parameters, self.predicates + inner.predicates)


@dataclass(frozen=True)
class Printer:
    """Prints types as a user writes them outside of the crate and of any `impl`."""

    crate: Crate
    # The first public path of each definition.
    public_paths: dict[str, str]
    self_type: str = "Self"
    elided: str = "'_"

    def name(self, path: Json) -> str:
        definition = self.crate.definition(path["id"])
        known = self.public_paths.get(definition) or FOREIGN_PATHS.get(definition)
        if known:
            return known

        crate, *rest = definition.split("::")
        if not definition or crate in [ours.name for ours in (self.crate, *self.crate.dependencies)]:
            raise Unnameable(path["path"])

        if definition.startswith("alloc::collections::btree::map::") and rest[-1] != "BTreeMap":
            return f"std::collections::btree_map::{rest[-1]}"
        if crate in ("core", "alloc", "std"):
            return rest[-1] if rest[-1] in PRELUDE else f"std::{rest[0]}::{rest[-1]}"
        return definition.replace("serde_core", "serde")

    def path(self, path: Json, constraints: Sequence[str] = ()) -> str:
        return self.name(path) + self.arguments(path["args"], constraints)

    def lifetime(self, name: str | None) -> str:
        return self.elided if name is None or name == "'_" else name

    def arguments(self, arguments: Json, constraints: Sequence[str] = ()) -> str:
        if not arguments:
            return angled(constraints)

        kind, inner = variant(arguments)
        if kind == "parenthesized":
            return self.callable(inner["inputs"], inner["output"])

        parts = [self.argument(argument) for argument in inner["args"]]
        for constraint in inner["constraints"]:
            kind, binding = variant(constraint["binding"])
            text = f" = {self.type(binding['type'])}" if kind == "equality" else f": {self.bounds(binding)}"
            parts.append(constraint["name"] + text)
        return angled([*parts, *constraints])

    def argument(self, argument: Json) -> str:
        kind, inner = variant(argument)
        if kind == "const":
            return str(inner["expr"])
        return self.lifetime(inner) if kind == "lifetime" else self.type(inner)

    def callable(self, inputs: list[Json], output: Json) -> str:
        # Elided lifetimes in here are bound by the callable itself.
        inside = replace(self, elided="'_")
        returned = f" -> {inside.type(output)}" if output else ""
        return f"({', '.join(map(inside.type, inputs))}){returned}"

    def binder(self, owner: Json) -> str:
        names = [parameter["name"] for parameter in owner["generic_params"]]
        return f"for{angled(names)} " if names else ""

    def bounds(self, bounds: list[Json]) -> str:
        return " + ".join(map(self.bound, bounds))

    def bound(self, bound: Json) -> str:
        kind, inner = variant(bound)
        if kind == "outlives":
            return self.lifetime(inner)
        if kind == "use":
            return f"use<{', '.join(self.lifetime(variant(captured)[1]) for captured in inner)}>"

        modifier = "?" if inner["modifier"] == "maybe" else ""
        return self.binder(inner) + modifier + self.path(inner["trait"])

    def type(self, type: Json) -> str:
        kind, inner = variant(type)
        match kind:
            case "primitive":
                return "!" if inner == "never" else str(inner)
            case "generic":
                return self.self_type if inner == "Self" else str(inner)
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
                lifetimes = [self.lifetime(inner["lifetime"])] if inner["lifetime"] else []
                return "dyn " + " + ".join(traits + lifetimes)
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

    def generics(self, generics: Json) -> Generics:
        parameters = []
        predicates = []
        for name, kind, inner in declared(generics):
            parameters.append(f"const {name}: {self.type(inner['type'])}" if kind == "const" else name)
            bounds = self.bounds(inner.get("bounds", [])) or " + ".join(inner.get("outlives", []))
            if bounds:
                predicates.append(f"{name}: {bounds}")

        for kind, inner in map(variant, generics["where_predicates"]):
            if kind == "lifetime_predicate":
                predicates.append(f"{inner['lifetime']}: {' + '.join(inner['outlives'])}")
            else:
                subject = self.binder(inner) + self.type(inner["type"])
                predicates.append(f"{subject}: {self.bounds(inner['bounds'])}")
        return Generics(tuple(parameters), tuple(predicates))


def declared(generics: Json) -> list[tuple[str, str, Json]]:
    """Returns the generic parameters, without those that stand for `impl Trait`."""
    parameters = [(parameter["name"], *variant(parameter["kind"])) for parameter in generics["params"]]
    return [(name, kind, inner) for name, kind, inner in parameters if not inner.get("is_synthetic")]


def applied(path: str, generics: Json) -> str:
    return path + angled([name for name, _, _ in declared(generics)])


def where(predicates: Sequence[str]) -> str:
    return f" where {', '.join(predicates)}" if predicates else ""


def angled(parts: Sequence[str]) -> str:
    return f"<{', '.join(parts)}>" if parts else ""
