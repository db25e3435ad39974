//! The run at which the step debugger opens after a failure, and what its links do.

use std::{
    collections::BTreeSet,
    env,
    ffi::OsStr,
    fs,
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    path::PathBuf,
    process::{Child, Command, Stdio},
    thread,
    time::Duration,
};

use expect_test::expect;
use maelstrom::Context;
use maelstrom_workbench::{
    Bounds, Simulation,
    journal::EventKind,
    nemesis::Nemesis,
    run_report::{ReportData, RunInfo},
    workload,
};
use serde_json::{Value, json};
use test_support::time::ms;

use crate::reports::report::json_of;

/// Takes the lead when a client asks, unless it has lately heard of a leader.
#[derive(Debug, Default)]
struct Elector {
    leads: bool,
    silence: u32,
    knows_leader: bool,
}

#[maelstrom::node]
impl Elector {
    #[rpc]
    fn nominate(&mut self, ctx: &Context<Self>) {
        self.leads |= if self.knows_leader { self.silence > 5 } else { ctx.id() == &ctx.node_ids()[0] };
    }

    #[every(100ms)]
    fn tick(&mut self, ctx: &Context<Self>) {
        self.silence += 1;
        if self.leads {
            ctx.peers(ctx.others()).beat();
        }
    }

    #[message]
    fn beat(&mut self) {
        (self.silence, self.knows_leader) = (0, true);
    }
}

fn election() -> Simulation<Elector> {
    Simulation::<Elector>::without_model()
        .nodes(3)
        .load(|node, _| node.nominate().into())
        .nemesis(Nemesis::partitions())
        .always("one leads at most", |nodes| nodes.iter().filter(|node| node.leads).count() <= 1)
        .seeds(0..5)
}

/// Tells the others of each value once.
#[derive(Debug, Default, Hash)]
struct Teller {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Teller {
    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        ctx.peers(ctx.others()).gossip(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[message]
    fn gossip(&mut self, message: u64) {
        self.seen.insert(message);
    }
}

fn tellers() -> Simulation<Teller> {
    Simulation::<Teller>::new(workload::Broadcast).nodes(3)
}

/// Forgets its counter when it is killed.
#[derive(Debug, Default)]
struct Tickets {
    issued: u64,
}

#[maelstrom::node]
impl Tickets {
    #[rpc(reply(id))]
    fn generate(&mut self, ctx: &Context<Self>) -> String {
        self.issued += 1;
        format!("{}-{}", ctx.id(), self.issued)
    }

    #[status]
    fn status(&self) -> String {
        format!("issued {}", self.issued)
    }
}

fn tickets() -> Simulation<Tickets> {
    Simulation::<Tickets>::new(workload::UniqueIds)
}

/// The calling test in a child process, which serves the debugger until this is dropped.
struct Debugger {
    child: Child,
    address: String,
    steps: PathBuf,
}

impl Debugger {
    fn open(variable: impl AsRef<OsStr>) -> Self {
        let mut command = Command::new(env::current_exe().unwrap());
        command.args(["--exact", thread::current().name().unwrap()]).env("MAELSTROM_STEP", variable);
        let child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let mut debugger = Self { child, address: String::new(), steps: PathBuf::new() };

        let mut lines = BufReader::new(debugger.child.stderr.as_mut().unwrap()).lines().map(Result::unwrap);
        let mut after = |words| lines.find_map(|line| Some(line.strip_prefix(words)?.to_owned())).unwrap();
        debugger.address = after("go on at http://");
        debugger.steps = PathBuf::from(after("steps are saved in ")).join("steps.txt");
        debugger
    }

    fn get(&self, query: &str) -> String {
        let (host, path) = self.address.split_once('/').unwrap();
        let (path, _) = path.split_once('?').unwrap();
        let mut stream = TcpStream::connect(host).unwrap();
        write!(stream, "GET /{path}{query} HTTP/1.0\r\nHost: {host}\r\nConnection: close\r\n\r\n").unwrap();

        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        response
    }

    fn page(&self, query: &str) -> Value {
        serde_json::from_slice(&json_of(&self.get(query))).unwrap()
    }

    /// Returns the page to which a link leads.
    fn follow(&self, query: &str) -> Value {
        let response = self.get(query);

        match response.lines().find_map(|line| line.strip_prefix("Location: ")) {
            Some(query) => self.page(query),
            None => serde_json::from_slice(&json_of(&response)).unwrap(),
        }
    }

