//! The HTML page of a report: one file, which needs no network and no server.

use base64::{Engine as _, engine::general_purpose::STANDARD};
use miniz_oxide::deflate::compress_to_vec;

use super::{ReportData, escape_html, scripts};

/// The size of a page, in bytes.
pub const MAX_PAGE_SIZE: usize = 5_000_000;
/// Higher levels take twice the time, and save a tenth.
const COMPRESSION_LEVEL: u8 = 4;

/// Returns the page that lists the runs of a store. It reads them from `/runs.json`; `viewer/runs.js` has their type.
pub fn runs_page() -> String {
    include_str!("../../viewer/runs.html")
        .replacen(
            "{{style}}",
            concat!(include_str!("../../viewer/page.css"), include_str!("../../viewer/runs.css")),
            1,
        )
        .replacen("{{scripts}}", &scripts::elements("runs.js"), 1)
}

impl ReportData {
    fn packed(&self) -> String {
        let json = serde_json::to_vec(self).expect("JSON can hold all of it");
        STANDARD.encode(compress_to_vec(&json, COMPRESSION_LEVEL))
    }

    /// Returns the page. It is never larger than [`MAX_PAGE_SIZE`]: operations and messages that do not fit are left out, and
    /// the page says so.
    pub fn page(mut self) -> String {
        loop {
            self.left_out = self.omissions();
            let page = self.html(&self.packed());
            if page.len() <= MAX_PAGE_SIZE || self.messages.is_empty() && self.operations.is_empty() {
                return page;
            }

            self.thin();
        }
    }

    fn html(&self, data: &str) -> String {
        // What nodes and clients wrote is in `data` only, as base64. The script shows it as text, so no markup can get out.
        include_str!("../../viewer/page.html")
            .replacen("{{workload}}", &escape_html(&self.info.workload), 1)
            .replacen("{{style}}", include_str!("../../viewer/page.css"), 1)
            .replacen("{{scripts}}", &scripts::elements("main.js"), 1)
            .replacen("{{data}}", data, 1)
    }
}
