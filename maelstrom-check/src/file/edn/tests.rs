//! Tests of the EDN syntax. `tests/checkers/file_values.rs` tests which values are equal.

use super::*;

/// Returns the one spelling of a form, or the error that it is in a field that is read.
fn parse(text: &str) -> Result<String, String> {
    let form = form(&mut Input::of_line(text.as_bytes(), 1), &Budget::default());
    form.and_then(|form| form.check().map(|()| form.to_string())).map_err(|error| error.to_string())
}

#[test]
fn every_form_has_one_spelling() {
    let cases = [
        ("(nil true -3 +3 5N)", "[nil true -3 3 5]"),
        ("340282366920938463463374607431768211457N", "340282366920938463463374607431768211457"),
        ("[1.5 1.0 1.0E3 -0.0 -1e999 ##NaN 2/4]", "[1.5 1.0 1000.0 0.0 ##-Inf ##NaN 1/2]"),
        ("[2.50M 1e2M -0.01M 10e999999999999M]", "[2.5M 100M -0.01M 1E1000000000000M]"),
        (r#""a \"b\" \t \\""#, "\"a \\\"b\\\" \t \\\\\""),
        ("\"ü\n\\u00fc ; #_ ]\"", "\"ü\nü ; #_ ]\""),
        ("[:net-timeout :a/b java.lang.Thread$1]", "[:net-timeout :a/b java.lang.Thread$1]"),
        ("(1, 2 ; 3\n #_ 4 #_ #_ 5 [6] ^:a ^{:b 1} #^c [7] #_8)", "[1 2 [7]]"),
        (r#"#{"n2" "n1"}"#, r#"#{"n1" "n2"}"#),
        ("#jepsen.history.Op{:index 0}", "#jepsen.history.Op {:index 0}"),
        (
            r#"[#:a{:b 1} #'a/b #"\d" #inst "2020"]"#,
            r#"[{:a/b 1} #'a/b #"\d" #inst "2020-01-01T00:00:00.000Z"]"#,
        ),
        (r"[\a \] \ü \newline]", r"[\a \] \ü \u000a]"),
    ];
    for (edn, spelling) in cases {
        assert_eq!(parse(edn).as_deref(), Ok(spelling), "{edn}");
    }
}

#[test]
fn invalid_edn_is_reported_with_its_line() {
    let cases = [
        ("{:index 0,\n :f [}", "line 2: not EDN: expected `]`, but found `}`"),
        ("{:index 0\n", "line 1: not EDN: a `}` is missing; is the file cut off?"),
        ("{:f 1\n{:type 1 :process 2}", "line 1: not EDN: a `}` is missing before the next entry"),
        ("{:f :read :value}", "line 1: not EDN: the last key, `value`, has no value"),
        ("{:f 1\n:f 2}", "line 2: the key `f` occurs twice"),
        ("\"a\nb", "line 1: not EDN: a string has no end; is the file cut off?"),
        (r#""\x""#, r#"line 1: not EDN: the string "\x" has an invalid escape"#),
        ("[1O]", "line 1: not EDN: `1O` is not a number"),
        ("[0 null]", "line 1: not EDN: `null` is written `nil`"),
        ("#_", "line 1: not EDN: the text ends where a value should be; is the file cut off?"),
    ];
    for (edn, error) in cases {
        assert_eq!(parse(edn).unwrap_err(), error);
    }
}

#[test]
fn deep_nesting_is_refused() {
    assert!(parse(&("{:a ".repeat(128) + "1" + &"}".repeat(128))).is_ok());

    for level in ["{:a ", "[", "#{", "#_ ", "#a "] {
        assert_eq!(parse(&level.repeat(200_000)).unwrap_err(), "line 1: nested deeper than 128 levels");
    }
}

#[test]
fn keys_within_keys_do_not_grow() {
    let text = "{".repeat(100) + "\"a\"" + &" 1}".repeat(100);
    assert_eq!(parse(&text), Ok(text));
}
