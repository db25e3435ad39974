//! Requests with an idempotency key, and the calls that send them.

use std::time::Duration;

use maelstrom::{
    Backoff, CallError, Context, Error, ErrorCode, Handle, Later, Part, RawMessage, Reply, Result,
    driver_api::untyped,
    engine::{Engine, EngineOptions},
    testing::{TestNode, Value, json},
};
use serde::{Deserialize, Serialize, Serializer};

const SECOND: Duration = Duration::from_secs(1);

#[derive(Debug, Serialize, Deserialize)]
struct SoldOut {
    runs: u64,
}

impl From<SoldOut> for Error {
    fn from(_: SoldOut) -> Self {
        Self::precondition_failed("sold out")
    }
}

struct Explosive;

impl Serialize for Explosive {
    fn serialize<S: Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
        panic!("in a reply")
    }
}

#[maelstrom::protocol]
trait Audit {
    #[rpc(reply(runs))]
    fn audit(&mut self) -> u64;
}

#[derive(Default)]
struct Annex;

#[maelstrom::node]
impl Annex {
    #[rpc(reply(runs))]
    fn enter(ctx: &Context<Self>) -> u64 {
        count(ctx)
    }

    #[rpc]
    fn refuse(ctx: &Context<Self>) -> Result<()> {
        Err(Error::abort(count(ctx)))
    }
}

/// A node whose handlers count their runs in the storage.
#[derive(Default)]
struct Shop {
    annex: Part<Annex>,
    deferred: Vec<Reply<u64>>,
    hesitations: u64,
}

#[maelstrom::node(parts(annex: Annex as "annex/"), protocols(Audit))]
impl Shop {
    #[rpc(reply(runs))]
    fn buy(ctx: &Context<Self>) -> u64 {
        count(ctx)
    }

    #[rpc(reply(runs))]
    async fn wait(_node: &Handle<Self>, ctx: &Context<Self>) -> u64 {
        let runs = count(ctx);
        ctx.sleep(3 * SECOND).await;
        runs
    }

    #[rpc(typed_error)]
    async fn regret(ctx: &Context<Self>) -> Result<(), SoldOut> {
        let runs = count(ctx);
        ctx.sleep(3 * SECOND).await;
        Err(SoldOut { runs })
    }

    #[rpc(reply(runs))]
    fn defer(&mut self, ctx: &Context<Self>, is_dropped: bool) -> Later<u64> {
        let (reply, later) = ctx.later();
        self.deferred.push(reply);

        ctx.after(SECOND, ShopEvent::Release { runs: count(ctx), is_dropped });
        later
    }

    #[event]
    fn release(&mut self, runs: u64, is_dropped: bool) {
        self.deferred.drain(..).filter(|_| !is_dropped).for_each(|reply| reply.send(runs));
    }

    #[rpc]
    async fn stumble(ctx: &Context<Self>) -> Result<()> {
        let runs = count(ctx);
        ctx.sleep(SECOND / 10).await;
        Err(Error::temporarily_unavailable(runs))
    }

    #[rpc(reply(runs))]
    fn hesitate(&mut self) -> Result<u64> {
        self.hesitations += 1;
        Some(self.hesitations)
            .filter(|runs| *runs > 2)
            .ok_or_else(|| Error::temporarily_unavailable("not yet"))
    }

    #[rpc(reply(text))]
    fn list(ctx: &Context<Self>, bytes: usize) -> String {
        count(ctx);
        "x".repeat(bytes)
    }

    #[rpc(peers_only, reply(runs))]
    fn confide(ctx: &Context<Self>) -> u64 {
        count(ctx)
    }

    #[rpc(reply(runs))]
    async fn order(ctx: &Context<Self>, retries: u32) -> Result<u64> {
        ctx.peer("n2").buy().at_most_once().retries(retries).backoff(Backoff::constant(SECOND)).await
    }

    #[rpc]
    async fn order_all(ctx: &Context<Self>) -> Result<()> {
        ctx.peers(["n2", "n3"]).buy().idempotency_key("all").at_most_once().all().await.map(drop)
    }

    #[fallback]
    fn other(ctx: &Context<Self>, message: &RawMessage<'_>) {
        let runs = count(ctx);

        match message.kind() {
            "panic" => panic!("in run {runs}"),
            "explode" => ctx.reply(&Explosive),
            "no_object" => ctx.reply(&runs),
            "ignore" => {}
            _ => ctx.reply(
                &json!({"type": "ok", "saw": message.body.payload, "in_reply_to": message.body.msg_id}),
            ),
        }
    }
}

