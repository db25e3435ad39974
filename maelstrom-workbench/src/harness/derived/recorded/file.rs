//! The text of a record. `docs/formats.md` specifies it.

use std::{collections::BTreeSet, fmt, rc::Rc, time::Duration};

use super::{notation::read_fields, rendering::Block};
use crate::{
    base::{
        format_version::{self, version_in_comment, without_bom},
        input::InputError,
    },
    harness::{
        derived::{calls::Call, guided::series::Step},
        nemesis::TimeJump,
    },
};

const INTRODUCTION: &str = "\
# A recorded behaviour. Each paragraph begins with an empty disk, and has calls with their replies and writes.
# A random value is shown by its origin, as in <1/token>. To accept a change, run the test with MAELSTROM_RECORD=1.";

#[derive(Debug)]
pub(crate) struct RecordFile {
    /// The comments above the first series, without the version.
    comments: Vec<String>,
    pub(super) series: Vec<Series>,
}

#[derive(Debug)]
pub(super) struct Series {
    /// Where it begins in the file, from 1.
    pub(super) line: usize,
    comments: Vec<String>,
    /// The first is the start of the node, which has no block.
    pub(super) steps: Vec<Step>,
    pub(super) blocks: Vec<Block>,
}

impl Default for RecordFile {
    fn default() -> Self {
        Self { comments: INTRODUCTION.lines().map(str::to_owned).collect(), series: Vec::new() }
    }
}

impl RecordFile {
    pub(crate) fn is_empty(&self) -> bool {
        self.series.is_empty()
    }

    /// # Errors
    /// If a line is malformed, or the version is newer.
    pub(crate) fn parse(text: &str) -> Result<Self, InputError> {
        let text = without_bom(text).replace("\r\n", "\n").replace('\r', "\n");
        let lines = || (1..).zip(text.lines().map(str::trim_end));

        for (line, version) in lines().filter_map(|(line, text)| Some((line, version_in_comment(text)?))) {
            format_version::RECORD
                .check(version)
                .map_err(|error| InputError { line, cause: error.to_string() })?;
        }

        let mut file = Self { comments: Vec::new(), series: Vec::new() };
        let mut comments = Vec::new();
        let mut is_within_series = false;

        for (line, text) in lines().filter(|(_, text)| version_in_comment(text).is_none()) {
            if text.trim_start().starts_with('#') {
                comments.push(text.trim_start().to_owned());
            } else if text.is_empty() {
                is_within_series = false;
                if file.series.is_empty() {
                    file.comments.append(&mut comments);
                }
            } else {
                if !std::mem::replace(&mut is_within_series, true) {
                    file.series.push(Series { line, ..Series::new(vec![Step::Start], Vec::new()) });
                }

                let series = file.series.last_mut().expect("one was added");
                series.comments.append(&mut comments);
                series.add_line(text).map_err(|cause| InputError { line, cause })?;
            }
        }

        file.series.last_mut().map_or(&mut file.comments, |last| &mut last.comments).append(&mut comments);
        Ok(file)
    }
}

impl Series {
    pub(super) fn new(steps: Vec<Step>, blocks: Vec<Block>) -> Self {
        Self { line: 0, comments: Vec::new(), steps, blocks }
    }

    /// Returns the type of each call.
    pub(super) fn calls(&self) -> impl Iterator<Item = &str> {
        self.steps
            .iter()
            .filter_map(|step| if let Step::Call(call) = step { Some(&*call.kind) } else { None })
    }

    fn add_line(&mut self, text: &str) -> Result<(), String> {
        if text.starts_with(char::is_whitespace) {
            let block = self.blocks.last_mut().ok_or("an indented line needs a step right above it")?;
            block.details.push(text.trim_start().to_owned());
            return Ok(());
        }

        let (step, reply) = read_step(text)?;
        self.blocks.push(Block { reply: reply.map(str::to_owned), ..Block::new(&step) });
        self.steps.push(step);

        let mut numbers = BTreeSet::new();
        let mut waited = Duration::ZERO;
        for step in &self.steps {
            match step {
                Step::Call(call) if !numbers.insert(call.number) => {
                    return Err(format!(
                        "the series already has a call {}; an empty line begins a new one",
                        call.number
                    ));
                }
                Step::Wait(length) => waited = waited.saturating_add(*length),
                _ => {}
            }
        }
        if waited > TimeJump::MAX_TOTAL {
            return Err("the waits of a series may last 100 years together".to_owned());
        }
        Ok(())
    }
}

/// Returns a step, and the text of its reply.
fn read_step(text: &str) -> Result<(Step, Option<&str>), String> {
    let (first, rest) = text.split_once(' ').unwrap_or((text, ""));

    match (first, first.parse::<u32>()) {
        ("restart", _) if rest.is_empty() => Ok((Step::Start, None)),
        ("wait", _) => match humantime::parse_duration(rest) {
            Ok(length) => Ok((Step::Wait(length), None)),
            Err(error) => Err(format!("`wait` needs a time such as `7d` or `1m 30s`: {error}")),
        },
        (_, Ok(number)) if !rest.is_empty() => {
            let (kind, rest) = rest.trim_start().split_once(' ').unwrap_or((rest.trim_start(), ""));
            let (fields, reply) = read_fields(rest)?;

            Ok((Step::Call(Rc::new(Call { number: number.into(), kind: kind.to_owned(), fields })), reply))
        }
        _ => {
            Err("expected a call such as `1 restock {item: \"tea\"}`, or `wait 7d`, or `restart`".to_owned())
        }
    }
}

impl fmt::Display for RecordFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&format_version::comment(format_version::RECORD.number))?;
        self.comments.iter().try_for_each(|comment| writeln!(f, "{comment}"))?;

        for series in &self.series {
            writeln!(f)?;
            let mut lines =
                series.comments.iter().cloned().chain(series.blocks.iter().flat_map(Block::lines));
            lines.try_for_each(|line| writeln!(f, "{line}"))?;
        }
        Ok(())
    }
}
