//! Mistakes in the protocol of reliable messages. The build script plants them in a copy of its source.

pub(crate) struct Mistake {
    pub(crate) name: &'static str,
    /// An expression that occurs once in the source.
    pub(crate) right: &'static str,
    pub(crate) wrong: &'static str,
    /// The messages and faults that the model checker needs to find it.
    pub(crate) posts: usize,
    pub(crate) faults: &'static [Fault],
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Fault {
    Kill,
    Loss,
    Duplicate,
    DiskLoss,
}

pub(crate) const MISTAKES: &[Mistake] = &[
    Mistake {
        name: "a receiver handles duplicates",
        right: "next.saturating_sub(batch.first)",
        wrong: "0",
        posts: 1,
        faults: &[Fault::Duplicate],
    },
    Mistake {
        name: "a receiver acknowledges a batch before it has handled all of it",
        right: "batch.messages.into_iter().skip(handled).collect()",
        wrong: "batch.messages.into_iter().skip(handled).take(1).collect()",
        posts: 3,
        faults: &[],
    },
    Mistake {
        name: "a late batch moves the cursor back",
        right: "next.max(batch.end())",
        wrong: "batch.end()",
        posts: 2,
        faults: &[Fault::Duplicate, Fault::Duplicate],
    },
    Mistake {
        name: "a receiver ignores that its sender has lost its disk",
        right: "cursor.stream == batch.stream",
        wrong: "true",
        posts: 2,
        faults: &[Fault::DiskLoss],
    },
    Mistake {
        name: "a receiver waits for what it has acknowledged in an earlier life",
        right: "cursor.stream == batch.stream",
        wrong: "cursor.stream == batch.stream && cursor.next >= batch.first",
        posts: 3,
        faults: &[Fault::DiskLoss, Fault::Duplicate],
    },
    Mistake {
        name: "a receiver follows a late batch of an earlier life",
        right: "Some(cursor.stream) == batch.replaces",
        wrong: "true",
        posts: 2,
        faults: &[Fault::DiskLoss],
    },
    Mistake {
        name: "a sender does not replace the stream of an earlier life",
        right: "queue.attempt.replaces != Some(cursor.stream)",
        wrong: "false",
        posts: 2,
        faults: &[Fault::DiskLoss],
    },
    Mistake {
        name: "a sender takes the acknowledgement of an earlier life for its own",
        right: "cursor.stream != queue.stream",
        wrong: "false",
        posts: 2,
        faults: &[Fault::DiskLoss],
    },
    Mistake {
        name: "an acknowledgement empties the queue",
        right: "queue.drop_before(storage, receiver, cursor.next)",
        wrong: "queue.drop_before(storage, receiver, u64::MAX)",
        posts: 2,
        faults: &[],
    },
    Mistake {
        name: "a sender does not store its queue",
        right: "storage.part(&log_name(receiver)).append(&*message)?",
        wrong: "0",
        posts: 1,
        faults: &[Fault::Kill],
    },
    Mistake {
        name: "a sender does not resend after a restart",
        right: "self.begin_attempt(&receiver.into(), None)",
        wrong: "()",
        posts: 1,
        faults: &[Fault::Kill],
    },
    Mistake {
        name: "a sender waits an hour before it resends",
        right: "PAUSES[attempt.timeouts]",
        wrong: "Duration::from_secs(3_600)",
        posts: 1,
        faults: &[Fault::Loss],
    },
];
