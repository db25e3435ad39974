//! The rules of Raft that are easy to get wrong.

use super::Term;

/// Five rules that Raft needs for safety, although it seems to work without them: they matter only after an unlucky
/// order of faults. They are methods so that tests can break them one at a time.
pub trait Rules: 'static {
    /// Returns whether a vote that was requested in one term counts in the `current` one. It does not: the voter may
    /// have voted for another node in the current term, and there would be two leaders (§5.2).
    fn counts_vote(asked_in: Term, current: Term) -> bool {
        asked_in == current
    }

    /// Returns whether an entry of this term is committed when a majority has it. Only those of the current term are:
    /// an older one may be on a majority of nodes, and still be overwritten by the next leader (§5.4.2, figure 8).
    fn commits(entry: Term, current: Term) -> bool {
        entry == current
    }

    /// Returns whether a follower keeps its entries after those that the leader has sent, unless they conflict. A late
    /// message would otherwise remove entries that the follower has acknowledged (figure 2, `AppendEntries`, step 3).
    fn keeps_later_entries() -> bool {
        true
    }

    /// Returns whether a leader confirms its leadership with a majority before it replies to a read. Otherwise a former
    /// leader could return an old value (§8).
    fn confirms_reads() -> bool {
        true
    }

    /// Returns whether a restarted node still has its term and vote. Otherwise it could vote twice in one term (figure
    /// 2, "persistent state").
    fn remembers_vote() -> bool {
        true
    }
}

/// The rules of the paper.
#[derive(Debug)]
pub enum Paper {}

impl Rules for Paper {}
