//! Reports: their data, and pages that stay harmless whatever nodes write.

use std::{cell::RefCell, fs, panic::catch_unwind, path::Path, time::Duration};

use base64::{Engine as _, engine::general_purpose::STANDARD};
use maelstrom::{Context, Later, Node, Reply, Result};
use maelstrom_workbench::{
    __private::html::{FaultWindow, MAX_PAGE_SIZE, Messages, Operation, StoryTarget},
    Simulation,
    journal::{self, Cause, EventKind},
    nemesis::Nemesis,
    run_report::{ReportData, RunInfo},
    workload::{Broadcast, Echo},
};
use miniz_oxide::inflate::decompress_to_vec;
use serde_json::Value as Json;
use test_support::{
    fixtures::{LOST_VALUE_RUN, SendsOnce},
    nodes::echo::{Echoer, Replies},
};

#[test]
fn the_data_has_every_message_with_its_outcome() {
    let run = &LOST_VALUE_RUN;
    let messages = ReportData::new(run, RunInfo::new("broadcast")).messages;
    let count = |kind| run.journal.iter().filter(|event| event.kind == kind).count();
    assert_eq!(messages.len(), count(EventKind::Send));
    assert!(count(EventKind::Partitioned) > 0);
    for (number, kind) in [(0, EventKind::Receive), (2, EventKind::Partitioned)] {
        assert_eq!(messages.end.iter().filter(|end| i32::from(**end) == number).count(), count(kind));
    }
    assert_eq!(messages.ends["partitioned"], count(EventKind::Partitioned) as u64);
    let by_type: u64 = messages.types.iter().map(|of| of.sent).sum();
    let by_pair: u64 = messages.pairs.iter().map(|(.., count)| count).sum();
    assert_eq!((by_type, by_pair), (messages.total, messages.total));
}

#[test]
fn types_are_counted_by_outcome_and_by_timers() {
    let run = Simulation::<Agrees>::new(Echo)
        .nodes(3)
        .latency(Duration::from_millis(20))
        .rate(10.0)
        .time_limit(Duration::from_secs(5))
        .nemesis(Nemesis::partitions().interval(Duration::from_secs(1)))
        .journal()
        .run_seed(0);
    let data = ReportData::new(&run, RunInfo::new("echo"));
    let figures: Json = serde_json::from_str(&data.figures().to_string()).unwrap();
    for of in &data.messages.types {
        let events = |kind, is_timer: bool| {
            let events = run.journal.iter().filter(|event| event.kind == kind);
            let own = events.filter(|event| {
                let message: Json = serde_json::from_str(&event.line).unwrap();
                message["body"]["type"] == of.kind.as_str()
            });
            own.filter(|event| !is_timer || event.cause == Some(Cause::Timer)).count() as u64
        };
        let ends = [EventKind::Receive, EventKind::Lost, EventKind::Partitioned, EventKind::ReceiverDown];
        assert_eq!(of.ends, ends.map(|kind| events(kind, false)), "{of:?}");
        assert_eq!((of.sent, of.by_timers), (events(EventKind::Send, false), events(EventKind::Send, true)));
        let figures = &figures["messages"]["by-type"][&of.kind];
        assert_eq!((&figures["sent"], &figures["by-timers"]), (&of.sent.into(), &of.by_timers.into()));
        assert_eq!(figures["partitioned"].as_u64().unwrap_or(0), of.ends[2]);
    }
    let find = |kind: &str| data.messages.types.iter().find(|of| of.kind == kind).unwrap();
    let (ask, agree) = (find("ask"), find("agree"));
    assert!(ask.by_timers == ask.sent && ask.ends[2] > 0, "{ask:?}");
    assert!(agree.by_timers == 0 && agree.sent == ask.ends[0] && agree.ends[2] > 0, "{agree:?}");
    // For processes, timers are unknown.
    let processes = ReportData { info: RunInfo { is_simulated: false, ..RunInfo::default() }, ..data };
    assert!(!processes.figures().to_string().contains("by-timers"));
}

/// The messages that an operation caused, by their positions.
fn caused(messages: &Messages, operation: &Operation) -> Vec<usize> {
    let index = i64::try_from(operation.index).unwrap();
    (0..messages.len()).filter(|k| messages.operation[*k] == index).collect()
}

