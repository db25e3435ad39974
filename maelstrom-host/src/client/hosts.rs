//! Host selection: infers from the hosts' statuses what kind of service the client has, and which host gets
//! an attempt.
//!
//! A client asks for statuses in *rounds*. Silence is counted in those, so its own stalls and idle times count against no host.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::{
    Error, RawPayload, Result,
    driver_api::http::{HTTP_MARK, check_fields},
};

use crate::transport::host_status::{HostStatus, KnownFields, SingleNode};

/// The interval between two rounds, in each of which the client polls the hosts for their statuses.
pub(super) const ROUND: Duration = Duration::from_millis(250);
/// How long after its latest status a host may still be chosen for attempts.
const STATUS_LIFE: Duration = Duration::from_millis(550);
/// The number of unanswered status polls after which a host counts as gone.
pub(super) const SILENT_ROUNDS: u32 = 20;
/// The number of unanswered status polls after which a host counts as gone if another host leads. Without a leader's status, the
/// cause of the silence may be the client's own link.
const FAILOVER_ROUNDS: u32 = 2;

#[derive(Default)]
pub(super) struct KnownHosts {
    known: BTreeMap<String, KnownHost>,
    /// `None` until a host has described it.
    pub(super) service: Option<Service>,
    /// A round-robin counter that spreads the attempts over equally good hosts.
    turn: usize,
}

pub(super) struct Service {
    pub(super) is_replicated: bool,
    pub(super) single_node: Option<SingleNode>,
    pub(super) one_way_types: Vec<String>,
    fields: KnownFields,
}

struct KnownHost {
    status: HostStatus,
    time: Duration,
    /// Whether the status has come in the client's current session.
    is_current: bool,
    silent_rounds: u32,
}

impl Service {
    /// Whether a request can safely be repeated. At a replicated service, only reads have no idempotency key.
    pub(super) fn allows_retry(&self, has_key: bool) -> bool {
        self.is_replicated || has_key && self.single_node.is_some()
    }

    /// Whether it is cheap to give every request an idempotency key. A node that is not atomic would then sync its disk even for a
    /// read.
    pub(super) fn has_cheap_keys(&self) -> bool {
        self.is_replicated || self.single_node.is_some_and(|node| node.is_atomic)
    }
}

impl KnownHosts {
    /// Records a host's status. Returns the host's name if its session differs from that of its previous status.
    pub(super) fn add(&mut self, now: Duration, status: HostStatus) -> Option<String> {
        self.describe_service(&status);

        let session = status.session;
        let former = self.known.insert(status.host.clone(), KnownHost::new(now, status))?;
        (former.status.session != session).then_some(former.status.host)
    }

    /// Records that a host has sent a reply. That counts as a sign of life, since its statuses may be queued behind its replies.
    pub(super) fn hear(&mut self, host: &str) {
        if let Some(host) = self.known.get_mut(host) {
            host.silent_rounds = 0;
        }
    }

    /// Marks all statuses as outdated. Call it when the client has a new session, in which it may reach other hosts.
    pub(super) fn expire_statuses(&mut self) {
        for host in self.known.values_mut() {
            host.is_current = false;
        }
    }

    /// Forgets the hosts that have fallen silent, and returns them.
    pub(super) fn begin_round(&mut self) -> Vec<String> {
        let has_leader = self.known.values().any(|host| host.status.leads && host.silent_rounds == 0);
        let limit = if has_leader { FAILOVER_ROUNDS } else { SILENT_ROUNDS };

        let silent = self
            .known
            .values()
            .filter(|host| host.silent_rounds >= limit)
            .map(|host| host.status.host.clone())
            .collect();
        self.known.retain(|_, host| host.silent_rounds < limit);

        for host in self.known.values_mut() {
            host.silent_rounds += 1;
        }
        silent
    }

