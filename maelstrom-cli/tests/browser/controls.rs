//! Browser tests that operate every control of a report, by mouse and by keyboard.

use std::collections::BTreeSet;

use maelstrom_workbench::run_report::ReportData;
use serde_json::json;

use crate::{
    expected::{self, Span},
    fixtures,
    page::Page,
    webdriver::{Action, Driver, Key},
};

/// Buttons and other controls, the key that activates them, and what is true afterwards.
const CONTROLS: [(&str, Key, &str); 7] = [
    ("#copy", Key::Enter, "window.copied === report.info.reproduce"),
    ("#failure", Key::Enter, "selection.address() === window.opened"),
    ("#whole", Key::Enter, "time.start === time.first && time.end === time.last"),
    ("#even", Key::Space, "!time.isEven"),
    ("#help summary", Key::Enter, "by('help').open"),
    (".story li:nth-child(2) .link", Key::Enter, "selection.item?.id === selectionOf(report.story[1]).id"),
    ("[data-tab=results]", Key::Enter, "!by('tab-results').hidden"),
];

pub(crate) fn controls_do_the_same_by_mouse_and_by_keyboard(driver: &Driver) {
    let page = Page::open(driver, &fixtures::SHRUNK);
    let prepare = "window.opened = selection.address();
        navigator.clipboard.writeText = async (text) => { window.copied = text; };
        time.show(time.last / 4, time.last / 2);
        window.zoomed = selection.address();";
    page.run(prepare, &json!([]));
    let reset = "window.copied = null;
        by('help').open = false;
        history.replaceState(null, '', window.zoomed);
        selection.restore();";
    for (control, key, effect) in CONTROLS {
        for is_keyboard in [false, true] {
            page.run(reset, &json!([]));
            assert!(!page.get::<bool>(effect), "{effect} before {control}");
            if is_keyboard {
                page.press(control, key);
            } else {
                page.click(control);
            }
            assert!(page.get::<bool>(effect), "not {effect} after {control}, by keyboard: {is_keyboard}");
        }
    }
    // Keys that work everywhere.
    let story = page.data.story.len();
    for number in 1..=story {
        page.act(Action::Press(Key::Letter(char::from_digit(u32::try_from(number).unwrap(), 10).unwrap())));
        let is_selected = format!(
            "JSON.stringify(selection.item) === JSON.stringify(selectionOf(report.story[{number} - 1]))"
        );
        assert!(page.get::<bool>(&is_selected), "step {number}");
    }
    page.act(Action::Press(Key::Escape));
    assert!(page.get::<bool>("selection.item === null"));
}

pub(crate) fn tab_reaches_every_control_and_shows_the_focus(driver: &Driver) {
    let page = Page::open(driver, &fixtures::SHRUNK);
    let listen = "window.focused = [];
        window.nameOf = (it) => `${it.tagName} ${it.id} ${it.textContent.slice(0, 40)}`;
        addEventListener('focusin', ({ target }) => {
            const { outlineStyle, outlineWidth } = getComputedStyle(target);
            focused.push([nameOf(target), outlineStyle !== 'none' && parseFloat(outlineWidth) > 0]);
        });";
    page.run(listen, &json!([]));
    let controls = "[...document.querySelectorAll('a, button, input, summary, [tabindex]')]
        .filter((it) => it.checkVisibility() && it.tabIndex >= 0 && !it.disabled).map(nameOf)";
    let controls: BTreeSet<String> = page.get(controls);
    assert!(controls.len() > 10, "{controls:?}");
    page.browser.act(&vec![Action::Press(Key::Tab); controls.len() + 1]).unwrap();
    let focused: Vec<(String, bool)> = page.get("focused");
    assert!(focused.iter().all(|(_, is_outlined)| *is_outlined), "{focused:?}");
    assert_eq!(focused.into_iter().map(|(name, _)| name).collect::<BTreeSet<_>>(), controls);

    // Of the tabs, only the open one is reached by the tab key; arrows lead to the others, in a circle.
    let tabs = page.tabs();
    page.open_tab(&tabs[0]);
    for (key, tabs) in [
        (Key::Right, tabs[1..].iter().chain(&tabs[..1]).collect::<Vec<_>>()),
        (Key::Left, tabs.iter().rev().collect()),
    ] {
        for tab in tabs {
            page.press("[role=tab][aria-selected=true]", key);
            let shown: Vec<String> = page
                .get("[...document.querySelectorAll('[role=tabpanel]:not([hidden])')].map((it) => it.id)");
            assert_eq!(shown, [format!("tab-{tab}")]);
            assert_eq!(page.get::<String>("document.activeElement.dataset.tab"), *tab);
        }
    }
}

