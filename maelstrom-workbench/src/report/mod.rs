//! The output of a run: its HTML report and its result files.
//!
//! | module | job |
//! | --- | --- |
//! | [`findings`] | what a diagnosis adds to a report: the turning point, and the size of a shrunk run |
//! | [`html`] | the data of the HTML report, packed with the scripts in `viewer` |
//! | [`results`] | the folder of a run, with `results.json` and Maelstrom's own files |

pub(crate) mod findings;
pub mod html;
pub mod results;
