//! Why a cluster behaves like one node with a disk. This file has no code.
//!
//! The argument builds on Raft (Ongaro, *Consensus: Bridging Theory and Practice*, 2014), whose sections are cited: all members apply
//! the same entries in the same order, and a committed entry is never lost. Raft assumes that a member never forgets a vote or an
//! entry. Rules 1 to 4 derive the promise from Raft, and rules 5 to 9 protect Raft's assumptions.
//!
//! **Only rules 4 and 8 rely on a clock:** keys expire, and a starting member waits for a limited time. Both limits are part of the promise.
//! No read uses a lease. Nor does any rule depend on [who leads](crate::succession), since a handover is an election.
//!
//! Each rule names the mistakes that `tests/mistakes` plants in it. The generated tests in `tests/replicated` check the rules together.
//! Members also assert what the rules rely on, in tests and in production. The text of an assertion names its rule or Raft, and a
//! failure stops the member.
//!
//! # 1. The replica is the disk of one node
//! An instance starts from the replica as it is at the instance's `Begin` entry. A batch counts only if it is the next batch of the
//! latest instance, so `Begin` fences all earlier instances. The batches that count are therefore the writes of one node that is
//! killed and restarted at each `Begin`.
//!
//! - **Code:** `Member::host` and `Entry::apply_to`.
//! - **Mistakes:** `InstanceStartsBeforeBegin`, `MisfitBatchCounts`, `DeposedLeaderKeepsInstance`.
//!
//! # 2. Replies are linearizable
//! A batch's messages leave after its commit, and batches are committed in order. A batch without writes waits until a majority has
//! confirmed the leader after the batch was computed (section 6.4). So a reply shows no uncommitted state, and misses no earlier reply.
//!
//! - **Code:** `Member::run_instance` and `Member::commit`.
//! - **Mistakes:** `BatchOvertakesEarlierOne`, `ReadIsNotConfirmed`.
//!
//! # 3. A request runs at most once
//! A member sends a request once, to one instance, which drops the network's copies. A definite error is given only to a request that
//! no instance has run.
//!
//! - **Code:** `member/forwarding.rs` and `Instance::admit`.
//! - **Mistakes:** `RequestIsSentToNextInstance`, `RequestForAnotherInstanceRuns`, `CopyOfRequestRuns`.
//!
//! # 4. A retry with a key runs at most once
//! The inner engine stores a key in the batch of its handler's first effect, so rule 1 covers keys too. A read stores no key.
//!
//! - **Assumes** that each copy of a call arrives before its key expires. A key holds for two minutes of the leaders' running time, a client
//!   retries for one minute, and no attempt may be under way for more than another minute. The client, the hosts and the members drop what
//!   they have held for too long, but nothing measures the time within the network.
//! - **Assumes** that a handler which only reads from its context does not write through a cell, a part or a callback in `&self`.
//! - **Code:** `shared_state/keys.rs` and `delivery/idempotency/delays.rs` of `maelstrom`.
//! - **Mistakes:** `KeysAreNotReplicated`, `BegunMarkersAreNotReplicated`.
//!
//! # 5. A cluster starts once
//! Only the first founder creates a cluster, and only if all founders say that they have none. Each founder writes the same first entry
//! before it votes, so any majority of them can go on.
//!
//! - **Assumes** that not all founders lose their disks. With an operator, even that starts no cluster.
//! - **Code:** `member/enrolling.rs`.
//! - **Mistakes:** `BootstrapIgnoresSilentFounders`, `FounderVotesWithoutFirstEntry`.
//!
//! # 6. A lost disk is a dead member
//! A member's id belongs to its disk, and each message names the id of its receiver. An empty disk joins as a new member, and replaces
//! its predecessor by joint consensus (section 4.3). A change begins only after a majority of its voters has answered afresh, because a
//! joint configuration without such a majority could never commit anything.
//!
//! - **Code:** `Member::sender_of`, `member/roster.rs` and `Member::has_vote`.
//! - **Mistakes:** `EmptyDiskKeepsItsVote`, `ChangeCountsEarlierAnswer`, `VoteIsReportedBeforeCommit`.
//!
//! # 7. A snapshot is the state at one entry
//! The sender takes the header and the data in one step. The receiver collects the chunks of one transfer in a separate copy, and
//! switches to that copy in one step.
//!
//! - **Code:** `Connection::send_snapshot`, `Replica::receive` and `Replica::install`.
//! - **Mistakes:** `HeaderIsNewerThanSnapshot`, `ChunkOfAnotherTransferCounts`.
//!
//! # 8. An old disk breaks no forgotten promise
//! Each vote or acknowledgement that has left a member is known to another voter, and so is each entry that the member has committed as
//! a leader. After a start, the member acts as if it had the highest vote and the longest log that any other voter reports. That is at
//! least as strict as its forgotten state. The voters are taken from the most advanced log among the answers, and any later change of
//! the voters would show in one of their logs. An answer counts until the member is that far, even if its sender is gone.
//!
//! An uncommitted entry at a voter that can't win would then stop all others. Two things prevent that:
//!
//! - Only the leader that has made an entry counts acknowledgements for it. If that leader has not restarted since, it says how far the
//!   member has acknowledged, and drops the replies that are still on their way. The member has promised nothing for the rest of that term.
//! - Without a leader, the member takes the vote and the log from the voter. A higher vote only makes it refuse more. The log ends
//!   with a higher entry than the member's, so it has every entry that the member's acknowledgements can commit (section 3.6.3).
//!
//! Otherwise the member waits for a leader: if the voter is gone, has shortened its log or runs an earlier release, or if the member's
//! disk is known to be old. It votes meanwhile, also with such a disk, for a candidate that is as far as all answers and all marks.
//!
//! - **Assumes** that the other disks are sound, and that each voter answers once within the startup wait of each start. Without that
//!   voter, an old disk looks like an honest restart. A mark removes the doubt, and so does a vote or an entry of the member that only
//!   others have. The member stores that knowledge, and then does without silent voters only if they could not have formed a majority
//!   with it.
//! - **Code:** `disk_check`, `member/catching_up.rs` and `Connection::append`.
//! - **Mistakes:** `RestartTrustsDisk`, `RecoveryFollowsAnyLeader`, `MarksAreForgotten`, `ForgottenAcknowledgementCounts`,
//!   `RestartedLeaderDisownsEntries`.
//!
//! # 9. Members never differ in silence
//! If an assumption fails, two members can apply different entries. A member that differs from its leader stops before a batch or a
//! snapshot changes its copy. No member votes for a candidate that reports another history, and while that leaves them without a leader, both
//! report that they have diverged.
//!
//! - **Assumes** that the leader still remembers an instance that the member knows. Otherwise a snapshot replaces the member's copy.
//!   Only applied entries are compared, so a lost write that no remaining member has applied goes unnoticed.
//! - **Code:** `stored/history.rs` of `maelstrom-admin`, `Member::compare_log`, `Member::check_install` and `Machine::install`.
//! - **Mistakes:** `SealIsNotChecked`, `SnapshotReplacesAnyHistory`.
//!
//! # Liberties taken with openraft
//! - **An entry is reported as flushed before its sync.** No message leaves a node before its earlier writes are durable, so nobody can
//!   see the difference.
//! - **A snapshot can be newer than its metadata at the leader.** It holds only committed entries, and the receiver takes the metadata
//!   from the snapshot's own header. The leader then merely underestimates that member.
//! - **A founder appends the first entry itself,** in the name of a leader of term 0. That term has no election, and commits nothing.
//! - **A recovering member appends another's log itself,** in the name of the leader of its last entry. If its vote is past that
//!   leader, it first votes for an id that no member has, and uses that name. Such an id makes no entry, and commits nothing.
//! - **`allow_log_reversion` is on,** so that a leader refills an old disk. Rule 8 gives the protection that this option takes away.
//! - **The clock runs slower** by the [slowdown](crate::slowdown), and members can differ in that. Only lease reads would suffer.
