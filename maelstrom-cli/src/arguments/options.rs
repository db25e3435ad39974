//! The options of `test`: Maelstrom's, with its names and defaults, and ours.
//!
//! Aliases are hidden names that people try. Values are strings here. [`Plan`](super::Plan) parses them, and reports all errors at once.

use std::path::PathBuf;

use clap::{Args, Parser};
use serde::Serialize;

use super::{NodeCommand, RoleOptions, flags};
use crate::help;

/// The options of one test.
#[derive(Clone, Debug, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
#[command(allow_negative_numbers = true, args_override_self = true)]
pub(crate) struct Test {
    #[command(flatten)]
    #[serde(flatten)]
    pub(crate) options: Options,

    /// Simulate the run in virtual time.
    ///
    /// The program has to be built on `maelstrom::run`.
    #[arg(long)]
    pub(crate) simulate: bool,

    /// Directory of stored runs
    #[arg(long, value_name = "DIR", default_value = "store", help_heading = help::OUTPUT)]
    #[serde(serialize_with = "flags::path")]
    pub(crate) store: PathBuf,

    /// Arguments for the node program
    #[arg(value_name = "NODE-ARGS")]
    #[serde(skip)]
    pub(crate) node_args: Vec<String>,
}

impl Test {
    /// Parses a valid command line of `test`.
    pub(crate) fn parse(line: &str) -> Self {
        #[derive(Parser)]
        struct Line {
            #[command(flatten)]
            test: Test,
        }
        Line::parse_from(["test"].into_iter().chain(line.split_whitespace())).test
    }

    /// Returns the program of `--bin`.
    pub(crate) fn bin(&self) -> Option<NodeCommand> {
        self.options.bin.as_ref().map(|bin| NodeCommand::of_bin(bin, &self.node_args))
    }

    /// Returns the programs of all roles and versions.
    pub(crate) fn commands(&self) -> impl Iterator<Item = NodeCommand> {
        self.bin().into_iter().chain(self.options.roles.commands())
    }
}

pub(crate) const DEFAULT_WORKLOAD: &str = "lin-kv";

pub(crate) const DEFAULT_MODELS: &str = "strict-serializable";

/// Options for the checkers.
#[derive(Clone, Debug, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct CheckOptions {
    /// Workload of the clients.
    ///
    /// `list` prints all workloads.
    #[arg(short, long, value_name = "NAME", default_value = DEFAULT_WORKLOAD)]
    pub(crate) workload: String,

    /// Required availability: total, or the fraction of operations that must succeed
    #[arg(long, value_name = "A", help_heading = help::CHECKS)]
    pub(crate) availability: Option<String>,

    /// Consistency models to check, for the txn workloads
    #[arg(long, aliases = ["models"], value_name = "M1,M2", default_value = DEFAULT_MODELS, help_heading = help::CHECKS)]
    pub(crate) consistency_models: String,

    /// Behave and check exactly as Maelstrom does, including its bugs
    #[arg(long, help_heading = help::CHECKS)]
    pub(crate) maelstrom_compat: bool,
}

/// Options for the run and its checkers.
#[derive(Clone, Debug, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
#[expect(clippy::struct_excessive_bools, reason = "each is an option of its own")]
pub(crate) struct Options {
    /// Path of the node program
    #[arg(long, aliases = ["binary", "exe", "program"], value_name = "FILE")]
    #[serde(serialize_with = "flags::optional_path")]
    pub(crate) bin: Option<PathBuf>,

    #[command(flatten)]
    #[serde(flatten)]
    pub(crate) checks: CheckOptions,

    /// Number of nodes, named n0, n1, …
    ///
    /// This overrides `--node`, `--nodes` and `--nodes-file`.
    #[arg(long, aliases = ["count", "num-nodes"], value_name = "N")]
    pub(crate) node_count: Option<String>,

    /// Name of a node; may be repeated [default: n1 to n5]
    #[arg(short, long = "node", value_name = "NAME", help_heading = help::NODES)]
    pub(crate) node: Vec<String>,

    /// Names of the nodes
    #[arg(long, value_name = "A,B,C", help_heading = help::NODES)]
    pub(crate) nodes: Option<String>,

    /// File with the names of the nodes, one per line
    #[arg(long, value_name = "FILE", help_heading = help::NODES)]
    #[serde(serialize_with = "flags::optional_path")]
    pub(crate) nodes_file: Option<PathBuf>,

    /// Number of concurrent clients; 3n means three per node that has clients
    #[arg(long, aliases = ["clients"], value_name = "C", default_value = "1n", help_heading = help::LOAD)]
    pub(crate) concurrency: String,

    /// Duration of the load, in seconds
    #[arg(long, aliases = ["duration", "time", "timeout"], value_name = "S", default_value = "60")]
    pub(crate) time_limit: String,

    /// Total operations per second
    #[arg(long, value_name = "R", default_value = "5")]
    pub(crate) rate: String,

    /// Mean latency of messages between nodes, in ms
    #[arg(long, aliases = ["delay"], value_name = "MS", default_value = "0", help_heading = help::FAULTS)]
    pub(crate) latency: String,

    /// Distribution of latencies: constant, uniform or exponential
    #[arg(long, value_name = "D", default_value = "constant", help_heading = help::FAULTS)]
    pub(crate) latency_dist: String,

    /// Faults to inject, such as `partition,kill`.
    ///
    /// `list` prints all faults. `kill=5` gives one its own interval, in seconds, and `kill:store` aims it at a role.
    #[arg(long, aliases = ["fault", "faults"], value_name = "F1,F2")]
    pub(crate) nemesis: Vec<String>,

