//! The problems that `status` can find. The text of each ends with the next step, and no step destroys data.
//!
//! A silent host may only be cut off, and still serve. So a problem may speak of a restore only if it is found while all hosts answer.

use std::{
    fmt,
    time::{Duration, UNIX_EPOCH},
};

use maelstrom::{NodeId, driver_api::steps::Unwritable};
use maelstrom_admin::Recovery;

use super::reports::ID_RULE;
use crate::rules::{
    copies::KeptCopy, disk::DiskUse, failing_timers::FailingTimers, identity::Lineage, report::Servers,
};

/// The end of the year 9999.
pub(super) const MAX_PRINTABLE_MILLIS: u64 = 253_402_300_799_000;

#[derive(Debug)]
pub(crate) enum Problem {
    NoCluster,
    NoClusterInSight,
    /// The reason for which `init` would fail.
    MismatchedFounders(String),
    /// Several clusters are running. Each is listed with its hosts.
    SeveralClusters(Vec<(Lineage, Vec<NodeId>)>),
    TwoServices {
        plain: NodeId,
        other: NodeId,
    },
    Restoring,
    NoLeader,
    /// A majority of the members runs.
    NoLeaderYet,
    LostMajority,
    LastServer(MissingServers),
    Unreachable {
        who: String,
        failure: String,
    },
    WrongFolder {
        node: NodeId,
        failure: String,
    },
    NoFitMember,
    NoData,
    NoDataInSight,
    Node(NodeId, Fault),
    Unwritable(NodeId, Unwritable),
}

#[derive(Debug)]
pub(crate) enum Fault {
    Silent,
    SameId,
    OtherCluster,
    NotReplicated,
    OtherProgram,
    LeftOut,
    LostDirectory { is_replicated: bool },
    Diverged,
    Crashed,
    KeepsCrashing,
    FailingProbe(String),
    Stuck,
    Starting,
    Unfit,
    Unchecked,
    Recovering(Option<Recovery>),
    Inactive,
    Joining,
    OutOfContact,
    Behind,
    Idle,
    LacksAuthority(String),
    OldCertificate,
    TrustsDropped(String),
}

#[derive(Debug)]
pub(crate) enum Note {
    TooFewMembers,
    DifferentNames,
    MissingServers(MissingServers),
    NoMember(NodeId),
    SilentOutsider(NodeId),
    OldAuthority { is_renewed: bool },
    Expiring { holder: String, remaining_s: u64 },
    // No problems, since the restarts and upgrades that fix these three wait for `status` to succeed.
    DiskRunningOut(NodeId, DiskUse),
    FailingCompaction { node: NodeId, error: String },
    FailingTimers(NodeId, FailingTimers),
    KeptCopy(NodeId, KeptCopy),
    CheckedEarlier { node: NodeId, age_s: u64 },
    Slow { node: NodeId, timeout_ms: u64 },
}

/// A group of hosts, and the servers that they have found to be down or cut off.
#[derive(Debug)]
pub(crate) struct MissingServers {
    pub(super) hosts: Vec<NodeId>,
    pub(super) servers: Servers,
}

impl fmt::Display for MissingServers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { hosts, servers } = self;
        let down = servers.down.iter().map(|name| format!("start {name}, or check its link and its login"));
        let cut_off = servers.cut_off.iter().map(|name| format!("check the routes of {name}"));
        let steps: Vec<String> = down.chain(cut_off).collect();

        write!(
            f,
            "{} can use only {} of {} NATS servers: {}",
            hosts.join(", "),
            servers.usable(),
            servers.given,
            steps.join("; ")
        )
    }
}

