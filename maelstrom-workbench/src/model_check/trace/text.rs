//! The parser and the writer of `steps.txt`.

use std::{fmt, str::FromStr, sync::Arc, time::Duration};

use super::{
    Caption, EFFECT_MARK, Fate, Label, Origin, Outcome, Sample, ScheduledRun, Settings, Trace, TraceEvent,
    TraceStep, Version, WarmUp,
    typed::{canonical_body, split_at_arrow, with_plain_spaces, without_number},
};
use crate::{
    base::{
        format_version::{self, Format, version_in_comment},
        input::{InputError, excerpt, is_invisible, numbered_lines, without_colours},
        layout::NodeChange,
    },
    harness::{checker::format::count, schedule::Schedule},
    timed::strategy::{self, Named, PLAIN, SWARM},
};

const ENUMERATED: &str = "the clients choose their operations";
const KILLS_IN_TURN: &str = ", with kills in turn";
const OWN_CLIENTS: &str = ", with a client for each caller";
const REMOTE_CLIENTS: &str = "the messages of clients take time";
const SYNCHRONIZED_CLOCKS: &str = "all nodes share one clock";
const START_OUTCOMES: &str = "the nodes start with outcomes ";
const SCHEDULED: &str = "its schedule is ";
const SHORT: &str = "short ";
const SHRUNK: &str = "it is shrunk to ";
const WARM_UP: &str = "the nodes first run for ";

const TIMER_AND_KILL: &str = " fires (and it is killed while it syncs its disk, and restarts)";

const MAX_STEPS: usize = 100_000;
/// The maximum number of operations in a sample of client scripts that a trace may name. A search draws far fewer.
const MAX_SAMPLED_OPERATIONS: usize = 1_000;

/// Reads a trace line by line.
#[derive(Default)]
struct Reader {
    trace: Trace,
    /// Whether the last step had a number, as in a printed counterexample.
    is_numbered: bool,
    /// Whether the text that is printed below a counterexample has begun.
    is_below_steps: bool,
}

impl Reader {
    fn read(&mut self, number: usize, line: &str) -> Result<(), String> {
        let line = without_colours(line);
        let line = line.trim_matches(|c: char| c.is_whitespace() || is_invisible(c));
        if let Some(comment) = without_number(line).strip_prefix('#') {
            return self.read_comment(line, comment);
        }

        let numbered = with_plain_spaces(line);
        let line = without_number(&numbered);
        if line.is_empty() || line.starts_with(EFFECT_MARK) || self.read_header(number, line)? {
            return Ok(());
        }

        // A counterexample can be pasted with the sentences around it.
        let is_numbered = line.len() < numbered.len();
        self.is_below_steps |= self.is_numbered && line.starts_with("so ");
        let is_heading = line.starts_with("the ") && line.contains(" test fails in this order of ");
        if is_heading && self.trace.steps.is_empty() || self.is_below_steps && !is_numbered {
            return Ok(());
        }

        let step = TraceStep::parse(line)?;
        if !step.survives_writing() {
            return Err(format!("`{}` is ambiguous; check its names and its type", excerpt(line)));
        }

        self.trace.steps.push(step);
        self.trace.lines.steps.push(number);
        self.is_numbered = is_numbered;
        Ok(())
    }

    fn read_comment(&mut self, line: &str, comment: &str) -> Result<(), String> {
        let Some(found) = version_in_comment(line) else {
            self.trace.add_comment(comment);
            return Ok(());
        };

        Format::Steps.check(&excerpt(found)).map_err(|error| error.to_string())?;
        let version = if found.parse() == Ok(1) { Version::V1 } else { Version::V2 };

        match self.trace.version.replace(version) {
            Some(earlier) if earlier != version => Err("an earlier line names another version".to_owned()),
            _ => Ok(()),
        }
    }

