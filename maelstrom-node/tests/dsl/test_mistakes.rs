//! Tests that a misused `TestNode` panics with the location of the calling test.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    panic::{self, AssertUnwindSafe},
    sync::Once,
    time::Duration,
};

use maelstrom::{
    Context, Error, Result,
    testing::{TestNode, json},
};

use crate::start;

struct Store;

#[maelstrom::node]
impl Store {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        if ctx.storage().contains("broken") { Err(Error::abort("on purpose")) } else { Ok(Self) }
    }

    #[rpc]
    async fn write(ctx: &Context<Self>) -> Result<()> {
        ctx.lin_kv().write("key", 7).await
    }

    #[rpc]
    fn send_nan(ctx: &Context<Self>) {
        ctx.send("n2", &f64::NAN);
    }

    #[message]
    fn note(ctx: &Context<Self>) {
        ctx.peer("n2").note();
    }

    #[message]
    async fn spin(ctx: &Context<Self>) {
        loop {
            ctx.sleep(Duration::ZERO).await;
        }
    }
}

thread_local! {
    static LAST_PLACE: RefCell<String> = RefCell::default();
}

/// Returns the text of a panic, which must name the line that calls this function.
#[track_caller]
fn panic_of<T>(mistake: impl FnOnce() -> T) -> String {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let previous = panic::take_hook();

        panic::set_hook(Box::new(move |info| {
            LAST_PLACE.set(info.location().map_or_default(place));
            previous(info);
        }));
    });

    let payload = panic::catch_unwind(AssertUnwindSafe(mistake)).err().expect("the mistake panics");
    assert_eq!(LAST_PLACE.take(), place(panic::Location::caller()));
    *payload.downcast().expect("the text is formatted")
}

fn place(location: &panic::Location<'_>) -> String {
    format!("{}:{}", location.file(), location.line())
}

#[test]
fn a_request_without_a_reply_names_the_awaited_node() {
    assert_eq!(
        panic_of(|| start::<Store>().request(json!({"type": "write"}))),
        "no reply yet: use `start_request` and `reply` for a handler that waits, and `send` for a `#[message]`. \
         The node waits for lin-kv: take the call from `sent`, and `answer` it"
    );
}

#[test]
fn a_node_before_init_panics_at_the_test() {
    let mut node = TestNode::<Store>::before_handshake((), 0);

    panic_of(|| _ = node.state());
    panic_of(|| _ = node.state_mut());
    panic_of(|| node.run(async |_| {}));
}

#[test]
fn a_wrong_message_panics_at_the_test() {
    let mut node = start::<Store>();
    node.send("c1", json!({"type": "note"}));
    let one_way = node.sent().remove(0);

    panic_of(|| node.answer(&one_way, json!({"type": "note_ok"})));
    panic_of(|| node.answer_error(&one_way, &Error::abort("no")));
    panic_of(|| node.send("c1", BTreeMap::from([((1, 2), 3)])));
}

#[test]
fn a_failure_of_the_node_panics_at_the_test() {
    panic_of(|| start::<Store>().start_request("c1", json!({"type": "send_nan"})));
    panic_of(|| start::<Store>().run(async |store| store.send_nan().await));

    let mut node = start::<Store>();
    node.send("c1", json!({"type": "spin"}));
    panic_of(|| node.advance(Duration::from_secs(1)));

    node.storage().put("broken", &true).unwrap();
    panic_of(|| node.restart());
}
