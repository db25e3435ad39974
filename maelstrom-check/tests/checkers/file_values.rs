//! Two values in a file of EDN are equal if and only if they are equal in Clojure.

use maelstrom_check::{
    HistoryFile, Value,
    checker::{Options, Verdict},
};
use proptest::{collection::vec, prelude::*, sample::Index};

/// Each row has the spellings of one value.
const VALUES: &[&[&str]] = &[
    &["nil"],
    &[":nil"],
    &["\"nil\""],
    &["true"],
    &["\"true\""],
    &["1", "+1", "1N", "0x1", "01", "2r1", "3/3"],
    &["-15", "-0xF", "-017", "-16rf", "-30/2"],
    &["0", "-0", "0/5"],
    &["\"1\""],
    &[":1"],
    &["1.0", "1.", "1e0", "10.0E-1"],
    &["0.0", "-0.0"],
    &["1M", "1.0M", "1.00M", "10e-1M", "0.01E+2M"],
    &["0M", "-0.00M"],
    &["\"1M\""],
    &["0.5"],
    &["0.5M", "5e-1M"],
    &["1/2", "2/4"],
    &["-1/2"],
    &["\"1/2\""],
    &["9007199254740992M"],
    &["9007199254740993M"],
    &["1e30M", "1000000000000000000000000000000M"],
    &["18446744073709551616", "18446744073709551616N", "0x10000000000000000"],
    &["18446744073709551617N"],
    &["##Inf", "1e999"],
    &["##-Inf"],
    &["##NaN"],
    &["\"##NaN\""],
    &[":a"],
    &["a"],
    &["\"a\"", r#""\u0061""#],
    &["\":a\""],
    &["\"a (string)\""],
    &["\"a (keyword)\""],
    &["\"1 (EDN)\""],
    &[r"\a", r"\u0061", r"\o141"],
    &[r#""\\a""#],
    &[r"\newline", r"\u000A"],
    &["#\"a\""],
    &["#'a"],
    &[":n/a"],
    &["[]", "()", "^:m []"],
    &["#{}"],
    &["\"#{}\""],
    &["{}", "#:n{}"],
    &["[1 2]", "(1, 2)"],
    &["\"[1 2]\""],
    &["#{1 2}", "#{2 1N}"],
    &["{:a 1}", "#:n{:_/a 1}"],
    &["{\"a\" 1}"],
    &["{:n/a 1}", "#:n{:a 1}", "#:m {:n/a 1}"],
    &["{n/a 1, 1/2 1, 1M 1}", "#:n{1M 1, a 1, 1/2 1}"],
    &["#:m{:a 1}"],
    &["{1 :a, \"1\" :a}"],
    &["#my.Record{:a 1}"],
    &["#my.Other{:a 1}"],
    &["#uuid \"0000000a-0000-0000-0000-000000000000\"", "#uuid \"0000000A-0000-0000-0000-000000000000\""],
    &["\"0000000a-0000-0000-0000-000000000000\""],
    &["#inst \"2020\"", "#inst \"2020-01-01T00:00:00.000-00:00\"", "#inst \"2019-12-31T22:30:00-01:30\""],
    &["#inst \"2020-02-29T23:00:00.5Z\"", "#inst \"2020-03-01T01:00:00.500+02:00\""],
];

/// Text that is no value.
const ODD: [&str; 11] = [
    "#<Foo>",
    "#<Atom@1f: {:a #<byte[] [B@2e>, :b a -> b}>",
    "{0 :x, 0 :y}",
    "{:two words 1}",
    "[1 2 ...]",
    "{:a #}",
    "null",
    "1O",
    "1/0",
    r"\foo",
    r#""C:\x""#,
];

/// A value without its spelling.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Tree {
    Row(usize),
    List(Vec<Tree>),
    Set(Vec<Tree>),
    Map(Vec<(Tree, Tree)>),
    Tagged(Box<Tree>),
}

impl Tree {
    /// Collections have a `:z`, so that none equals a row.
    fn spelt(&self, choose: &mut impl FnMut(usize) -> usize) -> String {
        let mut parts: Vec<String> = match self {
            Self::Row(row) => return VALUES[*row][choose(VALUES[*row].len())].to_owned(),
            Self::Tagged(tree) => return format!("#tag {}", tree.spelt(choose)),
            Self::List(trees) | Self::Set(trees) => trees.iter().map(|tree| tree.spelt(choose)).collect(),
            Self::Map(fields) => fields
                .iter()
                .map(|(key, tree)| format!("{} {}", key.spelt(choose), tree.spelt(choose)))
                .collect(),
        };
        if !matches!(self, Self::List(_)) && choose(2) == 0 {
            parts.reverse();
        }

        let parts = parts.join(" ");
        let metadata = ["", "^{:line 1} "][choose(2)];
        match self {
            Self::Set(_) => format!("{metadata}#{{:z {parts}}}"),
            Self::Map(_) => format!("{metadata}{{:z 0 {parts}}}"),
            _ if choose(2) == 0 => format!("{metadata}(:z {parts})"),
            _ => format!("{metadata}[:z {parts}]"),
        }
    }
}

fn trees() -> impl Strategy<Value = Tree> {
    (0..VALUES.len()).prop_map(Tree::Row).prop_recursive(3, 8, 2, |tree| {
        prop_oneof![
            vec(tree.clone(), 0..3).prop_map(Tree::List),
            prop::collection::btree_set(tree.clone(), 0..3)
                .prop_map(|it| Tree::Set(it.into_iter().collect())),
            prop::collection::btree_map(tree.clone(), tree.clone(), 0..3)
                .prop_map(|it| Tree::Map(it.into_iter().collect())),
            tree.prop_map(|tree| Tree::Tagged(Box::new(tree))),
        ]
    })
}

/// Returns the entries of operations that succeed one after the other, each a function, its arguments and its result.
fn history(operations: &[(&str, &str, &str)]) -> String {
    let entry = |kind, f, value| format!("{{:process 0, :type :{kind}, :f :{f}, :value {value}}}\n");
    let both = |&(f, arguments, result)| [entry("invoke", f, arguments), entry("ok", f, result)];
    operations.iter().flat_map(both).collect()
}

fn verdict(workload: &str, edn: &str) -> Verdict {
    let file = HistoryFile::read(edn.as_bytes()).unwrap_or_else(|error| panic!("{error}\n{edn}"));
    file.check(workload, &Options::default()).unwrap().verdict()
}

fn write_and_read(written: &str, read: &str) -> String {
    let [written, read] = [written, read].map(|value| format!("[:k {value}]"));
    history(&[("write", &written, &written), ("read", "[:k nil]", &read)])
}

/// Returns what these values are in one file.
fn values(texts: &[String]) -> Vec<Value> {
    let writes: Vec<_> = texts.iter().map(|text| ("write", &**text, "nil")).collect();
    let file = HistoryFile::read(history(&writes).as_bytes()).unwrap();
    file.history().operations().iter().step_by(2).map(|write| write.value.clone()).collect()
}

#[test]
fn every_spelling_equals_those_of_its_value_and_no_other_wherever_it_stands() {
    let spellings = VALUES.iter().enumerate().flat_map(|(row, all)| all.iter().map(move |text| (row, *text)));
    let mut spellings: Vec<_> = spellings.collect();

    for place in ["_", "[_]", "#{_}", "{_ 1}", "{[_] 1}", "{1 _}", "#tag _"].repeat(2) {
        // An odd number of places, so that each is tried in both orders.
        spellings.reverse();
        let texts: Vec<String> = spellings.iter().map(|(_, text)| place.replace('_', text)).collect();
        let values = values(&texts);

        for a in 0..texts.len() {
            for b in 0..a {
                let are_equal = spellings[a].0 == spellings[b].0;
                assert_eq!(values[a] == values[b], are_equal, "{} and {}", texts[a], texts[b]);
            }
        }
    }
}

proptest! {
    #[test]
    fn generated_values_are_equal_only_to_themselves(
        trees in vec(trees(), 20),
        choices in vec(any::<Index>(), 31),
    ) {
        let mut choices = choices.iter().cycle();
        let mut choose = |count| choices.next().unwrap().index(count);

        let trees = [trees.clone(), trees].concat();
        let texts: Vec<String> = trees.iter().map(|tree| tree.spelt(&mut choose)).collect();
        let values = values(&texts);

        for a in 0..trees.len() {
            for b in 0..a {
                prop_assert_eq!(values[a] == values[b], trees[a] == trees[b], "{} and {}", texts[a], texts[b]);
            }
        }
    }
}

#[test]
fn a_register_has_to_return_the_value_that_was_written() {
    for (row, written) in VALUES.iter().enumerate() {
        for (other, read) in VALUES.iter().enumerate() {
            let edn = write_and_read(written[0], read[read.len() - 1]);

            let verdict = verdict("lin-kv", &edn);
            assert_eq!(verdict == Verdict::Valid, row == other, "{edn}");

            // Reads that all return collections of single values, or the reverse, are refused as those of another test.
            let [is_single, is_read_single] = [written[0], read[0]].map(|text| !text.contains(['[', '{']));
            let has_quotes = written[0].starts_with('"') || read[0].starts_with('"');
            if is_single && is_read_single || !is_single && !is_read_single && !has_quotes {
                assert_ne!(verdict, Verdict::Unknown, "{edn}");
            }
        }
    }
}

#[test]
fn a_collection_may_be_a_set_or_a_vector_but_its_elements_are_exact() {
    let read = |result| {
        verdict("g-set", &history(&[("add", "1", "1"), ("add", "#{2}", "#{2}"), ("read", "nil", result)]))
    };

    assert_eq!(read("#{#{2} 1}"), Verdict::Valid);
    assert_eq!(read("[1 #{2}]"), Verdict::Valid);
    assert_ne!(read("#{1 [2]}"), Verdict::Valid);

    let edn = history(&[("add", "1", "1"), ("add", "[2]", "[2]"), ("read", "nil", "[1 #{2}]")]);
    assert_ne!(verdict("g-set", &edn), Verdict::Valid);
}

#[test]
fn the_set_of_a_key_is_a_list() {
    let edn = history(&[("add", "[:k 1]", "[:k 1]"), ("read", "[:k nil]", "[:k #{2 1}]")]);
    let file = HistoryFile::read(edn.as_bytes()).unwrap();

    assert_eq!(file.history().operations()[3].value.to_string(), r#"["k",[1,2]]"#);
}

#[test]
fn a_value_may_be_spelt_like_a_name() {
    let append = r#"[[:append "r" "append"]]"#;
    let edn = history(&[("txn", append, append), ("txn", r#"[[:r "r" nil]]"#, r#"[[:r "r" ["append"]]]"#)]);
    assert_eq!(verdict("txn-list-append", &edn), Verdict::Valid);

    let edn = history(&[("echo", r#""echo""#, r#"{:type "echo_ok", :echo "echo"}"#)]);
    assert_eq!(verdict("echo", &edn), Verdict::Valid);
}

#[test]
fn odd_values_and_metadata_do_no_harm_where_nobody_reads_them() {
    for odd in ODD {
        let clients =
            write_and_read("1", "1").replace("{:process", &format!("^{{:m {odd}}} {{:debug {odd} :process"));
        let edn = format!(
            "{clients}{{:process :nemesis, :type :info, :f :kill, :value {odd}}}
             {{:process 1, :type :invoke, :f :write, :value [:k 2]}}
             {{:process 1, :type :info, :f :write, :value #<Timeout>, :error {odd}}}"
        );
        assert_eq!(verdict("lin-kv", &edn), Verdict::Valid, "{edn}");
    }
}

#[test]
fn a_value_that_cannot_be_compared_is_refused_with_its_line() {
    let error = |written, read| HistoryFile::read(write_and_read(written, read).as_bytes()).unwrap_err();

    for odd in ODD {
        assert_eq!(error("1", odd).line(), 4, "{odd}");
    }
    assert_eq!(
        error("1", "#<Foo>").to_string(),
        "line 4: not EDN: `#<Foo>` can't be compared; record it as data"
    );

    let objects = error(r#"#object[Id 0x1f "7"]"#, r#"#object[Id 0x2e "7"]"#).to_string();
    assert!(objects.starts_with("line 4: two `#object[Id …]` differ only in their addresses"), "{objects}");
}
