//! The methods of `Handle` that wait for a condition on the node, as a long poll does.

use std::{rc::Rc, time::Duration};

use super::Handle;
use crate::{
    node::{definition::Node, durable::DurableMap},
    shared_state::{
        observed::evidence::Fact,
        waiters::{Until, WatchedEntry},
    },
    storage::Key,
};

/// A node with the option `atomic`.
#[diagnostic::on_unimplemented(
    message = "only an `atomic` node can wait for a condition, and `{Self}` is not one",
    label = "needs the option `atomic`",
    note = "add it to the node: `#[maelstrom::node(atomic, …)]`"
)]
pub trait Atomic {}

impl<N: Node<State = N>> Handle<N> {
    /// Waits until a condition on an [`atomic`](crate::annotations::block::node::atomic) node holds, for at
    /// most `limit`, like a condition variable. The future yields whether the condition holds. No other
    /// handler runs between that test and the next `.await`.
    ///
    /// ```
    /// use std::time::Duration;
    /// use maelstrom::{DurableMap, Handle};
    ///
    /// #[derive(Default)]
    /// struct Queue { jobs: DurableMap<u64, String> }
    ///
    /// #[maelstrom::node(atomic, durable(jobs))]
    /// impl Queue {
    ///     #[rpc(reply(job))]
    ///     async fn take(node: &Handle<Self>) -> Option<(u64, String)> {
    ///         node.until(Duration::from_secs(5), |queue| !queue.jobs.is_empty()).await;
    ///         node.with(|queue| queue.jobs.pop_first())
    ///     }
    /// }
    /// ```
    ///
    /// The condition of the longest-waiting handler is evaluated first, and that handler runs before the next condition is evaluated. So
    /// one new job wakes only one worker. Each change of the node evaluates all conditions, so prefer [`until_entry`](Self::until_entry)
    /// for thousands of waiting handlers. A condition should depend only on the node. It may miss a state that another handler changes
    /// again at once. Write `move` before a condition that uses the handler's parameters.
    ///
    /// While more than 16 handlers wait, the conditions are not evaluated immediately after a handler that
    /// stores nothing, but within a second. A node with a volatile field is different, because the runtime
    /// can't see that field's changes: there, every handler that can change the node causes an immediate
    /// evaluation. The one exception is a handler whose own wait has just timed out, up to its next `.await`.
    ///
    /// If a restart or a failover interrupts a handler that has stored and sent nothing, a retry with the
    /// same idempotency key runs the handler again. Its `limit` then begins anew. The node does not notice
    /// that a caller has given up, so keep the limit short.
    ///
    /// Up to 50,000 requests, with a total size of 32 MiB, can wait. A further request fails at this `.await`
    /// with `temporarily-unavailable (11)`, or with `crash (13)` if its handler has committed something at an
    /// earlier `.await`. Requests that don't have to wait are still served.
    #[doc(alias = "wait_until", alias = "long poll")]
    pub fn until(&self, limit: Duration, condition: impl Fn(&N) -> bool + 'static) -> Until
    where
        N: Atomic,
    {
        self.wait(limit, None, condition)
    }

    /// Like [`until`](Self::until), for one entry of a durable map. The condition is tested only when that entry is written or removed, so
    /// waiters don't slow down other writes. `map` has to return the same field each time.
    ///
    /// ```
    /// use std::time::Duration;
    /// use maelstrom::{DurableMap, Handle};
    ///
    /// #[derive(Default)]
    /// struct Locks { held: DurableMap<String, u64> }
    ///
    /// #[maelstrom::node(atomic, durable(held))]
    /// impl Locks {
    ///     #[rpc(reply(is_free))]
    ///     async fn watch(node: &Handle<Self>, lock: String) -> bool {
    ///         node.until_entry(Duration::from_secs(5), |locks| &locks.held, lock, |token| token.is_none()).await
    ///     }
    /// }
    /// ```
    ///
    /// # Panics
    /// If the node is in use, like [`with`](Self::with).
    #[track_caller]
    pub fn until_entry<K: Key, V: 'static>(
        &self,
        limit: Duration,
        map: fn(&N) -> &DurableMap<K, V>,
        key: K,
        condition: impl Fn(Option<&V>) -> bool + 'static,
    ) -> Until
    where
        N: Atomic,
    {
        let entry = self.access(|node| self.0.whole.durable.watched_entry(map(node), key.clone()));
        self.wait(limit, entry, move |node| condition(map(node).get(&key)))
    }

    fn wait(
        &self,
        limit: Duration,
        entry: Option<Box<dyn WatchedEntry>>,
        condition: impl Fn(&N) -> bool + 'static,
    ) -> Until {
        if let Some(collector) = self.runtime().collector() {
            collector.note_of_line(self.runtime().input.line.get(), Fact::Waited);
        }

        let handle = self.duplicate();
        Until::new(self.runtime(), limit, entry, Rc::new(move || handle.access(|node| condition(node))))
    }
}
