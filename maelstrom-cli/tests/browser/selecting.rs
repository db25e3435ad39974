//! Selecting messages, operations, values and nodes, and searching for them.

use maelstrom_workbench::run_report::ReportData;
use serde_json::{Value, json};

use crate::{
    expected::{self, Span, us},
    fixtures,
    page::Page,
    webdriver::{Action, Driver, Key},
};

/// Converts a place in the diagram to pixels from its middle.
struct Places {
    span: Span,
    left: f64,
    inner: f64,
    size: [f64; 2],
    lanes: Vec<(String, f64)>,
}

impl Places {
    fn of(page: &Page<'_>) -> Self {
        let lanes = page.labels().into_iter().filter(|label| label.anchor == "end");
        let [width, height] = page.get("[by('diagram').clientWidth, by('diagram').clientHeight]");
        Self {
            span: page.span(),
            left: page.get("LEFT"),
            inner: width - page.get::<f64>("LEFT + RIGHT"),
            size: [width, height],
            // A text is drawn around the line, 4 pixels above its base line.
            lanes: lanes.map(|label| (label.text, label.y - 4.0)).collect(),
        }
    }

    fn x(&self, time: f64) -> f64 {
        self.left + (time - self.span.start) / self.span.length() * self.inner - self.size[0] / 2.0
    }

    fn y(&self, lane: &str) -> f64 {
        self.lanes.iter().find(|(name, _)| name == lane).unwrap().1 - self.size[1] / 2.0
    }

    /// Returns the start and the end of a message between nodes.
    fn line(&self, data: &ReportData, k: usize) -> [(f64, f64); 2] {
        let name = |column: &[usize]| &*data.messages.words[column[k]];
        [
            (self.x(us(data.messages.sent[k])), self.y(name(&data.messages.src))),
            (self.x(us(expected::arrival(data, k))), self.y(name(&data.messages.dest))),
        ]
    }
}

#[expect(clippy::cast_possible_truncation, reason = "pixels are few")]
fn rounded((x, y): (f64, f64)) -> (i32, i32) {
    (x.round() as i32, y.round() as i32)
}

/// Returns the number of messages that are highlighted.
fn highlighted(page: &Page<'_>) -> usize {
    page.get("selection.related?.size ?? 0")
}

pub(crate) fn what_is_clicked_is_selected_with_its_messages(driver: &Driver) {
    let page = Page::open(driver, &fixtures::VALID);
    let data = page.data;
    let messages = &data.messages;

    // A message between neighbouring lanes, which crosses no other lane.
    let names = |k: usize| [&messages.src, &messages.dest].map(|column| &*messages.words[column[k]]);
    let k = (messages.len() / 2..messages.len()).find(|k| names(*k) == ["n1", "n2"]).unwrap();
    let middle = us(messages.sent[k] + expected::arrival(data, k)) / 2.0;
    page.show(Span { start: middle - 3e4, end: middle + 3e4 });
    let places = Places::of(&page);
    let [from, to] = places.line(data, k);
    let at = (f64::midpoint(from.0, to.0), f64::midpoint(from.1, to.1));
    page.act(Action::Point("#diagram", rounded(at)));
    let tip = page.text_of("tip");
    page.act(Action::Click("#diagram", rounded(at)));
    // There may be others at the same place.
    let selected = expected::place(data, page.get("selection.item.id")).unwrap();
    let [from, to] = places.line(data, selected);
    let part = (at.0 - from.0) / (to.0 - from.0);
    assert!((from.1 + part * (to.1 - from.1) - at.1).abs() < 8.0, "{at:?} is not on {from:?} to {to:?}");
    let [src, dest] = names(selected);
    let name = format!("{src} → {dest} {}(", messages.words[messages.kind[selected]]);
    assert!(tip.starts_with(&name), "{tip}");
    assert_eq!(highlighted(&page), expected::chain(data, selected).len());
    let body: Value =
        serde_json::from_str(&page.get::<String>("document.querySelector('#inspector pre').textContent"))
            .unwrap();
    let (_, expected_body) = messages.bodies.iter().find(|(id, _)| *id == messages.id[selected]).unwrap();
    assert_eq!(body, serde_json::from_str::<Value>(expected_body).unwrap());

    // The bar of an operation, away from the messages at its ends.
    let operation = data.operations.iter().filter(|operation| operation.f == "broadcast").nth(20).unwrap();
    let middle = us(operation.invoked + operation.completed.unwrap()) / 2.0;
    page.show(Span { start: middle - 2e3, end: middle + 2e3 });
    let at = (places.size[0] * 0.0 + (places.left - 10.0) / 2.0, places.y(&expected::client(operation)));
    page.act(Action::Click("#diagram", rounded(at)));
    assert_eq!(page.get::<usize>("selection.item.id"), operation.index);
    assert_eq!(highlighted(&page), expected::of_operation(data, operation.index).len());
    let heading = format!("{} at {}", operation.f, data.nodes[operation.node]);
    assert!(page.text_of("inspector").contains(&heading));

    // A link leads from the operation to the propagation of its value.
    let value = data
        .propagation
        .as_ref()
        .unwrap()
        .values
        .iter()
        .find(|value| value.operation == operation.index)
        .unwrap();
    page.run(
        "[...document.querySelectorAll('#inspector .link')].find((it) => it.textContent === arguments[0]).click();",
        &json!([format!("propagation of {}", value.value)]),
    );
    let text = page.text_of("inspector");
    for node in &data.nodes {
        assert!(text.contains(&format!("{node} after ")), "{text} without {node}");
    }

    // A node, at a time without messages.
    let is_quiet = |at: &f64| expected::messages(data, Span { start: at - 2e3, end: at + 2e3 }) == 0;
    let quiet = (0..5_000).map(|ms| f64::from(ms) * 1e3).find(is_quiet).unwrap();
    page.show(Span { start: quiet - 1e3, end: quiet + 1e3 });
    page.act(Action::Click("#diagram", rounded(((places.left - 10.0) / 2.0, places.y("n3")))));
    let (node, time): (String, f64) = page.get("[selection.item.id, selection.item.time]");
    assert!(node == "n3" && (time - quiet).abs() < 10.0, "{node} at {time}, not {quiet}");
    assert!(page.text_of("inspector").contains("States are recorded in simulations that fail"));

    // N and P step through messages, and through operations if one is selected.
    page.act(Action::Press(Key::Escape));
    let first = messages.sent.partition_point(|sent| us(*sent) < page.span().start);
    for (key, k) in [('n', first), ('n', first + 1), ('n', first + 2), ('p', first + 1)] {
        page.press("#diagram", Key::Letter(key));
        assert_eq!(page.get::<u64>("selection.item.id"), messages.id[k]);
        assert!(page.span().meets(messages.sent[k], messages.sent[k]), "{:?}", page.span());
    }
    page.run(
        "selection.select({ kind: 'operation', id: arguments[0] });",
        &json!([data.operations[10].index]),
    );
    for (key, at) in [('n', 11), ('n', 12), ('p', 11)] {
        page.press("#diagram", Key::Letter(key));
        assert_eq!(page.get::<usize>("selection.item.id"), data.operations[at].index);
    }
}

