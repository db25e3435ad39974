//! Tests that behaviour that a correct node could also show causes only a warning, which includes the line
//! that silences it.

use std::time::Duration;

use expect_test::expect;
use maelstrom::{Context, Durable, DurableMap, Error, Handle, Later, Part, Result};
use maelstrom_workbench::{Simulation, checker::Verdict};

use super::panic_of;
use crate::support::captured::visible_warnings;

const SHORT: Duration = Duration::from_millis(500);

#[derive(serde::Serialize, serde::Deserialize)]
struct Stamp {
    cents: u8,
}

#[derive(Default)]
struct Office {
    letters: DurableMap<u64, u8>,
    last: Durable<u64>,
}

#[maelstrom::node(atomic, durable(letters, last))]
impl Office {
    #[rpc(reply(letter))]
    fn post(&mut self) -> u64 {
        *self.last += 1;
        self.letters.insert(*self.last, 0);
        *self.last
    }

    #[rpc]
    fn archive(&mut self, letter: u64) -> Result<()> {
        self.letters
            .remove(&letter)
            .filter(|stamps| *stamps > 0)
            .map(drop)
            .ok_or(Error::abort("it is too early"))
    }

    #[rpc(reply(is_done))]
    fn refuse(&mut self) -> bool {
        false
    }

    #[rpc]
    fn find_none(&mut self) -> Option<Stamp> {
        None
    }

    #[rpc(reply(outcome))]
    fn decline(&mut self) -> String {
        "declined".into()
    }

    #[rpc(reply(is_closed))]
    fn is_closed(&self) -> bool {
        false
    }

    #[rpc]
    fn decode(&self, is_broken: bool) -> Result<()> {
        if is_broken { Err(Error::crash("it is broken")) } else { Ok(()) }
    }

    #[rpc]
    fn forget(&mut self, ctx: &Context<Self>, answers: bool) -> Later<()> {
        let (reply, later) = ctx.later();
        if answers {
            reply.send(());
        }
        later
    }

    #[every(1s)]
    fn sweep(&mut self) -> Result<()> {
        Err(Error::abort("there is no broom"))
    }

    #[every(1s)]
    #[allow(clippy::unused_async, reason = "it runs as a task")]
    async fn mop(_node: &Handle<Self>) -> Result<()> {
        Err(Error::abort("there is no water"))
    }

    #[message(peers_only)]
    fn mirror(&mut self) {}
}

#[derive(Default)]
struct Town {
    office: Part<Office>,
}

#[maelstrom::node(atomic, parts(office: Office as "mail/"))]
impl Town {}

