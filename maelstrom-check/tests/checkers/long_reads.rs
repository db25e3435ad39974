//! Tests that histories store the long lists of reads compactly, and return them unchanged.

use std::{
    borrow::Cow,
    collections::HashSet,
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
};

use maelstrom_check::{
    HistoryFile, Value, check,
    checker::{Options, Verdict},
    history::{History, Kind, Operation, Process},
};
use proptest::{prelude::*, sample::Index};

type FixedState = BuildHasherDefault<DefaultHasher>;

const NODES: u32 = 5;

/// A change of the list that a process reads.
#[derive(Clone, Debug)]
enum Change {
    Insert(Index, Value),
    Remove(Index),
    Rotate(Index),
    Double,
}

fn changes() -> impl Strategy<Value = Vec<Change>> {
    let element = prop_oneof![
        200 => (0_u32..50).prop_map(Value::from),
        5 => prop::sample::select(&[65_535, 65_536, u32::MAX][..]).prop_map(Value::from),
        1 => prop::sample::select(&["-1", "4294967296", "1.0", "\"1\""][..]).prop_map(|it| it.parse().unwrap()),
    ];
    let change = prop_oneof![
        50 => (any::<Index>(), element).prop_map(|(place, element)| Change::Insert(place, element)),
        3 => any::<Index>().prop_map(Change::Remove),
        3 => any::<Index>().prop_map(Change::Rotate),
        1 => Just(Change::Double),
    ];
    prop::collection::vec(change, 0..4)
}

impl Change {
    fn apply(self, list: &mut Vec<Value>) {
        let length = list.len();

        match self {
            Self::Insert(place, element) => list.insert(place.index(length + 1), element),
            Self::Remove(place) => drop(list.remove(place.index(length))),
            Self::Rotate(place) => list.rotate_left(place.index(length)),
            Self::Double => list.extend_from_within(..),
        }
    }
}

/// Adds a successful operation. Returns its entries.
fn perform(history: &mut History, process: u32, f: &str, value: impl Into<Value>) -> [Operation; 2] {
    let value = value.into();
    let argument = if f == "read" { Value::Null } else { value.clone() };

    [(Kind::Invoke, argument), (Kind::Ok, value)].map(|(kind, value)| {
        let index = history.len();
        let entry = Operation::new(index, index as u64, Process::Client(process.into()), kind, f, value);

        history.push(entry.clone()).unwrap();
        entry
    })
}

/// Returns a history in which each value is added and then all are read, in the order that `read` gives for a node.
fn growing(values: u32, mut read: impl FnMut(u32, u32) -> Vec<u32>, process: fn(u32) -> u32) -> History {
    let mut history = History::new();

    for value in 0..values {
        perform(&mut history, process(value), "add", value);
        perform(&mut history, process(value), "read", read(value % NODES, value));
    }
    history
}

fn sorted(_node: u32, last: u32) -> Vec<u32> {
    (0..=last).collect()
}

fn by_node(node: u32, last: u32) -> Vec<u32> {
    let mut values = sorted(node, last);
    values.sort_by_key(|value| value.wrapping_mul(0x9e37_79b9 + 2_000_000 * node));
    values
}

fn at_node(value: u32) -> u32 {
    value % NODES
}

fn assert_linear(history: impl Fn(u32) -> History) {
    let [short, long] = [250, 1_000].map(|values| {
        let history = history(values);
        assert_eq!(check("g-set", &history, &Options::default()).unwrap().verdict(), Verdict::Valid);
        history.bytes_of_reads()
    });

    // The sum of all reads grows sixteenfold.
    assert!(long < 5 * short, "{short} bytes, and then {long}");
    assert!(long < 200_000, "{long} bytes");
}

proptest! {
    #[test]
    fn all_methods_give_what_was_read(
        reads in prop::collection::vec((0_u32..3, changes()), 1..40),
        unpacked_after in 0_usize..80,
    ) {
        let mut lists = vec![(0..30_u32).map(Value::from).collect::<Vec<_>>(); 3];
        let (mut history, mut expected) = (History::new(), Vec::new());

        for (number, (process, changes)) in reads.into_iter().enumerate() {
            let list = &mut lists[process as usize];
            for change in changes {
                change.apply(list);
            }
            expected.extend(perform(&mut history, process, "read", list.clone()));

            prop_assert_eq!(history.last(), expected.last());
            if number == unpacked_after {
                prop_assert_eq!(history.operations(), &expected);
            }
        }

        let mut text = Vec::new();
        history.write(&mut text).unwrap();

        prop_assert_eq!(&history.entries().map(Cow::into_owned).collect::<Vec<_>>(), &expected);
        prop_assert_eq!(&History::read(text.as_slice()).unwrap(), &history);
        prop_assert_eq!(history.operations(), &expected);
        prop_assert!(history.client_operations().map(|(_, entry)| entry).eq(&expected));
        prop_assert!(history.invocations().flat_map(|(first, second)| [first, second.unwrap()]).eq(&expected));
    }
}

#[test]
fn histories_differ_if_a_long_read_does() {
    assert_ne!(growing(40, sorted, at_node), growing(40, by_node, at_node));

    let without_one = |node, last| sorted(node, if last == 35 { 34 } else { last });
    assert_ne!(growing(40, sorted, at_node), growing(40, without_one, at_node));
}

#[test]
fn sorted_reads_take_linear_memory() {
    assert_linear(|values| growing(values, sorted, at_node));
}

#[test]
fn reads_of_hash_sets_take_linear_memory() {
    assert_linear(|values| {
        let mut set = HashSet::<u32, FixedState>::default();
        let read = |_, value| {
            set.insert(value);
            set.iter().copied().collect()
        };
        growing(values, read, at_node)
    });
}

#[test]
fn reads_in_the_order_of_each_node_take_linear_memory_even_if_processes_change() {
    assert_linear(|values| growing(values, by_node, |value| value));
}

#[test]
fn reads_from_a_file_take_linear_memory() {
    assert_linear(|values| {
        let mut text = Vec::new();
        growing(values, by_node, at_node).write(&mut text).unwrap();
        HistoryFile::read(text.as_slice()).unwrap().history().clone()
    });
}

#[test]
fn shuffled_reads_take_under_three_bytes_for_an_element() {
    let shuffled = |node, last| {
        let mut values = sorted(node, last);
        values.sort_by_cached_key(|value| FixedState::default().hash_one((value, last)));
        values
    };
    let bytes = growing(600, shuffled, at_node).bytes_of_reads();

    assert!(bytes < 3 * 600 * 600 / 2, "{bytes}");
}

#[test]
fn wrong_elements_of_long_reads_are_found() {
    let checked = |wrong: Vec<u32>| {
        let mut history = growing(50, sorted, at_node);
        perform(&mut history, 1, "read", wrong.clone());
        perform(&mut history, 2, "read", wrong);
        perform(&mut history, 3, "add", 50);
        check("g-set", &history, &Options::default()).unwrap()
    };

    let lost = checked((1..50).collect());
    assert_eq!(lost.result()["lost"], Value::from(vec![0]));

    let unexpected = checked((0..50).chain([77, 66]).collect());
    assert_eq!(unexpected.result()["unexpected-count"], Value::from(2));
    assert!(
        unexpected
            .explanation()
            .unwrap()
            .starts_with("value 77, which no client added, was read by process 1")
    );

    let repeated = checked((0..50).chain([7]).collect());
    assert!(
        repeated.warnings()[0].to_string().contains("value 7 occurs 2 times in what was read by process 1")
    );
}
