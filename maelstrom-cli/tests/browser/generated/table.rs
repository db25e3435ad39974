//! Compares the table of changes in the browser with the journal and states of its run.

use std::collections::BTreeSet;

use maelstrom_workbench::journal::{Cause, EventKind};
use serde::Deserialize;
use serde_json::json;
use test_support::webdriver::Screen;

use super::{
    Seen,
    record::{Message, Record, Step, Times, length, rounded},
};

const READ_CELLS: &str = "return import('viewer/change_places.js').then(({ keyOf }) => {
    const texts = (all) => [...all].map((it) => it.textContent.replace(/ +/g, ' ').trim());
    const nodes = texts(document.querySelectorAll('#changes thead th'));

    return [...document.querySelectorAll('#changes tbody button, #changes tfoot td')].map((it) => ({
        row: it.closest('tr').cells[0].textContent,
        node: nodes[it.closest('td').cellIndex - 1],
        class: it.className,
        lines: texts(it.matches('.fault, .phase, .failure') ? [it] : it.querySelectorAll('.line')),
        steps: keyOf.get(it)?.steps.filter((key) => key >= 0) ?? [],
    }));
});";

const ENDS: [(EventKind, &str); 4] = [
    (EventKind::Receive, "received"),
    (EventKind::Lost, "lost"),
    (EventKind::Partitioned, "partitioned"),
    (EventKind::ReceiverDown, "receiver down"),
];

#[derive(Debug, Deserialize)]
struct Cell {
    /// The time or the title of its row.
    row: String,
    node: String,
    class: String,
    lines: Vec<String>,
    /// The positions of the states that it stands for.
    steps: Vec<usize>,
}

struct Check<'c> {
    record: &'c Record<'c>,
    seen: Seen,
}

pub(super) fn check(record: &Record<'_>, screen: &Screen<'_>) -> Seen {
    let cells: Vec<Cell> =
        serde_json::from_value(screen.browser.run(READ_CELLS, &json!([])).unwrap()).unwrap();
    let mut check = Check { record, seen: Seen::new() };

    for cell in &cells {
        match (&*cell.class, &*cell.row) {
            ("step" | "step failing", _) if cell.steps.len() == 1 => check.step(cell),
            ("step", _) => check.fold(cell),
            ("stopped", _) => check.stopped(cell),
            ("fault" | "phase" | "failure", _) => check.band(cell),
            ("", "still in flight") => check.in_flight(cell),
            ("", "at the end") => check.last_state(cell),
            // The last message may have reached a node that is paused.
            ("", title) if title.starts_with("at ") => {
                assert!(rounded(&title[3..]).contains(&record.steps.last().unwrap().time), "{cell:?}");
                check.last_state(cell);
            }
            _ => panic!("unknown: {cell:?}"),
        }
    }

    let times = cells.iter().filter(|cell| !cell.class.is_empty()).map(|cell| *rounded(&cell.row).end());
    assert!(times.is_sorted());

    check.failing_step(&cells);
    check.counts(&cells, &screen.texts("#changes-note")[0]);
    check.seen
}