    /// Reads a line that says how the cluster is set up. Returns whether it is one.
    fn read_header(&mut self, number: usize, line: &str) -> Result<bool, String> {
        let Trace { origin, settings, steps, lines, .. } = &mut self.trace;

        let earlier = if let Some(found) = Origin::parse(line) {
            if matches!(found, Origin::Sample(sample) if sample.operations > MAX_SAMPLED_OPERATIONS) {
                return Err(format!(
                    "the load has more operations than the limit of {MAX_SAMPLED_OPERATIONS}"
                ));
            }
            *origin = Some(found);
            lines.origin.replace(number)
        } else if line.starts_with(WARM_UP) {
            settings.warm_up = Some(WarmUp::parse(line)?);
            lines.warm_up.replace(number)
        } else if let Some(opening) =
            [SHRUNK, SCHEDULED].into_iter().find(|opening| line.starts_with(opening))
        {
            if !matches!(origin, Some(Origin::TimedRun { .. })) {
                return Err(format!("`{opening}…` has to follow `the run of seed …`"));
            }
            settings.scheduled = Some(ScheduledRun::parse(line, opening)?);
            lines.scheduled.replace(number)
        } else if !settings.parse_line(line) {
            return Ok(false);
        } else if line.starts_with(START_OUTCOMES) {
            lines.start_outcomes.replace(number)
        } else {
            None
        };

        // A warm-up decides how the nodes start, as a timed run does.
        let timed_run = lines.origin.filter(|_| matches!(origin, Some(Origin::TimedRun { .. })));
        let rival = lines.warm_up.zip(timed_run.or(lines.start_outcomes)).map(|(one, other)| one.min(other));

        match earlier.or(rival) {
            Some(earlier) => Err(format!("line {earlier} already says how the trace begins")),
            None if steps.is_empty() => Ok(true),
            None => Err(format!("`{}` has to come before the first step", excerpt(line))),
        }
    }
}

impl Trace {
    /// Parses the lines of a counterexample. Those that are no steps are kept as they are.
    pub(crate) fn from_lines<'l>(lines: impl IntoIterator<Item = &'l str>) -> Self {
        let mut reader = Reader::default();

        for (number, line) in (1..).zip(lines) {
            if reader.read(number, line).is_err() {
                let event = TraceEvent::Unrecognized(without_number(line.trim()).to_owned());
                reader.trace.steps.push(TraceStep { event, outcome: Outcome::FIRST });
                reader.trace.lines.steps.push(number);
            }
        }
        reader.trace
    }

    /// Returns the trace as the contents of a steps file, which begins with the version of the format.
    pub(crate) fn to_file(&self) -> String {
        let version = if self.version == Some(Version::V1) { 1 } else { Format::Steps.version() };
        format!("{}{self}", format_version::comment(version))
    }

    /// Returns the lines before the first step.
    pub(crate) fn header(&self) -> Vec<String> {
        self.origin.iter().map(Origin::to_string).chain(self.settings.lines()).collect()
    }

    /// Adds a comment line to the captions. Adjacent comments form one caption, in which an empty comment begins a new paragraph.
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
    type Err = InputError;

    fn from_str(text: &str) -> Result<Self, InputError> {
        let mut reader = Reader::default();

        // The version comes first, wherever it stands: a newer file need not parse.
        for (line, text) in numbered_lines(text).filter(|(_, text)| version_in_comment(text).is_some()) {
            reader.read(line, text).map_err(|cause| InputError { line, cause })?;
        }

        for (line, text) in numbered_lines(text) {
            reader.read(line, text).map_err(|cause| InputError { line, cause })?;

            if reader.trace.steps.len() > MAX_STEPS {
                return Err(InputError {
                    line,
                    cause: format!("there are more steps than the limit of {MAX_STEPS}"),
                });
            }
        }
        Ok(reader.trace)
    }
}

impl fmt::Display for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for line in self.header() {
            writeln!(f, "{line}")?;
        }

        for position in 0..=self.steps.len() {
            for caption in self.captions.iter().filter(|caption| caption.position == position) {
                caption.write(f)?;
            }
            if let Some(step) = self.steps.get(position) {
                writeln!(f, "{step}")?;
            }
        }
        Ok(())
    }
}

impl Caption {
    fn write(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for line in format!("# {}", self.text.replace('\n', "\n#\n#")).split('\n') {
            // Comments that were numbered or joined must not come out as a version.
            let escape = if version_in_comment(line).is_some() { "#" } else { "" };
            writeln!(f, "{escape}{line}")?;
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
            self.warm_up.map(|warm_up| warm_up.to_string()),
            self.scheduled.as_ref().map(ScheduledRun::to_string),
        ];
        lines.into_iter().flatten()
    }
}

