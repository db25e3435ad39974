//! Each operation that an explanation names can be found in its file, whatever the file's clock, indices and layout.

use std::collections::BTreeSet;

use maelstrom_check::{HistoryFile, checker::Options};
use test_support::random::Stream;

use super::file_verdicts::texts;

/// Histories with something to explain: a workload, a part of the text, and entries with values in JSON. The text has to lead
/// to the entries with a `*`, and to no others. Those with a `!` are final.
const CASES: &[(&str, &str, &str)] = &[
    (
        "echo",
        "back",
        r#"0 invoke echo "a"; 0 ok echo {"echo":"a"}; *0 invoke echo "b"; 0 ok echo {"echo":"c"}"#,
    ),
    (
        "unique-ids",
        "again",
        "0 invoke generate null; *0 ok generate 1; 0 invoke generate null; *0 ok generate 1",
    ),
    ("g-set", "missing", "0 invoke add 1; *0 ok add 1; *1 invoke read null; 1 ok read []"),
    ("g-set", "missing", "0 invoke add [7,1]; *0 ok add [7,1]; *1 invoke read [7,null]; 1 ok read [7,[]]"),
    ("g-set", "no client added", "0 invoke add 1; 0 ok add 1; 1 invoke read null; *1 ok read [1,2]"),
    ("broadcast", "2 times", "0 invoke broadcast 1; 0 ok broadcast 1; 1 invoke read null; *1 ok read [1,1]"),
    (
        "g-set",
        "never finished",
        "0 invoke add 1; 0 ok add 1; *2 invoke add 2; 1 invoke read null; 1 ok read [1]",
    ),
    (
        "g-set",
        "no final read",
        "0 invoke add 1; 0 ok add 1; !0 invoke read null; !0 ok read [1]; !1 invoke read null; *!1 fail read null",
    ),
    ("g-counter", "final read", "0 invoke add 1; 0 ok add 1; !0 invoke read null; *!0 ok read 2"),
    ("pn-counter", "begun by then", "0 invoke add 1; 0 ok add 1; 0 invoke read null; *0 ok read 2"),
    (
        "lin-kv",
        "without the write",
        "0 invoke write 1; 0 ok write 1; 0 invoke write 2; *0 ok write 2; *1 invoke read null; *1 ok read 1",
    ),
    (
        "lin-kv",
        "had taken effect",
        "0 invoke write 1; *0 fail write 1; 0 invoke write 2; 0 ok write 2; *1 invoke read null; *1 ok read 1",
    ),
    (
        "lin-kv",
        "lock",
        "0 invoke acquire null; *0 ok acquire null; *1 invoke acquire null; *1 ok acquire null",
    ),
    ("bank", "total", "0 invoke read null; *0 ok read [5,5]; 0 invoke read null; *0 ok read [5,4]"),
    ("queue", "never came out", "0 invoke enqueue 1; *0 ok enqueue 1; *0 invoke drain null; 0 ok drain []"),
    ("queue", "began only", "0 invoke dequeue null; *0 ok dequeue 1; *0 invoke enqueue 1; 0 ok enqueue 1"),
    ("queue", "failed", "0 invoke enqueue 1; *0 fail enqueue 1; 0 invoke dequeue null; *0 ok dequeue 1"),
    (
        "queue",
        "more than once",
        "0 invoke enqueue 1; 0 ok enqueue 1; 0 invoke dequeue null; 0 ok dequeue 1; 0 invoke dequeue null; *0 ok dequeue 1",
    ),
    (
        "kafka",
        "offset 0 of",
        r#"0 invoke send [["send","k",1]]; *0 ok send [["send","k",[0,1]]];
           1 invoke send [["send","k",2]]; *1 ok send [["send","k",[0,2]]]"#,
    ),
    ("kafka", "no client sent", r#"0 invoke poll [["poll"]]; *0 ok poll [["poll",{"k":[[0,1]]}]]"#),
    (
        "txn-list-append",
        "G1a",
        r#"*0 invoke txn [["append",1,1]]; *0 fail txn [["append",1,1]]; *1 invoke txn [["r",1,null]]; *1 ok txn [["r",1,[1]]]"#,
    ),
    (
        "txn-list-append",
        "form a cycle",
        r#"*0 invoke txn [["append",1,1]]; *0 ok txn [["append",1,1]]; 2 invoke txn [["r",1,null]]; 2 ok txn [["r",1,[1]]];
           *1 invoke txn [["r",1,null]]; *1 ok txn [["r",1,[]]]"#,
    ),
    (
        "txn-list-append",
        " on",
        r#"*0 invoke txn [["r",1,null]]; *0 ok txn [["r",1,[1]]]; *1 invoke txn [["append",1,1]]"#,
    ),
    (
        "txn-list-append",
        "more than once",
        r#"*0 invoke txn [["append",1,1]]; 0 ok txn [["append",1,1]]; *0 invoke txn [["append",1,1]]; 0 ok txn [["append",1,1]]"#,
    ),
    (
        "txn-rw-register",
        "overwrote",
        r#"*0 invoke txn [["w",1,1]]; *0 ok txn [["w",1,1]]; *0 invoke txn [["w",1,2]]; *0 ok txn [["w",1,2]];
           *1 invoke txn [["r",1,null]]; *1 ok txn [["r",1,1]]"#,
    ),
    (
        "txn-rw-register",
        "writer is unknown",
        r#"0 invoke txn [["w",1,1]]; *0 ok txn [["w",1,1]]; 0 invoke txn [["w",1,1]]; *0 ok txn [["w",1,1]];
           1 invoke txn [["r",1,null]]; 1 ok txn [["r",1,1]]"#,
    ),
    (
        "txn-rw-register",
        "cyclic-versions",
        r#"0 invoke txn [["r",1,null],["w",1,2]]; 1 invoke txn [["r",1,null],["w",1,1]];
           *0 ok txn [["r",1,1],["w",1,2]]; *1 ok txn [["r",1,2],["w",1,1]]"#,
    ),
    ("txn-list-append", "is invoked with", r#"0 invoke txn []; 0 ok txn []; *0 invoke txn [["apend",1,1]]"#),
    ("kafka", "is invoked with", "*0 invoke send 1"),
];

/// The time of the first entry and the step to the next one, if there are times.
type Clock = Option<(u64, u64)>;

const NANOSECONDS: Clock = Some((5_000_000, 10_000_000));
const USELESS_CLOCKS: [Clock; 7] = [
    None,
    Some((0, 0)),
    Some((7, 0)),
    Some((0, 1)),
    Some((1_700_000_000_000, 3)),
    Some((1_700_000_000_000_000, 3_000)),
    Some((1_700_000_000_000_000_000, 3_000_000)),
];

/// The first index and the greatest step to the next one, if there are indices.
type Indices = Option<(u64, u64)>;

const INDICES: [Indices; 4] = [None, Some((0, 1)), Some((1, 1)), Some((40, 9))];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Syntax {
    Edn,
    Json,
    Text,
    Log,
}

/// A syntax, and what may stand between two entries.
type Layout = (Syntax, &'static [&'static str]);

const LAYOUTS: [Layout; 9] = [
    (Syntax::Edn, &["\n"]),
    (Syntax::Edn, &[" "]),
    (Syntax::Edn, &[" ", "\n", "\r\n\r\n", "\n; a comment\n"]),
    (Syntax::Json, &[",\n"]),
    (Syntax::Json, &[","]),
    (Syntax::Json, &[",", ",\n\n"]),
    (Syntax::Text, &["\n"]),
    (Syntax::Text, &["\r\n", "\n\n"]),
    (Syntax::Log, &["\n", "\nINFO jepsen.core - waiting\n"]),
];

const NEMESIS: &str = "nemesis info start null";

/// An entry as it was written to a file.
struct Written {
    line: u64,
    index: Option<u64>,
    is_marked: bool,
}

/// Returns a file with these entries and some of the nemesis, and where each is.
fn write(entries: &str, form: (Clock, Indices, Layout), random: &mut Stream) -> (String, Vec<Written>) {
    let (clock, indices, (syntax, separators)) = form;
    let entries = entries.split(';').flat_map(|entry| [random.coin().then_some(NEMESIS), Some(entry.trim())]);
    let entries: Vec<&str> = entries.flatten().collect();

    let is_vector = matches!(syntax, Syntax::Edn | Syntax::Json);
    let mut file = String::from(if is_vector { "[" } else { "" });
    let mut written = Vec::new();
    let mut index = indices.map(|(first, _)| first);

    for (number, entry) in (0..).zip(entries) {
        if number > 0 {
            file += separators[random.index(separators.len())];
        }
        let line = file.matches('\n').count() as u64 + 1;
        written.push(Written { line, index, is_marked: entry.starts_with('*') });

        let time = clock.map(|(first, step)| first + number * step);
        let between_fields = if separators.len() > 1 && random.coin() { ",\n" } else { "," };
        file += &format_entry(entry.trim_start_matches('*'), [index, time], syntax, between_fields);
        index = index.zip(indices).map(|(index, (_, step))| index + 1 + random.below(step));
    }
    (file + if is_vector { "]" } else { "\n" }, written)
}

fn format_entry(
    entry: &str,
    [index, time]: [Option<u64>; 2],
    syntax: Syntax,
    between_fields: &str,
) -> String {
    let words: Vec<&str> = entry.trim_start_matches('!').splitn(4, ' ').collect();
    let [process, kind, f, value] = words[..] else { panic!("{entry}") };

    let name = |name: &str| if syntax == Syntax::Json { format!("{name:?}") } else { format!(":{name}") };
    let process = if entry == NEMESIS { name(process) } else { process.to_owned() };
    let value = match syntax {
        Syntax::Json => value.to_owned(),
        _ => value.replace("null", "nil").replace("\":", "\" "),
    };

    let fields = [
        ("process", Some(process)),
        ("type", Some(name(kind))),
        ("f", Some(name(f))),
        ("value", Some(value)),
        ("index", index.map(|index| index.to_string())),
        ("time", time.map(|time| time.to_string())),
        ("final?", entry.starts_with('!').then(|| "true".to_owned())),
    ];
    let fields = fields.into_iter().filter_map(|(key, value)| Some((name(key), value?)));
    let columns = || fields.clone().take(4).map(|(_, value)| value).collect::<Vec<_>>().join("\t");
    let map = |colon: &str| {
        let fields: Vec<_> = fields.clone().map(|(key, value)| format!("{key}{colon}{value}")).collect();
        format!("{{{}}}", fields.join(between_fields))
    };

    match syntax {
        Syntax::Edn => map(" "),
        Syntax::Json => map(":"),
        Syntax::Text => columns(),
        Syntax::Log => format!("INFO jepsen.util - {}", columns()),
    }
}

/// Returns the positions of the entries that a reader finds by a text. Each place has to be that of one entry.
fn found_by(text: &str, written: &[Written]) -> BTreeSet<usize> {
    let words: Vec<&str> = text.split(|it: char| !it.is_alphanumeric()).filter(|it| !it.is_empty()).collect();
    let mut found = BTreeSet::new();

    for (at, pair) in words.windows(2).enumerate() {
        let is_time = pair[0].parse::<u64>().is_ok() && ["ms", "s"].contains(&pair[1]);
        assert!(!is_time, "{text}");

        let Ok(number) = pair[1].parse::<u64>() else { continue };
        let is_narrowed = words.get(at + 2).is_some_and(|next| ["index", "entry"].contains(next));
        let is_meant: &dyn Fn(&usize) -> bool = match pair[0] {
            "line" if !is_narrowed => &|position| written[*position].line == number,
            "index" => &|position| written[*position].index == Some(number),
            "entry" => &|position| *position as u64 + 1 == number,
            "operation" => panic!("no file has this name: {text}"),
            _ => continue,
        };

        let meant: Vec<usize> = (0..written.len()).filter(is_meant).collect();
        assert_eq!(meant.len(), 1, "{pair:?} in {text}");
        found.extend(meant);
    }
    found
}

#[test]
fn each_operation_of_an_explanation_is_found_in_the_file() {
    let mut random = Stream::new(0, "places");
    let clocks = USELESS_CLOCKS.into_iter().chain([NANOSECONDS]);
    let forms =
        clocks.flat_map(|clock| INDICES.map(|indices| LAYOUTS.map(|layout| (clock, indices, layout))));

    for form @ (clock, indices, (syntax, _)) in forms.flatten() {
        for (workload, finding, entries) in CASES {
            let needs_fields = clock.is_some() || indices.is_some() || entries.contains('!');
            if needs_fields && matches!(syntax, Syntax::Text | Syntax::Log) {
                continue;
            }

            let (file, written) = write(entries, form, &mut random);
            let read = HistoryFile::read(file.as_bytes()).unwrap_or_else(|error| panic!("{error}\n{file}"));
            let text = texts(&read.check(workload, &options_for(finding)).unwrap());

            let marked: BTreeSet<usize> = (0..written.len()).filter(|at| written[*at].is_marked).collect();
            assert!(text.contains(finding), "{text}{file}");
            assert_eq!(found_by(&text, &written), marked, "{text}{file}");
        }
    }
}

/// Under stronger models, values that form a cycle are explained as a cycle of transactions.
fn options_for(finding: &str) -> Options {
    let models = if finding == "cyclic-versions" { "read-uncommitted" } else { "strict-serializable" };
    Options::default().consistency_models(models.parse().unwrap())
}

#[test]
fn a_picture_has_places_unless_the_clock_is_that_of_a_run() {
    let unit = |clock, indices, layout| {
        let (file, _) = write(CASES[0].2, (clock, indices, layout), &mut Stream::new(0, "pictures"));
        HistoryFile::read(file.as_bytes()).unwrap().timeline().1
    };
    let [lines, one_line, ..] = LAYOUTS;

    assert_eq!(unit(NANOSECONDS, None, lines), None);
    for clock in USELESS_CLOCKS {
        let units =
            [unit(clock, None, lines), unit(clock, INDICES[3], one_line), unit(clock, None, one_line)];
        assert_eq!(units, ["line", "index", "entry"].map(Some), "{clock:?}");
    }
}

#[test]
fn the_latencies_of_a_result_come_from_the_times() {
    let entries =
        "0 invoke add 1; 0 ok add 1; 1 invoke read null; 1 ok read []; 1 invoke read null; 1 ok read [1]";
    let (file, _) = write(entries, (NANOSECONDS, None, LAYOUTS[0]), &mut Stream::new(0, "latencies"));
    let file = HistoryFile::read(file.as_bytes()).unwrap();

    let plain = maelstrom_check::check("g-set", file.history(), &Options::default()).unwrap();
    let result = file.check("g-set", &Options::default()).unwrap();

    assert_eq!(result.result()["stale-count"], 1.into());
    assert_eq!(result.result(), plain.result());
}
