//! What a conversion writes is stored in the new form, so the version after it needs no alias.

use maelstrom::{Context, Durable, DurableMap, Part, Result, rand::RngExt};
use maelstrom_replicated::__private::Limits;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::super::task::{spawn_if_wanted, with_and_without_task};
use crate::atomic::service::Service;

const WAYS: u8 = 5;

macro_rules! version {
    ($module:ident, $version:tt, $(#[$option:meta])? $field:ident) => {
        mod $module {
            use super::*;

            #[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
            struct Item {
                $(#[$option])?
                $field: Option<u8>,
            }

            #[derive(Default)]
            pub(super) struct Shelf {
                last: Durable<Item>,
            }

            node! {
                #[node(durable(last))]
                impl Shelf {
                    #[rpc]
                    fn ping() {}
                }
            }

            #[derive(Default)]
            pub(super) struct Store {
                way: Durable<u8>,
                items: DurableMap<Item, Item>,
                shelf: Part<Shelf>,
            }

            node! {
                #[node(version = $version, durable(way, items), parts(shelf: Shelf))]
                impl Store {
                    #[init]
                    fn new(_limits: Limits) -> Self {
                        Self::default()
                    }

                    #[loaded]
                    fn convert(&mut self, ctx: &Context<Self>) -> Result<()> {
                        spawn_if_wanted(ctx);
                        if ($version, ctx.stored_version()) != (1, 0) {
                            return Ok(());
                        }

                        let all = (*self.items).clone();
                        for item in all.keys() {
                            ctx.storage().map::<Item, Item>("typed").put(item, item)?;
                        }

                        match *self.way {
                            0 => self.items.extend(all),
                            1 => self.items = all.into(),
                            2 => self.items.retain(|_, _| true),
                            3 => self.items.values_mut().for_each(|_| {}),
                            _ => {
                                self.items.clear();
                                self.items.extend(all);
                            }
                        }

                        let last = (*self.shelf.borrow().last).clone();
                        *self.shelf.borrow_mut().last = last;
                        Ok(())
                    }

                    #[rpc]
                    fn put(&mut self, ctx: &Context<Self>, number: u8, way: u8) -> Result<()> {
                        let item = Item { $field: Some(number) };

                        *self.way = way;
                        *self.shelf.borrow_mut().last = item.clone();
                        self.items.insert(item.clone(), item.clone());
                        ctx.storage().map::<Item, Item>("typed").put(&item, &item)
                    }

                    #[rpc(reply(numbers))]
                    fn list(&self, ctx: &Context<Self>) -> Result<Vec<Option<u8>>> {
                        let mut entries: Vec<(Item, Item)> = ctx.storage().map("typed").range(..).collect::<Result<_>>()?;
                        entries.extend((*self.items).clone());

                        let numbers = entries.iter().flat_map(|(key, value)| [key.$field, value.$field]);
                        Ok(numbers.chain([self.shelf.borrow().last.$field]).collect())
                    }
                }
            }
        }
    };
}

version!(v0, 0, old);
version!(
    v1,
    1,
    #[serde(alias = "old")]
    new
);
version!(v2, 2, new);

#[test]
fn an_alias_can_go_after_a_conversion_however_that_has_written() {
    with_and_without_task(|| {
        let ways = (0..WAYS).cycle();

        for (mut service, way) in Service::cases::<v0::Store>(WAYS.into()).zip(ways) {
            for _ in 0..service.rng.random_range(1..8) {
                let number: u8 = service.rng.random();
                service.call(json!({"type": "put", "number": number, "way": way}));
            }
            let numbers = service.call(json!({"type": "list"}))["numbers"].take();
            assert!(numbers[0].is_u64());

            service.restart::<v1::Store>();
            assert_eq!(service.call(json!({"type": "list"}))["numbers"], numbers);

            service.restart::<v2::Store>();
            assert_eq!(service.call(json!({"type": "list"}))["numbers"], numbers);
        }
    });
}
