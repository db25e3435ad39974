//! Text from nodes, clients and files is never interpreted as HTML or as a script.

use std::time::Duration;

use maelstrom::{Context, Error, ErrorCode, Result};
use maelstrom_workbench::{
    __private::html::{States, StoryStep, StoryTarget},
    Run, Simulation, Value,
    history::History,
    run_report::{ReportData, RunInfo},
    workload::Echo,
};
use serde_json::json;

use crate::{
    page::{Page, complaints},
    reading::assert_fits,
    webdriver::{Action, Browser, Driver, Key},
};

const TEXT: &str = "</script><script>window.pwned = 1</script><img src=x onerror=\"window.pwned = 2; alert(3)\">\
    <a href=\"javascript:alert(4)\">\u{0}\u{1b}[2J\u{7f}\u{2028}\u{feff}\u{202e}]]>--><!--${alert(5)}'\"`";
/// The part of it that must be visible as text.
const SEEN: &str = "<img src=x onerror=";

/// Replies with this text, and with errors that have it.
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
    fn echo(&self, ctx: &Context<Self>, echo: &str) -> Result<String> {
        ctx.peers(ctx.others()).tell(&self.text);
        maelstrom::log!(ctx, "{}", self.text);
        if echo.len().is_multiple_of(2) {
            return Err(Error::new(ErrorCode::PreconditionFailed, &*self.text));
        }
        Ok(format!("{echo}{}", self.text))
    }

    #[message]
    fn tell(&self, text: &str) {
        assert_eq!(text, self.text);
    }
}

fn run(text: &str) -> Run {
    let text = text.to_owned();
    Simulation::<Hostile>::new(Echo)
        .config(move |_| text.clone())
        .rate(10.0)
        .time_limit(Duration::from_secs(3))
        .journal()
        .run_seed(0)
}

fn about() -> RunInfo {
    RunInfo {
        reproduce: Some(TEXT.to_owned()),
        options: Value::object([(TEXT, Value::from(TEXT))]),
        ..RunInfo::new(TEXT)
    }
}

/// Fails if any of the text became an element of the page or a script ran.
fn assert_harmless(browser: &Browser<'_>, scripts: usize) {
    assert_eq!(browser.alert(), None);
    assert_eq!(browser.value("typeof window.pwned").unwrap(), "undefined");
    let found =
        browser.value("['script', 'img, a, iframe'].map((it) => document.querySelectorAll(it).length)");
    assert_eq!(found.unwrap(), json!([scripts, 0]));
    assert!(complaints(browser).is_empty(), "{:?}", complaints(browser));
}

/// Opens all tabs, selects some of everything, and searches. The text has to be in all tabs with a table.
fn look_at_everything(page: &Page<'_>) {
    let data = page.data;
    page.run("time.show(time.first, time.last);", &json!([]));
    for tab in page.tabs() {
        page.open_tab(&tab);
        let text = page.text_of(&format!("tab-{tab}"));
        let is_drawing = page.get::<bool>(&format!("Boolean(by('tab-{tab}').querySelector('canvas'))"));
        assert!(is_drawing || text.contains(SEEN), "{tab}: {text}");
        if is_drawing {
            page.labels();
        }
    }
    for operation in data.operations.iter().take(10) {
        page.run("selection.select({ kind: 'operation', id: arguments[0] });", &json!([operation.index]));
        assert!(page.text_of("inspector").contains(SEEN), "{operation:?}: {}", page.text_of("inspector"));
    }
    let has_text = |k: &usize| data.messages.words[data.messages.text[*k]].contains(SEEN);
    for k in (0..data.messages.len()).filter(has_text).take(10) {
        page.run("selection.select({ kind: 'message', id: arguments[0] });", &json!([data.messages.id[k]]));
        assert!(page.text_of("inspector").contains(SEEN), "{}", page.text_of("inspector"));
    }
    page.act(Action::Press(Key::Escape));
    page.act(Action::Type("/onerror="));
    assert!(page.text_of("inspector").contains(SEEN), "{}", page.text_of("inspector"));
    assert_harmless(&page.browser, 3);
}

