//! A module for each page with Rust code: the page's blocks and tests, then tests of what its prose claims.

// Pages show items that nothing calls, such as `main`, and prefer brevity to pedantry.
#![allow(dead_code, clippy::pedantic)]

/// Includes the Rust blocks of a page, as `build.rs` has extracted them.
macro_rules! page {
    ($path:literal) => {
        include!(concat!(env!("OUT_DIR"), "/", $path));
    };
}

mod readme_echo {
    use maelstrom::testing::{TestNode, json};

    page!("README-echo.rs");

    #[test]
    fn the_node_replies_as_on_the_page() {
        let mut node = TestNode::<Echo>::new("n1", ["n1"]);
        let reply = node.request(json!({"type": "echo", "echo": "hi"})).unwrap();

        assert_eq!(reply, json!({"type": "echo_ok", "echo": "hi"}));
    }
}

mod readme {
    page!("README.md");

    #[test]
    fn the_generated_enum_has_the_printed_variants() {
        use BroadcastPayload::*;

        let messages = &BTreeSet::from([7]);
        let all = [Topology, TopologyOk, Broadcast { message: 7 }, BroadcastOk, Read, ReadOk { messages }];
        let types = all.map(|payload| serde_json::to_value(payload).unwrap()["type"].clone());

        assert_eq!(types, ["topology", "topology_ok", "broadcast", "broadcast_ok", "read", "read_ok"]);
        assert_eq!(serde_json::to_value(Merge { seen: vec![7] }).unwrap()["type"], "merge");
    }
}

mod readme_with_bug {
    page!("README-with-bug.rs");

    #[test]
    fn the_test_prints_the_failure_of_the_page() {
        let page = crate::page::Page::read("README.md").text;
        let mut blocks = page.split("```").filter_map(|block| block.strip_prefix("text\n"));
        let shown = blocks.find(|block| block.contains("the same failure")).unwrap();

        let panic = std::panic::catch_unwind(no_value_is_lost).unwrap_err();
        let message = panic.downcast_ref::<String>().unwrap();

        // The page leaves out lines, and breaks long ones.
        let words = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
        for line in shown.lines() {
            assert!(
                words(message).contains(&words(line)),
                "README.md shows `{line}`, but the test prints:\n{message}"
            );
        }
    }
}

mod readme_with_count {
    page!("README-with-count.rs");

    #[test]
    fn one_more_method_is_one_more_message() {
        let all = [BroadcastPayload::Count, BroadcastPayload::CountOk { count: 2 }];
        let texts = all.map(|payload| serde_json::to_string(&payload).unwrap());

        assert_eq!(texts, [r#"{"type":"count"}"#, r#"{"type":"count_ok","count":2}"#]);
    }
}

mod node_macro {
    use maelstrom::testing::TestNode;

    page!("macro-node.rs");

    #[test]
    fn the_total_survives_a_restart() {
        let mut node = TestNode::<Counter>::new("n1", ["n1"]);
        node.run(async |counter| counter.add(3).await).unwrap();
        node.restart();

        assert_eq!(node.run(async |counter| counter.add(4).await).unwrap(), 7);
    }
}

mod handlers_macro {
    use maelstrom::testing::TestNode;

    page!("macro-handlers.rs");

    #[test]
    fn the_module_adds_a_request_and_an_event() {
        let mut node = TestNode::<Bank>::new("n1", ["n1"]);
        node.run(async |bank| bank.deposit(200).await).unwrap();
        assert_eq!(node.run(async |bank| bank.due().await).unwrap(), 2);

        node.inject(BankEvent::Pay);
        assert_eq!(node.state().balance, 202);
    }
}

mod protocol_macro {
    use maelstrom::testing::TestNode;

    page!("macro-protocol.rs");

    #[test]
    fn the_server_handles_the_protocol() {
        let mut node = TestNode::<Server>::new("n1", ["n1"]);
        let time = node.run(async |server| server.clock().tick().await).unwrap();

        assert_eq!(ClockPayload::TickOk { time }, ClockPayload::TickOk { time: 1 });
    }
}

mod merge_macro {
    use maelstrom::{Gossip, testing::TestNode};

    page!("macro-merge.rs");

    #[derive(Default)]
    struct Till {
        shop: Gossip<Shop>,
    }

    #[maelstrom::node(gossip(shop))]
    impl Till {
        #[rpc]
        fn sell(&mut self, item: String) {
            sell(self.shop.edit(), item);
        }
    }

    #[test]
    fn a_sale_is_counted() {
        let mut node = TestNode::<Till>::new("n1", ["n1"]);
        node.run(async |till| till.sell("tea".into()).await).unwrap();

        assert!(node.state().shop.sold.contains_key("tea"));
    }
}

mod tutorial {
    page!("docs/tutorial.md");

    #[test]
    fn the_last_node_converges_and_falls_silent() {
        use std::time::Duration;

        use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis, workload};

        let simulation = Simulation::<Converging>::new(workload::Broadcast)
            .nodes(3)
            .converges(|node| node.seen.clone())
            .falls_silent(Duration::from_secs(5));
        simulation.every_order(Bounds::default().operations(1).losses(1)).assert_valid();

        let report = simulation.time_limit(Duration::from_secs(10)).nemesis(Nemesis::partitions()).run();
        report.assert_valid();
        assert!(report.bytes().per_operation().unwrap() < 900.0);
    }

    #[test]
    fn the_last_node_passes_the_same_tests() {
        use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis, workload};

        let cluster = || Simulation::<Converging>::new(workload::Broadcast);
        cluster().nemesis(Nemesis::partitions()).rate(10.0).seeds(0..3).run().assert_valid();
        cluster().nodes(3).every_order(Bounds::default().operations(2).losses(1)).assert_valid();
    }
}

