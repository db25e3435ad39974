//! A file that is misspelt, contradictory, cut off or too large is refused with its line and the cause.

use std::{
    fmt::Write,
    io::{self, BufReader, Read},
};

use expect_test::expect;
use maelstrom_check::{HistoryFile, history::History};

use super::file_forms::{gzip, utf_16};

const INVOKE: &str = "{:index 0, :time 5, :process 0, :type :invoke, :f :write, :value 1}";
const OK: &str = "{:index 1, :time 9, :process 0, :type :ok, :f :write, :value 1}";
const JSON: &str = r#"{"index":0,"time":5,"process":0,"type":"invoke","f":"write","value":1}"#;

fn error(source: impl Read) -> String {
    HistoryFile::read(source).unwrap_err().to_string()
}

fn errors(texts: &[String]) -> String {
    texts.iter().map(|text| error(text.as_bytes()) + "\n").collect()
}

#[test]
fn a_wrong_entry_is_named() {
    let mut said = String::new();
    for (from, to) in [
        (":process", ":proces"),
        (":value", ":valeu"),
        (":value", ":result"),
        (":time", ":Time"),
        (":value 1", ":value 1, :final true"),
        (":process", ":client"),
        (":process 0", ":process :nemsis"),
        (":ok", ":okay"),
        (":f :write, ", ""),
        (":time 9", ":time 0.9"),
        (":time 9", ":time 18446744073709551615"),
        (":time 9", ":time 4"),
        (":index 1", ":index 0"),
        (":process 0", ":process 1"),
        (":write", ":read"),
        (":ok", ":invoke"),
        (":value 1", ":value 1, :value 2"),
        (":value 1", ":value [1 2 ...]"),
        (OK, "{:valid? true}"),
        (OK, "done"),
    ] {
        let text = format!("{INVOKE}\n\n{}\n", OK.replace(from, to));
        writeln!(said, "{}", error(text.as_bytes())).unwrap();
    }
    expect![[r#"
        line 3: there is no field `proces`; did you mean `process`?
        line 3: there is no field `valeu`; did you mean `value`?
        line 3: there is no field `result`; did you mean `value`?
        line 3: there is no field `Time`; did you mean `time`?
        line 3: there is no field `final`; did you mean `final?`?
        line 3: `process` is missing
        line 3: `process` is "nemsis", but must be a non-negative integer or "nemesis"
        line 3: `type` is "okay"; expected "invoke", "ok", "fail" or "info"
        line 3: `f` is missing
        line 3: `time` is 0.9, but must be a non-negative integer
        line 3: `time` is 18446744073709551615, which is too large for nanoseconds
        line 3: the time of process 0 goes back to 4, from 5 on line 1
        line 3: operation 0 comes after operation 0, but indices have to increase
        line 3: operation 1 completes `write` of process 1, which has invoked nothing
        line 3: operation 1 completes `read` of process 0, which has invoked `write` (see line 1)
        line 3: operation 1 is invoked by process 0, whose operation 0 is not completed yet (see line 1)
        line 3: the key `value` occurs twice
        line 3: not EDN: `...` stands for values that were left out when the history was printed
        line 3: not an entry of a history: it has no `process`, `type` or `f`
        line 3: not EDN: expected an entry, `{…}`, but found `done`
    "#]]
    .assert_eq(&said);
}

#[test]
fn wrong_json_is_named() {
    let second = |from, to| format!("{JSON}\n{}\n{JSON}\n", JSON.replace(from, to));

    expect![[r#"
        line 2: the key `value` occurs twice
        line 2: the key `a` occurs twice
        line 4: not JSON: expected ident
        line 2: 1e999999999 is out of range
        line 2: not JSON: control character (\u0000-\u001F) found while parsing a string
        line 3: not JSON: expected `,` or `}`
        line 2: there is no field `typ`; did you mean `type`?
        line 1: version 2 of the run format is newer than this release supports (up to 1); upgrade maelstrom-workbench
    "#]].assert_eq(&errors(&[
        second("\"value\":1", "\"value\":1,\"value\":2"),
        second("\"value\":1", "\"value\":{\"a\":1,\"a\":2}"),
        second("\"value\":1", "\n\n\"value\":nil"),
        second("\"value\":1", "\"value\":1e999999999"),
        second("\"value\":1", "\"value\":\"1"),
        second("}", ""),
        second("\"type\"", "\"typ\""),
        JSON.replace("\"value\":1", "\"format-version\":2"),
    ]));
}

#[test]
fn a_wrong_line_of_text_is_named() {
    let second = |line| format!("0 :invoke :read nil\n{line}");
    let logged = |line| format!("INFO jepsen.util - 0 :invoke :read nil\nINFO {line}\n");

    expect![[r#"
        line 2: `type` is "okay"; expected "invoke", "ok", "fail" or "info"
        line 2: expected a process, a type, a function and a value, such as `0 :ok :read 3`
        line 2: the value is missing: expected a process, a type, a function and a value, such as `0 :ok :read 3`
        line 2: not EDN: a `]` is missing; is the file cut off?
        line 2: text follows the value; several values are written as one vector, `[1 2]`
        line 2: expected a process, a type, a function and a value, such as `0 :ok :read 3`
        line 2: a second test begins; check the log of each by itself
        line 1: not a history: expected EDN or JSON with a map for each entry, or a log of Jepsen with operations
    "#]].assert_eq(&errors(&[
        second("0 :okay :read 1\n"),
        second("0 ok :read 1\n"),
        second("0 :ok :read\n"),
        second("0 :ok :read [1 2"),
        second("1 :invoke :cas 1 2\n"),
        logged("jepsen.util - n1 :ok :read 1"),
        logged("jepsen.core - Running test"),
        "Dear reader,\nthis is no history.\n".to_owned(),
    ]));
}

