//! The challenges, with the options of their tests and their criteria.
//!
//! Source: fly.io's Gossip Glomers, the page of each challenge.

use super::{evaluation::Criterion, extra_checks::ExtraCheck};

pub(super) struct Challenge {
    /// The challenge's number, such as `3d`.
    pub(super) name: &'static str,
    pub(super) title: &'static str,
    /// Arguments of `test`. The run has to be correct, and to meet the criteria.
    pub(super) options: &'static str,
    pub(super) criteria: &'static [Criterion],
    /// Arguments of another test, which only has to be correct, and the label for that.
    pub(super) also: Option<(&'static str, &'static str)>,
    pub(super) extra_checks: &'static [ExtraCheck],
    /// How often a simulation repeats the last test. With our solutions, these runs take up to about 10 s of CPU time.
    pub(super) further_runs: u64,
    /// The mean latency in those runs. It is exponentially distributed, so messages overtake each other.
    pub(super) further_latency_ms: u32,
}

/// What most challenges have in common.
const CORRECT: Challenge = Challenge {
    name: "",
    title: "",
    options: "",
    criteria: &[],
    also: None,
    extra_checks: &[],
    further_runs: 100,
    further_latency_ms: 10,
};

/// All challenges, in fly.io's order.
pub(super) const ALL: [Challenge; 14] = [
    Challenge { name: "1", title: "echo", options: "-w echo --node-count 1 --time-limit 10", ..CORRECT },
    Challenge {
        name: "2",
        title: "unique ids",
        options: "-w unique-ids --time-limit 30 --rate 1000 --node-count 3 --availability total --nemesis partition",
        further_runs: 8,
        ..CORRECT
    },
    Challenge {
        name: "3a",
        title: "single-node broadcast",
        options: "-w broadcast --node-count 1 --time-limit 20 --rate 10",
        ..CORRECT
    },
    Challenge {
        name: "3b",
        title: "multi-node broadcast",
        options: "-w broadcast --node-count 5 --time-limit 20 --rate 10",
        // The page says "within a few seconds". Five is the longest that a client waits for a reply.
        criteria: &[Criterion::MaximumLatency { below_ms: 5_000.0 }],
        ..CORRECT
    },
    Challenge {
        name: "3c",
        title: "fault-tolerant broadcast",
        options: "-w broadcast --node-count 5 --time-limit 20 --rate 10 --nemesis partition",
        further_runs: 60,
        ..CORRECT
    },
    Challenge {
        name: "3d",
        title: "efficient broadcast, part I",
        criteria: &[
            Criterion::Messages { below: 30.0 },
            Criterion::MedianLatency { below_ms: 400.0 },
            Criterion::MaximumLatency { below_ms: 600.0 },
        ],
        ..EFFICIENT_BROADCAST
    },
    Challenge {
        name: "3e",
        title: "efficient broadcast, part II",
        criteria: &[
            Criterion::Messages { below: 20.0 },
            Criterion::MedianLatency { below_ms: 1_000.0 },
            Criterion::MaximumLatency { below_ms: 2_000.0 },
        ],
        ..EFFICIENT_BROADCAST
    },
    Challenge {
        name: "4",
        title: "grow-only counter",
        options: "-w g-counter --node-count 3 --rate 100 --time-limit 20 --nemesis partition",
        criteria: &[Criterion::Uses { service: "seq-kv" }],
        further_runs: 40,
        // All nodes may update one key, 50 times a second. With more latency, their updates would time out from contention alone.
        further_latency_ms: 1,
        ..CORRECT
    },
    Challenge {
        name: "5a",
        title: "single-node Kafka-style log",
        options: "-w kafka --node-count 1 --concurrency 2n --time-limit 20 --rate 1000",
        extra_checks: &[ExtraCheck::InventedCommits],
        further_runs: 6,
        ..CORRECT
    },
    Challenge {
        name: "5b",
        title: "multi-node Kafka-style log",
        options: LOG,
        // Only reported, for comparison with 5c.
        criteria: &[
            Criterion::Uses { service: "lin-kv" },
            Criterion::ReportMessages,
            Criterion::ReportLatency,
        ],
        extra_checks: &[ExtraCheck::InventedCommits, ExtraCheck::SharedCommits],
        further_runs: 20,
        ..CORRECT
    },
    Challenge {
        name: "5c",
        title: "efficient Kafka-style log",
        options: LOG,
        criteria: &[
            Criterion::FewerMessagesThan { challenge: "5b" },
            Criterion::LowerLatencyThan { challenge: "5b" },
        ],
        extra_checks: &[ExtraCheck::InventedCommits, ExtraCheck::SharedCommits],
        further_runs: 8,
        ..CORRECT
    },
    Challenge {
        name: "6a",
        title: "single-node, totally-available transactions",
        options: "-w txn-rw-register --node-count 1 --time-limit 20 --rate 1000 --concurrency 2n \
                  --consistency-models read-uncommitted --availability total",
        extra_checks: &[ExtraCheck::OwnWrites],
        further_runs: 6,
        ..CORRECT
    },
    Challenge {
        name: "6b",
        title: "totally-available, read uncommitted transactions",
        options: "-w txn-rw-register --node-count 2 --concurrency 2n --time-limit 20 --rate 1000 \
                  --consistency-models read-uncommitted",
        also: Some((
            "-w txn-rw-register --node-count 2 --concurrency 2n --time-limit 20 --rate 1000 \
             --consistency-models read-uncommitted --availability total --nemesis partition",
            "correct and available under partitions",
        )),
        extra_checks: &[ExtraCheck::OwnWrites, ExtraCheck::Replication],
        further_runs: 5,
        ..CORRECT
    },
    Challenge {
        name: "6c",
        title: "totally-available, read committed transactions",
        options: "-w txn-rw-register --node-count 2 --concurrency 2n --time-limit 20 --rate 1000 \
                  --consistency-models read-committed --availability total --nemesis partition",
        extra_checks: &[ExtraCheck::OwnWrites, ExtraCheck::Replication],
        further_runs: 5,
        ..CORRECT
    },
];

const LOG: &str = "-w kafka --node-count 2 --concurrency 2n --time-limit 20 --rate 1000";

/// What 3d and 3e have in common. A solution may rely on their 25 nodes, so the test with partitions has those too.
const EFFICIENT_BROADCAST: Challenge = Challenge {
    options: "-w broadcast --node-count 25 --time-limit 20 --rate 100 --latency 100",
    also: Some((
        "-w broadcast --node-count 25 --time-limit 20 --rate 100 --latency 100 --nemesis partition",
        "correct under partitions",
    )),
    further_runs: 6,
    ..CORRECT
};

impl Challenge {
    /// Returns the arguments of its tests, each with the label for the correctness of the run.
    pub(super) fn tests(&self) -> impl Iterator<Item = (&'static str, &'static str)> + use<> {
        [(self.options, "correct")].into_iter().chain(self.also)
    }
}

pub(super) fn find(name: &str) -> Result<&'static Challenge, String> {
    ALL.iter().find(|challenge| challenge.name.eq_ignore_ascii_case(name)).ok_or_else(|| {
        let names: Vec<_> = ALL.iter().map(|challenge| challenge.name).collect();
        format!("there is no challenge `{name}`; there are {}", names.join(", "))
    })
}
