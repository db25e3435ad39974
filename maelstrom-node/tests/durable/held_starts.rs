//! Tests that a start that is refused stores nothing, whatever its `async` `#[init]` does.

use std::{cell::RefCell, time::Duration};

use maelstrom::{
    Context, Durable, Node, Result,
    storage::{Snapshot, Storage},
};
use serde_json::{Value, json};

use crate::support::Machine;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    Write,
    Send,
    Call,
    Sleep,
}

thread_local! {
    static SCRIPT: RefCell<Vec<Action>> = const { RefCell::new(Vec::new()) };
}

/// Sets each script of up to four actions, and runs the test with it.
fn for_each_script(test: impl Fn(&[Action])) {
    const ACTIONS: [Action; 4] = [Action::Write, Action::Send, Action::Call, Action::Sleep];

    for length in 0..=4 {
        for number in 0..4_usize.pow(length) {
            let script: Vec<_> = (0..length).map(|digit| ACTIONS[number / 4_usize.pow(digit) % 4]).collect();

            SCRIPT.set(script.clone());
            test(&script);
        }
    }
}

/// Each message says how many writes precede it.
async fn run_script<N: Node>(ctx: &Context<N>) -> Result<()> {
    let mut writes = 0;

    for action in SCRIPT.with_borrow(Clone::clone) {
        match action {
            Action::Write => {
                writes += 1;
                ctx.storage().put("writes", &writes)?;
            }
            Action::Send => ctx.send("n2", &json!({"type": "hello", "writes": writes})),
            Action::Call => _ = ctx.peer_as::<Old>("n2").ping(writes).await,
            Action::Sleep => ctx.sleep(Duration::from_secs(2)).await,
        }
    }
    Ok(())
}

/// The node waits for a reply to a request that follows a write, so that write has to be stored.
fn calls_after_write(script: &[Action]) -> bool {
    script.iter().skip_while(|action| **action != Action::Write).any(|action| *action == Action::Call)
}

#[derive(Default)]
struct Old {
    total: Durable<u64>,
    banner: Durable<u64>,
}

#[maelstrom::node(atomic, durable(total, banner))]
impl Old {
    #[rpc]
    fn ping(_writes: u64) {}
}

macro_rules! program {
    ($name:ident { $($field:ident),* }, $($option:tt)*) => {
        #[derive(Default)]
        struct $name {
            $($field: Durable<u64>,)*
        }

        #[maelstrom::node(atomic, durable($($field),*), $($option)*)]
        impl $name {
            #[init]
            async fn new(ctx: &Context<Self>) -> Result<Self> {
                run_script(ctx).await.map(|()| Self::default())
            }

            #[rpc]
            fn ping() {}
        }
    };
}

program!(AbandonsForVersion { total }, version = 1);
program!(AbandonsForField { total, motto },);
program!(ReadsBanner { total }, version = 1, convert(1 = add_banner));

/// Leaves the removed field in the storage, which is allowed because it has been read.
fn add_banner(storage: Storage<'_>) -> Result<()> {
    let [total, banner] = ["total", "banner"].map(|name| storage.get::<u64>(name).unwrap().unwrap());
    storage.put("total", &(total + banner + 7))
}

/// Runs a start until it ends, or kills it after some steps. Checks that no message overtakes a write.
fn start<N: Node<Config = ()>>(disk: &Snapshot, steps: usize) -> (Snapshot, Vec<Value>) {
    let mut machine = Machine::new::<N>(disk, None);
    let mut sent = Vec::new();

    for _ in 0..steps {
        for body in machine.flush() {
            let stored = machine.disk.get("writes").map_or(0, |writes| writes.read::<u64>().unwrap());

            assert!(body["writes"].as_u64().unwrap_or(0) <= stored, "{body}");
            sent.push(body);
        }
        if machine.engine.node().is_some() || machine.engine.outcome().is_some() {
            break;
        }
        assert!(machine.tick());
    }
    (machine.disk, sent)
}

fn assert_refused_each_time<N: Node<Config = ()>>() {
    let old = Machine::started::<Old>(&Snapshot::default()).disk;

    for_each_script(|script| {
        let mut disk = old.clone();

        for _ in 0..2 {
            let sent;
            (disk, sent) = start::<N>(&disk, usize::MAX);

            let text = sent.last().unwrap()["text"].as_str().unwrap_or_default();
            assert!(text.starts_with("this program abandons"), "{script:?}: {sent:?}");
            assert_eq!(disk == old, !calls_after_write(script), "{script:?}");
        }
    });
}

#[test]
fn a_refused_version_is_not_stored() {
    assert_refused_each_time::<AbandonsForVersion>();
}

#[test]
fn a_refused_field_is_not_stored() {
    assert_refused_each_time::<AbandonsForField>();
}

#[test]
fn a_correct_start_sends_all_messages_and_migrates_once_after_any_kill() {
    let old = Machine::started::<Old>(&Snapshot::default()).disk;

    for_each_script(|script| {
        let messages = script.iter().filter(|action| matches!(action, Action::Send | Action::Call)).count();

        for steps in 0..5 {
            let (killed, _) = start::<ReadsBanner>(&old, steps);
            let (disk, sent) = start::<ReadsBanner>(&killed, usize::MAX);

            assert_eq!(sent.last().unwrap()["type"], "init_ok", "{script:?}: {sent:?}");
            assert_eq!(sent.len(), messages + 1, "{script:?}: {sent:?}");
            assert_eq!(disk.get("total").unwrap().as_str(), "7");
            assert!(disk.part("$durable/unfinished").is_empty());
        }
    });
}

struct WithFax {
    account: Durable<Value>,
}

#[maelstrom::node(atomic, durable(account))]
impl WithFax {
    #[init]
    fn new() -> Self {
        Self { account: json!({"cents": 7, "fax": "123"}).into() }
    }

    #[rpc]
    fn ping() {}
}

#[derive(Default, PartialEq, serde::Serialize, serde::Deserialize)]
struct Account {
    cents: u64,
}

#[derive(Default)]
struct WithoutFax {
    account: Durable<Account>,
}

#[maelstrom::node(atomic, version = 1, durable(account))]
impl WithoutFax {
    #[init]
    async fn new(ctx: &Context<Self>) -> Result<Self> {
        run_script(ctx).await.map(|()| Self::default())
    }

    #[rpc]
    fn ping() {}
}

#[test]
fn a_migration_that_leaves_an_unknown_field_is_refused_also_when_it_is_resumed() {
    let mut disk = Machine::started::<WithFax>(&Snapshot::default()).disk;
    SCRIPT.set(vec![Action::Write, Action::Call]);

    for attempt in 0..2 {
        let sent;
        (disk, sent) = start::<WithoutFax>(&disk, usize::MAX);

        let text = sent.last().unwrap()["text"].as_str().unwrap_or_default();
        assert!(text.contains("after its migration"), "attempt {attempt}: {sent:?}");
    }
}