/// Checks a counter of the async tutorial under partitions.
fn assert_counts<N: maelstrom::Node>() {
    use std::time::Duration;

    use maelstrom_workbench::{Simulation, nemesis::Nemesis, workload};

    Simulation::<N>::new(workload::GCounter)
        .nodes(3)
        .rate(20.0)
        .time_limit(Duration::from_secs(10))
        .nemesis(Nemesis::partitions().interval(Duration::from_secs(3)))
        .seeds(0..2)
        .run()
        .assert_valid();
}

/// Checks a node of the async tutorial with the Kafka workload.
fn assert_keeps_logs<N: maelstrom::Node>() {
    use std::time::Duration;

    use maelstrom_workbench::{Simulation, workload::Kafka};

    Simulation::<N>::new(Kafka::default())
        .nodes(2)
        .clients_per_node(2)
        .rate(100.0)
        .time_limit(Duration::from_secs(10))
        .seeds(0..2)
        .run()
        .assert_valid();
}

mod async_tutorial_with_peers {
    page!("counter-with-peers.rs");

    #[test]
    fn the_counter_survives_partitions() {
        super::assert_counts::<Counter>();
    }
}

mod async_tutorial_with_store {
    page!("counter-with-store.rs");

    #[test]
    fn the_counter_survives_partitions() {
        super::assert_counts::<Counter>();
    }
}

mod async_tutorial_in_one_file {
    page!("logs-in-one-file.rs");

    #[test]
    fn the_logs_are_valid() {
        super::assert_keeps_logs::<Logs>();
    }
}

mod async_tutorial {
    page!("docs/async-tutorial.md");

    #[test]
    fn the_logs_are_valid_after_the_split() {
        super::assert_keeps_logs::<Logs>();
    }
}

mod service_tutorial {
    page!("docs/service-tutorial.md");

    #[test]
    fn a_refused_reservation_leaves_the_earlier_one_and_its_deadline() -> Result<()> {
        let mut node = maelstrom::testing::TestNode::<Shop>::new("n1", ["n1"]);
        node.run(async |shop| shop.restock("tea".into(), 1).await)?;
        node.run(async |shop| shop.reserve("ada".into(), "tea".into(), 30).await)?;
        assert!(node.run(async |shop| shop.reserve("ada".into(), "milk".into(), 5).await).is_err());

        node.advance(Duration::from_secs(29));
        assert_eq!(node.state().available("tea".into()), 0);

        node.advance(Duration::from_secs(2));
        assert_eq!(node.state().available("tea".into()), 1);
        Ok(())
    }
}

mod service_tutorial_with_bug {
    page!("shop-with-bug.rs");

    #[test]
    fn the_derived_test_prints_the_failure_of_the_page() {
        let panic = std::panic::catch_unwind(the_shop_is_sound).unwrap_err();
        crate::service_tutorial::assert_shows_failure(panic.downcast_ref::<String>().unwrap());
    }
}

mod gossip {
    page!("docs/guide/gossip.md");
}

mod service {
    page!("docs/guide/service.md");
}

mod machines {
    page!("docs/guide/machines.md");

    #[test]
    fn the_leader_has_the_settings_of_the_test() {
        let has_token =
            |member: &&Replicated<Shop>| member.node().is_some_and(|shop| shop.settings.admin_token == "t");

        maelstrom_workbench::Simulation::<Replicated<Shop>>::without_model()
            .nodes(3)
            .config(|_| Settings { admin_token: "t".into() })
            .eventually("a leader has the token", move |members| members.iter().any(has_token))
            .run()
            .assert_valid();
    }
}

