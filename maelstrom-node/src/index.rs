//! Secondary indexes of a [`DurableMap`](crate::DurableMap).
//!
//! An index is defined by a function that returns the *terms* under which an entry is found: an array, an `Option` or a collection.
//!
//! ```
//! use maelstrom::{DurableMap, index::Indexed};
//!
//! fn words(_: &u64, text: &String) -> Vec<String> {
//!     text.split(' ').map(str::to_owned).collect()
//! }
//!
//! #[derive(Default)]
//! struct Notes { texts: DurableMap<u64, String> }
//!
//! #[maelstrom::node(atomic, durable(texts(index(words))))]
//! impl Notes {
//!     #[rpc(reply(ids))]
//!     fn search(&self, word: &str) -> Vec<u64> {
//!         self.texts.by(words).get(word).copied().collect()
//!     }
//! }
//!
//! let texts = DurableMap::from([(1, "green tea".into()), (2, "black tea".into())]);
//! assert_eq!(Notes { texts }.search("tea"), [1, 2]);
//! ```
//!
//! An index is never stale, not even within the handler that changes its map. It is never stored either, but built at each start.
//!
//! # The function
//!
//! - It must depend only on its two arguments. In-process tests call it again for a few entries after each handler, and fail if it returns other terms.
//! - If it panics for a new value, that value can't be stored. An `atomic` node undoes the handler, and any other node stops.
//! - If it panics for a stored value, the start fails, and names the field and the key. The function sees no
//!   value that a migration replaces.
//! - If terms are equal but spelt differently, like the decimals `1.0` and `1.00`, the index returns the term of the entry with the least
//!   key.
//! - Its result can't borrow from the entry. If rustc says that "one type is more general than the other", collect owned terms.
//! - Each closure is an index of its own, so name a function. A function pointer, or a closure that captures a value, does not build.
//!
//! # Costs
//!
//! A change updates only the entries that it has touched. After `retain`, `for … in &mut map` or an assignment to the whole field, the indexes are built anew.
//! A function that `index(…)` does not list gives the same results, but its first look-up then reads the whole map.
//!
//! A replicated member builds the listed indexes a few entries at a time, and answers its peers in between. In a start that raises the
//! `version`, it does so after `#[loaded]`. So a look-up within that `#[loaded]` reads the whole map in one step.

pub use crate::node::durable::index::{Indexed, SecondaryIndex};