pub(crate) fn replies_of_nodes_are_shown_as_text(driver: &Driver) {
    let mut data = ReportData::new(&run(TEXT), about());
    assert!(data.operations.iter().any(|operation| operation.error.is_some()));
    assert!(data.operations.iter().any(|operation| operation.result.is_some()));
    assert!(data.logs.iter().any(|log| log.text.contains(SEEN)));
    data.states =
        States { texts: vec![format!("Hostile {{ {TEXT}: {TEXT:?} }}")], steps: vec![(0, 0, -1, 0)] };
    data.story = vec![StoryStep { time: 0, text: TEXT.to_owned(), target: StoryTarget::Run }];
    let page = Page::open(driver, &data);
    for id in ["run", "reproduce", "inspector"] {
        assert!(page.text_of(id).contains(SEEN), "{id}: {}", page.text_of(id));
    }
    look_at_everything(&page);
    page.run("selection.select({ kind: 'node', id: 'n0', time: 0 });", &json!([]));
    assert!(page.text_of("inspector").contains(SEEN), "{}", page.text_of("inspector"));
    assert_harmless(&page.browser, 3);
}

/// Names, functions, types and fields of a stored run come from files, too.
fn stored(value: &Value, deep: &str) -> ReportData {
    let mut run = run("fine");
    let client = |index: usize, ms: u64, kind: &str, f: &str, value: &Value| {
        let value: serde_json::Value = serde_json::from_str(&value.to_string()).unwrap();
        json!({"index": index, "time": ms * 1_000_000, "process": 0, "type": kind, "f": f, "value": value})
    };
    let mut failed = client(3, 40, "fail", TEXT, value);
    failed["error"] = json!([TEXT, TEXT]);
    let history = [
        client(0, 10, "invoke", TEXT, value).to_string(),
        client(1, 20, "ok", TEXT, value).to_string(),
        client(2, 30, "invoke", TEXT, value).to_string(),
        failed.to_string(),
        json!({"index": 4, "time": 50, "process": "nemesis", "type": "info", "f": TEXT, "value": TEXT})
            .to_string(),
    ];
    run.history = History::read(history.join("\n").as_bytes()).unwrap();
    run.warnings = vec![TEXT.to_owned()];
    run.logs.clear();
    let start = u64::try_from(run.history_start.as_nanos()).unwrap();
    let name = serde_json::to_string(TEXT).unwrap();
    let events =
        [("n0", 10), (&name[1..name.len() - 1], 11)].into_iter().zip(0..).flat_map(|((src, ms), id)| {
            let time = start + ms * 1_000_000;
            let body = format!(r#"{{"type":{name},{name}:{name},"deep":{deep}}}"#);
            let message = format!(r#"{{"id":{id},"src":"{src}","dest":"n1","body":{body}}}"#);
            ["send", "recv"].map(|kind| format!(r#"{{"time":{time},"type":"{kind}","message":{message}}}"#))
        });
    let journal = events.collect::<Vec<_>>().join("\n") + "\n";
    ReportData::read(&run, about(), journal.as_bytes()).unwrap()
}

pub(crate) fn stored_runs_are_shown_as_text(driver: &Driver) {
    let data = stored(&Value::from(TEXT), "7");
    assert_eq!((data.operations.len(), data.messages.len()), (2, 2));
    look_at_everything(&Page::open(driver, &data));
}

pub(crate) fn large_and_deeply_nested_values_are_shown(driver: &Driver) {
    let deep = format!("{}7{}", "[".repeat(100_000), "]".repeat(100_000));
    for text in [TEXT.repeat(1_000_000 / TEXT.len()), "é".repeat(500_000), " ".repeat(1_000_000)] {
        let data = stored(&Value::from(text), &deep);
        let page = Page::open(driver, &data);
        page.run("time.show(time.first, time.last);", &json!([]));
        assert_eq!(page.marks("diagram"), 2);
        for tab in page.tabs() {
            page.open_tab(&tab);
            assert_fits(&page);
        }
        assert_harmless(&page.browser, 3);
    }
}