    fn click(&self, page: &Value, text: &str) -> Value {
        self.follow(link(page, text).unwrap_or_else(|| panic!("no `{text}` in {}", page["by_hand"])))
    }

    /// Lets something happen to the first message or node whose name begins so.
    fn act(&self, page: &Value, name: &str, label: &str) -> Value {
        self.follow(action(page, name, label).unwrap_or_else(|| panic!("no `{label}` in {}", page["menu"])))
    }

    fn request(&self, page: &Value, node: &str, body: &Value) -> Value {
        let encoded: Vec<String> = body.to_string().bytes().map(|byte| format!("%{byte:02X}")).collect();
        self.follow(&format!("{}&node={node}&request={}", text(&page["by_hand"]["at"]), encoded.concat()))
    }

    /// Follows the first link along the test's run: to its next step, or else to its failure.
    fn next_of_test(&self, page: &Value) -> Value {
        self.follow(text(&page["menu"]["follow"][0]["address"]))
    }

    fn first_page(&self) -> Value {
        self.page(&self.address[self.address.find('?').unwrap()..])
    }
}

impl Drop for Debugger {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn is_child() -> bool {
    env::var_os("MAELSTROM_STEP").is_some()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

fn items(value: &Value) -> impl DoubleEndedIterator<Item = &Value> {
    value.as_array().unwrap().iter()
}

fn link<'p>(page: &'p Value, start: &str) -> Option<&'p str> {
    items(&page["by_hand"]["further"])
        .find(|link| text(&link[0]).starts_with(start))
        .map(|link| text(&link[1]))
}

fn action<'p>(page: &'p Value, name: &str, label: &str) -> Option<&'p str> {
    let entries = items(&page["menu"]["next"]).filter(|entry| text(&entry["name"]).starts_with(name));
    let mut actions = entries.flat_map(|entry| items(&entry["actions"]));
    actions.find(|action| action["label"] == label).map(|action| text(&action["address"]))
}

/// Returns the steps so far that name something.
fn steps_with<'p>(page: &'p Value, word: &str) -> Vec<&'p str> {
    items(&page["menu"]["path"]).map(|step| text(&step["label"])).filter(|step| step.contains(word)).collect()
}

fn earlier_steps(page: &Value) -> Vec<&str> {
    items(&page["menu"]["earlier"]["listed"]).map(|step| text(&step[1])).collect()
}

fn story(page: &Value) -> Vec<&str> {
    items(&page["story"]).map(|step| text(&step["text"])).collect()
}

fn end_of_partition(page: &Value) -> Option<i64> {
    items(&page["faults"]).rfind(|fault| text(&fault["what"]).contains("partition")).unwrap()["end"].as_i64()
}

fn operations(page: &Value) -> usize {
    page["operations"].as_array().unwrap().len()
}

#[test]
fn the_shrunk_run_opens_and_saved_steps_resume_their_own_run() {
    if is_child() {
        return election().run().assert_valid();
    }

    let debugger = Debugger::open("1");
    let page = debugger.first_page();
    assert_eq!(operations(&page), 2);
    assert!(page["menu"]["failure"].as_str().unwrap().contains("one leads at most"));

    let earlier = earlier_steps(&page);
    for text in ["(at n0): nominate → ok", "a partition"] {
        assert!(earlier.iter().any(|step| step.contains(text)), "{earlier:?}");
    }

    // The second nomination is in flight, and its delivery fails.
    let next = page["menu"]["next"].as_array().unwrap();
    let nomination = next.iter().find(|entry| entry["name"] == "nominate").unwrap();
    debugger.get(nomination["actions"][0]["address"].as_str().unwrap());
    assert_eq!(debugger.page("?at=1")["verdict"], "invalid");

    let saved = fs::read_to_string(&debugger.steps).unwrap();
    drop(debugger);
    assert!(election().in_order(&saved).failure.unwrap().reason.contains("one leads at most"));

    let folder = tempfile::tempdir().unwrap();
    let resume = |text: &str| {
        let file = folder.path().join("steps.txt");
        fs::write(&file, text).unwrap();
        Debugger::open(file).first_page()
    };

    let page = resume(&saved);
    assert_eq!((operations(&page), &page["verdict"]), (2, &json!("invalid")));

    // Saved steps may continue the original run.
    let page = resume("the run of seed 0 is left after 3000000000 ns, with a client for each caller\n");
    assert!(operations(&page) > 2);
}