impl Problem {
    /// Whether the service runs, and only refuses to change some entries.
    pub(crate) fn is_unwritable_data(&self) -> bool {
        matches!(self, Self::Unwritable(..))
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoCluster => f.write_str(
                "the service has no cluster yet: run `init`, or `restore`; if it should have data, first check the hosts' directories",
            ),
            Self::MismatchedFounders(reason) => f.write_str(reason),
            Self::SeveralClusters(clusters) => {
                let clusters: Vec<String> = clusters.iter().map(describe_cluster).collect();
                write!(f, "the hosts have the data of different clusters ({}): decide which cluster to keep, and stop the hosts of the others", clusters.join("; "))
            }
            Self::Restoring => f.write_str("a backup is only partly restored: let `restore` finish, or run it again"),
            Self::NoClusterInSight => f.write_str(
                "no host that answers belongs to a cluster: bring back the other hosts; if the service is new, run `init` once they all answer",
            ),
            Self::NoLeader => f.write_str(
                "no leader runs the service: bring back a majority of the members; if their hosts run, check the network between them",
            ),
            Self::NoLeaderYet => f.write_str(
                "no leader runs the service yet: wait until one is elected and has loaded the data; if this lasts, check the members' \
                 logs and the network between them",
            ),
            Self::LostMajority => f.write_str(
                "no leader runs the service, since too many members have no data or no vote: start them with their former \
                 directories; if those are lost, back up a surviving member with `backup FILE --member ID`, and `restore` that file",
            ),
            Self::LastServer(missing) => missing.fmt(f),
            Self::Unreachable { who, failure } => write!(f, "{who} can't reach {failure}"),
            Self::WrongFolder { node, failure } => write!(f, "{node} would not serve after a restart with its present credentials: {failure}"),
            Self::NoFitMember => f.write_str(
                "no member can start the service: restart the hosts with the right program; if you have restored a wrong backup, \
                 stop all hosts, move their data directories aside, start them again, and `restore` the right one",
            ),
            Self::NoData => f.write_str(
                "the hosts have joined a cluster, but none has its data: start a further member that has the cluster's data; or else stop all hosts, move \
                 their data directories aside, start them again, and run `init` or `restore`",
            ),
            Self::NoDataInSight => f.write_str(
                "the hosts that answer have joined a cluster, but none has its data: bring back a member that has it; if they have \
                 joined by mistake, start them in new directories",
            ),
            Self::TwoServices { plain, other } => write!(
                f,
                "{plain} serves without replication, and does not share its data with {other}: stop the host that does not belong \
                 here, and check its service's name, its list of members and its program"
            ),
            Self::Node(node, fault) => write!(f, "{node} {}", fault.describe(node)),
            Self::Unwritable(node, field) => write!(f, "{node} {field}"),
        }
    }
}

impl Fault {
    /// Returns a sentence without its subject.
    fn describe(&self, node: &NodeId) -> String {
        let text = match self {
            Self::Silent => "does not answer: start its host, or see its log; if it runs, check the network",
            Self::SameId => {
                "is the id of two running hosts: stop the host that does not belong to this service"
            }
            Self::OtherCluster => {
                "has the data of another cluster: stop its host, and check its service's name and its directory"
            }
            Self::NotReplicated => {
                "is not replicated, unlike the service: stop its host, move its data directory aside, and start it with the members' program"
            }
            Self::OtherProgram => {
                "runs the program of another service: restart its host with the members' program"
            }
            Self::LeftOut => &format!(
                "is not a member, because {ID_RULE}: start its host with an id of that form in a new directory, and run `add-member`"
            ),
            Self::LostDirectory { is_replicated: true } => &format!(
                "has lost its directory: if that was moved, move it back; otherwise run `backup FILE --member {node}`, and only then restart its host"
            ),
            Self::LostDirectory { is_replicated: false } => {
                "has lost its directory: if that was moved, move it back; otherwise copy the deleted `storage.wal` from the \
                 node process's /proc/PID/fd into a new directory, check that copy with `backup FILE --directory`, and only then restart its \
                 host with that directory, since a restart destroys the last copy"
            }
            Self::Diverged => {
                "has diverged from another member: start all members; if the others then elect a leader without this one, stop its \
                 host, move its data directory aside, and start the host again; keep the old directory, since it may hold acknowledged \
                 writes that the others lack"
            }
            Self::Crashed => "has crashed, and waits for its restart: see its log",
            Self::KeepsCrashing => "keeps crashing: see its log",
            Self::FailingProbe(reason) => &format!("does not serve its clients, because {reason}"),
            Self::Stuck => "does not answer its host: wait, since the host restarts it after 20 s",
            Self::Starting => "is starting: wait, or see its log",
            Self::Unfit => {
                "can't start the service on the present data: restart its host with the program that has written the data; its log has the cause"
            }
            Self::Unchecked => "is still checking that it can read the data: wait",
            Self::Recovering(None) => "is still checking whether its disk has lost writes: see its log",
            Self::Recovering(Some(recovery)) => &format!("{recovery}: {}", step_of_recovery(recovery)),
            Self::Inactive => "is running, but takes no part in replication: see its log",
            Self::Joining => "has no vote yet: once the service has a leader, wait while it copies the data",
            Self::OutOfContact => "has not heard from the leader lately: wait, or check its network",
            Self::Behind => "has not caught up with the leader: wait, or check its network",
            Self::Idle => "takes no requests: see its log",
            Self::LacksAuthority(name) => {
                &format!("does not trust the new `{name}` yet: copy its credentials again")
            }
            Self::OldCertificate => {
                "still has a certificate from an old authority: after `renew`, copy its credentials again"
            }
            Self::TrustsDropped(name) => &format!(
                "still trusts the dropped `{name}`, and so accepts revoked keys: copy its credentials again, or stop its host"
            ),
        };
        text.to_owned()
    }
}