impl Check<'_> {
    fn step(&mut self, cell: &Cell) {
        let step = &self.record.steps[cell.steps[0]];
        let (cause, times, lateness) = cell.heading();
        assert!(step.node == cell.node && times.contains(&step.time), "{cell:?} for {step:?}");

        let is_start = self.record.is_start(step);
        match self.record.message_of(step) {
            _ if is_start => {
                let word = if step.previous.is_some() { "restart" } else { "start" };
                assert_eq!(cause, word, "{cell:?}");
                self.seen.insert(word);
            }
            Some(message) => assert!(is_told(cause, &received(message)), "{cell:?} for {message:?}"),
            None => assert!(self.is_name_of_timer(cause, step), "{cell:?}"),
        }
        if let Some(lateness) = lateness {
            let delay = step.time - self.record.message_of(step).unwrap().sent;
            assert!(length(lateness).contains(&delay), "{cell:?} after {delay} µs");
            self.seen.insert("late");
        }

        let mut expected = self.record.changes(step, step);
        // A node that restarts may say its status again.
        if self.record.has_new_status(step) || is_start && cell.lines.contains(&step.status()) {
            expected.push(step.status());
            self.seen.insert("status");
        }
        let (replies, others): (Vec<_>, Vec<_>) =
            cell.lines[1..].iter().cloned().partition(|line| line.starts_with('↩'));
        assert_eq!(others, expected, "{cell:?}");

        // A node may handle several timers at one time. Of those, only the timeout of `ask` sends a reply.
        if step.cause == Cause::Timer && !cause.contains("ask") {
            assert_eq!(replies, [""; 0], "{cell:?}");
        } else {
            self.replies(step, &replies);
        }
    }

    /// A step has the replies that it has caused, and no others. A copy of its message causes the same ones again.
    fn replies(&mut self, step: &Step, lines: &[String]) {
        let mut later =
            self.record.steps_of(&step.node).filter(|it| it.cause == step.cause && it.time > step.time);
        let times = step.time..later.next().map_or(i64::MAX, |next| next.time);

        let is_its_reply =
            |it: &&Message| it.in_reply_to.is_some() && !it.is_of_set_up() && it.cause == Some(step.cause);
        let sent = self.record.messages.values().filter(|it| it.src == step.node && times.contains(&it.sent));
        let replies: Vec<String> = sent.filter(is_its_reply).map(content).collect();

        let tells = |line: &String, reply: &String| {
            let told = line.trim_start_matches("↩ ");
            let receiver = told.split_once(' ').filter(|(first, _)| first.ends_with(':'));
            is_told(receiver.map_or(told, |(_, rest)| rest), reply)
        };
        assert!(
            lines.iter().all(|line| replies.iter().any(|reply| tells(line, reply))),
            "{lines:?} in {step:?}"
        );
        assert_eq!(lines.is_empty(), replies.is_empty(), "{replies:?} in {step:?}");
        self.seen.extend(lines.first().map(|_| "reply"));
    }

    fn is_name_of_timer(&self, name: &str, step: &Step) -> bool {
        let has_ticked = self.record.changes(step, step).iter().any(|change| change.starts_with("ticks"));
        name.contains("the timer tick") == has_ticked
    }

    /// `2 × share, 1 × the timer tick, since 1.2 s`, with the net changes.
    fn fold(&mut self, cell: &Cell) {
        let steps: Vec<&Step> = cell.steps.iter().map(|at| &self.record.steps[*at]).collect();
        let (first, last) = (steps[0], steps[steps.len() - 1]);
        let (summary, times, _) = cell.heading();
        let (counts, since) = summary.split_once(", since ").unwrap();
        assert!(times.contains(&last.time) && rounded(since).contains(&first.time), "{cell:?}");

        // The name of a timer may also have a handler whose call has timed out.
        let mut told = Vec::new();
        for (count, name) in counts.split(", ").map(|part| part.split_once(" × ").unwrap()) {
            told.extend(vec![if name.contains("tick") { "tick" } else { name }; count.parse().unwrap()]);
        }
        let mut causes: Vec<&str> =
            steps.iter().map(|step| self.record.message_of(step).map_or("tick", |it| &it.kind)).collect();

        told.sort_unstable();
        causes.sort_unstable();
        assert_eq!(told, causes, "{cell:?}");
        assert_eq!(cell.lines[1..], self.record.changes(first, last), "{cell:?}");

        // The cell has all changes of its node in that time, and hides no status.
        for at in cell.steps[0]..=cell.steps[steps.len() - 1] {
            let step = &self.record.steps[at];
            let has_change = step.node == cell.node && !self.record.changes(step, step).is_empty();

            assert_eq!(cell.steps.contains(&at), has_change, "{cell:?} and {step:?}");
            assert!(!has_change || !self.record.has_new_status(step), "{cell:?}");
        }
        self.seen.insert("fold");
    }

    fn stopped(&mut self, cell: &Cell) {
        let (text, times, _) = cell.heading();
        let (name, told) = text.trim_start_matches("✕ ").split_once(": ").unwrap();
        let (told, dest) = told.split_once(" to ").unwrap_or((told, &cell.node));
        let (end, _) = ENDS.iter().find(|(_, own)| *own == name).unwrap();

        let is_it =
            |it: &Message| it.dest == dest && is_told(told, &received(it)) && it.has_end(*end, &times);
        assert!(self.record.messages.values().any(|it| is_it(it) && it.arrival().is_none()), "{cell:?}");
        self.seen.insert("stopped");
    }

    fn band(&mut self, cell: &Cell) {
        let (text, start) = (&cell.lines[0], rounded(&cell.row));

        if cell.class == "phase" {
            assert!(!self.record.has_fault(&(*start.start()..=i64::MAX), &[""]), "{cell:?}");
            self.seen.insert("recovery");
        } else if cell.class == "failure" {
            let problem = self.record.run.problems.first();
            assert!(
                problem.is_none_or(|problem| start.contains(&self.record.time(problem.time))),
                "{cell:?}"
            );
        } else {
            self.fault(text, &start);
        }
    }

    /// A fault is in the history, and for as long as it lasts, nothing happens that it rules out.
    fn fault(&mut self, text: &str, start: &Times) {
        let (text, end) =
            text.split_once(", until ").map_or((text, None), |(text, end)| (text, Some(rounded(end))));
        self.seen.insert(self.record.assert_fault(start, text));
        assert!(end.as_ref().is_none_or(|end| self.record.has_fault(end, &[""])), "{text} until {end:?}");

        let during = start.end() + 1..=end.map_or(i64::MAX, |end| end.start() - 1);
        if let Some(node) = [" was killed and stayed down", " was paused", " left"]
            .iter()
            .find_map(|it| text.strip_suffix(it))
        {
            assert!(self.record.steps_of(node).all(|step| !during.contains(&step.time)), "{text} {during:?}");
        }
        if let Some((here, there)) =
            text.split_once(" from ").filter(|_| text.contains("separated") || text.contains("nothing"))
        {
            let mut across =
                self.record.messages.values().filter(|it| there.contains(&it.src) && here.contains(&it.dest));
            assert!(across.all(|it| !it.has_end(EventKind::Receive, &during)), "{text} {during:?}");
        }
    }

    fn in_flight(&mut self, cell: &Cell) {
        for line in cell.lines.iter().filter(|line| !line.starts_with("and ")) {
            let mut waiting =
                self.record.messages.values().filter(|it| it.ends.is_empty() && it.dest == cell.node);

            assert!(waiting.any(|it| is_told(line, &received(it))), "{cell:?}");
            self.seen.insert("in flight");
        }
    }

    fn last_state(&self, cell: &Cell) {
        let last = self.record.steps_of(&cell.node).next_back().unwrap();

        for line in cell.lines.iter().filter(|line| !line.starts_with("and ")) {
            match line.split_once(": ") {
                Some((name, value)) => assert_eq!(last.field(name).to_string(), value, "{cell:?}"),
                None => {
                    self.record
                        .assert_fault(&(last.time..=i64::MAX), if line == "down" { "killed" } else { line });
                }
            }
        }
    }

    /// Checks that the step marked as failing is the one that broke an invariant, or that returned an id for
    /// the second time. The passing of time alone may also break an invariant.
    fn failing_step(&mut self, cells: &[Cell]) {
        let steps = &self.record.steps;
        let expected = match self.record.run.problems.first() {
            Some(problem) if problem.text.contains("liveness") => None,
            Some(problem) => steps.iter().rposition(|step| step.time == self.record.time(problem.time)),
            None => {
                let mut ids = BTreeSet::new();
                let mut replies = self
                    .record
                    .messages
                    .values()
                    .filter(|it| it.kind == "generate_ok" && it.arrival().is_some());
                let second = replies.find(|it| !ids.insert(content(it))).unwrap();
                steps.iter().position(|step| Some(step.cause) == second.cause && step.cause != Cause::Timer)
            }
        };

        let marked: Vec<usize> =
            cells.iter().filter(|cell| cell.class == "step failing").map(|cell| cell.steps[0]).collect();
        assert_eq!(marked, expected.as_slice());
        self.seen.extend(expected.map(|_| "failing step"));
    }

    /// Each step and each stopped message is shown once or counted, and each change is shown.
    fn counts(&mut self, cells: &[Cell], note: &str) {
        let left_out = |noun: &str| {
            let before = note.split_once(noun).map(|(before, _)| before.rsplit(' ').next().unwrap());
            before.map_or(0, |count| count.parse::<usize>().unwrap())
        };

        let shown: Vec<usize> = cells.iter().flat_map(|cell| cell.steps.clone()).collect();
        assert_eq!(shown.len(), BTreeSet::from_iter(&shown).len());

        let others =
            self.record.steps.iter().enumerate().filter(|(at, _)| !shown.contains(at)).map(|(_, step)| step);
        let others: Vec<&Step> = others.filter(|step| step.time >= 0 && step.previous.is_some()).collect();
        assert!(others.iter().all(|step| self.record.changes(step, step).is_empty()), "{others:?}");
        assert_eq!(left_out(" step"), others.len(), "{note}");

        let stopped =
            self.record.messages.values().filter(|it| !it.ends.is_empty() && it.arrival().is_none());
        let stopped_cells = cells.iter().filter(|cell| cell.class == "stopped").count();
        assert_eq!(stopped_cells + left_out(" message"), stopped.count(), "{note}");

        self.seen.extend((!others.is_empty()).then_some("left out"));
    }
}

