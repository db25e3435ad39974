//! The operations that the model checker enumerates for a load, as its result prints them.

use std::sync::atomic::{AtomicUsize, Ordering};

use expect_test::expect;
use maelstrom::testing::{Value, json};
use maelstrom_workbench::{Bounds, Simulation, random::Stream};

#[derive(Debug, Default, Hash)]
struct Sink;

#[maelstrom::node]
impl Sink {
    #[rpc]
    fn get(key: Value) {
        drop(key);
    }

    #[rpc]
    fn put(entry: Value) {
        drop(entry);
    }
}

type Parameter = fn(&mut Stream) -> Value;

/// Returns the row of the result, for a load in which one call in a million is a `get`.
fn domain(key: Parameter, entry: Parameter) -> String {
    let test =
        Simulation::<Sink>::without_model().nodes(1).always("true", |_| true).load(move |sink, random| {
            if random.fraction() < 1e-6 {
                sink.get(key(random)).into()
            } else {
                sink.put(entry(random)).into()
            }
        });

    let output = test.every_order(Bounds::default().operations(2)).to_string();
    assert!(output.contains("by up to 2 clients per node"), "{output}");

    let (_, row) = output.split_once("\n  domain").expect("it has that row");
    let lines: Vec<&str> = row.lines().take_while(|line| line.starts_with("    ")).map(str::trim).collect();
    lines.join("\n")
}

#[test]
fn nested_keys_meet_whatever_their_range() {
    let row = domain(
        |random| json!(random.below(10)),
        |random| json!([{"age": random.below(9), "key": random.below(900)}]),
    );
    expect![[r#"
        get {"key":1}, {"key":2}
        put {"entry":[{"age":1,"key":1}]}, {"entry":[{"age":1,"key":2}]}, {"entry":[{"age":2,"key":1}]}, {"entry":[{"age":2,"key":2}]}"#]].assert_eq(&row);
}

#[test]
fn each_nested_variant_is_there() {
    let row = domain(
        |_| json!(1),
        |random| match random.below(100) {
            37 => json!({"Clear": random.below(9)}),
            0..50 => json!({"Add": random.below(9)}),
            _ => Value::Null,
        },
    );
    expect![[r#"
        get {"key":1}
        put {"entry":null}, {"entry":{"Add":1}}, {"entry":{"Add":2}}, {"entry":{"Clear":1}}, {"entry":{"Clear":2}}"#]].assert_eq(&row);
}

#[test]
fn a_load_may_draw_until_two_results_differ() {
    let row = domain(
        |_| json!(1),
        |random| {
            let from = random.below(5);
            json!([from, std::iter::repeat_with(|| random.below(5)).find(|to| *to != from)])
        },
    );
    expect![[r#"
        get {"key":1}
        put {"entry":[1,0]}, {"entry":[1,2]}, {"entry":[2,1]}, {"entry":[2,4]}"#]]
    .assert_eq(&row);
}

#[test]
fn ids_stay_unique_and_the_result_says_so() {
    expect![[r#"
        get {"key":1}
        put {"entry":457824}, {"entry":826447}
        missing: two calls with the same number out of more than 4,096, which is taken for a unique id"#]]
    .assert_eq(&domain(|_| json!(1), |random| json!(random.below(1_000_000))));
}

#[test]
fn keys_that_do_not_meet_are_named() {
    let row = domain(|random| json!(5 + random.below(5)), |random| json!({"key": random.below(10)}));
    expect![[r#"
        get {"key":6}, {"key":7}
        put {"entry":{"key":1}}, {"entry":{"key":2}}
        missing: `get` and `put` with the same `key`"#]]
    .assert_eq(&row);
}

#[test]
fn no_two_positions_share_an_id_in_a_list() {
    let row = domain(|_| json!(1), |random| (0..=random.below(4)).map(|_| random.below(1 << 40)).collect());
    let numbers = row.split(|letter: char| !letter.is_ascii_digit());
    let ids: std::collections::BTreeSet<&str> = numbers.filter(|number| number.len() > 6).collect();

    // Each of the two positions has a list of two ids, and the same with a third.
    assert_eq!(ids.len(), 6, "{row}");
}

#[test]
fn a_model_check_surveys_its_load_once() {
    static RUNS: AtomicUsize = AtomicUsize::new(0);
    let key: Parameter = |random| {
        RUNS.fetch_add(1, Ordering::Relaxed);
        json!(random.below(1_000))
    };

    // A survey tries each key.
    domain(key, |_| json!(1));

    let runs = RUNS.load(Ordering::Relaxed);
    assert!((1_000..2_000).contains(&runs), "{runs}");
}
