//! The store and its typed clients, as a user's program. `../build` builds it with each commit that is measured.
//!
//! Without arguments it is the node. With a client's credentials and a `Load`, it makes the calls and prints their `Figures`.

mod load;
mod store;

use std::env;

use futures_util::future::try_join_all;
use maelstrom_host::Client;
use maelstrom_replicated::Replicated;

use crate::{
    load::{Figures, Load},
    store::Store,
};

fn main() -> maelstrom::Result<()> {
    let arguments: Vec<String> = env::args().collect();
    let [_, credentials, load] = &arguments[..] else {
        return maelstrom::run::<Replicated<Store>>();
    };

    let load = serde_json::from_str(load).expect("the benchmark passes a load");
    let runtime = tokio::runtime::Builder::new_current_thread().build().expect("it needs no resources");
    let figures = runtime.block_on(measure(credentials, load));

    println!("{}", serde_json::json!(figures));
    Ok(())
}

async fn measure(credentials: &str, load: Load) -> Figures {
    let clients = (0..load.clients()).map(|_| Client::<Store>::connect(credentials));
    let clients = try_join_all(clients).await.expect("the hosts are up");

    load.measure(&clients, async |client, key, value| {
        let reply = client.call(async move |store| store::call(store, load.operation, key, value).await);
        reply.await.expect("no call fails");
    })
    .await
}