pub(crate) fn drawings_zoom_and_pan(driver: &Driver) {
    let page = Page::open(driver, &fixtures::LOST_VALUE);
    page.click("#set-up");
    let begun = Span { start: 5e6, end: 7e6 };
    let length = begun.length();
    let moved = |by: f64| Span { start: begun.start + by, end: begun.end + by };
    // Zooms around a place, given as a part of the visible time.
    let zoomed = |factor: f64, part: f64| {
        let at = begun.start + part * length;
        Span { start: at - part * length * factor, end: at + (1.0 - part) * length * factor }
    };
    for drawing in ["diagram", "latency", "throughput", "propagation"] {
        page.open_tab(drawing);
        let canvas = format!("#{drawing}");
        let [left, inner, width]: [f64; 3] = page
            .get(&format!("[LEFT, by('{drawing}').clientWidth - LEFT - RIGHT, by('{drawing}').clientWidth]"));
        let whole = page.get("[time.first, time.last]");
        let whole = {
            let (start, end) = whole;
            Span { start, end }
        };
        let pointer = (width / 2.0 + 100.0 - left) / inner;
        for (action, expected) in [
            (Action::Press(Key::Right), moved(length / 8.0)),
            (Action::Press(Key::Left), moved(-length / 8.0)),
            (Action::Press(Key::Letter('+')), zoomed(0.7, 0.5)),
            (Action::Press(Key::Letter('-')), zoomed(1.0 / 0.7, 0.5)),
            (Action::Press(Key::Letter('0')), whole),
            (Action::Drag(&canvas, (100, 5), (-60, 5)), moved(160.0 / inner * length)),
            (Action::Wheel(&canvas, (100, 5), 200), zoomed(0.5_f64.exp(), pointer)),
            (Action::Wheel(&canvas, (100, 5), -200), zoomed((-0.5_f64).exp(), pointer)),
        ] {
            page.show(begun);
            page.run("by(arguments[0]).focus();", &json!([drawing]));
            let name = format!("{action:?}");
            page.act(action);
            assert!(
                page.span().is_near(expected, length / 500.0),
                "{name}: {:?}, not {expected:?}",
                page.span()
            );
            assert_eq!(page.marks(drawing), marks(page.data, drawing, page.span()), "{name}");
            assert!(page.get::<bool>("selection.item === null"), "{name} is not a click");
        }
    }

    // The overview has the whole run: in it one moves the visible part, moves its edges, or begins a new one.
    page.open_tab("diagram");
    let (first, scale): (f64, f64) =
        page.get("[time.first, (time.last - time.first) / by('overview').clientWidth]");
    let middle = page.get::<f64>("by('overview').clientWidth / 2");
    #[expect(clippy::cast_possible_truncation, reason = "pixels are few")]
    let x = |us: f64| ((us - first) / scale - middle).round() as i32;
    let (inside, end) = (x(6e6), x(begun.end));
    for (action, expected) in [
        (Action::Drag("#overview", (inside, 0), (inside + 50, 0)), moved(50.0 * scale)),
        (Action::Drag("#overview", (end, 0), (end + 50, 0)), Span { end: begun.end + 50.0 * scale, ..begun }),
        (Action::Drag("#overview", (x(12e6), 0), (x(15e6), 0)), Span { start: 12e6, end: 15e6 }),
        (Action::Press(Key::Right), moved(length / 4.0)),
        (Action::Press(Key::Left), moved(-length / 4.0)),
    ] {
        page.show(begun);
        page.run("by('overview').focus();", &json!([]));
        let name = format!("{action:?}");
        page.act(action);
        assert!(page.span().is_near(expected, 1.5 * scale), "{name}: {:?}, not {expected:?}", page.span());
    }
}

/// Counts the marks that a drawing has in a time range.
fn marks(data: &ReportData, drawing: &str, span: Span) -> usize {
    match drawing {
        "diagram" => expected::messages(data, span),
        "latency" => expected::operations(data, span),
        "throughput" => data.charts.rate.len(),
        _ => {
            let values = &data.propagation.as_ref().unwrap().values;
            values.iter().filter(|value| span.meets(value.added, value.added)).count()
        }
    }
}
