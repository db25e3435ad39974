//! Two versions of a node, whose conversion moves a map in one of several ways.

use std::{cell::Cell, collections::BTreeMap, future::pending, mem};

use maelstrom::{Context, DurableMap, Error, Part, Result};

use super::super::task::spawn_if_wanted;

type Map = DurableMap<u8, u8>;

/// What the conversion does with a map.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Way {
    NodeKeepsIt,
    NodeFillsAnother,
    PartKeepsIt,
    TaskHasIt,
    PartPassesItToTheNode,
    NodeDropsIt,
    TaskReadsAClone,
    TaskTakesItLater,
    TaskPutsItBackAtOnce,
    TaskRefillsAtOnce,
    TaskRefillsSlowly,
    TaskUnwrapsIt,
    TaskPassesItToATask,
    TaskFailsToRefill,
    TaskEmptiesAClone,
    TaskRefillsFromAClone,
    NodeKeepsAClone,
    NodeKeepsACloneOfAPart,
    TaskReadsACloneOfAReplacedMap,
    NodeKeepsWhatItRemoves,
    NodeKeepsWhatItReads,
    TaskSpawnsOneForEachEntry,
    TaskReadsACloneOfAMovedMap,
    AnotherTaskFails,
}

/// Those that leave a value unstored.
pub(super) const REFUSED: [Way; 13] = [
    Way::TaskSpawnsOneForEachEntry,
    Way::NodeKeepsIt,
    Way::NodeFillsAnother,
    Way::PartKeepsIt,
    Way::TaskHasIt,
    Way::TaskRefillsSlowly,
    Way::TaskUnwrapsIt,
    Way::TaskPassesItToATask,
    Way::TaskFailsToRefill,
    Way::TaskRefillsFromAClone,
    Way::NodeKeepsAClone,
    Way::NodeKeepsACloneOfAPart,
    Way::NodeKeepsWhatItRemoves,
];

pub(super) const ACCEPTED: [Way; 11] = [
    Way::TaskReadsACloneOfAMovedMap,
    Way::AnotherTaskFails,
    Way::PartPassesItToTheNode,
    Way::NodeDropsIt,
    Way::TaskReadsAClone,
    Way::TaskTakesItLater,
    Way::TaskPutsItBackAtOnce,
    Way::TaskRefillsAtOnce,
    Way::TaskEmptiesAClone,
    Way::TaskReadsACloneOfAReplacedMap,
    Way::NodeKeepsWhatItReads,
];

thread_local! {
    pub(super) static WAY: Cell<Option<Way>> = const { Cell::new(None) };
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "an index gets references")]
fn residue(key: &u8, _: &u8) -> [u8; 1] {
    [key % 3]
}

async fn hold<T>(map: T) -> Result<()> {
    pending::<()>().await;
    drop(map);
    Ok(())
}

