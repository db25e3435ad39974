//! A module for each page with Rust code: the page's blocks and tests, then tests of what its prose claims.

// Pages show items that nothing calls, such as `main`, and prefer brevity to pedantry.
#![allow(dead_code, clippy::pedantic)]

/// Includes the Rust blocks of a page, as `build.rs` has extracted them.
macro_rules! page {
    ($path:literal) => {
        include!(concat!(env!("OUT_DIR"), "/", $path));
    };
}

mod readme {
    page!("README.md");
}

mod tutorial {
    page!("docs/tutorial.md");

    #[test]
    fn the_last_node_passes_the_same_tests() {
        use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis, workload};

        let cluster = || Simulation::<Converging>::new(workload::Broadcast);
        cluster().nemesis(Nemesis::partitions()).rate(10.0).seeds(0..3).run().assert_valid();
        cluster().nodes(3).every_order(Bounds::default().operations(2).losses(1)).assert_valid();
    }
}

mod gossip {
    page!("docs/guide/gossip.md");
}

mod service {
    page!("docs/guide/service.md");
}

mod faults {
    page!("docs/guide/faults.md");
}

mod reports {
    use maelstrom::testing::{TestNode, json};

    page!("docs/guide/reports.md");

    #[test]
    fn the_status_follows_the_view() {
        let mut node = TestNode::<Replica>::new("n1", ["n1", "n2"]);
        node.send("n2", json!({"type": "promote", "view": 2}));

        assert_eq!(node.state().role(), "primary, view 2");
    }
}

mod determinism {
    page!("docs/guide/determinism.md");
}

mod clusters {
    page!("docs/guide/clusters.md");
}

mod time {
    page!("docs/guide/time.md");
}

mod handlers {
    use maelstrom::testing::{TestNode, json};

    page!("docs/guide/handlers.md");

    #[test]
    fn items_are_counted() -> Result<()> {
        assert_eq!(Shopping::default().add("milk", 1)?, 1);

        let mut node = TestNode::<Shopping>::new("n1", ["n1"]);
        let reply = node.request(json!({"type": "add", "item": "milk"}))?;
        assert_eq!(reply, json!({"type": "add_ok", "count": 1}));
        assert_eq!(node.request(json!({"type": "add", "item": "milk", "count": 2}))?["count"], 3);
        assert_eq!(node.request(json!({"type": "list"}))?, json!({"type": "list_ok", "items": {"milk": 3}}));
        assert!(node.request(json!({"type": "add", "item": ""})).is_err());
        Ok(())
    }
}

mod async_handlers {
    use maelstrom::testing::{TestNode, json};

    page!("docs/guide/async.md");

    #[test]
    fn a_read_asks_all_nodes_at_once() {
        let mut node = TestNode::<Counter>::new("n1", ["n1", "n2", "n3"]);
        node.request(json!({"type": "add", "delta": 3})).unwrap();
        let read = node.start_request("c1", json!({"type": "read"}));

        for call in node.sent() {
            node.answer(&call, json!({"type": "own_ok", "value": 4}));
        }
        assert_eq!(node.reply(read).unwrap().unwrap()["value"], 11);
    }

    #[test]
    fn a_read_from_the_service_follows_a_write() {
        let mut node = TestNode::<SharedCounter>::new("n1", ["n1"]);
        let read = node.start_request("c1", json!({"type": "read"}));

        for answer in [json!({"type": "write_ok"}), json!({"type": "read_ok", "value": 7})] {
            let call = node.sent().remove(0);
            node.answer(&call, answer);
        }
        assert_eq!(node.reply(read).unwrap().unwrap()["value"], 7);
    }

    #[test]
    fn the_mutex_lets_only_one_handler_ask() {
        let mut node = TestNode::<Gate>::new("n1", ["n1"]);
        let requests =
            ["c1", "c2", "c3"].map(|client| node.start_request(client, json!({"type": "capacity"})));
        let calls = node.sent();
        assert_eq!(calls.len(), 1);

        node.answer(&calls[0], json!({"type": "read_ok", "value": 10}));
        for request in requests {
            assert_eq!(node.reply(request).unwrap().unwrap()["value"], 10);
        }
    }

