//! Whether a conversion is refused for an unstored value depends neither on the size of the data, nor on the node's tasks.

use std::{cell::Cell, future::pending, mem, num::NonZeroUsize};

use maelstrom::{Context, DurableMap, Part, Result, storage::Snapshot};
use serde_json::json;

use crate::support::Machine;

type Map = DurableMap<u8, u8>;

/// What the conversion does with a map.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    NodeKeepsIt,
    NodeFillsAnother,
    PartKeepsIt,
    TaskHasIt,
    PartPassesItToTheNode,
    NodeDropsIt,
    TaskReadsAClone,
    TaskTakesItLater,
    TaskPutsItBackAtOnce,
}

thread_local! {
    static WAY: Cell<Option<Way>> = const { Cell::new(None) };
    static HAS_WORKER: Cell<bool> = const { Cell::new(false) };
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "an index gets references")]
fn residue(key: &u8, _: &u8) -> [u8; 1] {
    [key % 3]
}

async fn hold(map: Option<Map>) -> Result<()> {
    pending::<()>().await;
    drop(map);
    Ok(())
}

macro_rules! version {
    ($node:ident, $part:ident, $version:tt) => {
        #[derive(Default)]
        struct $part {
            articles: Map,
            drafts: Map,
            spare: Option<Map>,
        }

        #[maelstrom::node(version = $version, durable(articles(index(residue)), drafts), volatile(spare))]
        impl $part {
            #[loaded]
            fn convert(&mut self) {
                if let Some(Way::PartKeepsIt | Way::PartPassesItToTheNode) = WAY.get() {
                    self.spare = Some(mem::take(&mut self.drafts));
                }
            }

            #[rpc]
            fn ping() {}
        }

        #[derive(Default)]
        struct $node {
            articles: Map,
            drafts: Map,
            spare: Option<Map>,
            first: Part<$part>,
            second: Part<Archive>,
        }

        #[maelstrom::node(version = $version, durable(articles(index(residue)), drafts), volatile(spare), parts(first: $part, second: Archive))]
        impl $node {
            #[loaded]
            fn convert(&mut self, ctx: &Context<Self>) {
                let spawn = |map| _ = ctx.spawn(async move |_, _| hold(map).await);
                if HAS_WORKER.get() {
                    spawn(None);
                }

                match WAY.get() {
                    Some(Way::NodeKeepsIt) => self.spare = Some(mem::take(&mut self.drafts)),
                    Some(Way::NodeFillsAnother) => self.spare = Some([(1, 1)].into_iter().collect()),
                    Some(Way::TaskHasIt) => spawn(Some(mem::take(&mut self.drafts))),
                    Some(Way::PartPassesItToTheNode) => {
                        self.drafts = self.first.borrow_mut().spare.take().unwrap();
                    }
                    Some(Way::NodeDropsIt) => self.drafts = Map::default(),
                    Some(Way::TaskReadsAClone) => spawn(Some(self.drafts.clone())),
                    Some(Way::TaskTakesItLater) => {
                        ctx.spawn(async |node, _| {
                            hold(Some(node.with(|it| mem::take(&mut it.drafts)))).await
                        });
                    }
                    Some(Way::TaskPutsItBackAtOnce) => {
                        let drafts = mem::take(&mut self.drafts);
                        ctx.spawn(async move |node, _| {
                            node.with(|it| it.drafts = drafts);
                            Ok(())
                        });
                    }
                    Some(Way::PartKeepsIt) | None => {}
                }
            }

            #[rpc]
            fn fill(&mut self, count: u8) {
                let entries = || (0..count).map(|key| (key, key));

                self.articles.extend(entries());
                self.drafts.insert(1, 1);
                self.first.borrow_mut().articles.extend(entries());
                self.first.borrow_mut().drafts.insert(2, 2);
                self.second.borrow_mut().articles.extend(entries());
            }
        }
    };
}
version!(Old, OldPart, 0);
version!(New, NewPart, 1);

/// It loads after the first part's `#[loaded]`.
#[derive(Default)]
struct Archive {
    articles: Map,
}

#[maelstrom::node(durable(articles))]
impl Archive {
    #[rpc]
    fn count_archived() {}
}

fn old_disk(count: u8) -> Snapshot {
    WAY.set(None);
    let mut machine = Machine::started::<Old>(&Snapshot::default());

    machine.receive(json!({"type": "fill", "count": count}));
    machine.flush();
    machine.disk
}

/// Returns the reply to `init`, and the disk after it.
fn convert(disk: &Snapshot, slice: usize) -> (serde_json::Value, Snapshot) {
    let mut machine = Machine::new::<New>(disk, NonZeroUsize::new(slice));

    loop {
        if let Some(reply) = machine.flush().pop() {
            return (reply, machine.disk);
        }
        assert!(machine.tick());
    }
}

fn each_start(ways: &[Way], check: impl Fn(&Snapshot, serde_json::Value, Snapshot, String)) {
    for count in [0, 1, 2, 3, 10] {
        let disk = old_disk(count);

        for way in ways {
            for (slice, has_worker) in
                [0, 1, 2, 5].into_iter().flat_map(|slice| [(slice, false), (slice, true)])
            {
                WAY.set(Some(*way));
                HAS_WORKER.set(has_worker);

                let (reply, after) = convert(&disk, slice);
                check(
                    &disk,
                    reply,
                    after,
                    format!("{way:?}, {count} entries, slices of {slice}, {has_worker}"),
                );
            }
        }
    }
}

#[test]
fn a_conversion_that_leaves_a_value_unstored_is_refused() {
    let ways = [Way::NodeKeepsIt, Way::NodeFillsAnother, Way::PartKeepsIt, Way::TaskHasIt];

    each_start(&ways, |before, reply, after, case| {
        let text = reply["text"].as_str().unwrap_or_default();

        assert!(text.contains("a durable value is not stored"), "{case}: {reply}");
        assert_eq!(after, *before, "{case}");
    });
}

#[test]
fn a_conversion_that_stores_or_drops_all_values_is_accepted() {
    let ways = [
        Way::PartPassesItToTheNode,
        Way::NodeDropsIt,
        Way::TaskReadsAClone,
        Way::TaskTakesItLater,
        Way::TaskPutsItBackAtOnce,
    ];

    each_start(&ways, |before, reply, after, case| {
        assert_eq!(reply["type"], "init_ok", "{case}: {reply}");
        assert_eq!(after, convert(before, 0).1, "{case}");
    });
}
