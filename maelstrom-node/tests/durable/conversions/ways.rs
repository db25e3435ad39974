//! Two versions of a node, whose `#[loaded]` moves a map in one of several ways.

use std::{cell::Cell, collections::BTreeMap, future::pending, mem};

use maelstrom::{Context, DurableMap, Part, Result};

use super::super::task::spawn_if_wanted;

type Map = DurableMap<u8, u8>;

/// What `#[loaded]` does with a map.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Way {
    NodeKeepsIt,
    NodeFillsAnother,
    NodeKeepsThatOfAPart,
    NodeKeepsAChangedClone,
    PartKeepsIt,
    PartPassesItToTheNode,
    TaskHasIt,
    TaskPutsItBackAtOnce,
    NodeDropsIt,
    NodeSwapsTwo,
    NodeTakesThatOfAPart,
    NodePutsItBack,
    NodeKeepsWhatItReads,
    TaskReadsAClone,
    TaskTakesItLater,
}

/// The ways that leave a value outside its durable field, so that the start is refused.
pub(super) const REFUSED: [Way; 8] = [
    Way::NodeKeepsIt,
    Way::NodeFillsAnother,
    Way::NodeKeepsThatOfAPart,
    Way::NodeKeepsAChangedClone,
    Way::PartKeepsIt,
    Way::PartPassesItToTheNode,
    Way::TaskHasIt,
    Way::TaskPutsItBackAtOnce,
];

pub(super) const ACCEPTED: [Way; 7] = [
    Way::NodeDropsIt,
    Way::NodeSwapsTwo,
    Way::NodeTakesThatOfAPart,
    Way::NodePutsItBack,
    Way::NodeKeepsWhatItReads,
    Way::TaskReadsAClone,
    Way::TaskTakesItLater,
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
                fn take(&mut self) {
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
                fn take(&mut self, ctx: &Context<Self>) {
                    let spawn = |map| _ = ctx.spawn(async move |_, _| hold(map).await);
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
                        Some(Way::NodeKeepsThatOfAPart) => {
                            self.spare = Some(mem::take(&mut self.first.borrow_mut().drafts));
                        }
                        Some(Way::NodeKeepsAChangedClone) => self.spare.insert(self.drafts.clone()).clear(),
                        Some(Way::NodeSwapsTwo) => mem::swap(&mut self.drafts, &mut self.articles),
                        Some(Way::NodeTakesThatOfAPart) => {
                            self.drafts = mem::take(&mut self.first.borrow_mut().drafts);
                        }
                        Some(Way::NodePutsItBack) => {
                            let drafts = mem::take(&mut self.drafts);
                            self.drafts = drafts;
                        }
                        Some(Way::NodeKeepsWhatItReads) => self.spare = ctx.storage().get("notes").unwrap(),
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

/// A part that loads after the first part's `#[loaded]` has run.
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