#[test]
fn the_saved_steps_of_a_branch_replay_by_their_schedule() {
    if is_child() {
        let branch = election().diagnosis_time(Duration::ZERO).strategy("swarm/x3/1000000-0-1");
        return branch.find(100).assert_valid();
    }

    let debugger = Debugger::open("1");
    let page = debugger.act(&debugger.first_page(), "nominate", "deliver");

    let saved = fs::read_to_string(&debugger.steps).unwrap();
    assert!(saved.contains("\nthe run of seed ") && saved.contains("\nits schedule is "), "{saved}");

    // The test need not know the strategy, and its own faults make no difference.
    let replay = election().nemesis(Nemesis::pauses()).in_order(&saved);
    assert_eq!(replay.to_string(), election().in_order(&saved).to_string());
    assert_eq!(json!(replay.verdict().to_string()), page["verdict"], "{replay}");
}

#[test]
fn the_recovery_shows_the_failure_of_a_model_check() {
    if is_child() {
        return tellers().every_order(Bounds::default().operations(2).losses(1)).assert_valid();
    }

    let debugger = Debugger::open("1");
    let before = debugger.first_page();
    let saved = fs::read_to_string(&debugger.steps).unwrap();
    assert_ne!(before["verdict"], "invalid");
    assert_eq!(link(&before, "continue at random"), None, "nothing is in flight, and no timer is set");

    let after = debugger.click(&before, "run the recovery and the final reads");
    assert_eq!((&after["verdict"], &after["headline"]), (&json!("invalid"), &before["menu"]["failure"]));
    assert_eq!(after["menu"]["next"], json!([]));

    assert_eq!(debugger.click(&after, "go back to before")["operations"], before["operations"]);
    assert_eq!(fs::read_to_string(&debugger.steps).unwrap(), saved);

    // Without the loss, all is well.
    let lossless = debugger.click(&debugger.page("?at=1"), "run the recovery");
    assert_eq!((&lossless["verdict"], &lossless["menu"]["failure"]), (&json!("valid"), &Value::Null));
}

#[test]
fn the_recovery_checks_liveness() {
    if is_child() {
        let test =
            tellers().eventually("all agree", |nodes| nodes.iter().all(|node| node.seen == nodes[0].seen));
        return test.every_order(Bounds::default().operations(1).losses(1)).assert_valid();
    }

    let debugger = Debugger::open("1");
    let page = debugger.click(&debugger.first_page(), "run the recovery");
    assert!(
        page["verdict"] == "invalid" && text(&page["headline"]).contains("all agree"),
        "{}",
        page["headline"]
    );
}

#[test]
fn the_recovery_restarts_the_nodes_that_a_timed_run_has_left_down() {
    if is_child() {
        return tellers().nemesis(Nemesis::kills()).run().assert_valid();
    }

    let run = tellers().nemesis(Nemesis::kills()).run().runs()[0].clone();
    let (killed, _) = run.fault_windows()[0].windows[0];
    let left = run.history_start.as_nanos() + u128::from(killed) + 1;

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("steps.txt");
    fs::write(&file, format!("the run of seed 0 is left after {left} ns\n")).unwrap();

    let debugger = Debugger::open(file);
    let is_any_down = |page: &Value| items(&page["faults"]).any(|fault| fault["end"].is_null());
    let page = debugger.first_page();
    assert!(is_any_down(&page), "{}", page["faults"]);

    let page = debugger.click(&page, "run the recovery");
    assert!(!is_any_down(&page) && !steps_with(&page, "killed").is_empty(), "{}", page["faults"]);
    assert!(items(&page["operations"]).rev().take(3).all(|read| read["outcome"] == "ok"));
}

