//! Tests that the checker gives the same result for packed reads as for reads that are lists of values.

use std::collections::BTreeSet;

use test_support::random::Stream;

use super::*;
use crate::history::Process;

const CLIENTS: usize = 3;

/// Returns a history of concurrent adds and reads. In some histories, reads lack an element, repeat one, or have one that was not added.
fn random_history(random: &mut Stream) -> History {
    let odd_elements = ["-1", "1.0", "70000", "4294967295", "4294967296", "18446744073709551616", "\"1\""];
    let odd = |random: &mut Stream| {
        odd_elements[random.index(odd_elements.len())].parse::<Value>().expect("it is JSON")
    };

    let (mut history, mut set) = (History::new(), Vec::new());
    let mut open: [Option<(&str, Value)>; CLIENTS] = Default::default();

    for index in 0..400 {
        let client = random.index(CLIENTS);
        let is_rare = |random: &mut Stream| random.below(200) == 0;

        let (kind, f, value) = match open[client].take() {
            None => {
                let element = if is_rare(random) { odd(random) } else { (index / 2).into() };
                let (f, value) = if random.coin() { ("add", element) } else { ("read", Value::Null) };
                open[client] = Some((f, value.clone()));
                (Kind::Invoke, f, value)
            }
            Some(("add", element)) => {
                if !set.contains(&element) {
                    set.insert(random.index(set.len() + 1), element.clone());
                }
                (if is_rare(random) { Kind::Fail } else { Kind::Ok }, "add", element)
            }
            Some(_) => {
                let mut read = set.clone();
                match random.below(100) {
                    0 => read.push(odd(random)),
                    1 => read.push((index / 2 + 3).into()),
                    2 => read.extend(set.first().cloned()),
                    3..6 => drop(read.pop()),
                    _ => {}
                }
                (Kind::Ok, "read", Value::List(read))
            }
        };

        let (time, process) = (index as u64 * 1_000_000, Process::Client(client as u64));
        history.push(Operation::new(index, time, process, kind, f, value)).expect("the order is legal");
    }
    history
}

#[test]
fn packed_reads_give_the_same_result_as_lists_of_values() {
    let mut verdicts = BTreeSet::new();
    let mut packed_reads = 0;

    for seed in 0..200 {
        let packed = random_history(&mut Stream::new(seed, "history"));
        let mut unpacked = packed.clone();
        unpacked.operations_mut();

        let count =
            |history: &History| (0..history.len()).filter_map(|it| history.packed_integers(it)).count();
        assert_eq!(count(&unpacked), 0);
        packed_reads += count(&packed);

        let [result, expected] =
            [packed, unpacked].map(|history| check_set_full("add", &history, &Options::default()));
        assert_eq!(format!("{result:?}"), format!("{expected:?}"), "seed {seed}");
        verdicts.insert(result.verdict() == Verdict::Valid);
    }
    assert!(verdicts.len() == 2 && packed_reads > 5_000, "{verdicts:?}, and {packed_reads} packed reads");
}
