//! The parser and the writer of `steps.txt`.

use std::{fmt, str::FromStr, time::Duration};

use super::{Caption, Event, Fate, Label, Origin, Outcome, Sample, Settings, Step, Trace, Version};
use crate::{
    checker::format::count,
    format_version::{self, Format, VersionError, version_in_comment},
};

const ENUMERATED: &str = "the clients choose their operations";
const REMOTE_CLIENTS: &str = "the messages of clients take time";
const SYNCHRONIZED_CLOCKS: &str = "all nodes share one clock";
const START_OUTCOMES: &str = "the nodes start with outcomes ";

impl Trace {
    /// Parses lines, with or without the numbers that a printed counterexample has.
    pub(crate) fn from_lines<'l>(lines: impl IntoIterator<Item = &'l str>) -> Self {
        let mut trace = Self::default();

        for line in lines {
            let line = without_number(line.trim());
            let is_header = trace.steps.is_empty();
            if line.is_empty() || is_header && trace.settings.parse_line(line) {
                continue;
            }

            if let Some(version) = version_in_comment(line) {
                trace.version =
                    Some(if version.parse() == Ok(1) { Version::Released } else { Version::Current });
            } else if let Some(comment) = line.strip_prefix('#') {
                trace.add_comment(comment);
            } else if is_header
                && trace.origin.is_none()
                && let Some(origin) = Origin::parse(line)
            {
                trace.origin = Some(origin);
            } else {
                trace.steps.push(Step::parse(line));
            }
        }
        trace
    }

    /// Returns the contents of its file, which begins with the version of the format.
    pub(crate) fn to_file(&self) -> String {
        let version = if self.version == Some(Version::Released) { 1 } else { Format::Steps.version() };
        format!("{}{self}", format_version::comment(version))
    }

    /// Returns the lines before the first step.
    pub(crate) fn header(&self) -> Vec<String> {
        self.origin.iter().map(Origin::to_string).chain(self.settings.lines()).collect()
    }

    /// Adjacent comments are one caption, in which an empty one begins a paragraph.
    fn add_comment(&mut self, comment: &str) {
        let position = self.steps.len();

        match self.captions.last_mut().filter(|last| last.position == position) {
            Some(last) if comment.is_empty() => last.text.push('\n'),
            Some(last) => last.text.push_str(comment),
            None => self.captions.push(Caption { position, text: comment.trim().to_owned() }),
        }
    }
}

impl FromStr for Trace {
    type Err = VersionError;

    fn from_str(text: &str) -> Result<Self, VersionError> {
        Format::Steps.check_text(text)?;
        Ok(Self::from_lines(format_version::lines(text)))
    }
}

impl fmt::Display for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for line in self.header() {
            writeln!(f, "{line}")?;
        }

        for position in 0..=self.steps.len() {
            for caption in self.captions.iter().filter(|caption| caption.position == position) {
                writeln!(f, "# {}", caption.text.replace('\n', "\n#\n#"))?;
            }
            if let Some(step) = self.steps.get(position) {
                writeln!(f, "{step}")?;
            }
        }
        Ok(())
    }
}

impl Settings {
    /// Applies a line. Returns whether it is a setting.
    fn parse_line(&mut self, line: &str) -> bool {
        let start_outcomes = || line.strip_prefix(START_OUTCOMES)?.split(',').map(Outcome::parse).collect();

        if line == REMOTE_CLIENTS {
            self.has_remote_clients = true;
        } else if line == SYNCHRONIZED_CLOCKS {
            self.has_synchronized_clocks = true;
        } else if let Some(outcomes) = start_outcomes() {
            self.start_outcomes = outcomes;
        } else {
            return false;
        }
        true
    }

    fn lines(&self) -> impl Iterator<Item = String> {
        let outcomes: Vec<String> = self.start_outcomes.iter().map(Outcome::to_string).collect();

        let lines = [
            self.has_remote_clients.then(|| REMOTE_CLIENTS.to_owned()),
            self.has_synchronized_clocks.then(|| SYNCHRONIZED_CLOCKS.to_owned()),
            (!outcomes.is_empty()).then(|| format!("{START_OUTCOMES}{}", outcomes.join(", "))),
        ];
        lines.into_iter().flatten()
    }
}

impl Outcome {
    fn parse(number: &str) -> Option<Self> {
        let index = number.trim().parse::<u16>().ok()?.checked_sub(1)?;
        (index < Self::MAX_COUNT).then_some(Self(index))
    }
}

/// Its number, from 1.
impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", u32::from(self.0) + 1)
    }
}

impl Origin {
    fn parse(line: &str) -> Option<Self> {
        if line == ENUMERATED {
            return Some(Self::Enumerated);
        }
        if let Some(sample) = line.strip_prefix("the load has ") {
            let (operations, seed) = sample.split_once(", of draw ")?;
            let (operations, _noun) = operations.split_once(' ')?;
            return Some(Self::Sample(Sample {
                operations: operations.parse().ok()?,
                seed: seed.parse().ok()?,
            }));
        }

        let (run, rest) = between(line, "the ", " ns")?.split_once(" of seed ")?;
        let (seed, until) = rest.split_once(" is left after ")?;
        Some(Self::TimedRun {
            seed: seed.parse().ok()?,
            is_varied: run == "varied run",
            until: Duration::from_nanos(until.parse().ok()?),
        })
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Enumerated => f.write_str(ENUMERATED),
            Self::Sample(Sample { operations, seed }) => {
                write!(f, "the load has {}, of draw {seed}", count(operations, "operation"))
            }
            Self::TimedRun { seed, is_varied, until } => {
                let run = if is_varied { "varied run" } else { "run" };
                write!(f, "the {run} of seed {seed} is left after {} ns", until.as_nanos())
            }
        }
    }
}