#[test]
fn a_request_is_offered_once_and_one_step_is_not_plural() {
    if is_child() {
        return tellers().every_order(Bounds::default().operations(2).losses(1)).assert_valid();
    }

    let debugger = Debugger::open("1");
    let page = debugger.first_page();
    let rows: Vec<String> = items(&page["menu"]["next"])
        .map(|entry| format!("{} {} {}", entry["route"], entry["name"], entry["fields"]))
        .collect();
    assert_eq!(rows.iter().collect::<BTreeSet<_>>().len(), rows.len(), "{rows:#?}");
    assert!(action(&page, "read", "deliver").is_some());

    debugger.act(&debugger.page("?at=0"), "read", "deliver");
    assert_eq!(debugger.first_page()["menu"]["others"][0]["label"], "1 step, up to client → n0: read");
}

#[test]
fn a_client_that_calls_two_nodes_has_two_lanes_with_different_names() {
    if is_child() {
        return tickets().in_order("c0 → n0: generate\nc0 → n1: generate").assert_valid();
    }

    assert_eq!(Debugger::open("1").first_page()["client_names"], json!({"0": "c0 at n0", "1": "c0 at n1"}));
}

#[test]
fn a_partition_stops_messages_until_it_is_healed() {
    if is_child() {
        return tellers().nodes(5).latency(ms(100)).nemesis(Nemesis::partitions()).run().assert_valid();
    }

    let debugger = Debugger::open("1");
    let first = debugger.first_page();
    assert_eq!(end_of_partition(&first), None);

    let cut = debugger.click(&first, "continue at random for");
    let gossips = steps_with(&cut, "gossip");
    assert!(!gossips.is_empty() && gossips.iter().all(|step| step.ends_with("is lost")), "{gossips:?}");
    assert_eq!(end_of_partition(&cut), None);

    let recovered = debugger.click(&cut, "run the recovery");
    assert!(recovered["verdict"] == "invalid" && end_of_partition(&recovered).is_some());

    // The clients keep their names, and the partition heals after the loss that it has caused.
    assert_eq!(recovered["client_names"], json!({}));
    let position = |words| story(&recovered).iter().position(|step| step.contains(words)).unwrap();
    assert!(position("was lost") < position("the partition healed"), "{:#?}", story(&recovered));

    let healed = debugger.act(&first, "partition", "heal");
    let later = debugger.click(&healed, "continue at random for");
    let gossips = steps_with(&later, "gossip");
    assert!(!gossips.is_empty() && gossips.iter().all(|step| !step.ends_with("is lost")), "{gossips:?}");
    assert!(end_of_partition(&healed).is_some() && end_of_partition(&later) == end_of_partition(&healed));
    assert_eq!(action(&later, "partition", "heal"), None);

    // Saved steps do not say when it has healed, but a delivery proves that it has.
    let (point, _) = text(&later["by_hand"]["at"]).split_once('&').unwrap();
    assert!(end_of_partition(&debugger.page(point)).is_some());
}

