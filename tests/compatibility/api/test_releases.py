"""A release freezes only what no earlier one has."""

import unittest
from contextlib import redirect_stderr
from io import StringIO
from pathlib import Path
from tempfile import TemporaryDirectory

from program import programs
from releases import Releases
from rules import public_paths
from small_crates import documented_with_std

FIRST = """
    pub fn f(_: u8) {}
    pub trait T { fn required(&self); }
    pub struct S<X>(X);
    impl<X: Clone> Clone for S<X> { fn clone(&self) -> Self { loop {} } }"""


def added_by(second: str) -> dict[str, list[str]]:
    """Freezes `FIRST` and then this source. Returns the lines of each file of the second release, without a header."""
    with TemporaryDirectory() as folder:
        for name, source in [("first", FIRST), ("second", second)]:
            crates = [documented_with_std(source)]
            earlier = Releases(Path(folder))

            release = Path(folder, name)
            release.mkdir()
            earlier.write_program(release, "a", programs(crates)["a"])
            earlier.write_paths(release, public_paths(crates))

        return {file.name: code_lines(file) for file in release.iterdir()}


def code_lines(file: Path) -> list[str]:
    return [line for line in file.read_text().splitlines() if line and not line.startswith("//")]


def check_of_clone(source: str) -> str:
    return next(check for check in programs([documented_with_std(source)])["a"] if "+ Clone>" in check)


class Freezing(unittest.TestCase):
    def test_an_unchanged_library_adds_nothing(self) -> None:
        self.assertEqual(added_by(FIRST), {"paths.txt": []})

    def test_a_new_item_is_added(self) -> None:
        added = added_by(FIRST + "pub fn g() {}")

        self.assertEqual(added, {"a_api.rs": ["use a::g as _;", "fn g() { a::g() }"], "paths.txt": ["a::g"]})

    def test_a_module_that_is_named_like_a_keyword_is_imported_by_its_raw_name(self) -> None:
        added = added_by(FIRST + "pub mod r#async {}")

        self.assertEqual(added, {"a_api.rs": ["use a::r#async as _;"], "paths.txt": ["a::async"]})

    def test_a_more_general_signature_is_added(self) -> None:
        added = added_by(FIRST.replace("_: u8", "_: impl Into<u8>"))

        self.assertEqual(added, {"a_api.rs": ["fn f(a0: impl Into<u8>) { a::f(a0) }"], "paths.txt": []})

    def test_an_entry_of_a_map_has_its_public_path(self) -> None:
        entry = "std::collections::btree_map::Entry<'static, u8, u8>"
        added = added_by(FIRST.replace("_: u8", f"_: {entry}"))

        self.assertEqual(added["a_api.rs"], [f"fn f(a0: {entry}) {{ a::f(a0) }}"])

    def test_a_check_that_only_has_another_number_is_not_added(self) -> None:
        default = "impl<X: Default> Default for S<X> { fn default() -> Self { loop {} } }"
        second = FIRST.replace("impl<X: Clone>", f"{default} impl<X: Clone>")
        self.assertNotEqual(check_of_clone(FIRST), check_of_clone(second))

        [check] = added_by(second)["a_api.rs"]
        self.assertIn("Box<impl ?Sized + Default>", check)

    def test_an_impl_leaves_out_a_provided_method_that_users_cannot_write(self) -> None:
        second = FIRST.replace("fn required(&self);", "fn required(&self); fn ours(&self, _: __private::P) {}")

        with redirect_stderr(StringIO()) as stderr:
            added = added_by(second + "pub mod __private { pub struct P; }")

        self.assertEqual(stderr.getvalue(), "a::T::ours: not frozen, since __private::P has no public path\n")
        self.assertEqual(added, {"paths.txt": ["a::T::ours"]})

    def test_an_impl_of_a_trait_is_added_whole_or_not_at_all(self) -> None:
        added = added_by(FIRST.replace("fn required(&self);", "fn required(&self); fn provided(&self) {}"))

        expected = [
            "fn T_provided<'this, This>(a0: &'this This) where This: a::T { <This as a::T>::provided(a0) }",
            "#[derive(Debug)] struct T_impl;",
            "impl a::T for T_impl {",
            "    fn required(self: &Self) -> () { loop {} }",
            "    fn provided(self: &Self) -> () { loop {} }",
            "}",
        ]
        self.assertEqual(added, {"a_api.rs": expected, "paths.txt": ["a::T::provided"]})
