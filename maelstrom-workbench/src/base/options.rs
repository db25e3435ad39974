//! The table of all test options. Warnings, errors about unsupported options, the commands that reproduce a
//! run and the manual's option matrix are generated from it.

use self::{
    InMaelstrom::{Absent, Contrary, Present},
    Use::{Ignored, IgnoredWithWorkload, Needless, Refused, Used},
};

/// An option of the library, of the command line, or of both.
#[derive(Clone, Copy, Debug)]
pub struct TestOption {
    /// The methods of `Simulation` that set it.
    pub methods: &'static [&'static str],
    /// The flags of `test` that set it.
    pub flags: &'static [&'static str],
    /// What each [`Mode`] does with it.
    pub uses: [Use; 3],
    /// Whether Maelstrom has it.
    pub in_maelstrom: InMaelstrom,
    /// Whether it belongs in a command that repeats a run.
    pub is_repeated: bool,
    pub(crate) need: Option<Need>,
}

/// A way to run a test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// One run for each seed.
    Run,
    /// Randomized search.
    Find,
    /// Model checking.
    EveryOrder,
}

/// What a mode does with an option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Use {
    /// The option takes effect in this mode.
    Used,
    /// The option has no effect in this mode, and the result says so.
    Ignored,
    /// The library ignores it, and the command line refuses it. Not for a flag that a release has accepted.
    Refused,
    /// The option takes effect only in a test that uses the node's own types, not in one with a workload. The
    /// command line refuses it.
    IgnoredWithWorkload,
    /// The option has no effect in this mode. No warning is needed, because setting it would not mislead
    /// anyone about what a passing test proves.
    Needless,
}

/// Whether Maelstrom has an option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InMaelstrom {
    /// Maelstrom has the same flag.
    Present,
    /// Maelstrom lacks the option, but can run the same test without it.
    Absent,
    /// Maelstrom can't run a test with this option, so `--maelstrom-compat` refuses the flag.
    Contrary,
}

/// What a test has to have for an option to apply.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Need {
    Load,
    Model,
    Topology,
    Transactions,
}

const ALL: [Use; 3] = [Used; 3];
const TIMED: [Use; 3] = [Used, Used, Ignored];
const STRICTLY_TIMED: [Use; 3] = [Used, Used, Refused];
const TIMED_OR_TYPED: [Use; 3] = [Used, Used, IgnoredWithWorkload];
const SEARCH: [Use; 3] = [Ignored, Used, Ignored];

/// All options, in the order in which commands have them.
pub const OPTIONS: &[TestOption] = &[
    option(&[], &["--workload", "--bin"], ALL, Present),
    option(&["nodes"], &["--node-count", "--nodes-file", "--nodes", "--node"], ALL, Present),
    option(&["config", "intercept", "load", "setup"], &[], ALL, Absent),
    option(&["scenario"], &[], TIMED_OR_TYPED, Absent),
    option(&["concurrency", "clients_per_node"], &["--concurrency"], STRICTLY_TIMED, Present)
        .needs(Need::Load),
    option(&["time_limit"], &["--time-limit"], STRICTLY_TIMED, Present),
    option(&["rate"], &["--rate"], STRICTLY_TIMED, Present).needs(Need::Load),
    option(&["latency"], &["--latency"], STRICTLY_TIMED, Present),
    option(&["distribution"], &["--latency-dist"], TIMED, Present),
    option(&[], &["--nemesis-interval"], TIMED, Present),
    option(&["topology"], &["--topology"], ALL, Present).needs(Need::Topology),
    option(&["availability"], &["--availability"], STRICTLY_TIMED, Present),
    option(&[], &["--key-count", "--max-txn-length", "--max-writes-per-key"], ALL, Present),
    option(&["named", "role", "role_with"], &["--role"], ALL, Contrary),
    option(&["clients_at"], &["--clients-at"], ALL, Contrary),
    option(&["upgrade", "upgrade_with"], &["--upgrade-to"], ALL, Contrary),
    option(&["spare_nodes"], &["--spare-nodes"], ALL, Contrary),
    option(&["ordered_links"], &["--ordered-links"], ALL, Contrary),
    option(&[], &["--only-nodes"], ALL, Absent),
    option(&["consistency_models"], &["--consistency-models"], ALL, Present).needs(Need::Transactions),
    option(&["independent_by", "outside_model"], &[], ALL, Absent).needs(Need::Model),
    option(&["maelstrom_compat"], &["--maelstrom-compat"], ALL, Absent),
    option(&["allow", "journal"], &[], [Used, Used, Needless], Absent),
    option(&[], &["--simulate"], [Used, Needless, Needless], Absent),
    option(&["nemesis", "nemeses"], &["--nemesis"], STRICTLY_TIMED, Present),
    option(&["survives"], &["--survives"], SEARCH, Absent),
    option(&["max_delay"], &[], [Ignored, Used, Used], Absent),
    // A program does not tell the model checker of its timers.
    option(&[], &["--max-delay"], SEARCH, Absent),
    option(&["strategy"], &["--strategy"], SEARCH, Absent),
    option(&[], &["--kill-targets", "--pause-targets", "--partition-targets"], TIMED, Absent),
    option(&[], &["--fault-probability", "--fault-services"], STRICTLY_TIMED, Absent),
    option(&["client_timeout"], &["--client-timeout"], TIMED_OR_TYPED, Contrary),
    option(&["recovery_time"], &["--recovery-time"], ALL, Contrary),
    option(&["falls_silent"], &["--falls-silent"], ALL, Contrary),
    option(&["schedule"], &["--schedule"], STRICTLY_TIMED, Absent),
    option(&[], &["--store"], ALL, Absent),
    option(&["seeds"], &["--seed"], ALL, Absent),
    option(&["search_time"], &[], SEARCH, Absent),
    option(&["check_determinism", "message_limit", "memory_limit"], &[], TIMED, Absent),
    option(&["fingerprint", "fingerprint_of"], &[], [Needless, Needless, Used], Absent),
    option(&["diagnosis_time"], &["--diagnosis-time"], STRICTLY_TIMED, Absent).not_repeated(),
    option(&[], &["--test-count"], STRICTLY_TIMED, Present).not_repeated(),
    option(&[], &["--log-stderr", "--log-net-send", "--log-net-recv"], TIMED, Present).not_repeated(),
];

impl TestOption {
    /// Returns what a mode does with it.
    pub fn use_in(&self, mode: Mode) -> Use {
        self.uses[mode as usize]
    }

    const fn needs(self, need: Need) -> Self {
        Self { need: Some(need), ..self }
    }

    const fn not_repeated(self) -> Self {
        Self { is_repeated: false, ..self }
    }
}

const fn option(
    methods: &'static [&'static str],
    flags: &'static [&'static str],
    uses: [Use; 3],
    in_maelstrom: InMaelstrom,
) -> TestOption {
    TestOption { methods, flags, uses, in_maelstrom, is_repeated: true, need: None }
}
