//! The services compared with models, and with probabilities measured in Maelstrom.

use std::{collections::BTreeMap, time::Duration};

use maelstrom_workbench::{
    Quirk, Value,
    random::{Stream, Streams},
    service::{self, Answer, Service},
};
use proptest::{prelude::*, sample::select};

fn service(name: &str, compat: bool) -> Box<dyn Service> {
    service::all(compat).into_iter().find(|service| service.name() == name).unwrap()
}

fn stream(seed: u64) -> Stream {
    Streams::new(seed).stream("service")
}

/// A request about the only key.
#[derive(Clone, Debug)]
enum Operation {
    Read,
    Write(Value),
    Cas { from: Value, to: Value, create: bool },
}

impl Operation {
    fn body(&self, key: &Value) -> Value {
        let (kind, rest) = match self.clone() {
            Self::Read => ("read", vec![]),
            Self::Write(value) => ("write", vec![("value", value)]),
            Self::Cas { from, to, create } => {
                ("cas", vec![("from", from), ("to", to), ("create_if_not_exists", create.into())])
            }
        };
        Value::object([("type", kind.into()), ("key", key.clone())].into_iter().chain(rest))
    }

    /// Returns the reply and the written value, if the key has this value, or none.
    fn apply(&self, current: Option<&Value>) -> (String, Option<Value>) {
        match (self, current) {
            (Self::Read, Some(value)) => (format!(r#""type":"read_ok","value":{value}"#), None),
            (Self::Write(value), _) => (r#""type":"write_ok""#.to_owned(), Some(value.clone())),
            (Self::Cas { from, to, .. }, Some(value)) if from == value => {
                (r#""type":"cas_ok""#.to_owned(), Some(to.clone()))
            }
            (Self::Cas { to, create: true, .. }, None) => (r#""type":"cas_ok""#.to_owned(), Some(to.clone())),
            (Self::Cas { from, .. }, Some(value)) => {
                let text = format!("current value {} is not {}", edn(value), edn(from)).replace('"', "\\\"");
                (format!(r#""type":"error","code":22,"text":"{text}""#), None)
            }
            (_, None) => (r#""type":"error","code":20,"text":"key does not exist""#.to_owned(), None),
        }
    }

    fn changes(&self, current: Option<&Value>) -> bool {
        self.apply(current).1.is_some_and(|value| current != Some(&value))
    }
}

/// Equals `pr-str` for the values below.
fn edn(value: &Value) -> String {
    value.to_string().replace([':', ','], " ").replace("null", "nil")
}

fn ask(
    service: &mut dyn Service,
    src: &str,
    key: &Value,
    operation: &Operation,
    random: &mut Stream,
) -> Answer {
    service.handle(Duration::ZERO, src, &operation.body(key), random)
}

fn values() -> impl Strategy<Value = Value> {
    const TEXTS: [&str; 10] =
        ["null", "false", "0", "1", "1.0", "\"1\"", "\"\"", "[1,null]", "{\"a\":1}", "18446744073709551616"];
    select(&TEXTS).prop_map(|text| text.parse().unwrap())
}

fn operations() -> impl Strategy<Value = Operation> {
    prop_oneof![
        Just(Operation::Read),
        values().prop_map(Operation::Write),
        (values(), values(), any::<bool>()).prop_map(|(from, to, create)| Operation::Cas {
            from,
            to,
            create
        }),
    ]
}

/// A request of one of three clients. A write or cas sets the number of its step, which is unique, so that it always
/// changes the store if it succeeds.
#[derive(Clone, Debug)]
struct Step {
    src: &'static str,
    key: Value,
    kind: u8,
    /// The number of steps since the value that a cas expects was set.
    back: usize,
}

impl Step {
    fn operation(&self, number: usize) -> Operation {
        let from = number.saturating_sub(self.back).into();
        match self.kind {
            0 => Operation::Read,
            1 => Operation::Write(number.into()),
            kind => Operation::Cas { from, to: number.into(), create: kind == 2 },
        }
    }
}

/// Most steps are by one client, so that the others fall behind.
fn steps() -> impl Strategy<Value = Vec<Step>> {
    let src = prop_oneof![8 => Just("n1"), 1 => Just("n2"), 1 => Just("n3")];
    let kind = prop_oneof![2 => Just(0_u8), 4 => Just(1), 1 => Just(2), 2 => Just(3)];
    let step = (src, 0..2_i32, kind, 1_usize..6);
    let step = step.prop_map(|(src, key, kind, back)| Step { src, key: key.into(), kind, back });
    prop::collection::vec(step, 0..250)
}

proptest! {
    #[test]
    fn lin_kv_is_a_map(
        steps in prop::collection::vec((values(), operations()), 0..60),
        compat: bool,
    ) {
        let mut service = service("lin-kv", compat);
        let mut map = BTreeMap::new();
        for (key, operation) in steps {
            let (reply, set) = operation.apply(map.get(&key));
            let answer = ask(&mut *service, "n1", &key, &operation, &mut stream(1));
            prop_assert_eq!(answer, Answer { reply: Some(reply), ..Answer::default() });
            if let Some(value) = set {
                map.insert(key, value);
            }
        }
    }

    /// There is one order of changes. No client goes back in it, and new changes are added to its end.
    #[test]
    fn seq_kv_is_sequentially_consistent(steps in steps(), seed: u64) {
        let mut service = service("seq-kv", false);
        let mut random = stream(seed);
        let mut states = vec![BTreeMap::new()];
        let mut seen: BTreeMap<&str, usize> = BTreeMap::new();
        for (number, step) in steps.iter().enumerate() {
            let operation = step.operation(number);
            let reply = ask(&mut *service, step.src, &step.key, &operation, &mut random).reply.unwrap();
            let from = seen.get(step.src).copied().unwrap_or_default();
            let last = states.len() - 1;
            // The oldest state that explains the reply, which allows the most later ones.
            let past = (from..=last).find(|&state| {
                let current = states[state].get(&step.key);
                !operation.changes(current) && operation.apply(current).0 == reply
            });
            if let Some(past) = past {
                seen.insert(step.src, past);
                continue;
            }
            let some_changed = (from..=last).any(|state| operation.changes(states[state].get(&step.key)));
            let (expected, set) = operation.apply(states[last].get(&step.key));
            prop_assert!(some_changed && reply == expected, "step {}, {:?}: {}", number, operation, reply);
            if let Some(value) = set {
                let mut state = states[last].clone();
                state.insert(step.key.clone(), value);
                states.push(state);
            }
            seen.insert(step.src, states.len() - 1);
        }
    }

    #[test]
    fn seq_kv_reports_its_first_difference_from_maelstroms(steps in steps(), seed: u64) {
        let mut services = [service("seq-kv", false), service("seq-kv", true)];
        let mut random = [stream(seed), stream(seed)];
        for (number, step) in steps.iter().enumerate() {
            let operation = step.operation(number);
            let [ours, theirs] = [0, 1].map(|which| {
                ask(&mut *services[which], step.src, &step.key, &operation, &mut random[which])
            });
            prop_assert_eq!(&theirs.would, &None);
            if ours.would.is_some() {
                break;
            }
            prop_assert_eq!(ours.reply, theirs.reply, "step {}", number);
        }
    }

    #[test]
    fn lww_kv_converges_to_a_value_that_was_written(writes in prop::collection::vec(0_u32..100, 1..20), seed: u64) {
        let mut service = service("lww-kv", false);
        let mut random = stream(seed);
        for &value in &writes {
            ask(&mut *service, "n1", &Value::Null, &Operation::Write(value.into()), &mut random);
        }
        let mut read = || ask(&mut *service, "n2", &Value::Null, &Operation::Read, &mut random).reply.unwrap();
        for _ in 0..500 {
            read();
        }
        let value = read();
        prop_assert!(writes.iter().any(|write| value == format!(r#""type":"read_ok","value":{write}"#)), "{}", value);
        for _ in 0..100 {
            prop_assert_eq!(&read(), &value);
        }
    }
}

fn write(service: &mut dyn Service, src: &str, value: impl Into<Value>, random: &mut Stream) {
    let reply = ask(service, src, &"x".into(), &Operation::Write(value.into()), random).reply;
    assert_eq!(reply.as_deref(), Some(r#""type":"write_ok""#));
}

/// Returns the integer that a read finds, if any, and the quirk because of which Maelstrom's reply could differ.
fn read(service: &mut dyn Service, src: &str, random: &mut Stream) -> (Option<i64>, Option<Quirk>) {
    let answer = ask(service, src, &"x".into(), &Operation::Read, random);
    let reply: Value = format!("{{{}}}", answer.reply.unwrap()).parse().unwrap();
    let value = reply.get("value").map(|value| value.as_integer().unwrap().as_i64().unwrap());
    let quirk = answer.would.map(|(quirk, _)| quirk);
    (value, quirk)
}

const TRIALS: u64 = 2000;

/// One client writes, then another reads six times. Returns in how many of 2000 trials the reader went back in time,
/// and in how many a difference from Maelstrom was reported.
fn trials(writes: u32, compat: bool) -> (u32, u32) {
    let (mut went_back, mut would) = (0, 0);
    for seed in 0..TRIALS {
        let mut service = service("seq-kv", compat);
        let mut random = stream(seed);
        for value in 0..writes {
            write(&mut *service, "n1", value, &mut random);
        }
        let reads = [(); 6].map(|()| read(&mut *service, "n2", &mut random));
        went_back += u32::from(!reads.is_sorted_by_key(|(value, _)| value));
        would += u32::from(reads.iter().any(|(_, quirk)| *quirk == Some(Quirk::SeqKvGoesBack)));
    }
    (went_back, would)
}

#[test]
fn maelstroms_seq_kv_goes_back_as_often_as_measured() {
    // In Maelstrom these were 581 of 2000. Four standard errors of the difference are 115.
    let (went_back, would) = trials(60, true);
    assert!((581 - 115..=581 + 115).contains(&went_back), "{went_back}");
    assert_eq!(would, 0);
    assert_eq!(trials(30, true), (0, 0));
}

#[test]
fn seq_kv_never_goes_back_and_reports_when_maelstroms_could_have() {
    assert_eq!(trials(30, false), (0, 0));
    assert_eq!(trials(31, false), (0, 0), "32 states are remembered");
    for writes in [32, 60, 100] {
        let (went_back, would) = trials(writes, false);
        assert_eq!(went_back, 0, "{writes} writes");
        // The first read draws a dropped state with this probability; later ones need not.
        let forgotten = TRIALS * u64::from(writes - 31) / u64::from(writes + 1);
        assert!((forgotten * 7 / 10..=TRIALS).contains(&u64::from(would)), "{writes} writes: {would}");
    }
}

/// The oldest kept state has the value that the cas expects, and those that Maelstrom uses do not.
#[test]
fn seq_kv_reports_when_only_maelstroms_reply_would_be_stale() {
    let mut differed = 0;
    for seed in 0..300 {
        let [ours, theirs] = [false, true].map(|compat| {
            let mut service = service("seq-kv", compat);
            let mut random = stream(seed);
            for value in 0..60 {
                write(&mut *service, "n1", value, &mut random);
            }
            let cas = Operation::Cas { from: 28.into(), to: 60.into(), create: false };
            ask(&mut *service, "n2", &"x".into(), &cas, &mut random)
        });
        if ours.reply != theirs.reply {
            assert_eq!(ours.would.map(|(quirk, _)| quirk), Some(Quirk::SeqKvGoesBack), "seed {seed}");
            assert!(ours.reply.unwrap().contains("current value 59 is not 28"), "seed {seed}");
            differed += 1;
        }
    }
    assert!(differed > 50, "{differed}");
}

#[test]
fn seq_kv_draws_all_states_with_equal_probability() {
    for compat in [false, true] {
        let mut counts = BTreeMap::new();
        for seed in 0..11_000 {
            let mut service = service("seq-kv", compat);
            let mut random = stream(seed);
            for value in 0..10 {
                write(&mut *service, "n1", value, &mut random);
            }
            *counts.entry(read(&mut *service, "n2", &mut random).0).or_insert(0) += 1;
        }
        assert_eq!(counts.len(), 11, "{counts:?}");
        // Four standard errors of 1000.
        assert!(counts.values().all(|count| (880..=1120).contains(count)), "{counts:?}");
    }
}

#[test]
fn a_client_of_seq_kv_sees_its_own_writes_and_all_earlier_ones() {
    for (seed, compat) in (0..200).flat_map(|seed| [(seed, false), (seed, true)]) {
        let mut service = service("seq-kv", compat);
        let mut random = stream(seed);
        for value in 0..50 {
            write(&mut *service, "n1", value, &mut random);
        }
        write(&mut *service, "n2", 50, &mut random);
        assert_eq!(read(&mut *service, "n2", &mut random), (Some(50), None));
        for value in 51..100 {
            write(&mut *service, "n1", value, &mut random);
        }
        let (value, _) = read(&mut *service, "n2", &mut random);
        assert!(value >= Some(50), "{value:?}");
    }
}

#[test]
fn reads_of_maelstroms_lww_kv_always_miss_a_write_half_of_the_time() {
    let mut service = service("lww-kv", true);
    let mut random = stream(1);
    write(&mut *service, "n1", 5, &mut random);
    let missed = [(); 10].map(|()| {
        let reads = (0..1000).map(|_| read(&mut *service, "n2", &mut random));
        reads.filter(|read| *read == (None, None)).count()
    });
    // Five standard errors of a thousand, and four of all.
    assert!(missed.iter().all(|missed| (421..=579).contains(missed)), "{missed:?}");
    assert!((4800..=5200).contains(&missed.iter().sum::<usize>()), "{missed:?}");
}

#[test]
fn reads_of_lww_kv_eventually_return_a_write() {
    let mut first_missed = 0;
    for seed in 0..300 {
        let mut service = service("lww-kv", false);
        let mut random = stream(seed);
        write(&mut *service, "n1", 5, &mut random);
        first_missed += u32::from(read(&mut *service, "n2", &mut random).0.is_none());
        for _ in 0..200 {
            read(&mut *service, "n2", &mut random);
        }
        for _ in 0..100 {
            assert_eq!(read(&mut *service, "n2", &mut random).0, Some(5), "seed {seed}");
        }
    }
    // One of five replicas has it, and with probability 4/25 a second one: 0.768 of the first reads miss it.
    assert!((200..=260).contains(&first_missed), "{first_missed}");
}
