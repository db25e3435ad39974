//! Protocols whose numbers of states are known from Stateright's examples, with the same clients.

// The protocols mirror the states of Stateright's examples, field by field.
#![allow(clippy::option_option, clippy::ref_option)]

pub mod abd;
pub mod paxos;

use maelstrom::Node;
use maelstrom_workbench::{Bounds, Simulation, TestCluster};
use serde::Serialize;

/// What clients ask: a register.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub struct Register {
    value: Option<char>,
}

#[maelstrom::node]
impl Register {
    #[rpc]
    fn put(&mut self, value: char) {
        self.value = Some(value);
    }

    #[rpc(reply(value))]
    fn get(&self) -> Option<char> {
        self.value
    }
}

/// Replies to it, also to requests that another node got.
#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum ToClient {
    PutOk { in_reply_to: u64 },
    GetOk { in_reply_to: u64, value: Option<char> },
}

/// Returns a test with clients that put a value of their own at one server, and then get it from the next one.
pub fn put_then_get<N: Node<Config = ()>>(servers: usize, clients: usize) -> Simulation<N> {
    let client = |client: usize| {
        async move |cluster: TestCluster<N>| {
            let [first, second] = [client, client + 1].map(|server| format!("n{}", server % servers));
            cluster.client_as::<Register>(&first).put(['A', 'B', 'C'][client]).await?;
            cluster.client_as::<Register>(&second).get().await?;
            Ok(())
        }
    };
    (0..clients).map(client).fold(Simulation::model::<Register>().nodes(servers), Simulation::scenario)
}

/// Returns a test in which one client puts a value, while another gets it from two servers in turn.
pub fn put_and_two_gets<N: Node<Config = ()>>() -> Simulation<N> {
    Simulation::model::<Register>()
        .nodes(3)
        .scenario(async |cluster| Ok(cluster.client_as::<Register>("n0").put('A').await?))
        .scenario(async |cluster| {
            cluster.client_as::<Register>("n1").get().await?;
            cluster.client_as::<Register>("n2").get().await?;
            Ok(())
        })
}

/// Stateright counts the messages of clients as steps.
pub fn bounds() -> Bounds {
    Bounds::default().remote_clients()
}