#[test]
fn an_operation_caused_its_request_and_what_followed_from_it() {
    let run = &LOST_VALUE_RUN;
    let data = ReportData::new(run, RunInfo::new("broadcast"));
    let messages = &data.messages;
    for operation in &data.operations {
        let caused = caused(messages, operation);
        let request = caused[0];
        assert_eq!(messages.sent[request], operation.invoked);
        assert_eq!(messages.words[messages.kind[request]], operation.f);
        assert_eq!(messages.words[messages.dest[request]], data.nodes[operation.node]);
        // One to each other node, and the reply.
        assert_eq!(caused.len(), if operation.f == "broadcast" { 6 } else { 2 }, "{operation:?}");
    }
}

#[test]
fn the_focus_is_on_the_operation_that_shows_the_failure() {
    let run = &LOST_VALUE_RUN;
    let data = ReportData::new(run, RunInfo::new("broadcast"));
    let [written, read] = data.evidence[..] else { panic!("{:?} of {:?}", data.evidence, data.explanations) };
    let find = |index| data.operations.iter().find(|operation| operation.index == index).unwrap();
    let (written, read) = (find(written), find(read));
    assert_eq!((written.f.as_str(), read.f.as_str()), ("broadcast", "read"));
    let said = format!("value {}, acknowledged to process {} ", written.value, written.process);
    assert!(data.explanations[0].contains(&said), "{:?} for {written:?}", data.explanations);
    let said = format!("missing from the final read that process {} ", read.process);
    assert!(data.explanations[0].contains(&said), "{:?} for {read:?}", data.explanations);
    // The explanation has a precision of 10 ms.
    assert!(data.focus.unwrap().abs_diff(read.invoked) <= 5_000, "{read:?}");
}

#[test]
fn without_causes_only_requests_and_replies_belong_to_operations() {
    let mut run = LOST_VALUE_RUN.clone();
    run.journal.iter_mut().for_each(|event| {
        event.cause = event.cause.filter(|cause| matches!(cause, Cause::Operation(_)));
    });
    let data = ReportData::new(&run, RunInfo::new("broadcast"));
    for operation in &data.operations {
        let [request, reply] = caused(&data.messages, operation)[..] else { panic!("{operation:?}") };
        let kind = |k: usize| &data.messages.words[data.messages.kind[k]];
        assert_eq!((kind(request), kind(reply)), (&operation.f, &format!("{}_ok", operation.f)));
    }
}

/// Replies when the other node, which it polls periodically, has agreed.
#[derive(Default)]
struct Agrees {
    waiting: Vec<(Reply<String>, String)>,
}

#[maelstrom::node]
impl Agrees {
    #[rpc(reply(echo))]
    fn echo(&mut self, ctx: &Context<Self>, echo: String) -> Later<String> {
        let (reply, later) = ctx.later();
        self.waiting.push((reply, echo));
        later
    }

    #[every(20ms)]
    fn again(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).ask();
    }

    #[message]
    fn ask(&self, ctx: &Context<Self>) {
        ctx.peer(ctx.sender()).agree();
    }

    #[message]
    fn agree(&mut self) {
        for (reply, echo) in self.waiting.drain(..) {
            reply.send(echo);
        }
    }
}

#[test]
fn a_reply_belongs_to_its_operation_whatever_messages_came_in_between() {
    fn run<N: Node>(simulation: Simulation<N>) -> ReportData {
        let simulation = simulation.nodes(2).rate(10.0).time_limit(Duration::from_secs(3));
        ReportData::new(&simulation.journal().run_seed(0), RunInfo::new("echo"))
    }

    let slow = Simulation::<Echoer>::new(Echo).config(|_| Replies::After(Duration::from_millis(10)));
    for data in [run(slow), run(Simulation::<Agrees>::new(Echo))] {
        assert!(data.operations.len() > 10);
        for operation in &data.operations {
            let caused = caused(&data.messages, operation);
            let [request, answer] = caused[..] else { panic!("{operation:?} caused {caused:?}") };
            assert_eq!(data.messages.dest[answer], data.messages.src[request]);
        }
    }
}

/// Asks the other node for its agreement, and then sends it the result.
#[derive(Default)]
struct Coordinates {
    asked: RefCell<Vec<Reply<()>>>,
}

#[maelstrom::node]
impl Coordinates {
    #[rpc(reply(echo))]
    async fn echo(&self, ctx: &Context<Self>, echo: String) -> Result<String> {
        let others: Vec<_> = ctx.others().cloned().collect();
        ctx.peer(&others[0]).agree().await?;
        ctx.peer(&others[0]).agreed(&echo);
        Ok(echo)
    }

