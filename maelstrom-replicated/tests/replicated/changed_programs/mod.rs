//! Generated pairs of programs that add, rename, drop and retype durable fields and the fields of their values, under
//! upgrades, failovers and rollbacks.
//!
//! After each step, every acknowledged value is there, and whatever has refused a start or a write has named its reason. A compatible
//! change is never refused.

mod attributes;

use std::{collections::BTreeMap, time::Duration};

use maelstrom::{
    Durable, DurableMap, Node,
    driver_api::{AnyEngine, UnstartedNode},
    engine::{EngineOptions, Output},
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
    storage::Snapshot,
};
use maelstrom_replicated::Replicated;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

use crate::{
    generated::cases,
    rig::{Rig, THREE},
};

/// What the refusals say.
const REASONS: [&str; 3] =
    ["abandons the stored data of the field `", "would erase `value", "loading the durable field `"];

/// The value of an entry. Each value has the field `a`.
trait Entry: Default + PartialEq + Serialize + DeserializeOwned + Sync + 'static {
    fn set(&mut self, is_first: bool, number: u64) -> (&'static str, Value);
}

macro_rules! entry {
    ($name:ident $(, $member:ident: $value:expr => $type:ty)?) => {
        #[derive(Default, PartialEq, Serialize, Deserialize)]
        struct $name {
            a: u64,
            $($member: Option<$type>,)?
        }

        impl Entry for $name {
            fn set(&mut self, _is_first: bool, number: u64) -> (&'static str, Value) {
                $(if !_is_first {
                    self.$member = Some($value(&number));
                    return (stringify!($member), json!(self.$member));
                })?

                self.a = number;
                ("a", json!(number))
            }
        }
    };
}

entry!(Plain);
entry!(WithB, b: u64::clone => u64);
entry!(WithC, c: u64::clone => u64);
entry!(WithText, b: u64::to_string => String);

/// Each field has the name that the test knows it by, whatever the program calls it.
macro_rules! program {
    ($name:ident { $($field:ident: $type:ty = $known:literal),* }, $($option:tt)*) => {
        #[derive(Default)]
        struct $name<E> {
            $($field: $type,)*
        }

        #[maelstrom::node($($option)*)]
        impl<E: Entry> $name<E> {
            #[rpc(reply(field, member, value))]
            fn set(&mut self, choice: usize, key: u8, number: u64) -> (String, String, Value) {
                let fields = [$($known),*];
                let field = fields[choice / 2 % fields.len()];

                let (member, value) = match field {
                    $($known => self.$field.entry(key).or_default().set(choice % 2 == 0, number),)*
                    _ => unreachable!(),
                };
                (field.to_owned(), member.to_owned(), value)
            }

            #[rpc(reply(fields))]
            fn list(&self) -> Value {
                json!({$($known: self.$field,)* "members": E::default()})
            }
        }
    };
}

program!(Base { items: DurableMap<u8, E> = "items" }, atomic, durable(items));
program!(NotAtomic { items: DurableMap<u8, E> = "items" }, not_atomic, durable(items), volatile());
program!(Added { items: DurableMap<u8, E> = "items", extra: DurableMap<u8, E> = "extra" }, atomic, durable(items, extra));
program!(Renamed { things: DurableMap<u8, E> = "items" }, atomic, durable(things(rename = "items")));
program!(Forgetful { things: DurableMap<u8, E> = "items" }, atomic, durable(things));
program!(OneValue { items: Durable<BTreeMap<u8, E>> = "items" }, atomic, durable(items));

