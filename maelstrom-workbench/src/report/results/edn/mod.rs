//! The files that scripts written for Maelstrom read: `results.edn`, `jepsen.log`, `history.edn` and `history.txt`.
//!
//! JSON has lost what EDN tells apart: keywords and strings, sets and sequences, and the order of keys. A `shape` puts
//! that back, and gives a `form`, which is printed on one line or with the line breaks of `layout`. `results` and `history`
//! have the shapes of the files.
//!
//! Source: Maelstrom and Jepsen, and the files of their runs.

mod form;
mod history;
mod layout;
mod results;
mod shape;

pub(super) use self::{history::write_history, results::ResultsEdn};