    #[test]
    fn the_channel_wakes_a_waiting_handler() {
        let mut node = TestNode::<Gate>::new("n1", ["n1"]);
        let wait = node.start_request("c1", json!({"type": "wait"}));
        assert!(node.reply(wait).is_none());

        node.request(json!({"type": "open", "round": 8})).unwrap();
        assert_eq!(node.reply(wait).unwrap().unwrap()["round"], 8);
    }

    #[derive(Default)]
    struct Borrower {
        count: RefCell<u64>,
    }

    #[maelstrom::node]
    impl Borrower {
        #[rpc]
        #[allow(clippy::await_holding_refcell_ref)]
        async fn hold(&self, ctx: &Context<Self>) {
            let mut count = self.count.borrow_mut();
            ctx.sleep(Duration::from_secs(1)).await;
            *count += 1;
        }
    }

    #[test]
    fn a_borrow_across_an_await_fails_the_next_request() {
        let mut node = TestNode::<Borrower>::new("n1", ["n1"]).allow_failures();
        node.start_request("c1", json!({"type": "hold"}));

        let error = node.request(json!({"type": "hold"})).unwrap_err();
        assert_eq!(error.code().number(), 13);
        assert!(error.text().contains("already borrowed"), "{error}");
    }
}

mod storage {
    use maelstrom::testing::{TestNode, json};

    page!("docs/guide/storage.md");

    #[test]
    fn the_vote_and_the_log_survive_a_restart() {
        let mut node = TestNode::<Follower>::new("n1", ["n1"]);
        node.request(json!({"type": "vote", "term": 1})).unwrap();
        for (first, command) in [(0, "a"), (1, "b"), (1, "c")] {
            let entries = json!([{"term": 1, "command": command}]);
            node.request(json!({"type": "append_entries", "first": first, "entries": entries})).unwrap();
        }

        node.restart();
        assert_eq!(node.state().log.iter().map(|entry| &entry.command).collect::<Vec<_>>(), ["a", "c"]);
        assert!(node.request(json!({"type": "vote", "term": 1})).is_err());
    }

    #[test]
    fn a_snapshot_replaces_the_start_of_the_log() {
        let mut node = TestNode::<Sum>::new("n1", ["n1"]);
        for _ in 0..250 {
            node.request(json!({"type": "add", "delta": 2})).unwrap();
        }

        node.restart();
        assert_eq!(node.state().total, 500);
        assert_eq!(node.storage().first_index(), 200);
    }
}

#[allow(unreachable_pub, reason = "the page shows the items of a library")]
mod sharing {
    page!("docs/guide/sharing.md");

    #[test]
    fn replicas_keep_a_value_when_all_are_killed() {
        let simulation = Simulation::<Replica>::model::<Model>().scenario(async |cluster| {
            cluster.client("n0").put("x".into(), 7).await?;
            for node in ["n0", "n1", "n2"] {
                cluster.kill(node).await;
            }

            cluster.restart().await;
            assert_eq!(cluster.client("n1").get("x".into()).await?, 7);
            Ok(())
        });
        simulation.nodes(3).seeds(0..3).run().assert_valid();
    }
}

mod parts {
    use maelstrom::testing::{TestNode, json};

    page!("docs/guide/parts.md");

    #[test]
    fn the_owner_has_the_messages_timers_and_client_of_its_part() {
        let mut node = TestNode::<Members>::new("n1", ["n1", "n2", "n3"]);
        node.send("n3", json!({"type": "alive"}));
        assert_eq!(node.request(json!({"type": "alive_nodes"})).unwrap()["alive"], json!(["n1", "n3"]));

        node.advance(Duration::from_millis(200));
        assert_eq!(node.sent()[0].body.payload, json!({"type": "alive"}));

        node.request(json!({"type": "greet", "node": "n2"})).unwrap();
        assert_eq!(node.sent()[0].body.payload, json!({"type": "alive"}));
    }

