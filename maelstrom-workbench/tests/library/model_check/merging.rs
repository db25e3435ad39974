//! Tests that merging equivalent states hides no behaviour from the model checker.

use std::{
    cell::Cell,
    collections::{BTreeSet, HashSet},
    fmt,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use maelstrom::{Context, Later, Node, RawMessage, Reply, Result, Timer, lock::Mutex, testing::json};
use maelstrom_workbench::{
    Bounds, Simulation, TestCluster,
    checker::Verdict,
    workload::{GSet, UniqueIds},
};

use crate::support::counterexample::{assert_fails, assert_verdict};

/// Loses an update: `add` keeps what it has read from storage across an await.
#[derive(Debug, Default, Hash)]
struct Stored;

#[maelstrom::node]
impl Stored {
    #[rpc]
    fn write(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        ctx.storage().put("value", &value)
    }

    #[rpc(reply(value))]
    fn read(&self, ctx: &Context<Self>) -> Result<u64> {
        Ok(ctx.storage().get("value")?.unwrap_or(0))
    }

    #[rpc]
    async fn add(&self, ctx: &Context<Self>, delta: u64) -> Result<()> {
        let value = self.read(ctx)?;
        ctx.lin_tso().ts().await?;
        self.write(ctx, value + delta)
    }
}

#[test]
fn what_a_waiting_task_has_read_from_storage_is_state() {
    let test = Simulation::<Stored>::without_model()
        .nodes(1)
        .scenario(async |cluster| Ok(cluster.client("n0").write(10).await?))
        .scenario(async |cluster| Ok(cluster.client("n0").add(1).await?))
        .scenario(async |cluster| {
            let client = cluster.client("n0");
            assert_ne!([client.read().await?, client.read().await?], [10, 1], "lost update");
            Ok(())
        });

    let failure = assert_fails(&test, Bounds::default(), "lost update");
    assert_eq!((failure.steps.len(), failure.is_shortest), (6, true));
}

#[derive(Debug, Default)]
struct Seats {
    taken: Mutex<u64>,
}

#[maelstrom::node]
impl Seats {
    #[rpc]
    async fn book(&self) {
        let mut taken = self.taken.lock().await;
        *taken += 1;
        assert!(*taken <= 2, "overbooked");
    }
}

#[test]
fn states_with_a_mutex_are_kept_apart_unless_there_is_a_fingerprint() {
    let book = async |cluster: TestCluster<Seats>| Ok(cluster.client("n0").book().await?);
    let two = Simulation::without_model().nodes(1).scenario(book).scenario(book);

    assert_eq!(two.every_order(Bounds::default()).states, 5);
    assert_fails(&two.clone().scenario(book), Bounds::default(), "overbooked");

    // The histories differ too, so it shows only in the number of merges.
    let exact = two.fingerprint(|node| node.taken.try_lock().map(|taken| *taken));
    assert_verdict(&exact.every_order(Bounds::default()), Verdict::Valid, "2 that were merged");
}

/// A set whose `Debug` omits how much gossip it has had. With `limit`, it forgets everything at that much.
struct Quiet {
    elements: BTreeSet<u64>,
    heard: u64,
    limit: Option<u64>,
}

impl fmt::Debug for Quiet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.elements.fmt(f)
    }
}

#[maelstrom::node]
impl Quiet {
    #[init]
    fn new(limit: Option<u64>) -> Self {
        Self { elements: BTreeSet::new(), heard: 0, limit }
    }

    #[rpc]
    fn add(&mut self, element: u64) {
        self.elements.insert(element);
    }

    #[rpc(reply(value))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.elements
    }

    #[message]
    fn gossip(&mut self, elements: &BTreeSet<u64>) {
        self.heard += 1;
        self.elements.extend(elements);
        assert_ne!(Some(self.heard), self.limit, "too much gossip");
    }

    #[every(3s)]
    fn spread(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).gossip(&self.elements);
    }
}

fn quiet(limit: Option<u64>) -> Simulation<Quiet> {
    Simulation::new(GSet).nodes(3).config(move |_| limit)
}

#[test]
fn a_small_search_is_repeated_without_merging() {
    let bounds = Bounds::default().operations(1);

    assert_fails(&quiet(Some(6)), bounds, "too much gossip");
    assert_verdict(&quiet(Some(7)).every_order(bounds), Verdict::Valid, "without merging");
}

