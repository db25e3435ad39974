//! The parser and the writer of `steps.txt`.

use std::{fmt, str::FromStr, time::Duration};

use super::{Caption, Fate, Label, Origin, Sample, Step, Trace};
use crate::{
    checker::format::count,
    format_version::{self, Format, VersionError, version_in_comment},
};

impl Trace {
    /// Parses lines, with or without the numbers that a printed counterexample has.
    pub(crate) fn from_lines<'l>(lines: impl IntoIterator<Item = &'l str>) -> Self {
        let mut trace = Self::default();

        for line in lines {
            let line = without_number(line.trim());
            if line.is_empty() || version_in_comment(line).is_some() {
                continue;
            }

            let is_first = trace.origin.is_none() && trace.steps.is_empty();
            if let Some(comment) = line.strip_prefix('#') {
                trace.add_comment(comment);
            } else if is_first && let Some(origin) = Origin::parse(line) {
                trace.origin = Some(origin);
            } else {
                trace.steps.push(Step::parse(line).unwrap_or_else(|| Step::Unrecognized(line.to_owned())));
            }
        }
        trace
    }

    /// Returns the contents of its file, which begins with the version of the format.
    pub(crate) fn to_file(&self) -> String {
        format!("{}{self}", Format::Steps.comment())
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
        if let Some(origin) = self.origin {
            writeln!(f, "{origin}")?;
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

impl Origin {
    fn parse(line: &str) -> Option<Self> {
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
    fn parse(line: &str) -> Option<Self> {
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

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Message { label, fate, skip: 0 } => write!(f, "{label}{}", fate.suffix()),
            Self::Message { label, fate, skip } => {
                write!(f, "{label}{} (number {} of those in flight)", fate.suffix(), skip + 1)
            }
            Self::Timer { node } => write!(f, "a timer of {node} fires"),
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
n1 is killed, and restarts
# The end.
"#;

    #[test]
    fn a_file_is_written_as_it_was_read() {
        for origin in [
            "",
            "the load has 1 operation, of draw 7\n",
            "the run of seed 3 is left after 25 ns\n",
            "the varied run of seed 3 is left after 25 ns\n",
        ] {
            let file = format!("# format-version: 1\n{origin}{STEPS}");
            let trace: Trace = file.parse().unwrap();

            assert_eq!(trace.to_file(), file);
            assert!(!trace.steps.iter().any(|step| matches!(step, Step::Unrecognized(_))), "{trace:?}");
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
        let lost = Step::Message { label, fate: Fate::Lost, skip: 2 };
        assert_eq!(trace.sample(), Some(Sample { operations: 2, seed: 5 }));
        assert_eq!(trace.steps, [lost, Step::Unrecognized("n0 sleeps".into())]);
    }
}