impl ScheduledRun {
    fn parse(line: &str, opening: &str) -> Result<Self, String> {
        let read = || {
            let (nanos, schedule) = line.strip_prefix(opening)?.split_once(" ns of ")?;
            Some((Duration::from_nanos(nanos.parse().ok()?), schedule))
        };
        let Some((time_limit, schedule)) = read() else {
            return Err(format!("`{}` has to look like `{opening}25 ns of {{…}}`", excerpt(line)));
        };

        let schedule: Schedule = schedule.parse().map_err(|error| format!("in the schedule, {error}"))?;
        if schedule.nodes.is_empty() {
            return Err("the schedule has no nodes".to_owned());
        }
        Ok(Self { time_limit, schedule: Arc::new(schedule), is_shrunk: opening == SHRUNK })
    }
}

impl fmt::Display for ScheduledRun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let opening = if self.is_shrunk { SHRUNK } else { SCHEDULED };
        write!(f, "{opening}{} ns of", self.time_limit.as_nanos())?;
        self.schedule.to_string().lines().try_for_each(|line| write!(f, " {}", line.trim_start()))
    }
}

impl WarmUp {
    fn parse(line: &str) -> Result<Self, String> {
        let read = || {
            let (millis, seed) = line.strip_prefix(WARM_UP)?.split_once(" ms, with seed ")?;
            Some(Self { time: Duration::from_millis(millis.parse().ok()?), seed: seed.parse().ok()? })
        };

        match read() {
            Some(warm_up) if warm_up.time <= Self::MAX_TIME => Ok(warm_up),
            Some(_) => Err(format!("the time is beyond the limit of {} ms", Self::MAX_TIME.as_millis())),
            None => Err(format!("`{}` has to look like `{WARM_UP}2000 ms, with seed 0`", excerpt(line))),
        }
    }
}

impl fmt::Display for WarmUp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{WARM_UP}{} ms, with seed {}", self.time.as_millis(), self.seed)
    }
}

impl Outcome {
    fn parse(number: &str) -> Option<Self> {
        let index = number.trim().parse::<u16>().ok()?.checked_sub(1)?;
        (index < Self::MAX_COUNT).then_some(Self(index))
    }
}

/// Writes the number of the outcome, counted from 1.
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

        let kills_take_turns = line.ends_with(KILLS_IN_TURN);
        let line = line.strip_suffix(KILLS_IN_TURN).unwrap_or(line);
        let has_own_clients = line.ends_with(OWN_CLIENTS);
        let line = line.strip_suffix(OWN_CLIENTS).unwrap_or(line);

        let (run, rest) = between(line, "the ", " ns")?.split_once(" of seed ")?;
        let (seed, until) = rest.split_once(" is left after ")?;
        let fits_faults = run.starts_with(SHORT);
        let run = run.strip_prefix(SHORT).unwrap_or(run);
        let strategy = strategy::ALL.into_iter().find(|strategy| run_of(strategy) == run)?;

        Some(Self::TimedRun {
            seed: seed.parse().ok()?,
            strategy,
            fits_faults,
            until: Duration::from_nanos(until.parse().ok()?),
            has_own_clients,
            kills_take_turns,
        })
    }
}

/// Returns the words for a run of a strategy.
fn run_of(strategy: &Named) -> String {
    match strategy {
        _ if strategy == PLAIN => "run".to_owned(),
        _ if strategy == SWARM => "varied run".to_owned(),
        _ => format!("{} run", strategy.name),
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Enumerated => f.write_str(ENUMERATED),
            Self::Sample(Sample { operations, seed }) => {
                write!(f, "the load has {}, of draw {seed}", count(operations, "operation"))
            }
            Self::TimedRun { seed, strategy, until, has_own_clients, fits_faults, kills_take_turns } => {
                let short = if fits_faults { SHORT } else { "" };
                let clients = if has_own_clients { OWN_CLIENTS } else { "" };
                let kills = if kills_take_turns { KILLS_IN_TURN } else { "" };
                let run = run_of(strategy);
                write!(
                    f,
                    "the {short}{run} of seed {seed} is left after {} ns{clients}{kills}",
                    until.as_nanos()
                )
            }
        }
    }
}

impl TraceStep {
    /// Whether this step parses back to itself after it is written. The debugger rewrites each file that it opens.
    fn survives_writing(&self) -> bool {
        let written = with_plain_spaces(&self.to_string());

        !written.starts_with('#')
            && !written.contains(['\n', '\r', '\u{1b}'])
            && Self::parse(without_number(&written)).as_ref() == Ok(self)
    }

