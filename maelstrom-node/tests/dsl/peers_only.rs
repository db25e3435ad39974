//! Tests of `peers_only`: which messages each use of it restricts, and which senders it refuses.

use std::{cell::Cell, collections::BTreeSet};

use maelstrom::{
    Context, ErrorCode, Gossip, Node, Part, RawMessage, Result, describe,
    host::{Host, HostOptions},
    testing::{TestNode, json},
};
use proptest::prelude::*;

use crate::start;

/// All types that the nodes of `placements!` handle. The last is for a `#[fallback]`.
const TYPES: [&str; 9] =
    ["own", "a.middle", "a.b.vote", "a.b.elect", "a.b.tell", "a.b.module", "a.b.get", "a.b.put", "a.b.other"];

thread_local! {
    static HAS_RUN: Cell<bool> = const { Cell::new(false) };
}

fn run() {
    HAS_RUN.set(true);
}

/// Makes the same three nested nodes for each line, with a mark in another place, and tests that it closes the given types.
macro_rules! placements {
    ($($name:ident: $(handler($handler:tt))? $(one_way($one_way:tt))? $(method($method:tt))? $(protocol($protocol:tt))?
        $(module($module:tt))? $(inner($($inner:tt)*))? $(middle($($middle:tt)*))? $(replacement($replacement:tt))?
        $(outer($($outer:tt)*))? => $closed:expr;)*) => {$(
        mod $name {
            use super::*;

            #[maelstrom::protocol($($protocol)?)]
            trait Kv {
                #[rpc]
                fn get(&self) -> Result<()>;

                #[rpc($($method)?)]
                fn put(&self) -> Result<()>;
            }

            #[derive(Default)]
            struct Inner;

            #[maelstrom::node(protocols(Kv), handlers(more), $($($inner)*)?)]
            impl Inner {
                #[rpc(alias = "elect", $($handler)?)]
                fn vote() {}

                #[cfg_attr(test, message($($one_way)?))]
                #[cfg_attr(not(test), message(peers_only))]
                fn tell() {
                    run();
                }

                #[cfg(not(test))]
                #[rpc(peers_only)]
                fn other() {}

                #[fallback]
                fn rest(_message: &RawMessage<'_>) {
                    run();
                }
            }

            #[maelstrom::handlers]
            impl Kv for Inner {
                #[fallback]
                fn any(_request: KvPayload) -> Result<KvPayload> {
                    run();
                    Ok(KvPayload::GetOk)
                }
            }

            mod more {
                #[maelstrom::handlers($($module)?)]
                impl super::Inner {
                    #[rpc]
                    fn module() {
                        super::run();
                    }
                }
            }

            #[derive(Default)]
            struct Middle {
                inner: Part<Inner>,
            }

            #[maelstrom::node(parts(inner: Inner as "b."), $($($middle)*)?)]
            impl Middle {
                #[rpc(name = "middle")]
                fn between() {
                    run();
                }

                #[rpc(overrides = inner, alias = "elect", $($replacement)?)]
                fn vote() {
                    run();
                }
            }

            #[derive(Default)]
            struct Outer {
                middle: Part<Middle>,
            }

            #[maelstrom::node(extends(middle: Middle as "a."), $($($outer)*)?)]
            impl Outer {
                #[rpc]
                fn own() {
                    run();
                }

                #[rpc(overrides = middle, name = "b.module", reply = "module_ok")]
                fn module() {
                    run();
                }
            }

            #[test]
            fn closes_exactly_its_messages() {
                assert_closed::<Outer>(&$closed);
            }
        }
    )*};
}

placements! {
    no_mark: => [];
    an_overridden_handler: handler(peers_only) => ["a.b.vote", "a.b.elect"];
    an_override: replacement(peers_only) => ["a.b.vote", "a.b.elect"];
    a_one_way_message: one_way(peers_only) => ["a.b.tell"];
    a_method_of_a_protocol: method(peers_only) => ["a.b.put"];
    a_protocol: protocol(peers_only) => ["a.b.get", "a.b.put"];
    a_module: module(peers_only) => ["a.b.module"];
    a_list: inner(peers_only(kv, more)) => ["a.b.module", "a.b.get", "a.b.put"];
    a_part: inner(peers_only) => TYPES[2..];
    a_listed_part: middle(peers_only(inner)) => TYPES[2..];
    an_extended_part: outer(peers_only(middle)) => TYPES[1..];
    a_node: outer(peers_only) => TYPES;
}

fn assert_closed<N: Node<Config = ()>>(closed: &[&str]) {
    let description = describe::<N>().to_string();
    let (_, of_peers) = description.split_once("\nOnly for peers").unwrap_or_default();

    for kind in TYPES {
        let is_closed = closed.contains(&kind);

        assert_eq!(refuses(&mut start::<N>(), "c1", kind), is_closed, "{kind}");
        assert!(!refuses(&mut start::<N>(), "n2", kind), "{kind}");
        assert_eq!(of_peers.lines().any(|line| line == kind), is_closed && kind != "a.b.other", "{kind}");
    }

    let unknown = start::<N>().request(json!({"type": "unknown"})).expect_err("nothing handles it");
    assert_eq!(unknown.text(), "this node has no handler for `unknown`");
}

