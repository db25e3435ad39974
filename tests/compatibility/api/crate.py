"""Reads the rustdoc JSON of a library, and finds the paths by which users can name its items."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

# A value in rustdoc's JSON. The crate `rustdoc-types` describes the shapes.
Json = Any

# Nothing in a module of this name is promised.
PRIVATE_MODULE = "__private"

# Of these libraries, only one module is promised.
PROMISED_MODULES = {"examples": "raft"}

# The `crate_id` of the library's own items.
LOCAL_CRATE = 0


@dataclass(frozen=True)
class Item:
    """A module, a type, a function, a field and so on, in the crate that defines it."""

    crate: Crate
    id: int

    @property
    def json(self) -> Json:
        return self.crate.json["index"][str(self.id)]

    @property
    def name(self) -> str:
        return str(self.json["name"])

    @property
    def kind(self) -> str:
        return variant(self.json["inner"])[0]

    @property
    def inner(self) -> Json:
        return variant(self.json["inner"])[1]

    @property
    def definition(self) -> str:
        return self.crate.definition(self.id)

    @property
    def is_hidden(self) -> bool:
        return {"other": "#[doc(hidden)]"} in self.json["attrs"]

    @property
    def is_non_exhaustive(self) -> bool:
        return "non_exhaustive" in self.json["attrs"]

    def children(self, key: str) -> list[Item]:
        """Returns the items in a list of this one, such as its `variants` or its `impls`."""
        # A macro has only its text.
        ids = self.inner.get(key, []) if isinstance(self.inner, dict) else []
        return [Item(self.crate, id) for id in ids]

    def fields(self) -> Fields | None:
        """Returns the fields of a struct or a variant, or `None` if it is written without brackets."""
        kind, shape = variant(self.inner["kind"])
        if shape is None:
            return None

        if kind == "tuple":
            return Fields([Item(self.crate, id) for id in shape if id is not None], has_private=None in shape)
        return Fields([Item(self.crate, id) for id in shape["fields"]], has_private=shape["has_stripped_fields"])

    def aliased(self) -> Item | None:
        """Returns the type that this item is an alias of, if that type is ours."""
        if self.kind != "type_alias":
            return None

        kind, target = variant(self.inner["type"])
        return self.crate.find(target["id"]) if kind == "resolved_path" else None


@dataclass(frozen=True)
class Fields:
    public: list[Item]
    has_private: bool


@dataclass(frozen=True)
class Export:
    """A public path that does not lead through `__private`."""

    path: str
    # `None` for an item of a foreign crate.
    item: Item | None
    # Whether the item, or a module or a `use` on this path, is `#[doc(hidden)]`.
    is_hidden: bool


class Crate:
    """The rustdoc JSON of one library."""

    def __init__(self, json: Json, dependencies: Sequence[Crate]) -> None:
        self.json = json
        self.dependencies = list(dependencies)

        # Ids differ from crate to crate, so another crate asks for an item by its kind and its definition.
        self.defined: dict[tuple[str, str], Item] = {}
        for id, summary in self.json["paths"].items():
            if summary["crate_id"] == LOCAL_CRATE and id in self.json["index"]:
                self.defined[summary["kind"], self.definition(id)] = Item(self, int(id))

        root = Item(self, self.json["root"])
        self.name = root.name
        exports = filter(is_promised, walk(Export(self.name, root, is_hidden=False)))
        self.exports = sorted(exports, key=lambda export: export.path)

    def definition(self, id: int) -> str:
        """Returns the path at which an item is defined."""
        return "::".join(self.json["paths"].get(str(id), {}).get("path", []))

    def find(self, id: int | None) -> Item | None:
        """Returns the item that this crate refers to by an id, unless a foreign crate defines it."""
        if id is None:
            return None
        if str(id) in self.json["index"]:
            return Item(self, id)

        kind = self.json["paths"].get(str(id), {}).get("kind")
        key = (kind, self.definition(id))
        return next((crate.defined[key] for crate in self.dependencies if key in crate.defined), None)


def walk(parent: Export, open_modules: tuple[Item, ...] = ()) -> Iterator[Export]:
    """Yields the paths below that of a module. Re-exports can be cyclic, so it enters no module that is open."""
    module = parent.item
    if module is None or module in open_modules:
        return
    open_modules = (*open_modules, module)

    # `use Enum::*` has an enum in place of a module.
    for entry in module.children("items") + module.children("variants"):
        is_use = entry.kind == "use"
        name = entry.inner["name"] if is_use else entry.name
        item = entry.crate.find(entry.inner["id"]) if is_use else entry
        is_hidden = parent.is_hidden or entry.is_hidden

        if is_use and entry.inner["is_glob"]:
            yield from walk(Export(parent.path, item, is_hidden), open_modules)
        elif name != PRIVATE_MODULE:
            export = Export(f"{parent.path}::{name}", item, is_hidden or is_defined_hidden(item))
            yield export
            if item and item.kind == "module":
                yield from walk(export, open_modules)


def is_promised(export: Export) -> bool:
    library, module, *_ = export.path.split("::")
    return library not in PROMISED_MODULES or module == PROMISED_MODULES[library]


def is_defined_hidden(item: Item | None) -> bool:
    """An alias shows no more than the type that it stands for."""
    return item is not None and (item.is_hidden or is_defined_hidden(item.aliased()))


def variant(value: Json) -> tuple[str, Json]:
    """Splits a serialized Rust enum into its tag and its content."""
    if isinstance(value, str):
        return value, None

    [(tag, content)] = value.items()
    return tag, content
