//! The history of clients' operations on some registers, for the checker of `lin-kv`.

use std::{cell::RefCell, fs, path::Path, time::Instant};

use maelstrom_check::{
    HistoryFile,
    checker::{Options, Verdict},
};
use serde_json::{Value, json};

pub(crate) struct History {
    pub(crate) begun: Instant,
    lines: RefCell<Vec<String>>,
}

impl History {
    pub(crate) fn new() -> Self {
        Self { begun: Instant::now(), lines: RefCell::default() }
    }

    pub(crate) fn push(&self, process: u64, kind: &str, f: &str, value: &Value) {
        let mut lines = self.lines.borrow_mut();
        let time = u64::try_from(self.begun.elapsed().as_nanos()).unwrap();
        let line = json!({"index": lines.len(), "time": time, "process": process, "type": kind, "f": f, "value": value});

        lines.push(line.to_string());
    }

    /// Leaves it in a file, for `cargo workbench check`.
    pub(crate) fn check(&self, directory: &Path) -> Verdict {
        let text = self.lines.borrow().join("\n");
        fs::write(directory.join("history.jsonl"), &text).unwrap();

        let counts = ["ok", "fail", "info"]
            .map(|kind| format!("{} {kind}", text.matches(&format!(r#""type":"{kind}""#)).count()));
        let result =
            HistoryFile::read(text.as_bytes()).unwrap().check("lin-kv", &Options::default()).unwrap();

        println!(
            "the history ({}) is {:?}: {}",
            counts.join(", "),
            result.verdict(),
            result.explanation().unwrap_or_default()
        );
        result.verdict()
    }
}
