//! Tests that a migration stores its writes in the new format, so the next version needs no alias.

use maelstrom::{Context, Durable, DurableMap, Part, Result, rand::RngExt, storage::Storage};
use maelstrom_replicated::__private::Limits;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::super::task::{spawn_if_wanted, with_and_without_task};
use crate::atomic::service::Service;

macro_rules! version {
    ($module:ident, $version:tt, $(#[$option:meta])? $field:ident $(, $convert:path)?) => {
        mod $module {
            use super::*;

            #[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
            pub(super) struct Item {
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
                items: DurableMap<Item, Item>,
                shelf: Part<Shelf>,
            }

            node! {
                #[node(version = $version, $(convert($version = $convert),)? durable(items), parts(shelf: Shelf))]
                impl Store {
                    #[init]
                    fn new(_limits: Limits) -> Self {
                        Self::default()
                    }

                    #[loaded]
                    fn spawn(ctx: &Context<Self>) {
                        spawn_if_wanted(ctx);
                    }

                    #[rpc]
                    fn put(&mut self, ctx: &Context<Self>, number: u8) -> Result<()> {
                        let item = Item { $field: Some(number) };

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

fn rewrite(storage: Storage<'_>) -> Result<()> {
    for map in ["items", "typed"].map(|name| storage.map::<v1::Item, v1::Item>(name)) {
        for entry in map.range(..) {
            let (key, value) = entry?;
            map.put(&key, &value)?;
        }
    }

    let shelf = storage.part("shelf");
    shelf.put("last", &shelf.get::<v1::Item>("last")?)
}

version!(v0, 0, old);
version!(
    v1,
    1,
    #[serde(alias = "old")]
    new,
    rewrite
);
version!(v2, 2, new);

#[test]
fn an_alias_can_go_after_a_conversion() {
    with_and_without_task(|| {
        for mut service in Service::cases::<v0::Store>(3) {
            for _ in 0..service.rng.random_range(1..8) {
                let number: u8 = service.rng.random();
                service.call(json!({"type": "put", "number": number}));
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