#[test]
fn random_steps_do_not_reach_an_isolated_node() {
    if is_child() {
        return tellers().in_order(r#"c0 → n0: broadcast {"message":1}"#).assert_valid();
    }

    let debugger = Debugger::open("1");
    let isolated = debugger.act(&debugger.page("?at=0"), "n2", "isolate");
    let (_, cut) = text(&isolated["by_hand"]["at"]).split_once('&').unwrap();

    // One gossip is still in flight to it at the later point.
    let page = debugger.page(&format!("?at=1&{cut}"));
    let page = debugger.click(&page, "continue at random for");
    assert_eq!(steps_with(&page, "gossip"), ["n0 → n2: gossip is lost", "n0 → n1: gossip"]);
}

#[test]
fn a_kill_has_the_status_before_it() {
    if is_child() {
        return tickets().nemesis(Nemesis::kills()).run().assert_valid();
    }

    let debugger = Debugger::open("1");
    let page = debugger.request(&debugger.first_page(), "n0", &json!({"type": "generate"}));
    let page = debugger.act(&page, "n0", "kill");
    let page = debugger.request(&page, "n0", &json!({"type": "generate"}));
    assert!(story(&page).contains(&"n0 was killed [n0: issued 1]"), "{:#?}", story(&page));
}

#[test]
fn a_duplicate_id_opens_before_the_second_operation() {
    if is_child() {
        return tickets().nemesis(Nemesis::kills()).run().assert_valid();
    }

    let debugger = Debugger::open("1");
    let mut page = debugger.first_page();
    expect![[r#"
        process 1 (at n1): generate → ok "n1-1" after 0.3 ms
        n1 was killed [n1: issued 1]
        n1 restarted
        process 1 (at n1): generate → not completed"#]]
    .assert_eq(&earlier_steps(&page).join("\n"));

    // The user's own steps show the failure, as the link does.
    let mut by_hand = page.clone();
    while by_hand["verdict"] != "invalid" {
        let name = if action(&by_hand, "init", "deliver").is_some() { "init" } else { "generate" };
        by_hand = debugger.act(&by_hand, name, "deliver");
    }
    while page["verdict"] != "invalid" {
        page = debugger.next_of_test(&page);
    }
    expect![[r#"
        client → n1: init
        client → n1: generate"#]]
    .assert_eq(&steps_with(&page, "").join("\n"));
    assert_eq!((&page["headline"], &page["menu"]["follow"]), (&by_hand["headline"], &json!([])));
}

#[test]
fn a_value_that_a_kill_loses_opens_before_that_kill() {
    if is_child() {
        return tellers().nemesis(Nemesis::kills()).run().assert_valid();
    }

    let debugger = Debugger::open("1");
    let page = debugger.first_page();
    expect!["next in the test's run: n0 is killed, and restarts"]
        .assert_eq(text(&page["menu"]["follow"][0]["label"]));

    let last = debugger.follow(text(&items(&page["menu"]["follow"]).next_back().unwrap()["address"]));
    assert_eq!((&last["verdict"], &last["headline"]), (&json!("invalid"), &page["menu"]["failure"]));
}

#[test]
fn the_headline_names_the_failing_step_after_further_steps() {
    if is_child() {
        return election().run().assert_valid();
    }

    let debugger = Debugger::open("1");
    let failed = debugger.next_of_test(&debugger.first_page());
    expect![[r#"The invariant "one leads at most" is violated after step 1 (client → n1: nominate)"#]]
        .assert_eq(text(&failed["headline"]));

    let later = debugger.act(&failed, "n0", "timer");
    assert!(steps_with(&later, "").len() > steps_with(&failed, "").len());
    assert_eq!(later["headline"], failed["headline"]);
}

#[test]
fn the_figures_count_the_messages_that_a_page_no_longer_shows() {
    if is_child() {
        let test = Simulation::<Elector>::without_model().nodes(3).load(|node, _| node.nominate().into());
        let test = test.always_in_cluster("it is early", |cluster| cluster.time() < ms(20_000));
        return test.rate(2.0).time_limit(ms(30_000)).diagnosis_time(ms(0)).run().assert_valid();
    }

    let debugger = Debugger::open("1");
    let first = debugger.first_page();
    let later = debugger.act(&first, "n0", "timer");
    let total = |page: &Value| page["messages"]["total"].as_u64().unwrap();

    // The leader sends a heartbeat to each of the others.
    assert_eq!((total(&later), items(&later["messages"]["id"]).count()), (total(&first) + 2, 300));
    expect!["488 messages, 9.76 between nodes for each operation"]
        .assert_eq(text(&later["totals"]["messages"]));
}

#[test]
fn the_run_of_a_model_check_tells_a_loss_and_the_recovery_at_their_own_times() {
    let result = tellers().every_order(Bounds::default().operations(2).losses(1));
    assert!(result.to_string().contains("is lost\n      ↳ the recovery begins"), "{result}");

    let run = result.failure.unwrap().run;
    let story = ReportData::new(&run, RunInfo::new("broadcast")).story;
    let times =
        |words| story.iter().filter(|step| step.text.contains(words)).map(|it| it.time).collect::<Vec<_>>();
    let losses = run.journal.iter().filter(|event| event.kind == EventKind::Lost);

    assert_eq!(losses.map(|event| event.time).collect::<Vec<_>>(), [ms(3)]);
    assert_eq!(times("was lost"), [3_000]);
    assert!(times("is lost").is_empty());
    assert_eq!(times("the recovery begins"), [4_000]);
}

#[test]
fn the_run_of_a_model_check_counts_its_messages() {
    let run = tellers().every_order(Bounds::default().operations(2).losses(1)).failure.unwrap().run;

    // One broadcast with two gossips, and three final reads.
    assert_eq!((run.servers.sent, run.servers.received), (2, 1));
    assert_eq!((run.clients.sent, run.clients.received), (8, 8));
    assert_eq!(run.messages_per_operation(), Some(0.5));
}
