//! The safety argument: why a cluster behaves like one node with a disk. This file has no code.
//!
//! The argument builds on Raft (Ongaro, *Consensus: Bridging Theory and Practice*, 2014), whose sections are cited: all members apply the
//! same entries in the same order, and a committed entry is never lost. Raft assumes that a member never forgets a vote or an entry. Rules
//! 1 to 4 derive the behaviour of one node with a disk from Raft, and rules 5 to 9 protect Raft's assumptions.
//!
//! **Only rules 4 and 8 rely on a clock:** idempotency keys expire, and a starting member waits only a limited time for the other members.
//! The manual states both limits. No read uses a lease. Nor does any rule depend on [who leads](crate::succession), since a handover is an
//! ordinary election.
//!
//! Each rule names the mistakes that `tests/mistakes` plants in it. The generated tests in `tests/replicated` check the rules together.
//! Members also assert what the rules rely on, in tests and in production. The text of an assertion names its rule or Raft, and a
//! failure stops the member.
//!
//! # Terms
//! - The *replica* is a member's copy of the user's storage, which Raft's log updates.
//! - An *instance* is one run of the user's node at a leader, in an *inner engine*: a second copy of the runtime within the member. It
//!   starts with a `Begin` entry in the log.
//! - A *batch* is the output of some steps of an instance: its writes, which become one log entry, and its messages.
//! - A *founder* is one of the members that are listed when the cluster is created.
//! - A *vote* is a term with the candidate that a member has chosen in it. Openraft orders votes by term, and then by the candidate's id.
//! - A log is *more advanced* than another if its last entry is higher, by the vote of its leader and then by index: Raft's "more up to date".
//! - An *old disk* has gone back in time, as after the restore of a virtual machine.
//! - A *mark* is a record that other members keep about a member: a committed entry which that member is known to have stored.
//!
//! # 1. The replica is the disk of one node
//! An instance starts from the replica as it is at the instance's `Begin` entry. A batch is applied only if it is the next batch of the
//! latest instance, so `Begin` fences off all earlier instances. The applied batches are therefore the writes of one node that is killed
//! and restarted at each `Begin`.
//!
//! - **Code:** `Member::run_service` and `Entry::apply_to`.
//! - **Mistakes:** `InstanceStartsBeforeBegin`, `MismatchedBatchCounts`, `DeposedLeaderKeepsInstance`.
//!
//! # 2. Replies are linearizable
//! A batch's messages leave after its commit, and batches are committed in order. A batch without writes waits until a majority has
//! confirmed the leader after the batch was computed (section 6.4). So a reply shows no uncommitted state, and reflects every write whose
//! reply was sent before.
//!
//! - **Code:** `Member::run_instance` and `Member::commit`.
//! - **Mistakes:** `BatchOvertakesEarlierOne`, `ReadIsNotConfirmed`.
//!
//! # 3. A request runs at most once
//! A member forwards a request once, to one instance. If the network duplicates the request, that instance drops the duplicates. A member
//! answers with a definite error of its own only if no instance has run the request.
//!
//! - **Code:** `member/forwarding.rs` and `Instance::admit`.
//! - **Mistakes:** `RequestIsSentToNextInstance`, `RequestForAnotherInstanceRuns`, `CopyOfRequestRuns`.
//!
//! # 4. A retry with a key runs at most once
//! The inner engine stores a request's idempotency key in the same batch as the handler's first write or message. So by rule 1, a later
//! instance that sees that effect also finds the key. A read stores no key.
//!
//! - **Assumes** that each copy of a call arrives before its key expires. A key is kept for two minutes of the leaders'
//!   running time, and a client sends its last retry at most one minute after its first attempt. So the rule holds as long
//!   as no attempt takes more than the remaining minute to arrive. The client, the hosts and the members
//!   drop a request that they have held for too long, but nothing measures the time that it spends in the network.
//! - **Assumes** that a handler which the macro classifies as a read really writes nothing. The macro can't see a write through a cell, a
//!   part or a callback in `&self`.
//! - **Code:** `shared_state/keys.rs` and `delivery/idempotency/delays.rs` of `maelstrom`.
//! - **Mistakes:** `KeysAreNotReplicated`, `BegunMarkersAreNotReplicated`.
//!
//! # 5. A cluster starts once
//! Only the first founder creates a cluster, and only if all founders say that they belong to no cluster. Each founder writes the same
//! first log entry before it votes, so any majority of the founders can then elect a leader.
//!
//! - **Assumes** that not all founders lose their disks. If they all do, they look like new nodes. Under a host, only an operator's command
//!   creates a cluster, so even then none starts by itself.
//! - **Code:** `member/enrolling.rs`.
//! - **Mistakes:** `BootstrapIgnoresSilentFounders`, `FounderVotesWithoutFirstEntry`.
//!
//! # 6. A lost disk is a dead member
//! A member picks a random Raft id when its disk is empty, and each message names the id of its receiver. So
//! a node that has lost its disk joins as a new member, and replaces its previous id by joint consensus
//! (section 4.3). A change of the members begins only after a majority of the new configuration has answered
//! a probe that the leader has sent for this change. Without such a majority, the joint configuration could
//! never commit anything.
//!
//! - **Code:** `Member::sender_of`, `member/roster.rs` and `Member::has_vote`.
//! - **Mistakes:** `EmptyDiskKeepsItsVote`, `ChangeCountsEarlierAnswer`, `VoteIsReportedBeforeCommit`.
//!
//! # 7. A snapshot is the state at one entry
//! The sender captures the snapshot's header, which names that entry, and its data in the same step. The receiver collects the chunks of
//! one transfer in a separate copy, and switches to that copy in one step.
//!
//! - **Code:** `Connection::send_snapshot`, `Replica::receive` and `Replica::install`.
//! - **Mistakes:** `HeaderIsNewerThanSnapshot`, `ChunkOfAnotherTransferCounts`.
//!
//! # 8. An old disk breaks no forgotten promise
//! A member on an old disk has forgotten votes and acknowledgements, which Raft treats as promises. But each vote or acknowledgement that
//! another voter has counted is known to that voter. And each entry that the member has committed as a leader is in another voter's log, if
//! there are other voters. So after a start, the member *recovers*: it asks all other voters for their vote and the end of their log. It
//! then behaves as if it had the highest of these votes and the most advanced of these logs, which is at least as strict as its forgotten
//! state. It takes the list of voters from the most advanced log among the answers. Any later change of the voters would show in the log of
//! one of them. An answer binds the member until its own vote and log have caught up with that answer, even if the voter that gave it has
//! failed since.
//!
//! That alone could block elections. A voter may have an uncommitted entry that nobody else has, and be unable to win. The recovering
//! member would then refuse every other candidate. Two things prevent that:
//!
//! - Only the leader that has created an entry counts acknowledgements for it. If that leader has not restarted since it created the entry,
//!   it tells the member up to which entry it has counted the member's acknowledgements, and discards the acknowledgements that are still
//!   in flight. The member then knows that it has promised nothing about that leader's later entries, and need not have them.
//! - Without a leader, the member copies the vote and the log of the voter that has the uncommitted entry. Adopting a higher vote is safe,
//!   since it only makes the member refuse more. The copied log ends with a higher entry than the member's own log, so it contains every
//!   entry that the member's acknowledgements could commit (section 3.6.3).
//!
//! The member can't copy the log if the voter has failed or has compacted its log, or if the member's own disk is
//! known to be old. It then waits for a leader. Meanwhile it still votes, even with an old disk, but only for a candidate whose log is at
//! least as advanced as every answer and every mark.
//!
//! - **Assumes** that the other disks are sound, and that each voter answers once within the startup wait of each start. If the only voter
//!   that knows of a forgotten promise stays silent, an old disk looks like an ordinary restart. Two things can still prove that a disk is
//!   old: its log ends before the member's mark, or another voter has a vote or an entry that this member has created and no longer has.
//!   The member stores the fact that its disk is old. From then on, it stops waiting for silent voters only if those voters
//!   and the member itself are together fewer than a majority. Each election and each commit needed a majority, so at least
//!   one voter that took part in it is then among those that have answered.
//! - **Code:** `disk_check`, `member/catching_up.rs` and `Connection::append`.
//! - **Mistakes:** `RestartTrustsDisk`, `RecoveryFollowsAnyLeader`, `MarksAreForgotten`, `ForgottenAcknowledgementCounts`,
//!   `RestartedLeaderDisownsEntries`.
//!
//! # 9. Members notice when they have diverged
//! If an assumption fails, two members can apply different entries. So members compare their *histories*: checksums of the batches that
//! they have applied. A member that has diverged from its leader stops before a batch or a snapshot changes its replica. No member votes
//! for a candidate whose history contradicts its own. If that leaves the cluster without a leader, both the voter and the candidate report
//! that they have diverged.
//!
//! - **Assumes** that the two histories overlap. A history covers only the latest instances. If a member lags behind all of those, nothing
//!   can be compared, and the leader's snapshot simply replaces its replica. Only applied entries are compared, so a lost write that no
//!   remaining member has applied goes unnoticed.
//! - **Code:** `stored/history.rs` of `maelstrom-admin`, `Member::compare_log`, `Member::check_install` and `Machine::install`.
//! - **Mistakes:** `SealIsNotChecked`, `SnapshotReplacesAnyHistory`.
//!
//! # Liberties taken with openraft
//! - **An entry is reported as flushed before its sync.** No message leaves a node before its earlier writes are durable, so nobody can
//!   see the difference.
//! - **A snapshot can be newer than its metadata at the leader.** It holds only committed entries, and the receiver takes the metadata
//!   from the snapshot's own header. The leader then merely underestimates that member.
//! - **A founder appends the first entry itself,** as if a leader of term 0 had sent it. That term has no election, and commits nothing.
//! - **A recovering member appends a copied log itself,** as if the leader of that log's last entry had sent it. Openraft would refuse that
//!   if the member's vote is higher than that leader's. In that case, the member raises its vote to one for an id that no member has, and
//!   appends in the name of that id. Such an id creates no entry, and commits nothing.
//! - **`allow_log_reversion` is on,** so that a leader sends a member with an old disk the entries that it has lost. Rule 8 gives the
//!   protection that this option takes away.
//! - **Openraft's clock runs slower** by the [slowdown](crate::slowdown), a factor that can differ between members. That would break reads
//!   under a lease, which we don't use.
