//! Warns of programs that send more than 100 messages per operation.
//!
//! The rule only counts messages, so it also works in real time, where a process does not report why it sends a message.

use crate::harness::{
    checker::format,
    record::{Diagnostic, DiagnosticKind, MessageBytes, Run},
};

const MAX_PER_OPERATION: u64 = 100;
/// The number of messages up to which a run gets no warning, however few operations it has.
const MIN_MESSAGES: u64 = 10_000;
/// The messages per second from one node to another that gossip or heartbeats can explain. One every 40 ms, with a reply, reaches it.
const PERIODIC_RATE_PER_LINK: u64 = 50;
/// The messages per second of a whole cluster that can overload a machine, even if they are periodic.
const OVERLOAD_RATE: u64 = 2_000;

/// The figures of a run that decide the warning.
#[derive(Clone, Copy)]
struct Volume {
    messages: u64,
    operations: u64,
    nodes: u64,
    seconds: u64,
    fell_behind: bool,
}

impl Volume {
    fn is_excessive(self) -> bool {
        let Self { messages, operations, nodes, seconds, fell_behind } = self;

        // A single node has a link to the services.
        let links = (nodes * nodes.saturating_sub(1)).max(1);
        let periodic_rate = links * PERIODIC_RATE_PER_LINK;
        let harmless_rate = if fell_behind { periodic_rate.min(OVERLOAD_RATE) } else { periodic_rate };

        operations > 0
            && messages > MIN_MESSAGES
            && messages > MAX_PER_OPERATION * operations
            && messages > harmless_rate.saturating_mul(seconds)
    }
}

/// Returns the warning for a run that has ended, if its nodes have sent too many messages.
pub(crate) fn warning(run: &Run) -> Option<Diagnostic> {
    let (messages, operations) = (run.servers.sent, run.history.outline().invocations().count());
    let volume = Volume {
        messages,
        operations: operations as u64,
        nodes: run.schedule.nodes.len() as u64,
        seconds: run.duration.as_secs() + 1,
        fell_behind: run.warning(DiagnosticKind::FellBehind).is_some(),
    };
    if !volume.is_excessive() {
        return None;
    }

    let bytes = run.bytes();
    let commonest = bytes.iter().flat_map(MessageBytes::by_type).max_by_key(|of_type| of_type.messages);
    let text = format!(
        "nodes sent more than {MAX_PER_OPERATION} messages per operation: {messages} for {}{}. Look for a message loop or for retries \
         without a pause: pass on only what is new to a node, and do not reply to replies",
        format::count(operations, "operation"),
        commonest.map_or_default(|of_type| format!(", most often `{}`", of_type.name.escape_debug())),
    );
    Some(Diagnostic::new(DiagnosticKind::Stall, text))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The load of challenge 6c.
    const BUSY: Volume =
        Volume { messages: 0, operations: 18_000, nodes: 2, seconds: 20, fell_behind: false };

    #[test]
    fn under_load_the_limit_is_100_messages_per_operation() {
        let is_excessive = |messages| Volume { messages, ..BUSY }.is_excessive();
        assert_eq!([1_800_000, 1_800_001].map(is_excessive), [false, true]);
    }

    #[test]
    fn gossip_between_all_nodes_every_50_ms_is_not_excessive_however_few_operations_there_are() {
        for nodes in [1, 2, 5, 25, 100] {
            for seconds in [1, 20, 3_600] {
                let messages = nodes * (nodes - 1).max(1) * 40 * seconds;
                assert!(!Volume { messages, operations: 1, nodes, seconds, ..BUSY }.is_excessive());
            }
        }
    }

    #[test]
    fn a_burst_in_a_run_with_few_operations_is_excessive_only_if_it_is_large() {
        let is_excessive = |operations, messages| Volume { messages, operations, ..BUSY }.is_excessive();

        assert_eq!([10_000, 10_001].map(|messages| is_excessive(1, messages)), [false, true]);
        assert!(!is_excessive(0, 1_000_000));
    }

    #[test]
    fn periodic_messages_are_excessive_if_they_may_have_overloaded_the_machine() {
        let gossip = Volume { messages: 240_000, operations: 100, nodes: 25, ..BUSY };

        assert!(!gossip.is_excessive());
        assert!(Volume { fell_behind: true, ..gossip }.is_excessive());
        assert!(!Volume { fell_behind: true, messages: 40_000, ..gossip }.is_excessive());
    }
}
