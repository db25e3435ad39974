"""Which new names the page on upgrading has to list."""

import unittest

from new_names import new_names, unlisted
from rules import public_paths
from small_crates import documented


class NewNames(unittest.TestCase):
    def test_only_additions_to_what_was_released_count(self) -> None:
        source = """
            pub struct Old { pub field: u8 }
            impl Old { pub fn kept() {} pub fn added() {} fn private() {} }
            pub trait Trait { fn added() {} }
            pub struct New;
            impl New { pub fn method() {} }
            pub mod old { pub fn added() {} }
            pub mod new { pub use crate::Old; }
            pub mod __private { pub fn added() {} }"""
        crates = documented(a=source, b="pub use a::New;")
        earlier = {"a::Old", "a::Old::kept", "a::Trait", "a::old"}

        names = new_names(crates, public_paths(crates) - earlier, earlier)
        self.assertEqual(names, {"Old::added", "Trait::added", "a::New", "a::old::added", "a::new"})

    def test_a_name_has_to_be_whole_and_in_a_row_of_its_release(self) -> None:
        page = "`A::prose`\n| one | `A::until_entry` |\n| two | `A::other` |"
        names = {"A::prose", "A::until", "A::until_entry", "A::other"}

        self.assertEqual(unlisted(page, "one", names), ["A::other", "A::prose", "A::until"])