impl Step {
    fn parse(line: &str) -> Self {
        let with_outcome = line.strip_suffix(')').and_then(|line| line.rsplit_once(" (outcome "));
        let with_outcome = with_outcome.and_then(|(event, number)| Some((event, Outcome::parse(number)?)));
        let (event, outcome) = with_outcome.unwrap_or((line, Outcome::FIRST));

        Self { event: Event::parse(event).unwrap_or_else(|| Event::Unrecognized(event.to_owned())), outcome }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.outcome {
            Outcome::FIRST => self.event.fmt(f),
            outcome => write!(f, "{} (outcome {outcome})", self.event),
        }
    }
}

impl Event {
    fn parse(line: &str) -> Option<Self> {
        if let Some(node) = between(line, "only the next timer of ", " fires") {
            return Some(Self::NextTimer { node: node.to_owned() });
        }
        if let Some(node) = between(line, "a timer of ", " fires") {
            return Some(Self::Timer { node: node.to_owned() });
        }
        if let Some(node) = line.strip_suffix(" is killed, and restarts") {
            return Some(Self::Kill { node: node.to_owned() });
        }

        let mut line = line;
        let mut skip = 0;
        if let Some(numbered) = line.strip_suffix(" of those in flight)") {
            let (message, number) = numbered.rsplit_once(" (number ")?;
            line = message;
            skip = number.parse::<usize>().ok()?.checked_sub(1)?;
        }

        [Fate::Duplicated, Fate::Lost, Fate::Delivered].into_iter().find_map(|fate| {
            let label = Label::parse(line.strip_suffix(fate.suffix())?)?;
            Some(Self::Message { label, fate, skip })
        })
    }
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Message { label, fate, skip: 0 } => write!(f, "{label}{}", fate.suffix()),
            Self::Message { label, fate, skip } => {
                write!(f, "{label}{} (number {} of those in flight)", fate.suffix(), skip + 1)
            }
            Self::Timer { node } => write!(f, "a timer of {node} fires"),
            Self::NextTimer { node } => write!(f, "only the next timer of {node} fires"),
            Self::Kill { node } => write!(f, "{node} is killed, and restarts"),
            Self::Unrecognized(line) => f.write_str(line),
        }
    }
}

impl Fate {
    fn suffix(self) -> &'static str {
        match self {
            Self::Delivered => "",
            Self::Duplicated => " (and it stays in flight)",
            Self::Lost => " is lost",
        }
    }
}

impl Label {
    fn parse(text: &str) -> Option<Self> {
        let (addresses, body) = text.split_once(": ")?;
        let (src, dest) = addresses.split_once(" → ")?;
        let (kind, fields) = body.split_at(body.find(" {").unwrap_or(body.len()));

        Some(Self {
            src: src.to_owned(),
            dest: dest.to_owned(),
            kind: kind.trim_end().to_owned(),
            fields: fields.strip_prefix(' ').map(str::to_owned),
        })
    }
}

/// `n0 → n1: prepare {"ballot":1}`.
impl fmt::Display for Label {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} → {}: {}", self.src, self.dest, self.kind)?;
        self.fields.iter().try_for_each(|fields| write!(f, " {fields}"))
    }
}

fn between<'t>(text: &'t str, prefix: &str, suffix: &str) -> Option<&'t str> {
    text.strip_prefix(prefix)?.strip_suffix(suffix)
}

fn without_number(line: &str) -> &str {
    match line.split_once(". ") {
        Some((number, rest)) if number.bytes().all(|byte| byte.is_ascii_digit()) => rest,
        _ => line,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STEPS: &str = r#"# A tour.
#
# Its second paragraph.
c0 → n0: read
n0 → n1: gossip {"text":"a: b → c {} is lost"}
n0 → n1: gossip {"message":7} is lost (number 2 of those in flight)
n0 → n1: ping (and it stays in flight)
a timer of n0 fires
only the next timer of n0 fires (outcome 3)
n1 is killed, and restarts
# The end.
"#;

    #[test]
    fn a_file_is_written_as_it_was_read() {
        for origin in [
            "",
            "the load has 1 operation, of draw 7\n",
            "the clients choose their operations\nall nodes share one clock\n",
            "the messages of clients take time\nthe nodes start with outcomes 1, 4\n",
            "the run of seed 3 is left after 25 ns\n",
            "the varied run of seed 3 is left after 25 ns\n",
        ] {
            for version in [1, 2] {
                let file = format!("# format-version: {version}\n{origin}{STEPS}");
                let trace: Trace = file.parse().unwrap();

                assert_eq!(trace.to_file(), file);
                assert!(
                    !trace.steps.iter().any(|step| matches!(step.event, Event::Unrecognized(_))),
                    "{trace:?}"
                );
            }
        }
    }

    #[test]
    fn a_printed_counterexample_is_read_without_its_numbers() {
        let trace = Trace::from_lines([
            "   0. the load has 2 operations, of draw 5",
            "   1. n0 → n1: ping is lost (number 3 of those in flight)",
            "   2. n0 sleeps",
        ]);

        let label = Label { src: "n0".into(), dest: "n1".into(), kind: "ping".into(), fields: None };
        let lost = Event::Message { label, fate: Fate::Lost, skip: 2 };
        assert_eq!(trace.origin, Some(Origin::Sample(Sample { operations: 2, seed: 5 })));
        let events = [lost, Event::Unrecognized("n0 sleeps".into())];
        assert_eq!(trace.steps, events.map(|event| Step { event, outcome: Outcome::FIRST }));
    }
}