#[test]
fn an_entry_is_counted_if_its_line_has_others() {
    assert_eq!(
        error(format!("[{INVOKE} {}]", OK.replace(":f :write, ", "")).as_bytes()),
        "line 1: in entry 2 of the file: `f` is missing"
    );
}

#[test]
fn two_histories_in_one_file_are_refused() {
    let both = format!("{INVOKE}\n{OK}\n");

    expect![[r#"
        line 3: operation 0 comes after operation 1, but indices have to increase; does the file have two histories?
        line 3: the time of process 0 goes back to 5, from 9 on line 2; does the file have two histories?
        line 4: text follows the end of the history; does the file have two histories?
        line 2: `process` is missing on line 1, but not here
    "#]].assert_eq(&errors(&[
        both.repeat(2),
        both.replace(":index 0, ", "").replace(":index 1, ", "").repeat(2),
        format!("[{both}]\n").repeat(2),
        format!("{}\n{OK}", INVOKE.replace(":process 0, ", "")),
    ]));
}

#[test]
fn a_file_is_refused_wherever_it_was_cut_off() {
    let compressed = gzip(format!("{INVOKE}\n{OK}\n").as_bytes());

    for whole in [format!("[{INVOKE}\n{OK}]").as_bytes(), format!("[{JSON}]").as_bytes(), &compressed] {
        for length in 2..whole.len() {
            let error = error(&whole[..length]);
            assert!(error.contains("cut off"), "{error} for {}", String::from_utf8_lossy(&whole[..length]));
        }
    }
}

