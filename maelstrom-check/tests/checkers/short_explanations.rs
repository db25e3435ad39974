//! The explanation for a file has the shortest witness that can be found, and only the part of a list that matters.

use std::{collections::BTreeSet, ops::Range};

use expect_test::expect;
use maelstrom_check::{
    HistoryFile, check,
    checker::{CheckResult, Options, Verdict},
};
use test_support::random::Stream;

const LISTS: &str = "txn-list-append";

/// Returns a file with these transactions, one after the other, each of a process of its own.
fn file(transactions: &[String]) -> HistoryFile {
    let lines =
        |(process, steps)| format!("{process} :invoke :txn [{steps}]\n{process} :ok :txn [{steps}]\n");
    let text: Vec<String> = transactions.iter().enumerate().map(lines).collect();

    HistoryFile::read(text.concat().as_bytes()).unwrap()
}

fn options(models: &str) -> Options {
    Options::default().consistency_models(models.parse().unwrap())
}

fn cycle_length(result: &CheckResult) -> usize {
    result.evidence().cycle.as_ref().unwrap().transactions.len()
}

/// Returns a cycle of `length` transactions, on keys from `key` on. Each reads the append of the one before, and the last misses
/// one of the first.
fn chain(key: usize, length: usize) -> Vec<String> {
    let link = |at: usize| format!("[:r {} [1]] [:append {} 1]", key + at, key + at + 1);

    let mut chain = vec![format!("[:append {key} 1] [:append {} 1]", key + 1)];
    chain.extend((1..length - 1).map(link));
    chain.push(format!("[:r {} [1]] [:r {key} []]", key + length - 1));
    chain
}

#[test]
fn a_stale_read_is_a_cycle_of_two_also_at_the_end_of_a_chain_of_dependencies() {
    let result = file(&chain(0, 26)).check(LISTS, &options("strict-serializable")).unwrap();

    expect!["G-single-item-realtime: 2 transactions form a cycle; T1 is that of process 25 from line 51 to line 52 and T2 is that of process 0 from line 1 to line 2: T1 came before T2, as T1 read key 0 as [], without the 1 that T2 appended next; T2 came before T1, as T2 was over when T1 began; there is G-single-item as well; checked against the consistency model strict-serializable"].assert_eq(result.explanation().unwrap());
}

#[test]
fn a_stale_read_of_a_register_is_a_cycle_of_two() {
    for length in 1..30 {
        // Only the chain shows that 1 was written before 2, or that 2 was written before the read.
        let link = |key: usize| format!("[:r {key} 1] [:w {} 1]", key + 1);
        let mut transactions = vec!["[:w 0 1] [:w 1 1]".to_owned()];
        transactions.extend((1..length).map(link));
        transactions.push(link(length) + " [:w 0 2]");
        transactions.extend((length + 1..2 * length).map(link));
        transactions.push(format!("[:r {} 1] [:r 0 1]", 2 * length));

        let result = file(&transactions).check("txn-rw-register", &options("strict-serializable")).unwrap();
        let named: BTreeSet<_> = result.evidence().operations.iter().collect();
        assert_eq!((cycle_length(&result), named.len()), (2, 3), "{:?}", result.explanation());
    }
}

#[test]
fn a_cycle_has_no_step_in_time_if_the_models_have_none() {
    let result = file(&chain(0, 26)).check(LISTS, &options("serializable")).unwrap();

    assert_eq!(cycle_length(&result), 26);
}

#[test]
fn of_several_cycles_the_shortest_is_explained() {
    for lengths in [[20, 12, 15], [12, 20, 3], [5, 4, 2]] {
        let chains: Vec<_> = (0..3).flat_map(|at| chain(100 * at, lengths[at])).collect();
        let result = file(&chains).check(LISTS, &options("serializable")).unwrap();

        assert_eq!(Some(cycle_length(&result)), lengths.into_iter().min());
    }
}

/// Returns transactions that append to a key, and read another as it was up to some transactions ago.
fn lagging(random: &mut Stream) -> Vec<String> {
    let mut states = vec![vec![Vec::new(); 5]];
    let mut transactions = Vec::new();

    for element in 0..7 {
        let written = random.index(5);
        let read = (written + 1 + random.index(4)) % 5;
        let seen = &states[states.len() - 1 - random.index(states.len().min(5))][read];
        transactions.push(format!("[:r {read} {seen:?}] [:append {written} {element}]"));

        let mut next = states.last().unwrap().clone();
        next[written].push(element);
        states.push(next);
    }

    let last = states.last().unwrap().iter().enumerate();
    transactions.push(last.map(|(key, list)| format!("[:r {key} {list:?}]")).collect::<Vec<_>>().concat());
    transactions
}

