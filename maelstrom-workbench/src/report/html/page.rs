//! The HTML page of a report: one file, which needs no network and no server.

use std::{collections::BTreeMap, time::Duration};

use base64::{Engine as _, engine::general_purpose::STANDARD};
use maelstrom_check::__private::client_names;
use miniz_oxide::deflate::compress_to_vec;
use serde::Serialize;

use super::{
    Controls, LogFiles, ReportData, RunInfo, escape_html,
    evidence::Focus,
    history_time,
    labels::Labels,
    menu::Menu,
    recorded_faults, scripts,
    steps::{self, ShownStatus, StepDetails},
    table::Table,
};
use crate::{
    base::history::{History, Process},
    harness::{
        checker::{CheckResult, LegalOrder},
        record::{Run, StoredBytes},
        schedule::Schedule,
    },
};

/// The maximum size of a page, in bytes.
pub const MAX_PAGE_SIZE: usize = 5_000_000;
/// The compression level of a page's data. Higher levels take twice the time, and save only a tenth of the size.
const COMPRESSION_LEVEL: u8 = 4;

/// Returns the page that lists the runs of a store. It reads them from `/runs.json`; `viewer/runs.js` has their type.
pub fn runs_page() -> String {
    include_str!("../../../viewer/runs.html")
        .replacen(
            "{{style}}",
            concat!(include_str!("../../../viewer/page.css"), include_str!("../../../viewer/runs.css")),
            1,
        )
        .replacen("{{scripts}}", &scripts::elements("runs.js"), 1)
}

/// The page of a report: its [data](ReportData), the statuses of nodes, their bytes, and the picture of a linearizability failure.
#[derive(Clone, Debug, Serialize)]
pub struct ReportPage {
    #[serde(flatten)]
    data: ReportData,
    statuses: Vec<ShownStatus>,
    #[serde(skip)]
    step_details: Vec<StepDetails>,
    /// The table of the nodes' steps. Empty until it is known which messages fit into the page.
    table: Table,
    legal_order: Option<LegalOrder>,
    labels: Labels,
    /// The names of the clients that have one, keyed by process number.
    client_names: BTreeMap<u64, String>,
    bytes: Option<StoredBytes>,
    log_files: LogFiles,
    /// The offset of the timestamps in the log files of simulated nodes from the page's times, in µs. The files are ahead.
    log_lead: i64,
    /// The menu of the step debugger, if the page is shown in it.
    menu: Option<Menu>,
    /// The file of the history, if the page shows a history without its run.
    file: Option<HistoryOrigin>,
}

/// The file of a history that is shown without its run.
#[derive(Clone, Debug, Serialize)]
pub struct HistoryOrigin {
    /// The name of the file.
    pub name: String,
    /// What a millisecond stands for if its times are of no use: `line`, `index` or `entry`.
    pub unit: Option<&'static str>,
}

/// Returns a page whose warnings begin with what its verdict assumes.
pub fn with_assumptions(mut page: ReportPage, assumptions: &[String]) -> ReportPage {
    page.data.warnings.splice(..0, assumptions.iter().map(|text| format!("assumed: {text}")));
    page
}