#[test]
fn other_formats_are_named() {
    let mut damaged = gzip(INVOKE.as_bytes());
    let checksum = damaged.len() - 5;
    damaged[checksum] ^= 1;

    let files = [&b"{\0:\0"[..], b"PK\x03\x04", b"JEPSEN\0\0", &gzip(&gzip(b"[]")), &damaged];
    expect![[r#"
        line 1: the file is binary, or UTF-16 without a byte-order mark; save it as UTF-8
        line 1: the file is a zip archive; unpack it
        line 1: the file is in Jepsen's binary format; check the history.edn beside it
        line 1: the file is compressed twice; unpack it once
        line 1: could not be read: corrupt gzip stream does not have a matching checksum
    "#]]
    .assert_eq(&files.map(|file| error(file) + "\n").concat());
}

#[test]
fn a_malformed_value_is_refused_in_each_encoding() {
    let completion = JSON.replace("invoke", "ok").replace(":0,\"time", ":1,\"time");

    for text in [
        format!("{JSON}\n{}", completion.replace(":1}", ":\"?\"}")),
        format!("{INVOKE}\n{}", OK.replace(":value 1", ":value \"?\"")),
        format!("{INVOKE}\n{}", OK.replace(":value 1", ":value :a?")),
        "0 :invoke :read nil\n0 :ok :read \"?\"".to_owned(),
        "INFO jepsen.util - 0 :invoke :read nil\nINFO jepsen.util - 0 :ok :read [1 {:a? 2}]".to_owned(),
    ] {
        let latin_1 = text.clone().into_bytes();
        let half_of_surrogate_pair = utf_16(&text.replace('?', "\u{3f3f}"));

        for (bytes, wrong) in [(latin_1, 0xf6), (half_of_surrogate_pair, 0xd8)] {
            let bytes: Vec<u8> =
                bytes.into_iter().map(|byte| if byte == b'?' { wrong } else { byte }).collect();

            let error = error(&*bytes);
            assert!(error.starts_with("line 2: ") && error.contains("not UTF-8"), "{error} for {text}");
        }
    }
}

#[test]
fn what_never_ends_is_refused() {
    let too_long = "no entry ends within 64 MB, which is the limit for one";
    let endless = |start: &'static str, byte| start.as_bytes().chain(io::repeat(byte));

    for (start, byte) in [("", b'x'), ("[", b' '), ("{:value \"", b'x'), ("{\"value\":", b'1')] {
        assert_eq!(error(endless(start, byte)), format!("line 1: {too_long}"), "{start}");
    }
    // Each character of this UTF-16 is U+4E4E.
    assert_eq!(error(b"\xff\xfe".chain(io::repeat(0x4e))), format!("line 1: {too_long}"));

    for start in ["{:value ", "{\"value\":"] {
        assert_eq!(error(endless(start, b'[')), "line 1: nested deeper than 128 levels");
    }

    let of_a_run = History::read(BufReader::new(endless("\n", 0))).unwrap_err();
    assert_eq!(of_a_run.to_string(), format!("line 2: {too_long}"));
}

#[test]
fn an_error_is_short_whatever_it_quotes() {
    let long = "9".repeat(100_000);

    for text in [
        INVOKE.replace(":invoke", &format!(":i{long}")),
        INVOKE.replace(":time 5", &format!(":time {long}")),
        INVOKE.replace(":value 1", &format!(":v{long} 1 :v{long} 2")),
        OK.replace(":write", &format!(":w{long}")),
        JSON.replace("\"value\":1", &format!("\"value\":1e{long}")),
    ] {
        assert!(error(text.as_bytes()).len() < 400, "{}", &text[..80]);
    }
}

#[test]
fn a_float_that_is_not_surely_a_whole_number_is_refused() {
    let texts = [
        JSON.replace(":5", ":1700000000123456789.0"),
        JSON.replace(r#""index":0"#, r#""index":9007199254740993.0"#),
        JSON.replace(r#""process":0"#, r#""process":1.5"#),
        JSON.replace(":5", ":-5.0"),
    ];
    expect![[r#"
        line 1: `time` is 1.7000000001234568e+18, a float so large that it may have lost digits; write it as an integer
        line 1: `index` is 9007199254740992.0, a float so large that it may have lost digits; write it as an integer
        line 1: `process` is 1.5, but must be a non-negative integer or "nemesis"
        line 1: `time` is -5, but must be a non-negative integer
    "#]]
    .assert_eq(&errors(&texts));
}

#[test]
fn colour_codes_that_make_an_entry_unreadable_are_named() {
    const LOGGED: &str = "INFO jepsen.util - 0 :invoke :read nil\nINFO";
    const NAMED: &str = r"the text has colour codes of a terminal; save it without colours, or remove them with `perl -pe 's/\e\[[0-9;]*[a-zA-Z]//g'`";

    // `<` and `>` stand for the codes.
    for (line, text) in [
        (1, "INFO <jepsen.util> - 0 :invoke :read nil".to_owned()),
        (1, "<0 :invoke :read nil>".to_owned()),
        (1, "0 <:invoke> :read nil".to_owned()),
        (2, format!("{LOGGED} <jepsen.util> - 0 :ok :read 3")),
        (2, format!("{LOGGED} jepsen.util - <0 :ok :read 3>")),
        (2, format!("{LOGGED} jepsen.util - 0 <:ok> :read 3")),
        (2, format!("{LOGGED} jepsen.util - 0 :ok :read <3>")),
        (2, format!("{LOGGED} jepsen.util - 0 :ok :read 3>")),
        (2, format!("{LOGGED} jepsen.util - 0 :ok :read nil>")),
        (2, format!("{LOGGED} jepsen.util - 0 :ok :read [1 <2>]")),
        (1, format!("<{JSON}>")),
        (1, format!("<[>{INVOKE}]")),
        (1, JSON.replace(":5", ":<5>")),
        (2, format!("{INVOKE}\n<{OK}>")),
        (2, format!("{INVOKE}\n{}", OK.replace(":ok", "<:ok>"))),
    ] {
        let coloured = text.replace('<', "\x1b[1;32m").replace('>', "\x1b[m\x1b[K");

        assert_eq!(error(coloured.as_bytes()), format!("line {line}: {NAMED}"), "{text}");
    }
}

#[test]
fn colour_codes_are_not_blamed_for_another_mistake() {
    let texts = [
        INVOKE.replace(":value 1", ":valeu \"\\\"\x1b[1m\""),
        "\x1b[32mINFO\x1b[0m jepsen.util - 0 :invoke :read".to_owned(),
        "\x1b[32mINFO\x1b[0m jepsen.db - starting".to_owned(),
    ];
    expect![[r#"
        line 1: there is no field `valeu`; did you mean `value`?
        line 1: the value is missing: expected a process, a type, a function and a value, such as `0 :ok :read 3`
        line 1: not a history: expected EDN or JSON with a map for each entry, or a log of Jepsen with operations
    "#]]
    .assert_eq(&errors(&texts));
}
