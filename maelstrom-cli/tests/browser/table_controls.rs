//! Browser tests of navigation in the table of changes, and of the controls around it.

use maelstrom_workbench::run_report::ReportData;
use serde_json::json;

use crate::{
    changes::{texts, with_states},
    fixtures,
    page::Page,
    webdriver::{Action, Driver, Key},
};

/// The text of the button that has the focus, and its place on the screen.
const FOCUS: &str =
    "[document.activeElement.textContent, Math.round(document.activeElement.getBoundingClientRect().top)]";

/// Two nodes count, but for every tenth step, in which they change another field.
pub(crate) fn counting() -> ReportData {
    let state = |step: u64| format!("Node {{ ticks: {}, keys: {{{}: 0}} }}", step - step / 10, step / 10);
    ReportData { faults: Vec::new(), ..with_states(2, (0..400).map(state).collect()) }
}

fn assert_focus(page: &Page<'_>, (text, top): &(String, i64)) {
    let now: (String, i64) = page.get(FOCUS);
    assert!(now.0 == *text && now.1.abs_diff(*top) <= 1, "{now:?} instead of {text} at {top}");
}

pub(crate) fn going_back_and_hiding_keep_the_place(driver: &Driver) {
    let data = counting();
    let page = Page::open_as_it_is(driver, &data);
    let focus = "[...by('changes').querySelectorAll('.step')].find((it) => it.textContent.includes('keys[19]: −')).focus();";
    page.run(focus, &json!([]));
    let place = page.get(FOCUS);

    page.act(Action::Press(Key::Enter));
    assert_eq!(page.get::<String>("selection.tab"), "diagram");
    page.run("history.back();", &json!([]));
    page.wait_for("selection.tab === 'changes'");
    assert_focus(&page, &place);

    for _ in 0..2 {
        page.run("by('fold').click();", &json!([]));
        assert_focus(&page, &place);
    }
    page.run("by('switches').querySelector('input').click();", &json!([]));
    assert!(texts(&page, "tbody .change").iter().all(|line| !line.starts_with("ticks")));
    assert_focus(&page, &place);
}

pub(crate) fn the_search_marks_a_value_and_a_click_unfolds_it(driver: &Driver) {
    let data = counting();
    let page = Page::open_as_it_is(driver, &data);

    page.act(Action::Type("/ticks: 123"));
    assert!(page.text_of("inspector").contains("4 steps"), "{}", page.text_of("inspector"));
    assert!(texts(&page, ".found").iter().all(|cell| cell.contains(" × a timer")));

    page.click("#inspector li:last-child .link");
    assert!(page.get::<String>("document.activeElement.textContent").ends_with("ticks: 123 → 124"));
    assert_eq!(texts(&page, ":focus mark").concat(), "ticks: 123");

    page.act(Action::Press(Key::Escape));
    assert!(texts(&page, ":is(mark, .found)").is_empty());

    let folds = || texts(&page, ".step").iter().filter(|cell| cell.contains(" × ")).count();
    let before = folds();
    page.run(
        "[...by('changes').querySelectorAll('.step')].find((it) => it.textContent.includes(' × ')).click();",
        &json!([]),
    );
    assert_eq!((folds(), page.get::<String>("selection.tab")), (before - 1, "changes".to_owned()));
}

pub(crate) fn a_click_selects_the_message_of_its_cell(driver: &Driver) {
    let page = Page::open_as_it_is(driver, &fixtures::SHRUNK);
    page.click("#changes .failing");

    let id: u64 = page.get("selection.item.kind === 'message' && selection.item.id");
    let messages = &page.data.messages;
    assert_eq!(messages.words[messages.kind[messages.id.binary_search(&id).unwrap()]], "read");
}

pub(crate) fn a_double_click_selects_once_and_the_browser_keeps_its_keys(driver: &Driver) {
    // The failing read takes long enough for its two times to differ.
    let mut data = fixtures::SHRUNK.clone();
    let failing = data.operations.iter_mut().find(|it| Some(&it.index) == data.evidence.last()).unwrap();
    failing.completed = failing.completed.map(|time| time + 5_000);
    data.story.last_mut().unwrap().time += 5_000;

    let page = Page::open_as_it_is(driver, &data);
    let press_2 = "document.body.dispatchEvent(new KeyboardEvent('keydown', { key: '2', bubbles: true, ctrlKey: arguments[0] }));";
    page.run(press_2, &json!([true]));
    assert!(page.get::<bool>("selection.item === null"));

    // On a busy machine, two real clicks may be too far apart for a double click, so a script makes the second one.
    page.run(
        "addEventListener('click', (event) => { window.first = event; }, { capture: true, once: true });",
        &json!([]),
    );
    page.act(Action::Click("#changes .failing", (0, 0)));
    let second_click = "const { clientX, clientY } = window.first;
        const click = new MouseEvent('click', { bubbles: true, detail: 2, clientX, clientY });
        document.elementFromPoint(clientX, clientY).dispatchEvent(click);";
    page.run(second_click, &json!([]));
    assert_eq!(page.get::<[String; 2]>("[selection.tab, selection.item.kind]"), ["diagram", "message"]);
    page.run("history.back();", &json!([]));
    page.wait_for("selection.tab === 'changes'");

    // The failing operation has the time of its beginning, as the other steps have, and that of its result.
    let times: Vec<String> =
        page.get("[...document.querySelectorAll('.story .when')].map((it) => it.textContent)");
    let (last, earlier) = times.split_last().unwrap();
    assert!(last.starts_with(" from ") && earlier.iter().all(|time| time.starts_with(" at ")), "{times:?}");

    page.run(press_2, &json!([false]));
    assert!(page.get::<bool>("selection.item !== null"));
}

pub(crate) fn the_arrow_keys_keep_the_focus_in_view_in_a_narrow_window(driver: &Driver) {
    let data = with_states(4, (0..3).map(|step| format!("Node {{ ticks: {step} }}")).collect());
    let page = Page::open_as_it_is(driver, &data);
    page.browser.resize(420, 700).unwrap();
    page.run("[...by('changes').querySelectorAll('.step')].at(-1).focus();", &json!([]));

    let is_in_view =
        "((box, frame) => box.left >= frame.left - 1 && box.top >= 0 && box.bottom <= innerHeight + 1
        && (box.right <= frame.right + 1 || box.width > frame.width - 20))(
        document.activeElement.getBoundingClientRect(), by('changes').getBoundingClientRect())";
    for press in 0..6 {
        page.act(Action::Press(Key::Up));
        assert!(page.get::<bool>(is_in_view), "{press}");
    }
}

pub(crate) fn the_help_fits_and_saves_only_drawings(driver: &Driver) {
    let page = Page::open_as_it_is(driver, &fixtures::SHRUNK);
    page.click("#help summary");
    assert!(page.get::<bool>("by('save').hidden"));

    for width in [900, 420] {
        page.browser.resize(width, 700).unwrap();
        page.settle();
        let fits = "((box) => box.left >= 0 && box.right <= innerWidth)(by('help').lastElementChild.getBoundingClientRect())";
        assert!(page.get::<bool>(fits), "{width}");
    }
    page.act(Action::Press(Key::Escape));
    assert!(!page.get::<bool>("by('help').open"));

    let mut data = fixtures::SHRUNK.clone();
    for log in &mut data.logs {
        "\u{1b}[32mINFO\u{1b}[0m\u{7} ok".clone_into(&mut log.text);
    }
    let page = Page::open(driver, &data);
    assert!(!page.get::<bool>("by('save').hidden") && !page.labels().is_empty());
}
