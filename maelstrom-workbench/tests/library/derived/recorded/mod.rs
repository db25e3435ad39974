//! Tests that a golden file detects a changed reply or write, and accepts harmless edits.

mod reads;
mod upkeep;
mod versions;

use std::{env, fs, path::PathBuf, process::Command, thread, time::Duration};

use expect_test::expect;
use maelstrom::Node;
use maelstrom_workbench::Simulation;
use tempfile::TempDir;

use self::versions::{EDIT, Edit, extended, first::Cloakroom, renamed, reordered};
use super::panic_of;
use crate::support::captured::visible_warnings;

/// A golden file of the first version. Later releases have to read it.
const RECORD: &str = include_str!("cloakroom.record");

struct File {
    path: PathBuf,
    _folder: TempDir,
}

impl File {
    fn with(text: Option<&str>) -> Self {
        let folder = TempDir::new().unwrap();
        let path = folder.path().join("cloakroom.record");
        if let Some(text) = text {
            fs::write(&path, text).unwrap();
        }
        Self { path, _folder: folder }
    }

    fn check<N: Node>(&self) {
        Simulation::<N>::derived().assert_recorded(&self.path);
    }

    fn failure(&self) -> String {
        panic_of(|| self.check::<Cloakroom>()).replace(self.path.to_str().unwrap(), "FILE")
    }
}

/// The outcome of a test with `MAELSTROM_RECORD=1`.
struct Recording {
    text: Option<String>,
    has_passed: bool,
    /// The warnings and the panic.
    said: String,
}

/// Runs the calling test again with `MAELSTROM_RECORD=1`. In the child, it returns `None`.
fn recording<N: Node>(before: Option<&str>) -> Option<Recording> {
    if let Some(path) = env::var_os("RECORD_OF_CHILD") {
        Simulation::<N>::derived().time_limit(Duration::from_secs(1)).assert_recorded(path);
        return None;
    }

    let file = File::with(before);
    let child = Command::new(env::current_exe().unwrap())
        .args(["--exact", thread::current().name().unwrap()])
        .env("RECORD_OF_CHILD", &file.path)
        .env("MAELSTROM_RECORD", "1")
        .output()
        .unwrap();

    let said = String::from_utf8([child.stdout, child.stderr].concat()).unwrap();
    Some(Recording { text: fs::read_to_string(&file.path).ok(), has_passed: child.status.success(), said })
}

/// Returns the file of a [`recording`], and whether that passed.
fn recorded<N: Node>(before: Option<&str>) -> Option<(Option<String>, bool)> {
    recording::<N>(before).map(|it| (it.text, it.has_passed))
}

#[test]
fn a_new_record_is_short_and_shows_each_handler() {
    let Some((text, has_passed)) = recorded::<Cloakroom>(None) else { return };
    assert!(has_passed);
    let text = text.unwrap();

    for part in
        ["# format-version: 2\n", "pay {ticket: <1/ticket>} → {coat", "] due in 7d\n", "wait 7d\n", "→ error"]
    {
        assert!(text.contains(part), "{text}");
    }
    assert!(text.lines().count() < 100, "{text}");
    File::with(Some(&text)).check::<Cloakroom>();
}

#[test]
fn another_order_of_handlers_and_fields_changes_nothing() {
    File::with(Some(RECORD)).check::<reordered::Cloakroom>();
}

#[test]
fn other_private_names_change_nothing() {
    File::with(Some(RECORD)).check::<renamed::Wardrobe>();
}

#[test]
fn a_reworded_error_changes_nothing() {
    EDIT.set(Some(Edit::Text));
    File::with(Some(RECORD)).check::<Cloakroom>();
}

#[test]
fn one_more_random_draw_changes_nothing() {
    EDIT.set(Some(Edit::Draw));
    File::with(Some(RECORD)).check::<Cloakroom>();
}

#[test]
fn a_new_index_and_a_new_literal_change_nothing_and_a_new_handler_is_a_warning() {
    let Some(shown) = visible_warnings(|| File::with(Some(RECORD)).check::<extended::Cloakroom>()) else {
        return;
    };

    assert_eq!(shown.len(), 1, "{shown:?}");
    assert!(
        shown[0]
            .ends_with("has no call of `count_yellow`: run the test with `MAELSTROM_RECORD=1` to add some")
    );
}

