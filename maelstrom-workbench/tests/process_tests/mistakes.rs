//! Each way to get the protocol slightly wrong is named, with its fix.

use std::{
    env,
    sync::{Arc, Once},
    thread,
};

use expect_test::expect;
use maelstrom_workbench::{
    __private::DiagnosticKind,
    OperationErrors, RunObserver,
    cluster::ClusterOptions,
    journal::{Event, EventKind},
    nemesis::Nemesis,
    process::{Outcome, Processes},
    workload::{Broadcast, Echo, Workload},
};

use super::side_by_side;
use crate::{ShortEcho, long_enough, ms, options, problems, warnings};

fn run(mistake: &str, kind: &str, compat: bool) -> Outcome {
    run_on(ClusterOptions { compat, ..options(1) }, mistake, kind)
}

fn run_on(options: ClusterOptions, mistake: &str, kind: &str) -> Outcome {
    // Even on a busy machine, a reply comes within this time.
    let echo = ShortEcho { timeout: ms(3_000), panics: false };
    let workload: &dyn Workload = if kind == "topology" { &Broadcast } else { &echo };
    let options = ClusterOptions { rate: 20.0, time_limit: ms(1_500), ..options };

    let processes = Processes::new(env::current_exe().unwrap(), options, workload);
    processes.arguments(["--careless", mistake, kind]).run().unwrap()
}

/// Returns the verdict on each mistake, and the first thing that a user reads of it, without the node's message.
fn findings(mistakes: &[&str], kind: &str) -> String {
    let describe = |mistake: &&str| {
        let outcome = run(mistake, kind, false);
        let errors = OperationErrors::of(&outcome.run.history);
        let error = errors.first().map(|errors| errors.errors[0].error.to_string());

        let texts = [problems(&outcome), warnings(&outcome)].concat();
        let text = texts.first().copied().or(error.as_deref()).unwrap_or("nothing");
        let headline = text.lines().next().unwrap().replace('\u{feff}', "");
        let before = headline.split('{').next().unwrap();
        let after = headline.rsplit_once('}').map_or("", |(_, after)| after);

        format!("{mistake}: {}\n  {}{after}\n", outcome.run.verdict(), before.trim_end())
    };

    side_by_side(mistakes, describe).concat()
}