macro_rules! version {
    ($node:ident, $part:ident, $version:tt) => {
        #[derive(Default)]
        pub(super) struct $part {
            articles: Map,
            drafts: Map,
            spare: Option<Map>,
        }

        node! {
            #[node(version = $version, durable(articles(index(residue)), drafts), volatile(spare))]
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
        }

        #[derive(Default)]
        pub(super) struct $node {
            articles: Map,
            drafts: Map,
            spare: Option<Map>,
            first: Part<$part>,
            second: Part<Archive>,
        }

        node! {
            #[node(version = $version, durable(articles(index(residue)), drafts), volatile(spare), parts(first: $part, second: Archive))]
            impl $node {
                #[loaded]
                fn convert(&mut self, ctx: &Context<Self>) {
                    let spawn = |map| _ = ctx.spawn(async move |_, _| hold(map).await);
                    let refill = |map: Map, has_pauses: bool| {
                        ctx.spawn(async move |node, _| {
                            for (key, value) in map {
                                node.with(|it| it.drafts.insert(key, value));
                                if has_pauses {
                                    pending::<()>().await;
                                }
                            }
                            Ok(())
                        });
                    };
                    spawn_if_wanted(ctx);

                    match WAY.get() {
                        Some(Way::NodeKeepsIt) => self.spare = Some(mem::take(&mut self.drafts)),
                        Some(Way::NodeFillsAnother) => self.spare = Some([(1, 1)].into_iter().collect()),
                        Some(Way::TaskHasIt) => spawn(mem::take(&mut self.drafts)),
                        Some(Way::PartPassesItToTheNode) => {
                            self.drafts = self.first.borrow_mut().spare.take().unwrap();
                        }
                        Some(Way::NodeDropsIt) => self.drafts = Map::default(),
                        Some(Way::TaskReadsAClone) => spawn(self.drafts.clone()),
                        Some(Way::TaskTakesItLater) => {
                            ctx.spawn(async |node, _| {
                                hold(node.with(|it| mem::take(&mut it.drafts))).await
                            });
                        }
                        Some(Way::TaskPutsItBackAtOnce) => {
                            let drafts = mem::take(&mut self.drafts);
                            ctx.spawn(async move |node, _| {
                                node.with(|it| it.drafts = drafts);
                                Ok(())
                            });
                        }
                        Some(Way::TaskRefillsAtOnce) => refill(mem::take(&mut self.drafts), false),
                        Some(Way::TaskRefillsSlowly) => refill(mem::take(&mut self.drafts), true),
                        Some(Way::TaskUnwrapsIt) => {
                            let drafts = mem::take(&mut self.drafts);
                            ctx.spawn(async move |_, _| hold(drafts.into_inner()).await);
                        }
                        Some(Way::TaskPassesItToATask) => {
                            let drafts = mem::take(&mut self.drafts);
                            ctx.spawn(async move |_, ctx| {
                                ctx.spawn(async move |_, _| hold(drafts.into_iter()).await);
                                Ok(())
                            });
                        }
                        Some(Way::TaskFailsToRefill) => {
                            let drafts = mem::take(&mut self.drafts);
                            ctx.spawn(async move |_, _| -> Result<()> {
                                Err(Error::abort(format_args!("{:?} are invalid", drafts.into_inner())))
                            });
                        }
                        Some(Way::TaskEmptiesAClone) => {
                            let mut unsent = self.drafts.clone();
                            ctx.spawn(async move |_, _| {
                                unsent.pop_first();
                                hold(unsent).await
                            });
                        }
                        Some(Way::TaskRefillsFromAClone) => {
                            refill(self.drafts.clone(), true);
                            self.drafts.clear();
                        }
                        Some(Way::NodeKeepsAClone) => {
                            let clone = self.drafts.clone();
                            self.spare = Some(Map::clone(&clone));
                            self.drafts = Map::default();
                        }
                        Some(Way::NodeKeepsACloneOfAPart) => {
                            self.spare = Some(self.first.borrow().drafts.clone());
                            self.first.borrow_mut().drafts.clear();
                        }
                        Some(Way::TaskReadsACloneOfAReplacedMap) => {
                            spawn(self.drafts.clone());
                            self.drafts = self.drafts.iter().map(|(key, value)| (*key, value + 1)).collect();
                        }
                        Some(Way::NodeKeepsWhatItRemoves) => {
                            self.spare = ctx.storage().get("notes").unwrap();
                            ctx.storage().remove("notes");
                        }
                        Some(Way::NodeKeepsWhatItReads) => self.spare = ctx.storage().get("notes").unwrap(),
                        Some(Way::TaskSpawnsOneForEachEntry) => {
                            let drafts = mem::take(&mut self.drafts);
                            ctx.spawn(async move |_, ctx| {
                                for entry in drafts {
                                    ctx.spawn(async move |_, _| hold(entry).await);
                                }
                                Ok(())
                            });
                        }
                        Some(Way::TaskReadsACloneOfAMovedMap) => {
                            spawn(self.drafts.clone());
                            self.articles = mem::take(&mut self.drafts);
                            spawn(self.articles.clone());
                        }
                        Some(Way::AnotherTaskFails) => {
                            refill(mem::take(&mut self.drafts), false);
                            ctx.spawn(async |node, _| -> Result<()> {
                                node.with(|it| it.articles.insert(99, 99));
                                Err(Error::abort("it has nothing to do with the conversion"))
                            });
                        }
                        Some(Way::PartKeepsIt) | None => {}
                    }
                }

                #[rpc]
                fn fill(&mut self, ctx: &Context<Self>, count: u8) {
                    let entries = || (0..count).map(|key| (key, key));

                    self.articles.extend(entries());
                    self.drafts.extend([(1, 1), (2, 2)]);
                    ctx.storage().put("notes", &BTreeMap::from([(3, 3)])).unwrap();
                    self.first.borrow_mut().articles.extend(entries());
                    self.first.borrow_mut().drafts.insert(2, 2);
                    self.second.borrow_mut().articles.extend(entries());
                }
            }
        }
    };
}
version!(Old, OldPart, 0);
version!(New, NewPart, 1);

/// It loads after the first part's `#[loaded]`.
#[derive(Default)]
pub(super) struct Archive {
    articles: Map,
}

node! {
    #[node(durable(articles))]
    impl Archive {
        #[rpc]
        fn count_archived() {}
    }
}
