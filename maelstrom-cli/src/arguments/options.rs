//! The options of `test`: Maelstrom's, with its names and defaults, and ours.
//!
//! Aliases are hidden names that people try. Values are strings here. [`Plan`](super::Plan) parses them, and reports all errors at once.

use std::path::PathBuf;

use clap::{Args, Parser};
use serde::Serialize;

use super::{NodeCommand, RoleOptions, flags, role_options::ROLES};

/// The options of one test.
#[derive(Clone, Debug, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
#[command(allow_negative_numbers = true, args_override_self = true)]
pub(crate) struct Test {
    #[command(flatten)]
    #[serde(flatten)]
    pub(crate) options: Options,

    /// Simulate the run in virtual time, reproducible by its seed; needs a program built on `maelstrom::run`
    #[arg(long, help_heading = OURS)]
    pub(crate) simulate: bool,

    /// Directory for results
    #[arg(long, value_name = "DIR", default_value = "store", help_heading = OURS)]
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

pub(crate) const OURS: &str = "Options that Maelstrom does not have";
const IGNORED: &str = "Accepted for compatibility, without effect";

/// Options for the checkers.
#[derive(Clone, Debug, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct CheckOptions {
    /// Workload of the clients; `list` prints all
    #[arg(short, long, value_name = "NAME", default_value = DEFAULT_WORKLOAD)]
    pub(crate) workload: String,

    /// Required availability: total, or the fraction of operations that must succeed
    #[arg(long, value_name = "A")]
    pub(crate) availability: Option<String>,

    /// Consistency models to check, for the txn workloads
    #[arg(long, aliases = ["models"], value_name = "M1,M2", default_value = DEFAULT_MODELS)]
    pub(crate) consistency_models: String,

    /// Behave and check exactly as Maelstrom does, including its bugs
    #[arg(long, help_heading = OURS)]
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

    /// Number of nodes, named n0, n1, …; overrides the other options for nodes
    #[arg(long, aliases = ["count", "num-nodes"], value_name = "N")]
    pub(crate) node_count: Option<String>,

    /// Name of a node, may be repeated [default: n1 to n5]
    #[arg(short, long = "node", value_name = "NAME")]
    pub(crate) node: Vec<String>,

    /// Names of the nodes
    #[arg(long, value_name = "A,B,C")]
    pub(crate) nodes: Option<String>,

    /// File with the names of the nodes, one per line
    #[arg(long, value_name = "FILE")]
    #[serde(serialize_with = "flags::optional_path")]
    pub(crate) nodes_file: Option<PathBuf>,

    /// Number of concurrent clients; 3n means three per node that has clients
    #[arg(long, aliases = ["clients"], value_name = "C", default_value = "1n")]
    pub(crate) concurrency: String,

    /// Duration of the main phase, in seconds
    #[arg(long, aliases = ["duration", "time", "timeout"], value_name = "S", default_value = "60")]
    pub(crate) time_limit: String,

    /// Operations per second, of all clients together
    #[arg(long, value_name = "R", default_value = "5")]
    pub(crate) rate: String,

    /// Mean latency of messages between nodes, in ms
    #[arg(long, aliases = ["delay"], value_name = "MS", default_value = "0")]
    pub(crate) latency: String,

    /// Distribution of latencies: constant, uniform or exponential
    #[arg(long, value_name = "D", default_value = "constant")]
    pub(crate) latency_dist: String,

    /// Faults to inject; `list` prints all. kill=5 sets the interval of one, in seconds, and kill:store aims it at a role
    #[arg(long, aliases = ["fault", "faults"], value_name = "F1,F2")]
    pub(crate) nemesis: Vec<String>,

    /// Mean time between the start and the end of a fault, in seconds
    #[arg(long, value_name = "S", default_value = "10")]
    pub(crate) nemesis_interval: String,

    /// Topology that is suggested to the nodes, for broadcast
    #[arg(long, value_name = "T", default_value = "grid")]
    pub(crate) topology: String,

    /// Number of keys in use at a time, for the txn workloads and kafka
    #[arg(long, value_name = "N")]
    pub(crate) key_count: Option<String>,

    /// Maximum number of operations in a transaction
    #[arg(long, value_name = "N", default_value = "4")]
    pub(crate) max_txn_length: String,

    /// Maximum number of writes to a key
    #[arg(long, value_name = "N", default_value = "16")]
    pub(crate) max_writes_per_key: String,

    /// Print what nodes write to stderr
    #[arg(long, aliases = ["verbose"])]
    pub(crate) log_stderr: bool,

    /// Print each message when it is sent
    #[arg(long)]
    pub(crate) log_net_send: bool,

    /// Print each message when it is received
    #[arg(long)]
    pub(crate) log_net_recv: bool,

    /// Number of tests to run, up to the first that is not valid
    #[arg(long, aliases = ["runs"], value_name = "N", default_value = "1")]
    pub(crate) test_count: String,

    /// Random seed; the same seed reproduces a simulated run [default: random]
    #[arg(long, value_name = "N", help_heading = OURS)]
    pub(crate) seed: Option<String>,

    /// Replay the operations and faults in the schedule.json of an earlier run, with its nodes and clients
    #[arg(long, value_name = "FILE", help_heading = OURS)]
    #[serde(serialize_with = "flags::optional_path")]
    pub(crate) schedule: Option<PathBuf>,

    /// Time that a client waits for a reply, in seconds [default: 5; for lin-kv 1, or ten times the latency]
    #[arg(long, value_name = "S", help_heading = OURS)]
    pub(crate) client_timeout: Option<String>,

    /// Time from the end of all faults to the final operations, in seconds [default: 10]
    #[arg(long, value_name = "S", help_heading = OURS)]
    pub(crate) recovery_time: Option<String>,

    /// Require that nodes send nothing to nodes or services later than this many seconds after the last operation and fault
    #[arg(long, value_name = "S", help_heading = OURS)]
    pub(crate) falls_silent: Option<String>,

    /// Time to look for the turning point and a smaller run if a simulation fails, in seconds; 0 for neither [default: 10 s of CPU time]
    #[arg(long, value_name = "S", help_heading = OURS)]
    pub(crate) diagnosis_time: Option<String>,

    /// Number of nodes to kill at a time: one, minority, majority or all
    #[arg(long, value_name = "T", default_value = "one", help_heading = OURS)]
    pub(crate) kill_targets: String,

    /// Number of nodes to pause, or clocks to skew, at a time: one, minority, majority or all
    #[arg(long, value_name = "T", default_value = "one", help_heading = OURS)]
    pub(crate) pause_targets: String,

    /// Number of nodes that a partition aimed at a role cuts off: one, minority, majority or all
    #[arg(long, value_name = "T", default_value = "one", help_heading = OURS)]
    pub(crate) partition_targets: String,

    /// Probability that a message is lost, duplicated or reordered, from 0 to 1
    #[arg(long, value_name = "P", default_value = "0.2", help_heading = OURS)]
    pub(crate) fault_probability: String,

    /// Apply loss, duplicate, reorder and slow to messages of services as well
    #[arg(long, help_heading = OURS)]
    pub(crate) fault_services: bool,

    #[command(flatten)]
    #[serde(flatten)]
    pub(crate) roles: RoleOptions,

    /// Leave out all other nodes; a schedule does that by itself
    #[arg(long, value_name = "A,B,C", help_heading = ROLES, requires = "schedule")]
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
    #[arg(long, help_heading = IGNORED)]
    pub(crate) leave_db_running: bool,
    /// Logs are always plain text
    #[arg(long, help_heading = IGNORED)]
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
