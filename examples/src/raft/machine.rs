//! The replicated state machine.

use std::fmt;

use maelstrom::Result;
use serde::{Serialize, de::DeserializeOwned};

/// A deterministic state machine, which all nodes run on the same log (§2). Its answers may depend only on earlier
/// commands.
///
/// For several operations, declare a protocol, and use its payload as both command and answer.
///
/// ```
/// use examples::raft::{Raft, StateMachine};
/// use maelstrom::{Handle, Part, Result, testing::{TestNode, json}};
///
/// #[derive(Debug, Default)]
/// struct Total(i64);
///
/// impl StateMachine for Total {
///     type Command = i64;
///     type Answer = i64;
///
///     fn apply(&mut self, delta: &i64) -> Result<i64> {
///         self.0 += delta;
///         Ok(self.0)
///     }
/// }
///
/// #[derive(Default)]
/// struct Counter { raft: Part<Raft<Total>> }
///
/// #[maelstrom::node(parts(raft: Raft<Total>))]
/// impl Counter {
///     #[rpc(reply(value))]
///     async fn add(node: &Handle<Self>, delta: i64) -> Result<i64> {
///         let (raft, ctx) = node.with(|counter| Part::detached(&counter.raft));
///         Raft::run(&raft, &ctx, delta).await
///     }
/// }
///
/// // A single node elects itself.
/// let mut node = TestNode::<Counter>::new("n0", ["n0"]);
/// let request = node.start_request("c1", json!({"type": "add", "delta": 5}));
/// node.advance(std::time::Duration::from_secs(1));
/// assert_eq!(node.reply(request).unwrap()?, json!({"type": "add_ok", "value": 5}));
/// # Ok::<(), maelstrom::Error>(())
/// ```
pub trait StateMachine: Default + fmt::Debug + 'static {
    /// A command, as it is stored in the log.
    type Command: Clone + fmt::Debug + Serialize + DeserializeOwned + 'static;

    /// The answer to a command.
    type Answer: Clone + fmt::Debug + Serialize + DeserializeOwned + 'static;

    /// Returns whether [`apply`](Self::apply) would change nothing. Such a command is executed without the log.
    fn is_read_only(command: &Self::Command) -> bool {
        let _ = command;
        false
    }

    /// Executes a command. An error is a valid answer, but must not have code 0 or 11, after which
    /// [`Raft`](super::Raft) retries.
    fn apply(&mut self, command: &Self::Command) -> Result<Self::Answer>;
}