mod data {
    use maelstrom::testing::TestNode;

    page!("docs/guide/data.md");

    #[test]
    fn a_portion_can_be_repeated_and_has_a_limit() {
        let mut node = TestNode::<Catalog>::new("n1", ["n1"]);
        let mut load = |count| {
            let rows = (0..count).map(|number: u64| (number.to_string(), number)).collect();
            node.run(async |catalog| catalog.load(rows).await).is_ok()
        };

        assert_eq!([1_000, 1_000, 1_001].map(&mut load), [true, true, false]);
        assert_eq!(node.state().prices.len(), 1_000);
    }

    #[test]
    fn the_job_moves_exactly_the_old_orders() -> Result<()> {
        let mut node = TestNode::<Orders>::new("n1", ["n1"]);
        node.state_mut().closed.extend((0..1_600).map(|number| (number, String::new())));

        for moved in [0..1_000, 1_000..1_500, 0..0] {
            let orders = node.run(async |orders| orders.oldest(1_500).await)?;
            let numbers: Vec<u64> = orders.into_iter().map(|(number, _)| number).collect();

            assert_eq!(numbers, Vec::from_iter(moved));
            node.run(async |orders| orders.forget(numbers).await)?;
        }
        assert!(node.state().closed.keys().copied().eq(1_500..1_600));
        Ok(())
    }
}

mod failures {
    use maelstrom::testing::{TestNode, json};

    page!("docs/guide/failures.md");

    #[test]
    fn the_status_follows_the_counter() {
        let mut node = TestNode::<Tickets>::new("n1", ["n1", "n2"]);
        node.request(json!({"type": "generate"})).unwrap();

        assert_eq!(node.state().status(), "issued 1");
    }
}

mod determinism {
    page!("docs/guide/determinism.md");
}

mod clusters {
    page!("docs/guide/clusters.md");
}

mod handlers {
    use maelstrom::testing::json;

    page!("docs/guide/handlers.md");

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
    fn a_module_adds_to_the_client_but_not_to_the_type() -> Result<()> {
        let mut node = TestNode::<Library>::new("n1", ["n1"]);
        node.run(async |library| library.lend("Emma".into(), "Ada".into()).await)?;
        node.request(json!({"type": "lend", "book": "Ulysses", "reader": "Bob"}))?;

        assert_eq!(node.state().loans.len(), 2);
        Ok(())
    }

    #[derive(serde::Serialize, serde::Deserialize)]
    #[serde(tag = "type")]
    enum Payment {
        Cash,
    }

    #[derive(Default)]
    struct Checkout;

    #[maelstrom::node]
    impl Checkout {
        #[rpc]
        fn flat(&self) -> Payment {
            Payment::Cash
        }

        #[rpc(reply(payment))]
        fn named(&self) -> Payment {
            Payment::Cash
        }
    }

    #[test]
    fn a_reply_with_a_tag_needs_a_field_and_its_error_says_so() {
        let mut node = TestNode::<Checkout>::new("n1", ["n1"]).allow_failures();
        let error = node.request(json!({"type": "flat"})).unwrap_err();

        assert!(error.text().ends_with("as with `#[rpc(reply(value))]`"), "{error}");
        assert_eq!(node.request(json!({"type": "named"})).unwrap()["payment"], json!({"type": "Cash"}));
    }

