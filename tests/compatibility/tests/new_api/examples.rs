//! Tests of the check itself, on small crates.

use std::path::Path;

use crate::{
    rules::{
        Flaw::{self, *},
        Refusal, refusals,
    },
    tree::Tree,
};

/// Checks the crate `a`, of which these paths are released.
#[track_caller]
fn assert_refused(source: &str, released: &[&str], expected: &[(&str, Flaw)]) {
    let mut tree = Tree::default();
    tree.add_crate("a", Path::new("a/lib.rs"), source);

    assert_refused_in(&tree, released, expected);
}

#[track_caller]
fn assert_refused_in(tree: &Tree, released: &[&str], expected: &[(&str, Flaw)]) {
    let released = released.iter().map(ToString::to_string).collect();
    let expected = expected.iter().map(|&(path, flaw)| Refusal { path: path.to_owned(), flaw }).collect();

    assert_eq!(refusals(tree, &released), expected);
}

#[test]
fn exhaustive_types_are_refused() {
    assert_refused("pub enum E { A }", &[], &[("a::E", ExhaustiveEnum)]);

    for source in ["pub struct S { pub x: u8 }", "pub struct S(pub u8);", "pub struct S;", "pub struct S {}"]
    {
        assert_refused(source, &[], &[("a::S", ExhaustiveStruct)]);
    }
}

#[test]
fn types_that_can_grow_pass() {
    let source = "
        #[non_exhaustive] pub enum E { A, #[non_exhaustive] B { x: u8 } }
        #[non_exhaustive] pub struct Open { pub x: u8 }
        #[non_exhaustive] pub struct Marker;
        pub struct Private { pub x: u8, pub(crate) y: u8 }
        pub struct Newtype(u8);";

    assert_refused(source, &[], &[]);
}

#[test]
fn new_variants_with_fields_are_refused_also_in_a_released_enum() {
    let source = "#[non_exhaustive] pub enum E { Old(u8), Unit, Tuple(u8), Named { x: u8 } }";
    let expected = [("a::E::Tuple", ExhaustiveVariant), ("a::E::Named", ExhaustiveVariant)];

    assert_refused(source, &["a::E", "a::E::Old"], &expected);
}

