"""Which additions to the public API are refused: types that can't grow, and hidden items outside `__private`."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum

from crate import Crate, Export, Item


class Flaw(Enum):
    EXHAUSTIVE_ENUM = "can't get another variant: add `#[non_exhaustive]`"
    # Also one without fields: a marker such as a workload is the first thing to get options.
    EXHAUSTIVE_STRUCT = "can't get another field: add `#[non_exhaustive]`, or make a field private"
    # Only one with fields. A variant without them is a name, beside which another can be added.
    EXHAUSTIVE_VARIANT = "can't get another field: add `#[non_exhaustive]` to the variant"
    HIDDEN = "is hidden, but would be promised: show it, or export it only from `__private`"


@dataclass(frozen=True)
class Refusal:
    path: str
    flaw: Flaw

    def __str__(self) -> str:
        return f"`{self.path}` {self.flaw.value}"


@dataclass(frozen=True)
class Member:
    """A public field, variant or associated item."""

    # The path from its type or trait.
    name: str
    # Why it is refused if it is new.
    flaw: Flaw | None


def refusals(crates: Sequence[Crate], released: set[str]) -> set[Refusal]:
    """Returns the flaws of all that is public and not released."""
    exports = [export for crate in crates for export in crate.exports]

    found = {Refusal(it.path, Flaw.HIDDEN) for it in exports if it.is_hidden and it.path not in released}
    for item, its_exports in exports_by_item(exports).items():
        found.update(item_refusals(item, its_exports, released))
    return found


def public_paths(crates: Sequence[Crate]) -> set[str]:
    """Returns all paths that the rules look at."""
    exports = [export for crate in crates for export in crate.exports]

    paths = {export.path for export in exports}
    for item, its_exports in exports_by_item(exports).items():
        paths.update(f"{export.path}::{member.name}" for member in members(item) for export in its_exports)
    return paths


def exports_by_item(exports: list[Export]) -> dict[Item, list[Export]]:
    """Returns each of our items with its paths, of which an alias is one."""
    items = defaultdict(list)
    for export in exports:
        item = export.item
        while item and item.kind == "type_alias":
            item = item.aliased()

        if item:
            items[item].append(export)
    return items


def item_refusals(item: Item, exports: list[Export], released: set[str]) -> Iterator[Refusal]:
    # An item that was moved or renamed is still known by its released path.
    paths = [export.path for export in exports]
    shortest_path = min(paths, key=len)

    flaw = type_flaw(item)
    if flaw and released.isdisjoint(paths):
        yield Refusal(shortest_path, flaw)

    is_hidden = all(export.is_hidden for export in exports)
    for member in members(item):
        flaw = Flaw.HIDDEN if is_hidden else member.flaw
        if flaw and released.isdisjoint(f"{path}::{member.name}" for path in paths):
            yield Refusal(f"{shortest_path}::{member.name}", flaw)


def type_flaw(item: Item) -> Flaw | None:
    if item.is_non_exhaustive:
        return None
    if item.kind == "enum":
        return Flaw.EXHAUSTIVE_ENUM
    if item.kind != "struct":
        return None

    fields = item.fields()
    return None if fields and fields.has_private else Flaw.EXHAUSTIVE_STRUCT


def members(item: Item) -> Iterator[Member]:
    """Yields the members of an item's definition, and of its `impl` blocks without a trait."""
    if item.kind == "struct":
        yield from field_members(item, prefix="")

    if item.kind == "trait":
        yield from (Member(it.name, hidden_if(it.is_hidden)) for it in item.children("items"))

    for variant in item.children("variants"):
        yield Member(variant.name, variant_flaw(variant))
        yield from field_members(variant, prefix=f"{variant.name}::")

    for block in item.children("impls"):
        if block.inner["trait"] is None:
            yield from (Member(it.name, hidden_if(it.is_hidden or block.is_hidden)) for it in block.children("items"))


def field_members(item: Item, prefix: str) -> list[Member]:
    fields = item.fields()
    return [Member(prefix + it.name, hidden_if(it.is_hidden)) for it in fields.public] if fields else []


def variant_flaw(variant: Item) -> Flaw | None:
    if variant.is_hidden:
        return Flaw.HIDDEN
    if variant.fields() and not variant.is_non_exhaustive:
        return Flaw.EXHAUSTIVE_VARIANT
    return None


def hidden_if(is_hidden: bool) -> Flaw | None:
    return Flaw.HIDDEN if is_hidden else None