#[test]
fn the_probes_of_a_large_search_find_hidden_state() {
    // Only timers in the trace lead to that much gossip, and they make too many states to keep all apart soon.
    assert_fails(&quiet(Some(8)), Bounds::default().timers(3), "too much gossip");
}

#[test]
fn the_walks_of_a_large_search_find_hidden_state_that_only_a_property_reads() {
    let test = quiet(None).always("there is little gossip", |nodes| nodes[0].heard < 8);

    assert_fails(&test, Bounds::default().timers(3).operations(2), "there is little gossip");
}

#[test]
fn a_large_search_does_not_rely_on_debug() {
    let bounds = Bounds::default().timers(3).operations(2);
    let sampled = "whether `Debug` shows all state";
    assert_verdict(&quiet(None).every_order(bounds), Verdict::Unknown, sampled);

    let exact = quiet(None).fingerprint(|node| node.elements.clone()).every_order(bounds);
    exact.assert_valid();
    assert!(!exact.to_string().contains(sampled), "{exact}");
}

#[test]
fn hidden_state_in_a_search_that_is_too_large_without_merging_is_unknown() {
    let result = quiet(Some(13)).every_order(Bounds::default().timers(3).operations(2).states(20_000));

    assert_verdict(&result, Verdict::Unknown, "states that look equal and behave differently");
}

/// A node whose ids repeat after three. `Debug` does not show the counter, but `Hash` covers it.
#[derive(Default, Hash)]
struct Wraps(u8);

impl fmt::Debug for Wraps {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Wraps")
    }
}

#[maelstrom::node]
impl Wraps {
    #[rpc(reply(id))]
    fn generate(&mut self) -> u8 {
        self.0 = (self.0 + 1) % 3;
        self.0
    }
}

#[test]
fn hash_is_an_exact_fingerprint() {
    let test = Simulation::<Wraps>::new(UniqueIds).nodes(1);

    assert_verdict(&test.every_order(Bounds::default()), Verdict::Valid, "that were merged were compared");
    assert_fails(&test, Bounds::default().operations(4), "");
}

/// Answers the requests that wait in their order. Only that order tells two states apart.
#[derive(Debug, Default)]
struct Queue {
    waiting: Vec<Reply<usize>>,
}

#[maelstrom::node]
impl Queue {
    #[rpc(reply(place))]
    fn wait(&mut self, ctx: &Context<Self>) -> Later<usize> {
        let (reply, later) = ctx.later();
        self.waiting.push(reply);

        if self.waiting.len() == 2 {
            ctx.peer(ctx.id()).open();
        }
        later
    }

    #[message]
    fn open(&mut self) {
        self.waiting.drain(..).enumerate().for_each(|(place, reply)| reply.send(place));
    }
}

/// Fingerprints by `Debug` that count as exact, so that no audit makes up for what they omit.
fn trusting_debug<N: Node + fmt::Debug>(test: Simulation<N>) -> Simulation<N> {
    test.fingerprint(|node| format!("{node:-?}"))
}

#[test]
fn deferred_replies_differ_by_their_requests() {
    let test = Simulation::<Queue>::without_model()
        .nodes(1)
        .scenario(async |cluster| {
            assert_eq!(cluster.client("n0").wait().await?, 0, "it came second");
            Ok(())
        })
        .scenario(async |cluster| Ok(cluster.client("n0").wait().await.map(drop)?));

    assert_fails(&trusting_debug(test), Bounds::default(), "it came second");
}

/// Keeps the handle of the timer that it has set last.
#[derive(Debug, Default)]
struct Alarms {
    last: Option<Timer>,
    set: u8,
    rung: Vec<u64>,
}

#[maelstrom::node]
impl Alarms {
    #[rpc]
    fn set(&mut self, ctx: &Context<Self>, seconds: u64) {
        self.last = Some(ctx.after(Duration::from_secs(seconds), AlarmsEvent::Ring { seconds }));
        self.set += 1;

        if self.set == 2 {
            ctx.peer(ctx.id()).cancel();
        }
    }

    #[message]
    fn cancel(&mut self) {
        self.set = 3;
        self.last.take().unwrap().cancel();
    }

    #[event]
    fn ring(&mut self, seconds: u64) {
        if self.set == 3 {
            self.rung.push(seconds);
        }
    }
}

