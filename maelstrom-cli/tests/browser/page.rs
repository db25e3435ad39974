//! A test helper that drives a report that is open in a browser.

use std::{fs, thread};

use maelstrom_workbench::run_report::ReportData;
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};
use test_support::{sandbox, sandbox::Sandbox};

use crate::{
    expected::Span,
    webdriver::{Action, Browser, Driver, Key, Message},
};

/// What the scripts of tests use of the viewer's modules.
const IMPORTS: &str = "
    const { by } = await import('viewer/dom.js');
    const { colours } = await import('viewer/drawing.js');
    const { LEFT, RIGHT } = await import('viewer/plot.js');
    const { report } = await import('viewer/report.js');
    const { selection, selectionOf } = await import('viewer/selection.js');
    const { time } = await import('viewer/time.js');";

/// An open report. When it is closed, there must be no warnings or errors on its console.
pub(crate) struct Page<'p> {
    pub(crate) browser: Browser<'p>,
    pub(crate) data: &'p ReportData,
    pub(crate) sandbox: Sandbox,
}

/// A text in a drawing that was saved as SVG.
#[derive(Debug, Deserialize)]
pub(crate) struct Label {
    pub(crate) text: String,
    pub(crate) x: f64,
    pub(crate) y: f64,
    /// `start`, `middle` or `end`.
    pub(crate) anchor: String,
}

impl<'p> Page<'p> {
    /// Opens a report from disk, at the diagram instead of the table of changes.
    pub(crate) fn open(driver: &'p Driver, data: &'p ReportData) -> Self {
        let page = Self::open_as_it_is(driver, data);
        page.leave_changes();
        page
    }

    pub(crate) fn open_as_it_is(driver: &'p Driver, data: &'p ReportData) -> Self {
        let page = Self { browser: driver.open().unwrap(), data, sandbox: sandbox!() };
        fs::write(page.sandbox.path().join("report.html"), data.clone().page()).unwrap();
        page.browser.resize(1280, 800).unwrap();
        page.browser.prefer("light").unwrap();
        page.load("");
        page
    }

    /// Opens the same file with this view in the address, or else as [`open`](Self::open) does.
    pub(crate) fn go(&self, view: &str) {
        self.load(view);
        if view.is_empty() {
            self.leave_changes();
        }
    }

    /// Unlike a click, it adds nothing to the browser's history.
    fn leave_changes(&self) {
        let leave = "if (selection.tab === 'changes') { selection.tab = 'diagram'; selection.changed(); }";
        self.run(leave, &json!([]));
    }

    fn load(&self, view: &str) {
        // A page at the same address would not load again.
        self.browser.go("about:blank").unwrap();
        let file = self.sandbox.path().join("report.html");
        self.browser.go(&format!("file://{}{view}", file.display())).unwrap();
        self.browser.wait_for("document.body.dataset.ready === 'yes'").unwrap();
        self.settle();
    }

    /// Waits until all changes are drawn.
    pub(crate) fn settle(&self) {
        // The first frame draws the changes; at the second, they are visible.
        let script = "const frame = () => new Promise(requestAnimationFrame);
            while (time.isMoving) await frame();
            await frame();
            await frame();";
        self.browser.run(&with_imports(script), &json!([])).unwrap();
    }

    /// Waits until an expression is true.
    pub(crate) fn wait_for(&self, condition: &str) {
        let script = format!("while (!({condition})) await new Promise(requestAnimationFrame);");
        self.browser.run(&with_imports(&script), &json!([])).unwrap();
    }

    /// Returns the value of an expression in the page.
    pub(crate) fn get<T: DeserializeOwned>(&self, expression: &str) -> T {
        let value = self.browser.run(&with_imports(&format!("return ({expression});")), &json!([])).unwrap();
        serde_json::from_value(value.clone())
            .unwrap_or_else(|error| panic!("{expression} is {value}: {error}"))
    }

    /// Runs a statement.
    pub(crate) fn run(&self, script: &str, arguments: &Value) {
        self.browser.run(&with_imports(script), arguments).unwrap();
        self.settle();
    }

    /// Returns all text of an element.
    pub(crate) fn text_of(&self, id: &str) -> String {
        self.get(&format!("by('{id}').textContent"))
    }

    /// Returns the number of marks in a drawing.
    pub(crate) fn marks(&self, drawing: &str) -> usize {
        self.get(&format!("Number(by('{drawing}').dataset.marks)"))
    }

    /// Returns the visible time range, in µs.
    pub(crate) fn span(&self) -> Span {
        let (start, end) = self.get("[time.start, time.end]");
        Span { start, end }
    }

    pub(crate) fn show(&self, Span { start, end }: Span) {
        self.run("time.show(...arguments);", &json!([start, end]));
    }

    /// Returns the address of the view, without the file.
    pub(crate) fn view(&self) -> String {
        self.get("selection.address()")
    }

    /// Returns the names of the tabs.
    pub(crate) fn tabs(&self) -> Vec<String> {
        self.get("[...document.querySelectorAll('[role=tab]:not([hidden])')].map((tab) => tab.dataset.tab)")
    }

    pub(crate) fn open_tab(&self, name: &str) {
        self.click(&format!("[data-tab={name}]"));
    }

    pub(crate) fn click(&self, selector: &str) {
        self.act(Action::Click(selector, (0, 0)));
    }

    /// Focuses an element and presses a key.
    pub(crate) fn press(&self, selector: &str, key: Key) {
        self.browser.run("document.querySelector(arguments[0]).focus();", &json!([selector])).unwrap();
        self.act(Action::Press(key));
    }

    pub(crate) fn act(&self, action: Action<'_>) {
        self.browser.act(&[action]).unwrap();
        self.settle();
    }

    /// Saves the open drawing, and returns the name and the content of the file.
    pub(crate) fn save(&self, kind: &str) -> (String, Vec<u8>) {
        self.run("by(arguments[0]).click();", &json!([format!("save-{kind}")]));
        self.browser.download().unwrap()
    }

    /// Returns all texts in the open drawing.
    pub(crate) fn labels(&self) -> Vec<Label> {
        let script = "const svg = new DOMParser().parseFromString(arguments[0], 'image/svg+xml');
            if (svg.querySelector('parsererror')) throw new Error(svg.documentElement.textContent);
            const number = (it, name) => Number(it.getAttribute(name));
            return [...svg.querySelectorAll('text')].map((it) => ({
                text: it.textContent, x: number(it, 'x'), y: number(it, 'y'), anchor: it.getAttribute('text-anchor'),
            }));";
        let svg = String::from_utf8(self.save("svg").1).unwrap();
        serde_json::from_value(self.browser.run(script, &json!([svg])).unwrap()).unwrap()
    }
}

impl Drop for Page<'_> {
    fn drop(&mut self) {
        if !thread::panicking() {
            assert_eq!(complaints(&self.browser), []);
        }
    }
}

/// Returns a function body that runs this one with [`IMPORTS`] in scope. It may use `await`.
pub(crate) fn with_imports(body: &str) -> String {
    format!("return (async () => {{ {IMPORTS} {body} }})();")
}

/// Returns the warnings and errors on the console.
pub(crate) fn complaints(browser: &Browser<'_>) -> Vec<Message> {
    let mut messages = browser.console().unwrap();
    messages.retain(|message| matches!(message.level.as_str(), "WARNING" | "SEVERE"));
    messages
}
