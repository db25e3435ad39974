//! A durable key-value store behind HTTP: `cargo run -- DIRECTORY PORT`, then `curl -X PUT localhost:PORT/key -d value`.

use axum::{
    Router,
    extract::{Path, State},
    http::StatusCode,
    routing::get,
};
use maelstrom::{
    Context, Error, ErrorCode, Result,
    host::{Host, HostClient, HostOptions},
};

#[derive(Default)]
struct Store;

#[maelstrom::node]
impl Store {
    #[rpc(reply(value))]
    fn read(&self, ctx: &Context, key: &str) -> Result<String> {
        ctx.storage().get(key)?.ok_or_else(|| Error::key_does_not_exist(key))
    }

    #[rpc]
    fn write(&self, ctx: &Context, key: &str, value: &str) -> Result<()> {
        ctx.storage().put(key, value)
    }
}

type Client = State<HostClient<Store>>;

async fn read(client: Client, Path(key): Path<String>) -> Result<String, StatusCode> {
    client.call(async move |store| store.read(&key).await).await.map_err(status)
}

async fn write(client: Client, Path(key): Path<String>, value: String) -> Result<(), StatusCode> {
    client.call(async move |store| store.write(&key, &value).await).await.map_err(status)
}

fn status(error: Error) -> StatusCode {
    match error.code() {
        ErrorCode::KeyDoesNotExist => StatusCode::NOT_FOUND,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let argument = |index, default: &str| std::env::args().nth(index).unwrap_or(default.into());
    let host = Host::<Store>::start(HostOptions::new("n1", argument(1, "data")))?;
    let app = Router::new().route("/{key}", get(read).put(write)).with_state(host.client());

    let listener = tokio::net::TcpListener::bind(format!("127.0.0.1:{}", argument(2, "8080"))).await?;
    println!("http://{}", listener.local_addr()?);

    // Without its node the server could only answer 500, so it exits, and a supervisor can restart it.
    tokio::select! {
        served = axum::serve(listener, app) => Ok(served?),
        outcome = host.ended() => outcome,
    }
}