#[test]
fn handles_differ_by_their_timers() {
    let test = Simulation::<Alarms>::without_model()
        .nodes(1)
        .scenario(async |cluster| Ok(cluster.client("n0").set(1).await?))
        .scenario(async |cluster| Ok(cluster.client("n0").set(2).await?))
        .always("the later one is cancelled", |nodes| nodes[0].rung != [2]);

    let failure = assert_fails(&trusting_debug(test), Bounds::default().timers(1), "the later one");
    assert_eq!(failure.steps.len(), 4);
}

/// A node whose timers change only its storage.
#[derive(Debug, Default)]
struct Blinks;

#[maelstrom::node]
impl Blinks {
    #[rpc(reply(is_on))]
    fn is_on(&self, ctx: &Context<Self>) -> bool {
        ctx.storage().contains("on")
    }

    #[every(1s)]
    fn blink(&self, ctx: &Context<Self>) -> Result<()> {
        if ctx.storage().remove("on") { Ok(()) } else { ctx.storage().put("on", &true) }
    }
}

#[test]
fn a_timer_without_a_visible_effect_is_also_fired_alone() {
    let test = Simulation::<Blinks>::without_model().nodes(1).scenario(async |cluster| {
        assert!(!cluster.client("n0").is_on().await?, "it is on");
        Ok(())
    });

    let failure = assert_fails(&test, Bounds::default().timers(1), "it is on");
    assert_eq!(failure.steps, ["only the next timer of n0 fires", "c0 → n0: is_on"]);
}

/// Asks itself twice, and refuses a request whose id it has seen.
#[derive(Debug, Default)]
struct Deduplicates {
    last: Cell<Option<u64>>,
}

#[maelstrom::node]
impl Deduplicates {
    #[rpc]
    async fn ask(&self, ctx: &Context<Self>) -> Result<()> {
        for _ in 0..2 {
            ctx.rpc::<serde::de::IgnoredAny, _>(ctx.id(), &json!({"type": "once"})).await?;
        }
        Ok(())
    }

    #[fallback]
    fn once(&self, ctx: &Context<Self>, message: &RawMessage<'_>) {
        assert_ne!(self.last.replace(message.body.msg_id), message.body.msg_id);
        ctx.reply(&json!({"type": "once_ok"}));
    }
}

#[test]
fn reused_ids_of_requests_fail_no_node() {
    let test = Simulation::<Deduplicates>::without_model().nodes(1);

    test.scenario(async |cluster| Ok(cluster.client("n0").ask().await?))
        .every_order(Bounds::default())
        .assert_valid();
}

#[derive(Debug, Default)]
struct Global;

#[maelstrom::node]
impl Global {
    #[rpc(reply(id))]
    fn generate(&self) -> u64 {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        NEXT.fetch_add(1, Ordering::Relaxed)
    }
}

#[test]
fn a_nondeterministic_node_is_unknown() {
    let result = Simulation::<Global>::new(UniqueIds).nodes(1).every_order(Bounds::default());

    assert_verdict(&result, Verdict::Unknown, "n0 behaves differently when its inputs are repeated");
}

#[test]
fn a_scenario_with_state_outside_itself_is_unknown() {
    static RUNS: AtomicU64 = AtomicU64::new(0);

    let test = Simulation::<Stored>::without_model().nodes(1).scenario(async |cluster| {
        cluster.client("n0").read().await?;
        assert_eq!(RUNS.fetch_add(1, Ordering::Relaxed), 0);
        Ok(())
    });
    let test = test.scenario(async |cluster| Ok(cluster.client("n0").write(1).await?));

    assert_verdict(
        &test.every_order(Bounds::default()),
        Verdict::Unknown,
        "not in the same way when it was repeated",
    );
}

#[derive(Debug, Default)]
struct Unordered(HashSet<u64>);

#[maelstrom::node]
impl Unordered {
    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, element: u64) {
        self.0.insert(element);
        ctx.peers(ctx.others()).told(element);
    }

    #[message]
    fn told(&mut self, element: u64) {
        self.0.insert(element);
    }

    #[rpc(reply(value))]
    fn read(&self) -> BTreeSet<u64> {
        self.0.iter().copied().collect()
    }
}

#[test]
fn the_order_in_a_hash_set_keeps_no_states_apart() {
    let test = Simulation::<Unordered>::new(GSet).nodes(2);
    let result = test.every_order(Bounds::default());
    let exact = test.fingerprint(Unordered::read).every_order(Bounds::default());

    result.assert_valid();
    assert_eq!(result.states, exact.states);
}