/// The length of the shortest cycle, by Floyd and Warshall, among dependencies that are read off the text of [`lagging`].
fn girth(transactions: &[String], has_time: bool) -> Option<usize> {
    const FAR: usize = 100;

    let numbers = |text: &String| -> Vec<usize> {
        text.split(|it: char| !it.is_ascii_digit()).filter_map(|it| it.parse().ok()).collect()
    };
    let all: Vec<Vec<usize>> = transactions[..transactions.len() - 1].iter().map(numbers).collect();
    let count = all.len();
    let key_of = |writer: usize| all[writer][all[writer].len() - 2];
    let next_writer =
        |key, after: Option<usize>| (0..count).find(|it| Some(*it) > after && key_of(*it) == key);

    let mut distance = vec![vec![FAR; count]; count];
    for (at, numbers) in all.iter().enumerate() {
        let seen = numbers[1..numbers.len() - 2].last().copied();
        let later = [next_writer(numbers[0], seen), next_writer(key_of(at), Some(at))].into_iter().flatten();

        later.chain((at + 1..count).filter(|_| has_time)).for_each(|later| distance[at][later] = 1);
        if let Some(writer) = seen {
            distance[writer][at] = 1;
        }
    }

    for via in 0..count {
        for (from, to) in (0..count).flat_map(|from| (0..count).map(move |to| (from, to))) {
            distance[from][to] = distance[from][to].min(distance[from][via] + distance[via][to]);
        }
    }
    (0..count).map(|at| distance[at][at]).min().filter(|girth| *girth < FAR)
}

#[test]
fn no_cycle_is_shorter_than_the_one_that_is_explained() {
    let mut random = Stream::new(0, "lagging");
    let mut shortened = 0;

    for _ in 0..500 {
        let transactions = lagging(&mut random);

        for (models, has_time) in [("serializable", false), ("strict-serializable", true)] {
            let file = file(&transactions);
            let as_run = check(LISTS, file.history(), &options(models)).unwrap();
            let result = file.check(LISTS, &options(models)).unwrap();

            let length = (result.verdict() == Verdict::Invalid).then(|| cycle_length(&result));
            assert_eq!(length, girth(&transactions, has_time), "{models}: {transactions:#?}");
            assert_eq!(result.result().get("counts"), as_run.result().get("counts"));
            shortened += usize::from(length.is_some_and(|length| length < cycle_length(&as_run)));
        }
    }
    assert!(shortened > 20, "{shortened}");
}

#[test]
fn a_long_list_is_cut_to_what_matters() {
    let appends =
        |range: Range<u32>| range.map(|it| format!("[:append 1 {it}]")).collect::<Vec<_>>().concat();
    let read =
        |parts: &[Range<u32>]| format!("[:r 1 {:?}]", parts.iter().cloned().flatten().collect::<Vec<_>>());
    let first = |count| read(&[0..1, 1..count]);

    let cases = [
        vec![read(&[0..50, 777..778, 50..100])],
        vec![read(&[0..50, 3..4, 50..100])],
        vec![first(100), read(&[0..50, 51..52, 50..51, 52..100])],
        vec![appends(100..101), first(101), first(100)],
        vec![appends(100..102) + &first(100)],
        vec![first(100) + &appends(100..101) + &first(100)],
        vec![first(101) + &appends(100..101)],
        (100..110).map(|element| first(100) + &appends(element..element + 1)).collect(),
    ];
    let explain = |case: Vec<String>| {
        let transactions = [vec![appends(0..100)], case].concat();
        file(&transactions).check(LISTS, &Options::default()).unwrap().explanation().unwrap().to_owned()
            + "\n"
    };

    expect![[r#"
        phantom-read: process 1 from line 3 to line 4 read […,48,49,777,…] from key 1, but no transaction wrote 777; checked against the consistency model strict-serializable
        duplicate-elements: process 1 from line 3 to line 4 read […,48,49,3,…] from key 1, which has 3 more than once; checked against the consistency model strict-serializable
        incompatible-order: key 1 was read as […,48,49,51,…] by process 2 from line 5 to line 6 and as […,48,49,50,…] by process 1 from line 3 to line 4, and neither is a prefix of the other; checked against the consistency model strict-serializable
        G-single-item-realtime: 2 transactions form a cycle; T1 is that of process 1 from line 3 to line 4 and T2 is that of process 3 from line 7 to line 8: T1 came before T2, as T1 was over when T2 began; T2 came before T1, as T2 read key 1 as […,97,98,99], without the 100 that T1 appended next; checked against the consistency model strict-serializable
        internal: process 1 from line 3 to line 4 read […,97,98,99] from key 1, which had to end with [100,101] by its own earlier operations; checked against the consistency model strict-serializable
        internal: process 1 from line 3 to line 4 read […,97,98,99] from key 1, which had to be […,98,99,100] by its own earlier operations; checked against the consistency model strict-serializable
        future-read: process 1 from line 3 to line 4 read […,98,99,100] from key 1, but it wrote 100 only later; checked against the consistency model strict-serializable
        lost-update: process 1 from line 3 to line 4 and process 2 from line 5 to line 6 both read […,97,98,99] from key 1 and then wrote to it, so that one write ignores another; 8 other transactions did so too; there is G2-item as well; checked against the consistency model strict-serializable
    "#]].assert_eq(&cases.map(explain).concat());
}
