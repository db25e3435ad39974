//! The viewer's ES modules, embedded in a page.
//!
//! Browsers do not load modules from `file://`, and a report has to be one file. So each module becomes a
//! `data:` URL in an import map. The browser links them, and no bundler is needed.
//!
//! The folder `viewer` has a module for each part of the page, and all colours in `page.css`. The page embeds the modules as
//! they are, so there is no build step. `diagram.js` composes the picture of a run. The texts of the diagram and of anomalies
//! go through `labels.js`, which lets no text cover another. `test_support::webdriver::Screen` checks that in a browser.

use std::collections::BTreeMap;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::json;

/// A file of `viewer/`.
struct Module {
    name: &'static str,
    source: &'static str,
}

macro_rules! modules {
    ($($name:literal,)*) => {
        &[$(Module { name: $name, source: include_str!(concat!("../../../viewer/", $name)) }),*]
    };
}

/// All modules. Their order has no meaning.
const MODULES: &[Module] = modules![
    "activity.js",
    "anomaly.js",
    "arrows.js",
    "bars.js",
    "change_cells.js",
    "change_events.js",
    "change_places.js",
    "changes.js",
    "charts.js",
    "cycle.js",
    "debug_text.js",
    "debugger.js",
    "detail.js",
    "diagram.js",
    "differences.js",
    "dom.js",
    "drawing.js",
    "faults.js",
    "filter.js",
    "format.js",
    "inspector.js",
    "labels.js",
    "lanes.js",
    "legend.js",
    "logs.js",
    "main.js",
    "messages.js",
    "order.js",
    "overview.js",
    "plot.js",
    "query.js",
    "report.js",
    "runs.js",
    "search.js",
    "selection.js",
    "shapes.js",
    "shown_values.js",
    "state_columns.js",
    "state_labels.js",
    "state_table.js",
    "states.js",
    "statuses.js",
    "story.js",
    "svg.js",
    "tables.js",
    "time.js",
];

/// Returns the `<script>` elements that run the module `entry`, with all modules that it depends on.
pub(super) fn elements(entry: &str) -> String {
    let mut urls = BTreeMap::new();
    let mut pending: Vec<&Module> = MODULES.iter().filter(|module| module.name == entry).collect();

    while let Some(module) = pending.pop() {
        urls.entry(format!("viewer/{}", module.name)).or_insert_with(|| {
            pending.extend(MODULES.iter().filter(|other| module.imports(other)));
            module.data_url()
        });
    }

    let import_map = json!({ "imports": urls });
    format!(
        "<script type=\"importmap\">{import_map}</script>\n\
         <script type=\"module\">import \"viewer/{entry}\";</script>"
    )
}

impl Module {
    /// Whether this module imports from the other. The formatter makes all imports look alike.
    fn imports(&self, other: &Self) -> bool {
        self.source.contains(&format!(" from \"./{}\";", other.name))
    }

    fn data_url(&self) -> String {
        // Nothing can be relative to a `data:` URL, so imports use the names of the import map.
        let source = without_comments(self.source).replace(" from \"./", " from \"viewer/");

        // Stack traces show this name instead of the URL.
        let source = format!("{source}//# sourceURL=viewer/{}\n", self.name);

        format!("data:text/javascript;base64,{}", STANDARD.encode(source))
    }
}

/// Removes indentation and lines of comments, which are half of a module. Lines keep their numbers, for stack traces.
fn without_comments(source: &str) -> String {
    let mut code = String::new();
    let mut is_in_comment = false;

    for line in source.lines().map(str::trim_start) {
        // A comment with a type may be followed by code.
        let is_whole_comment =
            line.starts_with("/**") && line.find("*/").is_some_and(|end| end + 2 == line.len());
        is_in_comment |= line == "/**";

        if !(is_in_comment || is_whole_comment || line.starts_with("//")) {
            code.push_str(line);
        }
        is_in_comment &= !line.ends_with("*/");
        code.push('\n');
    }
    code
}

#[cfg(test)]
mod tests {
    use std::{fs, path::Path};

    use super::{elements, without_comments};

    #[test]
    fn only_lines_without_code_are_left_out() {
        let source = "// a\n/**\n * b\n */\n  /** c */\n  /** @type {D} */ (d).e(/** f */);\n";
        assert_eq!(without_comments(source), "\n\n\n\n\n/** @type {D} */ (d).e(/** f */);\n");
    }

    #[test]
    fn every_script_of_the_viewer_is_in_a_page() {
        let pages = elements("main.js") + &elements("runs.js");
        let files = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("viewer")).unwrap();
        let files =
            files.map(Result::unwrap).filter(|file| !file.file_name().to_string_lossy().starts_with('.'));
        let paths = files.map(|file| file.path());

        for script in paths.filter(|path| path.extension().is_some_and(|extension| extension == "js")) {
            let name = script.file_name().unwrap().display();
            let is_embedded = pages.contains(&format!("\"viewer/{name}\":"));
            assert!(is_embedded, "{name} is not in `MODULES`, or no module imports it");
        }
    }

    #[test]
    fn a_page_has_only_the_modules_that_it_needs() {
        let page = elements("runs.js");

        assert!(page.contains("viewer/dom.js"));
        assert!(!page.contains("viewer/diagram.js"));
    }
}
