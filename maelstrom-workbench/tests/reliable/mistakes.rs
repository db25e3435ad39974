//! Mistakes in the protocol of reliable messages. The build script plants them in a copy of its source.

pub(crate) struct Mistake {
    pub(crate) name: &'static str,
    /// An expression that occurs once in the source.
    pub(crate) right: &'static str,
    pub(crate) wrong: &'static str,
    /// The rule that its finder has to report.
    pub(crate) breaks: Rule,
    pub(crate) finder: Finder,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Rule {
    OnceInOrder,
    NoLoss,
    Progress,
    GapIsLogged,
    Truthful,
    Bounded,
}

#[derive(Clone, Copy)]
pub(crate) enum Finder {
    /// With the messages and faults that it needs.
    ModelCheck { posts: usize, faults: &'static [Fault] },
    /// Only these restore backups, and read logs.
    GeneratedCases,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Fault {
    Kill,
    Loss,
    Duplicate,
    DiskLoss,
}

impl Rule {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::OnceInOrder => "items are handled once and in order",
            Self::NoLoss => "what is acknowledged was handled",
            Self::Progress => "all is acknowledged",
            Self::GapIsLogged => "a receiver logs that it lacks items",
            Self::Truthful => "what a node says is true",
            Self::Bounded => "a sender keeps no finished stream",
        }
    }
}

pub(crate) const MISTAKES: &[Mistake] = &[
    Mistake {
        name: "a receiver handles duplicates",
        right: "next.saturating_sub(batch.first)",
        wrong: "0",
        breaks: Rule::OnceInOrder,
        finder: Finder::ModelCheck { posts: 1, faults: &[Fault::Duplicate] },
    },
    Mistake {
        name: "a receiver acknowledges a batch before it has handled all of it",
        right: "batch.messages.into_iter().skip(handled).collect()",
        wrong: "batch.messages.into_iter().skip(handled).take(1).collect()",
        breaks: Rule::NoLoss,
        finder: Finder::ModelCheck { posts: 3, faults: &[] },
    },
    Mistake {
        name: "a late batch moves the cursor back",
        right: "next.max(batch.end())",
        wrong: "batch.end()",
        breaks: Rule::OnceInOrder,
        finder: Finder::ModelCheck { posts: 2, faults: &[Fault::Duplicate, Fault::Duplicate] },
    },
    Mistake {
        name: "a receiver ignores that its sender has lost its disk",
        right: "cursor.stream == batch.stream",
        wrong: "true",
        breaks: Rule::NoLoss,
        finder: Finder::ModelCheck { posts: 2, faults: &[Fault::DiskLoss] },
    },
    Mistake {
        name: "a receiver waits for what it has acknowledged in an earlier life",
        right: "cursor.stream == batch.stream",
        wrong: "cursor.stream == batch.stream && cursor.next >= batch.first",
        breaks: Rule::Progress,
        finder: Finder::ModelCheck { posts: 3, faults: &[Fault::DiskLoss, Fault::Duplicate] },
    },
    Mistake {
        name: "a receiver follows a late batch of an earlier life",
        right: "Ok(Admission::nothing(cursor))",
        wrong: "pass(storage, sender, batch, 0)",
        breaks: Rule::OnceInOrder,
        finder: Finder::ModelCheck { posts: 2, faults: &[Fault::DiskLoss] },
    },
    Mistake {
        name: "a sender does not replace the stream of an earlier life",
        right: "link.replaces() != Some(cursor.stream)",
        wrong: "false",
        breaks: Rule::Progress,
        finder: Finder::ModelCheck { posts: 2, faults: &[Fault::DiskLoss] },
    },
    Mistake {
        name: "a sender takes the acknowledgement of an earlier life for its own",
        right: "cursor.stream != link.queue.stream()",
        wrong: "false",
        breaks: Rule::NoLoss,
        finder: Finder::ModelCheck { posts: 2, faults: &[Fault::DiskLoss] },
    },
    Mistake {
        name: "an acknowledgement empties the queue",
        right: "link.queue.drop_before(storage, acknowledged)",
        wrong: "link.queue.drop_before(storage, u64::MAX)",
        breaks: Rule::NoLoss,
        finder: Finder::ModelCheck { posts: 2, faults: &[] },
    },
    Mistake {
        name: "a sender does not store its queue",
        right: "storage.part(&self.messages_part()).append_verbatim(&message)?",
        wrong: "0",
        breaks: Rule::Progress,
        finder: Finder::ModelCheck { posts: 1, faults: &[Fault::Kill] },
    },
    Mistake {
        name: "a sender does not resend after a restart",
        right: "self.begin_attempt(&receiver, None)",
        wrong: "()",
        breaks: Rule::Progress,
        finder: Finder::ModelCheck { posts: 1, faults: &[Fault::Kill] },
    },
    Mistake {
        name: "a sender waits an hour before it resends",
        right: "PAUSES[link.attempt.timeouts]",
        wrong: "Duration::from_secs(3_600)",
        breaks: Rule::Progress,
        finder: Finder::ModelCheck { posts: 1, faults: &[Fault::Loss] },
    },
    Mistake {
        name: "a sender adds to the stream that it has found on its disk",
        right: "self.begin_stream(storage, seed)?",
        wrong: "()",
        breaks: Rule::NoLoss,
        finder: Finder::GeneratedCases,
    },
    Mistake {
        name: "two lives from one backup begin the same stream",
        right: "stream_after(seed, follows)",
        wrong: "stream_after(0, follows)",
        breaks: Rule::NoLoss,
        finder: Finder::GeneratedCases,
    },
    Mistake {
        name: "an acknowledgement of a restored stream drops messages of the next",
        right: "cursor.next.min(link.queue.stream_end())",
        wrong: "cursor.next",
        breaks: Rule::NoLoss,
        finder: Finder::GeneratedCases,
    },
    Mistake {
        name: "a batch has the messages of two streams",
        right: "(self.first..self.stream_end())",
        wrong: "self.first..self.end()",
        breaks: Rule::OnceInOrder,
        finder: Finder::GeneratedCases,
    },
    Mistake {
        name: "a sender moves its restored messages to a new stream",
        right: "!self.is_inherited && self.stream == self.last_stream()",
        wrong: "self.stream == self.last_stream()",
        breaks: Rule::OnceInOrder,
        finder: Finder::GeneratedCases,
    },
    Mistake {
        name: "a sender keeps the starts of finished streams on its disk",
        right: "log.drop_prefix(log.first_index() + count as u64)",
        wrong: "()",
        breaks: Rule::Bounded,
        finder: Finder::GeneratedCases,
    },
    Mistake {
        name: "a sender does not say which stream came before",
        right: "link.queue.follows()",
        wrong: "None",
        breaks: Rule::Truthful,
        finder: Finder::GeneratedCases,
    },
    Mistake {
        name: "a receiver forgets the streams that were replaced",
        right: "cursor_of(batch.stream)",
        wrong: "None",
        breaks: Rule::OnceInOrder,
        finder: Finder::GeneratedCases,
    },
    Mistake {
        name: "a receiver skips the numbers that an earlier stream has used",
        right: "before.next.min(first)",
        wrong: "before.next",
        breaks: Rule::NoLoss,
        finder: Finder::GeneratedCases,
    },
    Mistake {
        name: "a receiver is silent about a gap",
        right: "(next < batch.first)",
        wrong: "false",
        breaks: Rule::GapIsLogged,
        finder: Finder::GeneratedCases,
    },
    Mistake {
        name: "a receiver takes the stream that is replaced for the one that came before",
        right: "batch.follows.and_then(cursor_of)",
        wrong: "batch.follows.and_then(cursor_of).or(Some(current))",
        breaks: Rule::GapIsLogged,
        finder: Finder::GeneratedCases,
    },
];