pub(crate) fn states_of_a_node_are_shown_step_by_step(driver: &Driver) {
    let page = Page::open(driver, &fixtures::SHRUNK);
    let states = &page.data.states;
    let own = states.steps.iter().filter(|(_, node, ..)| *node == 0);
    let own: Vec<_> = own.map(|(time, _, _, text)| (*time, &*states.texts[*text])).collect();
    // Of steps at the same time, the last one is shown.
    let own: Vec<_> = (0..own.len())
        .filter(|k| own.get(k + 1).is_none_or(|next| next.0 > own[*k].0))
        .map(|k| own[k])
        .collect();
    let item = json!({"kind": "node", "id": page.data.nodes[0], "time": own[0].0});
    page.run("selection.select(arguments[0]);", &json!([item]));
    let mut total = 0;
    for (k, (time, text)) in own.iter().enumerate() {
        assert_eq!(page.get::<i64>("selection.item.time"), *time);
        // Without what the step removed, this is the state as the node formatted it.
        let fields = "[...document.querySelectorAll('.state div')].map((it) => {
            const value = it.querySelector('dd').cloneNode(true);
            value.querySelectorAll('del').forEach((removed) => removed.remove());
            return `${it.querySelector('dt').textContent}: ${value.textContent}`;
        }).join(', ')";
        assert_eq!(format!("StopsRetryingEarly {{ {} }}", page.get::<String>(fields)), *text);
        let changed = page.get::<usize>("document.querySelectorAll('.state .changed').length");
        if k > 0 {
            assert_eq!(changed > 0, own[k - 1].1 != *text, "{text} after {}", own[k - 1].1);
            total += changed;
        }
        let next = "[...document.querySelectorAll('#inspector button')].find((it) => it.textContent === 'next step →')";
        assert_eq!(page.get::<bool>(&format!("{next}.disabled")), k + 1 == own.len());
        page.run(&format!("{next}.click();"), &json!([]));
    }
    assert!(total > 0);
    // The log lines of the node are in the inspector, too.
    let log = &page.data.logs[0];
    page.run("selection.select(arguments[0]);", &json!([{"kind": "node", "id": log.node, "time": log.time}]));
    assert!(page.text_of("inspector").contains(&log.text));
}

pub(crate) fn a_search_finds_types_fields_nodes_and_logs(driver: &Driver) {
    let page = Page::open(driver, &fixtures::SHRUNK);
    let data = page.data;
    let messages = &data.messages;
    let value = data.propagation.as_ref().unwrap().values[0].value.to_string();
    for text in ["GOSSIP", "ack", "n1", &value, " has ", "nothing has this"] {
        page.act(Action::Press(Key::Escape));
        page.run("document.activeElement.blur();", &json!([]));
        page.act(Action::Type(&format!("/{text}")));
        let text = text.trim().to_lowercase();
        let has = |it: &str| match text.parse::<u64>() {
            Ok(_) => {
                it.split(|letter: char| !letter.is_alphanumeric() && letter != '.').any(|word| word == text)
            }
            Err(_) => it.to_lowercase().contains(&text),
        };
        let columns = [&messages.kind, &messages.text, &messages.src, &messages.dest];
        // The set-up is folded away.
        let is_shown = |k: &usize| {
            !["init", "topology"].iter().any(|it| messages.words[messages.kind[*k]].starts_with(it))
        };
        let found = (0..messages.len())
            .filter(is_shown)
            .filter(|k| columns.iter().any(|column| has(&messages.words[column[*k]])))
            .count();
        let operations = data.operations.iter().filter(|it| {
            let result = it.result.iter().chain(&it.error);
            [&data.nodes[it.node], &it.f, &it.value].into_iter().chain(result).any(|it| has(it))
        });
        let logs = data.logs.iter().filter(|log| has(&log.text));
        let plural = |count: usize, noun| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
        let summary = [
            plural(found, "message"),
            plural(operations.count(), "operation"),
            plural(logs.count(), "log line"),
        ];
        assert_eq!(
            page.get::<String>("document.querySelector('#inspector p').textContent"),
            summary.join(", "),
            "{text}"
        );
        assert_eq!(highlighted(&page), found, "{text}");
    }
}
