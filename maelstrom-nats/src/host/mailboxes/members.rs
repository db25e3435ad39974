//! Attends to the members' connection, also while the host's loop is busy.

use std::sync::Arc;

use async_nats::{Event, Message, Subscriber};
use futures_util::{StreamExt, stream::SelectAll};
use tokio::{
    select,
    sync::{Notify, mpsc},
};
use tracing::{info, warn};

use crate::{
    budget::{Budget, Reservation},
    connection::Connection,
    host::log::Rare,
};

/// Further messages of nodes are dropped, while the host is busy.
const MAX_UNREAD_BYTES: usize = 128 << 20;

pub(super) fn log_event(event: &Event) {
    match event {
        // A failed attempt has no useful text, and a full subscription would get a line for each message.
        Event::ClientError(_) | Event::SlowConsumer(_) | Event::Closed => {}
        Event::Connected => info!("NATS: {event}"),
        _ => warn!("NATS: {event}"),
    }
}

/// Moves messages from the library's queues, which only count them, into one that is bounded in bytes.
pub(super) async fn read(
    connection: Connection,
    mut subscribers: SelectAll<Subscriber>,
    lame_duck: Arc<Notify>,
    messages: mpsc::UnboundedSender<(Message, Reservation)>,
) {
    let unread = Budget::new(MAX_UNREAD_BYTES);
    let mut losses = Rare::default();

    loop {
        select! {
            () = messages.closed() => return,
            () = lame_duck.notified() => connection.leave_server().await,
            message = subscribers.next() => {
                let Some(message) = message else { return };

                match unread.try_reserve(message.length) {
                    Some(reservation) => _ = messages.send((message, reservation)),
                    None => losses.log("a message from a node was dropped, because the host is a slow consumer"),
                }
            }
        }
    }
}