    #[test]
    fn items_are_counted() -> Result<()> {
        assert_eq!(Shopping::default().add("milk", None)?, 1);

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

    #[derive(Default)]
    struct Borrower {
        count: std::cell::RefCell<u64>,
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

mod replication {
    page!("docs/guide/replication.md");

    #[test]
    fn the_recipe_for_an_upgrade_upgrades_every_member() {
        use maelstrom_workbench::{Simulation, nemesis::Nemesis};

        let report = Simulation::<Replicated<Shop>>::model::<Shop>()
            .load(|shop, random| shop.restock(format!("item {}", random.below(5)), 1).into())
            .independent_by("item")
            .nodes(3)
            .nemeses([Nemesis::partitions(), Nemesis::kills()])
            .upgrade::<Replicated<Shop>, Replicated<Shop>>()
            .nemesis(Nemesis::upgrades())
            .run();
        report.assert_valid();

        let schedule = report.runs()[0].schedule.to_string();
        assert_eq!(schedule.matches("upgrade").count(), 3, "{schedule}");
    }
}

mod storage {
    page!("docs/guide/storage.md");

    #[test]
    fn the_pages_have_each_name_of_one_owner() -> Result<()> {
        let mut node = TestNode::<Drive>::new("n1", ["n1"]);
        let names: Vec<String> =
            [String::new()].into_iter().chain((100..250).map(|name| name.to_string())).collect();
        for owner in 1..=3 {
            node.state_mut().sizes.extend(names.iter().map(|name| ((owner, name.clone()), 0)));
        }

        let first = node.run(async |drive| drive.list(2, None).await)?;
        let second = node.run(async |drive| drive.list(2, first.last().cloned()).await)?;
        assert_eq!((first.len(), [first, second].concat()), (100, names));
        Ok(())
    }

    #[derive(Default)]
    struct FormerTill {
        euros: Durable<u32>,
        tabs: DurableMap<String, u32>,
    }

    #[maelstrom::node(atomic, durable(euros, tabs))]
    impl FormerTill {
        #[rpc]
        fn sell(&mut self) {
            *self.euros += 3;
            self.tabs.insert("ada".into(), 2);
        }
    }

    #[test]
    fn the_till_is_converted_once() {
        maelstrom_workbench::Simulation::<FormerTill>::without_model()
            .nodes(1)
            .upgrade::<FormerTill, Till>()
            .eventually_in_cluster("the tab is converted", |cluster| {
                cluster.states::<Till>().any(|(_, till)| till.owed_cents.get("ada") == Some(&200))
            })
            .scenario(async |cluster| {
                cluster.client("n0").sell().await?;
                cluster.upgrade("n0").await;
                assert_eq!(cluster.client_as::<Till>("n0").total().await?, 300);

                cluster.kill("n0").await;
                cluster.restart().await;
                assert_eq!(cluster.client_as::<Till>("n0").total().await?, 300);
                Ok(())
            })
            .run()
            .assert_valid();
    }
}

#[allow(unreachable_pub, reason = "the page shows the items of a library")]
mod parts {
    use maelstrom::testing::{TestNode, json};

    page!("docs/guide/parts.md");

    #[test]
    fn the_owner_has_the_messages_timers_and_client_of_its_part() {
        let mut node = TestNode::<Members>::new("n1", ["n1", "n2", "n3"]);
        node.send("n3", json!({"type": "alive"}));
        assert_eq!(node.request(json!({"type": "check", "node": "n3"})).unwrap()["alive"], true);
        assert_eq!(node.request(json!({"type": "check", "node": "n2"})).unwrap()["alive"], false);

        node.advance(Duration::from_millis(200));
        assert_eq!(node.sent()[0].body.payload, json!({"type": "alive"}));

        node.request(json!({"type": "greet", "node": "n2"})).unwrap();
        assert_eq!(node.sent()[0].body.payload, json!({"type": "alive"}));
    }

    #[derive(Default)]
    struct Counter {
        total: u64,
    }

    #[maelstrom::node]
    impl Counter {
        #[rpc(reply(total))]
        fn add(&mut self, delta: u64) -> u64 {
            self.total += delta;
            self.total
        }
    }

    #[derive(Default)]
    struct Votes {
        yes: Part<Counter>,
        no: Part<Counter>,
    }

    #[maelstrom::node(parts(yes: Counter as "yes.", no: Counter as "no."))]
    impl Votes {}

    #[test]
    fn a_reply_has_no_prefix() {
        let mut node = TestNode::<Votes>::new("n1", ["n1"]);
        let reply = node.request(json!({"type": "yes.add", "delta": 1})).unwrap();
        assert_eq!(reply, json!({"type": "add_ok", "total": 1}));
    }
}

mod simulation {
    page!("docs/guide/simulation.md");

    #[test]
    fn counts_despite_other_faults() {
        cluster().survives([Nemesis::loss(), Nemesis::pauses()]).find(30).assert_valid();
    }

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

mod derived_tests {
    page!("docs/guide/derived-tests.md");
}

mod published_bug {
    page!("docs/published-bug.md");

    #[test]
    fn the_failure_reads_as_on_the_page() {
        let page = include_str!("../../../../docs/published-bug.md");
        let printed = page.split("```").find_map(|block| block.strip_prefix("text\n")).unwrap();

        // A limit that is never reached keeps a busy machine from cutting the shrinking short.
        let report = cluster(false).diagnosis_time(Duration::from_secs(600)).explore(500);
        let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| report.assert_valid()));
        let failure = panic.unwrap_err().downcast::<String>().unwrap();

        for line in printed.lines().filter(|line| !line.contains("found in")) {
            assert!(failure.contains(line), "{line}\nis not in\n{failure}");
        }
    }

    #[test]
    fn the_bug_is_found_from_other_seeds() {
        for first in (1..=10).map(|number| number * 10_000) {
            let report = cluster(false).seeds(first..first + 1).explore(500);
            assert_eq!(report.violated_property(), Some("a majority keeps the chosen value"), "{first}");
        }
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
