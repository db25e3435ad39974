//! Tests that the fields of a `Merge` struct in a durable gossiped field follow the rule of abandoned data.

use std::collections::BTreeMap;

use maelstrom::{
    Durable, Gossip, Node,
    gossip::{AwMap, Counter, Merge, OrMap},
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
    storage::Snapshot,
};
use serde_json::{Value, json};

use crate::support::{Machine, refusal};

/// A release whose struct has these counters, at the top and within each kind of map. Its requests name the place.
macro_rules! release {
    ($release:ident { $($(#[$attribute:meta])* $field:ident),* }) => {
        #[allow(clippy::large_enum_variant, reason = "the deltas of the maps differ in size")]
        mod $release {
            use super::*;

            #[derive(Debug, Default, Merge)]
            pub(super) struct Stats {
                $($(#[$attribute])* $field: Counter,)*
            }

            #[derive(Debug, Default, Merge)]
            pub(super) struct Site {
                total: Stats,
                plain: BTreeMap<u8, Stats>,
                or: OrMap<u8, Stats>,
                aw: AwMap<u8, Stats>,
            }

            #[derive(Default)]
            pub(super) struct Program {
                site: Gossip<Site>,
            }

            #[maelstrom::node(gossip(site(durable)))]
            impl Program {
                #[rpc(reply(count))]
                fn add(&mut self, place: &str, field: &str, delta: i64) -> i64 {
                    let site = self.site.edit();
                    let stats = match place {
                        "total" => site.total(),
                        "plain" => site.plain().entry(1),
                        "or" => site.or().entry(1),
                        _ => site.aw().entry(1),
                    };

                    match field {
                        $(stringify!($field) => {
                            let mut counter = stats.$field();
                            counter.add(delta);
                        })*
                        _ => unreachable!(),
                    }

                    let Site { total, plain, or, aw } = &*self.site;
                    let all = [Some(total), plain.get(&1), or.get(&1), aw.get(&1)].into_iter().flatten();
                    all.map(|stats| 0 $(+ stats.$field.value())*).sum()
                }
            }
        }
    };
}

release!(likes { views, likes });
release!(hearts { views, hearts });
release!(both { views, likes, hearts });
release!(neither { views });
release!(renamed {
    views,
    #[merge(rename = "likes")]
    hearts
});

const PLACES: [&str; 4] = ["total", "plain", "or", "aw"];

#[derive(Default)]
struct WithValue {
    site: Gossip<neither::Site>,
    sold: Durable<u8>,
}

#[maelstrom::node(not_atomic, gossip(site(durable)), durable(sold))]
impl WithValue {}

/// Starts a program, and adds to a counter. Returns the sum of all counters that the program has.
fn add<N: Node<Config = ()>>(disk: &mut Snapshot, place: &str, field: &str, delta: i64) -> Value {
    let mut machine = Machine::started::<N>(disk);
    machine.receive(json!({"type": "add", "place": place, "field": field, "delta": delta}));

    let reply = machine.flush().into_iter().find(|body| body["type"] == "add_ok");
    *disk = machine.disk;
    reply.unwrap()["count"].take()
}

fn liked(place: &str) -> Snapshot {
    let mut disk = Snapshot::default();

    assert_eq!(add::<likes::Program>(&mut disk, place, "likes", 100), 100);
    disk
}

#[test]
fn a_renamed_field_is_refused_at_any_depth() {
    for place in PLACES {
        let mut disk = liked(place);

        assert_eq!(
            refusal::<hearts::Program>(&disk),
            format!(
                "this program abandons the stored data of the field `{place}.likes` of the gossiped field `site`, and begins the \
                 field `total.hearts` of the gossiped field `site`. If you have renamed it, write `#[merge(rename = \"likes\")]` on \
                 the new field. To drop it, first release a program that drops it and adds nothing"
            )
        );
        assert!(refusal::<WithValue>(&disk).contains("`site`, and begins the field `sold`. "));
        assert_eq!(add::<renamed::Program>(&mut disk, place, "hearts", 1), 101);
    }
}

#[test]
fn a_field_can_be_dropped_in_a_release_of_its_own() {
    let mut disk = liked("or");

    assert_eq!(add::<neither::Program>(&mut disk, "total", "views", 1), 1);
    assert_eq!(add::<hearts::Program>(&mut disk, "total", "hearts", 2), 3);
    assert_eq!(add::<likes::Program>(&mut disk, "total", "views", 4), 105);
}

#[test]
fn data_without_a_list_of_fields_starts_any_program() {
    let mut disk = Snapshot::default();
    for place in PLACES {
        add::<likes::Program>(&mut disk, place, "likes", 25);
    }
    disk.apply(&r#"[["part","$durable/parts",["put","",{"site":"gossip"}]]]"#.parse().unwrap());

    assert_eq!(add::<hearts::Program>(&mut disk, "total", "hearts", 1), 1);
    assert_eq!(add::<likes::Program>(&mut disk, "total", "likes", 1), 101);
}

#[test]
fn a_start_is_refused_exactly_if_it_leaves_a_used_field_and_adds_a_new_one() {
    type Add = fn(&mut Snapshot, &str, &str, i64) -> Value;
    type Refusal = fn(&Snapshot) -> String;
    let programs: [(&[&str], Add, Refusal); 4] = [
        (&["views", "likes"], add::<likes::Program>, refusal::<likes::Program>),
        (&["views", "hearts"], add::<hearts::Program>, refusal::<hearts::Program>),
        (&["views", "likes", "hearts"], add::<both::Program>, refusal::<both::Program>),
        (&["views"], add::<neither::Program>, refusal::<neither::Program>),
    ];
    let mut refusals = 0;

    for seed in 0..100 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let (mut disk, mut last) = (Snapshot::default(), &[][..]);
        let mut counts = BTreeMap::<&str, i64>::new();

        for _ in 0..6 {
            let (fields, add, refusal) = programs[random.random_range(0..programs.len())];
            let abandons = last.iter().any(|field| !fields.contains(field) && counts[field] > 0);

            if abandons && fields.iter().any(|field| !counts.contains_key(field)) {
                assert!(refusal(&disk).starts_with("this program abandons"), "seed {seed}");
                refusals += 1;
                continue;
            }

            let field = fields[random.random_range(0..fields.len())];
            *counts.entry(field).or_default() += 1;

            let sum: i64 = fields.iter().map(|field| *counts.entry(field).or_default()).sum();
            assert_eq!(
                add(&mut disk, PLACES[random.random_range(0..PLACES.len())], field, 1),
                sum,
                "seed {seed}"
            );
            last = fields;
        }
    }
    assert!(refusals > 10, "{refusals}");
}