    #[rpc]
    fn agree(&self, ctx: &Context<Self>) -> Later<()> {
        let (reply, later) = ctx.later();
        self.asked.borrow_mut().push(reply);
        later
    }

    #[message]
    fn agreed(&self, echo: &str) {
        assert!(!echo.is_empty());
    }

    #[every(20ms)]
    fn reply(&self) {
        self.asked.borrow_mut().drain(..).for_each(|reply| reply.send(()));
    }
}

#[test]
fn a_deferred_reply_belongs_to_the_operation_of_its_request() {
    let run = Simulation::<Coordinates>::new(Echo)
        .nodes(2)
        .rate(10.0)
        .time_limit(Duration::from_secs(3))
        .journal()
        .run_seed(0);
    let data = ReportData::new(&run, RunInfo::new("echo"));
    assert!(data.operations.len() > 10);
    for operation in &data.operations {
        let kinds: Vec<_> = caused(&data.messages, operation)
            .iter()
            .map(|k| &*data.messages.words[data.messages.kind[*k]])
            .collect();
        assert_eq!(kinds, ["echo", "agree", "agree_ok", "agreed", "echo_ok"], "{operation:?}");
    }
}

/// This holds even if it retries requests and other handlers run in the meantime.
#[test]
fn messages_of_a_waiting_handler_belong_to_its_operation() {
    let data = &*test_support::fixtures::RETRIES;
    let messages = &data.messages;
    let word = |words: &[usize], k: usize| messages.words[words[k]].as_str();
    let (mut repeated, mut timers) = (0, 0);
    for operation in &data.operations {
        let caused = caused(messages, operation);
        let request = caused[0];
        let is_own = |k: &usize| {
            let (kind, text) = (word(&messages.kind, *k), word(&messages.text, *k));
            let is_during = messages.sent[*k] >= operation.invoked
                && messages.sent[*k] <= operation.completed.unwrap_or(data.end);
            is_during
                && text.contains(operation.value.as_str())
                && (kind == "write" || kind == "echo_ok")
                && word(&messages.src, *k) == word(&messages.dest, request)
        };
        // No other operation has the same value at the same time.
        let expected: Vec<usize> = (0..messages.len()).filter(is_own).collect();
        let node = messages.dest[request];
        let sent: Vec<usize> = caused.into_iter().filter(|k| messages.src[*k] == node).collect();
        assert_eq!(sent, expected, "{operation:?}");
        repeated += sent.len().saturating_sub(2);
        timers += sent.iter().filter(|k| messages.cause[**k] == -1).count();
    }
    assert!(repeated > 5 && timers > 5, "{repeated} repeated, {timers} by timers");
}

#[test]
fn a_journal_round_trips() {
    let run = &LOST_VALUE_RUN;
    assert!(run.journal.iter().any(|event| matches!(event.cause, Some(Cause::Message(_)))));
    for event in &run.journal {
        assert_eq!(event.to_string().parse::<maelstrom_workbench::journal::Event>().unwrap(), *event);
    }
}

#[test]
fn a_truncated_journal_is_used_and_reported() {
    let run = &LOST_VALUE_RUN;
    let mut text = Vec::new();
    journal::write(&run.journal, &mut text).unwrap();
    let about = || RunInfo::new("broadcast");
    assert_eq!(ReportData::read(run, about(), text.as_slice()).unwrap(), ReportData::new(run, about()));
    let data = ReportData::read(run, about(), &text[..text.len() - 3]).unwrap();
    assert!(data.is_journal_cut_off);
    let left_out = unpack(&data.clone().page()).left_out;
    assert!(left_out.iter().any(|text| text.contains("journal was cut off")), "{left_out:?}");
    let rest = ReportData::of_events(run, about(), &run.journal[..run.journal.len() - 1]);
    assert_eq!(data.messages, rest.messages);
    text[10] = b'\n';
    let error = ReportData::read(run, about(), text.as_slice()).unwrap_err();
    assert!(error.to_string().starts_with("line 1: "), "{error}");
}

#[test]
fn faults_have_their_start_and_end() {
    let data = ReportData::new(&LOST_VALUE_RUN, RunInfo::new("broadcast"));
    assert!(
        data.faults.iter().any(|fault| fault.what.starts_with("a partition separated ")),
        "{:?}",
        data.faults
    );
    assert!(data.faults.iter().all(|fault| fault.end.is_none_or(|end| end > fault.start)));
}

