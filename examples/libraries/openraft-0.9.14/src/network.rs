//! The library's transport: each of its requests is a call of a handler in `node.rs`.

use maelstrom::{Error, NodeId};
use maelstrom_tokio::Remote;
use openraft::{
    EmptyNode, RaftNetwork, RaftNetworkFactory,
    error::{Fatal, RaftError, ReplicationClosed, StreamingError, Unreachable},
    network::RPCOption,
};

use crate::{
    OpenraftKv,
    names::name_of,
    types::{
        AppendRequest, AppendResponse, Snapshot, SnapshotResponse, Types, Vote, VoteRequest, VoteResponse,
    },
};

type RpcError = openraft::error::RPCError<u64, EmptyNode, RaftError<u64>>;

pub(crate) struct Network(pub(crate) Remote<OpenraftKv>);

pub(crate) struct Connection {
    node: Remote<OpenraftKv>,
    peer: NodeId,
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, peer: u64, _: &EmptyNode) -> Connection {
        Connection { node: self.0.clone(), peer: name_of(peer) }
    }
}

impl RaftNetwork<Types> for Connection {
    async fn append_entries(
        &mut self,
        request: AppendRequest,
        option: RPCOption,
    ) -> Result<AppendResponse, RpcError> {
        let call = self.node.call(|ctx| ctx.peer(&self.peer).append(request).timeout(option.hard_ttl()));
        Ok(call.await.map_err(unreachable)?)
    }

    async fn vote(&mut self, request: VoteRequest, option: RPCOption) -> Result<VoteResponse, RpcError> {
        let call = self.node.call(|ctx| ctx.peer(&self.peer).vote(request).timeout(option.hard_ttl()));
        Ok(call.await.map_err(unreachable)?)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        Snapshot { snapshot, .. }: Snapshot,
        _cancel: impl Future<Output = ReplicationClosed>,
        option: RPCOption,
    ) -> Result<SnapshotResponse, StreamingError<Types, Fatal<u64>>> {
        let call =
            self.node.call(|ctx| ctx.peer(&self.peer).install(vote, *snapshot).timeout(option.hard_ttl()));
        Ok(call.await.map_err(unreachable)?)
    }
}

/// The library pauses before it tries such a peer again.
fn unreachable(error: Error) -> Unreachable {
    Unreachable::new(&error)
}
