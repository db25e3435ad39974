//! Tests that a migration takes effect exactly once and atomically, and that an older program refuses its result.

use std::time::Duration;

use maelstrom::{
    Context, Durable, Error, Node, Part, Result,
    engine::{Engine, EngineOptions, Output},
    storage::{Snapshot, Storage},
};
use serde_json::{Value, json};

use super::super::task::{spawn_if_wanted, with_and_without_task};
use crate::support::disk;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Ending {
    Success,
    Error,
    Panic,
    Unstorable,
}

/// Each version migrates three values, its start waits twice, and no migration may run twice.
macro_rules! program {
    ($module:ident, $version:tt, $part_version:tt, [$($step:tt)*], [$($part_step:tt)*]) => {
        mod $module {
            use super::*;

            #[derive(Default)]
            pub(super) struct Drawer {
                coins: Durable<u64>,
            }

            node! {
                #[node(version = $part_version, convert($($part_step = Self::convert),*), durable(coins))]
                impl Drawer {
                    #[rpc]
                    fn drawer() {}

                    #[allow(dead_code, reason = "version 0 converts nothing")]
                    fn convert(storage: Storage<'_>) -> Result<()> {
                        add(storage, "coins", 1)
                    }
                }
            }

            pub(super) struct Till {
                total: Durable<f64>,
                drawer: Part<Drawer>,
                slow: Part<Slow>,
                ending: Ending,
            }

            node! {
                #[node(version = $version, convert($($step = Self::convert),*), durable(total), volatile(ending), parts(drawer: Drawer, slow: Slow))]
                impl Till {
                    #[rpc]
                    fn till() {}

                    #[init]
                    async fn new(ctx: &Context<Self>, ending: Ending) -> Result<Self> {
                        add(ctx.storage(), "by_hand", 0)?;
                        ctx.sleep(Duration::from_millis(1)).await;

                        Ok(Self {
                            total: Durable::default(),
                            drawer: Part::default(),
                            slow: Part::default(),
                            ending,
                        })
                    }

                    #[allow(dead_code, reason = "version 0 converts nothing")]
                    fn convert(storage: Storage<'_>) -> Result<()> {
                        // The part's own migration has already run.
                        assert_eq!(storage.part("drawer").get("coins")?, Some($part_version));

                        add(storage, "by_hand", 1)?;
                        storage.put("total", &(storage.get::<f64>("total")?.unwrap_or_default() + 1.0))
                    }

                    #[loaded]
                    fn end(&mut self, ctx: &Context<Self>) -> Result<()> {
                        spawn_if_wanted(ctx);

                        match self.ending {
                            Ending::Success => {}
                            Ending::Error => return Err(Error::abort("on purpose")),
                            Ending::Panic => std::panic::resume_unwind(Box::new("on purpose")),
                            Ending::Unstorable => *self.total = f64::NAN,
                        }
                        Ok(())
                    }
                }
            }
        }
    };
}

program!(v0, 0, 0, [], []);
program!(v2, 2, 1, [1 2], [1]);
program!(v2_with_later_part, 2, 3, [1 2], [1 2 3]);

fn add(storage: Storage<'_>, key: &str, amount: u32) -> Result<()> {
    storage.put(key, &(storage.get::<u32>(key)?.unwrap_or(0) + amount))
}

struct Slow;

node! {
    #[node()]
    impl Slow {
        #[rpc]
        fn slow() {}

        #[init]
        async fn new(ctx: &Context<Self>) -> Self {
            ctx.sleep(Duration::from_millis(1)).await;
            Self
        }
    }
}

/// Converts its data, sends a message, and waits.
struct Caller;

node! {
    #[node(version = 1, convert(1 = Self::convert))]
    impl Caller {
        #[rpc]
        fn caller(&mut self) {}

        fn convert(storage: Storage<'_>) -> Result<()> {
            add(storage, "by_hand", 1)?;

            match storage.get::<String>("ending")?.as_deref() {
                Some("error") => Err(Error::abort("on purpose")),
                Some(_) => std::panic::resume_unwind(Box::new("on purpose")),
                None => Ok(()),
            }
        }

        #[init]
        async fn new(ctx: &Context<Self>) -> Self {
            spawn_if_wanted(ctx);
            ctx.send("n1", &json!({"type": "hello"}));
            ctx.sleep(Duration::from_secs(9)).await;
            Self
        }
    }
}

