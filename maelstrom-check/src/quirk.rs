//! Maelstrom's quirks: the places where it behaves differently from what one would expect.

use std::fmt;

use serde::{Deserialize, Serialize};

macro_rules! quirks {
    ($($(#[$doc:meta])+ $quirk:ident = $name:literal,)+) => {
        /// A quirk of Maelstrom: behaviour that differs from what one would expect, and is imitated only on request.
        ///
        /// The manual's page `docs/quirks.md` describes each.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        #[non_exhaustive]
        pub enum Quirk {
            $($(#[$doc])+ $quirk,)+
        }

        impl Quirk {
            /// All quirks.
            pub const ALL: &[Self] = &[$(Self::$quirk,)+];

            /// The name in messages: a number, or a few words.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$quirk => $name,)+
                }
            }
        }
    };
}

quirks! {
    /// a late reply mutes its node.
    LateReply = "Q-05",
    /// messages wait for the message before them.
    ///
    /// Partitions apply when the receiver starts to wait for a message, not on delivery. Stable latencies can be one
    /// mean latency shorter, and clients can time out earlier. This quirk is reported for every run with latency.
    OneMessageAtATime = "Q-07",
    /// latencies are whole milliseconds.
    WholeMilliseconds = "Q-08",
    /// services do not answer unknown requests.
    SilentServices = "Q-10",
    /// `seq-kv` can show a caller an older state than before.
    ///
    /// The service keeps 32 states. Here a caller that is further behind sees the oldest of them.
    SeqKvGoesBack = "Q-11",
    /// the replicas of `lww-kv` never converge.
    LwwKvNeverConverges = "Q-12",
    /// `lww-kv` ignores `create_if_not_exists`.
    ///
    /// It returns error 20 instead. Its error 22 also has another text.
    LwwKvNeverCreates = "Q-13",
    /// `lin-kv` needs a certain number of clients.
    GroupsOfClients = "Q-14",
    /// `lin-kv` hangs with more than ten nodes.
    KeysOfManyNodes = "Q-16",
    /// a list of consistency models needs blanks around its commas.
    ListsOfModels = "Q-02",
    /// replies to transactions are not compared with their requests.
    UnmatchedReplies = "Q-17",
    /// reads of elements that were never added are valid.
    ///
    /// So are reads of elements whose add failed. Duplicates in a read are valid here too, with a warning.
    BlindSetChecker = "Q-19",
    /// One final read is enough, of a set or a log.
    OneFinalRead = "one-final-read",
    /// IDs that can't be compared make the verdict unknown.
    IncomparableIds = "Q-20",
    /// only the final reads of counters are checked.
    UncheckedCounterReads = "Q-21",
    /// Adds to a counter without a completion are ignored.
    OpenAdds = "open-adds",
    /// a read of null is always legal.
    NullReads = "Q-23",
    /// the checker of `kafka` fails on some histories.
    ///
    /// It fails if a polled message was never sent, all polls of a key were empty, an offset is negative or huge, or
    /// the history ends with a send.
    FailingKafkaChecker = "Q-25",
    /// an element that was never appended makes the checker fail.
    ///
    /// So does an element whose append has no completion. Register values that nobody wrote are overlooked.
    PhantomElements = "Q-26",
    /// writes to registers of unknown outcome are ignored.
    OpenWrites = "Q-27",
    /// registers and logs are invalid if no order of transactions is known.
    EmptyTransactionGraph = "Q-28",
    /// Contradictions within a transaction are not always seen.
    BlindWithinTransactions = "blind-within-transactions",
    /// The keys of registers have to be of one type.
    KeysOfSeveralKinds = "keys-of-several-kinds",
    /// There is no search for the order of writes to registers.
    OrdersOfVersions = "orders-of-versions",
    /// Availability is rounded to 32 bits.
    SinglePrecisionAvailability = "availability-f32",
    /// The last poll of a log can count as unseen.
    ///
    /// This happens if that poll is the first to show a key that has no acknowledged send.
    SeenLast = "kafka-seen-last",
    /// Committed offsets are not checked.
    ///
    /// Here an offset must not go back, unless another process has committed the lower one.
    UncheckedCommits = "kafka-commits",
    /// One success of each kind of operation is both required and enough.
    SuccessOfEachKind = "success-of-each-kind",
    /// A message counts as lost even if the final polls got no answer.
    UnansweredPolls = "kafka-unanswered-polls",
    /// A client whose commit was refused goes on after messages that the history does not have.
    RefusedCommits = "kafka-refused-commits",
    /// Errors 20 and 22 of `lin-kv` are not checked.
    UncheckedRefusals = "unchecked-refusals",
    /// A partition of two or three nodes may block no link.
    ///
    /// Here another partition is chosen, and this is not reported as a difference.
    EmptyPartitions = "empty-partitions",
    /// Operations are counted instead of requests, so `kafka` passes although `list_committed_offsets` never succeeds.
    UncountedRequests = "uncounted-requests",
}

impl fmt::Display for Quirk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "quirk {}", self.name())
    }
}

/// Something that Maelstrom would have done differently during a run.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Difference {
    /// The quirk that causes it.
    pub quirk: Quirk,
    /// What Maelstrom would do, as the end of a sentence: `stop listening to n1 when …`.
    pub text: String,
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.text, self.quirk)
    }
}
