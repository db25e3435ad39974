//! The two versions of the node that wrote the sample `converted`, which has a list of parts and a copy from before its migration.

use std::{collections::BTreeSet, path::Path};

use maelstrom::{
    Durable, DurableMap, Gossip, Node, Result,
    driver_api::wrapper,
    host::{Host, HostOptions},
    storage::Storage,
};
use serde_json::{Value, json};

use crate::{hosts::Hosts, samples};

const RELEASE: &str = "17ff5426";
const COPY: &str = "before-conversion-1";

#[derive(Default)]
struct Metres {
    trips: DurableMap<String, u32>,
    riders: Gossip<BTreeSet<String>>,
}

#[maelstrom::node(not_atomic, durable(trips), gossip(riders(durable)))]
impl Metres {
    #[rpc]
    fn ride(&mut self, rider: String, metres: u32) {
        self.trips.insert(rider.clone(), metres);
        self.riders.insert(rider);
    }

    #[rpc(reply(metres, riders))]
    fn read(&self) -> (u32, &BTreeSet<String>) {
        (self.trips.values().sum(), &self.riders)
    }
}

#[derive(Default)]
struct Centimetres {
    total: Durable<u64>,
    riders: Gossip<BTreeSet<String>>,
}

#[maelstrom::node(not_atomic, version = 1, convert(1 = Self::convert), durable(total), gossip(riders(durable)))]
impl Centimetres {
    fn convert(storage: Storage<'_>) -> Result<()> {
        let trips = storage.map::<String, u32>("trips");
        let mut total = 0;
        for trip in trips.range(..) {
            let (rider, metres) = trip?;
            total += 100 * u64::from(metres);
            trips.remove(&rider)?;
        }
        storage.put("total", &total)
    }

    #[rpc(reply(centimetres, riders))]
    fn read(&self) -> (u64, &BTreeSet<String>) {
        (*self.total, &self.riders)
    }
}

fn call<N: Node<Config = ()>>(directory: &Path, request: Value) -> Value {
    Hosts::<N>::start(&["n0"], [("n0", directory.to_owned())]).call("n0", request)
}

fn read<N: Node<Config = ()>>(directory: &Path) -> Value {
    call::<N>(directory, json!({"type": "read"}))
}

#[test]
fn migrated_data_is_read_whole_and_not_migrated_again() {
    let data = samples::copy(RELEASE, "converted/data");

    for _ in 0..2 {
        let expected = json!({"type": "read_ok", "centimetres": 4200, "riders": ["a", "b"]});
        assert_eq!(read::<Centimetres>(data.path()), expected);
    }

    let copies: Vec<_> =
        wrapper::kept_copies(data.path()).into_iter().map(|copy| (copy.name, copy.bytes)).collect();
    assert_eq!(copies, [(COPY.to_owned(), 299)]);
}

#[test]
fn the_old_program_refuses_migrated_data() {
    let data = samples::copy(RELEASE, "converted/data");
    let error = Host::<Metres>::start(HostOptions::new("n0", data.path())).err().unwrap();

    assert!(error.text().contains("this data needs a program of version 1"), "{error}");
}

#[test]
fn the_copy_serves_the_old_program_and_can_be_migrated_again() {
    let copy = samples::copy(RELEASE, &format!("converted/data/{COPY}"));
    assert_eq!(read::<Metres>(copy.path()), json!({"type": "read_ok", "metres": 42, "riders": ["a", "b"]}));

    call::<Metres>(copy.path(), json!({"type": "ride", "rider": "c", "metres": 1}));
    assert_eq!(
        read::<Centimetres>(copy.path()),
        json!({"type": "read_ok", "centimetres": 4300, "riders": ["a", "b", "c"]})
    );
}
