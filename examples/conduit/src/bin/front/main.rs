//! Conduit's REST routes: `conduit-front CREDENTIALS ADDRESS`. It stores nothing, so you can run several.
//!
//! Each route makes typed calls. The client finds the leader, and retries a call through a failover so that it takes effect once.

mod articles;
mod extract;
mod failure;
mod passwords;
mod users;

use std::env;

use axum::{
    Json, Router,
    routing::{delete, get, post},
};
use conduit::Conduit;
use maelstrom::Error;
use maelstrom_host::Client;
use serde_json::Value;
use tokio::net::TcpListener;

type Service = axum::extract::State<Client<Conduit>>;
type Reply = Result<Json<Value>, failure::Failure>;

#[tokio::main(flavor = "current_thread")]
async fn main() -> maelstrom::Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [credentials, address] = &arguments[..] else {
        return Err(Error::malformed_request("usage: conduit-front CREDENTIALS ADDRESS"));
    };

    let routes = Router::new()
        .route("/users", post(users::register))
        .route("/users/login", post(users::login))
        .route("/user", get(users::current).put(users::update))
        .route("/profiles/{username}", get(users::profile))
        .route("/profiles/{username}/follow", post(users::follow::<true>).delete(users::follow::<false>))
        .route("/articles", get(articles::list).post(articles::create))
        .route("/articles/feed", get(articles::feed))
        .route("/articles/{slug}", get(articles::get).put(articles::update).delete(articles::delete))
        .route(
            "/articles/{slug}/favorite",
            post(articles::favorite::<true>).delete(articles::favorite::<false>),
        )
        .route("/articles/{slug}/comments", get(articles::comments).post(articles::add_comment))
        .route("/articles/{slug}/comments/{id}", delete(articles::delete_comment))
        .route("/tags", get(articles::tags))
        .with_state(Client::connect(credentials).await?);

    let listener = TcpListener::bind(address).await?;
    println!("Conduit is at http://{}/api", listener.local_addr()?);
    Ok(axum::serve(listener, Router::new().nest("/api", routes)).await?)
}
