//! Compares the story of a failure, on the page and in the terminal, with the journal and states of its run.

use maelstrom_workbench::{
    __private::{StoryExtent, html::StoryStep},
    journal::{Cause, EventKind},
};
use serde_json::Value;

use super::{
    Seen,
    record::{Message, Record, Times, length, rounded},
};

pub(super) fn check(record: &Record<'_>, story: &[StoryStep], telling: Option<StoryExtent>) -> Seen {
    let mut seen = Seen::new();
    let (failure, steps) = story.split_last().unwrap();
    assert!(steps.is_sorted_by_key(|step| step.time));

    for step in steps {
        check_line(record, &(step.time..=step.time), &step.text, &mut seen);
    }
    match record.run.problems.first() {
        Some(problem) => {
            assert_eq!((failure.time, &failure.text), (record.time(problem.time), &problem.text));
        }
        None => assert_eq!(check_operation(record, &(0..=failure.time), &failure.text), Some(failure.time)),
    }

    // Headings and the count of what is left out have no time.
    let lines = telling.map_or_default(|telling| record.run.told_steps(telling));
    for (time, text) in lines.iter().filter_map(|line| line.trim().split_once("  ")) {
        check_line(record, &rounded(time), text.trim(), &mut seen);
    }
    seen
}

fn check_line(record: &Record<'_>, times: &Times, line: &str, seen: &mut Seen) {
    for (position, text) in line.split("; ").enumerate() {
        let sort = if text.starts_with(['[', 'b']) {
            check_statuses(record, times, text);
            "status line"
        } else if text.contains("(at n") {
            check_operation(record, times, text);
            "operation line"
        } else if text.contains('`') && text.contains(" from ") {
            seen.extend(text.ends_with('}').then_some("body"));
            check_fate(record, times, text)
        } else if text.contains(" → ") {
            check_message(record, times, text);
            "message line"
        } else if text.contains("timer") {
            check_timer(record, times, text);
            "timer line"
        } else if text.starts_with("the recovery begins") {
            assert!(!record.has_fault(&(*times.start()..=i64::MAX), &[""]), "{line}");
            assert!(record.steps.iter().all(|step| !times.contains(&step.time)), "{line}");
            "recovery line"
        } else {
            // Faults within 2 ms of each other may share a line.
            let slack = 2_000 * i64::try_from(position).unwrap();
            check_fault(record, &(*times.start()..=times.end() + slack), text);
            "fault line"
        };
        seen.insert(sort);
    }
}

/// `[n0, n2: level 1] [n1: level 2]` as pairs.
fn statuses(text: &str) -> Vec<(&str, &str)> {
    let groups = text.trim_matches(['[', ']']).split("] [").map(|group| group.split_once(": ").unwrap());
    groups.flat_map(|(nodes, status)| nodes.split(", ").map(move |node| (node, status))).collect()
}

fn check_statuses(record: &Record<'_>, times: &Times, text: &str) {
    // The changes of one millisecond share a line, which has the time of the last.
    let millisecond = (times.start() + 500) / 1_000 * 1_000 - 500;
    let (text, since) = text.strip_prefix("by now ").map_or((text, millisecond), |text| (text, i64::MIN));

    for (node, status) in statuses(text) {
        let is_new = |step: &&_| record.is_start(step) || record.has_new_status(step);
        let mut changes =
            record.steps_of(node).filter(is_new).filter(|step| (since..=*times.end()).contains(&step.time));

        assert!(changes.any(|step| step.status() == status), "{text} at {times:?}");
    }
}

/// A fault comes with the statuses that its nodes had before it.
fn check_fault(record: &Record<'_>, times: &Times, text: &str) {
    let (fault, hit) =
        text.split_once(" [").map_or((text, Vec::new()), |(fault, hit)| (fault, statuses(hit)));
    record.assert_fault(times, fault);

    for (node, status) in hit {
        let before = record.steps_of(node).rfind(|step| step.time < *times.start());
        let mut then =
            before.into_iter().chain(record.steps_of(node).filter(|step| times.contains(&step.time)));
        assert!(then.any(|step| step.status() == status), "{text} at {times:?}");
    }
}

/// `process 0 (at n0): generate → ok {"id":"n0-1"} after 1.3 ms`. Returns the time of its result, if that is `ok`.
fn check_operation(record: &Record<'_>, times: &Times, text: &str) -> Option<i64> {
    let (node, call) = text.split_once("(at ").unwrap().1.split_once("): ").unwrap();
    let (kind, outcome) = call.split_once(" → ").unwrap();
    let result = outcome.strip_prefix("ok ").map(|result| result.split_once(" after ").unwrap());

    let is_request =
        |it: &Message| matches!(it.cause, Some(Cause::Operation(_))) && it.dest == node && it.kind == kind;
    let requests = record.messages.iter().filter(|(_, it)| is_request(it) && times.contains(&it.sent));

    let mut completions = requests.filter_map(|(id, request)| {
        let reply = record.reply_to(*id).filter(|reply| reply.kind != "error");
        let arrival = reply.and_then(Message::arrival);
        let Some((value, took)) = result else { return arrival.is_none().then_some(None) };

        let value: Value = serde_json::from_str(value).unwrap();
        let fields = &reply?.fields;
        let is_its_value = value.as_object() == Some(fields) || fields.get("id") == Some(&value);
        let took = length(took.trim_end_matches(" (open at the failure)"));

        (is_its_value && took.contains(&(arrival? - request.sent))).then_some(arrival)
    });
    completions.next_back().unwrap_or_else(|| panic!("{text} at {times:?}"))
}

