//! Size limits that bound the memory which input can consume in a node. `docs/limits.md` lists those at which
//! input is refused.
//!
//! Nothing that the runtime keeps of its input may grow without a limit. `tests/memory_cap.rs` checks this rule in a process
//! with 400 MB of address space.

/// The maximum length of a message's line, without its newline. The workbench has the same limit for a node's output.
pub(crate) const MAX_LINE_BYTES: usize = 64 << 20;

/// The maximum length of a reply's payload that a host or a cluster member forwards. It is below the limit of a line, to leave
/// space for the names and ids of the envelope.
pub(crate) const MAX_REPLY_BYTES: usize = MAX_LINE_BYTES - (64 << 10);

/// The maximum number of fields of a body. In memory, a short field takes eight times as much as its text.
pub(crate) const MAX_FIELDS: usize = 1_000_000;

/// The maximum length of a `src`, `dest`, `type` or `node_id`, which are copied into messages and log lines.
pub(crate) const MAX_NAME_BYTES: usize = 4 << 10;

/// The maximum length of the text of `node_ids`: about 100,000 nodes.
pub(crate) const MAX_NODE_IDS_BYTES: usize = 1 << 20;

/// The maximum number of messages that wait: for `init`, or in pending `async` handlers. Together they may be as long
/// as one line.
pub(crate) const MAX_WAITING_MESSAGES: usize = 100_000;

/// The maximum number of warnings about input that are logged in a second.
pub(crate) const MAX_WARNINGS_PER_S: u32 = 100;

/// Removes the middle of a long text that quotes input. The end of a parser's error says what it expected, and where.
pub(crate) fn shortened(text: &str) -> String {
    const KEPT_CHARS: usize = 500;

    let starts = || text.char_indices().map(|(start, _)| start);
    match (starts().nth(KEPT_CHARS), starts().nth_back(KEPT_CHARS - 1)) {
        (Some(head), Some(tail)) if head < tail => {
            format!("{} … ({} more bytes) … {}", &text[..head], tail - head, &text[tail..])
        }
        _ => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_shortened_between_characters() {
        let half = "é".repeat(500);

        assert_eq!(shortened(&half.repeat(2)), half.repeat(2));
        assert_eq!(shortened(&format!("{half}€{half}")), format!("{half} … (3 more bytes) … {half}"));
    }
}