/// Each fault lists the links on which it drops messages.
#[test]
fn messages_that_did_not_arrive_were_stopped_by_a_known_fault() {
    let faults = [
        (Nemesis::partitions(), 2),
        (Nemesis::one_way_partitions(), 2),
        (Nemesis::kills(), 3),
        (Nemesis::loss().probability(0.5), 1),
    ];
    for (nemesis, end) in faults {
        let run = Simulation::<SendsOnce>::new(Broadcast)
            .latency(Duration::from_millis(20))
            .rate(50.0)
            .time_limit(Duration::from_secs(10))
            .nemesis(nemesis.interval(Duration::from_secs(1)))
            .journal()
            .run_seed(0);
        let data = ReportData::new(&run, RunInfo::new("broadcast"));
        let messages = &data.messages;
        let mut known = 0;
        for k in (0..messages.len()).filter(|k| (1..=3).contains(&messages.end[*k])) {
            let (from, to) = (&messages.words[messages.src[k]], &messages.words[messages.dest[k]]);
            let has = |names: &[String], name: &String| names.is_empty() || names.contains(name);
            let is_cause = |fault: &&FaultWindow| {
                let (sent, at) = (messages.sent[k], messages.sent[k] + messages.took[k]);
                let lasts = fault.start <= at && fault.end.is_none_or(|end| end >= sent);
                lasts
                    && fault.stops.as_ref().is_some_and(|stops| {
                        stops.end == messages.end[k]
                            && stops.links.iter().any(|(src, dest)| has(src, from) && has(dest, to))
                    })
            };
            assert!(
                data.faults.iter().any(|fault| is_cause(&fault)),
                "{from} → {to} at {}",
                messages.sent[k]
            );
            assert_eq!(messages.end[k], end);
            known += 1;
        }
        assert!(known > 20, "{known} of end {end}");
        // No message arrives on a link while a fault blocks it.
        for k in (0..messages.len()).filter(|k| messages.end[*k] == 0 && end == 2) {
            let (from, to) = (&messages.words[messages.src[k]], &messages.words[messages.dest[k]]);
            let at = messages.sent[k] + messages.took[k];
            let stopped = data.faults.iter().any(|fault| {
                let links = &fault.stops.as_ref().unwrap().links;
                fault.start < at
                    && fault.end.is_none_or(|end| at < end)
                    && links.iter().any(|(src, dest)| src.contains(from) && dest.contains(to))
            });
            assert!(!stopped, "{from} → {to} at {at}");
        }
    }
}

/// The data that a page holds.
pub(crate) fn unpack(page: &str) -> ReportData {
    serde_json::from_slice(&json_of(page)).unwrap()
}

pub(crate) fn json_of(page: &str) -> Vec<u8> {
    let (_, rest) = page.split_once("<script id=\"data\" type=\"application/octet-stream\">").unwrap();
    let (data, _) = rest.split_once("</script>").unwrap();
    decompress_to_vec(&STANDARD.decode(data).unwrap()).unwrap()
}

#[test]
fn a_page_holds_its_data() {
    let data = ReportData::new(&LOST_VALUE_RUN, RunInfo::new("broadcast"));
    let page = data.clone().page();
    assert_eq!(unpack(&page), data);
    assert!(page.len() < 1_000_000, "{} bytes", page.len());
}

/// Replies with any text.
struct Hostile {
    text: String,
}

#[maelstrom::node]
impl Hostile {
    #[init]
    fn new(text: String) -> Self {
        Self { text }
    }

    #[rpc(reply(echo))]
    fn echo(&self, ctx: &Context<Self>, echo: &str) -> String {
        ctx.peers(ctx.others()).tell(&self.text);
        format!("{echo}{}", self.text)
    }

    #[message]
    fn tell(&self, text: &str) {
        assert!(text.len() <= self.text.len() + 1);
    }
}

fn page_of_hostile(text: &str) -> (ReportData, String) {
    let text = text.to_owned();
    let run = Simulation::<Hostile>::new(Echo)
        .config(move |_| text.clone())
        .rate(10.0)
        .time_limit(Duration::from_secs(2))
        .journal()
        .run_seed(0);
    let about =
        RunInfo { reproduce: Some("--node '</script><u>'".to_owned()), ..RunInfo::new("<i>\"echo\"&") };
    let data = ReportData::new(&run, about);
    (data.clone(), data.page())
}