#[test]
fn each_doubt_names_its_handler() {
    let Some(shown) =
        visible_warnings(|| Simulation::<Town>::derived().time_limit(SHORT).find(100).assert_valid())
    else {
        return;
    };
    expect![[r#"
        `mail/decode` has returned the error `crash`: it is broken. `.allow_crash("mail/decode")` accepts that
        `mail/forget` has returned the error `crash`: the node dropped the request without a reply. `.allow_crash("mail/forget")` accepts that
        `office.mop` has failed each time that it ran: abort (14): there is no water. `.allow_untested("office.mop")` accepts that
        `office.sweep` has failed each time that it ran: abort (14): there is no broom. `.allow_untested("office.sweep")` accepts that
        `mail/decline` takes `&mut self`, but never changed a durable field. It may need a series of other calls before it: add runs, or a `.load(…)` that makes them. `.allow_untested("mail/decline")` accepts that
        `mail/find_none` has replied only with `false` or `None`. It may need a series of other calls before it: add runs, or a `.load(…)` that makes them. `.allow_untested("mail/find_none")` accepts that
        `mail/refuse` has replied only with `false` or `None`. It may need a series of other calls before it: add runs, or a `.load(…)` that makes them. `.allow_untested("mail/refuse")` accepts that
        `mail/archive` never succeeded; 372 of its 374 calls ended with error 14 (abort): it is too early. It may need a series of other calls before it: add runs, or a `.load(…)` that makes them. `.allow_untested("mail/archive")` accepts that
        `office.mirror` never ran: add runs, or `.nodes(3)` if peers send its message. `.allow_untested("office.mirror")` accepts that"#]].assert_eq(&shown.join("\n"));
}

#[test]
fn each_warning_can_be_silenced() {
    let untested = [
        "mail/archive",
        "mail/refuse",
        "office.find_none",
        "mail/decline",
        "office.sweep",
        "office.mop",
        "office.mirror",
    ];
    let test = untested.into_iter().fold(Simulation::<Town>::derived(), Simulation::allow_untested);
    let test = test.allow_crash("mail/decode").allow_crash("mail/forget");

    let Some(shown) = visible_warnings(|| test.find(5).assert_valid()) else { return };
    assert_eq!(shown, [""; 0]);
}

/// The variant of its timer is `Phase2`, as it would be for a method `phase2`.
#[derive(Default)]
struct Phases;

#[maelstrom::node]
impl Phases {
    #[rpc]
    fn ping(&self) {}

    #[every(1s)]
    fn phase_2(&mut self) -> Result<()> {
        Err(Error::abort("there is no quorum"))
    }
}

#[test]
fn a_warning_names_a_timer_by_its_method() {
    let Some(shown) = visible_warnings(|| Simulation::<Phases>::derived().find(5).assert_valid()) else {
        return;
    };
    expect![[r#"`phase_2` has failed each time that it ran: abort (14): there is no quorum. `.allow_untested("phase_2")` accepts that"#]].assert_eq(&shown.join("\n"));
}

#[test]
fn the_method_of_a_timer_silences_its_warning() {
    let test = Simulation::<Phases>::derived().allow_untested("phase_2");

    let Some(shown) = visible_warnings(|| test.find(5).assert_valid()) else { return };
    assert_eq!(shown, [""; 0]);
}

/// Only a peer changes its data.
#[derive(Default)]
struct Mirror {
    value: Durable<u8>,
}

#[maelstrom::node(not_atomic, durable(value))]
impl Mirror {
    #[rpc]
    fn clear(&mut self) {
        *self.value = 0;
    }

    #[message(peers_only)]
    fn copy(&mut self, value: u8) {
        *self.value = value;
    }
}

/// No argument of the load changes its data. `Hits` is `()` if it has no other state.
#[derive(Default)]
struct Safe<Hits> {
    openings: Durable<u64>,
    _hits: Hits,
}

#[maelstrom::node(not_atomic, durable(openings))]
impl<Hits: Default + 'static> Safe<Hits> {
    #[rpc]
    fn open(&mut self, code: u64) {
        *self.openings += u64::from(code.count_ones() == 61);
    }

    #[rpc(reply(count))]
    fn count(&self) -> u64 {
        *self.openings
    }

    #[rpc(reply(count))]
    async fn poll(safe: &Handle<Self>) -> u64 {
        std::future::ready(()).await;
        safe.with(|safe| *safe.openings)
    }
}

#[test]
fn unchanged_fields_are_unknown_only_if_a_called_handler_should_change_them() {
    let test = || Simulation::<Safe<()>>::derived().values("code", [0]).allow_untested("poll");

    let message = panic_of(|| test().find(3).assert_valid());
    assert!(message.ends_with("no durable field has ever changed"), "{message}");
    assert!(message.contains(r#"`.allow_untested("open")` accepts that"#), "{message}");

    let by_hand = Simulation::<Safe<()>>::derived().skip("open").load(|safe, _| safe.open(0).into());
    assert_eq!(by_hand.find(3).verdict(), Verdict::Unknown);

    test().allow_untested("open").find(3).assert_valid();
    test().values("code", [u64::MAX >> 3]).find(3).assert_valid();
}

#[test]
fn constant_data_and_data_of_peers_or_of_a_skipped_writer_pass() {
    let reports = [
        Simulation::<Safe<u64>>::derived().values("code", [0]).find(3),
        Simulation::<Mirror>::derived().find(3),
        Simulation::<Safe<()>>::derived().skip("open").find(3),
        Simulation::<Office>::derived().skip("post").find(3),
    ];
    assert_eq!(reports.map(|report| report.verdict()), [Verdict::Valid; 4]);
}

#[test]
fn a_handler_that_may_change_other_state_only_gets_a_warning() {
    let test = || Simulation::<Safe<u64>>::derived().values("code", [0]).skip("poll");
    let shown = visible_warnings(|| {
        test().find(3).assert_valid();
        test().allow_untested("open").find(3).assert_valid();
    });

    let Some(shown) = shown else { return };
    assert_eq!(shown.len(), 1, "{shown:?}");
    assert!(shown[0].starts_with("`open` can write, but never changed a durable field"), "{shown:?}");
}