/// Lists a cluster's hosts, and says when it was created or restored. Its generation is the Unix time of `init` or `restore`, in
/// milliseconds.
fn describe_cluster((lineage, hosts): &(Lineage, Vec<NodeId>)) -> String {
    let time = UNIX_EPOCH + Duration::from_millis(lineage.generation.min(MAX_PRINTABLE_MILLIS));
    let verb = if lineage.is_restored { "restored" } else { "created" };

    format!("{}, {verb} at {}", hosts.join(", "), humantime::format_rfc3339_seconds(time))
}

fn step_of_recovery(recovery: &Recovery) -> &'static str {
    match recovery.remaining_ms {
        _ if recovery.awaited.is_empty() && recovery.is_disk_old => {
            "keep the other members running; if they all run and elect no leader, no disk has all writes: back up each member with `backup FILE \
             --member ID`, and `restore` the file with the highest term and entry"
        }
        _ if recovery.awaited.is_empty() => "keep the other members running",
        Some(_) => "start those members, or wait",
        None if recovery.is_disk_old => "start those members, or check the network",
        None => {
            "start those members, or check the network; if they are lost for good, restart the waiting member's host, which gives up the writes that only they have"
        }
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooFewMembers => {
                f.write_str("with fewer than three members, the loss of one stops the service")
            }
            Self::DifferentNames => {
                f.write_str("the programs have different names: check that they are versions of one service")
            }
            Self::MissingServers(missing) => missing.fmt(f),
            Self::Expiring { holder, remaining_s } => write!(
                f,
                "the certificate of `{holder}` expires in {} d {} h: run `renew`, and copy the credentials again",
                remaining_s / 86_400,
                remaining_s % 86_400 / 3_600
            ),
            Self::SilentOutsider(node) => write!(
                f,
                "{node} is in the list of addresses, but is not a member and does not answer: if it was removed, stop its host, which may accept revoked keys"
            ),
            Self::OldAuthority { is_renewed } => write!(
                f,
                "the keys of an old authority still work: once all clients and operators have their latest credentials, run `{}`",
                if *is_renewed { "drop-old-authorities" } else { "renew" }
            ),
            Self::NoMember(node) => write!(f, "{node} runs, but is not a member"),
            Self::DiskRunningOut(node, disk) => write!(f, "{node} {disk}"),
            Self::KeptCopy(node, copy) => write!(f, "{node} {copy}"),
            Self::FailingCompaction { node, error } => write!(
                f,
                "{node} can't compact its file, which grows until the disk is full ({error}): remove the cause; the node tries \
                 again at a later write"
            ),
            Self::FailingTimers(node, timers) => {
                write!(
                    f,
                    "durable timers fail at {node}: {timers}: upgrade to a fixed program, or cancel them and restart the host"
                )
            }
            Self::CheckedEarlier { node, age_s } => {
                write!(
                    f,
                    "{node} last checked {age_s} s ago that its program can read the data, and has not repeated that check yet"
                )
            }
            Self::Slow { node, timeout_ms } => write!(
                f,
                "{node} waits {timeout_ms} ms for a silent leader before it starts an election, which is longer than usual because \
                 of `--election-timeout` or a slow disk, link or handler"
            ),
        }
    }
}
