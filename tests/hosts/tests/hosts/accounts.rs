//! Tests of the isolation between the accounts of `nats.conf`. The test itself answers in place of a host.

use std::time::Duration;

use crate::support::{CLIENT_PASSWORD, CONFIGURATION, NODE_PASSWORD, OTHER_PASSWORD, Server};
use async_nats::{Client, ConnectOptions, Message, Subscriber};
use futures_util::StreamExt;
use tokio::time::timeout;

trials![a_client_gets_only_its_own_replies];

async fn connect(server: &Server, user: &str, password: &str) -> Client {
    let options = ConnectOptions::with_user_and_password(user.to_owned(), password.to_owned());
    options.retry_on_initial_connect().connect(&server.url).await.unwrap()
}

async fn next(subscriber: &mut Subscriber) -> Message {
    timeout(Duration::from_secs(60), subscriber.next()).await.unwrap().unwrap()
}

async fn a_client_gets_only_its_own_replies() {
    let server = Server::with_configuration("accounts", &CONFIGURATION.replace("# other:", "other:"));
    let node = connect(&server, "node", NODE_PASSWORD).await;

    // Receiving our own message proves that the server has registered the subscription.
    let mut requests = node.subscribe("request.>").await.unwrap();
    node.publish("request.ready", "".into()).await.unwrap();
    next(&mut requests).await;

    let mut clients = Vec::new();
    for (user, password) in [("client", CLIENT_PASSWORD), ("other", OTHER_PASSWORD)] {
        let client = connect(&server, user, password).await;
        let replies = client.subscribe("_INBOX.>").await.unwrap();
        clients.push((user, client, replies));
    }

    // Replies arrive in order, so one for the other client would come before the next own one.
    for _ in 0..3 {
        for (user, client, replies) in &mut clients {
            client.publish_with_reply("request.read", "_INBOX.same", (*user).into()).await.unwrap();

            let request = next(&mut requests).await;
            node.publish(request.reply.unwrap(), request.payload).await.unwrap();
            assert_eq!(next(replies).await.payload, *user);
        }
    }
}