/// Starts a node, and kills it after some steps. Returns the body of its last message.
fn start<N: Node>(disk: &mut Snapshot, config: N::Config, steps: u64) -> Value {
    let mut engine = Engine::<N>::new(config, EngineOptions::new(0).stored(disk.clone()));
    let body = json!({"type": "init", "msg_id": 1, "node_id": "n0", "node_ids": ["n0"]});
    engine.receive_str(Duration::ZERO, &json!({"src": "c0", "dest": "n0", "body": body}).to_string());

    let mut last = Value::Null;
    let mut output = Output::default();
    for step in 0..steps {
        engine.advance(Duration::from_secs(step));
        engine.take_output(&mut output);

        disk.apply(&output.writes);
        for (_, line) in output.messages() {
            last = line.parse::<Value>().unwrap()["body"].take();
        }
    }
    last
}

fn started<N: Node<Config = Ending>>(mut disk: Snapshot) -> Snapshot {
    assert_eq!(start::<N>(&mut disk, Ending::Success, 5)["type"], "init_ok");
    disk
}

fn conversions(disk: &Snapshot) -> [String; 3] {
    let places = [(disk, "by_hand"), (disk.part("drawer"), "coins"), (disk, "total")];
    places.map(|(part, key)| part.get(key).unwrap().read::<f64>().unwrap().to_string())
}

#[test]
fn a_conversion_is_whole_or_missing_at_each_kill_point() {
    with_and_without_task(|| {
        let old = started::<v0::Till>(Snapshot::default());
        let converted = started::<v2::Till>(old.clone());
        assert_eq!(conversions(&converted), ["2", "1", "2"]);

        for steps in 0..5 {
            let mut disk = old.clone();
            let has_started = !start::<v2::Till>(&mut disk, Ending::Success, steps).is_null();

            assert_eq!(&disk, if has_started { &converted } else { &old });
            assert_eq!(started::<v2::Till>(disk), converted);
        }
    });
}

#[test]
fn new_data_is_never_converted() {
    with_and_without_task(|| {
        for steps in 0..5 {
            let mut disk = Snapshot::default();
            start::<v2::Till>(&mut disk, Ending::Success, steps);

            assert_eq!(conversions(&started::<v2::Till>(disk)), ["0", "0", "0"]);
        }
    });
}

#[test]
fn a_failed_conversion_changes_nothing() {
    with_and_without_task(|| {
        let old = started::<v0::Till>(Snapshot::default());

        for (ending, cause) in
            [(Ending::Error, "on purpose"), (Ending::Panic, "on purpose"), (Ending::Unstorable, "NaN")]
        {
            let mut disk = old.clone();
            let reply = start::<v2::Till>(&mut disk, ending, 5);

            assert!(reply["text"].as_str().unwrap().contains(cause), "{reply}");
            assert_eq!(disk, old);
        }
    });
}

#[test]
fn an_older_program_refuses_the_data() {
    with_and_without_task(|| {
        let new = started::<v2_with_later_part::Till>(started::<v2::Till>(Snapshot::default()));
        assert_eq!(conversions(&new), ["0", "2", "0"]);
        let mut disk = new.clone();

        for (reply, reason) in [
            (start::<v0::Till>(&mut disk, Ending::Success, 5), "version 2, and `Till` has version 0"),
            (start::<Slow>(&mut disk, (), 5), "version 2, and `Slow` has version 0"),
            (
                start::<v2::Till>(&mut disk, Ending::Success, 5),
                "version 3, and the part `drawer` has version 1",
            ),
        ] {
            assert_eq!(
                reply["text"],
                format!("this data needs a program of {reason}: run the newer program, or restore a backup")
            );
        }
        assert_eq!(disk, new);

        // A release without versions reads a list there, and quotes what it finds.
        let error = disk.part("$durable").get("").unwrap().read::<Vec<String>>().unwrap_err();
        assert!(error.text().contains("this data needs a program of version 2"), "{error}");
    });
}

#[test]
fn a_message_of_a_start_leaves_without_the_migration() {
    with_and_without_task(|| {
        let old = disk(r#"[["put","by_hand",0]]"#);
        let mut disk = old.clone();

        assert_eq!(start::<Caller>(&mut disk, (), 5)["type"], "hello");
        assert_eq!(disk, old);

        for _ in 0..2 {
            assert_eq!(start::<Caller>(&mut disk, (), 11)["type"], "init_ok");
            assert_eq!(disk.get("by_hand").unwrap().as_str(), "1");
        }
    });
}

#[test]
fn a_function_that_fails_halfway_changes_nothing() {
    for (ending, cause) in
        [("error", "migrating the data of `Caller` to version 1: on purpose"), ("panic", "on purpose")]
    {
        let old = disk(&json!([["put", "ending", ending]]).to_string());
        let mut disk = old.clone();
        let reply = start::<Caller>(&mut disk, (), 5);

        assert!(reply["text"].as_str().unwrap().contains(cause), "{reply}");
        assert_eq!(disk, old);
    }
}
