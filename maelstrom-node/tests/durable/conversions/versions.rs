//! A conversion takes effect once and whole, and an older program refuses its result.

use std::time::Duration;

use maelstrom::{
    Context, Durable, Error, Node, Part, Result,
    engine::{Engine, EngineOptions, Output},
    storage::Snapshot,
};
use serde_json::{Value, json};

use super::super::task::{spawn_if_wanted, with_and_without_task};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Ending {
    Success,
    Error,
    Panic,
    Unstorable,
}

/// Each version converts its data in three places, with waits between them, and no conversion may run twice.
macro_rules! program {
    ($module:ident, $version:tt, $part_version:tt) => {
        mod $module {
            use super::*;

            #[derive(Default)]
            pub(super) struct Drawer {
                coins: Durable<u64>,
            }

            node! {
                #[node(version = $part_version, durable(coins))]
                impl Drawer {
                    #[rpc]
                    fn drawer() {}

                    #[loaded]
                    fn convert(&mut self, ctx: &Context<Self>) {
                        *self.coins += u64::from($part_version - ctx.stored_version());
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
                #[node(version = $version, durable(total), volatile(ending), parts(drawer: Drawer, slow: Slow))]
                impl Till {
                    #[rpc]
                    fn till() {}

                    #[init]
                    async fn new(ctx: &Context<Self>, ending: Ending) -> Result<Self> {
                        let by_hand = ctx.storage().get::<u32>("by_hand")?.unwrap_or(0);
                        ctx.storage().put("by_hand", &(by_hand + $version - ctx.stored_version()))?;
                        ctx.sleep(Duration::from_millis(1)).await;

                        Ok(Self {
                            total: Durable::default(),
                            drawer: Part::default(),
                            slow: Part::default(),
                            ending,
                        })
                    }

                    #[loaded]
                    fn convert(&mut self, ctx: &Context<Self>) -> Result<()> {
                        spawn_if_wanted(ctx);
                        *self.total += f64::from($version - ctx.stored_version());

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

program!(v0, 0, 0);
program!(v2, 2, 1);
program!(v2_with_later_part, 2, 3);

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

/// Writes, sends a message, and waits.
struct Caller;

node! {
    #[node(version = 1)]
    impl Caller {
        #[rpc]
        fn caller(&mut self) {}

        #[init]
        async fn new(ctx: &Context<Self>, asks_first: bool) -> Result<Self> {
            spawn_if_wanted(ctx);
            ctx.storage().put("epoch", &asks_first.then(|| ctx.stored_version()))?;
            ctx.send("n1", &json!({"type": "hello"}));
            ctx.sleep(Duration::from_secs(9)).await;
            Ok(Self)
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
fn no_message_leaves_a_conversion_before_its_writes() {
    with_and_without_task(|| {
        for asks_first in [false, true] {
            let old = started::<v0::Till>(Snapshot::default());
            let mut disk = old.clone();

            let has_sent = start::<Caller>(&mut disk, asks_first, 5)["type"] == "hello";
            assert_eq!([has_sent, disk != old], [!asks_first; 2]);
        }
    });
}
