//! The replicated state machine.

use std::{
    fmt,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
};

use maelstrom::{Context, Error, Result};
use serde::{Serialize, de::DeserializeOwned};

use super::{Raft, Rules};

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
    /// [`Raft`] retries.
    ///
    /// After a panic, the answer is error 13, and the command is not executed again. What it has changed until then stays,
    /// on every node. Each of them reports the panic as it does that of a task.
    fn apply(&mut self, command: &Self::Command) -> Result<Self::Answer>;
}

/// Executes a command, and turns a panic into its answer. Without an answer, a retry would not be known as a duplicate.
pub(super) fn answer<S: StateMachine, R: Rules>(
    machine: &mut S,
    ctx: &Context<Raft<S, R>>,
    command: &S::Command,
) -> Result<S::Answer> {
    catch_unwind(AssertUnwindSafe(|| machine.apply(command))).unwrap_or_else(|panic| {
        // The panic is still a bug. Raise it again in a task, so that the runtime logs it and a test fails.
        ctx.spawn(async move |_, _| -> Result<()> { resume_unwind(panic) });

        Err(Error::crash("the state machine panicked, and the command may have taken effect in part"))
    })
}
