//! A typed client of a `lin-kv` cluster on NATS. It is an ordinary program, and knows only the protocol.
//!
//! `kv-client visits` adds one to the number in the key `visits`, and prints the sum. `NATS_URL` is the address of the server, and
//! `NATS_PASSWORD` the password of its user `client`.

#![forbid(unsafe_code)]

use std::env;

use maelstrom::{Error, ErrorCode, Result};
use maelstrom_nats::{Client, Options};

/// The requests of `lin-kv` that counting needs.
#[maelstrom::protocol]
trait Kv {
    #[rpc(reply(value))]
    fn read(&self, key: String) -> Result<u64>;

    #[rpc]
    fn cas(&mut self, key: String, from: u64, to: u64) -> Result<()>;
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let key = env::args().nth(1).ok_or_else(|| Error::malformed_request("usage: kv-client KEY"))?;
    let client = Client::<dyn Kv>::connect(Options::from_env()).await?;

    let increment = client.call(async move |kv| {
        loop {
            let value = kv.read(key.clone()).await?;

            match kv.cas(key.clone(), value, value + 1).await {
                // Another client was faster.
                Err(error) if error.code() == ErrorCode::PreconditionFailed => {}
                result => return result.map(|()| value + 1),
            }
        }
    });

    println!("{}", increment.await?);
    Ok(())
}
