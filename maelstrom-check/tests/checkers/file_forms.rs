//! Tests that `HistoryFile` reads the same history from each supported file format.

use std::{
    fs,
    io::{self, Read, Write},
};

use flate2::{Compression, write::GzEncoder};
use maelstrom_check::{
    HistoryFile, Value,
    history::{History, Process},
};

const JSON: &str = r#"{"index":0,"time":0,"process":3,"type":"invoke","f":"write","value":["x",1]}
{"index":1,"time":0,"process":"nemesis","type":"info","f":"start","value":"a } ü"}
{"index":2,"time":0,"process":3,"type":"info","f":"write","value":["x",1],"error":"timed-out"}
"#;

const EDN: &str = r#"{:index 0, :time 0, :process 3, :type :invoke, :f :write, :value [:x 1]}
{:index 1, :time 0, :process :nemesis, :type :info, :f :start, :value "a } ü"}
{:index 2, :time 0, :process 3, :type :info, :f :write, :value [:x 1], :error :timed-out}
"#;

const TEXT: &str = "3\t:invoke\t:write\t[:x 1]
:nemesis\t:info\t:start\t\"a } ü\"
3\t:info\t:write\t[:x 1]\t:timed-out
";

pub(super) fn gzip(text: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(text).unwrap();
    encoder.finish().unwrap()
}

/// Returns a text as `>` in Windows PowerShell saves it.
pub(super) fn utf_16(text: &str) -> Vec<u8> {
    let saved = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    saved.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

fn read(source: impl Read) -> History {
    HistoryFile::read(source).unwrap().history().clone()
}

/// Changes each line, and joins them.
fn each_line(text: &str, change: impl Fn(&str) -> String, between: &str) -> String {
    text.lines().map(change).collect::<Vec<_>>().join(between)
}

fn forms() -> Vec<String> {
    let joined = |text, between| each_line(text, str::to_owned, between);
    let logged = |prefix: &str| each_line(TEXT, |line| format!("{prefix}{line}"), "\n");

    vec![
        JSON.to_owned(),
        joined(JSON, ""),
        joined(JSON, "\n\n// a comment\n"),
        format!("[{}]", joined(JSON, ",")),
        format!("[\n  {}\n]\n", joined(JSON, ",\n  ").replace('{', "{\n    ").replace(",\"", ",\n    \"")),
        JSON.replace("\"time\":0,", "").replace("\"index\":1,", ""),
        EDN.to_owned(),
        format!("[{}]", joined(EDN, " ")),
        format!("; a comment [\n({}\n)", EDN.replace(", ", ",\n ")),
        format!("#_ {{:index 9}}\n{}", EDN.replace(":f ", "#_ :g #_[1 2] :f ; not }\n")),
        each_line(EDN, |line| format!("#jepsen.history.Op{line}"), "\n"),
        each_line(EDN, |line| format!("{{{}", &line[line.find(":process").unwrap()..]), "\n"),
        EDN.replace(":time 0", ":time -1").replace(":index 2", ":index nil"),
        EDN.replace("[:x 1], :error :timed-out", ":timed-out"),
        TEXT.to_owned(),
        logged("INFO  jepsen.util - ").replace('\t', "   "),
        logged("INFO [2021-02-26 10:00:00,000] jepsen worker 3 - jepsen.util "),
        logged("[jepsen worker 3] INFO jepsen.print: "),
        format!(
            "INFO jepsen.core: Running test:\n{{:concurrency 5\n :db nil}}\n{}\n\tat jepsen.util$f.invoke\n",
            logged("2024-01-01 10:00:00,000{GMT}\tINFO\t[jepsen worker 3] jepsen.util: ")
        ),
    ]
}

#[test]
fn every_form_is_read_however_it_was_saved() {
    let expected = History::read(JSON.as_bytes()).unwrap();

    for form in forms() {
        let saved = [
            form.clone(),
            format!("\u{feff}{form}"),
            form.replace('\n', "\r\n"),
            form.replace('\n', "\r"),
            format!("\n\n{}", form.trim_end()),
        ];
        for text in saved {
            assert_eq!(read(text.as_bytes()), expected, "{text}");
            assert_eq!(read(&*gzip(text.as_bytes())), expected, "{text}");
        }
    }
}

#[test]
fn every_form_is_read_as_powershell_saves_it() {
    let expected = History::read(JSON.as_bytes()).unwrap();

    for form in forms() {
        let little_endian = utf_16(&form);
        let big_endian = little_endian.chunks(2).flat_map(|unit| [unit[1], unit[0]]).collect();

        for bytes in [little_endian, big_endian] {
            assert_eq!(read(&*bytes), expected, "{form}");
            assert_eq!(read(&*gzip(&bytes)), expected, "{form}");
        }
    }
    assert_eq!(History::read(&*utf_16(JSON)).unwrap(), expected);
}

#[test]
fn a_log_may_have_another_encoding_where_nothing_is_compared() {
    let log = each_line(TEXT, |line| format!("INFO jepsen.util - {line}"), "\n");
    let bytes = [b"INFO jepsen.db - K\xf6ln\n", log.as_bytes()].concat();

    assert_eq!(read(&*bytes), read(JSON.as_bytes()));

    let in_error = read(&b"0 :invoke :read nil\n0 :info :read nil K\xf6ln"[..]);
    assert_eq!(in_error.operations()[1].error, Some("K\u{fffd}ln".into()));
}

#[test]
fn gzip_may_have_several_members_and_come_byte_by_byte() {
    struct Trickle<'t>(&'t [u8]);

    impl Read for Trickle<'_> {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            self.0.by_ref().take(1).read(buffer)
        }
    }

    let (first, second) = EDN.as_bytes().split_at(100);
    assert_eq!(read(Trickle(&[gzip(first), gzip(second)].concat())), read(JSON.as_bytes()));
    assert_eq!(read(Trickle(&utf_16(EDN))), read(JSON.as_bytes()));
}