    #[test]
    fn a_reply_has_no_prefix() {
        let mut node = TestNode::<Votes>::new("n1", ["n1"]);
        let reply = node.request(json!({"type": "yes.add", "delta": 1})).unwrap();
        assert_eq!(reply, json!({"type": "add_ok", "total": 1}));
    }

    #[test]
    fn a_callback_reaches_the_owner() {
        let mut node = TestNode::<Chat>::new("n1", ["n1", "n2"]);
        node.request(json!({"type": "say", "text": "hello"})).unwrap();

        node.advance(Duration::ZERO);
        assert_eq!(node.state().lines, ["hello"]);
    }

    #[test]
    fn handlers_in_another_module_run() {
        let mut node = TestNode::<Bank>::new("n1", ["n1"]);
        node.request(json!({"type": "open", "account": "a", "amount": 200})).unwrap();

        node.advance(Duration::from_secs(2));
        assert_eq!(node.request(json!({"type": "balance", "account": "a"})).unwrap()["balance"], 204);
    }
}

mod wire {
    page!("docs/wire.md");

    #[test]
    fn the_loop_numbers_its_replies() {
        let requests = [
            r#"{"src":"c0","dest":"n1","body":{"type":"init","node_id":"n1","node_ids":["n1"],"msg_id":1}}"#,
            r#"{"src":"c1","dest":"n1","body":{"type":"echo","echo":"a","msg_id":7}}"#,
            r#"{"src":"c2","dest":"n1","body":{"type":"echo","echo":"b","msg_id":4}}"#,
        ];
        let replies = [
            r#"{"src":"n1","dest":"c0","body":{"type":"init_ok","msg_id":0,"in_reply_to":1}}"#,
            r#"{"src":"n1","dest":"c1","body":{"type":"echo_ok","echo":"a","msg_id":1,"in_reply_to":7}}"#,
            r#"{"src":"n1","dest":"c2","body":{"type":"echo_ok","echo":"b","msg_id":2,"in_reply_to":4}}"#,
        ];

        let mut output = Vec::new();
        serve(requests.join("\n").as_bytes(), &mut output).unwrap();
        assert_eq!(String::from_utf8(output).unwrap(), replies.join("\n") + "\n");
    }
}

mod simulation {
    page!("docs/guide/simulation.md");

    #[test]
    fn the_error_of_a_call_reaches_the_client() {
        let mut node = TestNode::<Counter>::new("n1", ["n1", "n2"]);
        let read = node.start_request("c1", json!({"type": "read"}));
        let call = node.sent().remove(0);
        assert_eq!(call.dest, "n2");
        assert!(node.reply(read).is_none());

        node.answer_error(&call, &maelstrom::Error::temporarily_unavailable("not now"));
        assert_eq!(node.reply(read).unwrap().unwrap_err().text(), "not now");
    }
}

mod protocols {
    use maelstrom_workbench::checker::Verdict;

    page!("docs/guide/protocols.md");

    #[test]
    fn kills_lose_reservations() {
        let run = random_reservations().nemesis(Nemesis::kills()).run_seed(0);
        assert_eq!(run.verdict(), Verdict::Invalid);
    }
}

mod model_checking {
    use crate::page::Page;

    page!("docs/guide/model-checking.md");

    #[test]
    fn the_printed_counterexample_is_found_and_replays() {
        let page = Page::read("docs/guide/model-checking.md");
        let printed = page.text.split("```").find_map(|block| block.strip_prefix("text\n")).unwrap();
        let steps: Vec<_> = printed.lines().map(|line| line.split_once(". ").unwrap().1).collect();

        assert_eq!(cluster().every_order(Bounds::default()).failure.unwrap().steps, steps);
        assert!(cluster().in_order(printed).failure.is_some());
    }
}