#[derive(Clone, Copy)]
struct Program {
    name: &'static str,
    /// The type of its entries, if it stores them in the map `items`. Two such programs with the same type are compatible.
    entry_of_items: Option<&'static str>,
    start_bare: fn(&mut Rig, &'static str, &[&str]) -> Value,
    start_member: fn(&mut Rig, &'static str, &[&str]) -> Value,
    unstarted: fn() -> UnstartedNode,
    data_of_member: fn(&Rig, &str) -> Snapshot,
}

impl Program {
    fn of<S: Node<Config = ()>>() -> Self {
        Self {
            name: std::any::type_name::<S>(),
            entry_of_items: None,
            start_bare: Rig::try_start::<S>,
            start_member: Rig::try_start::<Replicated<S>>,
            unstarted: || UnstartedNode::new::<S>(()),
            data_of_member: |rig, name| rig.member::<S>(name).stored(),
        }
    }

    fn draw(rng: &mut ChaCha8Rng) -> Self {
        fn with<E: Entry>() -> [Program; 6] {
            let with_items =
                |program| Program { entry_of_items: Some(std::any::type_name::<E>()), ..program };
            [
                with_items(Program::of::<Base<E>>()),
                with_items(Program::of::<NotAtomic<E>>()),
                with_items(Program::of::<Added<E>>()),
                with_items(Program::of::<Renamed<E>>()),
                Program::of::<Forgetful<E>>(),
                Program::of::<OneValue<E>>(),
            ]
        }

        let all = [with::<Plain>(), with::<WithB>(), with::<WithC>(), with::<WithText>()].concat();
        all[rng.random_range(0..all.len())]
    }

    /// Returns what it would serve on this data, unless it refuses to start.
    fn list(self, data: &Snapshot) -> Option<Value> {
        let mut engine = AnyEngine::new((self.unstarted)(), EngineOptions::new(0).stored(data.clone()));
        let init = json!({"type": "init", "msg_id": 1, "node_id": "n0", "node_ids": ["n0"]});

        for body in [init, json!({"type": "list", "msg_id": 2})] {
            engine.receive_str(Duration::ZERO, &json!({"src": "c1", "dest": "n0", "body": body}).to_string());
        }

        let mut output = Output::default();
        engine.take_output(&mut output);

        let bodies: Vec<Value> =
            output.messages().map(|(_, line)| line.parse::<Value>().unwrap()["body"].take()).collect();
        if bodies[0]["type"] == "error" {
            assert_is_named(bodies[0]["text"].as_str().unwrap());
            return None;
        }
        Some(bodies[1]["fields"].clone())
    }
}

#[track_caller]
fn assert_is_named(text: &str) {
    assert!(REASONS.iter().any(|reason| text.contains(reason)), "{text}");
}

struct Case {
    rig: Rig,
    rng: ChaCha8Rng,
    pair: [Program; 2],
    /// One for a bare node.
    names: &'static [&'static str],
    running: BTreeMap<&'static str, Program>,
    /// Indexed by durable field, map key and field of the value.
    acknowledged: BTreeMap<[String; 3], Value>,
    refusals: Vec<String>,
}

impl Case {
    fn new(seed: u64) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let pair = [Program::draw(&mut rng), Program::draw(&mut rng)];
        let names = if seed.is_multiple_of(4) { &THREE[..] } else { &THREE[..1] };
        println!("CASE={seed}: {} and {} on {names:?}", pair[0].name, pair[1].name);

        let rig = Rig::with_seed::<Base<Plain>>(&[], seed);
        let (running, acknowledged) = Default::default();
        let mut case = Self { rig, rng, pair, names, running, acknowledged, refusals: Vec::new() };

        for name in names {
            case.start(name, pair[0]);
        }
        case.rig.run(3_000);
        case.write(0);
        assert_eq!(case.acknowledged.len(), 1);
        case
    }

    /// Returns whether the node runs. A member does so even if it can't start the service.
    fn start(&mut self, name: &'static str, program: Program) -> bool {
        let start = if self.names.len() == 1 { program.start_bare } else { program.start_member };
        let reply = start(&mut self.rig, name, self.names);

        self.running.insert(name, program);
        self.refusals.extend(reply["text"].as_str().map(str::to_owned));
        reply["type"] == "init_ok"
    }

    /// Returns whether the write has succeeded.
    fn write(&mut self, choice: usize) -> bool {
        let (key, number): (u8, u32) = (self.rng.random_range(0..3), self.rng.random());
        let reply =
            self.rig.call("n0", json!({"type": "set", "choice": choice, "key": key, "number": number}));
        let (Some(field), Some(member)) = (reply["field"].as_str(), reply["member"].as_str()) else {
            return false;
        };

        self.acknowledged
            .insert([field.to_owned(), key.to_string(), member.to_owned()], reply["value"].clone());
        true
    }

    /// Restarts a node with either program, which is an upgrade, a rollback or just a failover, and writes.
    fn step(&mut self) {
        let name = self.names[self.rng.random_range(0..self.names.len())];
        let program = self.pair[self.rng.random_range(0..2)];
        let mut runs = self.start(name, program);
        self.rig.run(3_000);

        for _ in 0..3 {
            let choice = self.rng.random_range(0..4);

            // A refused write stops a node that is not atomic.
            runs = runs && self.write(choice);
        }

        self.rig.run(500);
        self.refusals.append(&mut self.rig.failures);
    }

    fn check(&self) {
        let data = match self.names {
            [name] => self.rig.disks[name].clone(),
            _ => (self.running["n0"].data_of_member)(&self.rig, "n0"),
        };
        let lists: Vec<Value> = self.pair.iter().filter_map(|program| program.list(&data)).collect();

        for ([field, key, member], value) in &self.acknowledged {
            let knowing =
                lists.iter().filter(|list| list.get(field).and(list["members"].get(member)).is_some());
            let served: Vec<&Value> = knowing.map(|list| &list[field][key][member]).collect();

            assert!(
                !served.is_empty() && served.iter().all(|it| *it == value),
                "{field}.{key}.{member} is {served:?}, not {value}"
            );
        }
        self.refusals.iter().for_each(|text| assert_is_named(text));

        if matches!(self.pair.map(|program| program.entry_of_items), [Some(one), Some(other)] if one == other)
        {
            assert_eq!(self.refusals, [""; 0]);
        }
    }
}

#[test]
fn no_change_of_a_program_loses_an_acknowledged_value() {
    let mut refusals = Vec::new();

    for seed in cases(120) {
        let mut case = Case::new(seed);

        for _ in 0..8 {
            case.step();
            case.check();
        }
        refusals.append(&mut case.refusals);
    }

    if cases(120).count() >= 120 {
        for reason in REASONS {
            assert!(refusals.iter().any(|text| text.contains(reason)), "no case is refused with {reason:?}");
        }
    }
}