pub(crate) fn mistakes_in_the_handshake_are_named() {
    let in_init = [
        "writes no newline",
        "does not flush",
        "reads all input first",
        "never reads",
        "writes to stderr",
        "has no handler",
        "fails in a thread",
        "misses a file",
        "omits the id",
        "does not swap",
        "has no name yet",
        "keeps the type",
    ];
    let in_topology = ["has no handler", "keeps the topology", "has a null msg_id", "omits the id"];
    let stages = [(&in_init[..], "init"), (&in_topology, "topology")];

    expect![[r#"
        writes no newline: invalid
          n0 wrote a message without a line end: end each message with a newline (\n)
        does not flush: invalid
          n0 wrote its reply only when its input was closed after the run: flush stdout after each message, and handle each line as it arrives instead of reading all input first
        reads all input first: invalid
          n0 wrote its reply only when its input was closed after the run: flush stdout after each message, and handle each line as it arrives instead of reading all input first
        never reads: invalid
          n0 did not read its input: read one message from each line of stdin, and start within ten seconds, without compiling first
        writes to stderr: invalid
          n0 wrote its reply to stderr: messages go to stdout, and only logs to stderr
        has no handler: invalid
          n0 read its `init`, but wrote nothing: reply to `init` with `init_ok` on stdout, end the line with a newline, and flush
        fails in a thread: invalid
          n0 logged a stack trace: see its log, since a handler that fails sends no reply
        misses a file: invalid
          Node n0 crashed with exit status 2: python3: can't open file 'node.py': No such file or directory
        omits the id: invalid
          n0 replied to c0 without `in_reply_to`: copy the `msg_id` of the request's body to `in_reply_to` in the reply's body
        does not swap: invalid
          n0 sent its reply from c0 instead of to it: a reply swaps `src` and `dest` of its request
        has no name yet: invalid
          n0 sent a malformed message, `src` is null: use the `node_id` of `init`, once that is handled:
        keeps the type: invalid
          n0 replied to its `init` with, expected an `init_ok`
        has no handler: invalid
          n0 did not reply within 5 s to `topology`, which each node gets before all other requests: it needs a handler that replies `topology_ok`
        keeps the topology: invalid
          n0 replied to `topology` with; it has the field `topology`, which a topology_ok does not have: leave it out
        has a null msg_id: invalid
          n0 replied to `topology` with; its `msg_id` is null: make it an integer, or leave it out
        omits the id: invalid
          n0 replied to c1 without `in_reply_to`: copy the `msg_id` of the request's body to `in_reply_to` in the reply's body
    "#]].assert_eq(&side_by_side(&stages, |(mistakes, kind)| findings(mistakes, kind)).concat());
}

pub(crate) fn a_wait_for_a_processor_is_no_mistake_in_the_handshake_and_hides_none() {
    let cases = [
        ("is starved", "init", false),
        ("is starved", "topology", false),
        ("is starved", "init", true),
        ("omits the id, and is starved", "init", false),
    ];
    let outcomes = side_by_side(&cases, |(mistake, kind, compat)| run(mistake, kind, *compat));
    let [in_init, in_topology, with_compat, with_mistake] = &outcomes[..] else { unreachable!() };

    assert!(!in_init.run.set_up_failed, "{:?}", problems(in_init));
    assert!(!in_topology.run.set_up_failed, "{:?}", problems(in_topology));
    assert!(in_topology.run.warning(DiagnosticKind::LateSetUp).is_some(), "{:?}", in_topology.run.warnings);

    // A workbench that is seconds late can read the reply before it looks at the time.
    let was_late =
        |text: &String| text.starts_with("the run fell behind") && text.contains("the workbench was up to");
    assert!(with_compat.run.set_up_failed || with_compat.run.warnings.iter().any(was_late));

    let first = problems(with_mistake)[0];
    assert!(first.starts_with("n0 replied to c0 without `in_reply_to`"), "{first}");
}

/// Blocks the workbench at the first message, as a busy machine may.
#[derive(Debug)]
struct StallsAtStart(Once);

impl RunObserver for StallsAtStart {
    fn message(&self, _: &Event) {
        self.0.call_once(|| thread::sleep(ms(2_000)));
    }
}

pub(crate) fn a_crash_at_the_start_is_not_blamed_on_a_busy_machine() {
    let fell_behind = |mistake: &&str| {
        let observer = Some(Arc::new(StallsAtStart(Once::new())) as _);
        let outcome = run_on(ClusterOptions { observer, ..options(1) }, mistake, "init");

        outcome.run.warning(DiagnosticKind::FellBehind).is_some()
    };
    assert_eq!(side_by_side(&["misses a file", "keeps the type", "none"], fell_behind), [false, true, true]);
}

pub(crate) fn nodes_that_compute_at_their_start_do_not_use_up_its_time() {
    let outcome = run_on(options(2), "computes", "init");

    assert!(!outcome.run.set_up_failed, "{:?}", problems(&outcome));
    assert!(outcome.run.warning(DiagnosticKind::LateInit).is_some(), "{:?}", outcome.run.warnings);
}

pub(crate) fn a_wait_for_a_processor_is_no_mistake_at_a_restart() {
    let attempt = |stretch| {
        let options = ClusterOptions {
            nemeses: vec![Nemesis::kills().interval(ms(200))],
            rate: 0.0,
            time_limit: ms(1_500) * stretch,
            recovery_time: Some(ms(100)),
            ..options(1)
        };
        let processes = Processes::new(env::current_exe().unwrap(), options, &Echo);
        processes.arguments(["--careless", "is starved", "init"]).run().unwrap()
    };
    let has_restarted = |outcome: &Outcome| {
        let sent = outcome.run.journal.iter().filter(|event| event.kind == EventKind::Send);
        sent.filter(|event| event.line.contains(r#""type":"init""#)).count() > 1
    };
    let outcome = long_enough(attempt, has_restarted);

    assert!(has_restarted(&outcome));
    assert_eq!(problems(&outcome), [""; 0]);
}

pub(crate) fn a_node_that_the_terminal_has_stopped_is_named_and_not_waited_for() {
    expect![[r#"
        n0 was stopped because it used the terminal: a node can't ask for a password or any other input there, so do that before the test
        expected node n0 to respond to an init message, but it did not within 10 s"#]]
    .assert_eq(&problems(&run("reads the terminal", "init", false)).join("\n"));
}

pub(crate) fn mistakes_in_writing_lines_are_named() {
    let mistakes = [
        "writes no newline",
        "writes a backslash and n",
        "does not flush",
        "indents",
        "prints a map",
        "prints bytes",
        "encodes twice",
        "writes a list",
        "writes a byte-order mark",
        "writes Latin-1",
        "writes NaN",
        "mixes two lines",
        "writes two messages in a line",
    ];

    expect![[r#"
        writes no newline: invalid
          n0 wrote a message without a line end: end each message with a newline (\n)
        writes a backslash and n: invalid
          n0 wrote a message without a line end: end each message with a newline (\n)
        does not flush: unknown
          n0 wrote its reply only when its input was closed after the run: flush stdout after each message, and handle each line as it arrives instead of reading all input first
        indents: invalid
          n0 wrote a line that ends within a message; write each message as one line, without indentation:
        prints a map: invalid
          n0 wrote invalid JSON to stdout, key must be a string at column 2; encode messages with a JSON library, instead of printing a map:
        prints bytes: invalid
          n0 wrote a line to stdout that is no JSON object; write the encoded bytes themselves, instead of printing them as a value: b''
        encodes twice: invalid
          n0 wrote a line to stdout that is no JSON object; encode the whole message as JSON, once: ""
        writes a list: invalid
          n0 wrote a line to stdout that is no JSON object; write each message as a line of its own, without a list around it: []
        writes a byte-order mark: invalid
          n0 wrote a line to stdout that is no JSON object; write UTF-8 without a byte-order mark:
        writes Latin-1: invalid
          n0 wrote bytes to stdout that are not UTF-8; set that as its encoding:
        writes NaN: invalid
          n0 wrote invalid JSON to stdout, expected value at column 17; JSON has no NaN and no infinity:
        mixes two lines: invalid
          n0 wrote invalid JSON to stdout, expected `,` or `}` at column 12; threads must not write at the same time, so write each line at once, under a lock:
        writes two messages in a line: valid
          n0 wrote several messages in one line, of which only the first counts: write each message together with its newline, under a lock if there are threads
    "#]].assert_eq(&findings(&mistakes, "echo"));
}

pub(crate) fn mistakes_in_addresses_and_ids_are_named() {
    let mistakes = [
        "has no envelope",
        "encodes the body",
        "misspells dest",
        "has an empty name",
        "does not swap",
        "replies to the first client",
        "omits the id",
        "misspells the id",
        "quotes the id",
        "has a float as the id",
        "copies the id of the envelope",
        "always replies to 1",
        "puts the id beside the body",
    ];

    expect![[r#"
        has no envelope: invalid
          n0 sent a malformed message, `src` is missing; `dest` is missing; `in_reply_to` is none of `src`, `dest`, `body` and `id`: put it into the `body`:
        encodes the body: invalid
          n0 sent a malformed message, its `body` is a string of JSON: encode the whole message, once:
        misspells dest: invalid
          n0 sent a malformed message, `dest` is missing; `dst` is none of `src`, `dest`, `body` and `id`: name it `dest`:
        has an empty name: invalid
          n0 sent a message with an empty `src`; use the `node_id` of `init` as `src`, also in `init_ok`:
        does not swap: invalid
          n0 sent its reply from c2 instead of to it: a reply swaps `src` and `dest` of its request
        replies to the first client: unknown
          n0 replied to c0, which was not waiting, and not to c2, which was: send each reply to the `src` of its own request
        omits the id: invalid
          n0 replied to c2 without `in_reply_to`: copy the `msg_id` of the request's body to `in_reply_to` in the reply's body
        misspells the id: invalid
          n0 replied to c2 with "inReplyTo" instead of "in_reply_to": copy the `msg_id` of the request's body to `in_reply_to` in the reply's body
        quotes the id: invalid
          n0 replied to c2 with `in_reply_to` "1", which is not an integer: copy the `msg_id` of the request's body to `in_reply_to` in the reply's body
        has a float as the id: invalid
          n0 replied to c2 with `in_reply_to` 1.0, which is not an integer: copy the `msg_id` of the request's body to `in_reply_to` in the reply's body
        copies the id of the envelope: invalid
          n0 replied to c2 with `in_reply_to` 2, but its request had the `msg_id` 1: copy the `msg_id` of the request's body to `in_reply_to` in the reply's body
        always replies to 1: valid
          n0 replied to c2 with `in_reply_to` 1, but its request had the `msg_id` 2: copy the `msg_id` of the request's body to `in_reply_to` in the reply's body
        puts the id beside the body: invalid
          n0 sent a malformed message, `in_reply_to` is none of `src`, `dest`, `body` and `id`: put it into the `body`:
    "#]].assert_eq(&findings(&mistakes, "echo"));
}

pub(crate) fn mistakes_in_handlers_are_named() {
    let mistakes = [
        "none",
        "has no handler",
        "deadlocks after a call",
        "has a null msg_id",
        "keeps the type",
        "has no error code",
        "nests too deeply",
        "replies twice",
        "exits",
        "fails in a thread",
        "misspells a service",
        "reads without an id",
        "misnames a field of cas",
        "misspells an option of cas",
        "invents a request to a service",
        "omits the type for a service",
    ];

    expect![[r#"
        none: valid
          nothing
        has no handler: unknown
          no node replied to any `echo` request: add a handler that replies `echo_ok`, if there is none
        deadlocks after a call: unknown
          no node replied to any `echo` request, although n0 called lin-kv after it got one: check that the handler gets that reply, and then replies `echo_ok`. It deadlocks if it waits while it holds a lock that the reply needs
        has a null msg_id: invalid
          malformed reply: its `msg_id` is null: make it an integer, or leave it out
        keeps the type: invalid
          malformed reply: its type is "echo", expected "echo_ok"
        has no error code: unknown
          n0 replied with an error that has no integer `code`, so its operation may have happened: add one of Maelstrom's error codes, such as 20 for a key that does not exist
        nests too deeply: invalid
          n0 sent c2 a reply that can't be read: nest values at most 128 levels deep, and keep numbers within the range of a 64-bit float
        replies twice: valid
          n0 replied to a request of c2 that had its reply: only the first reply counts, so return after sending it
        exits: invalid
          Node n0 crashed with exit status 0: a node has to keep reading its input until it is killed
        fails in a thread: unknown
          n0 logged a stack trace: see its log, since a handler that fails sends no reply
        misspells a service: invalid
          n0 sent a message to lin_kv, which does not exist; did you mean lin-kv?
        reads without an id: valid
          n0 sent lin-kv a `read` without `msg_id`: a `read` has a `key`, and a `msg_id` by which to match the reply
        misnames a field of cas: valid
          n0 sent seq-kv a `cas` without `from`: a `cas` has a `key`, `from` and `to`
        misspells an option of cas: valid
          n0 sent lin-kv a `cas` with `createIfNotExists`, which is ignored: the option of `cas` is called `create_if_not_exists`
        invents a request to a service: valid
          n0 sent lin-kv a request of type "get": the stores take `read`, `write` and `cas`, and lin-tso takes `ts`
        omits the type for a service: valid
          n0 sent lin-kv a request without a `type`: the stores take `read`, `write` and `cas`, and lin-tso takes `ts`
    "#]].assert_eq(&findings(&mistakes, "echo"));
}

/// Only Linux reports what is in a pipe.
pub(crate) fn a_handler_that_blocks_the_reading_loop_is_named() {
    let outcome = run("waits in its loop", "echo", false);
    let named = "n0 stopped reading its input: a handler that waits, as for a reply, must not block the loop that reads stdin";

    assert_eq!(warnings(&outcome) == [named], cfg!(target_os = "linux"), "{:?}", warnings(&outcome));
}

pub(crate) fn mistakes_between_nodes_are_named() {
    let mistakes = [
        "answers a peer",
        "answers a peer without the id",
        "answers itself",
        "omits the type for a peer",
        "nests the type for a peer",
    ];
    let found = side_by_side(&mistakes, |mistake| {
        let outcome = run_on(options(2), mistake, "echo");
        let headlines: Vec<&str> =
            warnings(&outcome).iter().filter_map(|warning| warning.lines().next()).collect();
        format!("{mistake}: {headlines:?}\n")
    });

    expect![[r#"
        answers a peer: []
        answers a peer without the id: ["n1 answered a `ping` of n0 without an integer `in_reply_to`: if the caller waits for this reply, copy its `msg_id` to `in_reply_to`"]
        answers itself: ["n1 sent its reply to another node's `ping` to itself: the `dest` of a reply is the `src` of its request"]
        omits the type for a peer: ["n0 sent n1 a message without a `type`: give each body a string `type`, by which most libraries choose the handler"]
        nests the type for a peer: ["n0 sent n1 a message without a `type`: give each body a string `type`, by which most libraries choose the handler"]
    "#]].assert_eq(&found.concat());
}

pub(crate) fn a_wrong_id_is_not_also_taken_for_a_wrong_client() {
    let outcome =
        run_on(ClusterOptions { concurrency: 2, ..options(1) }, "copies the id of the envelope", "echo");

    assert_eq!((problems(&outcome).len(), warnings(&outcome)), (1, Vec::new()), "{:?}", problems(&outcome));
}

pub(crate) fn an_indented_message_is_one_problem() {
    assert_eq!(problems(&run("indents", "echo", false)).len(), 1);
}

pub(crate) fn a_forwarded_request_is_not_taken_for_a_reply() {
    let outcome = run("forwards under the client's name", "echo", false);

    assert_eq!(problems(&outcome), [""; 0]);
    assert!(warnings(&outcome)[0].contains("with a client as its `src`"), "{:?}", warnings(&outcome));
}

pub(crate) fn a_flood_of_messages_is_warned_of() {
    // At this rate there is one operation, whose reply follows the flood.
    let options = ClusterOptions { rate: 0.000_1, journal: false, ..options(1) };
    let workload = ShortEcho { timeout: ms(600_000), panics: false };

    let processes = Processes::new(env::current_exe().unwrap(), options, &workload);
    let outcome = processes.arguments(["--careless", "floods", "echo"]).run().unwrap();

    assert_eq!(
        warnings(&outcome),
        [
            "nodes sent more than 100 messages per operation: 50001 for 1 operation, most often `ack`. Look for a message loop or for retries without a pause: pass on only what is new to a node, and do not reply to replies"
        ]
    );
}

pub(crate) fn with_compat_a_mistake_is_only_a_warning() {
    let outcome = run("omits the id", "echo", true);

    assert_eq!(problems(&outcome), [""; 0]);
    assert!(
        warnings(&outcome)[0].starts_with("n0 replied to c2 without `in_reply_to`"),
        "{:?}",
        warnings(&outcome)
    );
}

pub(crate) fn a_crash_shows_the_beginning_of_a_long_trace() {
    let outcome = run("crashes with a long trace", "echo", false);
    let lines: Vec<&str> = problems(&outcome)[0].lines().collect();

    assert_eq!(
        lines[..4],
        [
            "Node n0 crashed with exit status 2: fatal error: concurrent map writes",
            "its stack trace:",
            "  fatal error: concurrent map writes",
            "  \tmain.go:7"
        ]
    );
    assert_eq!(lines[26..28], ["  … and 78 more lines", "last on stdout:"]);
}
