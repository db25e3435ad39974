//! The NATS transport for an operator's commands.

use async_nats::{Message, StatusCode};
use bytes::Bytes;
use futures_util::{StreamExt, stream::LocalBoxStream};
use maelstrom::{Error, Result};
use maelstrom_host::__private::{Answer, OperatorTransport};

use crate::{
    connection::{Connection, Outgoing},
    options::Options,
    pieces::{self, Reassembler},
    subjects::{Subjects, new_reserved_inbox},
};

pub(crate) struct Transport {
    subjects: Subjects,
    /// The number of servers that it was given.
    servers: usize,
    connection: Connection,
}

impl Transport {
    pub(crate) async fn connect(options: &Options) -> Result<Self> {
        Ok(Self {
            subjects: options.subjects()?,
            servers: options.addresses()?.len(),
            connection: Connection::open(options, "operator").await?,
        })
    }
}

impl OperatorTransport for Transport {
    const UNCONNECTED: &str = "no NATS server has answered yet";

    async fn poll_status(&self) -> Result<LocalBoxStream<'static, Bytes>> {
        let inbox = new_reserved_inbox();
        let answers = self.connection.subscribe(inbox.clone()).await?;
        self.connection.publish(Outgoing::new(self.subjects.status_poll(), "").reply_to(inbox)).await?;

        Ok(answers.map(|answer| answer.payload).boxed_local())
    }

    async fn send(
        &self,
        node: &str,
        operation: &str,
        payload: Bytes,
    ) -> Result<LocalBoxStream<'static, Answer>> {
        let inbox = new_reserved_inbox();
        let answers = self.connection.subscribe(inbox.clone()).await?;
        let request = Outgoing::new(self.subjects.operation(operation, node), payload);
        pieces::publish(&self.connection, request.reply_to(inbox)).await?;

        let mut joiner = Reassembler::default();
        let read = move |piece: Message| match piece.status {
            Some(StatusCode::NO_RESPONDERS) => Answer::NoHost,
            _ => joiner.add(&piece).map_or(Answer::Progress, Answer::Reply),
        };
        Ok(answers.map(read).boxed_local())
    }

    fn session(&self) -> Option<u64> {
        self.connection.session()
    }

    fn why_silent(&self) -> Error {
        Error::temporarily_unavailable(format_args!(
            "no host of the service `{}` answers on `{}`: check `--service`, that a host runs, that this user is an operator, and the routes between the NATS servers",
            self.subjects.service(),
            self.subjects.status_poll()
        ))
    }

    fn ways(&self) -> usize {
        self.servers
    }

    async fn reconnect(&self) {
        self.connection.reconnect().await;
    }
}
