//! Polls the hosts' status at each server that a host was given, on connections of its own.
//!
//! From its own server, a host can't distinguish a lost route from a stopped host, and each reconnection on
//! suspicion would cost open calls.

use std::{io, time::Duration};

use async_nats::ServerAddr;
use futures_util::future::join_all;
use maelstrom::NodeId;
use maelstrom_host::__private::{Report, Servers};
use tokio::{
    io::AsyncWriteExt,
    select,
    sync::Barrier,
    time::{sleep, timeout},
};

use super::{
    Handshake,
    handshake::{Input, Output},
    protocol::Operation,
};
use crate::{
    connection::Endpoint,
    host::reach::{Reach, Survey},
    subjects::new_reserved_inbox,
};

const LISTENING_TIME: Duration = Duration::from_millis(1_500);
/// A subscription takes a moment to reach the other servers, so the call is repeated.
const CALL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Clone)]
pub(in crate::host) struct Surveyor {
    pub(in crate::host) handshake: Handshake,
    pub(in crate::host) addresses: Vec<ServerAddr>,
    pub(in crate::host) status_poll: String,
    pub(in crate::host) node: NodeId,
}

impl Surveyor {
    pub(in crate::host) async fn survey(self) -> Survey {
        // All connections share the inbox, and publish their positions there.
        let inbox = new_reserved_inbox();
        let handshakes = Barrier::new(self.addresses.len());
        let visits = (0..self.addresses.len()).map(|position| self.visit(position, &inbox, &handshakes));
        let reaches = join_all(visits).await;

        // A whole URL may have a password.
        let names = self.addresses.iter().map(|address| format!("{}:{}", address.host(), address.port()));
        Survey(names.zip(reaches).collect())
    }

    async fn connect(&self, address: &ServerAddr) -> Option<(Input, Output)> {
        let server = Endpoint { address: address.clone(), tls_name: address.host().to_owned() };
        let (input, output, _) = self.handshake.perform_at(&server).await.ok()?;

        Some((input, output))
    }

    async fn visit(&self, position: usize, inbox: &str, handshakes: &Barrier) -> Option<Reach> {
        let Some((mut input, mut output)) = self.connect(&self.addresses[position]).await else {
            handshakes.wait().await;
            return None;
        };

        // The handshake with a silent server lasts longer than the others keep an idle connection, so the calls begin at once.
        let end = async {
            handshakes.wait().await;
            sleep(LISTENING_TIME).await;
        };
        let mut reach = Reach::default();

        select! {
            // The barrier counts this visit at its first poll.
            biased;
            () = end => {}
            _ = self.call(&mut output, position, inbox) => return None,
            _ = listen(&mut input, &mut reach) => return None,
        }

        timeout(CALL_INTERVAL, output.shutdown()).await.ok();
        Some(reach)
    }

    async fn call(&self, output: &mut Output, position: usize, inbox: &str) -> io::Result<()> {
        let position = position.to_string();
        let call = format!(
            "PONG\r\nPUB {inbox} {}\r\n{position}\r\nPUB {} {inbox} 0\r\n\r\n",
            position.len(),
            self.status_poll
        );
        output.write_all(format!("SUB {inbox} 1\r\n").as_bytes()).await?;

        loop {
            output.write_all(call.as_bytes()).await?;
            output.flush().await?;
            sleep(CALL_INTERVAL).await;
        }
    }
}

async fn listen(input: &mut Input, reach: &mut Reach) -> io::Result<()> {
    loop {
        let Operation::Message(message) = input.next().await? else { continue };

        if let Ok(position) = serde_json::from_slice(&message.payload) {
            reach.servers.insert(position);
        } else if let Ok(Report { node, servers, .. }) = serde_json::from_slice(&message.payload) {
            reach.hosts.insert(node, servers.as_ref().is_some_and(Servers::has_choice));
        }
    }
}