#[maelstrom::handlers]
impl Audit for Shop {
    fn audit(&mut self, ctx: &Context<Self>) -> u64 {
        count(ctx)
    }
}

fn count<N: maelstrom::Node>(ctx: &Context<N>) -> u64 {
    ctx.storage().part("").append(&()).unwrap() + 1
}

fn shop() -> TestNode<Shop> {
    TestNode::new("n1", ["n1", "n2"])
}

fn runs(node: &TestNode<Shop>) -> u64 {
    node.storage().log_len()
}

fn keyed(key: &str, request: Value) -> Value {
    json!({"type": "$once", "key": key, "request": request})
}

fn once(kind: &str) -> Value {
    keyed("k", json!({"type": kind}))
}

#[test]
fn every_attempt_gets_the_first_reply_of_any_handler() {
    let kinds = [
        "buy",
        "wait",
        "regret",
        "audit",
        "annex/enter",
        "annex/refuse",
        "panic",
        "explode",
        "no_object",
        "other",
    ];
    let deferred =
        [false, true].map(|is_dropped| keyed("k", json!({"type": "defer", "is_dropped": is_dropped})));

    for request in kinds.map(once).into_iter().chain(deferred) {
        let mut node = shop().allow_failures();
        let first = node.start_request("c1", &request);
        let meanwhile = node.start_request("c2", &request);
        node.advance(5 * SECOND);

        let afterwards = node.start_request("c3", &request);
        node.restart();
        let after_restart = node.start_request("n2", &request);

        let expected = format!("{:?}", node.reply(first).unwrap());
        for retry in [meanwhile, afterwards, after_restart] {
            assert_eq!(format!("{:?}", node.reply(retry).unwrap()), expected);
        }
        assert_eq!(runs(&node), 1, "{request}");
        assert!(!node.writes().to_string().contains("in_reply_to"), "{request}");
    }
}

#[test]
fn a_handler_that_never_replied_does_not_begin_again() {
    for request in [once("wait"), once("ignore"), keyed("k", json!({"type": "defer", "is_dropped": false}))] {
        let mut node = shop();
        node.start_request("c1", &request);
        node.restart();

        let error = node.request(&request).unwrap_err();
        assert!(!error.is_definite() && error.text().contains("cut short by a crash"), "{error}");
        assert_eq!(runs(&node), 1);
    }
}

#[test]
fn two_requests_with_one_id_keep_their_own_replies() {
    let mut node = shop();
    for (key, kind) in [("slow", "wait"), ("fast", "buy")] {
        let body = json!({"type": "$once", "key": key, "request": {"type": kind}, "msg_id": 99});
        node.receive_line(json!({"src": "c1", "dest": "n1", "body": body}).to_string());
    }
    node.advance(5 * SECOND);

    assert_eq!(node.request(keyed("slow", json!({"type": "wait"}))).unwrap()["runs"], 1);
}

#[test]
fn a_retry_that_cannot_wait_gets_an_indefinite_error() {
    let mut node = shop();
    let waiting = [(); 17].map(|()| node.start_request("c1", once("wait")));
    assert_eq!(node.request(once("wait")).unwrap_err().code(), ErrorCode::Timeout);

    node.advance(5 * SECOND);
    assert!(waiting.into_iter().all(|request| node.reply(request).unwrap().is_ok()));
}

