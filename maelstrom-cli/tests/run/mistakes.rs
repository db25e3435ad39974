//! Tests that `run` reports replies that match no request, as `test` does.

use rustix::process::Signal;
use serde_json::json;
use test_support::{Trial, live::Live};

use crate::{assert_has, sandbox_with, start};

/// The puppet fills in the client and the id of its request. The type does not end in `_ok`, and is not answered.
const REPLY: &str = "{\"src\":\"n0\",\"dest\":CLIENT,\"body\":{\"type\":\"ignore\",\"in_reply_to\":ID}}\n";

/// A mistake is named only if the node has made it before the time-out, which a busy machine can prevent.
const MAX_ATTEMPTS: usize = 200;
const SHORT_TIMEOUT_OPTIONS: &str = "--node-count 1 --client-timeout 0.2";

pub(crate) fn trials() -> Vec<Trial> {
    test_support::trials![
        a_reply_that_reaches_no_request_is_named_to_its_caller_and_in_the_results,
        a_second_reply_and_an_error_without_a_code_are_named,
        a_late_reply_is_no_mistake,
    ]
}

fn print(live: &Live, text: &str) -> (u16, String) {
    live.post("/n0/print", &json!({"text": text}).to_string())
}

fn a_reply_that_reaches_no_request_is_named_to_its_caller_and_in_the_results() {
    for (right, wrong, expected) in [
        (r#","in_reply_to":ID"#, "", "n0 replied to c2 without `in_reply_to`"),
        ("in_reply_to", "inReplyTo", r#"n0 replied to c2 with \"inReplyTo\" instead of"#),
        ("ID", "true", "n0 replied to c2 with `in_reply_to` true, which is not an integer"),
        ("ID", "7777", "n0 replied to c2 with `in_reply_to` 7777, but its request had"),
        ("CLIENT", r#""c0""#, "n0 replied to c0, which was not waiting, and not to c2"),
        (r#""n0","dest":CLIENT"#, r#"CLIENT,"dest":"n0""#, "n0 sent its reply from c2 instead of to it"),
        ("\n", "", "n0 wrote a message without a line end"),
    ] {
        let sandbox = sandbox_with("puppet");
        let live = start(&sandbox, SHORT_TIMEOUT_OPTIONS);

        let mut answers = (0..MAX_ATTEMPTS).map(|_| print(&live, &REPLY.replace(right, wrong)));
        let (status, answer) = answers.find(|(_, answer)| !answer.contains("did not reply")).expect(expected);
        assert_eq!(status, 504);
        assert_has(&answer, expected);

        live.stop(Signal::TERM);
        assert_has(&sandbox.read("store/latest/results.json"), expected);
    }
}

fn a_second_reply_and_an_error_without_a_code_are_named() {
    for (text, expected) in [
        (REPLY.repeat(2), "n0 replied to a request of c2 that had its reply"),
        (REPLY.replace("ignore", "error"), "n0 replied with an error that has no integer `code`"),
    ] {
        let sandbox = sandbox_with("puppet");
        let live = start(&sandbox, "--node-count 1");

        print(&live, &text);
        // This reply comes after all earlier output.
        assert_eq!(print(&live, REPLY).0, 200);

        live.stop(Signal::TERM);
        assert_has(&sandbox.read("store/latest/results.json"), expected);
    }
}

fn a_late_reply_is_no_mistake() {
    let sandbox = sandbox_with("puppet");
    let live = start(&sandbox, SHORT_TIMEOUT_OPTIONS);

    assert_has(&print(&live, "").1, "did not reply");
    assert_has(&print(&live, &REPLY.replace("ID", "1")).1, "did not reply");
    // The late reply has arrived once a further one has.
    assert!((0..MAX_ATTEMPTS).any(|_| print(&live, REPLY).0 == 200));

    let (_, summary) = live.stop(Signal::TERM);
    assert!(!summary.contains("n0 replied"), "{summary}");
}
