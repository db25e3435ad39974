"""What the check refuses and accepts, on small crates."""

import unittest

from crate import Crate
from rules import Flaw, Refusal, public_paths, refusals
from small_crates import documented

ENUM = Flaw.EXHAUSTIVE_ENUM
STRUCT = Flaw.EXHAUSTIVE_STRUCT
VARIANT = Flaw.EXHAUSTIVE_VARIANT
HIDDEN = Flaw.HIDDEN


class Rules(unittest.TestCase):
    def assert_refused(self, source: str, expected: dict[str, Flaw], released: tuple[str, ...] = ()) -> None:
        """Checks the crate `a`, of which these paths are released."""
        refused = refusals(documented(a=source), set(released))
        self.assertEqual(refused, {Refusal(path, flaw) for path, flaw in expected.items()}, source)

    def test_exhaustive_types_are_refused(self) -> None:
        self.assert_refused("pub enum E { A }", {"a::E": ENUM})

        for source in ["pub struct S { pub x: u8 }", "pub struct S(pub u8);", "pub struct S;", "pub struct S {}"]:
            self.assert_refused(source, {"a::S": STRUCT})

    def test_types_that_can_grow_pass(self) -> None:
        source = """
            #[non_exhaustive] pub enum E { A, #[non_exhaustive] B { x: u8 } }
            #[non_exhaustive] pub struct Open { pub x: u8 }
            #[non_exhaustive] pub struct Marker;
            pub struct Private { pub x: u8, pub(crate) y: u8 }
            pub struct Newtype(u8);"""

        self.assert_refused(source, {})

    def test_new_variants_with_fields_are_refused_also_in_a_released_enum(self) -> None:
        source = "#[non_exhaustive] pub enum E { Old(u8), Unit, Tuple(u8), Named { x: u8 }, Empty {} }"
        expected = {"a::E::Tuple": VARIANT, "a::E::Named": VARIANT, "a::E::Empty": VARIANT}

        self.assert_refused(source, expected, released=("a::E", "a::E::Old"))

    def test_types_without_a_promised_path_pass(self) -> None:
        source = """
            pub(crate) enum Internal {}
            mod inner { pub enum Shared {} pub enum Unnameable {} }
            #[cfg(test)] pub enum Fixture {}
            #[cfg(test)] mod file_is_not_read;
            #[doc(hidden)] pub mod __private {
                pub use crate::inner::Shared;
                pub mod deep { #[doc(hidden)] pub struct S; }
                impl Shared { #[doc(hidden)] pub fn f() {} }
            }"""

        self.assert_refused(source, {})

    def test_a_type_is_refused_however_it_is_exported(self) -> None:
        definition = "mod inner { pub mod deep { pub enum E { A } } }"

        for export, path in [
            ("pub use inner::deep::E;", "a::E"),
            ("pub use self::inner::{deep::{E as F}};", "a::F"),
            ("pub use inner::deep::*;", "a::E"),
            ("pub use inner::deep::{self};", "a::deep::E"),
            ("pub use inner::deep::E::{self, *};", "a::E"),
            ("pub type Alias = inner::deep::E;", "a::Alias"),
            ("mod m { pub type Inner = crate::inner::deep::E; } pub type Alias = m::Inner;", "a::Alias"),
            ("type Inner = inner::deep::E; pub type Alias = Inner;", "a::Alias"),
            ("use inner::*; pub mod m { pub use super::deep::E; }", "a::m::E"),
            ("pub mod __private { pub use crate::inner::deep::E; } pub use __private::E;", "a::E"),
        ]:
            self.assert_refused(f"{definition} {export}", {path: ENUM})

    def test_a_private_type_is_refused_if_another_crate_exports_it(self) -> None:
        for definition in [
            "#[doc(hidden)] pub mod __private { pub enum E {} }",
            "mod m { pub enum E {} } #[doc(hidden)] pub mod __private { pub use crate::m::E; }",
        ]:
            for export in ["pub use a::__private::E;", "pub use a::__private::*;", "pub type E = a::__private::E;"]:
                refused = refusals(documented(a=definition, b=export), set())
                self.assertEqual(refused, {Refusal("b::E", ENUM)}, f"{definition} {export}")

    def test_a_released_type_can_be_moved_renamed_and_hidden(self) -> None:
        definition = "pub mod new { pub enum New { A(u8) } }"

        for forwarding in ["#[doc(hidden)] pub use new::New as Old;", "#[doc(hidden)] pub type Old = new::New;"]:
            self.assert_refused(f"{definition} {forwarding}", {}, released=("a::Old", "a::Old::A"))

    def test_a_new_type_with_the_name_of_a_released_one_is_refused(self) -> None:
        source = "pub struct Step; pub mod m { pub struct Step; }"

        self.assert_refused(source, {"a::m::Step": STRUCT}, released=("a::Step", "a::m"))

    def test_new_hidden_items_are_refused(self) -> None:
        for source in [
            "#[doc(hidden)] pub fn x() {}",
            "#[doc(hidden)] pub const x: u8 = 0;",
            "#[doc(hidden)] pub static x: u8 = 0;",
            "#[doc(hidden)] pub trait x {}",
            "#[doc(hidden)] pub type x = u8;",
            '#[doc(alias = "y", hidden)] pub fn x() {}',
            "#[cfg_attr(unix, doc(hidden))] pub fn x() {}",
            "pub mod x { #![doc(hidden)] }",
            "mod m { pub fn x() {} } #[doc(hidden)] pub use m::*;",
            "mod m { #[doc(hidden)] pub fn x() {} } pub use m::x;",
            "mod m { #[doc(hidden)] pub fn x() {} } pub use m::*;",
            "mod m { pub fn x() {} } mod n { #[doc(hidden)] pub use crate::m::x; } pub use n::*;",
            "mod m { #[doc(hidden)] pub struct S(u8); } pub type x = m::S;",
            "mod m { #[doc(hidden)] #[macro_export] macro_rules! x { () => {} } }",
        ]:
            self.assert_refused(source, {"a::x": HIDDEN})

    def test_a_hidden_re_export_of_a_foreign_item_is_refused(self) -> None:
        _, ours = documented(foreign="pub fn swap() {}", a="#[doc(hidden)] pub use foreign::swap as x;")

        self.assertEqual(refusals([Crate(ours.json, dependencies=[])], set()), {Refusal("a::x", HIDDEN)})

    def test_new_hidden_members_are_refused(self) -> None:
        for source in [
            "pub struct T { #[doc(hidden)] pub x: u8, y: u8 }",
            "#[non_exhaustive] pub enum T { #[doc(hidden)] x }",
            "pub trait T { #[doc(hidden)] fn x() {} }",
            "pub struct T(u8); impl T { #[doc(hidden)] pub const x: u8 = 0; }",
            "pub struct T(u8); #[doc(hidden)] impl T { pub fn x() {} fn y() {} }",
            "pub struct T<N>(N); mod m { use super::*; impl<N> T<N> { #[doc(hidden)] pub fn x() {} } }",
            "pub struct T(u8); type Alias = T; impl Alias { #[doc(hidden)] pub fn x() {} }",
        ]:
            self.assert_refused(source, {"a::T::x": HIDDEN}, released=("a::T",))

    def test_a_new_hidden_field_of_a_variant_is_refused(self) -> None:
        source = "pub enum E { #[non_exhaustive] A { #[doc(hidden)] x: u8 } }"

        self.assert_refused(source, {"a::E::A::x": HIDDEN}, released=("a::E", "a::E::A"))

    def test_additions_to_what_was_released_as_hidden_are_refused(self) -> None:
        source = """
            #[doc(hidden)] pub mod m {
                pub fn old() {}
                pub fn new() {}
                pub struct S(u8);
                impl S { pub fn old() {} pub fn new() {} }
            }"""
        released = ("a::m", "a::m::old", "a::m::S", "a::m::S::old")

        self.assert_refused(source, {"a::m::new": HIDDEN, "a::m::S::new": HIDDEN}, released)

    def test_a_function_does_not_export_the_private_module_of_its_name(self) -> None:
        self.assert_refused("mod m { mod f { pub fn f() {} pub enum E {} } pub use f::f; } pub use m::f;", {})

    def test_cyclic_imports_are_followed_once(self) -> None:
        self.assert_refused("pub use m::*; mod m { pub use super::*; pub enum E {} }", {"a::E": ENUM})

    def test_what_a_macro_writes_is_refused_like_the_rest(self) -> None:
        for body, expected in [
            ("pub enum E { $name }", {"a::E": ENUM}),
            ("pub struct $name;", {"a::X": STRUCT}),
            ("#[doc(hidden)] pub fn $name() {}", {"a::X": HIDDEN}),
            ("#[non_exhaustive] pub enum E { $name(u8) }", {"a::E::X": VARIANT}),
            ("pub(crate) struct $name;", {}),
        ]:
            self.assert_refused(f"macro_rules! m {{ ($name:ident) => {{ {body} }} }} m!(X);", expected)

    def test_members_have_a_path_below_each_path_of_their_type(self) -> None:
        crates = documented(a="pub enum E { A(u8) } pub type F = E; pub mod __private { pub fn f() {} }")

        self.assertEqual(public_paths(crates), {"a::E", "a::E::A", "a::E::A::0", "a::F", "a::F::A", "a::F::A::0"})
