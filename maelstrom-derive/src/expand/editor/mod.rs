//! Generates the code that only [an editor](crate::reader::Reader) gets, for hover texts, completion and
//! navigation.
//!
//! For a token of the user, rust-analyzer looks at all tokens of the expansion that have its position. It shows their documentation, and follows
//! their references. So each piece of code here repeats a token of the user where that token means something.
//!
//! To complete a word, rust-analyzer expands the macro twice: as it is written, and with a marker at the cursor. Both expansions have to be
//! equal up to the marker. So this code comes before all code that depends on whether the block is valid.
//!
//! `tests/editor` checks the result with the real rust-analyzer.

pub(super) mod annotations;
pub(super) mod navigation;