#[test]
fn line_ends_a_byte_order_mark_and_comments_change_nothing() {
    for text in [format!("\u{feff}{}", RECORD.replace('\n', " \r\n")), RECORD.replace("\n\n", "\r\r# why\r")]
    {
        File::with(Some(&text)).check::<Cloakroom>();
    }
}

#[test]
fn a_change_is_shown_as_the_shortest_diff() {
    let messages = [Edit::Deadline, Edit::Price].map(|edit| {
        EDIT.set(Some(edit));
        File::with(Some(RECORD)).failure()
    });
    expect![[r#"
        Cloakroom differs from FILE in 2 of 2 series. The shortest difference is in the series at line 5:

          1 hand_in {colour: "a"} → {ticket: <1/ticket>}
              coats[<1/ticket>] = {colour: "a", is_paid: false}
        -     deadlines[<1/ticket>] due in 7d
        +     deadlines[<1/ticket>] due in 1d

        If the change is intended, run the test with `MAELSTROM_RECORD=1`, and commit the file

        Cloakroom differs from FILE in 1 of 2 series. The shortest difference is in the series at line 5:

          1 hand_in {colour: "a"} → {ticket: <1/ticket>}
              coats[<1/ticket>] = {colour: "a", is_paid: false}
              deadlines[<1/ticket>] due in 7d
          2 pay {ticket: "b"} → error key-does-not-exist
          3 pay {ticket: <1/ticket>} → {coat: {colour: "a", is_paid: true}}
              coats[<1/ticket>].is_paid = true
        -     takings = 2
        +     takings = 3

        If the change is intended, run the test with `MAELSTROM_RECORD=1`, and commit the file"#]]
    .assert_eq(&messages.join("\n\n"));
}

#[test]
fn accepting_keeps_the_calls_and_the_comments() {
    let commented = RECORD.replacen("\n\n", "\n\n# Mind the price.\n", 1);
    EDIT.set(Some(Edit::Price));

    let Some(result) = recorded::<Cloakroom>(Some(&commented)) else { return };
    let expected = commented.replace("takings = 2", "takings = 3");
    assert_eq!(result, (Some(expected), true));
}

#[test]
fn accepting_adds_series_for_a_new_handler() {
    let Some((text, has_passed)) = recorded::<extended::Cloakroom>(Some(RECORD)) else { return };

    assert!(has_passed);
    let text = text.unwrap();
    let mut lines = text.lines();
    assert!(RECORD.lines().all(|old| lines.any(|new| new == old)), "{text}");
    assert!(text.contains("count_yellow → {count: 0}"), "{text}");
}

#[test]
fn a_panic_is_not_accepted() {
    EDIT.set(Some(Edit::Panic));

    let Some(result) = recorded::<Cloakroom>(Some(RECORD)) else { return };
    assert_eq!(result, (Some(RECORD.to_owned()), false));
}

#[test]
fn a_node_that_fails_the_search_is_not_recorded() {
    EDIT.set(Some(Edit::Panic));

    let Some(result) = recorded::<Cloakroom>(None) else { return };
    assert_eq!(result, (None, false));
}

#[test]
fn mistakes_are_named() {
    let texts = [
        None,
        Some("# only a comment"),
        Some("# format-version: 3\n?"),
        Some("1 pay {ticket: \"a\"}\n<<<<<<< HEAD"),
        Some("1 pay\npay"),
        Some("# format-version: 2\n\n1 pay {tick"),
        Some("1 pay {ticket: \"a}"),
        Some("1 pay\n1 pay"),
        Some("wait 200years"),
    ];
    let mut messages = Vec::from(texts.map(|text| File::with(text).failure()));
    messages.push(panic_of(|| Simulation::<Cloakroom>::derived().nodes(3).assert_recorded("unused")));

    expect![[r#"
        there is no record FILE: run the test with `MAELSTROM_RECORD=1` to record it, and then review and commit the file
        the record FILE has no calls: run the test with `MAELSTROM_RECORD=1` to record it, and then review and commit the file
        the record FILE can't be read: line 1: version 3 of the record format is newer than this release supports (up to 2); upgrade maelstrom-workbench
        the record FILE can't be read: line 2: it has a merge conflict: keep one side or both, remove the markers, and run the test with `MAELSTROM_RECORD=1`
        the record FILE can't be read: line 2: expected a call such as `1 restock {item: "tea"}`, or `wait 7d`, or `restart`
        the record FILE can't be read: line 3: the file is cut off, since it lacks the line `# end of the record`: restore the file, or delete it and record anew
        the record FILE can't be read: line 1: a text is malformed, or has no end
        the record FILE can't be read: line 2: the series already has a call 1; an empty line begins a new one
        the record FILE can't be read: line 1: the waits of a series may last 100 years together
        `assert_recorded` can't take a test with several nodes: use `Simulation::derived()` on a single node, without `Replicated`"#]].assert_eq(&messages.join("\n"));
}

#[derive(Default)]
struct Pins {
    last: maelstrom::Durable<u32>,
}

#[maelstrom::node(not_atomic, durable(last))]
impl Pins {
    #[rpc(reply(pin))]
    fn issue(&mut self, ctx: &maelstrom::Context<Self>) -> u32 {
        *self.last = maelstrom::rand::RngExt::random_range(&mut ctx.rng(), 0..5_000);
        *self.last
    }
}

#[test]
fn a_random_number_is_recorded_although_some_draws_are_small() {
    let Some((text, has_passed)) = recorded::<Pins>(None) else { return };

    assert!(has_passed);
    assert!(text.as_ref().unwrap().contains("issue → {pin: <1/pin>}"), "{text:?}");
}

struct Theatre {
    is_sold: maelstrom::DurableMap<u16, bool>,
}

#[maelstrom::node(not_atomic, durable(is_sold))]
impl Theatre {
    #[init]
    fn new() -> Self {
        let mut is_sold = maelstrom::DurableMap::default();
        for seat in 0..300 {
            is_sold.insert(seat, false);
        }
        Self { is_sold }
    }

    #[rpc]
    fn sell(&mut self, seat: u8) {
        self.is_sold.insert(seat.into(), true);
    }

    #[rpc]
    fn sell_all(&mut self) {
        self.is_sold.values_mut().for_each(|is_sold| *is_sold = true);
    }
}

#[test]
fn a_node_is_recorded_although_its_start_and_a_handler_write_much() {
    let Some((text, has_passed)) = recorded::<Theatre>(None) else { return };
    assert!(has_passed);

    let text = text.unwrap();
    assert!(text.contains(" sell {seat: ") && text.contains("is_sold[299] = true"), "{text}");
}

#[derive(Default)]
struct Garage {
    parked_at: maelstrom::DurableMap<u8, u64>,
    days_of_rent: maelstrom::Durable<u64>,
}

#[maelstrom::node(atomic, durable(parked_at, days_of_rent))]
impl Garage {
    #[rpc]
    fn park(&mut self, ctx: &maelstrom::Context<Self>, spot: u8) {
        self.parked_at.insert(spot, ctx.unix_time().as_secs());
    }

    #[rpc(reply(cents))]
    fn leave(&mut self, ctx: &maelstrom::Context<Self>, spot: u8) -> maelstrom::Result<u64> {
        let since =
            self.parked_at.remove(&spot).ok_or_else(|| maelstrom::Error::key_does_not_exist("free"))?;
        let hours = (ctx.unix_time().as_secs() - since) / 3_600;

        *self.days_of_rent += hours / 24;
        Ok(200 + 150 * hours.min(10))
    }

    #[rpc(reply(cars))]
    fn count(&self) -> usize {
        self.parked_at.len()
    }
}

#[test]
fn a_reply_or_a_write_that_depends_on_time_is_recorded_after_a_wait() {
    let Some((text, has_passed)) = recorded::<Garage>(None) else { return };
    assert!(has_passed);

    let text = text.unwrap();
    assert!(text.contains("→ {cents: 650}") && text.contains("days_of_rent = 40"), "{text}");
    assert!(!text.contains("wait 3h\n1 count"), "{text}");
}
