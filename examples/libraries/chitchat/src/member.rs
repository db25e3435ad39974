//! A member, whose clients set and delete keys of its own map.

use std::{collections::BTreeMap, fmt, time::Duration};

use maelstrom::{Bytes, Context, Error, Handle, Result};
use maelstrom_tokio::Remote;

use super::{
    chitchat::{
        ChitchatConfig, ChitchatHandle, ChitchatId, FailureDetectorConfig, NodeState, spawn_chitchat,
    },
    transport::{self, Inbox, address_of},
};

const GOSSIP_INTERVAL: Duration = Duration::from_millis(200);
/// Hours are usual. The library promises to cope with a member that is away for longer, and only then does it have to.
const TOMBSTONE_LIFETIME: Duration = Duration::from_millis(500);

/// A node that runs the library's server as a task.
pub struct Member {
    server: ChitchatHandle,
    inbox: Inbox,
}

/// What a member knows of one map.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Replica {
    /// The version of the last update.
    pub version: u64,
    /// The keys that are not deleted.
    pub values: BTreeMap<String, String>,
}

#[maelstrom::node(tokio)]
impl Member {
    #[init]
    async fn new(ctx: &Context<Self>) -> Result<Self> {
        // After a restart it is a new member, with an empty map.
        let generation = ctx.storage().get("generation")?.unwrap_or(0) + 1;
        ctx.storage().put("generation", &generation)?;

        let config = ChitchatConfig {
            chitchat_id: ChitchatId::new(ctx.id().to_string(), generation, address_of(ctx.id())),
            cluster_id: "cluster".to_owned(),
            gossip_interval: GOSSIP_INTERVAL,
            listen_addr: address_of(ctx.id()),
            seed_nodes: ctx.others().map(|node| address_of(node).to_string()).collect(),
            failure_detector_config: FailureDetectorConfig::default(),
            marked_for_deletion_grace_period: TOMBSTONE_LIFETIME,
            catchup_callback: None,
            extra_liveness_predicate: None,
        };

        // Like Quickwit's members, it has a key that never changes.
        let values = vec![("name".to_owned(), ctx.id().to_string())];

        let (inbox, network) = transport::connect(Remote::new(ctx));
        let server = spawn_chitchat(config, values, &network).await.map_err(Error::crash)?;
        Ok(Self { server, inbox })
    }

    /// Reports call the datagram by its `kind`, such as `SynAck`.
    #[message]
    pub(super) fn gossip(&self, ctx: &Context<Self>, _kind: &str, datagram: Bytes) -> Result<()> {
        self.inbox.deliver(ctx.sender(), &datagram)
    }

    /// Sets a key of this member's map.
    #[rpc]
    pub async fn set(node: &Handle<Self>, key: String, value: u64) {
        let chitchat = node.with(|member| member.server.chitchat());
        chitchat.lock().await.self_node_state().set(&key, value);
    }

    /// Deletes a key of this member's map.
    #[rpc]
    pub async fn delete(node: &Handle<Self>, key: String) {
        let chitchat = node.with(|member| member.server.chitchat());
        chitchat.lock().await.self_node_state().delete(&key);
    }

    /// Returns the number of keys with this prefix, in all maps.
    #[rpc(reply(keys))]
    pub async fn count(node: &Handle<Self>, prefix: String) -> usize {
        let chitchat = node.with(|member| member.server.chitchat());
        chitchat.lock().await.node_states().values().map(|state| state.iter_prefix(&prefix).count()).sum()
    }

    /// Returns what this member knows of the map of `owner`.
    pub fn replica_of(&self, owner: &Self) -> Replica {
        let chitchat = self.server.chitchat();
        let chitchat = chitchat.try_lock().expect("no task has the lock between steps");

        chitchat.node_state(owner.server.chitchat_id()).map_or_default(Replica::from)
    }
}

impl From<&NodeState> for Replica {
    fn from(state: &NodeState) -> Self {
        let values = state.key_values().map(|(key, value)| (key.to_owned(), value.to_owned()));
        Self { version: state.max_version(), values: values.collect() }
    }
}

impl fmt::Debug for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let chitchat = self.server.chitchat();
        let Ok(chitchat) = chitchat.try_lock() else { return f.write_str("Member { .. }") };

        let replicas = chitchat.node_states().iter().map(|(id, state)| (&id.node_id, Replica::from(state)));
        f.debug_map().entries(replicas).finish()
    }
}