/// Returns the HTML of a run's page, with a link to the page of the run that it was shrunk to.
pub(crate) fn with_link_to_shrunk(html: &str, address: &str) -> String {
    let link = format!(r#"<a href="{}">back to the shrunk run</a>"#, escape_html(address));
    html.replacen("<!--shrunk-->", &link, 1)
}

impl LogFiles {
    /// Returns a page with these logs.
    pub fn add_to(self, page: ReportPage) -> ReportPage {
        ReportPage { log_files: self, ..page }
    }

    /// Returns the page of a run that has no results yet: its data, and these logs.
    pub fn page_with(self, data: ReportData) -> ReportPage {
        self.add_to(ReportPage::of_data(data))
    }
}

impl ReportPage {
    /// The page of a run that has its journal.
    pub fn new(run: &Run, info: RunInfo) -> Self {
        Self::of(run, ReportData::new(run, info))
    }

    /// The page of a run, given its data.
    pub fn of(run: &Run, data: ReportData) -> Self {
        Self {
            statuses: steps::statuses(run),
            step_details: steps::details(run, &data.states),
            legal_order: Focus::of(run).evidence.legal_order,
            labels: Labels::of(run, &data),
            client_names: names_of_lanes(run),
            bytes: run.counted_bytes().map(StoredBytes::from),
            log_lead: if data.info.is_simulated {
                history_time(run.history_start, Duration::ZERO)
            } else {
                0
            },
            ..Self::of_data(data)
        }
    }

    fn of_data(data: ReportData) -> Self {
        let menu = data.by_hand.as_ref().map(Menu::of_texts);
        Self {
            data,
            statuses: Vec::new(),
            step_details: Vec::new(),
            table: Table::default(),
            legal_order: None,
            labels: Labels::default(),
            client_names: BTreeMap::new(),
            bytes: None,
            log_files: LogFiles::default(),
            log_lead: 0,
            menu,
            file: None,
        }
    }

    /// Adds the controls of the step debugger.
    pub(crate) fn with_controls(mut self, controls: Controls, menu: Menu) -> Self {
        self.data.by_hand = Some(menu.add_texts_to(controls));
        Self { menu: Some(menu), ..self }
    }

    /// The page of a history that a checker has judged.
    #[doc(hidden)]
    pub fn of_history(history: History, workload: &str, result: CheckResult, file: HistoryOrigin) -> Self {
        let mut run = Run::unjudged(history, Schedule::default(), Duration::ZERO);
        run.check_results.push(("workload".to_owned(), result));
        run.lacks_times = file.unit.is_some();

        let info = RunInfo { is_simulated: false, ..RunInfo::new(workload) };
        let data =
            ReportData { faults: recorded_faults::windows(&run.history), ..ReportData::new(&run, info) };
        Self { file: Some(file), ..Self::of(&run, data) }
    }

    /// The data that it shows.
    pub fn data(&self) -> &ReportData {
        &self.data
    }

    /// Returns the page as HTML. It is never larger than [`MAX_PAGE_SIZE`]: operations and messages that do not fit are left out,
    /// and the page says so.
    pub fn html(mut self) -> String {
        loop {
            self.data.left_out = self.data.omissions();
            self.table = Table::of(&self.data, &self.step_details, &self.labels);

            let page = self.data.html(&self.packed());
            if page.len() <= MAX_PAGE_SIZE || self.data.messages.is_empty() && self.data.operations.is_empty()
            {
                return page;
            }

            self.data.thin();
            self.labels.keep_only_for(&self.data);
        }
    }

    fn packed(&self) -> String {
        let json = serde_json::to_vec(self).expect("JSON can hold all of it");
        STANDARD.encode(compress_to_vec(&json, COMPRESSION_LEVEL))
    }
}

impl ReportData {
    /// Returns a page of these data alone. A [`ReportPage`] shows more.
    pub fn page(self) -> String {
        ReportPage::of_data(self).html()
    }

    fn html(&self, data: &str) -> String {
        // What nodes and clients wrote is in `data` only, as base64. The script shows it as text, so no markup can get out.
        include_str!("../../../viewer/page.html")
            .replacen("{{workload}}", &escape_html(&self.info.workload), 1)
            .replacen("{{style}}", include_str!("../../../viewer/page.css"), 1)
            .replacen("{{scripts}}", &scripts::elements("main.js"), 1)
            .replacen("{{data}}", data, 1)
    }
}

/// Returns the name of each client's lane, by process. A client has a process, and so a lane, for each node that it has called,
/// so the node is added to names that would otherwise be equal.
fn names_of_lanes(run: &Run) -> BTreeMap<u64, String> {
    let names = client_names(&run.history);
    let mut counts = BTreeMap::<&String, usize>::new();
    for name in names.values() {
        *counts.entry(name).or_default() += 1;
    }

    let name_of_lane = |(&process, name): (&u64, &String)| {
        let node = (counts[name] > 1).then(|| run.history.node_of(Process::Client(process))).flatten();
        (process, node.map_or_else(|| name.clone(), |node| format!("{name} at {node}")))
    };
    names.iter().map(name_of_lane).collect()
}