#[test]
fn a_key_belongs_to_one_request_however_that_is_written() {
    let is_same = |first: &str, second: &str| {
        let mut node = shop();
        for request in [first, second] {
            let body = format!(r#"{{"type":"$once","key":"k","request":{request},"msg_id":99}}"#);
            node.receive_line(format!(r#"{{"src":"c1","dest":"n1","body":{body}}}"#));
        }

        assert_eq!(runs(&node), 1);
        node.sent().iter().all(|reply| reply.body.payload["code"] != 12)
    };
    let buying = |item: &str| format!(r#"{{"type":"buy","item":{item}}}"#);
    let deep = |core: &str| format!("{}{core}{}", "[".repeat(10_000), "]".repeat(10_000));

    let respelled = r#"{ "item": [ {"b": "\u00e9", "\u0061": 1} ], "msg_id": 4, "type": "buy" }"#;
    assert!(is_same(&buying(r#"[{"a":1,"b":"é"}]"#), respelled));
    assert!(!is_same(r#"{"type":"wait"}"#, r#"{"type":"buy"}"#));

    for [one, other] in [
        ["[1,2]", "[2,1]"],
        ["[[1],2]", "[[1,2]]"],
        ["[]", "{}"],
        ["1", r#""1""#],
        [r#"{"a":1,"b":2}"#, r#"{"a":2,"b":1}"#],
        ["100000000000000000000001", "100000000000000000000002"],
        [&deep("1"), &deep("2")],
    ] {
        assert!(!is_same(&buying(one), &buying(other)), "{one:.40}");
    }
}

#[test]
fn a_malformed_keyed_request_runs_nothing() {
    let mut node = shop();
    let bad_keys = [String::new(), "k".repeat(256)].map(|key| keyed(&key, json!({"type": "buy"})));
    let bad_types = ["init", "$once", "$reliable", &"t".repeat(5_000)].map(once);

    for request in
        bad_keys.into_iter().chain(bad_types).chain([keyed("k", json!(7)), json!({"type": "$once"})])
    {
        assert_eq!(node.request(&request).unwrap_err().code(), ErrorCode::MalformedRequest, "{request}");
    }
    node.send("c1", once("buy"));

    assert!(node.writes().is_empty());
}

#[test]
fn a_handler_sees_only_the_request_whatever_its_fields_are_called() {
    let request = json!({"type": "other", "key": 1, "request": 2, "$once": 3});

    assert_eq!(shop().request(&request).unwrap()["saw"], request);
    assert_eq!(shop().request(keyed("k", request.clone())).unwrap()["saw"], request);
}

#[test]
fn a_key_gets_a_client_neither_a_handler_nor_a_reply_that_is_for_peers() {
    let mut node = shop();
    assert_eq!(node.request(once("confide")).unwrap_err().fields()["peers_only"], true);

    let of_peer = node.start_request("n2", once("confide"));
    assert_eq!(node.reply(of_peer).unwrap().unwrap()["runs"], 1);
    assert_eq!(node.request(once("confide")).unwrap_err().fields()["peers_only"], true);
}

#[test]
fn a_huge_reply_is_sent_but_not_stored() {
    let mut node = shop();
    let request = keyed("k", json!({"type": "list", "bytes": 1 << 20}));
    node.request(&request).unwrap();

    assert_eq!(node.request(&request).unwrap_err().code(), ErrorCode::Crash);
    assert_eq!(runs(&node), 1);
}

#[test]
fn large_replies_give_way_to_new_keys_also_after_a_restart() {
    let mut node = shop();
    node.request(once("buy")).unwrap();
    let list = |key: &str| keyed(key, json!({"type": "list", "bytes": 1_000_000}));
    node.request(list("0")).unwrap();

    // Copying the entry is faster than making as many requests.
    let entries = node.storage().part("$once/keys");
    let entry: Box<serde_json::value::RawValue> = entries.get("00000000/0").unwrap().unwrap();
    for key in 1..135 {
        entries.put(&format!("00000000/{key}"), &entry).unwrap();
    }
    node.restart();

    assert_eq!(node.request(keyed("new", json!({"type": "buy"}))).unwrap()["runs"], 3);
    assert_eq!(node.request(once("buy")).unwrap()["runs"], 1);
    assert_eq!(node.request(list("0")).unwrap_err().code(), ErrorCode::Crash);
    node.request(list("1")).unwrap();
    assert_eq!(runs(&node), 3);
}

#[test]
fn the_stored_form_stays_as_it_is() {
    let mut node = shop();
    node.advance(30 * SECOND);
    node.request(keyed("k", json!({"type": "buy", "items": [{"tea": 2}, "cup"]}))).unwrap();

    let records: Vec<String> = node.writes().records().iter().map(ToString::to_string).collect();
    let expected = [
        r#"["part","$durable/parts",["put","",{"annex":"part"}]]"#,
        r#"["part","$once",["put","version",1]]"#,
        r#"["part","$once",["put","period",1]]"#,
        r#"["append",null]"#,
        r#"["part","$once/keys",["put","00000001/k",["fc28b1f458f9a32f",{"type":"buy_ok","runs":1}]]]"#,
    ];
    assert_eq!(records, expected);
}

#[test]
fn keys_of_a_newer_release_stop_only_keyed_requests() {
    let mut node = shop();
    node.storage().part("$once").put("version", &2).unwrap();
    node.restart();

    assert_eq!(node.request(once("buy")).unwrap_err().code(), ErrorCode::Crash);
    assert_eq!(node.request(json!({"type": "buy"})).unwrap()["runs"], 1);
}

#[test]
fn keys_show_in_no_listing_timer_or_warning() {
    let mut node = TestNode::<Annex>::new("n1", ["n1"]);
    node.request(once("enter")).unwrap();
    assert_eq!(node.deadline(), None);

    node.restart();
    assert_eq!((node.storage().keys(), node.logs()), (vec![], vec![]));
}

#[test]
fn a_key_outlasts_a_stall_but_not_an_hour() {
    let mut node = shop();
    node.request(once("buy")).unwrap();

    node.advance(600 * SECOND);
    assert_eq!(node.request(once("buy")).unwrap()["runs"], 1);

    node.advance(3_000 * SECOND);
    assert_eq!(node.request(once("buy")).unwrap()["runs"], 2);
}

#[test]
fn a_node_that_keeps_restarting_still_forgets_keys() {
    let mut node = shop();

    for key in 0..20 {
        node.advance(31 * SECOND);
        node.run(async |shop| shop.buy().idempotency_key(key).await).unwrap();
        node.restart();
    }
    assert_eq!(node.storage().part("$once/keys").keys().len(), 5);
}

#[test]
fn a_typed_error_reaches_a_call_that_has_retried() {
    let result = shop().run(async |shop| shop.regret().at_most_once().retries(5).await);
    assert!(matches!(result, Err(CallError::Handler(SoldOut { runs: 1 }))), "{result:?}");
}

#[test]
fn a_retry_after_error_11_runs_the_handler() {
    assert_eq!(shop().run(async |shop| shop.hesitate().at_most_once().retries(2).await).unwrap(), 3);
}

#[test]
fn a_handler_that_has_waited_does_not_begin_again_after_error_11() {
    let error = shop().run(async |shop| shop.stumble().at_most_once().retries(2).await).unwrap_err();

    assert_eq!(error.text(), "1");
}

#[test]
fn each_call_of_each_client_has_its_own_key() {
    let mut node = shop();

    for expected in [2, 4] {
        let runs = node.run(async |shop| {
            shop.annex().enter().at_most_once().await?;
            shop.annex().enter().at_most_once().await
        });
        assert_eq!(runs.unwrap(), expected);
    }
}

#[test]
fn a_call_keeps_its_key_for_a_minute_and_a_restarted_caller_has_another() {
    let mut node = shop();
    let order = node.start_request("c1", json!({"type": "order", "retries": 1_000}));
    node.advance(600 * SECOND);

    let attempts = node.sent();
    assert_eq!(attempts.len(), 31);
    assert!(attempts.iter().all(|attempt| attempt.body.payload == attempts[0].body.payload));
    assert_eq!(node.reply(order).unwrap().unwrap_err().code(), ErrorCode::Timeout);

    node.restart();
    node.start_request("c1", json!({"type": "order", "retries": 0}));
    assert_ne!(node.sent()[0].body.payload["key"], attempts[0].body.payload["key"]);
}

#[test]
fn the_refusal_of_a_retry_is_not_definite() {
    for code in [1, 10, 11, 12] {
        let mut node = shop();
        let order = node.start_request("c1", json!({"type": "order", "retries": 1}));
        node.advance(2 * SECOND);

        let retry = node.sent().remove(1);
        node.answer_error(&retry, &Error::new(code.into(), "no"));
        assert!(!node.reply(order).unwrap().unwrap_err().is_definite());
    }
}

#[test]
fn a_given_key_goes_to_each_of_several_nodes() {
    let mut node = shop();
    node.start_request("c1", json!({"type": "order_all"}));

    let sent: Vec<Value> = node.sent().into_iter().map(|request| request.body.payload).collect();
    assert_eq!(sent, vec![keyed("all", json!({"type": "buy"})); 2]);
}

#[test]
fn a_waiting_retry_is_part_of_what_the_model_checker_hashes() {
    let mut engine = Engine::<Shop>::new((), EngineOptions::new(0).fingerprints(false));
    let mut hashes_after = |mut body: Value, msg_id: u64| {
        body["msg_id"] = msg_id.into();
        engine.receive_str(Duration::ZERO, &json!({"src": "c1", "dest": "n1", "body": body}).to_string());
        untyped(&engine).hash_runtime(Duration::ZERO).unwrap()
    };
    hashes_after(json!({"type": "init", "node_id": "n1", "node_ids": ["n1"]}), 0);

    assert_ne!(hashes_after(once("wait"), 1), hashes_after(once("wait"), 2));
}
