//! Mistakes in the rules of replication. The build script plants them in a copy of the crate's source.

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Mistake {
    DeposedLeaderKeepsInstance,
    InstanceStartsBeforeBegin,
    MismatchedBatchCounts,
    BatchOvertakesEarlierOne,
    ReadIsNotConfirmed,
    RequestForAnotherInstanceRuns,
    CopyOfRequestRuns,
    RequestIsSentToNextInstance,
    KeysAreNotReplicated,
    BegunMarkersAreNotReplicated,
    BootstrapIgnoresSilentFounders,
    FounderVotesWithoutFirstEntry,
    EmptyDiskKeepsItsVote,
    ChangeCountsEarlierAnswer,
    VoteIsReportedBeforeCommit,
    HeaderIsNewerThanSnapshot,
    ChunkOfAnotherTransferCounts,
    RestartTrustsDisk,
    MarksAreForgotten,
    RecoveryFollowsAnyLeader,
    ForgottenAcknowledgementCounts,
    RestartedLeaderDisownsEntries,
    SealIsNotChecked,
    SnapshotReplacesAnyHistory,
}

pub(crate) struct Edit {
    /// An expression that occurs once in the source.
    pub(crate) right: &'static str,
    pub(crate) wrong: &'static str,
}

const MISTAKES: &[(Mistake, &[Edit])] = &[
    (
        Mistake::DeposedLeaderKeepsInstance,
        &[Edit { right: "self.led_term() == term", wrong: "term.is_some() || self.led_term().is_none()" }],
    ),
    (
        Mistake::InstanceStartsBeforeBegin,
        &[
            Edit {
                right: "self.raft.write(Command::Begin).await",
                wrong: "let start = || Instance::start(0, &self.service, &self.clock, &self.replica);
                        self.instance.borrow_mut().get_or_insert_with(start);
                        self.raft.write(Command::Begin).await",
            },
            Edit {
                right: "Instance::start(begun.index, &self.service, &self.clock, &self.replica)",
                wrong: "let mut early = self.instance.take().unwrap();
                        early.id = begun.index;
                        early",
            },
        ],
    ),
    (
        Mistake::MismatchedBatchCounts,
        &[Edit { right: "header.instance() == Some(instance) && header.batches == number", wrong: "true" }],
    ),
    (
        Mistake::BatchOvertakesEarlierOne,
        &[Edit {
            right: "in_flight.is_none()",
            wrong: "if in_flight.is_some() && let Some(batch) = self.with_instance(Instance::next_batch)? {
                        self.spawn(async move |member| {
                            if let Ok(batch) = member.commit(id, batch).await {
                                member.release(id, batch);
                            }
                        });
                    }
                    in_flight.is_none()",
        }],
    ),
    (
        Mistake::ReadIsNotConfirmed,
        &[Edit {
            right: "ask(self.0.ensure_linearizable(ReadPolicy::ReadIndex)).await.map(drop)",
            wrong: "Ok(())",
        }],
    ),
    (Mistake::RequestForAnotherInstanceRuns, &[Edit { right: "instance != self.id", wrong: "false" }]),
    (
        Mistake::CopyOfRequestRuns,
        &[Edit { right: "self.seen.entry(member.id).or_default().insert(number)", wrong: "true" }],
    ),
    (
        Mistake::RequestIsSentToNextInstance,
        &[
            Edit {
                right: "client.msg_id.map(|_| self.link.next_ticket())",
                wrong: "let ticket = self.link.next_ticket();
                        pending.payloads.insert(ticket, payload.clone());
                        client.msg_id.map(|_| ticket)",
            },
            Edit {
                right: r#"self.fail_sent("the service has restarted")"#,
                wrong: "let mut pending = self.pending.borrow_mut();
                        for (ticket, client) in std::mem::take(&mut pending.sent) {
                            let payload = pending.payloads.remove(&ticket).unwrap();
                            pending.waiting_bytes += payload.get().len();
                            pending.waiting.push_back((client, payload));
                        }",
            },
        ],
    ),
    (
        Mistake::KeysAreNotReplicated,
        &[Edit { right: "to_raw(&writes)", wrong: r#"to_raw(&crate::copy::without("$once", &writes))"# }],
    ),
    (
        Mistake::BegunMarkersAreNotReplicated,
        &[Edit { right: "to_raw(&writes)", wrong: r#"to_raw(&crate::copy::without("\"begun\"", &writes))"# }],
    ),
    (Mistake::BootstrapIgnoresSilentFounders, &[Edit { right: "obstacles.is_empty()", wrong: "true" }]),
    (
        Mistake::FounderVotesWithoutFirstEntry,
        &[Edit { right: "self.raft.accept_bootstrap(cluster, *first).await", wrong: "Ok(())" }],
    ),
    (Mistake::EmptyDiskKeepsItsVote, &[Edit { right: "to == self.link.id", wrong: "true" }]),
    (
        Mistake::ChangeCountsEarlierAnswer,
        &[Edit { right: "answers.intact_request > asked", wrong: "answers.intact_request.is_some()" }],
    ),
    (Mistake::VoteIsReportedBeforeCommit, &[Edit { right: "self.has_vote(self.link.id)", wrong: "true" }]),
    (
        Mistake::HeaderIsNewerThanSnapshot,
        &[Edit {
            right: "Install { transfer, chunks, vote, header }",
            wrong: "let header = self.replica.header().clone(); Install { header, transfer, chunks, vote }",
        }],
    ),
    (
        Mistake::ChunkOfAnotherTransferCounts,
        &[Edit { right: "incoming.transfer == *transfer", wrong: "true" }],
    ),
    (Mistake::RestartTrustsDisk, &[Edit { right: "link.has_restarted", wrong: "false" }]),
    (Mistake::MarksAreForgotten, &[Edit { right: "mark > self.mark(member)", wrong: "false" }]),
    (
        Mistake::RecoveryFollowsAnyLeader,
        &[Edit { right: "self.disk.may_follow(append.vote)", wrong: "true" }],
    ),
    (
        Mistake::ForgottenAcknowledgementCounts,
        &[Edit { right: "answers.restarts != restarts", wrong: "false" }],
    ),
    (
        Mistake::RestartedLeaderDisownsEntries,
        &[Edit { right: "self.replica.note_inherited(last)", wrong: "()" }],
    ),
    (Mistake::SealIsNotChecked, &[Edit { right: "header.fits(&records, seal, own)", wrong: "true" }]),
    (
        Mistake::SnapshotReplacesAnyHistory,
        &[
            Edit { right: "self.disk.contradicts(&install.header.history())", wrong: "false" },
            Edit { right: "self.replica.contradicts(&header)", wrong: "false" },
        ],
    ),
];

/// Returns all edits, in the order of their switches.
pub(crate) fn edits() -> impl Iterator<Item = (Mistake, &'static Edit)> {
    MISTAKES.iter().flat_map(|(mistake, edits)| edits.iter().map(|edit| (*mistake, edit)))
}
