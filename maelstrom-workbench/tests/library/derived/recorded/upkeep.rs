//! Tests of maintaining a golden file: titles, cuts, removed call sequences, and calls that the node can no
//! longer parse.

use std::collections::BTreeSet;

use maelstrom::{DurableMap, Error, Result};

use super::{Cloakroom, EDIT, Edit, File, RECORD, extended, recorded, recording};

const END: &str = "\n# end of the record\n";
const HEAD: &str = "# format-version: 2\n";

const WHOLE: &str = r#"
# pay after hand_in
1 hand_in {colour: "a"} → {ticket: <1/ticket>}
    coats[<1/ticket>] = {colour: "a", is_paid: false}
    deadlines[<1/ticket>] due in 7d
2 pay {ticket: <1/ticket>} → {coat: {colour: "a", is_paid: true}}
    coats[<1/ticket>].is_paid = true
    takings = 2
"#;

const ABRIDGED: &str = r#"
# wait 7d after hand_in
1 hand_in {colour: "a"} → {ticket: <1/ticket>} …
wait 7d
    coats[<1/ticket>] removed
    deadlines[<1/ticket>] removed
"#;

#[test]
fn each_series_has_a_title_of_its_own_and_accepting_again_changes_nothing() {
    let Some((text, _)) = recorded::<Cloakroom>(None) else { return };
    let text = text.unwrap();

    let all: Vec<&str> = text.strip_suffix(END).unwrap().split("\n\n").skip(1).collect();
    let titles: BTreeSet<&str> = all.iter().filter_map(|it| it.lines().next()?.strip_prefix("# ")).collect();
    assert_eq!(titles.len(), all.len(), "{text}");

    assert_eq!(recorded::<Cloakroom>(Some(&text)), Some((Some(text), true)));
}

#[test]
fn a_failure_names_the_title() {
    EDIT.set(Some(Edit::Price));
    let failure = File::with(Some(&[HEAD, WHOLE, ABRIDGED, END].concat())).failure();

    assert!(
        failure.contains(
            r#"1 of 2 series. The shortest difference is in the series at line 4 ("pay after hand_in")"#
        ),
        "{failure}"
    );
}

#[test]
fn each_cut_is_named() {
    let text = [HEAD, WHOLE, ABRIDGED, END].concat();
    File::with(Some(&text)).check::<Cloakroom>();

    for (length, _) in text.trim_end().char_indices().skip(HEAD.len()) {
        let failure = File::with(Some(&text[..length])).failure();
        assert!(failure.contains("the file is cut off"), "{failure}");
    }
}

#[test]
fn a_series_below_the_last_line_gets_its_title_and_its_replies() {
    let draft = "1 hand_in {colour: \"a\"}\nwait 7d\n";
    let Some(result) = recorded::<Cloakroom>(Some(&[HEAD, WHOLE, END, draft].concat())) else { return };

    assert_eq!(result, (Some([HEAD, WHOLE, ABRIDGED, END].concat()), true));
}

#[test]
fn accepting_restores_the_writes_that_only_a_removed_series_showed() {
    let Some((text, _)) = recorded::<Cloakroom>(Some(&[HEAD, ABRIDGED, END].concat())) else { return };
    let text = text.unwrap();

    assert!(text.contains(&ABRIDGED.replace(" …\nwait", "\n    coats[<1/ticket>] = {colour: \"a\", is_paid: false}\n    deadlines[<1/ticket>] due in 7d\nwait")), "{text}");
}

#[test]
fn accepting_replaces_the_series_of_a_renamed_parameter() {
    let Some(recording) = recording::<Cloakroom>(Some(&RECORD.replace("hand_in {colour", "hand_in {hue")))
    else {
        return;
    };
    let text = recording.text.unwrap();

    assert!(!text.contains("hue") && !text.contains("malformed-request"), "{text}");
    assert!(text.contains("takings = 2") && text.contains("due in 7d"), "{text}");
    assert!(
        recording.said.contains(
            "has lost 2 series that the node can no longer read: `hand_in` lacks the field `colour`"
        ),
        "{}",
        recording.said
    );
}

#[test]
fn accepting_drops_a_read_that_is_gone_and_keeps_its_series() {
    let before = format!("{RECORD}3 count_blue → {{count: 0}}\n");
    let Some(result) = recorded::<Cloakroom>(Some(&before)) else { return };

    assert_eq!(result, (Some(RECORD.to_owned()), true));
}

#[test]
fn a_mistake_in_a_new_series_is_named_and_the_series_is_kept() {
    let before = format!("{RECORD}\n1 hand_in {{color: \"a\"}}\n");
    let Some(recording) = recording::<extended::Cloakroom>(Some(&before)) else { return };

    assert_eq!((recording.text, recording.has_passed), (Some(before), false));
    assert!(
        recording.said.contains("`hand_in` in the series at line 26 lacks the field `colour`"),
        "{}",
        recording.said
    );
}

#[test]
fn a_mistake_in_a_call_that_was_added_to_a_series_is_named_and_the_series_is_kept() {
    let before = format!("{RECORD}3 pay {{tiket: <1/ticket>}}\n");
    let Some(recording) = recording::<Cloakroom>(Some(&before)) else { return };

    assert_eq!((recording.text, recording.has_passed), (Some(before), false));
    assert!(
        recording.said.contains("`pay` in the series at line 13 lacks the field `ticket`"),
        "{}",
        recording.said
    );
}

#[test]
fn accepting_keeps_the_calls_that_are_refused_as_recorded() {
    for call in ["3 pay → error malformed-request", "3 pay {ticket: 7} → error malformed-request"] {
        let before = format!("{RECORD}{call}\n");
        let Some(result) = recorded::<Cloakroom>(Some(&before)) else { return };

        assert_eq!(result, (Some(before), true));
    }
}

#[derive(Default)]
struct Garage {
    cars: DurableMap<String, u8>,
}

#[maelstrom::node(atomic, durable(cars))]
impl Garage {
    #[rpc]
    fn park(&mut self, plate: String, floor: u8) -> Result<()> {
        if !plate.split('·').map(str::len).eq([2, 4, 2]) {
            return Err(Error::malformed_request("this is no plate"));
        }

        self.cars.insert(plate, floor);
        Ok(())
    }

    #[rpc(reply(floor))]
    fn leave(&mut self, plate: String) -> Result<u8> {
        self.cars.remove(&plate).ok_or_else(|| Error::key_does_not_exist("no such car"))
    }

    #[rpc(reply(cars))]
    fn count(&self) -> usize {
        self.cars.len()
    }
}

#[test]
fn recording_warns_of_the_handlers_that_never_succeed() {
    let Some(recording) = recording::<Garage>(None) else { return };

    assert!(recording.has_passed);
    assert!(recording.said.contains("has no successful call of `leave` or `park`, so"), "{}", recording.said);
}