    /// Mean time between the start and the end of a fault, in seconds
    #[arg(long, value_name = "S", default_value = "10", help_heading = help::FAULTS)]
    pub(crate) nemesis_interval: String,

    /// Topology that is suggested to the nodes, for broadcast
    #[arg(long, value_name = "T", default_value = "grid", help_heading = help::LOAD)]
    pub(crate) topology: String,

    /// Number of keys in use at a time, for the txn workloads and kafka
    #[arg(long, value_name = "N", help_heading = help::LOAD)]
    pub(crate) key_count: Option<String>,

    /// Maximum number of operations in a transaction
    #[arg(long, value_name = "N", default_value = "4", help_heading = help::LOAD)]
    pub(crate) max_txn_length: String,

    /// Maximum number of writes to a key
    #[arg(long, value_name = "N", default_value = "16", help_heading = help::LOAD)]
    pub(crate) max_writes_per_key: String,

    /// Print what nodes write to stderr
    #[arg(long, aliases = ["verbose"], help_heading = help::OUTPUT)]
    pub(crate) log_stderr: bool,

    /// Print each message when it is sent
    #[arg(long, help_heading = help::OUTPUT)]
    pub(crate) log_net_send: bool,

    /// Print each message when it is received
    #[arg(long, help_heading = help::OUTPUT)]
    pub(crate) log_net_recv: bool,

    /// Number of tests to run, stopping at the first that is not valid
    #[arg(long, aliases = ["runs"], value_name = "N", default_value = "1", help_heading = help::MANY_RUNS)]
    pub(crate) test_count: String,

    /// Random seed, which reproduces a simulated run.
    ///
    /// By default, a new one is drawn.
    #[arg(long, value_name = "N")]
    pub(crate) seed: Option<String>,

    /// Replay the operations and faults in the schedule.json of an earlier run, with its nodes and clients
    #[arg(long, value_name = "FILE", help_heading = help::REPLAY)]
    #[serde(serialize_with = "flags::optional_path")]
    pub(crate) schedule: Option<PathBuf>,

    /// Time that a client waits for a reply, in seconds [default: 5; for lin-kv 1, or ten times the latency]
    #[arg(long, value_name = "S", help_heading = help::LOAD)]
    pub(crate) client_timeout: Option<String>,

    /// Time from the end of all faults to the final operations, in seconds [default: 10]
    #[arg(long, value_name = "S", help_heading = help::FAULTS)]
    pub(crate) recovery_time: Option<String>,

    /// Require that nodes stop sending to nodes and services within this many seconds of the last operation or fault
    #[arg(long, value_name = "S", help_heading = help::CHECKS)]
    pub(crate) falls_silent: Option<String>,

    /// Seconds to spend on shrinking a failed simulation and finding its turning point; 0 skips both [default: 10 s of CPU
    /// time, or 40 s in an unoptimised build]
    #[arg(long, value_name = "S", help_heading = help::REPLAY)]
    pub(crate) diagnosis_time: Option<String>,

    /// Number of nodes to kill at a time: one, minority, majority or all
    #[arg(long, value_name = "T", default_value = "one", help_heading = help::FAULTS)]
    pub(crate) kill_targets: String,

    /// Number of nodes to pause, or clocks to skew, at a time: one, minority, majority or all
    #[arg(long, value_name = "T", default_value = "one", help_heading = help::FAULTS)]
    pub(crate) pause_targets: String,

    /// Number of nodes that a partition aimed at a role isolates: one, minority, majority or all
    #[arg(long, value_name = "T", default_value = "one", help_heading = help::FAULTS)]
    pub(crate) partition_targets: String,

    /// Probability that a message is lost, duplicated or reordered, from 0 to 1
    #[arg(long, value_name = "P", default_value = "0.2", help_heading = help::FAULTS)]
    pub(crate) fault_probability: String,

    /// Apply loss, duplicate, reorder and slow to messages of services as well
    #[arg(long, help_heading = help::FAULTS)]
    pub(crate) fault_services: bool,

    #[command(flatten)]
    #[serde(flatten)]
    pub(crate) roles: RoleOptions,

    /// Replay the schedule with these nodes only
    #[arg(long, value_name = "A,B,C", requires = "schedule", help_heading = help::REPLAY)]
    pub(crate) only_nodes: Option<String>,

    #[command(flatten)]
    #[serde(skip)]
    pub(crate) ignored: Ignored,
}

impl Options {
    /// Whether any option gives the number or the names of the nodes of `--bin`.
    pub(crate) fn names_nodes(&self) -> bool {
        self.node_count.is_some()
            || self.nodes.is_some()
            || self.nodes_file.is_some()
            || !self.node.is_empty()
    }
}

/// Maelstrom's options that have no meaning here.
#[derive(Clone, Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option of its own")]
pub(crate) struct Ignored {
    /// Nodes always end with the test
    #[arg(long, help_heading = help::IGNORED)]
    pub(crate) leave_db_running: bool,
    /// Logs are always plain text
    #[arg(long, help_heading = help::IGNORED)]
    logging_json: bool,
    #[arg(long, hide = true)]
    no_ssh: bool,
    #[arg(long, hide = true)]
    strict_host_key_checking: bool,
    #[arg(long, hide = true)]
    username: Option<String>,
    #[arg(long, hide = true)]
    password: Option<String>,
    #[arg(long, hide = true)]
    ssh_private_key: Option<String>,
}
