//! Protects Raft's safety against a disk that was rolled back, such as a restored virtual machine, whose
//! member has forgotten its votes and acknowledgements.
//!
//! Nothing on a disk shows that it has gone back in time, but whatever its member has helped to decide, another voter knows too.
//! So a starting member *recovers*: it asks the other voters how far they are, and helps only a leader or a candidate that is at
//! least as far. The recovery ends when the member is that far itself.
//!
//! Members also remember a *mark* for each other: a committed entry that the member has had. A log that ends before its mark is
//! known to be old, and so is a disk that lacks a vote or an entry of its own member. That knowledge is stored until the recovery ends.
//!
//! `member/recovering.rs` sends the questions, and `member/catching_up.rs` gets the member far enough if no leader does.

mod recovery;

use std::{
    cell::{Cell, RefCell},
    fmt::Display,
    rc::Rc,
    time::Duration,
};

use maelstrom::{Error, Result, driver_api::wrapper::REPLICATED};

pub(crate) use self::recovery::{Progress, Recovery, Review};
use crate::{
    format::{History, LogId, Marks, MemberId, Vote},
    link::Link,
    replica::Replica,
    wire::{REVISION, Report, VoteRequest},
};

/// The maximum number of marks. Beyond it, the lowest mark is dropped, which belongs to a disk that was
/// replaced long ago.
const MAX_MARKS: usize = 32;

pub(crate) struct DiskCheck {
    link: Rc<Link>,
    replica: Rc<Replica>,
    /// The recovery in progress. `None` while this member trusts its disk.
    pub(crate) recovery: RefCell<Option<Recovery>>,
    marks: RefCell<Marks>,
    has_unstored_marks: Cell<bool>,
    /// When a member has last reported a history that contradicts this disk's.
    pub(crate) last_contradiction: Cell<Option<Duration>>,
}

impl DiskCheck {
    pub(crate) fn open(link: &Rc<Link>, replica: &Rc<Replica>) -> Result<Self> {
        let storage = link.node.storage().part(REPLICATED);
        let mut recovery = link.has_restarted.then(Recovery::default);
        if storage.get("is_old")? == Some(true) {
            recovery.get_or_insert_default().note_old_disk();
        }

        Ok(Self {
            link: Rc::clone(link),
            replica: Rc::clone(replica),
            recovery: RefCell::new(recovery),
            marks: RefCell::new(storage.get("marks")?.unwrap_or_default()),
            has_unstored_marks: Cell::default(),
            last_contradiction: Cell::default(),
        })
    }

    pub(crate) fn is_recovering(&self) -> bool {
        self.recovery.borrow().is_some()
    }

    pub(crate) fn is_disk_old(&self) -> bool {
        self.recovery.borrow().as_ref().is_some_and(|recovery| recovery.is_disk_old)
    }

    /// Whether this member waits without a time limit for members that don't answer.
    pub(crate) fn is_blocked(&self) -> bool {
        self.recovery.borrow().as_ref().is_some_and(Recovery::is_blocked)
    }

    /// Whether this member may acknowledge a leader, although it may have forgotten a vote for a later one.
    pub(crate) fn may_follow(&self, leader: Vote) -> bool {
        self.allows(|witness| witness.vote <= leader.leader_id())
    }

    /// Whether this member may vote for a candidate. The candidate's log must have every entry that this member, or the candidate
    /// itself, may have lost to a disk rollback.
    pub(crate) fn may_support(&self, candidate: &VoteRequest) -> bool {
        self.allows(|witness| witness.last <= candidate.last)
            && self.marks.borrow().values().all(|mark| Some(*mark) <= candidate.last)
            && !candidate.report.as_ref().is_some_and(|report| self.contradicts(&report.history))
    }

    /// Whether this member may campaign with a log that ends at this entry.
    pub(crate) fn may_campaign(&self, last: Option<LogId>) -> bool {
        !self.is_disk_old() && self.allows(|witness| witness.last <= last)
    }

    /// Whether this member may win this election. It must not win the same term twice.
    pub(crate) fn may_win(&self, own: &VoteRequest) -> bool {
        self.may_campaign(own.last) && self.allows(|witness| witness.vote < own.vote.leader_id())
    }

