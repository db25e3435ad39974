//! The compiler's output for each error in the use of `#[maelstrom::node]`.
//!
//! `TRYBUILD=overwrite cargo test -p maelstrom --test ui` updates the output. Each error should be shown at the smallest
//! wrong token, say what is expected, and cause no others.

// The compiler's wording changes with its releases. `.github/workflows/ci.yml` pins the same one.
#[rustversion::attr(not(stable(1.100)), ignore = "the expected output is that of Rust 1.100")]
#[test]
fn errors_are_reported() {
    // With a `pass` among them, `trybuild` would compile them one by one.
    trybuild::TestCases::new().compile_fail("tests/ui/*.rs");
}
