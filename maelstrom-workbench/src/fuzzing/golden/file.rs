//! Parses and prints a golden file. `docs/formats.md` specifies the format.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    rc::Rc,
    time::Duration,
};

use super::{
    notation::read_fields,
    rendering::{Block, ELLIPSIS},
};
use crate::{
    base::{
        format_version::{self, version_in_comment},
        input::InputError,
    },
    fuzzing::sequence::Step,
    harness::{derived::calls::Call, nemesis::TimeJump},
};

const INTRODUCTION: &str = "\
# A recorded behaviour. Each paragraph begins with an empty disk, and has calls with their replies and writes.
# A random value is shown by its origin, as in <1/token>. To accept a change, run the test with MAELSTROM_RECORD=1.
# … stands for writes that an earlier paragraph shows.";

/// The last line of a golden file, from format version 2 on. A file without this line has been truncated.
const END: &str = "# end of the record";
const CONFLICT_MARKERS: [&str; 4] = ["<<<<<<<", "|||||||", "=======", ">>>>>>>"];

#[derive(Debug)]
pub(crate) struct GoldenFile {
    /// The comments above the first sequence, without the version.
    comments: Vec<String>,
    pub(super) sequences: Vec<CallSequence>,
    /// Whether the file has format version 1. It then keeps that version, so that its diff shows only what the node has changed.
    pub(super) is_of_version_1: bool,
}

#[derive(Debug)]
pub(super) struct CallSequence {
    /// The line at which the sequence begins in the file, from 1.
    pub(super) line: usize,
    /// The comments of the sequence. The first is its title.
    pub(super) comments: Vec<String>,
    /// The steps of the sequence. The first is the start of the node, which has no block.
    pub(super) steps: Vec<Step>,
    pub(super) blocks: Vec<Block>,
}

impl Default for GoldenFile {
    fn default() -> Self {
        let comments = INTRODUCTION.lines().map(str::to_owned).collect();
        Self { comments, sequences: Vec::new(), is_of_version_1: false }
    }
}

impl GoldenFile {
    pub(crate) fn is_empty(&self) -> bool {
        self.sequences.is_empty()
    }

    /// Parses the text of a golden file.
    ///
    /// # Errors
    /// If a line is malformed, the version is newer, or the file has a merge conflict or is cut off.
    pub(crate) fn parse(text: &str) -> Result<Self, InputError> {
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let lines = || (1..).zip(text.lines().map(str::trim_end));

        let is_marker = |text: &str| CONFLICT_MARKERS.iter().any(|marker| text.starts_with(marker));
        if let Some((line, _)) = lines().find(|(_, text)| is_marker(text)) {
            let cause = "it has a merge conflict: keep one side or both, remove the markers, and run the test with `MAELSTROM_RECORD=1`";
            return Err(InputError { line, cause: cause.to_owned() });
        }

        let mut version = None;
        for (line, text) in lines().filter_map(|(line, text)| Some((line, version_in_comment(text)?))) {
            format_version::RECORD
                .check(text)
                .map_err(|error| InputError { line, cause: error.to_string() })?;
            version = text.parse::<u64>().ok();
        }

        // A person may have added a sequence below that line.
        let is_end = |text: &str| text.trim_start().eq_ignore_ascii_case(END);
        if version > Some(1) && !lines().any(|(_, text)| is_end(text)) {
            let cause = format!(
                "the file is cut off, since it lacks the line `{END}`: restore the file, or delete it and record anew"
            );
            return Err(InputError { line: lines().count(), cause });
        }

        let mut file =
            Self { comments: Vec::new(), sequences: Vec::new(), is_of_version_1: version == Some(1) };
        let mut comments = Vec::new();
        let mut is_within_series = false;

        for (line, text) in lines().filter(|(_, text)| version_in_comment(text).is_none()) {
            if text.trim_start().starts_with('#') && !is_end(text) {
                comments.push(text.trim_start().to_owned());
            } else if text.is_empty() || is_end(text) {
                is_within_series = false;
                if file.sequences.is_empty() {
                    file.comments.append(&mut comments);
                }
            } else {
                if !std::mem::replace(&mut is_within_series, true) {
                    file.sequences
                        .push(CallSequence { line, ..CallSequence::new(vec![Step::Start], Vec::new()) });
                }

                let sequence = file.sequences.last_mut().expect("one was added");
                sequence.comments.append(&mut comments);
                sequence.add_line(text).map_err(|cause| InputError { line, cause })?;
            }
        }

        file.sequences.last_mut().map_or(&mut file.comments, |last| &mut last.comments).append(&mut comments);
        Ok(file)
    }
}