    fn parse(line: &str) -> Result<Self, String> {
        let with_outcome = line.strip_suffix(')').and_then(|line| line.rsplit_once(" (outcome "));

        // Without a number at its end, the text is within the fields of a message.
        let Some((event, number)) = with_outcome.filter(|(_, number)| !number.contains('"')) else {
            return Ok(Self { event: TraceEvent::parse(line)?, outcome: Outcome::FIRST });
        };

        let wrong =
            || format!("an outcome is a number from 1 to {}, not `{}`", Outcome::MAX_COUNT, excerpt(number));
        Ok(Self { event: TraceEvent::parse(event)?, outcome: Outcome::parse(number).ok_or_else(wrong)? })
    }
}

impl fmt::Display for TraceStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.outcome {
            Outcome::FIRST => self.event.fmt(f),
            outcome => write!(f, "{} (outcome {outcome})", self.event),
        }
    }
}

impl TraceEvent {
    fn parse(line: &str) -> Result<Self, String> {
        if let Some(node) = between(line, "only the next timer of ", " fires") {
            return Ok(Self::NextTimer { node: node.to_owned() });
        }
        if let Some(node) = between(line, "a timer of ", TIMER_AND_KILL) {
            return Ok(Self::TimerAndKill { node: node.to_owned() });
        }
        if let Some(node) = between(line, "a timer of ", " fires") {
            return Ok(Self::Timer { node: node.to_owned() });
        }
        if let Some(node) = line.strip_suffix(" is killed, and restarts") {
            return Ok(Self::Kill { node: node.to_owned() });
        }

        for &change in NodeChange::ALL {
            if let Some(node) =
                line.strip_suffix(suffix_of(change)).filter(|node| split_at_arrow(node).is_none())
            {
                return Ok(Self::Change { node: node.to_owned(), change });
            }
        }

        let mut line = line;
        let mut skip = 0;
        if let Some(numbered) = line.strip_suffix(" of those in flight)")
            && let Some((message, number)) = numbered.rsplit_once(" (number ")
        {
            let position = number.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
            line = message;
            skip =
                position.ok_or_else(|| format!("messages are numbered from 1, not `{}`", excerpt(number)))?;
        }

        let with_fate = [Fate::Duplicated, Fate::Lost, Fate::DeliveredBeforeKill, Fate::TimedOut]
            .into_iter()
            .find_map(|fate| Some((line.strip_suffix(fate.suffix())?, fate)));
        let (message, fate) = with_fate.unwrap_or((line, Fate::Delivered));
        Ok(Self::Message { label: Label::parse(message)?, fate, skip })
    }
}

impl fmt::Display for TraceEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Message { label, fate, skip: 0 } => write!(f, "{label}{}", fate.suffix()),
            Self::Message { label, fate, skip } => {
                write!(f, "{label}{} (number {} of those in flight)", fate.suffix(), skip + 1)
            }
            Self::Timer { node } => write!(f, "a timer of {node} fires"),
            Self::TimerAndKill { node } => write!(f, "a timer of {node}{TIMER_AND_KILL}"),
            Self::NextTimer { node } => write!(f, "only the next timer of {node} fires"),
            Self::Kill { node } => write!(f, "{node} is killed, and restarts"),
            Self::Change { node, change } => write!(f, "{node}{}", suffix_of(*change)),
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
            Self::DeliveredBeforeKill => {
                " (and its receiver is killed while it syncs its disk, and restarts)"
            }
            Self::TimedOut => " times out",
        }
    }
}

impl Label {
    fn parse(text: &str) -> Result<Self, String> {
        let (head, fields) = text.split_at(text.find('{').unwrap_or(text.len()));

        // The name of a node may contain a colon.
        let parts = split_at_arrow(head).and_then(|(src, rest)| {
            let (dest, kind) = rest.split_once(": ").or_else(|| rest.rsplit_once(':'))?;
            Some([src, dest, kind].map(str::trim))
        });
        let is_whole = |[src, dest, kind]: &[&str; 3]| {
            !(src.is_empty() || dest.is_empty() || kind.is_empty() && fields.is_empty())
        };
        let Some([src, dest, kind]) = parts.filter(is_whole) else {
            return Err(format!(
                "`{}` is no step; steps look like `n0 -> n1: TYPE {{FIELDS}}`, `n0 -> n1: TYPE is lost`, \
                 `a timer of n0 fires` and `n0 is killed, and restarts`",
                excerpt(text)
            ));
        };

        let (kind, fields) =
            if fields.is_empty() { (kind.to_owned(), None) } else { canonical_body(kind, fields)? };
        Ok(Self { src: src.to_owned(), dest: dest.to_owned(), kind, fields })
    }
}

