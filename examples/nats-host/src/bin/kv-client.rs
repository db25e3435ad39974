//! A typed client of a `lin-kv` cluster behind `nats-host`. It is an ordinary program, and knows only the protocol.
//!
//! `kv-client visits` adds one to the number in the key `visits`, and prints the sum. `NATS_URL` is the address of the server, and
//! `NATS_PASSWORD` the password of its user `client`.

#![forbid(unsafe_code)]

use std::env;

use async_nats::{Client, ConnectOptions};
use maelstrom::{Error, ErrorCode, Result};

/// The requests of `lin-kv` that counting needs.
#[maelstrom::protocol]
trait Kv {
    #[rpc(reply(value))]
    fn read(&self, key: String) -> Result<u64>;

    #[rpc]
    fn cas(&mut self, key: String, from: u64, to: u64) -> Result<()>;
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), async_nats::Error> {
    let key = env::args().nth(1).ok_or("usage: kv-client KEY")?;
    let url = env::var("NATS_URL").unwrap_or_else(|_| "nats://127.0.0.1:4222".to_owned());
    let password = env::var("NATS_PASSWORD").map_err(|_| "NATS_PASSWORD is not set")?;
    let client = ConnectOptions::with_user_and_password("client".to_owned(), password).connect(url).await?;

    println!("{}", increment(&client, &key).await?);
    Ok(())
}

/// Adds one to a key that exists, and returns the sum.
async fn increment(client: &Client, key: &str) -> Result<u64> {
    loop {
        let KvPayload::ReadOk { value } = call(client, KvPayload::Read { key: key.into() }).await? else {
            return Err(Error::crash("the reply is not `read_ok`"));
        };

        match call(client, KvPayload::Cas { key: key.into(), from: value, to: value + 1 }).await {
            // Another client was faster.
            Err(error) if error.code() == ErrorCode::PreconditionFailed => {}
            result => return result.map(|_| value + 1),
        }
    }
}

async fn call(client: &Client, request: KvPayload) -> Result<KvPayload> {
    let subject = format!("request.{}", request.kind());
    let reply = client.request(subject, serde_json::to_vec(&request)?.into()).await;

    // Without a reply, the request may have been served.
    KvPayload::from_reply(&reply.map_err(Error::timeout)?.payload)
}
