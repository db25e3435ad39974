//! Tests that an `Err` is an error reply, however its type is spelt.

use std::{error::Error as StdError, fmt, num::ParseIntError};

use maelstrom::{CallError, Context, Error, ErrorCode, Later, testing::json};
use serde::{Deserialize, Serialize};
use test_support::time::ms;

use crate::start;

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Refusal {
    Mismatch { actual: u64 },
}

impl From<Refusal> for Error {
    fn from(_: Refusal) -> Self {
        Self::precondition_failed("mismatch")
    }
}

type Answer<T> = Result<T, Refusal>;
type Count = Answer<u64>;
type Swapped<E, T> = Result<T, E>;

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct SearchResult<T> {
    hit: T,
}

fn answer<T>(ok: bool, value: T) -> Answer<T> {
    if ok { Ok(value) } else { Err(Refusal::Mismatch { actual: 4 }) }
}

fn completed<T>(ctx: &Context<Store>, value: T) -> Later<T> {
    let (reply, later) = ctx.later();
    reply.send(value);
    later
}

struct Store {
    name: String,
}

#[maelstrom::node]
impl Store {
    #[init]
    fn new() -> Answer<Self> {
        answer(true, Self { name: "store".into() })
    }

    #[rpc]
    fn unit(&self, ok: bool) -> Answer<()> {
        answer(ok, ())
    }

    #[rpc(reply(count))]
    fn count(&self, ok: bool) -> Count {
        answer(ok, 1)
    }

    #[rpc(reply(count))]
    fn swapped(&self, ok: bool) -> Swapped<Refusal, u64> {
        answer(ok, 2)
    }

    #[rpc(reply(name))]
    async fn borrowed(&self, ctx: &Context<Self>, ok: bool) -> Answer<&str> {
        answer(ok, ())?;
        ctx.sleep(ms(1)).await;
        Ok(&self.name)
    }

    #[rpc(reply(a, b))]
    fn pair(&self, ok: bool) -> Answer<(u8, u8)> {
        answer(ok, (3, 4))
    }

    #[rpc(reply(count))]
    fn around_later(&self, ctx: &Context<Self>, ok: bool) -> Answer<Later<u64>> {
        answer(ok, completed(ctx, 5))
    }

    #[rpc(reply(count))]
    fn within_later(&self, ctx: &Context<Self>, ok: bool) -> Later<Count> {
        completed(ctx, answer(ok, 6))
    }

    #[rpc]
    fn spelt_later(&self, ctx: &Context<Self>, ok: bool) -> Later<Result<(), Refusal>> {
        completed(ctx, answer(ok, ()))
    }

    #[message]
    fn one_way(&self, ok: bool) -> Answer<()> {
        answer(ok, ())
    }

    #[rpc]
    fn search(&self) -> SearchResult<u8> {
        SearchResult { hit: 7 }
    }

    #[rpc(reply(count), typed_error)]
    fn typed(&self, ok: bool) -> Count {
        answer(ok, 8)
    }

    #[rpc(reply(count))]
    async fn forward(&self, ctx: &Context<Self>) -> maelstrom::Result<u64> {
        Ok(ctx.peer("n2").typed(false).await?)
    }

    #[rpc(reply(number))]
    fn boxed(&self, text: &str) -> Result<u8, Box<dyn StdError>> {
        if text.is_empty() {
            return Err(Error::key_does_not_exist("empty").into());
        }
        Ok(text.parse().map_err(BadPort)?)
    }

    #[rpc(reply(number))]
    fn any(&self, text: &str) -> anyhow::Result<u8> {
        anyhow::Context::context(text.parse().map_err(BadPort), "connecting")
    }
}

#[derive(Debug)]
struct BadPort(ParseIntError);

impl fmt::Display for BadPort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("bad port")
    }
}

impl StdError for BadPort {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        Some(&self.0)
    }
}

#[test]
fn the_error_of_an_alias_is_an_error_reply() {
    for kind in [
        "unit",
        "count",
        "swapped",
        "borrowed",
        "pair",
        "around_later",
        "within_later",
        "spelt_later",
        "one_way",
    ] {
        let error = start::<Store>().request(json!({"type": kind, "ok": false})).expect_err(kind);
        assert_eq!(json!(error), json!({"type": "error", "code": 22, "text": "mismatch"}));
    }
}

#[test]
fn the_value_of_an_alias_reaches_the_caller() -> maelstrom::Result<()> {
    let mut node = start::<Store>();
    assert_eq!(node.request(json!({"type": "unit", "ok": true}))?, json!({"type": "unit_ok"}));

    node.run(async |store| {
        let () = store.unit(true).await?;
        let () = store.spelt_later(true).await?;
        assert_eq!(store.count(true).await?, 1);
        assert_eq!(store.swapped(true).await?, 2);
        assert_eq!(store.borrowed(true).await?, "store");
        assert_eq!(store.pair(true).await?, (3, 4));
        assert_eq!(store.around_later(true).await?, 5);
        assert_eq!(store.within_later(true).await?, 6);
        assert_eq!(store.search().await?, SearchResult { hit: 7 });
        assert_eq!(store.typed(true).await?, 8);
        Ok(())
    })
}

#[test]
fn a_typed_error_reaches_the_caller() {
    let result = start::<Store>().run(async |store| store.typed(false).await);
    assert!(matches!(result, Err(CallError::Handler(Refusal::Mismatch { actual: 4 }))), "{result:?}");
}

#[test]
fn the_errors_of_a_typed_call_are_forwarded_whole() {
    let typed =
        json!({"type": "error", "code": 22, "text": "mismatch", "detail": {"Mismatch": {"actual": 4}}});
    let other = json!({"type": "error", "code": 13, "text": "panicked"});

    for error in [typed, other] {
        let mut node = start::<Store>();
        let request = node.start_request("c1", json!({"type": "forward"}));
        let call = node.sent().remove(0);
        node.answer(&call, &error);

        assert_eq!(json!(node.reply(request).unwrap().unwrap_err()), error);
    }
}

#[test]
fn a_dynamic_error_is_a_crash_with_its_chain() {
    for (kind, expected) in [
        ("boxed", "crash (13): bad port: invalid digit found in string"),
        ("any", "crash (13): connecting: bad port: invalid digit found in string"),
    ] {
        let error = start::<Store>().request(json!({"type": kind, "text": "x"})).unwrap_err();
        assert_eq!(error.to_string(), expected);
    }
}

#[test]
fn a_box_does_not_change_the_code_of_an_error() {
    let error = start::<Store>().request(json!({"type": "boxed", "text": ""})).unwrap_err();
    assert_eq!(error.code(), ErrorCode::KeyDoesNotExist);
}
