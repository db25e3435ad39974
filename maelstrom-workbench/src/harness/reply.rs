//! Classifies a reply as a success, or as one of three classes of errors.

use maelstrom::ErrorCode;
use maelstrom_check::__private::{Answer, model::is_error_about_state};
use serde::Deserialize;

use crate::{
    Value,
    base::{envelope::Envelope, history::declared_fields},
};

/// What an error says about its operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ErrorClass {
    /// The node served the request, and the error reports its state. A model has to give the same error.
    Result,
    /// The operation did not happen.
    Definite,
    /// The operation may have happened, or may still happen.
    Indefinite,
}

/// A reply of the type `error`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ErrorReply<'b> {
    pub(crate) code: ErrorCode,
    pub(crate) text: &'b Value,
}

impl<'b> ErrorReply<'b> {
    /// Reads the body of a reply. Returns `None` if it is no error.
    pub(crate) fn of(body: &'b Value) -> Option<Self> {
        if type_of(body) != Some("error") {
            return None;
        }

        // A missing or invalid code counts as unknown.
        let code = body.get("code").and_then(Value::as_i64).unwrap_or(-1);
        Some(Self { code: code.into(), text: body.get("text").unwrap_or(&Value::Null) })
    }

    pub(crate) fn class(self) -> ErrorClass {
        if is_error_about_state(self.code.name()) {
            ErrorClass::Result
        } else if self.code.is_definite() {
            ErrorClass::Definite
        } else {
            ErrorClass::Indefinite
        }
    }

    /// Whether no handler ran to its end. A model that replies so specifies nothing for the request.
    pub(crate) fn is_unhandled(self) -> bool {
        matches!(self.code, ErrorCode::NotSupported | ErrorCode::MalformedRequest | ErrorCode::Crash)
    }

    /// Returns the error as histories record it: `[name, text]`.
    pub(crate) fn to_recorded(self) -> Value {
        Value::List(vec![self.code.name().into(), self.text.clone()])
    }
}

/// Returns whether a reply refuses a client's request because that is only for peers.
pub(crate) fn is_only_for_peers(body: &Value) -> bool {
    ErrorReply::of(body).is_some() && body.get("peers_only") == Some(&Value::Bool(true))
}

/// Returns what is compared of the body of a reply to a call.
pub(crate) fn answer_of(mut body: Value) -> Answer {
    let code = ErrorReply::of(&body).map(|error| error.code);

    if let (Some(code), Value::Object(fields)) = (code, &mut body) {
        fields.remove("text");
        if !matches!(code, ErrorCode::Other(0..)) {
            fields.remove("code");
        }
    }
    Answer { error: code.map(ErrorCode::name), data: declared_fields(body) }
}

/// Returns the body of a message, or `None` if the line is no message.
pub(crate) fn body_of(line: &str) -> Option<Value> {
    // Within a message, a value is scanned and copied before it is parsed.
    Envelope::split(line)
        .and_then(|envelope| envelope.body.parse().ok())
        .or_else(|| body_in_any_envelope(line))
}

fn body_in_any_envelope(line: &str) -> Option<Value> {
    #[derive(Deserialize)]
    struct Message {
        #[serde(default)]
        body: Value,
    }

    serde_json::from_str(line).ok().map(|Message { body }| body)
}

pub(crate) fn type_of(body: &Value) -> Option<&str> {
    body.get("type").and_then(Value::as_str)
}

#[cfg(test)]
mod tests {
    use maelstrom_check::__private::model::error_about_state;

    use proptest::{prelude::*, sample::select};

    use super::*;

    /// Lines with the usual envelope, and with what comes close to it.
    fn lines() -> impl Strategy<Value = String> {
        let id = select(&["", r#""id":0,"#, r#""id":70,"#, r#""id":07,"#, r#""id":,"#, r#""id":1.5,"#][..]);
        let name = || select(&["n1", "c12", "", "ü", r"\u0031", r#"\""#, r"\", "\t", r#"","body":"#][..]);
        let body = select(
            &[r#"{"type":"a","x":[1,2.5]}"#, " {} ", "7", "", "{", r#"{},"body":1"#, r#"{},"x":{}"#, "1e999"]
                [..],
        );
        let end = select(&["}", "}", "}", "", "}}", "} "][..]);

        (id, name(), name(), body, end).prop_map(|(id, src, dest, body, end)| {
            format!(r#"{{{id}"src":"{src}","dest":"{dest}","body":{body}{end}"#)
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(5_000))]

        #[test]
        fn skipping_the_envelope_gives_the_same_body(line in lines()) {
            prop_assert_eq!(body_of(&line), body_in_any_envelope(&line));
        }
    }

    #[test]
    fn the_usual_envelope_is_skipped() {
        for id in ["", r#""id":10,"#] {
            let line = format!(r#"{{{id}"src":"n1","dest":"c1","body":{{"type":"x"}}}}"#);
            assert_eq!(Envelope::split(&line).map(|envelope| envelope.body), Some(r#"{"type":"x"}"#));
        }
    }

    #[test]
    fn an_error_has_the_same_class_on_the_wire_and_in_a_history() {
        let classes = [
            (ErrorClass::Result, ["20", "21", "22"]),
            (ErrorClass::Definite, ["10", "11", "30"]),
            (ErrorClass::Indefinite, ["0", "13", "null"]),
        ];

        for (class, codes) in classes {
            for code in codes {
                let body = format!(r#"{{"type":"error","code":{code}}}"#).parse().unwrap();
                let error = ErrorReply::of(&body).unwrap();

                assert_eq!(error.class(), class, "{code}");
                assert_eq!(
                    error_about_state(Some(&error.to_recorded())).is_some(),
                    class == ErrorClass::Result
                );
            }
        }
    }
}