/// Sends a message with and without an id. Either its handler runs both times, or the refusal is answered and logged.
fn refuses<N: Node>(node: &mut TestNode<N>, sender: &str, kind: &str) -> bool {
    let text = format!("not-supported (10): `{kind}` is only for peers: a client may not send it");

    let request = node.start_request(sender, json!({"type": kind}));
    let is_refused = !HAS_RUN.take();
    let error = node.reply(request).and_then(Result::err);
    assert_eq!(error.map(|error| error.to_string()), is_refused.then(|| text.clone()));

    node.send(sender, json!({"type": kind}));
    assert_eq!(HAS_RUN.take(), !is_refused);
    assert_eq!(node.logs().contains(&format!("refused `{kind}` from {sender}: {text}")), is_refused);
    assert!(node.sent().is_empty());

    is_refused
}

#[derive(Default)]
struct Voter {
    seen: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(gossip(seen))]
impl Voter {
    #[rpc(peers_only)]
    fn vote() {
        run();
    }

    #[message(reliable, peers_only)]
    fn insist() {
        run();
    }

    #[rpc]
    async fn ask(ctx: &Context<Self>, voter: String) -> Result<()> {
        ctx.peer(voter).vote().timeout(LONG).await
    }
}

/// A host runs in real time, and the machine may be busy.
const LONG: std::time::Duration = std::time::Duration::from_secs(600);

proptest! {
    #[test]
    fn a_client_is_known_by_its_name_unless_it_is_a_member(name in r"c[0-9]{1,20}|_(INBOX|R_)\.[a-zA-Z0-9.]{1,30}") {
        prop_assert!(refuses(&mut start::<Voter>(), &name, "vote"));
        prop_assert!(!refuses(&mut TestNode::<Voter>::new("n1", ["n1", &name]), &name, "vote"));
    }

    #[test]
    fn members_that_join_and_services_are_peers(name in r"(n|c[a-z_-]{1,6}|_[a-z])[0-9]{1,2}|c1\.example\.org|lin-kv") {
        prop_assert!(!refuses(&mut start::<Voter>(), &name, "vote"));
    }
}

#[test]
fn the_packets_of_the_runtime_are_only_for_peers() {
    let mut node = start::<Voter>();
    node.writes();

    for kind in ["$reliable", "$reliable_ack", "seen.gossip"] {
        assert!(refuses(&mut node, "c1", kind));
    }

    let batch = json!({"type": "$reliable", "stream": 7, "first": 0, "messages": [{"type": "insist"}]});
    node.send("c1", &batch);
    assert!(!HAS_RUN.take() && node.writes().is_empty());

    node.send("n9", &batch);
    assert!(HAS_RUN.take());
}

#[test]
fn a_message_that_has_waited_for_init_is_refused_too() {
    let mut node = TestNode::<Voter>::before_handshake((), 0);
    let init = json!({"type": "init", "node_id": "n1", "node_ids": ["n1"]});

    node.receive_line(r#"{"src":"\u00631","dest":"n1","body":{"type":"v\u006fte","msg_id":77}}"#);
    node.receive_line(json!({"src": "c0", "dest": "n1", "body": init}).to_string());

    assert!(!HAS_RUN.take());
    assert_eq!(node.sent()[0].body.payload["peers_only"], true);
}

#[test]
fn a_client_cannot_answer_for_a_peer() {
    let mut node = start::<Voter>();
    let request = node.start_request("c1", json!({"type": "ask", "voter": "n2"}));
    let call = node.sent().remove(0);

    let body = json!({"type": "vote_ok", "in_reply_to": call.body.msg_id});
    node.receive_line(json!({"src": "c1", "dest": "n1", "body": body}).to_string());
    assert!(node.reply(request).is_none());

    node.answer(&call, json!({"type": "vote_ok"}));
    assert!(node.reply(request).unwrap().is_ok());
}

#[test]
fn typed_clients_are_refused_and_the_node_itself_is_not() {
    let refusal = start::<Voter>().run(async |voter| voter.vote().await).unwrap_err();
    assert_eq!(refusal.code(), ErrorCode::NotSupported);

    let data = tempfile::tempdir().unwrap();
    let host = Host::<Voter>::start(HostOptions::new("n1", data.path())).unwrap();

    let refusal = host.client().call(async |voter| voter.vote().timeout(LONG).await).wait().unwrap_err();
    assert_eq!(refusal.code(), ErrorCode::NotSupported);

    host.client().call(async |voter| voter.ask("n1".into()).timeout(LONG).await).wait().unwrap();
    host.stop().unwrap();
}