/// `n0 → n1: share {"number":1}, lost`.
fn check_message(record: &Record<'_>, times: &Times, text: &str) {
    const ENDS: [(&str, EventKind); 6] = [
        (", lost", EventKind::Lost),
        (" is lost", EventKind::Lost),
        (", stopped by a partition", EventKind::Partitioned),
        (", while its receiver is down", EventKind::ReceiverDown),
        (" (and it stays in flight)", EventKind::Receive),
        ("", EventKind::Receive),
    ];

    let text = text.trim_end_matches(" (repeats)");
    let text = text.split_once(" into the recovery, ").map_or(text, |(_, step)| step);
    let (message, end) =
        ENDS.iter().find_map(|(words, end)| Some((text.strip_suffix(words)?, *end))).unwrap();

    let describe = |Message { src, dest, kind, fields, .. }: &Message| {
        format!("{src} → {dest}: {kind} {}", Value::Object(fields.clone())).replace(" {}", "")
    };
    assert!(
        record.messages.values().any(|it| describe(it) == message && it.has_end(end, times)),
        "{text} at {times:?}"
    );
}

/// `` `share` from n0 to n1 was dropped: {"number":1} ``. Returns its sort.
fn check_fate(record: &Record<'_>, times: &Times, text: &str) -> &'static str {
    let (sentence, body) = text.split_once(": ").unwrap_or((text, "{}"));
    let body: serde_json::Map<String, Value> = serde_json::from_str(body).unwrap();
    let words: Vec<&str> = sentence.trim_start_matches("a copy of ").splitn(6, ' ').collect();
    let [kind, "from", src, _, dest, fate] = words[..] else { panic!("unknown: {text}") };
    let failure = record.run.problems.first().map_or(i64::MAX, |problem| record.time(problem.time));

    let check = |sort, is_true: &dyn Fn(&Message) -> bool| {
        let mut on_link =
            record.messages.values().filter(|it| it.src == src && it.dest == dest && it.fields == body);
        assert!(on_link.any(|it| it.kind == kind.trim_matches('`') && is_true(it)), "{text} at {times:?}");
        sort
    };

    if fate == "was dropped" {
        check("drop line", &|it| it.has_end(EventKind::Lost, times))
    } else if fate == "was stopped by the partition" {
        check("stopped line", &|it| it.has_end(EventKind::Partitioned, times))
    } else if fate == "found its receiver down" {
        check("stopped line", &|it| it.has_end(EventKind::ReceiverDown, times))
    } else if fate == "arrived again" {
        check("copy line", &|it| it.ends.iter().skip(1).any(|(_, time)| times.contains(time)))
    } else if fate == "was overtaken by a later message" {
        let mut others = record.messages.values().filter(|it| it.src == src && it.dest == dest);
        let later = others.rfind(|it| it.has_end(EventKind::Receive, times)).unwrap();
        check("overtaken line", &|it| {
            it.sent <= later.sent && it.ends.iter().all(|(_, time)| time >= times.start())
        })
    } else if fate == "was sent, and had not arrived by the failure" {
        check("absence line", &|it| {
            times.contains(&it.sent) && it.ends.iter().all(|(_, time)| *time > failure)
        })
    } else if let Some(took) = fate.strip_prefix("arrived after ") {
        check("arrival line", &|it| {
            it.arrival().is_some_and(|time| times.contains(&time) && length(took).contains(&(time - it.sent)))
        })
    } else if let Some(took) = fate.strip_prefix("held up its link for ") {
        check("hold line", &|it| {
            times.contains(&it.sent)
                && it.arrival().is_none_or(|time| time - it.sent >= *length(took).start())
        })
    } else if let Some(age) = fate.strip_suffix(" late") {
        let is_copy = |first: i64, time: &i64| times.contains(time) && length(age).contains(&(time - first));
        check("copy line", &|it| {
            it.arrival().is_some_and(|first| it.ends[1..].iter().any(|(_, time)| is_copy(first, time)))
        })
    } else {
        panic!("unknown: {text}")
    }
}

fn check_timer(record: &Record<'_>, times: &Times, text: &str) {
    let step = record.steps.iter().find(|step| times.contains(&step.time)).unwrap();
    let has_ticked = step.field("ticks") > record.steps[step.previous.unwrap()].field("ticks");

    assert!(has_ticked && (text.contains(&step.node) || text.starts_with("it ")), "{text}: {step:?}");
}
