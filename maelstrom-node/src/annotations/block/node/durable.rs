//! `durable(a, b)` lists the fields that are persisted, and so survive a restart. Each is a
//! [`Durable`](crate::Durable), a [`DurableMap`](crate::DurableMap) or a
//! [`DurableTimers`](crate::DurableTimers). The node also needs [`atomic`](super::atomic) or
//! [`not_atomic`](super::not_atomic).
//!
//! ```
//! # use maelstrom::{Durable, testing::TestNode};
//! #[derive(Default)]
//! struct Counter { total: Durable<u64> }
//!
//! #[maelstrom::node(atomic, durable(total))]
//! impl Counter {
//!     #[rpc]
//!     fn add(&mut self, delta: u64) { *self.total += delta; }
//! }
//!
//! let mut node = TestNode::<Counter>::new("n1", ["n1"]);
//! node.run(async |counter| counter.add(3).await).unwrap();
//! node.restart();
//! assert_eq!(*node.state().total, 3);
//! ```
//!
//! Options follow the field's name, as in `durable(total(rename = "sum"))`:
//!
//! | Option | Meaning |
//! | --- | --- |
//! | [`rename = "old"`](rename) | the field's name in the storage |
//! | [`index(function)`](index) | a secondary index of a `DurableMap` |
//! | [`on_due = method`](on_due) | the `#[event]` that handles the due timers of a `DurableTimers` |

/// `rename = "old"` stores the field under this name. With it, you can rename a field in the code and keep its data.
///
/// ```
/// # use maelstrom::{Durable, testing::TestNode};
/// # #[derive(Default)] struct Counter { total: Durable<u64> }
/// #[maelstrom::node(atomic, durable(total(rename = "sum")))]
/// impl Counter {
///     #[rpc]
///     fn add(&mut self, delta: u64) { *self.total += delta; }
/// }
///
/// let mut node = TestNode::<Counter>::new("n1", ["n1"]);
/// node.run(async |counter| counter.add(3).await).unwrap();
/// assert_eq!(node.storage().get::<u64>("sum").unwrap(), Some(3));
/// ```
pub mod rename {}

/// `on_due = method` names the `#[event]` handler of a [`DurableTimers`](crate::DurableTimers) field. When a
/// timer is due, the handler is called with that timer's key. The handler can't be `async`, and may be in a
/// module of handlers.
///
/// ```
/// # use maelstrom::{Context, DurableTimers, testing::TestNode};
/// # use std::time::Duration;
/// #[derive(Default)]
/// struct Alarm { timers: DurableTimers<u64>, rung: Vec<u64> }
///
/// #[maelstrom::node(atomic, durable(timers(on_due = ring)), volatile(rung))]
/// impl Alarm {
///     #[rpc]
///     fn set(&mut self, ctx: &Context<Self>, key: u64) { self.timers.after(ctx, key, Duration::from_secs(60)); }
///
///     #[event]
///     fn ring(&mut self, key: u64) { self.rung.push(key); }
/// }
///
/// let mut node = TestNode::<Alarm>::new("n1", ["n1"]);
/// node.run(async |alarm| alarm.set(7).await).unwrap();
/// node.restart();
/// node.advance(Duration::from_secs(60));
/// assert_eq!(node.state().rung, [7]);
/// ```
pub mod on_due {}

/// `index(function)` gives a [`DurableMap`](crate::DurableMap) a secondary [index](crate::index). The
/// function takes a key and its value, and returns the index terms under which `map.by(function)` finds that
/// entry.
///
/// ```
/// use maelstrom::{DurableMap, index::Indexed};
///
/// fn age(_name: &String, age: &u64) -> [u64; 1] { [*age] }
///
/// #[derive(Default)]
/// struct People { ages: DurableMap<String, u64> }
///
/// #[maelstrom::node(atomic, durable(ages(index(age))))]
/// impl People {
///     #[rpc(reply(names))]
///     fn aged(&self, years: u64) -> Vec<String> { self.ages.by(age).get(&years).cloned().collect() }
/// }
///
/// let ages = DurableMap::from([("ann".into(), 30), ("bob".into(), 40)]);
/// assert_eq!(People { ages }.aged(40), ["bob"]);
/// ```
pub mod index {}