    /// Returns the host for the next attempt. The leader is preferred, since a follower would have to forward the attempt.
    pub(super) fn best(&self, now: Duration) -> Option<&HostStatus> {
        let open = || self.known.values().filter(|host| host.is_open(now)).map(|host| &host.status);
        let has_leader = open().any(|status| status.leads);
        let best = || open().filter(|status| status.leads == has_leader);

        best().nth(self.turn.checked_rem(best().count())?)
    }

    /// Whether a message that leaves now is likely to reach a node.
    pub(super) fn is_any_open(&self, now: Duration) -> bool {
        self.best(now).is_some()
    }

    pub(super) fn take_turn(&mut self) {
        self.turn = self.turn.wrapping_add(1);
    }

    /// Returns the statuses of this session whose hosts do not count as gone.
    pub(super) fn statuses(&self) -> impl Iterator<Item = &HostStatus> {
        self.known.values().filter(|host| host.is_current).map(|host| &host.status)
    }

    pub(super) fn are_all_gone(&self) -> bool {
        self.known.is_empty()
    }

    pub(super) fn is_any_ready(&self) -> bool {
        self.statuses().any(HostStatus::is_ready)
    }

    pub(super) fn require_ready_host(&self) -> Result<()> {
        if self.is_any_ready() {
            return Ok(());
        }
        self.require_cluster()?;

        let is_leaderless = self.statuses().all(|status| status.is_replicated && !status.leads);
        let cause =
            if is_leaderless { "the service has no leader" } else { "no host of the service takes requests" };
        Err(Error::temporarily_unavailable(cause))
    }

    /// Fails if members answer, and none of them has a cluster.
    pub(super) fn require_cluster(&self) -> Result<()> {
        let has_any_with_cluster = self.statuses().any(|status| status.has_cluster == Some(true));
        let has_any_without = self.statuses().any(|status| status.has_cluster == Some(false));

        if has_any_without && !has_any_with_cluster {
            return Err(Error::temporarily_unavailable(
                "the service has no cluster yet, and waits for its operator's `init` or `restore`",
            ));
        }
        Ok(())
    }

    /// Fails if a request over HTTP has a field that its handler does not know. It is checked against each node that may get it,
    /// which is any node unless the service is replicated.
    pub(super) fn check_fields(&self, request: &RawPayload<'_>) -> Result<()> {
        self.known_fields()
            .filter_map(|fields| fields.get(request.kind()))
            .try_for_each(|known| check_fields(request, known))
    }

    /// Whether each node that may get a request knows the [`HTTP_MARK`].
    pub(super) fn takes_http_mark(&self) -> bool {
        self.known_fields().all(|fields| fields.contains_key(HTTP_MARK))
    }

    fn known_fields(&self) -> impl Iterator<Item = &KnownFields> {
        let plain = self.statuses().filter(|status| status.takes_requests && !status.is_replicated);
        self.service.iter().map(|service| &service.fields).chain(plain.map(|status| &status.fields))
    }

    fn describe_service(&mut self, status: &HostStatus) {
        // A host that takes no requests may be a stray one. During an upgrade, a follower may have another program.
        let is_follower = status.is_replicated && !status.leads;
        let is_known_better =
            is_follower && self.service.as_ref().is_some_and(|service| service.is_replicated);

        if status.takes_requests && !is_known_better {
            self.service = Some(Service::from(status));
        }
    }
}

impl From<&HostStatus> for Service {
    fn from(status: &HostStatus) -> Self {
        Self {
            is_replicated: status.is_replicated,
            single_node: status.single_node,
            one_way_types: status.one_way_types.clone(),
            fields: status.fields.clone(),
        }
    }
}

impl KnownHost {
    fn new(time: Duration, status: HostStatus) -> Self {
        Self { status, time, is_current: true, silent_rounds: 0 }
    }

    fn is_open(&self, now: Duration) -> bool {
        self.is_current && self.status.takes_requests && now < self.time + STATUS_LIFE
    }
}