#[test]
fn types_without_a_promised_path_pass() {
    let source = "
        pub(crate) enum Internal {}
        mod inner { pub enum Shared {} pub enum Unnameable {} }
        #[cfg(test)] pub enum Fixture {}
        #[cfg(test)] mod file_is_not_read;
        #[doc(hidden)] pub mod __private {
            pub use crate::inner::Shared;
            pub mod deep { #[doc(hidden)] pub struct S; }
            impl Shared { #[doc(hidden)] pub fn f() {} }
        }";

    assert_refused(source, &[], &[]);
}

#[test]
fn a_type_is_refused_however_it_is_exported() {
    let definition = "mod inner { pub mod deep { pub enum E {} } }";

    for (export, path) in [
        ("pub use inner::deep::E;", "a::E"),
        ("pub use self::inner::{deep::{E as F}};", "a::F"),
        ("pub use inner::deep::*;", "a::E"),
        ("pub use inner::deep::{self};", "a::deep::E"),
        ("pub type Alias = inner::deep::E;", "a::Alias"),
        ("use inner::*; pub mod m { pub use super::deep::E; }", "a::m::E"),
        ("pub mod __private { pub use crate::inner::deep::E; } pub use __private::E;", "a::E"),
    ] {
        assert_refused(&format!("{definition} {export}"), &[], &[(path, ExhaustiveEnum)]);
    }
}

#[test]
fn a_private_type_is_refused_if_another_crate_exports_it() {
    let mut tree = Tree::default();
    tree.add_crate("a", Path::new("a/lib.rs"), "pub mod __private { pub enum E {} }");
    tree.add_crate("b", Path::new("b/lib.rs"), "pub use a::__private::E;");

    assert_refused_in(&tree, &[], &[("b::E", ExhaustiveEnum)]);
}

#[test]
fn a_released_type_can_be_moved_renamed_and_hidden() {
    let definition = "pub mod new { pub enum New { A(u8) } }";

    for forwarding in ["#[doc(hidden)] pub use new::New as Old;", "#[doc(hidden)] pub type Old = new::New;"] {
        assert_refused(&format!("{definition} {forwarding}"), &["a::Old", "a::Old::A"], &[]);
    }
}

#[test]
fn a_new_type_with_the_name_of_a_released_one_is_refused() {
    let source = "pub struct Step; pub mod m { pub struct Step; }";

    assert_refused(source, &["a::Step", "a::m"], &[("a::m::Step", ExhaustiveStruct)]);
}

#[test]
fn new_hidden_items_are_refused() {
    for source in [
        "#[doc(hidden)] pub fn x() {}",
        "#[doc(hidden)] pub const x: u8 = 0;",
        "#[doc(hidden)] pub static x: u8 = 0;",
        "#[doc(hidden)] pub trait x {}",
        "#[doc(hidden)] pub type x = u8;",
        "#[doc(hidden)] pub use std::mem::swap as x;",
        "#[cfg_attr(unix, doc(hidden))] pub fn x() {}",
        "pub mod x { #![doc(hidden)] }",
        "mod m { pub fn x() {} } #[doc(hidden)] pub use m::*;",
        "mod m { #[doc(hidden)] pub fn x() {} } pub use m::x;",
        "mod m { #[doc(hidden)] #[macro_export] macro_rules! x { () => {} } }",
    ] {
        assert_refused(source, &[], &[("a::x", Hidden)]);
    }
}

#[test]
fn new_hidden_members_are_refused() {
    for source in [
        "pub struct T { #[doc(hidden)] pub x: u8, y: u8 }",
        "#[non_exhaustive] pub enum T { #[doc(hidden)] x }",
        "pub trait T { #[doc(hidden)] fn x() {} }",
        "pub struct T(u8); impl T { #[doc(hidden)] pub const x: u8 = 0; }",
        "pub struct T(u8); #[doc(hidden)] impl T { pub fn x() {} fn y() {} }",
        "pub struct T<N>(N); mod m { use super::*; impl<N> T<N> { #[doc(hidden)] pub fn x() {} } }",
    ] {
        assert_refused(source, &["a::T"], &[("a::T::x", Hidden)]);
    }
}

#[test]
fn additions_to_what_was_released_as_hidden_are_refused() {
    let source = "
        #[doc(hidden)] pub mod m {
            pub fn old() {}
            pub fn new() {}
            pub struct S(u8);
            impl S { pub fn old() {} pub fn new() {} }
        }";
    let released = ["a::m", "a::m::old", "a::m::S", "a::m::S::old"];

    assert_refused(source, &released, &[("a::m::new", Hidden), ("a::m::S::new", Hidden)]);
}

#[test]
fn a_function_does_not_export_the_private_module_of_its_name() {
    let source = "mod m { mod f { pub fn f() {} pub enum E {} } pub use f::f; } pub use m::f;";

    assert_refused(source, &[], &[]);
}

#[test]
fn cyclic_imports_are_followed_once() {
    let source = "pub use m::*; mod m { pub use super::*; pub enum E {} impl Unknown {} }";

    assert_refused(source, &[], &[("a::E", ExhaustiveEnum)]);
}

#[test]
fn macros_that_write_public_types_or_hidden_items_are_refused() {
    for (body, path) in [
        ("pub enum E { $name }", "a::E"),
        ("pub struct $name;", "m!"),
        ("#[doc(hidden)] pub fn $name() {}", "m!"),
    ] {
        let source = format!("macro_rules! m {{ ($name:ident) => {{ {body} }} }}");
        assert_refused(&source, &[], &[(path, WrittenByMacro)]);
    }

    assert_refused("macro_rules! m { ($name:ident) => { pub(crate) struct $name; } }", &[], &[]);
}