#[test]
fn output_of_nodes_is_never_interpreted_as_html() {
    let text = "</script><script>alert(1)</script><img src=x onerror=alert(2)>\u{0}\u{1b}\u{2028}\u{feff}-->";
    let (data, page) = page_of_hostile(text);
    assert!(data.messages.words.iter().any(|word| word.contains("onerror=alert(2)")));
    assert!(data.operations.iter().any(|operation| format!("{operation:?}").contains("onerror=alert(2)")));
    assert_eq!(unpack(&page), data);
    assert!(!page.contains("alert(") && !page.contains("<u>") && !page.contains("<i>"), "it is in the page");
    assert_eq!(page.matches("</script>").count(), 3);
    assert!(!page.chars().any(|c| c.is_control() && c != '\n'));
}

#[test]
fn values_of_a_megabyte_are_truncated() {
    let (data, page) = page_of_hostile(&"é".repeat(500_000));
    assert!(data.messages.words.iter().all(|word| word.len() < 500));
    assert!(data.explanations.iter().all(|text| text.len() <= 4_003));
    let of_data = page.len() - ReportData::default().page().len();
    assert!(of_data < 10_000, "{of_data} bytes");
}

#[test]
fn a_page_that_is_too_large_leaves_out_operations_and_says_so() {
    let mut data = ReportData::new(&LOST_VALUE_RUN, RunInfo::new("broadcast"));
    // Texts that do not compress, as a node with random ids would write them.
    let mut state = 1_u64;
    let operation = data.operations[0].clone();
    data.operations = (0..20_000)
        .map(|index| {
            let random = (0..25).map(|_| {
                state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
                format!("{:016x}", state ^ (state >> 29))
            });
            let value = random.collect();
            Operation { index, invoked: i64::try_from(index).unwrap() * 1_000, value, ..operation.clone() }
        })
        .collect();
    data.operation_count = data.operations.len();
    data.focus = Some(10_000_000);
    data.propagation = None;
    let page = data.page();
    assert!(page.len() <= MAX_PAGE_SIZE, "{} bytes", page.len());
    let left = unpack(&page);
    assert!((1_000..20_000).contains(&left.operations.len()));
    let times = left.operations.iter().map(|operation| operation.invoked);
    assert!(times.clone().min() < Some(10_000_000) && times.max() > Some(10_000_000));
    for step in &left.story {
        let StoryTarget::Operation(index) = step.target else { continue };
        assert!(left.operations.iter().any(|operation| operation.index == index), "{step:?}");
    }
    let text = format!("{} of 20000 operations are shown", left.operations.len());
    assert!(left.left_out.iter().any(|left_out| left_out.starts_with(&text)), "{:?}", left.left_out);
}

#[test]
fn a_failing_test_writes_a_report_with_messages_and_prints_its_path() {
    let report = Simulation::<SendsOnce>::new(Broadcast)
        .rate(50.0)
        .nemesis(Nemesis::loss().probability(0.5))
        .seeds(3..5)
        .run();
    let said = *catch_unwind(|| report.assert_valid()).unwrap_err().downcast::<String>().unwrap();
    let path = said.lines().find_map(|line| line.strip_prefix("  report: ")).expect(&said);
    assert!(path.contains("a_failing_test_writes") && path.ends_with("-seed-3/report.html"), "{path}");
    assert!(Path::new(path).starts_with(env!("CARGO_TARGET_TMPDIR")), "{path}");
    let data = unpack(&fs::read_to_string(path).unwrap());
    let whole = Path::new(path).with_file_name("report-whole.html");
    let page = fs::read_to_string(&whole).unwrap();
    assert!(page.contains(r#"<a href="report.html">back to"#));
    let of_whole = unpack(&page);
    fs::remove_dir_all(Path::new(path).parent().unwrap()).unwrap();
    assert!(data.operations.len() < of_whole.operations.len() && of_whole.info.shrunk.is_none());
    assert!(said.contains(&data.info.shrunk.unwrap().to_string()), "{said}");
    assert_eq!(data.info.whole_run.as_deref(), whole.file_name().unwrap().to_str());
    assert_eq!((data.seed.as_str(), data.verdict.as_str()), ("3", "invalid"));
    assert!(data.messages.ends["lost"] > 0);
    let again = data.info.reproduce.unwrap();
    assert!(said.contains(again.split(" at ").next().unwrap()), "{again}: {said}");
}