#[test]
fn entries_are_read_across_the_ends_of_buffers() {
    let entry = |index: usize| {
        // Longer than a buffer, and than a line that is parsed where it is.
        let length = [70_000, 1_200_000].get(index).copied().unwrap_or(index % 7);
        let value = "ü\\\"".repeat(length / 4);
        format!(
            r#"{{"index":{index},"time":1,"process":{index},"type":"invoke","f":"echo","value":"{value}"}}"#
        )
    };
    let entries: Vec<String> = (0..3000).map(entry).collect();
    let lines = entries.join("\n");
    let expected = History::read(lines.as_bytes()).unwrap();

    let edn = lines.replace("{\"", "{:").replace(",\"", ", :").replace("\":", " ");
    for text in [format!("[{}]", entries.join(",")), lines, edn] {
        assert!(read(text.as_bytes()) == expected, "{}", &text[..20]);
    }
}

#[test]
fn transactions_need_no_function_and_no_process() {
    let history = read("{:type :invoke, :value [[:r 1 nil]]} {:type :ok, :value [[:r 1 []]]}".as_bytes());
    let entries: Vec<_> = history.operations().iter().map(|it| (it.index, it.process, &*it.f)).collect();

    assert_eq!(entries, [(0, Process::Client(0), "txn"), (1, Process::Client(0), "txn")]);
}

#[test]
fn an_error_in_a_text_may_have_several_lines() {
    let text =
        "0 :invoke :read nil\n0 :info :read nil\t[:crash a.rb:1\n\tfrom b.rb:2]\n1 :invoke :read nil\n";
    let history = read(text.as_bytes());

    assert_eq!(history.len(), 3);
    assert_eq!(history.operations()[1].error, Some("[:crash a.rb:1".into()));
}

/// Writes a value as Jepsen does: names are keywords.
fn to_edn(value: &Value, is_name: bool) -> String {
    let all = |values: Vec<String>| values.join(" ");
    match value {
        Value::Null => "nil".to_owned(),
        Value::String(name) if is_name => format!(":{name}"),
        Value::List(values) => format!("[{}]", all(values.iter().map(|v| to_edn(v, is_name)).collect())),
        Value::Object(fields) => {
            let field = |(key, value)| format!("{key:?} {}", to_edn(value, is_name));
            format!("{{{}}}", all(fields.iter().map(field).collect()))
        }
        value => value.to_string(),
    }
}

#[test]
fn a_recorded_history_in_edn_equals_the_same_in_json() {
    for file in ["set-full", "unique-ids", "echo", "counters", "stats-availability", "lin-kv", "kafka"] {
        let path = format!("{}/tests/golden/{file}.jsonl", env!("CARGO_MANIFEST_DIR"));
        for case in fs::read_to_string(path).unwrap().lines() {
            let case: Value = case.parse().unwrap();
            let operations = case.get("history").unwrap().as_list().unwrap();
            let json: Vec<String> = operations.iter().map(ToString::to_string).collect();
            let edn = operations.iter().map(|operation| {
                let Value::Object(fields) = operation else { panic!("{operation}") };
                let field = |(name, value): (&String, &Value)| {
                    format!(":{name} {}", to_edn(value, ["type", "f", "process"].contains(&&**name)))
                };
                format!("{{{}}}", fields.iter().map(field).collect::<Vec<_>>().join(", "))
            });
            let edn: Vec<String> = edn.collect();
            let [json, edn] =
                [json, edn].map(|lines| History::read_json_or_edn(lines.join("\n").as_bytes()).unwrap());
            assert_eq!(json, edn, "{}", case.get("name").unwrap());
        }
    }
}

#[test]
fn an_index_a_time_and_a_process_may_be_whole_floats() {
    for (float, integer) in [
        ("1000.0", "1000"),
        ("1e3", "1000"),
        ("1.25E+11", "125000000000"),
        ("-0.0", "0"),
        ("9007199254740991.0", "9007199254740991"),
    ] {
        for entry in [
            r#"{"index":N,"time":N,"process":N,"type":"invoke","f":"write","value":1.0}"#,
            "{:index N, :time N, :process N, :type :invoke, :f :write, :value 1.0}",
        ] {
            let history = read(entry.replace('N', float).as_bytes());

            assert_eq!(history, read(entry.replace('N', integer).as_bytes()), "{float}");
            assert!(matches!(history.operations()[0].value, Value::Float(_)));
        }
    }

    let unknown = EDN.replace(":time 0", ":time -1.0").replace(":index 1", ":index -1.0");
    assert_eq!(read(unknown.as_bytes()), read(EDN.as_bytes()));
}

#[test]
fn colour_codes_that_hide_nothing_are_accepted() {
    let prefix = "\x1b[32mINFO\x1b[0m jepsen.util - ";
    let log = each_line(TEXT, |line| format!("{prefix}{line}"), "\n\x1b[31mWARN\x1b[0m jepsen.db - slow\n");
    assert_eq!(read(log.as_bytes()), read(TEXT.as_bytes()));

    let of_nemesis = format!("{log}\nINFO jepsen.util - \x1b[1m:nemesis\t\x1b[1m:info\t:stop\tnil\x1b[0m");
    assert_eq!(read(of_nemesis.as_bytes()), read(TEXT.as_bytes()));

    let in_string_and_error = "0 :invoke :write \"\x1b[1ma\"\n0 :info :write nil \x1b[31mtimeout\x1b[0m";
    assert_eq!(read(in_string_and_error.as_bytes()).operations()[0].value, "\x1b[1ma".into());
}