impl CallSequence {
    pub(super) fn new(steps: Vec<Step>, blocks: Vec<Block>) -> Self {
        Self { line: 0, comments: Vec::new(), steps, blocks }
    }

    /// Returns the type of each call.
    pub(super) fn calls(&self) -> impl Iterator<Item = &str> {
        self.steps
            .iter()
            .filter_map(|step| if let Step::Call(call) = step { Some(&*call.kind) } else { None })
    }

    /// Describes where the sequence is in its file, such as `line 12 ("pay after hand_in")`.
    pub(super) fn place(&self) -> String {
        match self.comments.first() {
            Some(title) => format!("line {} (\"{}\")", self.line, title.trim_start_matches(['#', ' '])),
            None => format!("line {}", self.line),
        }
    }

    fn add_line(&mut self, text: &str) -> Result<(), String> {
        if text.starts_with(char::is_whitespace) {
            let block = self.blocks.last_mut().ok_or("an indented line needs a step right above it")?;
            block.details.push(text.trim_start().to_owned());
            return Ok(());
        }

        let (step, reply) = read_step(text.strip_suffix(ELLIPSIS).unwrap_or(text))?;
        let is_abridged = text.ends_with(ELLIPSIS);
        self.blocks.push(Block { reply: reply.map(str::to_owned), is_abridged, ..Block::new(&step) });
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

/// Parses the line of a step. Returns the step, and the text of its reply if the line has one.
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

/// Returns the blocks of each sequence, without the writes that an earlier sequence has after the same
/// beginning.
pub(super) fn abridged(all: &[CallSequence]) -> Vec<Vec<Block>> {
    let mut shown: BTreeMap<Vec<String>, &[String]> = BTreeMap::new();
    let mut abridged = Vec::new();

    for sequence in all {
        let mut beginning = Vec::new();
        let mut blocks = sequence.blocks.clone();

        for (index, (step, block)) in sequence.steps[1..].iter().zip(&sequence.blocks).enumerate() {
            // Reads and refusals leave the data as it is, and only shift the numbers of later calls.
            match step {
                Step::Call(_) if !block.has_details() => continue,
                Step::Call(call) => beginning.push(format!("{} {}", call.kind, call.fields)),
                _ => beginning.push(block.step.clone()),
            }

            // The last step stays whole, since no later one would show that the node has failed in it.
            let may_abridge = block.has_details() && index + 1 < blocks.len();
            match shown.get(&beginning) {
                Some(details) if may_abridge && **details == block.details => {
                    blocks[index] = block.abridged();
                }
                Some(_) => {}
                None => _ = shown.insert(beginning.clone(), &block.details),
            }
        }
        abridged.push(blocks);
    }
    abridged
}

impl fmt::Display for GoldenFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (version, blocks) = if self.is_of_version_1 {
            (1, self.sequences.iter().map(|sequence| sequence.blocks.clone()).collect())
        } else {
            (format_version::RECORD.number, abridged(&self.sequences))
        };

        f.write_str(&format_version::comment(version))?;
        self.comments.iter().try_for_each(|comment| writeln!(f, "{comment}"))?;

        for (sequence, blocks) in self.sequences.iter().zip(&blocks) {
            writeln!(f)?;
            let mut lines = sequence.comments.iter().cloned().chain(blocks.iter().flat_map(Block::lines));
            lines.try_for_each(|line| writeln!(f, "{line}"))?;
        }

        if self.is_of_version_1 { Ok(()) } else { writeln!(f, "\n{END}") }
    }
}
