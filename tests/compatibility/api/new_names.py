"""The new names that can hide or clash with a program's own, which the page on upgrading has to list."""

from collections.abc import Iterator, Sequence

from crate import Crate, Item
from rules import exports_by_item

# What the page calls the names that no release has yet.
UNRELEASED = "Unreleased"


def new_names(crates: Sequence[Crate], added: set[str], earlier: set[str]) -> set[str]:
    """Returns the additions to earlier modules, types and traits. No program has used the others."""
    exports = [export for crate in crates for export in crate.exports]
    parents = earlier | {path.split("::")[0] for path in earlier}

    # Two glob imports of one name are ambiguous.
    names = {it.path for it in exports if it.path in added and it.path.rpartition("::")[0] in parents}

    # A method goes before that of a program's trait.
    for item, its_exports in exports_by_item(exports).items():
        paths = [export.path for export in its_exports if export.path in earlier]
        for name in associated_names(item):
            if any(f"{path}::{name}" in added for path in paths):
                names.add(f"{item.name}::{name}")

    # The others are for generated code.
    return {name for name in names if "::__" not in name}


def unlisted(page: str, release: str, names: set[str]) -> list[str]:
    """Returns the names that are in none of the release's rows."""
    rows = [line for line in page.splitlines() if line.startswith(f"| {release} |")]
    return sorted(name for name in names if not any(f"`{name}`" in row for row in rows))


def associated_names(item: Item) -> Iterator[str]:
    if item.kind == "trait":
        yield from (it.name for it in item.children("items"))

    for block in item.children("impls"):
        if block.inner["trait"] is None:
            yield from (it.name for it in block.children("items"))