/// Compares the counts of the messages by type with the journal.
pub(super) fn check_counts_of_types(record: &Record<'_>, screen: &Screen<'_>) {
    screen.run("document.querySelector('[data-tab=messages]').click();");
    let script = "const table = [...document.querySelectorAll('#tab-messages table')].find((it) => it.textContent.includes('by timers'));
        return [...table.tBodies[0].rows].map((row) => [...row.cells].map((it) => it.textContent));";
    let rows: BTreeSet<Vec<String>> =
        serde_json::from_value(screen.browser.run(script, &json!([])).unwrap()).unwrap();

    let row_of = |kind: &String| {
        let all = || record.messages.values().filter(|it| it.kind == *kind);
        let by_timers = all().filter(|it| it.cause == Some(Cause::Timer)).count();
        let ends = ENDS.map(|(end, _)| all().flat_map(|it| &it.ends).filter(|(own, _)| *own == end).count());
        let in_flight = all().filter(|it| it.ends.is_empty()).count();
        let copies = all().map(|it| it.ends.len().saturating_sub(1)).sum();

        let counts = [&[all().count(), by_timers][..], &ends, &[in_flight, copies]].concat();
        [kind.clone()].into_iter().chain(counts.iter().map(ToString::to_string)).collect()
    };
    assert_eq!(rows, record.messages.values().map(|it| row_of(&it.kind)).collect());
}

impl Cell {
    /// Splits its first line into the cause, the time, and the age of a late message.
    fn heading(&self) -> (&str, Times, Option<&str>) {
        let line = &self.lines[0];
        let late = line.strip_suffix(" earlier").and_then(|line| line.rsplit_once(", sent "));
        let line = late.map_or(line.as_str(), |(line, _)| line);

        let (cause, time) = line.rsplit_once(" at ").unwrap_or((line, &self.row));
        (cause.trim(), rounded(time), late.map(|(_, age)| age))
    }
}

/// Whether a text is about this message. A reply is followed by its request.
fn is_told(text: &str, message: &str) -> bool {
    text.split(" for ").next() == Some(message)
}

/// `n0 → share number: 1`.
fn received(message: &Message) -> String {
    format!("{} → {}", if message.src.starts_with('c') { "client" } else { &message.src }, content(message))
}

fn content(message: &Message) -> String {
    let fields = message.fields.iter().map(|(name, value)| match value.as_str() {
        Some(word) if !word.contains(' ') => format!("{name}: {word}"),
        _ => format!("{name}: {value}"),
    });
    format!("{} {}", message.kind, fields.collect::<Vec<_>>().join(", ")).trim().to_owned()
}