/// Writes a label such as `n0 → n1: prepare {"ballot":1}`.
impl fmt::Display for Label {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} → {}: {}", self.src, self.dest, self.kind)?;
        self.fields.iter().try_for_each(|fields| write!(f, " {fields}"))
    }
}

fn suffix_of(change: NodeChange) -> &'static str {
    match change {
        NodeChange::Upgrade => " is upgraded",
        NodeChange::Downgrade => " is downgraded",
        NodeChange::DiskLoss => " loses its disk",
        NodeChange::Join => " joins",
        NodeChange::Leave => " leaves",
    }
}

fn between<'t>(text: &'t str, prefix: &str, suffix: &str) -> Option<&'t str> {
    text.strip_prefix(prefix)?.strip_suffix(suffix)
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
c0 → n1: write {"value":1} (and its receiver is killed while it syncs its disk, and restarts)
c0 → n1: write {"value":1} times out
a timer of n0 fires (and it is killed while it syncs its disk, and restarts) (outcome 2)
n1 is upgraded (outcome 2)
n1 is downgraded
n1 loses its disk
store3 joins
n1 leaves
n0 → n1: n2 leaves
# The end.
"#;

    #[test]
    fn a_file_is_written_as_it_was_read() {
        for origin in [
            "",
            "the load has 1 operation, of draw 7\n",
            "the clients choose their operations\nall nodes share one clock\n",
            "the messages of clients take time\nthe nodes start with outcomes 1, 4\n",
            "the clients choose their operations\nthe nodes first run for 1500 ms, with seed 3\n",
            "the run of seed 3 is left after 25 ns\n",
            "the short run of seed 3 is left after 25 ns\n",
            "the varied run of seed 3 is left after 25 ns\n",
            "the run of seed 3 is left after 25 ns, with a client for each caller\n",
            "the run of seed 3 is left after 25 ns\nit is shrunk to 90 ns of { \"seed\": 4, \"nodes\": [\"n0\"], \"concurrency\": 1, \
             \"steps\": [ {\"time\": 7, \"worker\": 0, \"f\": \"echo\", \"value\": \"a  b\"} ] }\n",
            "the run of seed 3 is left after 25 ns\nits schedule is 90 ns of { \"seed\": 3, \"nodes\": [\"n0\"], \"concurrency\": 1, \
             \"steps\": [] }\n",
        ] {
            for version in [1, 2] {
                let file = format!("# format-version: {version}\n{origin}{STEPS}");
                let trace: Trace = file.parse().unwrap();

                assert_eq!(trace.to_file(), file);
                assert!(
                    !trace.steps.iter().any(|step| matches!(step.event, TraceEvent::Unrecognized(_))),
                    "{trace:?}"
                );
            }
        }
    }

    #[test]
    fn a_shrunk_run_needs_a_timed_run_and_a_schedule() {
        let timed = "the run of seed 3 is left after 25 ns\nit is shrunk to ";
        let without_nodes = r#"9 ns of {"seed": 4, "nodes": [], "concurrency": 1, "steps": []}"#;

        for (text, cause) in [
            ("it is shrunk to 9 ns of {}".to_owned(), "has to follow `the run of seed …`"),
            (format!("{timed}nothing"), "has to look like"),
            (format!("{timed}9 ns of {{"), "in the schedule, "),
            (format!("{timed}{without_nodes}"), "the schedule has no nodes"),
        ] {
            let error = text.parse::<Trace>().unwrap_err();
            assert!(error.cause.contains(cause), "{error}");
        }
    }

    #[test]
    fn no_caption_is_written_as_a_version() {
        for text in ["2. # format-version: x", "# format-\n#version: x", "# a\n#\n# format-\n#version: x"] {
            let written = text.parse::<Trace>().unwrap().to_file();
            assert!(written.parse::<Trace>().is_ok() && written.contains("version: x"), "{written}");
        }
    }

    #[test]
    fn a_step_is_read_however_it_is_typed() {
        let written = "n0 → n1: gossip {\"a\":[1,2],\"b\":\"x \u{a0} ->\"} is lost\n";

        for typed in [
            "n0 -> n1: gossip {\"a\": [1, 2], \"b\": \"x \u{a0} ->\"} is lost",
            "n0->n1:gossip{ \"b\" : \"x \u{a0} ->\", \"a\" : [ 1 , 2 ] }  is  lost",
            "\u{feff}1) n0 –> n1 : gossip\t{\"a\":[1,2],\"b\":\"x \\u00a0 ->\"} is lost\r\n",
            "\u{a0}1.\u{a0}n0\u{a0}→\u{a0}n1:\u{a0}gossip\u{200b} {\"a\":\u{a0}[1,2],\"b\":\"x \u{a0} ->\"}\u{a0}is lost",
            "\u{1b}[1;32mn0\u{1b}[0m --> n1: gossip {\"a\":[1,2],\"b\":\"x \u{a0} ->\"} is lost\u{1b}[m\u{1b}[K",
            "n0 => n1: {\"type\":\"gossip\",\"msg_id\":3,\"a\":[1,2],\"b\":\"x \u{a0} ->\"} is lost",
            "the echo test fails in this order of 1 step:\n 1. n0 → n1: gossip {\"a\":[1,2],\"b\":\"x \u{a0} ->\"} is lost\n \
             so it is lost\n 7 states were searched",
        ] {
            assert_eq!(
                typed.parse::<Trace>().map(|trace| trace.to_string()).as_deref(),
                Ok(written),
                "{typed}"
            );
        }
    }

    #[test]
    fn a_mistake_is_named_with_its_line() {
        let errors = [
            "n0 sleeps",
            "n0 → n1 ping",
            "n0 → n1: ping {“a”:1}",
            "n0 → n1: ping {'a':1}",
            "n0 → n1: ping {\"a\":1",
            "n0 → n1: ping {\"a\":1} is lots",
            "n0 → n1: ping {\"a\":{\"b\":1,\"b\":2}}",
            "n0 → n1: ping {\"type\":\"pong\"}",
            "n0 → n1: {\"msg_id\":1}",
            "n0 → n1: {\"type\":\"ping \"}",
            "n0 → n1: ping (outcome 0)",
            "n0 → n1: ping (number 0 of those in flight)",
            "all nodes share one clock",
            "the load has 1 operation, of draw 5",
            "the load has 99999999999 operations, of draw 5",
            "# format-version: 1",
        ]
        .map(|line| {
            let text = format!(
                "# format-version: 2\r\nthe clients choose their operations\r\nc0 → n0: read\r\n{line}"
            );
            format!("{}\n", text.parse::<Trace>().unwrap_err())
        });

        expect_test::expect![[r#"
            line 4: `n0 sleeps` is no step; steps look like `n0 -> n1: TYPE {FIELDS}`, `n0 -> n1: TYPE is lost`, `a timer of n0 fires` and `n0 is killed, and restarts`
            line 4: `n0 → n1 ping` is no step; steps look like `n0 -> n1: TYPE {FIELDS}`, `n0 -> n1: TYPE is lost`, `a timer of n0 fires` and `n0 is killed, and restarts`
            line 4: in the fields of the message: a typographic quote (U+201C) is not JSON, at `“a”:1}`
            line 4: in the fields of the message: JSON has double quotes, not single ones, at `'a':1}`
            line 4: in the fields of the message: the JSON ends too early: it is cut off, or lacks a closing bracket or quote
            line 4: in the fields of the message: trailing characters, at `is lots`
            line 4: in the fields of the message: `b` is given twice
            line 4: the message has two types, `ping` and "pong"
            line 4: `n0 → n1: {"msg_id":1}` is ambiguous; check its names and its type
            line 4: `n0 → n1: {"type":"ping "}` is ambiguous; check its names and its type
            line 4: an outcome is a number from 1 to 65534, not `0`
            line 4: messages are numbered from 1, not `0`
            line 4: `all nodes share one clock` has to come before the first step
            line 4: line 2 already says how the trace begins
            line 4: the load has more operations than the limit of 1000
            line 4: an earlier line names another version
        "#]].assert_eq(&errors.concat());
    }

    #[test]
    fn a_printed_counterexample_is_read_without_its_numbers() {
        let trace = Trace::from_lines([
            "   0. the load has 2 operations, of draw 5",
            "   1. n0 → n1: ping is lost (number 3 of those in flight)",
            "   2. n0 sleeps",
        ]);

        let label = Label { src: "n0".into(), dest: "n1".into(), kind: "ping".into(), fields: None };
        let lost = TraceEvent::Message { label, fate: Fate::Lost, skip: 2 };
        assert_eq!(trace.origin, Some(Origin::Sample(Sample { operations: 2, seed: 5 })));
        let events = [lost, TraceEvent::Unrecognized("n0 sleeps".into())];
        assert_eq!(trace.steps, events.map(|event| TraceStep { event, outcome: Outcome::FIRST }));
    }
}