    /// Ends the recovery if this member has all that it may have forgotten, and returns that recovery.
    pub(crate) fn finish(&self, own: Progress) -> Option<Recovery> {
        let is_whole = self.mark(self.link.id) <= own.last && self.allows(|witness| witness.is_within(own));
        let recovery = self.recovery.borrow_mut().take_if(|_| is_whole)?;

        if recovery.is_disk_old {
            self.link.node.storage().part(REPLICATED).remove("is_old");
        }
        Some(recovery)
    }

    pub(crate) fn contradicts(&self, history: &History) -> bool {
        self.replica.header().history().contradicts(history)
    }

    pub(crate) fn report(&self) -> Report {
        Report {
            marks: self.marks(),
            history: self.replica.header().history(),
            members: None,
            program: None,
            revision: REVISION,
            recovering_start: self.is_recovering().then(|| self.link.start()),
            counted_until: None,
            misses_leader: false,
        }
    }

    /// Notes that `member` has restarted, and returns the last entry for which this member, as a leader, may ever count an
    /// acknowledgement that `member` sent before that `start`.
    pub(crate) fn counted_until(&self, member: MemberId, start: u64) -> Option<LogId> {
        self.link.peers.borrow_mut().answers_mut(member).note_start(start);
        self.link.answers(member).acknowledged.max(self.replica.last_before_own_proposals())
    }

    /// Merges the marks of another member, unless they refer to another history.
    pub(crate) fn learn(&self, report: Option<&Report>) {
        let Some(report) = report else { return };

        if !self.contradicts(&report.history) {
            self.raise_marks(&report.marks);
        } else if self.last_contradiction.replace(Some(self.link.node.now())).is_none() {
            self.link
                .node
                .log("the data has diverged: another member has applied other writes than this one");
        }
    }

    pub(crate) fn mark(&self, member: MemberId) -> Option<LogId> {
        self.marks.borrow().get(&member).copied()
    }

    /// Returns the marks of the current members. A mark is a committed entry that a member's log is known to have had.
    pub(crate) fn marks(&self) -> Marks {
        let mut marks = self.marks.borrow().clone();

        marks.retain(|id, _| self.replica.header().members.names.contains_key(id));
        marks
    }

    pub(crate) fn raise_marks(&self, marks: &Marks) {
        for (member, mark) in marks {
            self.raise_mark(*member, Some(*mark));
        }
        self.check_own_mark();
    }

    pub(crate) fn raise_mark(&self, member: MemberId, mark: Option<LogId>) {
        let Some(mark) = mark.filter(|_| mark > self.mark(member)) else { return };
        let mut marks = self.marks.borrow_mut();

        marks.insert(member, mark);
        self.has_unstored_marks.set(true);

        if marks.len() > MAX_MARKS
            && let Some((&lowest, _)) = marks.iter().min_by_key(|(_, mark)| **mark)
        {
            marks.remove(&lowest);
        }
    }

    /// Compares this member's log with its own mark. That detects an old disk even after a recovery has ended
    /// without the witness that knew of it.
    pub(crate) fn check_own_mark(&self) {
        if let Some(mark) = self.mark(self.link.id)
            && Some(mark) > self.replica.highest_log_id()
        {
            self.note_old_disk(format_args!("entry {}, which this member has acknowledged", mark.index));
        }
    }

    /// Keeps this member in recovery until it has caught up, even across restarts.
    pub(crate) fn note_old_disk(&self, lost: impl Display) {
        if self.is_disk_old() {
            return;
        }

        self.recovery.borrow_mut().get_or_insert_default().note_old_disk();
        self.link.node.storage().part(REPLICATED).put("is_old", &true).expect("it is JSON");
        self.link.node.log(format_args!(
            "this disk is old: it lacks {lost}; the member can't lead until it has caught up with the others"
        ));
    }

    pub(crate) fn store_marks(&self) -> Result<()> {
        if !self.has_unstored_marks.take() {
            return Ok(());
        }
        self.link.node.storage().part(REPLICATED).put("marks", &*self.marks.borrow())
    }

    fn allows(&self, passes: impl Fn(Progress) -> bool) -> bool {
        self.recovery.borrow().as_ref().is_none_or(|recovery| recovery.allows(passes))
    }
}

/// Returns the error with which a message is refused, unless the disk check has allowed the message.
pub(crate) fn require(is_allowed: bool) -> Result<()> {
    is_allowed.then_some(()).ok_or_else(|| {
        Error::temporarily_unavailable("a disk may be old, so this member waits for the others")
    })
}
