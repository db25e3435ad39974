//! An echo server with `tarpc`, over TCP and JSON: a baseline for clean builds.

use futures::StreamExt;
use tarpc::{
    context::Context,
    serde_transport::tcp,
    server::{BaseChannel, Channel},
    tokio_serde::formats::Json,
};

#[tarpc::service]
trait Echo {
    async fn echo(echo: String) -> String;
}

#[derive(Clone)]
struct Server;

impl Echo for Server {
    async fn echo(self, _: Context, echo: String) -> String {
        echo
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> std::io::Result<()> {
    let mut connections = tcp::listen("127.0.0.1:0", Json::default).await?;

    while let Some(connection) = connections.next().await {
        BaseChannel::with_defaults(connection?).execute(Server.serve()).for_each(|reply| reply).await;
    }
    Ok(())
}
